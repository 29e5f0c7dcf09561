/** The part of a comparison that looks at single runs: what their members logged, changes of leader, and outliers. */
import { areCurrentLogs, areReadableLogs, downgradeLogs } from '../../model/recorded/run-logs.ts';
import { frequencyRow } from '../../slo/anomalies.ts';
import type { ComparedRow, SkippedMetric } from '../../slo/compare.ts';
import { compareLeaders, type LeaderRise } from '../../slo/compare-leaders.ts';
import type { SelectedRuns } from '../../slo/compared-runs.ts';
import type { RateRise } from '../../slo/event-rates.ts';
import { compareLogs, type LogChange } from '../../slo/logs/compare-logs.ts';
import { findOutliers, type Outlier } from '../../slo/outliers.ts';
import type { Summary } from '../../slo/summary.ts';

export interface ComparedEvents {
  readonly selected: SelectedRuns;
  /** The number and the seed of each new run that was compared. */
  readonly runs: readonly { readonly number: number; readonly seed: string }[];
  /** Undefined if they were not compared. */
  readonly logs: readonly (LogChange & { readonly title: string })[] | undefined;
  readonly leaders: readonly LeaderRise[];
  readonly outliers: readonly Outlier[];
  /** The runs are a scenario of hearsay.yaml. */
  readonly isScenario: boolean;
}

export const LOGS = { name: 'logs', doc: 'logs', least: 0 } as const;
const LEADERS = 'leaders';
/** No output needs more to show that the logs changed. */
export const MAX_LOG_CHANGES = 20;
const TITLE_WORDS = 6;

type Side = Pick<Summary, 'runs' | 'acceptedLogs' | 'expectations' | 'subject'>;

/** `metrics` are the rows of those that were compared. Returns a row for each regression. */
export function compareEvents(
  after: Side,
  selected: SelectedRuns,
  metrics: readonly ComparedRow[],
  comparisons: number,
) {
  const { logs, reason } = compareStoredLogs(after, selected, comparisons);
  const leaders = compareLeaders(selected, comparisons);
  const outliers = findOutliers(metrics, selected, comparisons);
  const skipped: SkippedMetric[] = reason === undefined ? [] : [{ figure: LOGS, reason, isDue: false }];
  const rows = [
    ...(logs ?? [])
      .filter(({ status }) => status === 'regression')
      .slice(0, MAX_LOG_CHANGES)
      .map((change) => withRate(frequencyRow({ name: LOGS.name, doc: change.title }, change, selected), change.rise)),
    ...leaders
      .filter(({ rise }) => rise.isConfirmed)
      .map((each) =>
        withRate(frequencyRow({ name: LEADERS, doc: leaderTitle(each) }, { after: [] }, selected), each.rise),
      ),
    ...outliers
      .filter(({ isRegression }) => isRegression)
      .map((each) => frequencyRow({ name: 'outliers', doc: outlierTitle(each) }, { after: each.runs }, selected)),
  ];
  const suspects = [
    ...(logs ?? []).flatMap((change) => (change.isSuspected ? change.after : [])),
    ...(leaders.some(({ rise }) => !rise.isConfirmed) ? selected.after.keys() : []),
    ...outliers.flatMap(({ isSuspected, runs }) => (isSuspected ? runs : [])),
  ];
  const runs = selected.after.map((run) => ({ number: after.runs.indexOf(run) + 1, seed: run.seed }));
  const events: ComparedEvents = {
    selected,
    runs,
    logs,
    leaders,
    outliers,
    isScenario: after.expectations !== undefined,
  };
  return { events, rows, skipped, suspectPairs: [...new Set(suspects)].sort((a, b) => a - b) };
}

/** `reason` says why they were not compared, unless the members are silent. */
function compareStoredLogs(after: Side, selected: SelectedRuns, comparisons: number) {
  const all = [...selected.before, ...selected.after];
  // Protocols have no version, and seldom log anything.
  if (after.subject?.version === undefined && !all.some(({ logs }) => logs?.lines)) return {};
  const lacking = all.filter(({ logs }) => !areReadableLogs(logs)).length;
  if (lacking > 0)
    return { reason: `${lacking} of ${all.length} runs were stored without their log messages; repeat them` };
  if (selected.before.length === 0) return {};
  const downgrade = (runs: SelectedRuns['before']) =>
    runs.map((run) => ({ ...run, logs: run.logs && downgradeLogs(run.logs) }));
  const alike = all.every(({ logs }) => areCurrentLogs(logs))
    ? selected
    : { ...selected, before: downgrade(selected.before), after: downgrade(selected.after) };
  const logs = withTitles(compareLogs(alike, comparisons, after.acceptedLogs));
  const written = selected.after.flatMap((run) => (run.logs?.lines ? run.logs : []));
  // Stack traces and phrases such as "failed to" need no level, and what they show is reported.
  if (logs.length > 0 || written.length === 0 || written.some(({ hasLevels }) => hasLevels !== false)) return { logs };
  return { reason: 'no line had a known level, such as INFO or ERROR' };
}

/** Makes a row count recoveries instead of runs. */
function withRate(row: ComparedRow, rise: RateRise | undefined): ComparedRow {
  if (rise === undefined) return row;
  const { before, after, p } = rise;
  return {
    ...row,
    before: before[0] / before[1],
    after: after[0] / after[1],
    totals: [before, after],
    interval: undefined,
    p,
  };
}

export const leaderTitle = ({ event, role }: LeaderRise): string => `more ${event} of ${role}`;

export const isEventRow = ({ figure }: ComparedRow): boolean => [LOGS.name, LEADERS, 'outliers'].includes(figure.name);

export const outlierTitle = ({ figure }: Outlier): string => `outlier of ${figure.doc}`;

/** A title stands in result lines and names a test case, so it is unique, and takes only letters from the log. */
function withTitles(changes: readonly LogChange[]): NonNullable<ComparedEvents['logs']> {
  const uses = new Map<string, number>();
  return changes.map((change) => {
    const { status, before, level, template, newCodes } = change;
    const words = template.replace(/\b(?:[a-z_]+(?:\.|::))+(?=\w)/g, '').match(/\p{L}[\p{L}'-]{0,30}/gu) ?? [];
    const ofKnown = newCodes === undefined ? 'more frequent' : `new ${newCodes[0]} in`;
    const adjective = status === 'reworded' ? status : before.length === 0 ? 'new' : ofKnown;
    const title = `${adjective} ${level} "${words.slice(0, TITLE_WORDS).join(' ')}"`;
    const use = (uses.get(title) ?? 0) + 1;
    uses.set(title, use);
    return { ...change, title: use === 1 ? title : `${title} (${use})` };
  });
}

/** The part of a comparison that looks at single runs: what their members logged, and outliers. */
import { areCurrentLogs } from '../../model/recorded/run-logs.ts';
import { frequencyRow } from '../../slo/anomalies.ts';
import type { ComparedRow, SkippedMetric } from '../../slo/compare.ts';
import type { SelectedRuns } from '../../slo/compared-runs.ts';
import { compareLogs, type LogChange } from '../../slo/logs/compare-logs.ts';
import { findOutliers, type Outlier } from '../../slo/outliers.ts';
import type { Summary } from '../../slo/summary.ts';

export interface ComparedEvents {
  readonly selected: SelectedRuns;
  /** The number and the seed of each new run that was compared. */
  readonly runs: readonly { readonly number: number; readonly seed: string }[];
  /** Undefined if they were not compared. */
  readonly logs: readonly (LogChange & { readonly title: string })[] | undefined;
  readonly outliers: readonly Outlier[];
  /** The runs are a scenario of hearsay.yaml. */
  readonly isScenario: boolean;
}

export const LOGS = { name: 'logs', doc: 'logs', least: 0 } as const;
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
  const all = [...selected.before, ...selected.after];
  const lacking = all.filter(({ logs }) => !areCurrentLogs(logs)).length;
  // Protocols have no version, and seldom log anything.
  const areDue = after.subject?.version !== undefined || all.some(({ logs }) => logs?.lines);
  const isCompared = lacking === 0 && areDue && selected.before.length > 0;
  const logs = isCompared ? withTitles(compareLogs(selected, comparisons, after.acceptedLogs)) : undefined;
  const outliers = findOutliers(metrics, selected, comparisons);
  const reason = `${lacking} of ${all.length} runs were stored without their log messages; repeat them`;
  const skipped: SkippedMetric[] = lacking > 0 && areDue ? [{ figure: LOGS, reason, isDue: false }] : [];
  const rows = [
    ...(logs ?? [])
      .filter(({ status }) => status === 'regression')
      .slice(0, MAX_LOG_CHANGES)
      .map((change) => frequencyRow({ name: LOGS.name, doc: change.title }, change, selected)),
    ...outliers
      .filter(({ isRegression }) => isRegression)
      .map((each) => frequencyRow({ name: 'outliers', doc: outlierTitle(each) }, { after: each.runs }, selected)),
  ];
  const suspects = [
    ...(logs ?? []).flatMap((change) => (change.isSuspected ? change.after : [])),
    ...outliers.flatMap(({ isSuspected, runs }) => (isSuspected ? runs : [])),
  ];
  const runs = selected.after.map((run) => ({ number: after.runs.indexOf(run) + 1, seed: run.seed }));
  const events: ComparedEvents = { selected, runs, logs, outliers, isScenario: after.expectations !== undefined };
  return { events, rows, skipped, suspectPairs: [...new Set(suspects)].sort((a, b) => a - b) };
}

export const isEventRow = ({ figure }: ComparedRow): boolean => [LOGS.name, 'outliers'].includes(figure.name);

export const outlierTitle = ({ figure }: Outlier): string => `outlier of ${figure.doc}`;

/** A title stands in result lines and names a test case, so it is unique, and takes only letters from the log. */
function withTitles(changes: readonly LogChange[]): NonNullable<ComparedEvents['logs']> {
  const uses = new Map<string, number>();
  return changes.map((change) => {
    const { status, before, level, template } = change;
    const words = template.replace(/\b(?:[a-z_]+(?:\.|::))+(?=\w)/g, '').match(/\p{L}[\p{L}'-]{0,30}/gu) ?? [];
    const adjective = status === 'reworded' ? status : before.length === 0 ? 'new' : 'more frequent';
    const title = `${adjective} ${level} "${words.slice(0, TITLE_WORDS).join(' ')}"`;
    const use = (uses.get(title) ?? 0) + 1;
    uses.set(title, use);
    return { ...change, title: use === 1 ? title : `${title} (${use})` };
  });
}

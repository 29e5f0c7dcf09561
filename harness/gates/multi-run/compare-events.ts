/** The part of a comparison that looks at events: what members logged, changes of leader, and outliers. */
import { areCurrentLogs } from '../../../domain/model/recorded/run-logs.ts';
import type { ComparedMetric, ComparedRow, SkippedMetric } from '../../../domain/slo/compare.ts';
import type { SelectedRuns } from '../../../domain/slo/compared-runs.ts';
import { type Judged, judgeSignals, type Scope, shownOf } from '../../../domain/slo/decision/judge-signals.ts';
import { leaderSignals } from '../../../domain/slo/decision/recovery-signals.ts';
import type { Side } from '../../../domain/slo/decision/signal.ts';
import { compareLogs, type LogChange, type RateRise, riseOf } from '../../../domain/slo/logs/compare-logs.ts';
import type { Summary } from '../../../domain/slo/summary.ts';
import { sumOf } from '../../../util/statistics.ts';

export interface LeaderRise {
  readonly role: string;
  readonly event: 'changes' | 'elections';
  readonly rise: RateRise;
  readonly isRegression: boolean;
}

export interface Outlier {
  readonly figure: ComparedMetric;
  /** The indexes of the runs among those compared. The worst comes first. */
  readonly runs: readonly number[];
  /** The value of each side's worst run. */
  readonly before: number;
  readonly after: number;
  readonly isRegression: boolean;
}

export interface ComparedEvents {
  /** What each side logged. `omitted` counts the messages of too many kinds. */
  readonly totals: Readonly<Record<Side, Readonly<Record<'runs' | 'lines' | 'omitted', number>>>>;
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
/** No output needs more to show that the logs changed. */
export const MAX_LOG_CHANGES = 20;
const TITLE_WORDS = 6;

type NewSide = Pick<Summary, 'runs' | 'acceptedLogs' | 'expectations' | 'gate'> & Partial<Pick<Summary, 'subject'>>;

/** `counts` include the signals of outliers. Returns a row for each regression, and each that may well be one. */
export function compareEvents(after: NewSide, selected: SelectedRuns, counts: readonly Judged[], scope: Scope) {
  const { compared, reason } = compareStoredLogs(after, selected, scope);
  const logs = compared && withTitles(compared.changes.map(({ change }) => change));
  const ofLeaders = leaderSignals(selected);
  const judged = judgeSignals(
    ofLeaders.map(({ signal }) => signal),
    scope,
  );
  const leaders = shownOf(judged).flatMap((each) => {
    const { role, event } = ofLeaders.find(({ signal }) => signal === each.signal) as (typeof ofLeaders)[number];
    return { role, event, rise: riseOf(each) as RateRise, isRegression: each.row.change === 'worse', row: each.row };
  });
  const outlying = counts.filter(({ row }) => row.figure.name === 'outliers' && row.before === 0 && row.after > 0);
  const titled = (row: ComparedRow | undefined, doc = ''): ComparedRow[] =>
    row?.change === 'worse' || row?.isFarWorse ? [{ ...row, figure: { ...row.figure, doc } }] : [];
  const rows = [
    ...(compared?.changes ?? [])
      .flatMap(({ row }, index) => titled(row, logs?.[index]?.title))
      .slice(0, MAX_LOG_CHANGES),
    ...leaders.flatMap((each) => titled(each.row, leaderTitle(each))),
    ...outlying.flatMap(({ row }) => titled(row, row.figure.doc)),
  ];
  const totalsOf = (runs: SelectedRuns[Side]) => ({
    runs: runs.length,
    lines: sumOf(runs.map(({ logs }) => logs?.lines ?? 0)),
    omitted: sumOf(runs.map(({ logs }) => logs?.omitted ?? 0)),
  });
  const events: ComparedEvents = {
    totals: { before: totalsOf(selected.before), after: totalsOf(selected.after) },
    runs: selected.after.map((run) => ({ number: after.runs.indexOf(run) + 1, seed: run.seed })),
    logs,
    leaders: leaders.map(({ row: _, ...leader }) => leader),
    outliers: outlying.flatMap(outlierOf),
    isScenario: after.expectations !== undefined,
  };
  const skipped: SkippedMetric[] = reason === undefined ? [] : [{ figure: LOGS, reason, isDue: false }];
  const isSuspected = compared?.mayHideError;
  return { events, rows, skipped, isSuspected, judged: [...judged, ...(compared?.judged ?? [])] };
}

function outlierOf({ signal: { parent, after }, row }: Judged): Outlier | [] {
  if (parent === undefined) return [];
  const costOf = (run: number): number => parent.after[run]?.[0]?.value ?? 0;
  const runs = [...after.keys()].filter((run) => after[run]?.[0]?.value).sort((a, b) => costOf(b) - costOf(a));
  const worst = [Math.max(...parent.before.flat().map(({ value }) => value)), costOf(runs[0] ?? 0)];
  const [from = 0, to = 0] = worst.map((cost) => (parent.figure.isBetterWhenHigher ? 1 - cost : cost));
  return { figure: parent.figure, runs, before: from, after: to, isRegression: row.change === 'worse' };
}

/** `reason` says why they were not compared, unless the members are silent. */
function compareStoredLogs(after: NewSide, selected: SelectedRuns, scope: Scope) {
  const all = [...selected.before, ...selected.after];
  // Protocols have no version, and seldom log anything.
  if (after.subject?.version === undefined && !all.some(({ logs }) => logs?.lines)) return {};
  const lacking = all.filter(({ logs }) => !areCurrentLogs(logs)).length;
  if (lacking > 0)
    return { reason: `${lacking} of ${all.length} runs were stored without their log messages; repeat them` };
  if (selected.before.length === 0) return {};
  const compared = compareLogs(selected, scope, after.acceptedLogs, after.gate?.loggedByBoth);
  const written = selected.after.flatMap((run) => (run.logs?.lines ? run.logs : []));
  // Stack traces and phrases such as "failed to" need no level, and what they show is reported.
  const hasLevels = written.length === 0 || written.some(({ hasLevels }) => hasLevels);
  if (compared.changes.length > 0 || hasLevels) return { compared };
  return { reason: 'no line had a known level, such as INFO or ERROR' };
}

export const leaderTitle = ({ event, role }: LeaderRise): string => `more ${event} of ${role}`;

export const isEventRow = ({ figure }: ComparedRow): boolean =>
  [LOGS.name, 'leaders', 'outliers'].includes(figure.name);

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

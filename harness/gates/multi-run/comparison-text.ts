/** The words for the result of a comparison, and for its changes. */
import { formatMetric, formatReading, specOfName } from '../../../domain/facts/metrics/format-metric.ts';
import type { ComparedMetric, ComparedRow, RunComparison } from '../../../domain/slo/compare.ts';
import { selectRuns } from '../../../domain/slo/compared-runs.ts';
import { isDataRow } from '../../../domain/slo/decision/failure-signals.ts';
import type { PrimaryResult } from '../../../domain/slo/decision/primary.ts';
import { discardedLines } from '../../../domain/slo/discarded-runs.ts';
import { difference } from '../../../domain/slo/rank-tests.ts';
import { type Summary, uncountedLines } from '../../../domain/slo/summary.ts';
import { formatChange, formatNumber, names, plural } from '../../../util/format.ts';
import { LOGS } from './compare-events.ts';
import { OUTDATED } from './compare-failures.ts';
import type { ComparedRuns } from './comparison-result.ts';
import { undecidedEvent } from './event-findings.ts';

export const MAX_CHANGES_SHOWN = 5;
export const NO_REGRESSION = 'no regression';

/** Names the first change that is not significant, but keeps the comparison from passing. */
export function farWorseText({ rows }: RunComparison): string | undefined {
  const row = rows.find(({ isFarWorse }) => isFarWorse);
  return row && `undecided: ${describeChange(row)}`;
}

/** Names the metrics that were not compared, in one line for each reason. */
export function skippedLines(skipped: RunComparison['skipped'], maxNamed = Number.POSITIVE_INFINITY): string[] {
  return [...new Set(skipped.map(({ reason }) => reason))].map((reason) => {
    const keys = skipped.filter((each) => each.reason === reason).map(({ figure }) => figure.name);
    return `${reason === OUTDATED ? 'not comparable' : 'not compared'}: ${names(keys, maxNamed)}: ${reason}`;
  });
}

/** Larger run counts are shown as "over 100": few users would do that many runs for one metric. */
const MAX_RUNS_SHOWN = 100;

export const runsNeededText = (runs = Number.POSITIVE_INFINITY): string =>
  `${runs > MAX_RUNS_SHOWN ? `over ${MAX_RUNS_SHOWN}` : runs} runs`;

/** Returns lines such as `before, 2 runs excluded: the machine was overloaded`. */
export function discardedRunLines(before: Summary, after: Summary): string[] {
  const repeated = Object.entries({ before, after }).flatMap(([side, summary]) =>
    discardedLines(summary).map((line) => `${side}, ${line}`),
  );
  return [...repeated, ...overloadedRunLines(before, after)];
}

function overloadedRunLines(before: Summary, after: Summary): string[] {
  const { before: a, after: b, pairs } = selectRuns(before, after);
  if (pairs > 0) {
    const [old = 0, next = 0] = [a, b].map((runs) => runs.filter(({ isOverloaded }) => isOverloaded).length);
    const which = `${plural(old, 'run')} before and ${next} after ran on an overloaded machine`;
    return old + next === 0 ? [] : [`all runs are compared; ${which}, which can hide small changes`];
  }
  return Object.entries({ before, after }).flatMap(([side, { runs }]) =>
    uncountedLines(runs).map((line) => `${side}, ${line}`),
  );
}

/**
 * Summarizes regressions, then improvements, naming at most `maxNamed` metrics of each. Beside a failure, these get
 * their own line.
 */
export function conclusion(comparison: ComparedRuns, maxNamed = Number.POSITIVE_INFINITY): string {
  const { rows, skipped, missing } = comparison;
  const describeAll = (change: ComparedRow['change'], noun: string): string[] => {
    const found = rows.filter((row) => row.change === change).map(describeChange);
    return found.length === 0 ? [] : [`${plural(found.length, noun)}: ${names(found, maxNamed)}`];
  };
  const atRisk = rows.filter(isDataAtRisk);
  const isDataInDoubt = atRisk.length > 0 || skipped.some(isDataRow);
  const regressions = describeAll('worse', 'regression');
  const improvements = isDataInDoubt ? [] : describeAll('better', 'improvement');
  if (regressions.length > 0) {
    const due = skipped.filter(({ isDue }) => isDue).length;
    return [`${regressions}${due === 0 ? '' : `; ${plural(due, 'metric')} not compared`}`, ...improvements].join('\n');
  }
  if (missing !== undefined) return missing;
  const uncompared = skipped.filter(({ figure }) => figure.property !== undefined).length;
  const lacksResources = skipped.some(isResourceRow) && !rows.some(isResourceRow);
  return [
    passTextOf(comparison),
    ...atRisk.slice(0, 1).map(describeChange),
    ...(uncompared === 0 ? [] : [`${plural(uncompared, 'count')} of failures not compared`]),
    ...(lacksResources ? ['resources not compared'] : []),
    ...(skipped.some(({ figure }) => figure === LOGS) ? ['logs not compared'] : []),
    ...improvements,
  ].join('; ');
}

/** Orders rows by the harm that they may hide: a likely one or a rise of lost data first, and then the largest. */
export function byPossibleHarm(a: ComparedRow, b: ComparedRow): number {
  const urgency = (row: ComparedRow): number =>
    row.possibleHarm === undefined
      ? -1
      : [row.isFarWorse, row.possibleHarm.isLikely, isDataRow(row) && row.after > row.before].filter(Boolean).length;
  return urgency(b) - urgency(a) || difference(a.possibleHarm?.margins ?? 0, b.possibleHarm?.margins ?? 0);
}

/** Returns `3 metrics undecided (dissemination p50 up to +248 %)`, or undefined if all regressions are ruled out. */
export function undecidedText(rows: readonly ComparedRow[], isBrief = false): string | undefined {
  const open = rows.filter(({ possibleHarm }) => possibleHarm !== undefined).sort(byPossibleHarm);
  const [row] = open;
  if (row?.possibleHarm === undefined) return undefined;
  const { amount } = row.possibleHarm;
  const limit = Number.isFinite(amount) ? `up to ${amountText(row, amount)}` : 'has no upper bound';
  const harm = row.figure.isFrequency ? describeChange(row) : `${row.figure.doc} ${limit}`;
  // A percentage of a few failures says little without their numbers.
  const totals = row.totals === undefined ? '' : `; ${medianText(row, 1)}, was ${medianText(row, 0)}`;
  return isBrief ? `undecided: ${harm}` : `${plural(open.length, 'metric')} undecided (${harm}${totals})`;
}

/** Rounds up, so that the bound stays true. */
export const boundText = ({ metric, atMost, atMostMore }: PrimaryResult): string | undefined =>
  atMost !== undefined
    ? `×${(Math.ceil(10 * atMost - 1e-9) / 10).toFixed(1)}`
    : atMostMore === undefined
      ? undefined
      : `+${formatMetric(metric, Math.ceil(atMostMore))}`;

/** Says how large a change of the primary metrics is excluded. Of several scenarios, it gives the weakest bound. */
function exclusionText(results: readonly PrimaryResult[], isBrief: boolean): string | undefined {
  const own = results.filter((each) => each.isOwn && boundText(each)).sort((a, b) => (a.atMost ?? 0) - (b.atMost ?? 0));
  const weakest = [...new Map(own.map((each) => [each.metric, each])).values()].sort(
    (a, b) => (b.atMost ?? 0) - (a.atMost ?? 0),
  );
  const parts = weakest.slice(0, isBrief ? 1 : undefined).map((each) => `${each.title} at most ${boundText(each)}`);
  return parts.length === 0 ? undefined : `${isBrief ? '' : 'typical '}${parts.join(', ')}`;
}

/**
 * Says what passing comparisons exclude, and what they have shown but not decided. Without primary metrics, it says what
 * their intervals allow.
 */
export function passText(comparisons: readonly ComparedRuns[], isBrief = false): string | undefined {
  const [event] = comparisons.flatMap(({ events }) => undecidedEvent(events) ?? []);
  const [rows, primary] = [comparisons.flatMap(({ rows }) => rows), comparisons.flatMap(({ primary }) => primary)];
  const metrics = exclusionText(primary, isBrief) ?? undecidedText(rows, isBrief);
  if (event === undefined) return metrics;
  return `undecided: ${event}${isBrief || metrics === undefined ? '' : `; ${metrics}`}`;
}

/** `no regression` says more than any bound: every change beyond its margin is ruled out. */
export function passTextOf(comparison: ComparedRuns, isBrief = false): string {
  return (passText([{ ...comparison, primary: [] }]) && passText([comparison], isBrief)) || NO_REGRESSION;
}

const isResourceRow = ({ figure }: Pick<ComparedRow, 'figure'>): boolean => figure.isResource === true;

/**
 * Whether the new side loses keys at all, or may lose more of any data. No improvement is then named in the conclusion.
 */
function isDataAtRisk(row: ComparedRow): boolean {
  const isRising = row.after > row.before && row.change !== 'same';
  return isDataRow(row) && (isRising || (row.figure.name === 'lost_keys' && row.after > 0));
}

/**
 * Formats the median of one side: `2.49 s`, or `> 12 s` if the event never completed. For an anomaly, it counts the
 * runs: `3 of 10`. Failures are added up.
 */
export function medianText({ figure, sides, before, after, totals }: ComparedRow, side: 0 | 1): string {
  const { median, n } = sides[side];
  if (totals !== undefined) {
    const [count, of] = totals[side];
    return `${formatNumber(count)} ${of === undefined ? `in ${plural(n, 'run')}` : `of ${formatNumber(of)}`}`;
  }
  if (figure.isFrequency) return `${Math.round(n * (side === 0 ? before : after))} of ${n}`;
  return formatReading(figure.name, median);
}

/** Whether a change can be given in percent of the value before. One that is noise just above 0 is no base. */
export const isRelative = ({ before, figure, totals, interval }: ComparedRow): boolean =>
  before !== 0 &&
  Number.isFinite(before) &&
  (totals !== undefined || (before >= figure.least && !interval?.some((end) => end > -Infinity && end < -before)));

/**
 * Formats an amount by which a row's metric changes: `+67 %`, or `+250 ms` if it was 0 before. It is infinite if one
 * side never completed.
 */
export function amountText(row: ComparedRow, amount: number): string {
  const sign = amount < 0 ? '-' : '+';
  if (!Number.isFinite(amount)) return amount < 0 ? 'now completes' : 'never completes';
  if (row.figure.isFrequency) return formatChange(Number(amount.toFixed(2)));
  if (isRelative(row)) return formatChange(Number((amount / Math.abs(row.before)).toFixed(3)));
  if (row.totals !== undefined && amount !== 0)
    return `${sign}${formatNumber(Math.round(Math.abs(amount) * (row.totals[1][1] ?? row.sides[1].n)))}`;
  return amount === 0 ? '0' : `${sign}${formatMetric(row.figure.name, Math.abs(amount))}`;
}

/** Returns `+40 %; 95 % CI +31 % to +49 %`, or nothing if the row has no relative change. */
export function changeText(row: ComparedRow): string {
  if (row.totals !== undefined || row.figure.isFrequency || !isRelative(row) || !Number.isFinite(row.after)) return '';
  const ends = row.interval?.every(Number.isFinite) ? row.interval.map((end) => amountText(row, end)) : [];
  return amountText(row, row.after - row.before) + (ends.length === 0 ? '' : `; 95 % CI ${ends.join(' to ')}`);
}

/** Formats as `convergence max +67 %`, or `failure detection p50 from 800 ms to > 12 s`. */
export function describeChange(row: ComparedRow): string {
  if (row.totals !== undefined) return `${row.figure.doc} ${medianText(row, 1)} (was ${medianText(row, 0)})`;
  if (row.figure.isFrequency) return `${row.figure.doc} in ${medianText(row, 1)} runs (was ${medianText(row, 0)})`;
  const isExact = isRelative(row) && Number.isFinite(row.after);
  const change = isExact
    ? amountText(row, row.after - row.before)
    : `from ${medianText(row, 0)} to ${medianText(row, 1)}`;
  return `${row.figure.doc} ${change}`;
}

/** Lists the known differences between the two sides' setups: `swim.probeIntervalMs 200 → 2000`. */
export function setupChanges({ subject: before = {} }: Summary, { subject: after = {} }: Summary): string[] {
  const changed = Object.keys({ ...before, ...after }).filter((name) => before[name] !== after[name]);
  // Omit the settings of a protocol that only one side runs.
  const listedNames = changed.filter((name) => !/^\S+\./.test(name) || (name in before && name in after));
  const shown = listedNames
    .slice(0, MAX_CHANGES_SHOWN)
    .map((name) => `${name} ${before[name] ?? 'none'} → ${after[name] ?? 'none'}`);
  return listedNames.length > shown.length
    ? [...shown, plural(listedNames.length - shown.length, 'more change')]
    : shown;
}

/**
 * Whether runs have a value of this name. Anomalies, and excused or expected violations, are known only by their
 * description.
 */
export const isMetric = ({ name, isOfRecoveries }: ComparedMetric): boolean =>
  name === 'broken' || (specOfName(name) !== undefined && !isOfRecoveries);

/** Compares two sets of runs, and states the result: its exit code and its conclusion. */

import { metricSpec } from '../../facts/metrics/catalogue.ts';
import { formatMetric, formatReading, specOfName } from '../../facts/metrics/format-metric.ts';
import { missingEvidence } from '../../model/results/evidence.ts';
import { exitCodeFor } from '../../model/results/exit-code.ts';
import { splitStatistic } from '../../model/results/measurements.ts';
import { isRecoveryMetric } from '../../model/results/recoveries.ts';
import { isDataRow } from '../../slo/amounts.ts';
import { newViolations } from '../../slo/anomalies.ts';
import {
  COMPARED_METRICS,
  type ComparedMetric,
  type ComparedRow,
  type ComparisonScope,
  compareMetrics,
  DEFAULT_CHANGE,
  levelOf,
  type RunComparison,
} from '../../slo/compare.ts';
import { selectRuns } from '../../slo/compared-runs.ts';
import { DEFINITIONS, isComparable, isEstimatedTraffic, mixesParts, mixesUsage } from '../../slo/definitions.ts';
import { discardedLines, type OneSidedDiscards, oneSidedDiscards } from '../../slo/discarded-runs.ts';
import { asPlanned, blockedRunDoubts, hiddenRegressions } from '../../slo/hidden-regressions.ts';
import { changesByInjector, injectorDoubts } from '../../slo/injector-limit.ts';
import { paceOf } from '../../slo/pace.ts';
import { difference } from '../../slo/rank-tests.ts';
import { compareRecoveries, type PrimaryResult } from '../../slo/recoveries/compare-recoveries.ts';
import { type Summary, uncountedLines } from '../../slo/summary.ts';
import { isTime, waitedAlike, waitFloorMs } from '../../slo/wait-floor.ts';
import { formatChange, formatNumber, names, plural } from '../../util/format.ts';
import { missedByBaseline } from './baseline-slos.ts';
import { type ComparedEvents, compareEvents, LOGS } from './compare-events.ts';
import { compareFailures, OUTDATED, whySampledApart } from './compare-failures.ts';
import { undecidedEvent } from './event-findings.ts';
import { doublingDoubts, exclusionText, mayHaveDoubled } from './exclusions.ts';
import { hasMissedRecoveries } from './slo-runs.ts';

const MAX_CHANGES_SHOWN = 5;
export const NO_REGRESSION = 'no regression';

export interface ComparedRuns extends RunComparison {
  /** The evidence still needed to conclude that there is no regression. Undefined if there is enough. */
  readonly missing: string | undefined;
  /** The runs per side that an undecided paired gate goes on to. */
  readonly nextLook?: number | undefined;
  /** The indexes of the pairs with an outlier or a new error that asks for more runs. */
  readonly suspectPairs: readonly number[];
  readonly events: ComparedEvents;
  readonly primary: readonly PrimaryResult[];
  /** By the name of a missed SLO: says that the old build missed it too. */
  readonly missedBefore: Readonly<Record<string, string>>;
  readonly oneSided?: OneSidedDiscards | undefined;
  /** How many runs of the baseline were discarded. */
  readonly discardedBefore?: number | undefined;
  /** The members overloaded the host in most runs of both sides. */
  readonly isTooLarge?: boolean;
}

/** Counts of failures are tested as a family of their own, at this fraction of the metrics' significance level. */
const ANOMALY_LEVEL = 0.5;
/** So are resources, which therefore cost the other metrics no power, and never make the runs too few. */
const RESOURCE_LEVEL = 0.5;
/** If the fault is repeated, the metrics of whole runs leave the rest of their level to the tests of the recoveries. */
const REPEATED_LEVEL = 0.5;

export type ComparedSummary = Pick<
  Summary,
  'runs' | 'discarded' | 'definitions' | 'pairing' | 'subject' | 'sampling' | 'acceptedLogs' | 'expectations' | 'slos'
>;

/**
 * Compares two sets of runs. Relative changes below `change` are ignored. The significance level is shared by
 * `sharedBy` comparisons, and by the gates of one test.
 */
export function compareRuns(
  before: ComparedSummary,
  after: ComparedSummary,
  change = DEFAULT_CHANGE,
  sharedBy = 1,
): ComparedRuns {
  const selected = selectRuns(before, after);
  const { before: a, after: b, look } = selected;
  const comparisons = sharedBy * (look?.comparisons ?? 1);
  const has = (runs: typeof a, name: string): boolean => runs.some(({ figures }) => name in figures);
  // An older summary also lacks the metrics and statistics that were added since.
  const isOutdated = ({ runs, definitions }: ComparedSummary, name: string): boolean =>
    definitions !== DEFINITIONS &&
    (!isComparable(name, definitions) || !has([...runs], name) || runs.some((run) => isEstimatedTraffic(name, run)));
  const outdated = COMPARED_METRICS.filter(
    ({ name, mayLackBaseline }) =>
      has(mayLackBaseline && before.definitions !== undefined ? a : [...a, ...b], name) &&
      (isOutdated(before, name) ||
        isOutdated(after, name) ||
        mixesUsage(name, [...a, ...b]) ||
        (look === undefined && mixesParts(name, [a, b]))),
  );
  const current = COMPARED_METRICS.filter((metric) => !outdated.includes(metric));
  const sampledApart = current.flatMap((figure) => {
    const reason = has([...a, ...b], figure.name) && whySampledApart(figure.name, before, after);
    return reason ? { figure, reason, isDue: false } : [];
  });
  const comparable = current.filter((metric) => sampledApart.every(({ figure }) => figure !== metric));
  const metrics = comparable.flatMap(({ name, isResource }) => (isResource ? [] : name));
  const scope = { metrics, comparisons, look, pace: paceOf(a, b) };
  const resources = compareMetrics(a, b, change, {
    ...scope,
    metrics: comparable.flatMap(({ name, isResource }) => (isResource ? name : [])),
    comparisons: comparisons / RESOURCE_LEVEL,
  });
  const withFloors = { ...scope, floorsOf: look && waitedAlike(a, b) ? undefined : floorsOf(a, b) };
  const ofRuns = { ...withFloors, comparisons: look?.isRepeated ? comparisons / REPEATED_LEVEL : comparisons };
  const counted = compareMetrics(a, b, change, ofRuns);
  const isLate = b.some(({ fromPlan }) => fromPlan !== undefined);
  const planned = isLate ? compareMetrics(a.map(asPlanned), b.map(asPlanned), change, ofRuns).rows : [];
  const hidden = hiddenRegressions(counted.rows, planned, b);
  const isShown = ({ figure }: ComparedRow) => hidden.skipped.every((each) => each.figure.name !== figure.name);
  const { skipped, isConclusive } = counted;
  const certain = isConclusive || look ? [] : regressionsDespiteOverload(before.runs, after.runs, change, scope);
  const isOpen = ({ figure }: { figure: { name: string } }) => !certain.some((row) => row.figure.name === figure.name);
  const decided = counted.rows.filter(isOpen).filter(isShown);
  const byInjector = [...changesByInjector(certain, before.runs, after.runs), ...changesByInjector(decided, a, b)];
  const rows = [...certain, ...decided].filter((row) => byInjector.every(({ figure }) => figure !== row.figure));
  const checked = (runs: typeof a): number => runs.filter(({ verdict }) => verdict !== 'unknown').length;
  const tooFew = missingEvidence('noRegression', { before: checked(a), after: checked(b), isEnough: isConclusive });
  const failures = compareFailures(before, after, selected, { alpha: ANOMALY_LEVEL * levelOf(scope), margin: change });
  const { primary, ...recoveries } = compareRecoveries(selected, change, withFloors);
  const { events, ...ofEvents } = compareEvents(
    after,
    selected,
    [
      ...rows.filter(({ figure }) => !(look?.isRepeated && isRecoveryMetric(splitStatistic(figure.name).key))),
      ...resources.rows,
    ],
    comparisons,
  );
  const suspectPairs = [...new Set([...ofEvents.suspectPairs, ...recoveries.suspectPairs])];
  const all = [
    ...failures.skipped,
    ...skipped.filter(isOpen),
    ...hidden.skipped,
    ...byInjector,
    ...resources.skipped,
    ...sampledApart,
    ...ofEvents.skipped,
    ...outdated.map((figure) => ({ figure, reason: OUTDATED, isDue: true })),
  ];
  const [data, others] = [failures.rows.filter(isDataRow), failures.rows.filter((row) => !isDataRow(row))];
  // A build that wastes a resource often gets slower too, and a result line has room for few names.
  const causes = resources.rows.filter((row) => row.change === 'worse');
  const costs = resources.rows.filter((row) => row.change !== 'worse');
  const inOrderOfHarm = [
    ...data,
    ...newViolations(before.runs, after.runs),
    ...others,
    ...ofEvents.rows,
    ...causes,
    ...recoveries.rows,
    ...rows,
    ...costs,
  ];
  const oneSided = look && oneSidedDiscards(before, after);
  const isTooLarge = [before, after].every(({ runs }) => 2 * runs.filter((run) => run.contention).length > runs.length);
  const discardedBefore = before.discarded?.length;
  const comparison = {
    rows: inOrderOfHarm,
    skipped: all,
    isConclusive,
    oneSided,
    discardedBefore,
    isTooLarge,
    events,
    suspectPairs,
    primary,
    missedBefore: missedByBaseline(before, after),
  };
  if (look !== undefined && !hasRegression(comparison)) {
    const lacksEvidence = checked(a) + checked(b) < 2 * look.runs || all.some(({ isDue }) => isDue);
    const isUndecided =
      (look.alphaFraction === 0 && lacksEvidence) ||
      suspectPairs.length > 0 ||
      primary.some(mayHaveDoubled) ||
      tooFew !== undefined ||
      hidden.isSuspected ||
      comparison.rows.some((row) => row.isSuspected || row.isFarWorse);
    const nextLook = a.length < look.runs ? look.runs : isUndecided ? look.next : undefined;
    if (nextLook !== undefined) {
      const isInvalid = b.some(({ verdict }) => verdict === 'invalid');
      const ifValid = hasMissedRecoveries(after) ? 'meet the missed SLO first' : 'repeat its command to resume it';
      const hint = isInvalid ? 'fix or expect the violation first' : ifValid;
      const missing = `the gate has ${a.length} of the ${nextLook} runs per side that it needs: ${hint}`;
      return { ...comparison, missing, nextLook };
    }
  }
  const doubts = [
    ...injectorDoubts(before.runs, after.runs),
    ...(oneSided?.isBlocking ? [`${oneSided.text}, so it may cause the stalls itself`] : []),
    ...(tooFew === undefined ? farWorseLines(comparison.rows) : [`${tooFew}: repeat both sides with --runs 10`]),
    ...doublingDoubts(primary, look),
    ...blockedRunDoubts(b),
    ...skippedLines(
      all.filter(({ isDue }) => isDue),
      MAX_CHANGES_SHOWN,
    ),
  ];
  return { ...comparison, missing: doubts.join('; ') || undefined };
}

type Runs = Summary['runs'];

function floorsOf(before: Runs, after: Runs): ComparisonScope['floorsOf'] {
  return (name) => [waitFloorMs(name, after, before), waitFloorMs(name, before, after)];
}

/**
 * If too few runs count, overloaded ones still show a time that grew by more than their wait. A timeout among them
 * proves nothing. They also show the traffic that overloaded the injector.
 */
function regressionsDespiteOverload(before: Runs, after: Runs, change: number, scope: ComparisonScope): ComparedRow[] {
  const withKnownWait = (runs: Runs): Runs => runs.filter(({ isOverloaded, cpuWait }) => !isOverloaded || cpuWait);
  const [a, b] = [withKnownWait(before), withKnownWait(after)];
  if (![...a, ...b].some(({ isOverloaded }) => isOverloaded)) return [];
  const { rows } = compareMetrics(a, b, change, { ...scope, floorsOf: floorsOf([], b) });
  const isFlooded = b.some(({ injectorLimit }) => injectorLimit !== undefined);
  const isCertain = (name: string): boolean => isTime(name) || (isFlooded && metricSpec(name)?.unit === 'bytes/s');
  return rows.filter((row) => row.change === 'worse' && isCertain(row.figure.name) && Number.isFinite(row.after));
}

/** Names the first change that is not significant, but keeps the comparison from passing. */
export function farWorseText({ rows }: RunComparison): string | undefined {
  const row = rows.find(({ isFarWorse }) => isFarWorse);
  return row && `undecided: ${describeChange(row)}`;
}

function farWorseLines(rows: readonly ComparedRow[]): string[] {
  const far = rows.filter(({ isFarWorse }) => isFarWorse);
  if (far.length === 0) return [];
  const runs = Math.max(...far.map(({ runsNeeded, sides }) => runsNeeded ?? 2 * Math.max(sides[0].n, sides[1].n)));
  return [`too few runs to decide ${far.map(describeChange).join(', ')}: repeat both sides with --runs ${runs}`];
}

/** Names the metrics that were not compared, in one line for each reason. */
export function skippedLines(skipped: RunComparison['skipped'], maxNamed = Number.POSITIVE_INFINITY): string[] {
  return [...new Set(skipped.map(({ reason }) => reason))].map((reason) => {
    const keys = skipped.filter((each) => each.reason === reason).map(({ figure }) => figure.name);
    return `${reason === OUTDATED ? 'not comparable' : 'not compared'}: ${names(keys, maxNamed)}: ${reason}`;
  });
}

export const hasRegression = ({ rows }: RunComparison): boolean => rows.some(({ change }) => change === 'worse');

export function exitCodeOf(comparison: ComparedRuns): number {
  return exitCodeFor({ failed: hasRegression(comparison), unknown: comparison.missing !== undefined });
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
  const { before: a, after: b, look } = selectRuns(before, after);
  if (look !== undefined) {
    const pairs = a.filter((run, pair) => run.isOverloaded || b[pair]?.isOverloaded).length;
    const [old, next] = [a, b].map((runs) => runs.filter(({ isOverloaded }) => isOverloaded).length);
    const which = `${plural(pairs, 'pair')} ran on an overloaded machine (${plural(old ?? 0, 'run')} before, ${next} after)`;
    return pairs === 0 ? [] : [`all ${a.length} pairs are compared; ${which}, which can hide small changes`];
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

/**
 * Says what passing comparisons exclude, and what they have shown but not decided. Without primary metrics, it says what
 * their intervals allow.
 */
export function passText(comparisons: readonly ComparedRuns[], isBrief = false): string | undefined {
  const [event] = comparisons.flatMap(({ events }) => undecidedEvent(events) ?? []);
  const rows = comparisons.flatMap((comparison) => comparison.rows);
  const metrics = exclusionText(comparisons.flatMap(({ primary }) => primary)) ?? undecidedText(rows, isBrief);
  if (event === undefined) return metrics;
  return `undecided: ${event}${isBrief || metrics === undefined ? '' : `; ${metrics}`}`;
}

/** `no regression` says more than any exclusion: every change beyond its margin is ruled out. */
export function passTextOf(comparison: ComparedRuns, isBrief = false): string {
  const isOpen = passText([{ ...comparison, primary: comparison.primary.filter(mayHaveDoubled) }]) !== undefined;
  return (isOpen && passText([comparison], isBrief)) || NO_REGRESSION;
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

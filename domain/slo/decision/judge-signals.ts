/** Decides each signal of one family: whether it regressed, is probably much worse, or is worth more runs. */
import { meanOf, median, sumOf } from '../../../util/statistics.ts';
import { type ComparedRow, estimateOf, FAR_MARGINS, possibleHarmOf } from '../compare.ts';
import { difference } from '../rank-tests.ts';
import type { RunSample } from '../run-values.ts';
import { testCount } from './count-test.ts';
import type { Frequency } from './fisher.ts';
import { LEVELS, type Priority, RUNS } from './levels.ts';
import { judgeRecurrence, type Recurrence } from './recurrence.ts';
import { type Shift, testShift } from './shift-test.ts';
import { SIDES, type Side, type Signal } from './signal.ts';

export interface Scope {
  /** The number of comparisons that share the error levels. */
  readonly comparisons: number;
  /** The first so many runs of each side share their seeds. */
  readonly pairs: number;
  readonly isPrimary?: boolean;
  readonly failsOnFlaky?: boolean | undefined;
}

export interface Judged {
  readonly signal: Signal;
  readonly row: ComparedRow;
  /** Undefined for a count. */
  readonly shift?: Shift | undefined;
  /** What further runs are worth, if anything. */
  readonly priority?: Priority | undefined;
  /** Orders the suspicions of few runs, which no exact test tells apart. */
  readonly roughP?: number | undefined;
  /** Set for a failure that only the new build has. */
  readonly failure?: (Recurrence & Readonly<Record<Side, Frequency>>) | undefined;
}

/** A file of few scenarios does not spend the whole level on each. */
const MIN_COMPARISONS = 3;
/** What only the new build shows is a finding in so many of its runs. In fewer, that takes a second occurrence. */
const NEW_EVENT_FRACTION = { finding: 0.5, spare: 0.2 };

/** Removes the residue of floating-point arithmetic. */
const rounded = (value: number): number => Math.round(1e6 * value) / 1e6 + 0;

function sampleOfValues(all: readonly number[]): RunSample {
  const values = all.map(rounded);
  const exactly = (value: number) => ({ low: value, high: value });
  const [min, max] = [exactly(Math.min(...values)), exactly(Math.max(...values))];
  return {
    values,
    median: exactly(median(values)),
    min,
    max,
    never: 0,
    notDue: 0,
    notDueReason: undefined,
    unmeasured: 0,
  };
}

/** `rise` is the change for the worse, in the metric's unit. */
function testOf(signal: Signal, pairs: number) {
  const { figure, shown, test } = signal;
  if (test === 'count') {
    const { sides, rise, interval, varies, p, roughP } = testCount(
      signal,
      (rise, base) => !signal.isQuiet || rise > Math.max(figure.least, signal.margin * base),
    );
    const [a, b] = sides;
    const row = {
      ...estimateOf(figure, sampleOfValues(a.rates), sampleOfValues(b.rates), Math.min(1, 2 * p), undefined),
      ...{ before: a.rate, after: b.rate, interval },
      ...(!figure.isFrequency && { totals: [a.total, b.total] as const }),
    };
    const newFraction = a.rate > 0 ? 0 : b.rates.filter(Boolean).length / b.rates.length;
    const isInEveryRun = b.rates.every(Boolean);
    return { row, rise, base: a.rate, varies, p, roughP: Math.min(p, roughP), newFraction, isInEveryRun };
  }
  const shift = testShift(signal, pairs);
  const [a, b] = shift.values.map((values) => {
    const [sample, mean] = [sampleOfValues(values), meanOf(values)];
    return test === 'mean' ? { ...sample, values: values.map(() => mean), median: { low: mean, high: mean } } : sample;
  }) as [RunSample, RunSample];
  const p = Math.min(shift.higherP, shift.lowerP);
  const interval =
    shift.error === Infinity ? undefined : ([rounded(shift.bound(0.975)), rounded(shift.bound(0.025))] as const);
  const row = estimateOf(figure, shown?.before ?? a, shown?.after ?? b, Math.min(1, 2 * p), interval);
  // The interval of a side is that of its median.
  const sideOf = (side: 0 | 1) => ({ ...row.sides[side], ...(test === 'mean' && { interval: undefined }) });
  // The medians, which readers see, must agree with the test's own estimate.
  const [seen, estimated] = [
    (figure.isBetterWhenHigher ? -1 : 1) * difference(row.before, row.after),
    shift.bound(0.5),
  ];
  const agreed = seen * estimated > 0 ? Math.sign(seen) * Math.min(Math.abs(seen), Math.abs(estimated)) : 0;
  const base = figure.isBetterWhenHigher ? 1 - row.before : row.before;
  const rise = Number.isFinite(seen) ? agreed : seen;
  const sides = [sideOf(0), sideOf(1)] as const;
  return {
    row: { ...row, sides },
    rise,
    base: Number.isFinite(base) ? base : 0,
    varies: shift.varies,
    p,
    roughP: p,
    shift,
  };
}

function failureOf(signal: Signal, failsOnFlaky = false): Judged['failure'] {
  if (!signal.isFailure) return undefined;
  const [before, after] = SIDES.map((side) => ({
    count: signal[side].filter((run) => run.some(({ value }) => value > 0)).length,
    runs: signal[side].filter(({ length }) => length > 0).length,
  })) as [Frequency, Frequency];
  if (before.count > 0 || after.count === 0) return undefined;
  const { status, priority } = judgeRecurrence(before, after);
  // A few more old runs may still show that it is a known defect.
  const ifFlaky = !failsOnFlaky ? 'flaky' : before.runs < RUNS.recurrences ? 'undecided' : 'regression';
  return { status: status === 'flaky' ? ifFlaky : status, priority, before, after };
}

/** Signals that one side lacks are left out. */
export function judgeSignals(signals: readonly Signal[], scope: Scope): Judged[] {
  const { comparisons, pairs, isPrimary, failsOnFlaky } = scope;
  const runsOf = (signal: Signal): number =>
    Math.min(...SIDES.map((side) => signal[side].filter(({ length }) => length > 0).length));
  const tests = signals.flatMap((signal) => (runsOf(signal) === 0 ? [] : { signal, ...testOf(signal, pairs) }));
  // A signal that does not vary cannot give a false positive, so it takes no part of the level.
  const weights = sumOf(tests.map(({ signal: { weight = 1 }, varies }) => (varies ? weight : 0)));
  return tests.map(({ signal, row, rise, base, varies, p, roughP, shift, newFraction = 0, isInEveryRun }): Judged => {
    const { figure, weight = 1, floors = [0, 0] } = signal;
    const [runs, isCount] = [runsOf(signal), signal.test === 'count'];
    const share = weight / Math.max(1, weights) / Math.max(MIN_COMPARISONS, comparisons);
    const family = isCount ? 'counts' : isPrimary ? 'primary' : 'metrics';
    const margin = Math.max(figure.least, signal.margin * Math.abs(base));
    const isLarge = rise > margin && rise > (isCount ? base : FAR_MARGINS * margin);
    const isFivefold = isCount && isLarge && rise >= 4 * base;
    const levelOf = (kind: 'regression' | 'doubt'): number =>
      Math.max(LEVELS[kind][family] * share, isFivefold ? LEVELS.fivefoldCount[kind] * weight : 0);
    const isSignificant = runs >= RUNS.toFail && p <= levelOf('regression') && Math.abs(rise) > margin;
    const failure = failureOf(signal, failsOnFlaky);
    if (failure?.status === 'regression') return { signal, row: { ...row, change: 'worse' } };
    const isWithinWait = Math.abs(rise) <= floors[rise > 0 ? 0 : 1];
    if (isSignificant && !isWithinWait)
      return { signal, shift, row: { ...row, change: rise > 0 ? 'worse' : 'better' } };
    const possibleHarm = varies ? possibleHarmOf(row, margin) : undefined;
    if (isSignificant) return { signal, shift, row: { ...row, change: 'unclear', possibleHarm, isWithinWait: true } };
    if (!failure && (!varies || row.interval?.every((end) => Math.abs(end) <= margin))) {
      const isBelowLeast = (figure.least === margin && Math.abs(rise) > signal.margin * Math.abs(base)) || undefined;
      return { signal, shift, row: { ...row, change: 'same', isBelowLeast } };
    }
    const isWorse = rise > margin && !isWithinWait;
    const isUndecided = failure && (signal.isSevere || failure.status === 'undecided');
    // Of the many counts by shape, some always look new. Their total speaks for them.
    const isByShape = isCount && signal.shape !== undefined;
    // If that is chance, the next pair of runs usually shows it.
    const isReproducible = isFivefold && isInEveryRun && !isByShape;
    const isStrong = roughP <= (isPrimary ? LEVELS.suspicion.primary : LEVELS.suspicion.other) * weight;
    // Fewer runs suffice if their recoveries agree.
    const isOnlyNew = isReproducible && base === 0 && (runs >= RUNS.toDismiss || isStrong);
    const isProbable = isOnlyNew || (runs >= RUNS.toDismiss && p <= levelOf('doubt'));
    const isFarWorse = (isWorse && isLarge && isProbable) || isUndecided || undefined;
    const isNew = !isByShape && newFraction >= NEW_EVENT_FRACTION.spare;
    const isFinding =
      isFarWorse ||
      isStrong ||
      (isNew && (newFraction >= NEW_EVENT_FRACTION.finding || Math.round(newFraction * runs) > 1));
    const isOpen = isNew || runs < RUNS.toDismiss || (!isByShape && roughP <= LEVELS.suspicion.large);
    const ifStrong = isOnlyNew ? 'minimum' : isReproducible ? 'reproduction' : 'finding';
    const isSuspected = (isWorse && (isFinding || isReproducible)) || undefined;
    const priority = isSuspected ? ifStrong : isWorse && isLarge && isOpen ? 'spare' : undefined;
    const runsNeeded = runsToDecide(runs, shift, Math.log1p(signal.margin));
    return {
      signal,
      shift,
      priority: failure ? undefined : priority,
      roughP,
      failure,
      row: { ...row, change: 'unclear', possibleHarm, isFarWorse, isSuspected, runsNeeded },
    };
  });
}

/** The standard errors that a change must have to be significant among many, nine times in ten. */
const DECISIVE_ERRORS = 5;

/** Estimates the runs of each side that would show a change as large as it appears, or as the margin. */
function runsToDecide(runs: number, shift: Shift | undefined, margin: number): number {
  const factor = shift && ((DECISIVE_ERRORS * shift.error) / Math.max(Math.abs(shift.rise), margin)) ** 2;
  return Math.max(RUNS.toFail, Math.ceil(runs * Math.max(2, Number.isFinite(factor) ? (factor ?? 0) : 0)));
}

/** A regression ranks above a probable one, and that above a suspicion. Anything else is 0. */
export const gravityOf = ({ row }: Judged): number =>
  row.change === 'worse' ? 3 : row.isFarWorse ? 2 : Number(row.isSuspected ?? 0);

/** Returns the rows that a table shows. Of the views of one signal that look worse, that is only the clearest. */
export function shownOf(judged: readonly Judged[]): Judged[] {
  const rootOf = ({ signal }: Judged): Signal => signal.parent ?? signal;
  const isClearer = (a: Judged, b: Judged): boolean =>
    gravityOf(a) > gravityOf(b) ||
    (gravityOf(a) === gravityOf(b) &&
      b.signal.parent !== undefined &&
      (a.signal.parent === undefined || a.row.p < b.row.p));
  const notable = judged.filter((each) => gravityOf(each) > 0);
  return judged.filter(
    (each) =>
      !each.signal.isQuiet ||
      (gravityOf(each) > 0 && !notable.some((other) => rootOf(other) === rootOf(each) && isClearer(other, each))),
  );
}

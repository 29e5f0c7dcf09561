/** How the values of one metric are tested: as two independent samples, or as pairs. */
import { median } from '../util/statistics.ts';
import { difference, type Interval, mannWhitneyP, shiftInterval } from './rank-tests.ts';
import { trimmedMean, twoPointP } from './trimmed-t.ts';

interface ShiftTest {
  /** One-sided p-values. */
  readonly higherP: number;
  readonly lowerP: number;
  /** The estimated change and its 95% confidence interval, in the metric's unit. */
  readonly shift: number;
  readonly interval: Interval | undefined;
  /** The standard deviation of the difference between one run of each side. */
  readonly deviation: number;
  /** False if no assignment of the values to the sides could show a change. */
  readonly varies: boolean;
  /** Returns the p-value that the change is within the margin in both directions (two one-sided tests). */
  withinP(margin: number): number;
}

export interface Design {
  /** Values are not negative, and may be infinite. `least` is the smallest change that matters. */
  test(before: readonly number[], after: readonly number[], least: number): ShiftTest;
  /** Returns the p-value of the largest possible change, for these numbers of runs. */
  smallestP(before: number, after: number): number;
}

/** Scales the median absolute deviation to the standard deviation of a normal distribution. */
const MAD_TO_STD_DEV = 1.48;

function madStdDev(values: readonly number[]): number {
  const middle = median(values);
  return MAD_TO_STD_DEV * median(values.map((value) => Math.abs(value - middle)));
}

export const INDEPENDENT: Design = {
  test(a, b) {
    const shiftedBy = (change: number): number[] => a.map((value) => value + change);
    return {
      higherP: mannWhitneyP(a, b),
      lowerP: mannWhitneyP(b, a),
      shift: difference(median(a), median(b)),
      interval: shiftInterval(a, b),
      deviation: Math.SQRT2 * Math.max(madStdDev(a), madStdDev(b)),
      varies: new Set([...a, ...b]).size > 1,
      withinP: (margin) => Math.max(mannWhitneyP(b, shiftedBy(margin)), mannWhitneyP(shiftedBy(-margin), b)),
    };
  },
  smallestP(before, after) {
    const ranks = Array.from({ length: before + after }, (_, index) => index);
    return mannWhitneyP(ranks.slice(0, before), ranks.slice(before));
  },
};

/** Tests the log ratios of the pairs, and states a ratio as the change that it makes to the median before. */
export const PAIRED: Design = {
  test(a, b, least) {
    // The offset gives zero a logarithm, and keeps the ratios of negligible values small.
    const offset = least || 1;
    const ratios = logRatios(a, b, offset);
    const [rise, fall] = [trimmedMean(ratios), trimmedMean(ratios.map((ratio) => -ratio))];
    const base = median(a) + offset;
    const amountOf = (ratio: number): number => (ratio === 0 ? 0 : base * Math.expm1(ratio));
    return {
      higherP: rise.pAbove(0),
      lowerP: fall.pAbove(0),
      shift: amountOf(rise.mean),
      interval: rise.interval && [amountOf(rise.interval[0]), amountOf(rise.interval[1])],
      deviation: base * rise.standardError * Math.sqrt(a.length),
      varies: ratios.some((ratio) => ratio !== 0),
      withinP: (margin) =>
        Math.max(fall.pAbove(-Math.log1p(margin / base)), rise.pAbove(Math.log1p(-Math.min(1, margin / base)))),
    };
  },
  smallestP: (pairs) => twoPointP(pairs, pairs),
};

/**
 * A pair in which the event completed on one side only gets the most extreme ratio of all pairs, and at least a factor
 * of 2. A far larger one would inflate the variance, and so weaken the evidence.
 */
function logRatios(a: readonly number[], b: readonly number[], offset: number): number[] {
  const ratios = a.map((from, pair) => difference(Math.log(from + offset), Math.log((b[pair] as number) + offset)));
  const extreme = Math.max(Math.LN2, ...ratios.filter(Number.isFinite).map(Math.abs));
  return ratios.map((ratio) => Math.min(extreme, Math.max(-extreme, ratio)));
}

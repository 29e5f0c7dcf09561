/**
 * The t-test of a trimmed mean (Tukey and McLaughlin), for the differences of pairs. An exact signed-rank test of 10
 * pairs cannot go below p = 1/1024, which is not significant among 20 metrics, and one outlier defeats an ordinary
 * t-test.
 */
import { meanOf } from '../util/statistics.ts';
import type { Interval } from './rank-tests.ts';
import { studentT, studentTail } from './student-t.ts';

/**
 * The fraction that is trimmed at each end: one of 7 to 13 values. More would leave 10 pairs too few degrees of
 * freedom.
 */
const TRIM = 0.15;

export interface TrimmedMean {
  readonly mean: number;
  readonly standardError: number;
  /** The 95% confidence interval. Undefined for a single value. */
  readonly interval: Interval | undefined;
  /** Returns the one-sided p-value that the true mean exceeds `value`. */
  pAbove(value: number): number;
}

export function trimmedMean(values: readonly number[]): TrimmedMean {
  const trimmed = Math.floor(TRIM * values.length);
  const kept = values.toSorted((a, b) => a - b).slice(trimmed, values.length - trimmed);
  const [mean, degrees] = [meanOf(kept), kept.length - 1];
  if (degrees < 1) return { mean, standardError: Number.POSITIVE_INFINITY, interval: undefined, pAbove: () => 1 };
  const [low, high] = [Math.min(...kept), Math.max(...kept)];
  const winsorized = values.map((value) => Math.min(high, Math.max(low, value)));
  const centre = meanOf(winsorized);
  const squares = winsorized.reduce((sum, value) => sum + (value - centre) ** 2, 0);
  const standardError = Math.sqrt(squares / (kept.length * degrees));
  const halfWidth = studentT(degrees) * standardError;
  return {
    mean,
    standardError,
    interval: [mean - halfWidth, mean + halfWidth],
    pAbove: (value) =>
      Math.max(
        studentTail(mean === value ? 0 : (mean - value) / standardError, degrees),
        twoPointP(values.filter((each) => each > value).length, values.length),
      ),
  };
}

/**
 * Many metrics take one of two values, such as one timer period or two. A pair then goes from the lower to the higher
 * with a probability of up to 1/4, and such differences have no variance, so the t-test overstates them. Returns the
 * binomial probability of at least `higher` such pairs, which is used as a lower limit of the p-value.
 */
export function twoPointP(higher: number, pairs: number, chance = 0.25): number {
  let [sum, term] = [0, (1 - chance) ** pairs];
  for (let count = 0; count <= pairs; count++) {
    if (count >= higher) sum += term;
    term *= (chance * (pairs - count)) / ((1 - chance) * (count + 1));
  }
  return Math.min(1, sum);
}

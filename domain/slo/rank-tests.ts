/**
 * Distribution-free statistics for one value per run. They use ranks, so a value may be infinite, and one outlier
 * cannot decide.
 */
import { normal } from 'jstat';
import { meanOf, sumOf } from '../../util/statistics.ts';

/** Largest total of runs for the exact test, which is O(n^4). Above it, the rank sum is close to normal. */
const MAX_EXACT_RUNS = 80;

/**
 * Returns the one-sided p-value that `b` ranks higher than `a` (Wilcoxon-Mann-Whitney test). Up to `MAX_EXACT_RUNS`
 * runs it is exact: it counts the subsets of the size of `b` whose rank sum is at least that of `b`.
 */
export function mannWhitneyP(a: readonly number[], b: readonly number[]): number {
  const all = [...a, ...b].sort((x, y) => x - y);
  // Mid-ranks are doubled, so that ties also give integers.
  const rank = new Map<number, number>();
  for (let i = 0; i < all.length;) {
    let end = i;
    while (end < all.length && all[end] === all[i]) end++;
    rank.set(all[i] ?? 0, i + end + 1);
    i = end;
  }
  const ranks = all.map((value) => rank.get(value) ?? 0);
  const rankSum = b.reduce((sum, value) => sum + (rank.get(value) ?? 0), 0);
  const totalRankSum = sumOf(ranks);
  if (all.length > MAX_EXACT_RUNS) return normalApproximationP(rankSum, ranks, b.length);
  // ways[k][s]: the number of ways to choose k values with rank sum s.
  const ways = Array.from({ length: b.length + 1 }, () => new Float64Array(totalRankSum + 1));
  (ways[0] as Float64Array)[0] = 1;
  for (const currentRank of ranks) {
    for (let k = b.length; k > 0; k--) {
      const [from, to] = [ways[k - 1] as Float64Array, ways[k] as Float64Array];
      // The ranks ascend, so k of them so far have no larger sum.
      for (let sum = Math.min(totalRankSum, k * currentRank); sum >= currentRank; sum--)
        to[sum] = (to[sum] ?? 0) + (from[sum - currentRank] ?? 0);
    }
  }
  const last = ways[b.length] as Float64Array;
  const total = last.reduce((sum, count) => sum + count, 0);
  return last.subarray(rankSum).reduce((sum, count) => sum + count, 0) / total;
}

/**
 * Returns the normal approximation of the probability that `count` of these doubled ranks sum to at least `rankSum`.
 */
function normalApproximationP(rankSum: number, ranks: readonly number[], count: number): number {
  const mean = meanOf(ranks);
  const variance = ranks.reduce((sum, rank) => sum + (rank - mean) ** 2, 0) / (ranks.length - 1);
  const stdDev = Math.sqrt(variance * count * (1 - count / ranks.length));
  // The 1 is the continuity correction: half a step, in doubled ranks.
  return stdDev === 0 ? 1 : 1 - normalCdf((rankSum - 1 - count * mean) / stdDev);
}

export const normalCdf = (z: number): number => normal.cdf(z, 0, 1);

/**
 * Holm's correction: returns which rows have a significant p-value among `testCount` tests, at the family-wise error
 * rate `alpha`.
 */
export function holm<T>(rows: readonly T[], pOf: (row: T) => number, testCount: number, alpha: number): boolean[] {
  const order = rows.map((row, index) => ({ p: pOf(row), index })).sort((a, b) => a.p - b.p);
  const isSignificant = rows.map(() => false);
  for (const [position, { p, index }] of order.entries()) {
    if (p > alpha / Math.max(1, testCount - position)) break;
    isSignificant[index] = true;
  }
  return isSignificant;
}

export type Interval = readonly [low: number, high: number];

/** The probability that a confidence interval misses the true value, on each of its sides. */
const INTERVAL_TAIL = 0.025;

/**
 * Returns the 95% confidence interval of the median, from order statistics. Undefined below 6 values, which are too few
 * for one.
 */
export function medianInterval(values: readonly number[]): Interval | undefined {
  const n = values.length;
  // The number of values below the true median is binomial.
  let [dropped, term] = [-1, 0.5 ** n];
  for (let below = term; below <= INTERVAL_TAIL; below += term) {
    dropped++;
    term *= (n - dropped) / (dropped + 1);
  }
  return trimmedRange(ascending(values), dropped);
}

/** Returns `to - from`, where two events that never completed do not differ. */
export const difference = (from: number, to: number): number => (from === to ? 0 : to - from);

const ascending = (values: readonly number[]): Float64Array => Float64Array.from(values).sort();

function trimmedRange(sorted: Float64Array, dropped: number): Interval | undefined {
  const [low, high] = [sorted[dropped], sorted[sorted.length - 1 - dropped]];
  return low === undefined || high === undefined ? undefined : [low, high];
}

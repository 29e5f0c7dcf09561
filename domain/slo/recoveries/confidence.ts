/** Decides whether a fraction of all recoveries meets a threshold, from the counts of a few clusters. */
import { sumOf } from '../../../util/statistics.ts';
import { binomialTail } from '../binomial.ts';
import { LEVELS, RUNS } from '../decision/levels.ts';
import { MAX_RUNS } from '../run-counts.ts';
import { ChanceOfAtMost, type MissModel } from './miss-counts.ts';

export const CONFIDENCE = 0.95;
/** Fewer do not show how much clusters differ. */
const MIN_CLUSTERS = 3;
const MAX_CORRELATION = 0.99;
/** The part of the 5% of wrong passes that is spent on recoveries without any miss. */
const NO_MISS_LEVEL = 0.037;
const MISSED_LEVEL = 0.001;

/** The levels of all numbers of misses add up to 5%, so the confidence holds however often a test looks. */
const levelAt = (misses: number): number =>
  misses === 0 ? NO_MISS_LEVEL : (1 - CONFIDENCE - NO_MISS_LEVEL) / (misses * (misses + 1));

/**
 * Returns the model of a service that just fails to reach the fraction. A few clusters without a miss cannot show that
 * their rates are equal, so these are assumed to vary at least by about as much as their mean.
 */
export function borderlineModel(fraction: number, observedCorrelation = 0): MissModel {
  const rate = 1 - fraction;
  return { rate, correlation: Math.min(MAX_CORRELATION, Math.max(rate / (1 + rate), observedCorrelation)) };
}

/**
 * Returns how many more clusters of `size` recoveries would show the fraction, if none of them missed. It is 0 if those
 * of `sizes` show it, and at most `MAX_RUNS`.
 */
export function furtherClusters(model: MissModel, size: number, sizes: readonly number[] = [], misses = 0): number {
  const chance = new ChanceOfAtMost(misses, model, sizes);
  let more = 0;
  for (; more < MAX_RUNS && (sizes.length + more < MIN_CLUSTERS || chance.value > levelAt(misses)); more++)
    chance.addCluster(size);
  return more;
}

/** Whether a service that reaches the fraction would hardly ever have so many misses. */
export const areTooMany = (misses: number, model: MissModel, sizes: readonly number[]): boolean =>
  misses > 0 && 1 - new ChanceOfAtMost(misses - 1, model, sizes).value <= MISSED_LEVEL;

/** With so many times the clusters that would have sufficed without a miss, the observed fraction decides a miss. */
export const AMPLE_FACTOR = 2;
/** So many clusters show, 19 times in 20, that one start in five misses. */
const STRICT = { fraction: 0.9, clusters: 14 };

/** For an SLO that the observed fraction decides: whether there are enough recoveries, and how many clusters to add. */
export function observedDesign(fraction: number, sizes: readonly number[], isInDoubt: boolean) {
  // A single miss must be allowed.
  const least = Math.max(MIN_CLUSTERS, Math.ceil(sizes.length / sumOf(sizes) / (1 - fraction) - 1e-9));
  const wanted = Math.max(least, fraction > STRICT.fraction ? STRICT.clusters : RUNS.clusters);
  return {
    isEnough: sizes.length >= least,
    further: Math.max(0, (isInDoubt ? AMPLE_FACTOR : 1) * wanted - sizes.length),
  };
}

/**
 * Returns the lower confidence bound of the fraction of recoveries that meet a threshold, from each cluster's fraction.
 * A cluster may miss in all of its recoveries, so it counts as one trial (Clopper and Pearson).
 */
export function shownFraction(fractions: readonly number[]): number {
  const boundAt = (count: number): number => {
    let [low, high] = [0, 1];
    while (count > 0 && high - low > 1e-4) {
      const middle = (low + high) / 2;
      [low, high] = binomialTail(count, fractions.length, middle) < LEVELS.sloBound ? [middle, high] : [low, middle];
    }
    return low;
  };
  const total = sumOf(fractions);
  const [below, above] = [boundAt(Math.floor(total)), boundAt(Math.ceil(total))];
  return Math.floor(100 * (below + (total % 1) * (above - below))) / 100;
}

/** Decides whether a fraction of all recoveries meets a threshold, from the counts of a few clusters. */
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

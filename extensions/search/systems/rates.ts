/** Sample sizes for conclusions about a failure that occurs in only some runs. */

/** A plan's failure rate: a property was violated in `broken` of `runs` runs. */
export interface Rate {
  readonly broken: number;
  readonly runs: number;
}

/** Significance level of each decision about a plan. */
const ALPHA = 0.05;
const MAX_RUNS = 24;
const MIN_RUNS = 5;

export const addRates = (one: Rate, other: Rate): Rate => ({
  broken: one.broken + other.broken,
  runs: one.runs + other.runs,
});

export const failureRateOf = ({ broken: failures, runs }: Rate): number => (runs === 0 ? 0 : failures / runs);

/**
 * Returns a binomial test of whether a smaller plan still fails at least half as often: of `runs` runs, `needed` must
 * fail. A plan with an unchanged failure rate is rejected with a probability of at most 5%, provided that 24 runs
 * suffice.
 */
export function binomialTestFor(rate: number): { readonly runs: number; readonly needed: number } {
  for (let runs = 1; runs < MAX_RUNS; runs++) {
    const needed = Math.max(1, Math.ceil((runs * rate) / 2));
    if (probabilityBelow(needed, runs, rate) <= ALPHA) return { runs, needed };
  }
  return { runs: MAX_RUNS, needed: 1 };
}

/** Returns how many clean runs rule out a failure that previously occurred at the given rate. */
export function runsToExclude(rate: number): number {
  if (rate >= 1) return MIN_RUNS;
  if (rate <= 0) return MAX_RUNS;
  const runs = Math.ceil(Math.log(ALPHA) / Math.log(1 - rate));
  return Math.max(MIN_RUNS, Math.min(MAX_RUNS, runs));
}

/** Binomial CDF: the probability of fewer than `needed` failures in `runs` runs. */
function probabilityBelow(needed: number, runs: number, rate: number): number {
  let probability = (1 - rate) ** runs;
  let sum = 0;
  for (let failures = 0; failures < needed; failures++) {
    sum += probability;
    if (rate >= 1) probability = failures + 1 === runs ? 1 : 0;
    else probability = (probability * (runs - failures) * rate) / ((failures + 1) * (1 - rate));
  }
  return sum;
}

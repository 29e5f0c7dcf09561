/**
 * How a search of any length keeps its rate of false positives: each test spends a part of it, and may be read after
 * every pair.
 */

/**
 * The probability that a search blames a change after which failures and metrics have the same distribution as before.
 */
export const FALSE_POSITIVE_RATE = 0.01;

/** Each family's fraction of that rate, and the number of tests that spend half of it. */
const FAMILIES = {
  newFailure: [0.5, 1],
  failureRate: [0.1, 10],
  onePlan: [0.3, 20],
  allPlans: [0.07, 100],
  stratum: [0.03, 3000],
} as const;

/**
 * Returns a function that gives the significance level of a family's next test. The levels form a telescoping series.
 */
export function alphaSpending(family: keyof typeof FAMILIES): () => number {
  const [fraction, half] = FAMILIES[family];
  let tests = 0;
  return () => {
    tests++;
    return (FALSE_POSITIVE_RATE * fraction * half) / ((tests + half) * (tests + half - 1));
  };
}

const ALTERNATIVES = [0.8, 0.97];

/**
 * A sequential sign test: Wald's probability ratio, averaged over two alternatives. If a discordant pair is worse with
 * a probability of at most `chance`, the result ever falls below a level with at most that level's probability (Ville's
 * inequality).
 */
export function sequentialSignP(worse: number, better: number, chance: number): number {
  const ratioOf = (p: number) => Math.exp(worse * Math.log(p / chance) + better * Math.log((1 - p) / (1 - chance)));
  return Math.min(1, ALTERNATIVES.length / ALTERNATIVES.reduce((sum, p) => sum + ratioOf(p), 0));
}

/**
 * The factor by which a pair changes the e-value of a failure that the old build has never had. `rate` is the
 * probability with which it was expected; it must be 0 unless the two runs have independent schedules. If both builds
 * fail with any one probability q, then the factor's mean is (1 - q)(q 2(1 + t) + (1 - q)(1 - t²)) ≤ 1, since a failure
 * of the old build ends the test. This t grows the e-value fastest.
 */
export function newFailureFactor(hasFailed: boolean, rate: number): number {
  const t = rate / (2 - rate);
  return hasFailed ? 2 * (1 + t) : 1 - t ** 2;
}

/** How a search of any length keeps its rate of false positives: each test spends a part of it, and may be read after every pair. */

/** The probability that a search blames a change after which failures and metrics have the same distribution as before. */
export const FALSE_POSITIVE_RATE = 0.01;

/** Each family's fraction of that rate, and the number of tests that spend half of it. */
const FAMILIES = {
  newFailure: [0.5, 1],
  failureRate: [0.1, 10],
  onePlan: [0.3, 20],
  allPlans: [0.07, 100],
  stratum: [0.03, 3000],
} as const;

/** Returns a function that gives the significance level of a family's next test. The levels form a telescoping series. */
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
 * A sequential sign test: Wald's probability ratio, averaged over two alternatives. If a discordant pair is worse with a probability of at
 * most `chance`, the result ever falls below a level with at most that level's probability (Ville's inequality).
 */
export function sequentialSignP(worse: number, better: number, chance: number): number {
  const ratioOf = (p: number) => Math.exp(worse * Math.log(p / chance) + better * Math.log((1 - p) / (1 - chance)));
  return Math.min(1, ALTERNATIVES.length / ALTERNATIVES.reduce((sum, p) => sum + ratioOf(p), 0));
}

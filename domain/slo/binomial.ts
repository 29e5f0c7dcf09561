import { beta } from 'jstat';

/** Returns the probability of at least `count` events in `trials` independent ones. */
export function binomialTail(count: number, trials: number, chance: number): number {
  // `binomial.cdf` is rounded to ten decimals, which would make all small tails equal.
  return count <= 0 ? 1 : count > trials ? 0 : beta.cdf(chance, count, trials - count + 1);
}

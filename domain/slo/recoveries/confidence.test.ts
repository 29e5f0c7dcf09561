import { expect, it } from 'vitest';
import { shownFraction } from './confidence.ts';

// The one-sided 95% limits of Clopper and Pearson. Without a miss, they are 0.05^(1/n).
it.each([
  [0, 10, 0],
  [5, 10, 0.2224],
  [9, 10, 0.6058],
  [18, 20, 0.7174],
  [8, 8, 0.6877],
  [14, 14, 0.8074],
  [59, 59, 0.9505],
])('%i of %i clusters without a miss show the tabulated %d, rounded down', (met, clusters, limit) => {
  const fractions = Array.from({ length: clusters }, (_, index) => Number(index < met));
  expect(shownFraction(fractions)).toBe(Math.floor(100 * limit) / 100);
});

it('a cluster that misses in half of its recoveries counts as half a miss', () => {
  // The limits of 9 and 10 of 10 are 0.6058 and 0.7411.
  expect(shownFraction([...Array(9).fill(1), 0.5])).toBe(0.67);
});

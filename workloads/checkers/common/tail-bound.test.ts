/**
 * Measures the bound's false positive rate on thousands of runs sampled at exactly the claimed rate. The significance
 * level is high enough for false positives to be counted; the same bound then holds at 1e-9.
 */
import { describe, expect, it } from 'vitest';
import type { Random } from '../../../impl/protocol.ts';
import { split } from '../../../util/rng.ts';
import { chernoffBound } from './tail-bound.ts';

const RUNS = 20_000;
const ALPHA = 0.02;
/** Four standard deviations above the expected number of false positives. */
const MAX_FALSE_POSITIVES = RUNS * ALPHA + 4 * Math.sqrt(RUNS * ALPHA);

function countFalsePositives(random: Random, trial: (random: Random) => boolean): number {
  let falsePositives = 0;
  for (let run = 0; run < RUNS; run++) if (trial(random)) falsePositives++;
  return falsePositives;
}

describe('the tail bound on the mean residue of broadcasts', () => {
  // Worst-case variance: each broadcast reaches all members or none, and groups of `together` broadcasts share one
  // outcome.
  it.each([
    { broadcasts: 100, together: 1, rate: 0.02 },
    { broadcasts: 100, together: 5, rate: 0.02 },
    { broadcasts: 30, together: 4, rate: 0.1 },
    { broadcasts: 10, together: 4, rate: 0.1 },
    { broadcasts: 3, together: 2, rate: 0.05 },
  ])(
    'holds for $broadcasts broadcasts correlated in groups of $together, at a rate of $rate',
    ({ broadcasts, together, rate }) => {
      const falsePositives = countFalsePositives(split('mean', broadcasts, together), (random) => {
        let missed = 0;
        for (let at = 0; at < broadcasts; at += together) {
          if (random.next() < rate) missed += Math.min(together, broadcasts - at);
        }
        return chernoffBound(missed / broadcasts, rate, broadcasts / together) < ALPHA;
      });
      expect(falsePositives).toBeLessThanOrEqual(MAX_FALSE_POSITIVES);
    },
  );

  it('detects a member that receives nothing from only a few broadcasts', () => {
    expect(chernoffBound(1, 0.0006, 4)).toBeLessThan(1e-9);
    expect(chernoffBound(1, 0.0006, 1)).toBeGreaterThan(1e-9);
  });
});

// exp(-n KL) = (rate / mean)^(n mean) * ((1 - rate) / (1 - mean))^(n (1 - mean))
it.each([
  [0.1, 0.2, 4, 1],
  [0, 0, 4, 1],
  [0.5, 0, 4, 0],
  [1, 0.2, 3, 0.2 ** 3],
  [0.75, 0.25, 4, (1 / 3) ** 3 * 3],
])('bounds a mean of %d at a rate of %d in %i values by %d', (mean, rate, count, expected) => {
  expect(chernoffBound(mean, rate, count)).toBeCloseTo(expected, 12);
});

import { describe, expect, it } from 'vitest';
import { roundsToAll } from './dissemination.ts';
import { expectedCoverage } from './expectations.testkit.ts';
import { closedFormRounds, growthFactor } from './rounds.ts';
import { roundsUntilAll } from './rounds-distribution.ts';

/** Published mean rounds (literature, section 5), as [n, mode, mean]. */
const MEANS = [
  [100, 'push', 12.32],
  [100, 'pull', 9.77],
  [100, 'push-pull', 6.52],
  [1000, 'push', 18.03],
  [1000, 'pull', 13.78],
  [1000, 'push-pull', 9.16],
  [10_000, 'push', 23.61],
  [10_000, 'pull', 17.51],
  [10_000, 'push-pull', 11.61],
] as const;

describe('closed forms', () => {
  it.each(MEANS)('n = %i, %s: are within about one round of the mean %f', (n, mode, mean) => {
    const missing = mean - closedFormRounds(mode, n, 1).rounds;
    // The additive constant that the closed forms omit, which is independent of n.
    const constant = { push: 1.1, pull: 1.0, 'push-pull': 0.08 }[mode];
    expect(Math.abs(missing - constant)).toBeLessThan(0.1);
  });

  it('loss slows push by less than 1 / (1 - loss), and pull by more', () => {
    const slower = (mode: 'push' | 'pull', loss: number): number =>
      closedFormRounds(mode, 10_000, 1, loss).rounds / closedFormRounds(mode, 10_000, 1).rounds;
    expect(slower('push', 0.3)).toBeLessThan(1 / 0.7);
    expect(slower('pull', 0.3)).toBeGreaterThan(1 / 0.7);
  });

  it('growth doubles for push or pull and triples for push-pull, and loss hits pull twice', () => {
    expect([growthFactor('push', 1, 0), growthFactor('pull', 1, 0), growthFactor('push-pull', 1, 0)]).toEqual([
      2, 2, 3,
    ]);
    expect(growthFactor('pull', 2, 0.5)).toBe(1.5);
    expect(closedFormRounds('push', 1, 3).rounds).toBe(0);
  });
});

describe('distribution of the rounds until all members are informed', () => {
  it.each(MEANS)('n = %i, %s: has the mean %f, to within 1 percent', (n, mode, mean) => {
    const { expected } = roundsUntilAll({ n, mode, fanout: 1, loss: 0 });
    expect(Math.abs((expected ?? 0) / mean - 1)).toBeLessThan(0.01);
  });

  it.each([
    ['push', 1, 0],
    ['pull', 1, 0],
    ['push-pull', 1, 0],
    ['push', 3, 0],
    ['pull', 2, 50],
    ['push-pull', 1, 100],
  ] as const)('agrees with the exact chain: %s, fanout %i, %i absent of 300', (mode, fanout, absent) => {
    const { median, p99 } = roundsUntilAll({ n: 300, mode, fanout, loss: 0, absent });
    expect(Math.abs((median ?? 0) - roundsToAll(mode, 300, fanout, 0.5, absent))).toBeLessThanOrEqual(1);
    expect(Math.abs((p99 ?? 0) - roundsToAll(mode, 300, fanout, 0.01, absent))).toBeLessThanOrEqual(1);
  });

  it('the gap between mean and p99 does not grow with n, so p99 is not 1.5 times the mean', () => {
    for (const n of [100, 1000, 100_000]) {
      const { expected, p99 } = roundsUntilAll({ n, mode: 'push', fanout: 1, loss: 0 });
      expect((p99 ?? 0) - (expected ?? 0)).toBeGreaterThan(2.5);
      expect((p99 ?? 0) - (expected ?? 0)).toBeLessThan(5.5);
    }
  });

  it('handles tiny clusters, and dissemination that never completes', () => {
    expect(roundsUntilAll({ n: 1, mode: 'push', fanout: 1, loss: 0 }).expected).toBe(0);
    expect(roundsUntilAll({ n: 2, mode: 'pull', fanout: 1, loss: 0 }).expected).toBeCloseTo(1, 6);
    expect(roundsUntilAll({ n: 2, mode: 'push', fanout: 1, loss: 0.5 }).expected).toBeCloseTo(2, 6);
    expect(roundsUntilAll({ n: 50, mode: 'pull', fanout: 1, loss: 0.999 }).expected).toBeUndefined();
  });

  it('coverage rises from one member to all', () => {
    const coverage = expectedCoverage({ n: 500, mode: 'push-pull', fanout: 2, loss: 0.1 }, 20) ?? [];
    expect(coverage[0]).toBeCloseTo(1 / 500, 12);
    expect(coverage.at(-1)).toBeCloseTo(1, 6);
    for (let round = 1; round < coverage.length; round++) {
      expect(coverage[round]).toBeGreaterThanOrEqual((coverage[round - 1] ?? 0) - 1e-9);
    }
  });
});

import { describe, expect, it } from 'vitest';
import { varianceFactor } from '../../../impl/theory/averaging.ts';
import { type AveragingRequest, PAIRINGS, simulateAveraging } from './averaging.ts';

const BASE: AveragingRequest = { n: 400, pairs: 'random', runs: 30, seed: 'test', cycles: 6 };

const factor = (overrides: Partial<AveragingRequest>): number =>
  simulateAveraging({ ...BASE, ...overrides }).varianceFactor.mean ?? Number.NaN;

describe('averaging', () => {
  it.each(PAIRINGS)('%s: the variance reduction factor matches theory', (pairs) => {
    const n = pairs === 'push-sum' ? 100 : 400;
    expect(Math.abs(factor({ pairs, n }) / varianceFactor(pairs, n) - 1)).toBeLessThan(0.04);
  });

  it('is deterministic for a given request', () => {
    expect(simulateAveraging(BASE)).toEqual(simulateAveraging(BASE));
    expect(factor({})).not.toBe(factor({ seed: 'other' }));
  });

  it('reports a factor for each cycle', () => {
    const { byCycle } = simulateAveraging(BASE);
    expect(byCycle).toHaveLength(6);
    for (const { mean } of byCycle) expect(mean).toBeGreaterThan(0);
  });
});

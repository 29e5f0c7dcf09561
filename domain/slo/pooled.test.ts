import { expect, it } from 'vitest';
import type { Measurements } from '../model/results/measurements.ts';
import { sampled } from './measured.testkit.ts';
import { PooledMetrics } from './pooled.ts';

function pool(...runs: Measurements[]): Measurements {
  const pooled = new PooledMetrics();
  for (const run of runs) pooled.add(run);
  return pooled.end();
}

it('a number and its bounds are the medians of the runs', () => {
  const runs = [30, 4, 10, 50, 7].map((n): Measurements => ({ metrics: { n }, metricBounds: { n: [n - 1, n + 2] } }));
  expect(pool(...runs)).toEqual({ metrics: { n: 10 }, metricBounds: { n: [9, 12] }, notDue: {} });
  expect(pool(...runs.slice(0, 4)).metrics).toEqual({ n: 20 });
});

it('a distribution keeps the bounds of censored samples', () => {
  expect(pool(sampled('t', [2, 4]), sampled('t', [], [9])).metricBounds).toMatchObject({ 't.max': [9, null] });
});

it('a distribution that was parsed cannot be pooled', () => {
  expect(() => pool(structuredClone(sampled('t', [2])))).toThrow('t cannot be pooled without its samples');
});

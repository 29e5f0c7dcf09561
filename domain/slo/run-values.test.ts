import { expect, it } from 'vitest';
import { sampled } from './measured.testkit.ts';
import { completedOnly, type RunValues, readCompared, runValuesOf, sampleOf } from './run-values.ts';

it('reads the fraction of samples that never completed', () => {
  const run = sampled('t', [1, 2, 3], [9, 9]);
  expect(readCompared(run, 't.never_share')).toEqual({ value: 0.4, low: 0.4, high: 0.4 });
  expect(readCompared(run, 'other.never_share')).toBeUndefined();
});

it('keeps the numbers, bounds and reasons that have no scope', () => {
  expect(runValuesOf({ metrics: { n: 2, 'swim/n': 3 }, notDue: { n: 'no', 'swim/m': 'no' } })).toStrictEqual({
    figures: { n: 2 },
  });
  expect(runValuesOf({ metrics: { n: 2 }, metricBounds: { n: [1, 3] }, notDue: { m: 'why' } })).toStrictEqual({
    figures: { n: 2 },
    bounds: { n: [1, 3] },
    notDue: { m: 'why' },
  });
});

const statistics = (key: string, p50: number, tail: unknown) => ({
  [`${key}.p50`]: p50,
  ...Object.fromEntries(['p90', 'p95', 'p99', 'max'].map((name) => [`${key}.${name}`, tail])),
});

it('keeps the statistics of a distribution, and those of its completed samples if some are censored', () => {
  expect(runValuesOf(sampled('merge_ms', [2, 4]))).toStrictEqual({
    figures: { ...statistics('merge_ms', 3, 4), 'merge_ms.mean': 3 },
  });
  const { figures, bounds, completed } = runValuesOf(sampled('delivery_ms', [2, 4, 6], [8]));
  expect(figures).toEqual({
    ...statistics('delivery_ms', 5, 8),
    'delivery_ms.mean': 5,
    'delivery_ms.never_share': 0.25,
  });
  expect([bounds?.['delivery_ms.p50'], bounds?.['delivery_ms.max']]).toEqual([undefined, [8, null]]);
  expect(completed).toStrictEqual(statistics('delivery_ms', 4, 6));
  expect(runValuesOf(sampled('merge_ms', [], [8]))).not.toHaveProperty('completed');
});

const EXACT: RunValues = { figures: { 't.p50': 4 } };
const CENSORED: RunValues = { figures: { 't.p50': 2 }, bounds: { 't.p50': [2, null] } };

it('a percentile of only the completed samples has no value if none completed', () => {
  const runs = [EXACT, CENSORED, { ...CENSORED, completed: { 't.p50': 3 } }];
  expect(runs.map((run) => completedOnly(run, 't.p50').figures)).toEqual([{ 't.p50': 4 }, {}, { 't.p50': 3 }]);
});

it('a sample ranks censored values last, and counts the runs without a value', () => {
  const bounded: RunValues = { figures: { 't.p50': 7 }, bounds: { 't.p50': [6, 9] }, notDue: { t: 'ignored' } };
  const without = ['first', 'second'].map((reason) => ({ figures: {}, notDue: { t: reason } }));
  expect(sampleOf([EXACT, CENSORED, bounded, ...without, { figures: {} }], 't.p50')).toEqual({
    values: [4, Infinity, 7],
    median: { low: 4, high: 9 },
    min: { low: 2, high: 4 },
    max: { low: 6, high: Infinity },
    never: 1,
    notDue: 2,
    notDueReason: 'first',
    unmeasured: 1,
  });
  expect(sampleOf([], 't.p50').min).toEqual({ low: Number.NaN, high: Number.NaN });
});

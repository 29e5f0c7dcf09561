import { expect, it } from 'vitest';
import { testPlan } from '../facts/metrics/metrics.testkit.ts';
import type { Measurements } from '../model/results/measurements.ts';
import type { RunVerdict } from '../model/verdict.ts';
import { sampled } from './measured.testkit.ts';
import { PooledMetrics } from './pooled.ts';
import { RunTotalsRecorder } from './run-totals.ts';

function totalsOf(runs: readonly object[], pooled: Measurements = { metrics: {} }) {
  const recorder = new RunTotalsRecorder(testPlan());
  for (const run of runs)
    recorder.add({ verdict: 'valid', properties: [], slos: [], metrics: {}, ...run } as unknown as RunVerdict);
  return recorder.end(pooled);
}

it.each([
  [['valid', 'not-applicable'], 1, []],
  [['valid', 'unknown'], 0, []],
  [['valid', 'invalid'], 0, []],
  [['valid', 'expected'], 0, []],
  [['not-applicable', 'not-applicable'], 0, ['p']],
])('a property with the verdicts %j: %i held, %j unchecked', (verdicts, held, unchecked) => {
  const runs = verdicts.map((verdict) => ({
    properties: [{ name: 'p', ...(verdict === 'expected' ? { verdict: 'valid', expected: [] } : { verdict }) }],
  }));
  expect(totalsOf(runs).properties).toEqual({ held, unchecked });
});

it('gives the range over the runs that were not overloaded', () => {
  const totals = totalsOf([
    { metrics: { n: 3 } },
    { metrics: { n: 5 }, metricBounds: { n: [5, null] } },
    { metrics: { n: 1 }, isOverloaded: true },
    sampled('t', [7]),
  ]);
  expect(totals.runs).toBe(3);
  expect(Object.keys(totals.ranges)).toEqual(['n', 't.p50']);
  expect(totals.ranges.n?.flat()).toEqual([3, 3, 5, null]);
});

it('keeps only the scopes that tables show', () => {
  const shown = { n: 1, 'swim/n': 1, 'idle/n': 1, 'during:loss/n': 1 };
  const metrics = { ...shown, 'swim.ping/n': 1, ...sampled('idle/t', [1]).metrics };
  const totals = totalsOf([], { metrics, metricBounds: { n: [1, 2], 'swim.ping/n': [1, 2] } });
  expect([totals.metrics, totals.metricBounds]).toEqual([shown, { n: [1, 2] }]);
});

it('counts a met SLO as unknown in an unknown run, and as null where it was not due', () => {
  const slos = (met: boolean) => [{ metric: 'm', threshold: '< 1', met, status: met ? 'met' : 'missed' }];
  const unknown = [true, false].map((met) => ({ verdict: 'unknown', slos: slos(met) }));
  expect(totalsOf([{ slos: slos(true) }, ...unknown, {}]).slos).toEqual({
    'm < 1': [{ status: 'met' }, { status: 'unknown' }, { status: 'missed' }, null],
  });
});

it('pools the samples of distributions, and takes the median of single numbers', () => {
  const pooled = new PooledMetrics();
  pooled.add({ metrics: { ...sampled('t', [1, 2]).metrics, n: 10, b: 1 }, notDue: { x: 'no', y: 'no' } });
  pooled.add({
    metrics: { ...sampled('t', [3]).metrics, n: 2, b: 3 },
    metricBounds: { b: [3, null] },
    notDue: { x: 'no' },
  });
  const { metrics, metricBounds, notDue } = pooled.end();
  expect(metrics).toMatchObject({ t: { count: 3, max: 3 }, n: 6, b: 2 });
  expect([metricBounds, notDue]).toEqual([{ b: [2, null] }, { x: 'no' }]);
});

it('a property that was checked in every run is not unchecked', () => {
  const properties = [
    { name: 'p', verdict: 'valid' },
    { name: 'q', verdict: 'unknown' },
  ];
  expect(totalsOf([{ properties }]).properties).toEqual({ held: 1, unchecked: [] });
});

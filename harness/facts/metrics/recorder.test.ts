import { expect, it } from 'vitest';
import { TestHistory } from '../history.testkit.ts';
import { METRICS } from './catalogue.ts';
import { AMOUNT_SPECS } from './declarations/amounts.ts';
import { MetricRecorder, withAmounts } from './recorder.ts';

const end = (recorder: MetricRecorder) => recorder.end(new TestHistory({ channels: [] }).context());

it('keeps the bounds of a number only if they differ', () => {
  const recorder = new MetricRecorder();
  recorder.set('a', 5);
  recorder.set('b', 5, [5, 5]);
  recorder.set('c', 5, [4, null]);
  const { metrics, metricBounds } = end(recorder);
  expect([metrics, metricBounds]).toEqual([{ a: 5, b: 5, c: 5 }, { c: [4, null] }]);
});

it('counts a sample once overall and once in each scope, sorts the scopes, and omits empty distributions', () => {
  const recorder = new MetricRecorder();
  recorder.record('usefulness', ['b', 'b'], 2);
  recorder.recordBetween('usefulness', ['c', 'a'], 4, 6, 2);
  recorder.recordBetween('merge_ms', ['a'], 4, 6, 0);
  const { metrics, metricBounds } = end(recorder);
  expect(Object.keys(metrics)).toEqual(['usefulness', 'a/usefulness', 'b/usefulness', 'c/usefulness']);
  expect(Object.values(metrics)).toMatchObject([3, 2, 1, 2].map((count) => ({ count, unit: 'ratio' })));
  expect(metricBounds).toMatchObject({ 'usefulness.max': [4, 6], 'a/usefulness.min': [4, 6] });
});

it('gives a reason for every metric of an empty run, except for traffic and amounts', () => {
  const { notDue = {} } = end(new MetricRecorder());
  const others = METRICS.filter(({ name, unit }) => !unit.endsWith('/s') && !AMOUNT_SPECS.has(name));
  expect(others.map(({ name }) => name).filter((name) => !(name in notDue))).toEqual([]);
});

it('adds up amounts of the same name; one without a denominator has neither a value nor a reason', () => {
  const { metrics, amounts, notDue } = withAmounts({ metrics: { n: 7 }, notDue: { m: 'why' } }, [
    ['lost_keys', 2, 10],
    ['lost_keys', 3, 20],
    ['failed_stops', 0, 4],
    ['stale_reads', 0, 0],
  ]);
  expect(metrics).toEqual({ n: 7, lost_keys: 5, failed_stops: 0 });
  expect(amounts).toEqual({ lost_keys: [5, 30], failed_stops: [0, 4] });
  const reasons = ['m', 'failed_starts', 'lost_keys', 'stale_reads'].map((name) => notDue?.[name]);
  expect(reasons).toEqual(['why', 'no process started', undefined, undefined]);
});

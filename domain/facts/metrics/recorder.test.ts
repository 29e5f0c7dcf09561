import { describe, expect, it } from 'vitest';
import { type Metric, readMetric } from '../../model/results/measurements.ts';
import { TestHistory } from '../history.testkit.ts';
import { METRICS } from './catalogue.ts';
import { AMOUNT_SPECS } from './declarations/amounts.ts';
import { Distribution } from './distribution.ts';
import { MetricRecorder, withAmounts } from './recorder.ts';
import { StalledHistory } from './stalled-history.testkit.ts';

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

it('gives a reason for every metric of an empty run, except for traffic, resources and amounts', () => {
  const { notDue = {} } = end(new MetricRecorder());
  const others = METRICS.filter(
    ({ name, unit, resource }) => !unit.endsWith('/s') && !resource && !AMOUNT_SPECS.has(name),
  );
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

describe('without stalls', () => {
  const crashed = () => new StalledHistory().member('n3', 3000, 'crash').mark(5000, 'dead');
  const partitioned = (fromMs: number, untilMs: number) => {
    const cuts = [
      { from: ['n1', 'n2'], to: ['n3'] },
      { from: ['n3'], to: ['n1', 'n2'] },
    ];
    return new StalledHistory([{ id: 'f', type: 'partition', shape: 'chosen', atMs: fromMs, untilMs, cuts }]);
  };
  const restarted = () => new StalledHistory().member('n3', 1500, 'crash').mark(2000, 'dead').up('n3', 3000, 2);
  const broadcast = () => new StalledHistory().broadcast(3000, { n2: 5000, n3: 5000 });

  /** Each takes from 3 s to 5 s. The long stall leaves 200 ms before it, and 300 ms after its aftermath. */
  describe.each<[string, () => StalledHistory, number]>([
    ['detection_ms', crashed, 500],
    ['first_detection_ms', crashed, 500],
    ['partition_detection_ms', () => partitioned(3000, 5000).mark(5000, 'dead'), 500],
    ['merge_ms', () => partitioned(1500, 3000).mark(2000, 'dead').mark(5000, 'alive'), 500],
    ['return_ms', () => restarted().mark(5000, 'alive', 2), 500],
    ['refutation_ms', () => new StalledHistory().mark(3000, 'suspect').mark(5000, 'alive'), 500],
    ['p/convergence_ms', () => new StalledHistory([], 3000).write(2900, 5000), 500],
    ['operation_ms', () => new StalledHistory().read(3000, 5000, 'ok'), 500],
    ['write_all_ms', () => new StalledHistory().write(3000, 5000), 200],
    ['delivery_ms', broadcast, 200],
    ['broadcast_all_ms', broadcast, 200],
  ])('%s', (key, history, afterLongMs) => {
    it.each([
      ['a short stall within it', 3500, 4500, 300, 1700],
      ['a long stall within it', 3200, 3700, 500, afterLongMs],
      ['a stall before it', 500, 1500, 900, undefined],
      ['a stall after it', 5100, 6100, 900, undefined],
    ])('is shortened by what %s can explain', (_, fromMs, untilMs, lostMs, expected) => {
      const measured = history().stall(fromMs, untilMs, lostMs).measure();
      const samples = Distribution.of(measured.metrics[key] as Metric)?.withoutStalls;
      expect(readMetric(measured, `${key}.max`)?.value).toBe(2000);
      expect([measured.withoutStalls?.[`${key}.max`], samples?.read('max').low]).toEqual([expected, expected]);
    });
  });

  it.each([
    [3500, 4700],
    [5500, undefined],
  ])('forming_ms of 5 s, with 300 ms lost in the second from %i ms, could be %s', (fromMs, expected) => {
    const measured = new StalledHistory([], 10_000, 5000).stall(fromMs, fromMs + 1000, 300).measure();
    expect([measured.metrics.forming_ms, measured.withoutStalls?.forming_ms]).toEqual([5000, expected]);
  });

  it.each([
    ['a short one explains a suspicion', 2000, 300, [0, undefined]],
    ['a long one also explains a false positive', 2000, 900, [0, 0]],
    ['an earlier one explains neither', 500, 900, [undefined, undefined]],
  ])('%s', (_, fromMs, lostMs, expected) => {
    const history = new StalledHistory().mark(3000, 'suspect').mark(4000, 'dead').mark(5000, 'alive');
    const { withoutStalls = {} } = history.stall(fromMs, fromMs + 1000, lostMs).measure();
    expect([withoutStalls.false_suspicions_per_member_hour, withoutStalls.false_deaths_per_member_hour]).toEqual(
      expected,
    );
  });

  it('only the operations that failed in a long stall may not have been impaired', () => {
    const history = new StalledHistory([
      { id: 'f', type: 'loss', links: 'all', probability: 0.1, atMs: 1000, untilMs: 9000 },
    ]);
    const measured = history.read(2000, 2100, 'fail').read(6000, 7000, 'info').stall(6000, 7000, 900).measure();
    const key = 'during:loss/impaired_operations_share';
    expect([measured.metrics[key], measured.withoutStalls?.[key]]).toEqual([1, 0.5]);
  });

  it('nothing is added to a run that had none', () => {
    expect(crashed().measure()).not.toHaveProperty('withoutStalls');
  });
});

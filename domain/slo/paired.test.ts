import { expect, test } from 'vitest';
import { split } from '../../util/rng.ts';
import {
  comparePairs,
  NEVER,
  type SearchMetrics,
  TRIAL_METRIC_NAMES,
  type TrialMetrics,
  trialMetricsOf,
} from './paired.ts';

const METRIC = 'detection_ms.p50';
const METRIC_INDEX = TRIAL_METRIC_NAMES.indexOf(METRIC);

/** Generates trials that differ far more by plan than by side. `fraction` of them are scaled by `factor`. */
function search(side: string, factor: number, fraction = 1): SearchMetrics {
  const plans = split('paired', 'plans');
  const noise = split('paired', side);
  const trials = Array.from({ length: 200 }, (_, trial): TrialMetrics => {
    const baseline = 100 * 2 ** (10 * plans.next());
    const value = baseline * (0.7 + 0.6 * noise.next()) * (noise.next() < fraction ? factor : 1);
    return [trial, ...TRIAL_METRIC_NAMES.map((_name, index) => (index === METRIC_INDEX ? value : null))];
  });
  return { names: TRIAL_METRIC_NAMES, trials };
}

const changeOf = (before: SearchMetrics, after: SearchMetrics) =>
  comparePairs(before, after, 0.05).find(({ figure: metric }) => metric.name === METRIC)?.change;

test('detects a shift despite far larger variance between plans, even if only some trials show it', () => {
  expect(changeOf(search('a', 1), search('b', 1.2))).toBe('worse');
  expect(changeOf(search('a', 1.2), search('b', 1))).toBe('better');
  expect(changeOf(search('a', 1), search('b', 2, 0.3))).toBe('worse');
});

test('rarely reports noise as a change', () => {
  const changes = Array.from({ length: 100 }, (_, i) => changeOf(search(`a${i}`, 1), search(`b${i}`, 1)));
  expect(changes.filter((change) => change !== 'same').length).toBeLessThanOrEqual(5);
});

test('reports no regression if most trials rose slightly but the geometric mean fell', () => {
  const searchOf = (valueAt: (trial: number) => number): SearchMetrics => {
    const trials = Array.from({ length: 100 }, (_, trial): TrialMetrics => [trial, valueAt(trial)]);
    return { names: [METRIC], trials };
  };
  const [before, after] = [searchOf(() => 10_000), searchOf((trial) => (trial < 10 ? 1000 : 10_200))];
  expect(changeOf(before, after)).toBe('same');
});

test('an event that no longer completes is a regression, and one that is no longer due is not', () => {
  const before = search('a', 1);
  const allAre = (value: number | null) =>
    before.trials.map(([trial, ...values]): TrialMetrics => [trial, ...values.map(() => value)]);
  expect(comparePairs(before, { names: TRIAL_METRIC_NAMES, trials: allAre(null) }, 0.05)).toEqual([]);
  const rows = comparePairs(before, { names: TRIAL_METRIC_NAMES, trials: allAre(NEVER) }, 0.05);
  expect(rows.map(({ figure: metric, lost, change }) => [metric.name, lost, change])).toEqual([[METRIC, 200, 'worse']]);
});

test('compares only trials and metrics that both sides have', () => {
  const before = search('a', 1);
  const after = { names: ['new_figure', METRIC], trials: [[3, 7, 500] as const, [999, 7, 500] as const] };
  const rows = comparePairs(before, after, 0.05);
  expect(rows.map(({ figure: metric, trials }) => [metric.name, trials])).toEqual([[METRIC, 1]]);
});

test('a censored value is not stored as the time for which it was watched', () => {
  const measurements = { metrics: { forming_ms: 900 }, metricBounds: { forming_ms: [900, null] as const } };
  expect(trialMetricsOf(0, measurements)[TRIAL_METRIC_NAMES.indexOf('forming_ms') + 1]).toBe(NEVER);
});

type Pair = readonly [before: number, after: number];
const times = (count: number, pair: Pair): Pair[] => Array.from({ length: count }, () => pair);

function rowsOf(pairsByMetric: Record<string, readonly Pair[]>, margin = 0.05) {
  const columns = Object.values(pairsByMetric);
  const side = (index: 0 | 1): SearchMetrics => ({
    names: Object.keys(pairsByMetric),
    trials: (columns[0] ?? []).map(
      (_, trial): TrialMetrics => [trial, ...columns.map((pairs) => pairs[trial]?.[index] ?? null)],
    ),
  });
  return comparePairs(side(0), side(1), margin);
}
const rowOf = (pairs: readonly Pair[], margin?: number) => rowsOf({ [METRIC]: pairs }, margin)[0];
const swapped = (pairs: readonly Pair[]): Pair[] => pairs.map(([before, after]) => [after, before]);

/** Returns pairs of which those that fall have this sum of ranks. */
function withRankSum(count: number, sum: number): Pair[] {
  let left = sum;
  return Array.from({ length: count }, (_, index): Pair => {
    const rank = count - index;
    const falls = rank <= left;
    if (falls) left -= rank;
    return [1000, 1000 * Math.exp((falls ? -0.05 : 0.05) * rank)];
  });
}

test.each([
  [12, 17],
  [13, 21],
  [15, 30],
  [20, 60],
])(
  'the signed-rank test of %i pairs has the tabulated critical value %i at a one-sided level of 0.05',
  (count, critical) => {
    const [at, above] = [withRankSum(count, critical), withRankSum(count, critical + 1)];
    const changes = [at, above, swapped(at), swapped(above)].map((pairs) => rowOf(pairs)?.change);
    expect(changes).toEqual(['worse', 'same', 'better', 'same']);
  },
);

test('with all ranks tied it is the sign test, whose tabulated critical value for 18 pairs is 5', () => {
  const changeWith = (falls: number) => rowOf([...times(falls, [200, 100]), ...times(18 - falls, [100, 200])])?.change;
  expect([5, 6, 12, 13].map(changeWith)).toEqual(['worse', 'same', 'same', 'better']);
});

test('needs 12 trials that changed by more than the minimum of the metric', () => {
  const changeWith = (last: Pair) => rowOf([...times(11, [100, 200]), last])?.change;
  expect([changeWith([100, 105]), changeWith([100, 106])]).toEqual(['same', 'worse']);
});

test('shares the level only with metrics that vary', () => {
  const changeBeside = (other: Pair) => rowsOf({ [METRIC]: withRankSum(12, 17), forming_ms: [other] })[0]?.change;
  expect([changeBeside([900, 900]), changeBeside([900, 100])]).toEqual(['worse', 'same']);
});

test('the ratio must exceed the margin, in either direction', () => {
  const rising = times(12, [100, 150]);
  const changesAt = (margin: number) => [rising, swapped(rising)].map((pairs) => rowOf(pairs, margin)?.change);
  expect([...changesAt(0.49), ...changesAt(0.51)]).toEqual(['worse', 'better', 'same', 'same']);
  expect(rowOf(rising, (rowOf(rising)?.ratio ?? 0) - 1)?.change).toBe('same');
});

test('a rise of a share of successes is an improvement', () => {
  const rising = times(12, [0.5, 0.9]);
  expect([rising, swapped(rising)].map((pairs) => rowsOf({ running_ok_share: pairs })[0]?.change)).toEqual([
    'better',
    'worse',
  ]);
});

test.each([
  [100, 300, 3],
  [0, 50, 10],
  [50, 0, 0.1],
  [10, 900, 10],
  [900, 10, 0.1],
  [50, NEVER, 10],
  [NEVER, 50, 0.1],
  [NEVER, NEVER, 1],
])('a trial that goes from %d to %d has the ratio %d', (before, after, ratio) => {
  expect(rowOf([[before, after]])?.ratio).toBeCloseTo(ratio, 9);
});

test('counts the trials that rose, fell and no longer complete, and takes the geometric mean', () => {
  const row = rowOf([
    [50, NEVER],
    [NEVER, NEVER],
    [100, 640],
    [200, 100],
    [100, 100],
  ]);
  expect(row).toMatchObject({ trials: 5, lost: 1, higher: 0.4, lower: 0.2, ratio: expect.closeTo(2, 9) });
});

test('ignores a metric that only one search has', () => {
  const [known, other] = [METRIC, 'other'].map((name): SearchMetrics => ({ names: [name], trials: [[3, 50]] })) as [
    SearchMetrics,
    SearchMetrics,
  ];
  expect([comparePairs(known, other, 0.05), comparePairs(other, known, 0.05)]).toEqual([[], []]);
});

test('a trial keeps four digits of its metrics, without the error rate', () => {
  const [trial, ...values] = trialMetricsOf(7, { metrics: { forming_ms: 123.456, lost_keys: 2, failed_share: 0.5 } });
  const named = TRIAL_METRIC_NAMES.map((name, index) => [name, values[index]]).filter(([, value]) => value !== null);
  expect([trial, Object.fromEntries(named)]).toEqual([7, { lost_keys: 2, forming_ms: 123.5 }]);
});

import { describe, expect, it } from 'vitest';
import { Distribution } from '../../facts/metrics/distribution.ts';
import { COMPARED_METRICS, gapIn } from '../compare.ts';
import { type RunValues, runValuesOf, sampleOf } from '../run-values.ts';
import { judgeSignals, type Scope } from './judge-signals.ts';
import { type MetricScope, metricSignals } from './metric-signals.ts';

type Options = Partial<Scope & MetricScope>;

function compareMetrics(before: readonly RunValues[], after: readonly RunValues[], margin: number, options?: Options) {
  const scope = { margin, comparisons: 1, pairs: 0, ...options };
  const sideOf = (side: readonly RunValues[]) =>
    side.map((run) => ({ seed: '', verdict: 'valid', checked: [], ...run }));
  const selected = { before: sideOf(before), after: sideOf(after), pairs: scope.pairs };
  const { signals, skipped } = metricSignals(COMPARED_METRICS, selected, scope);
  return { rows: judgeSignals(signals, scope).map(({ row }) => row), skipped };
}

const TIME = 'detection_ms.p50';
const NOT_DUE: RunValues = { figures: {}, notDue: { detection_ms: 'no crash' } };
const UNMEASURED: RunValues = { figures: {} };

const runs = (name: string, values: readonly number[]) => values.map((value) => ({ figures: { [name]: value } }));
const times = <T>(count: number, each: T): T[] => Array.from({ length: count }, () => each);
const around = (middle: number, halfRange: number): number[] =>
  Array.from({ length: 10 }, (_, i) => middle + (halfRange * (i - 4.5)) / 4.5);
const changeOf = (name: string, before: readonly number[], after: readonly number[]) =>
  compareMetrics(runs(name, before), runs(name, after), 0.1).rows[0];

/** The margin is 25%. */
const rowOf = (before: number[], after: number[], scope: Options = {}, name = TIME) =>
  compareMetrics(runs(name, before), runs(name, after), 0.25, scope).rows[0];

it('tightens the significance level when one result combines many comparisons', () => {
  const changeAmong = (comparisons: number) => rowOf(around(1000, 300), around(1500, 450), { comparisons })?.change;
  expect([changeAmong(1), changeAmong(1000)]).toEqual(['worse', 'unclear']);
});

describe('a metric', () => {
  it('regresses or improves if the change is both significant and large enough to matter', () => {
    expect(changeOf('detection_ms.p50', around(1000, 50), around(1500, 50))).toMatchObject({ change: 'worse' });
    expect(changeOf('detection_ms.p50', around(1500, 50), around(1000, 50))).toMatchObject({ change: 'better' });
    expect(changeOf('running_ok_share', around(0.9, 0.01), around(0.5, 0.01))).toMatchObject({ change: 'worse' });
    expect(changeOf('broken', around(0, 0), around(1, 0))).toMatchObject({ change: 'worse', before: 0, after: 1 });
  });

  it('is unchanged if the change is too small to matter', () => {
    expect(changeOf('detection_ms.p50', around(1000, 20), around(1050, 20))).toMatchObject({ change: 'same' });
    expect(changeOf('broken', around(0, 0), around(0, 0))).toMatchObject({ change: 'same' });
  });

  it('is unclear with too few runs, and estimates how many are needed', () => {
    const row = changeOf('detection_ms.p50', around(1000, 400), around(1100, 400));
    expect(row).toMatchObject({ change: 'unclear' });
    expect(row?.runsNeeded).toBeGreaterThan(10);
  });

  const baseline = runs(TIME, around(1000, 50));

  it('ranks an event that never completed last, however briefly it was watched', () => {
    const never = times(10, { figures: { [TIME]: 200 }, bounds: { [TIME]: [200, null] as const } });
    expect(compareMetrics(baseline, never, 0.1).rows).toMatchObject([
      { change: 'worse', after: Number.POSITIVE_INFINITY, sides: [{ never: 0 }, { never: 10, median: { low: 200 } }] },
    ]);
  });

  it('that never completed on both sides is compared by its completed samples', () => {
    const side = (ms: number) =>
      around(ms, 50).map((value) => {
        const samples = new Distribution();
        samples.record(value);
        samples.recordBetween(9000, Number.POSITIVE_INFINITY, 3);
        return runValuesOf(samples.measurements('detection_ms', 'ms'));
      });
    const [row] = compareMetrics(side(1000), side(2000), 0.1).rows;
    expect(row).toMatchObject({ figure: { name: TIME, isCompletedOnly: true }, change: 'worse' });
  });

  it('leaves out and counts the runs in which its event was not due', () => {
    const notDue = (count: number) => times(count, { figures: {}, notDue: { detection_ms: 'no crash' } });
    expect(compareMetrics(baseline, [...baseline, ...notDue(12)], 0.1).rows).toMatchObject([
      { change: 'same', after: 1000, sides: [{ notDue: 0 }, { n: 10, notDue: 12 }] },
    ]);
    expect(compareMetrics(baseline, notDue(10), 0.1)).toMatchObject({ rows: [], skipped: [{ isDue: false }] });
  });

  it('is named as due if most runs of a side failed to measure it', () => {
    const after = [...baseline.slice(0, 3), ...times(7, { figures: {} })];
    expect(compareMetrics(baseline, after, 0.1)).toMatchObject({ rows: [], skipped: [{ isDue: true }] });
  });

  it('that is a share of successes has a margin relative to the failures', () => {
    const row = changeOf('broadcasts_complete_share', around(0.995, 0.005), around(0.95, 0.01));
    expect(row?.change).toBe('worse');
  });

  it('is flagged if it seems far worse, but the runs are too few to decide', () => {
    const before = runs(TIME, [1000, 1100, 1200]);
    const isFarWorse = (after: number[]) =>
      compareMetrics(before, runs(TIME, after), 0.1, { comparisons: 2 }).rows[0]?.isFarWorse;
    // The baseline varies as much by itself.
    expect(isFarWorse([900, 3100, 3200])).toBeUndefined();
    expect([isFarWorse([3000, 3100, 3200]), isFarWorse([1300, 1310, 1320])]).toEqual([true, undefined]);
  });
});

describe('the margin', () => {
  it.each([
    [749, 'better'],
    [751, 'same'],
    [1249, 'same'],
    [1251, 'worse'],
  ])('of 250 makes a change from 1000 to %i %s', (after, change) => {
    expect(rowOf(times(5, 1000), times(5, after))?.change).toBe(change);
  });

  it.each([
    [0.8, 'better'],
    [0.79, 'same'],
    [0.71, 'same'],
    [0.7, 'worse'],
  ])('of 0.19 of the failures makes a change from 0.75 to %d %s', (after, change) => {
    const side = (share: number) => runs('running_ok_share', times(5, share));
    expect(compareMetrics(side(0.75), side(after), 0.19).rows[0]?.change).toBe(change);
  });

  it.each<[number, number, string]>([
    [1251, 3000, 'worse'],
    [1249, 3000, 'unclear'],
    [1260, 1010, 'unclear'],
    [740, 990, 'unclear'],
    [760, 330, 'unclear'],
    [740, 330, 'better'],
  ])('must be exceeded by median and mean: 18 pairs at %i and 12 at %i are %s', (most, rest, change) => {
    const row = rowOf(times(30, 1000), [...times(18, most), ...times(12, rest)], { pairs: 30 });
    expect(row?.change).toBe(change);
  });

  it('is always exceeded if an event completes on only one side', () => {
    const never = times<RunValues>(5, { figures: { [TIME]: 9 }, bounds: { [TIME]: [9, null] } });
    const completed = runs(TIME, times(5, 1000));
    expect(compareMetrics(completed, never, 3, { pairs: 5 }).rows[0]?.change).toBe('worse');
    expect(compareMetrics(never, completed, 3).rows[0]?.change).toBe('better');
  });

  it.each([
    [299, true],
    [300, undefined],
    [500, undefined],
    [501, true],
  ])('is at least 200 ms for an outage, which is noted for a change from 400 to %i: %s', (after, isBelowLeast) => {
    const row = rowOf(times(5, 400), times(5, after), {}, 'write_outage_ms');
    expect([row?.change, row?.isBelowLeast]).toEqual(['same', isBelowLeast]);
  });

  it('is shown to hold only if the confidence interval lies within it', () => {
    const changeAt = (halfRange: number) => rowOf(around(1000, halfRange), around(1010, halfRange))?.change;
    expect([100, 600].map(changeAt)).toEqual(['same', 'unclear']);
  });

  it.each<[number, number, number, string]>([
    [1500, 499, 999, 'worse'],
    [1500, 500, 0, 'unclear'],
    [500, 999, 499, 'better'],
    [500, 0, 500, 'unclear'],
  ])('is not enough for a change to %i, if the host explains +%i and -%i: %s', (after, worse, better, change) => {
    const row = rowOf(times(5, 1000), times(5, after), { floorsOf: () => [worse, better] });
    expect([row?.change, row?.isWithinWait]).toEqual([change, change === 'unclear' || undefined]);
  });
});

describe('an unclear change', () => {
  it.each([
    [2250, 0, undefined],
    [2300, 0, true],
    [2300, 1400, undefined],
  ])(
    'from 1000 to %i, of which the host explains %i, is far worse from five margins: %s',
    (after, floor, isFarWorse) => {
      const row = rowOf([980, 1000, 1020], times(3, after), { floorsOf: () => [floor, 0] });
      expect([row?.change, row?.isFarWorse]).toEqual(['unclear', isFarWorse]);
    },
  );

  it('needs the more runs the smaller it is', () => {
    const before = [600, 800, 1000, 1200, 1400];
    const neededFor = (factor: number) =>
      rowOf(
        before,
        before.map((value) => factor * value),
      )?.runsNeeded ?? 0;
    // The logarithms have a variance of 0.112, and five standard errors take 2 * 0.112 * (5 / ln 1.5)^2 = 34.06 runs.
    expect(neededFor(1.5)).toBe(35);
    expect(neededFor(1.3)).toBeGreaterThan(35);
  });
});

describe('missing values', () => {
  const VALUE: RunValues = { figures: { [TIME]: 5 } };

  it.each<[RunValues[], RunValues[], string | undefined, boolean | undefined]>([
    [[VALUE, UNMEASURED], [VALUE, NOT_DUE, NOT_DUE], undefined, undefined],
    [[VALUE, UNMEASURED, UNMEASURED, NOT_DUE], [VALUE], 'not measured in 2 of 4 runs before the change', true],
    [[NOT_DUE], [UNMEASURED], 'not measured in 1 of 1 runs after the change', true],
    [[NOT_DUE], [VALUE], 'not due before the change (no crash)', false],
    [[VALUE], [], 'not due after the change (no runs)', false],
  ])('keep two samples from being compared only with a reason (case %#)', (before, after, reason, isDue) => {
    const gap = gapIn(sampleOf(before, TIME), sampleOf(after, TIME));
    expect([gap?.reason, gap?.isDue]).toEqual([reason, isDue]);
  });

  it('hold up a gate, except in a baseline that may lack the metric', () => {
    const isDue = (name: string) =>
      [compareMetrics([UNMEASURED], runs(name, [1]), 0.25), compareMetrics(runs(name, [1]), [UNMEASURED], 0.25)].map(
        ({ skipped }) => skipped[0]?.isDue,
      );
    expect([...isDue(TIME), ...isDue('running_ok_share')]).toEqual([true, true, false, true]);
  });

  it('of a percentile that never completed are replaced only if both sides have completed samples', () => {
    const never: RunValues = { figures: { [TIME]: 9 }, bounds: { [TIME]: [9, null] } };
    const partly = { ...never, completed: { [TIME]: 3 } };
    const docOf = (before: RunValues, after: RunValues) => compareMetrics([before], [after], 0.25).rows[0]?.figure.doc;
    expect([docOf(partly, partly), docOf(partly, never), docOf(VALUE, partly)]).toEqual([
      'failure detection p50 of completed',
      'failure detection p50',
      'failure detection p50',
    ]);
  });
});

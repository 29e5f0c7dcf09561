import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Distribution } from '../facts/metrics/distribution.ts';
import { UserError } from '../model/errors.ts';
import {
  COMPARED_METRICS,
  type ComparisonScope,
  compareMetrics,
  estimateOf,
  gapIn,
  levelOf,
  minRuns,
} from './compare.ts';
import { mannWhitneyP, medianInterval, shiftInterval } from './rank-tests.ts';
import { type RunValues, runValuesOf, sampleOf } from './run-values.ts';
import { parseSummary } from './summary.ts';

/** Returns all ways to choose `count` of `items`. */
function* combinations<T>(items: readonly T[], count: number): Generator<T[]> {
  if (count === 0) yield [];
  for (let i = 0; i + count <= items.length && count > 0; i++) {
    for (const rest of combinations(items.slice(i + 1), count - 1)) yield [items[i] as T, ...rest];
  }
}

it('computes the exact Mann-Whitney p-value, with ties', () => {
  const values = fc.array(fc.integer({ min: 0, max: 5 }), { minLength: 1, maxLength: 5 });
  fc.assert(
    fc.property(values, values, (a, b) => {
      const all = [...a, ...b];
      const rank = (value: number): number =>
        all.filter((other) => other < value).length + all.filter((other) => other === value).length / 2;
      const sum = (list: readonly number[]): number => list.reduce((total, value) => total + rank(value), 0);
      const ways = [...combinations(all, b.length)];
      const asHigh = ways.filter((chosen) => sum(chosen) >= sum(b) - 1e-9).length;
      expect(mannWhitneyP(a, b)).toBeCloseTo(asHigh / ways.length, 9);
    }),
  );
});

it('approximates the p-value closely for samples too large to enumerate', () => {
  const size = 45;
  // ways[n][u]: orderings of n values of one side among 45 of the other whose U statistic is u.
  let ways = Array.from({ length: size + 1 }, () => [1]);
  for (let others = 1; others <= size; others++) {
    const next: number[][] = [[1]];
    for (let n = 1; n <= size; n++) {
      const [without, shifted] = [ways[n] ?? [], next[n - 1] ?? []];
      next.push(Array.from({ length: n * others + 1 }, (_, u) => (without[u] ?? 0) + (shifted[u - others] ?? 0)));
    }
    ways = next;
  }
  const counts = ways[size] ?? [];
  const sum = (list: readonly number[]): number => list.reduce((total, count) => total + count, 0);
  const a = Array.from({ length: size }, (_, i) => i);
  for (const shift of [0.5, 5.5, 10.5, 14.5]) {
    const b = a.map((value) => value + shift);
    const pairs = b.reduce((total, value) => total + a.filter((other) => other < value).length, 0);
    const exact = sum(counts.slice(pairs)) / sum(counts);
    expect(Math.abs(mannWhitneyP(a, b) - exact)).toBeLessThan(0.02 * exact + 0.0002);
  }
});

it('gives the confidence intervals of the published tables', () => {
  const upTo = (n: number): number[] => Array.from({ length: n }, (_, i) => i + 1);
  // Ranks of the order statistics around a median.
  expect([5, 6, 10, 20, 100].map((n) => medianInterval(upTo(n)))).toEqual([
    undefined,
    [1, 6],
    [2, 9],
    [6, 15],
    [40, 61],
  ]);
  // The differences are 1 to m * n, so the lower end is the critical value of U plus one.
  const lowerEnd = (m: number, n: number) =>
    shiftInterval(
      upTo(m).map((i) => (1 - i) * n),
      upTo(n),
    )?.[0];
  expect([
    lowerEnd(3, 3),
    lowerEnd(4, 4),
    lowerEnd(5, 8),
    lowerEnd(10, 10),
    lowerEnd(20, 20),
    lowerEnd(40, 40),
  ]).toEqual([undefined, 1, 7, 24, 128, 597]);
});

const runs = (name: string, values: readonly number[]) => values.map((value) => ({ figures: { [name]: value } }));
const changeOf = (name: string, before: readonly number[], after: readonly number[], relevant = 0.1) =>
  compareMetrics(runs(name, before), runs(name, after), relevant).rows[0];
const around = (middle: number, halfRange: number): number[] =>
  Array.from({ length: 10 }, (_, i) => middle + (halfRange * (i - 4.5)) / 4.5);

it('tightens the significance level when one result combines many comparisons', () => {
  const [before, after] = [
    runs(
      'detection_ms.max',
      [1, 2, 3, 4].map((ms) => 1000 * ms),
    ),
    runs('detection_ms.max', [9000, 9100, 9200, 9300]),
  ];
  const changeAmong = (comparisons: number) => compareMetrics(before, after, 0.1, { comparisons }).rows[0]?.change;
  expect([changeAmong(1), changeAmong(2)]).toEqual(['worse', 'unclear']);
  expect(compareMetrics(before, after, 0.1, { metrics: ['failed_share'] }).rows).toEqual([]);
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

  it('allows for more violations only if the new build had any', () => {
    const [none, one] = [Array<number>(4).fill(0), [0, 0, 0, 1]];
    const harmOf = (before: number[], after: number[]) => changeOf('broken', before, after)?.possibleHarm;
    expect(harmOf(one.slice(1), none.slice(1))).toBeUndefined();
    expect(harmOf(none, one)).toBeDefined();
  });

  it('is unclear with too few runs, and estimates how many are needed', () => {
    const row = changeOf('detection_ms.p50', around(1000, 400), around(1100, 400));
    expect(row).toMatchObject({ change: 'unclear' });
    expect(row?.runsNeeded).toBeGreaterThan(10);
  });

  const NAME = 'detection_ms.p50';
  const baseline = runs(NAME, around(1000, 50));
  const copies = <Run>(count: number, run: Run): Run[] => Array.from({ length: count }, () => run);

  it('ranks an event that never completed last, however briefly it was watched', () => {
    const never = copies(10, { figures: { [NAME]: 200 }, bounds: { [NAME]: [200, null] as const } });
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
    expect(row).toMatchObject({ figure: { name: NAME, isCompletedOnly: true }, change: 'worse' });
  });

  it('leaves out and counts the runs in which its event was not due', () => {
    const notDue = (count: number) => copies(count, { figures: {}, notDue: { detection_ms: 'no crash' } });
    expect(compareMetrics(baseline, [...baseline, ...notDue(12)], 0.1).rows).toMatchObject([
      { change: 'same', after: 1000, sides: [{ notDue: 0 }, { n: 10, notDue: 12 }] },
    ]);
    expect(compareMetrics(baseline, notDue(10), 0.1)).toMatchObject({ rows: [], skipped: [{ isDue: false }] });
  });

  it('is named as due if most runs of a side failed to measure it', () => {
    const after = [...baseline.slice(0, 3), ...copies(7, { figures: {} })];
    expect(compareMetrics(baseline, after, 0.1)).toMatchObject({ rows: [], skipped: [{ isDue: true }] });
  });

  it('that is a share of successes has a margin relative to the failures', () => {
    const row = changeOf('broadcasts_complete_share', around(0.995, 0.005), around(0.95, 0.01));
    expect(row?.change).toBe('worse');
  });

  it('is flagged if it seems far worse, but the runs are too few to decide', () => {
    const before = runs(NAME, [1000, 1100, 1200]);
    const isFarWorse = (after: number[]) =>
      compareMetrics(before, runs(NAME, after), 0.1, { comparisons: 2 }).rows[0]?.isFarWorse;
    // The baseline varies as much by itself.
    expect(isFarWorse([900, 3100, 3200])).toBeUndefined();
    expect([isFarWorse([3000, 3100, 3200]), isFarWorse([1300, 1310, 1320])]).toEqual([true, undefined]);
  });
});

it('is inconclusive if there are too few runs to detect any regression', () => {
  const isConclusive = (count: number) => {
    const side = (value: number) =>
      Array.from({ length: count }, (_, run) => ({
        figures: { forming_ms: value + run, 'detection_ms.p50': run, broken: 0 },
      }));
    return compareMetrics(side(0), side(9000), 0.1).isConclusive;
  };
  // Two metrics vary between runs, and they share the level of 0.025 for regressions.
  expect([1, 4, 5, 10].map(isConclusive)).toEqual([false, false, true, true]);
  // One run against 100: it is the highest with p = 1/101, which is not significant once corrected for all these
  // metrics.
  const metrics = [
    'forming_ms',
    'detection_ms.p50',
    'detection_ms.max',
    'merge_ms.max',
    'return_ms.max',
    'refutation_ms.p50',
  ];
  const run = (value: number) => ({ figures: Object.fromEntries(metrics.map((name) => [name, value])) });
  const many = Array.from({ length: 100 }, (_, value) => run(value));
  expect(compareMetrics([run(0)], many, 0.1).isConclusive).toBe(false);
});

it('rejects input that is not a summary, with a one-line error', () => {
  const summary = { format: 'hearsay-summary', version: 1, hearsay: '1', ran: 'x', runs: [] };
  expect(parseSummary(JSON.stringify({ ...summary, later: 1 }), 'f')).toMatchObject(summary);
  for (const text of [
    '{',
    'null',
    '[]',
    JSON.stringify({ ...summary, version: 2 }),
    JSON.stringify({ ...summary, runs: 3 }),
    JSON.stringify({ ...summary, runs: [null] }),
    JSON.stringify({ ...summary, runs: [{ figures: { a: 1 }, bounds: { a: 1 } }] }),
    JSON.stringify({ ...summary, runs: [{ figures: { a: 'b' } }] }),
  ]) {
    expect(() => parseSummary(text, 'f'), text).toThrow(UserError);
  }
});

const TIME = 'detection_ms.p50';
const times = <T>(count: number, each: T): T[] => Array.from({ length: count }, () => each);
const lookWith = (alphaFraction: number) => ({ look: { runs: 10, alphaFraction, next: undefined } });
const PAIRS = lookWith(1);
const NOT_DUE: RunValues = { figures: {}, notDue: { detection_ms: 'no crash' } };
const UNMEASURED: RunValues = { figures: {} };

/** The margin is 25%. */
const rowOf = (before: number[], after: number[], scope: ComparisonScope = {}, name = TIME) =>
  compareMetrics(runs(name, before), runs(name, after), 0.25, scope).rows[0];

it('names a compared metric with its statistic', () => {
  const docs = Object.fromEntries(COMPARED_METRICS.map(({ name, doc }) => [name, doc]));
  expect(docs).toMatchObject({
    forming_ms: 'bootstrap',
    'delivery_ms.p99': 'delivery p99',
    'delivery_ms.never_share': 'delivery losses',
  });
});

describe('the significance level', () => {
  it('is divided among both directions, the comparisons and the looks', () => {
    expect(levelOf({})).toBe(0.025);
    expect(levelOf({ comparisons: 5, ...lookWith(0.4) })).toBeCloseTo(0.002, 12);
  });

  // The smallest p-values of 4, 5, 6 and 7 runs per side are 1/70, 1/252, 1/924 and 1/3432.
  it.each([
    [0, 4],
    [1, 4],
    [2, 5],
    [6, 5],
    [7, 6],
    [23, 6],
    [24, 7],
  ])('of %i tests needs %i runs per side', (tests, count) => {
    expect(minRuns(tests)).toBe(count);
  });

  it('is halved for separate runs', () => {
    const before = [1000, 1001, 1002, 1003, 3000];
    // With U = 1 the one-sided p-value is 2/252, and with U = 2 it is 4/252.
    const afters = [
      [2000, 4000, 4001, 4002, 4003],
      [2000, 2001, 4001, 4002, 4003],
    ];
    expect(afters.map((after) => rowOf(before, after))).toMatchObject([
      { change: 'worse', p: 4 / 252 },
      { change: 'unclear', p: 8 / 252 },
    ]);
    expect(rowOf(afters[0] ?? [], before)).toMatchObject({ change: 'better', p: 4 / 252 });
  });

  it('is not halved for pairs', () => {
    // Three equal rises have p = 1/64.
    const changeAt = (fraction: number) => rowOf(times(3, 1000), times(3, 2000), lookWith(fraction))?.change;
    expect([1, 0.6].map(changeAt)).toEqual(['worse', 'unclear']);
  });

  it('is just reached by one run against 39, with p = 1/40', () => {
    const result = compareMetrics(runs(TIME, times(39, 1000)), runs(TIME, [2000]), 0.25);
    expect(result).toMatchObject({ isConclusive: true, rows: [{ change: 'worse' }] });
  });
});

describe('the margin', () => {
  it.each([
    [749, 'better'],
    [750, 'unclear'],
    [751, 'same'],
    [1249, 'same'],
    [1250, 'unclear'],
    [1251, 'worse'],
  ])('of 250 makes a change from 1000 to %i %s', (after, change) => {
    expect(rowOf(times(5, 1000), times(5, after))?.change).toBe(change);
  });

  it.each([
    [0.8, 'better'],
    [0.79, 'same'],
    [0.71, 'same'],
    [0.7, 'worse'],
  ])('of 19%% of the failures makes a change from 0.75 to %d %s', (after, change) => {
    const side = (share: number) => runs('running_ok_share', times(5, share));
    expect(compareMetrics(side(0.75), side(after), 0.19).rows[0]?.change).toBe(change);
  });

  it.each<[number, number, string, true | undefined]>([
    [1251, 3000, 'worse', undefined],
    [1250, 3000, 'unclear', true],
    [1260, 1010, 'unclear', undefined],
    [740, 990, 'unclear', undefined],
    [760, 330, 'unclear', undefined],
    [740, 330, 'better', undefined],
  ])(
    'must be exceeded by median and mean: six pairs at %i and four at %i are %s',
    (most, rest, change, isSuspected) => {
      const row = rowOf(times(10, 1000), [...times(6, most), ...times(4, rest)], PAIRS);
      expect([row?.change, row?.isSuspected]).toEqual([change, isSuspected]);
    },
  );

  it('is always exceeded if an event completes on only one side', () => {
    const never = times<RunValues>(5, { figures: { [TIME]: 9 }, bounds: { [TIME]: [9, null] } });
    const completed = runs(TIME, times(5, 1000));
    expect(compareMetrics(completed, never, 3, PAIRS).rows[0]?.change).toBe('worse');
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

  it('is shown to hold only with p below 0.05, or if all values are equal', () => {
    const changeOfRuns = (count: number, after: number) => rowOf(times(count, 1000), times(count, after))?.change;
    expect([changeOfRuns(3, 1010), changeOfRuns(4, 1010), changeOfRuns(2, 1000)]).toEqual(['unclear', 'same', 'same']);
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
    [2251, 0, true],
    [2251, 1251, undefined],
  ])(
    'from 1000 to %i, of which the host explains %i, is far worse from five margins: %s',
    (after, floor, isFarWorse) => {
      const row = rowOf([900, 1000, 1100], times(3, after), { floorsOf: () => [floor, 0] });
      expect([row?.change, row?.isFarWorse, row?.isSuspected]).toEqual(['unclear', isFarWorse, undefined]);
    },
  );

  it.each<[string, number[], number[], true | undefined]>([
    [TIME, [900, 1000, 1100], times(3, 2350), undefined],
    [TIME, [900, 1000, 1100], times(3, 2351), true],
    [TIME, [900, 1000, 1100], [1050, 5000, 5000], undefined],
    ['running_ok_share', [0.99, 0.98, 0.97], times(3, 0.95), undefined],
    ['running_ok_share', [0.99, 0.98, 0.97], times(3, 0.94), true],
  ])(
    'of %s from %j to %j, beside another metric, is far worse only far beyond the worst run',
    (name, a, b, expected) => {
      const side = (values: number[]) => values.map((value, run) => ({ figures: { [name]: value, broken: run } }));
      const row = compareMetrics(side(a), side(b), 0.25).rows.find(({ figure }) => figure.name === name);
      expect([row?.change, row?.isFarWorse]).toEqual(['unclear', expected]);
    },
  );

  it('is suspected only in pairs, and only below the futility boundary', () => {
    const isSuspected = (count: number, scope: ComparisonScope) =>
      rowOf(times(count, 1000), times(count, 2000), scope)?.isSuspected;
    const found = [isSuspected(3, lookWith(0.1)), isSuspected(2, lookWith(0.1)), isSuspected(4, { comparisons: 2 })];
    expect(found).toEqual([true, undefined, undefined]);
  });

  // n = 1.05 * ((z(alpha) + z(0.1)) * deviation / change)^2, with a deviation of 1.48 * 200 * sqrt(2). A change within
  // the margin of 250 is replaced by the margin, at alpha = 0.05.
  it.each([
    [300, 1, 22],
    [-300, 1, 22],
    [400, 1, 13],
    [400, 2, 15],
    [100, 1, 26],
    [250, 1, 26],
  ])('by %i, in %i comparisons, needs %i runs', (shift, comparisons, needed) => {
    const before = [600, 800, 1000, 1200, 1400];
    expect(
      rowOf(
        before,
        before.map((value) => value + shift),
        { comparisons },
      )?.runsNeeded,
    ).toBe(needed);
  });

  it('needs twice the runs if their variance does not ask for more, and at least the minimum', () => {
    expect(rowOf(times(5, 1000), times(7, 1250))?.runsNeeded).toBe(10);
    expect(rowOf([800, 1000, 1200], [1700, 1900, 2100])?.runsNeeded).toBe(6);
    expect(rowOf([1000], [2000])?.runsNeeded).toBe(4);
  });

  it.each([
    [500, 1000],
    [501, undefined],
  ])('after %i pairs asks for at most 1,000: %s', (count, needed) => {
    const row = rowOf(times(count, 1000), [...times(300, 1250), ...times(count - 300, 3000)], PAIRS);
    expect([row?.change, row?.runsNeeded]).toEqual(['unclear', needed]);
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

  it('remove their counterpart from a pair', () => {
    const [before, after] = [
      [NOT_DUE, ...runs(TIME, [10, 900])],
      [...runs(TIME, [800, 20]), NOT_DUE],
    ];
    const side = { n: 1, notDue: 1 };
    expect(compareMetrics(before, after, 0.25, PAIRS).rows).toMatchObject([
      { before: 10, after: 20, sides: [side, side] },
    ]);
    expect(compareMetrics([VALUE, NOT_DUE], [NOT_DUE, VALUE], 0.25, PAIRS)).toMatchObject({
      rows: [],
      skipped: [{ reason: 'no pair of runs has it on both sides', isDue: false }],
    });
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

it.each<[boolean, [number, number] | undefined, number[] | undefined]>([
  [false, [2, 7], [2, 7]],
  [false, [6, 7], [5, 7]],
  [false, [2, 3], [2, 5]],
  [true, [-7, -2], [2, 7]],
  [true, undefined, undefined],
])(
  'the interval of a change by 5 (higher is better: %s) with a worsening of %j is %j',
  (isBetter, worsening, interval) => {
    const figure = { name: 'n', doc: '', least: 0, ...(isBetter && { isBetterWhenHigher: true as const }) };
    const [a, b] = [sampleOf(runs('n', [1, 2, 3, 3, 4, 5]), 'n'), sampleOf(runs('n', [8]), 'n')];
    const sides = [
      { n: 6, interval: [1, 5] },
      { n: 1, interval: undefined },
    ];
    expect(estimateOf(figure, a, b, 0.3, worsening)).toMatchObject({ before: 3, after: 8, p: 0.3, interval, sides });
  },
);

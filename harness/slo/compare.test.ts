import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Distribution } from '../facts/metrics/distribution.ts';
import { UserError } from '../model/errors.ts';
import { compareMetrics } from './compare.ts';
import { mannWhitneyP, medianInterval, shiftInterval } from './rank-tests.ts';
import { runValuesOf } from './run-values.ts';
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
  // One run against 100: it is the highest with p = 1/101, which is not significant once corrected for all these metrics.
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

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseSummary } from '../../harness/gates/multi-run/parse-summary.ts';
import { UserError } from '../../util/errors.ts';
import { COMPARED_METRICS, estimateOf, minRuns } from './compare.ts';
import { mannWhitneyP, medianInterval } from './rank-tests.ts';
import { sampleOf } from './run-values.ts';

/** Returns all ways to choose `count` of `items`. */
function* combinations<T>(items: readonly T[], count: number): Generator<T[]> {
  if (count === 0) yield [];
  for (let i = 0; i + count <= items.length && count > 0; i++) {
    for (const rest of combinations(items.slice(i + 1), count - 1)) yield [items[i] as T, ...rest];
  }
}

it('computes the exact Mann-Whitney p-value, with ties', async () => {
  const values = fc.array(fc.integer({ min: 0, max: 5 }), { minLength: 1, maxLength: 5 });
  await fc.assert(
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
});

const runs = (name: string, values: readonly number[]) => values.map((value) => ({ figures: { [name]: value } }));
it('rejects input that is not a summary, with a one-line error', () => {
  const summary = { format: 'hearsay-summary', version: 1, hearsay: '1', ran: 'x', subject: {}, runs: [] };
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

it('names a compared metric with its statistic', () => {
  const docs = Object.fromEntries(COMPARED_METRICS.map(({ name, doc }) => [name, doc]));
  expect(docs).toMatchObject({
    forming_ms: 'bootstrap',
    'delivery_ms.p99': 'delivery p99',
    'delivery_ms.never_share': 'delivery losses',
  });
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
])('a family of %i tests needs %i runs per side', (tests, count) => {
  expect(minRuns(tests)).toBe(count);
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

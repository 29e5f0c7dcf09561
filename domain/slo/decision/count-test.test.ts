import { expect, it } from 'vitest';
import { testCount } from './count-test.ts';

type Counts = readonly (number | undefined)[];

const sideOf = (counts: Counts, of?: number) => counts.map((value) => (value === undefined ? [] : [{ value, of }]));
const testOf = (before: Counts, after: Counts, of?: number) =>
  testCount({ before: sideOf(before, of), after: sideOf(after, of) });

it('a count without a denominator is a mean over the runs that can show it', () => {
  expect(testOf([2, 7, undefined], [1])).toMatchObject({
    sides: [{ rate: 4.5, total: [9, undefined] }, { rate: 1 }],
    rise: -3.5,
    interval: undefined,
  });
});

// There are 20 ways to choose 3 runs of 6, 35 to choose 4 of 7, and 70 to choose 4 of 8.
it.each<[Counts, Counts, number]>([
  [[2, 4, 6], [8, 12, 16], 1 / 20],
  [[8, 12, 16], [2, 4, 6], 1 / 20],
  [[2, 4, 9], [8, 12, 16], 2 / 20],
  [[2, 4, 6, undefined], [8, 12, 16, 20], 1 / 35],
  [[0, 0, 0, 1], [0, 1, 1, 1], 17 / 70],
  [[2, 2], [2, 2], 1],
])('counts %j, then %j have the one-sided p-value %d', (before, after, p) => {
  expect(testOf(before, after)).toMatchObject({ p: expect.closeTo(p, 9), varies: p < 1 });
});

it('runs are ranked by their fraction of failures, and not by their count', () => {
  expect(testCount({ before: sideOf([2, 2], 8), after: sideOf([1, 1], 2) })).toMatchObject({ rise: 0.25, p: 1 / 6 });
});

it('the recoveries of one cluster count as one run', () => {
  const clusterOf = (value: number) => Array(50).fill({ value, of: 1 });
  expect(testCount({ before: [0, 0].map(clusterOf), after: [1, 1].map(clusterOf) }).p).toBe(1 / 6);
});

it('the interval is that of a t-test with the degrees of the smaller side, within the possible rates', () => {
  // The variances of the means are 4/3 and 16/3, and t(0.975, 2) = 4.3027.
  const width = 4.3027 * Math.sqrt(20 / 3);
  expect(testOf([22, 24, 26], [28, 32, 36]).interval).toEqual(
    [8 - width, 8 + width].map((end) => expect.closeTo(end, 3)),
  );
  expect(testOf([0, 1], [1, 4], 4).interval).toEqual([-0.125, 0.875]);
});

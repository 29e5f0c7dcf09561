import { expect, it } from 'vitest';
import { fisherP } from './fisher.ts';

it('has the p-values of the lady tasting tea', () => {
  const pOf = (right: number) => fisherP({ count: 4 - right, runs: 4 }, { count: right, runs: 4 });
  expect([4, 3, 0].map(pOf)).toEqual([1 / 70, 17 / 70, 1].map((p) => expect.closeTo(p, 12)));
});

it.each([
  [1, 7],
  [5, 3],
  [4, 6],
])('agrees with an enumeration of %i old and %i new runs', (old, next) => {
  const ones = (bits: number): number => bits.toString(2).replaceAll('0', '').length;
  const outcomes = Array.from(
    { length: 2 ** (old + next) },
    (_, bits) => [ones(bits % 2 ** old), ones(bits >> old)] as const,
  );
  for (let a = 0; a <= old; a++)
    for (let b = 0; b <= next; b++) {
      const alike = outcomes.filter(([x, y]) => x + y === a + b);
      const expected = alike.filter(([, y]) => y >= b).length / alike.length;
      expect(fisherP({ count: a, runs: old }, { count: b, runs: next })).toBeCloseTo(expected, 12);
    }
});

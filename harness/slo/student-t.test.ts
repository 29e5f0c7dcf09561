import { expect, it } from 'vitest';
import { studentT, studentTail } from './student-t.ts';

it.each([
  [5, 2.570582],
  [6, 2.446912],
  [10, 2.228139],
  [20, 2.085963],
  [60, 2.000298],
])('the 97.5th percentile at %i degrees of freedom approaches the tabulated %d from below', (degrees, t) => {
  // The first omitted term of the series is 1.59 / degrees^4.
  expect(Math.abs(studentT(degrees) + 1.59 / degrees ** 4 - t)).toBeLessThan(1 / degrees ** 5 + 1e-6);
  expect(studentTail(t, degrees)).toBeCloseTo(0.025, 6);
});

it.each([1, 2, 7])('the tail at %i degrees of freedom falls from 1 to 0', (degrees) => {
  const tails = [-Infinity, 0, Infinity].map((t) => studentTail(t, degrees));
  expect(tails).toEqual([1, 0.5, 0].map((p) => expect.closeTo(p, 12)));
});

import { expect, it } from 'vitest';
import { studentT, studentTail } from './student-t.ts';

it.each([
  [1, 0.025, 12.706],
  [2, 0.01, 6.965],
  [3, 0.005, 5.841],
  [5, 0.95, -2.015],
  [7, 0.001, 4.785],
  [10, 0.025, 2.228],
  [20, 0.0005, 3.85],
  [60, 0.02, 2.099],
])('at %i degrees of freedom, a tail of %d begins at the tabulated %d', (degrees, tail, t) => {
  expect(studentT(degrees, tail)).toBeCloseTo(t, 3);
  expect(studentTail(t, degrees) / tail).toBeCloseTo(1, 2);
});

it.each([1, 2, 7])('the tail at %i degrees of freedom falls from 1 to 0', (degrees) => {
  const tails = [-Infinity, 0, Infinity].map((t) => studentTail(t, degrees));
  expect(tails).toEqual([1, 0.5, 0].map((p) => expect.closeTo(p, 12)));
});

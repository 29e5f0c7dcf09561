import { expect, it } from 'vitest';
import { lookAt } from './looks.ts';

// Lan and DeMets's Pocock-type function spends 0.0226, 0.0382 and 0.05 by three evenly spaced looks.
it.each([
  [1, 10, 0.0226, 20],
  [10, 10, 0.0226, 20],
  [11, 20, 0.0156, 30],
  [30, 30, 0.0118, undefined],
  [31, 30, 0.0118, undefined],
])('%i pairs belong to the look at %i, which spends %d of 0.05', (pairs, runs, alpha, next) => {
  const look = lookAt({ id: '', runs: 10, maxRuns: 30 }, pairs);
  expect([look.runs, look.next]).toEqual([runs, next]);
  expect(Math.abs(0.05 * look.alphaFraction - alpha)).toBeLessThan(0.0001);
});

it('there is one look if the maximum is below the first', () => {
  expect(lookAt({ id: '', runs: 10, maxRuns: 4 }, 10)).toEqual({
    runs: 10,
    alphaFraction: expect.closeTo(1, 9),
    next: undefined,
  });
});

it('the looks of a gate that may stop early leave the others their level', () => {
  const design = { id: '', runs: 10, maxRuns: 30 };
  const looks = [6, 8, 10, 14, 20, 30].map((pairs) => lookAt({ ...design, minRuns: 6 }, pairs));
  const [first, second, last] = [10, 20, 30].map((pairs) => lookAt(design, pairs).alphaFraction);
  expect(looks.map(({ next }) => next)).toEqual([8, 10, 14, 20, 30, undefined]);
  expect(looks.map(({ alphaFraction }) => alphaFraction)).toEqual([0, 0, first, 0, second, last]);
});

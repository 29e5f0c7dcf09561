import { expect, it } from 'vitest';
import { split } from '../../../util/rng.ts';
import { binomialTestFor, runsToExclude } from './rates.ts';

/** Estimates by simulation how often at least `needed` of `runs` runs fail, at the given failure rate. */
function passRate({ runs, needed }: ReturnType<typeof binomialTestFor>, rate: number): number {
  const random = split('rates', rate);
  const tries = Array.from({ length: 4000 }, () => Array.from({ length: runs }, () => random.next() < rate));
  return tries.filter((run) => run.filter(Boolean).length >= needed).length / tries.length;
}

it.each([1, 0.9, 0.7, 0.5, 0.3, 0.2])('rarely rejects a plan whose failure rate is still %d', (rate) => {
  expect(passRate(binomialTestFor(rate), rate)).toBeGreaterThan(0.93);
  // Control: a plan that never fails never passes the test.
  expect(passRate(binomialTestFor(rate), 0)).toBe(0);
});

it('needs more clean runs to rule out a rarer failure', () => {
  expect([1, 0.5, 0.25, 0.125].map(runsToExclude)).toEqual([5, 5, 11, 23]);
  expect(runsToExclude(0.01)).toBe(24);
});

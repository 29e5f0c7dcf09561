import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { ddmin } from './ddmin.ts';

it('finds exactly the needed items, in order, among any other items', async () => {
  await fc.assert(
    fc.property(fc.uniqueArray(fc.nat(200), { maxLength: 60 }), fc.nat(5), fc.nat(), (items, count, turn) => {
      const needed = items.filter((_, i) => (i * 7 + turn) % 11 < count);
      const test = (part: readonly number[]): boolean => needed.every((item) => part.includes(item));
      expect(ddmin(items, test)).toEqual(needed);
    }),
  );
});

it('returns a 1-minimal result, even if items depend on each other', () => {
  const items = Array.from({ length: 40 }, (_, i) => i);
  // Fails only with at least three even numbers and an even count of odd ones.
  const test = (part: readonly number[]): boolean =>
    part.filter((item) => item % 2 === 0).length >= 3 && part.filter((item) => item % 2 === 1).length % 2 === 0;
  const found = ddmin(items, test);
  expect(test(found)).toBe(true);
  for (const item of found) expect(test(found.filter((other) => other !== item))).toBe(false);
});

it('needs few tests if few items are needed', () => {
  let calls = 0;
  const found = ddmin(
    Array.from({ length: 1024 }, (_, i) => i),
    (part) => {
      calls++;
      return part.includes(700);
    },
  );
  expect(found).toEqual([700]);
  expect(calls).toBeLessThan(50);
});

it('does not split into more pieces than requested', () => {
  const items = Array.from({ length: 64 }, (_, i) => i);
  // Only chunks of at most four items can be removed.
  const test = (part: readonly number[]): boolean => part.length >= 60;
  expect(ddmin(items, test, 8)).toEqual(items);
  expect(ddmin(items, test)).toHaveLength(60);
});

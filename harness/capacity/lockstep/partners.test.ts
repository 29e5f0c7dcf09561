import { expect, it } from 'vitest';
import { FastRandom } from './fast-random.ts';
import { pickPartners } from './partners.ts';

it('samples uniformly and never picks the member itself', () => {
  const [random, out, counts] = [new FastRandom('draws'), new Int32Array(1), new Array<number>(6).fill(0)];
  for (let trial = 0; trial < 50_000; trial++) {
    pickPartners(6, 2, out, random);
    counts[out[0] as number] = (counts[out[0] as number] ?? 0) + 1;
  }
  expect(counts[2]).toBe(0);
  for (const [member, count] of counts.entries()) {
    if (member !== 2) expect(Math.abs(count - 10_000)).toBeLessThan(500);
  }
});

it('returns all other members if more are requested', () => {
  const out = new Int32Array(9);
  expect(pickPartners(4, 1, out, new FastRandom('y'))).toBe(3);
  expect([...out.subarray(0, 3)].sort()).toEqual([0, 2, 3]);
});

import { describe, expect, it } from 'vitest';
import { FastRandom } from './fast-random.ts';

describe('FastRandom', () => {
  it('yields the same sequence for the same names, and a different one otherwise', () => {
    const samples = (...names: (string | number)[]): number[] => {
      const random = new FastRandom('seed', ...names);
      return Array.from({ length: 20 }, () => random.next());
    };
    expect(samples('a', 1)).toEqual(samples('a', 1));
    expect(samples('a', 1)).not.toEqual(samples('a', 2));
    expect(samples('a', 1)).not.toEqual(samples('a1'));
  });

  it('passes a chi-square test over 64 bins and over pairs of successive samples', () => {
    const random = new FastRandom('uniform');
    const cells = new Int32Array(64);
    const pairs = new Int32Array(64 * 64);
    const count = 400_000;
    let previous = random.int(64);
    for (let i = 0; i < count; i++) {
      const sample = random.int(64);
      cells[sample] = (cells[sample] ?? 0) + 1;
      pairs[previous * 64 + sample] = (pairs[previous * 64 + sample] ?? 0) + 1;
      previous = sample;
    }
    const chiSquare = (counts: Int32Array): number =>
      counts.reduce((sum, seen) => sum + (seen - count / counts.length) ** 2 / (count / counts.length), 0);
    // Chi-square has mean bins - 1 and standard deviation sqrt(2 (bins - 1)). Allow five standard deviations.
    for (const counts of [cells, pairs]) {
      const freedom = counts.length - 1;
      expect(Math.abs(chiSquare(counts) - freedom)).toBeLessThan(5 * Math.sqrt(2 * freedom));
    }
  });

  it('stays within its bounds', () => {
    const random = new FastRandom('bounds');
    const outside: number[] = [];
    for (const bound of [1, 2, 3, 1000, 2 ** 21]) {
      for (let i = 0; i < 2000; i++) {
        const sample = random.int(bound);
        if (sample < 0 || sample >= bound || !Number.isInteger(sample)) outside.push(sample);
      }
    }
    for (let i = 0; i < 2000; i++) {
      const sample = random.next();
      if (sample < 0 || sample >= 1) outside.push(sample);
    }
    expect(outside).toEqual([]);
  });
});

import { describe, expect, it } from 'vitest';
import { Samples } from './samples.ts';

function samplesOf(...values: [ms: number, count: number][]): Samples {
  const samples = new Samples();
  for (const [ms, count] of values) samples.record(ms, count);
  return samples;
}

it('stores whole microseconds, counts a negative duration as 0, and ignores a count of 0', () => {
  expect(samplesOf([5.0004, 2], [-3, 1], [2, 1], [99, 0]).toData()).toEqual({
    values: [
      [0, 1],
      [2000, 1],
      [5000, 1],
      [5000, 1],
    ],
    totals: [4, 12_000, 0, 5000],
  });
});

it('reads by rank, also after more values are added', () => {
  const samples = samplesOf([7, 1], [3, 1], [5, 1]);
  expect([1, 2, 3, 4].map((rank) => samples.at(rank))).toEqual([3, 5, 7, Infinity]);
  samples.add(samplesOf([2, 1], [13, 1]));
  expect([samples.mean, ...[1, 2, 3, 4, 5].map((rank) => samples.at(rank))]).toEqual([6, 2, 3, 5, 7, 13]);
});

describe('above 10,000 values', () => {
  // At four digits, 100,000 to 100,003 µs share a bucket.
  it('a rank is known only to its bucket', () => {
    const samples = samplesOf([2, 1], [200, 1], [100.001, 9998]);
    expect(samples.at(2)).toBe(100.001);
    samples.record(200);
    expect(samples.at(2)).toBe(100.003);
  });

  it('the extremes are exact, and no rank lies outside them', () => {
    const samples = samplesOf([100.001, 1], [100.002, 10_000]);
    expect([1, 2, 10_001].map((rank) => samples.at(rank))).toEqual([100.001, 100.002, 100.002]);
  });

  it('values keep their ranks and counts when they are merged and copied', () => {
    const merged = samplesOf([2, 1], [3, 2]).add(samplesOf([5, 10_000], [7, 2]));
    const data = merged.toData();
    expect(data).toEqual({
      values: [
        [2000, 1],
        [3000, 2],
        [5000, 10_000],
        [7000, 2],
      ],
      totals: [10_005, 50_022_000, 2000, 7000],
    });
    const copy = Samples.fromData(data);
    expect([2, 3, 4, 10_003, 10_004].map((rank) => copy.at(rank))).toEqual([3, 3, 5, 5, 7]);
  });
});

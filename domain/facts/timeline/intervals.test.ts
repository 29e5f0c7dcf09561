import { describe, expect, it } from 'vitest';
import { type Intervals, mergeIntervals } from './intervals.ts';

describe('mergeIntervals', () => {
  it.each<[string, Intervals, Intervals]>([
    ['keeps a single interval', [[2, 5]], [[2, 5]]],
    [
      'sorts disjoint intervals',
      [
        [6, 9],
        [2, 5],
      ],
      [
        [2, 5],
        [6, 9],
      ],
    ],
    [
      'merges intervals that touch',
      [
        [2, 5],
        [5, 9],
      ],
      [[2, 9]],
    ],
    [
      'merges intervals that overlap or contain each other',
      [
        [3, 4],
        [2, 7],
        [6, 9],
      ],
      [[2, 9]],
    ],
  ])('%s', (_, intervals, merged) => {
    expect(mergeIntervals(intervals)).toEqual(merged);
  });
});

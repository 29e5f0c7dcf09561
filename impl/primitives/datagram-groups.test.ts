import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { groupsThatFit } from './datagram-groups.ts';

const size = (item: number) => item;

it('preserves order, and only a single-item group may exceed the size limit', async () => {
  await fc.assert(
    fc.property(fc.array(fc.integer({ min: 1, max: 50 })), fc.integer({ min: 1, max: 60 }), (items, maxBytes) => {
      const groups = groupsThatFit(items, size, maxBytes);
      expect(groups.flat()).toEqual(items);
      for (const group of groups) {
        expect(group.length).toBeGreaterThan(0);
        if (group.length > 1) expect(group.reduce((a, b) => a + b, 0)).toBeLessThanOrEqual(maxBytes);
      }
    }),
  );
});

it('starts a new group only when the previous one is full', () => {
  expect(groupsThatFit([4, 6, 1, 20, 5, 5], size, 10)).toEqual([[4, 6], [1], [20], [5, 5]]);
  expect(groupsThatFit([], size, 10)).toEqual([]);
});

it('drops the items that exceed the maximum number of groups', () => {
  expect(groupsThatFit([4, 6, 1, 20], size, 10, 2)).toEqual([[4, 6], [1]]);
  expect(groupsThatFit([4], size, 10, 0)).toEqual([]);
});

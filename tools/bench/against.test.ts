import { expect, it } from 'vitest';
import { measurePairs } from './against.ts';

it('alternates the order, and takes ratios within pairs on a machine that slows down', async () => {
  const values = { baseline: [10, 20, 40], measured: [9, 10, 80] };
  const order: string[] = [];
  const result = await measurePairs(3, async (side) => {
    order.push(side);
    return values[side].shift() as number;
  });
  expect(order).toEqual(['baseline', 'measured', 'measured', 'baseline', 'baseline', 'measured']);
  expect(result).toEqual({ measured: 10, baseline: 20, ratios: { median: 0.9, min: 0.5, max: 2 } });
});

import { expect, test } from 'vitest';
import { isLevel } from './measured-run.ts';

test('tells a change of level from scatter', () => {
  const bursts = [1, 9, 1, 9, 1, 1, 9, 1, 9, 9];
  expect([isLevel(bursts, 3), isLevel(bursts, 0)]).toEqual([true, false]);
  expect([isLevel([100, 100, 105, 105], 3), isLevel([100, 100, 120, 120], 3)]).toEqual([true, false]);
});

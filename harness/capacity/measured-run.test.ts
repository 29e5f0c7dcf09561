import { expect, test } from 'vitest';
import type { HistoryLine } from '../../domain/model/history.ts';
import { isLateRestart, isLevel } from './measured-run.ts';

test('tells a change of level from scatter', () => {
  const bursts = [1, 9, 1, 9, 1, 1, 9, 1, 9, 9];
  expect([isLevel(bursts, 3), isLevel(bursts, 0)]).toEqual([true, false]);
  expect([isLevel([100, 100, 105, 105], 3), isLevel([100, 100, 120, 120], 3)]).toEqual([true, false]);
});

test('a member that comes up after the restart phase spoils the idle phase', () => {
  const isLate = (event: string, seconds: number) =>
    isLateRestart({ type: 'member', event, time: seconds * 1e9 } as HistoryLine, { restart: [90_000, 105_000] });
  expect([isLate('up', 95), isLate('up', 126), isLate('stop', 135)]).toEqual([false, true, false]);
});

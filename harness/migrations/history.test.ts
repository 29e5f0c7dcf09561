import { expect, test } from 'vitest';
import type { HistoryLine, StepLine } from '../../domain/model/history.ts';
import { fixtureLines } from '../test/compat/fixtures.testkit.ts';
import { stepMigration } from './history.ts';

const stepsOf = (run: string): StepLine[] =>
  fixtureLines(`${run}/history.jsonl`)
    .map((text): HistoryLine => JSON.parse(text))
    .filter((line) => line.type === 'step');
const migrated = (...lines: StepLine[]) => lines.flatMap(stepMigration(new Map([['c', 'data']])));

/** From 8480 ms to 8850 ms, with `differedMs` 270, and `agreedMs` and `recoveryMs` 320. */
const [START, END] = stepsOf('5af9efc/run-steps').filter(({ step }) => step === '1.5') as [StepLine, StepLine];
const ENDED = { ...START, event: 'end', time: 8850e6 };

test('the rounds that a check of version 6 states at its end become comparisons', () => {
  const round = (time: number) => ({ type: 'comparison', channel: 'c', since: time, time, asOf: 8480e6, keys: 'all' });
  expect(migrated(START, END)).toEqual([
    START,
    { ...round(8750e6), differs: ['data'] },
    { ...round(8800e6), differs: [] },
    ENDED,
  ]);
});

test.each([
  [{ recoveryMs: 360 }, { servedAt: 8840e6 }],
  [{ recoveryMs: 360, agreedMs: undefined }, {}],
  [{ recoveryMs: 'damaged' }, {}],
])('with %j, its end has %j', (stored, expected) => {
  expect(migrated(START, { ...END, ...stored }).at(-1)).toEqual({ ...ENDED, ...expected });
});

test('the steps of later versions stay as they are', () => {
  const steps = stepsOf('unreleased/run-recovery');
  expect(migrated(...steps)).toEqual(steps);
});

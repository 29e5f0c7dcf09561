import { expect, test } from 'vitest';
import type { Plan } from '../model/plan.ts';
import { emptyCoverage } from './coverage.ts';
import { addTally, addTrial, emptyTally } from './tally.ts';

test('adds the metrics of a large search without overflowing the stack', () => {
  const [sum, more] = [emptyTally(), emptyTally()];
  for (let trial = 0; trial < 200_000; trial++) more.figures.push([trial, 1]);
  addTally(sum, more);
  expect(sum.figures.length).toBe(200_000);
});

test('keeps the reasons only of trials that count as unknown', () => {
  const tally = emptyTally();
  for (const [trial, verdicts] of (
    [
      ['unknown', 'invalid'],
      ['unknown', 'valid'],
    ] as const
  ).entries()) {
    const properties = verdicts.map((verdict) => ({ name: verdict, verdict, reason: 'why', judged: 0, violations: 0 }));
    addTrial(tally, trial, { seed: 'a', faults: [] } as unknown as Plan, {
      properties,
      metrics: {},
      coverage: emptyCoverage(),
    });
  }
  expect([tally.unknown, tally.unclear]).toEqual([1, [{ trial: 1, text: 'unknown: why' }]]);
});

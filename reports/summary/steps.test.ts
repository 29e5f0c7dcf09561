import { expect, test } from 'vitest';
import type { StepTotal } from '../../domain/model/results/step-totals.ts';
import { stepsBlock } from '../markdown/summary.ts';
import { stepsSection } from '../sections/steps.ts';
import { stepLines } from '../terminal/sections.ts';
import { stepsSummary } from './steps.ts';

const COUNTS = { planned: 5, begun: 4, completed: 2, timeouts: 1, withoutEffect: 1, totalMs: 3000, maxMs: 2000 };
const total = (step: string, text = 'loss'): StepTotal => ({
  step,
  text,
  ...COUNTS,
  victims: {},
  seen: {},
  affected: {},
});

test('adds up runs in the written order, whichever steps their seeds chose', () => {
  const runs = [[total('1.10')], [total('1.2'), total('1.10')]].map((totals) => ({ steps: { loadMs: 1, totals } }));
  expect(stepsSummary(runs)?.table.rows[1]).toEqual({
    title: '1.10 loss',
    cells: ['8 of 10', '1.5 s', '2 s'],
    details: ['2 repetitions without effect; 2 timeouts; 2 aborted'],
  });
});

test('the text of a log line stays text', () => {
  const text = '<img src=x> [a](b) \u001b[2J';
  const steps = stepsSummary([
    { steps: { loadMs: 1, totals: [total('1', text)], stop: { step: '1', text, reason: text } } },
  ]);
  expect(stepsSection(steps)?.text).not.toContain('<img');
  expect(stepsBlock(steps)).not.toMatch(/(?<!\\)<img|\[a\]\(/);
  expect(stepLines(steps, { columns: 100, paint: (_, line) => line }).join()).not.toContain('\u001b');
});

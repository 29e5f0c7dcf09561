import { expect, it } from 'vitest';
import type { Summary } from '../../../domain/slo/summary.ts';
import { compareRuns } from './comparison.ts';
import { comparisonSection, markdownChanges, markdownTable, terminalTable } from './comparison-table.ts';
import { sidesOf } from './paired-gate.testkit.ts';

const NAME = 'detection_ms.p50';
const NEVER = Number.POSITIVE_INFINITY;
const STEADY = [900, 950, 1000, 1000, 1000, 1050, 1100];

const runOf = (ms = 0) =>
  ms === NEVER
    ? { figures: { [NAME]: 12_000 }, bounds: { [NAME]: [12_000, null] as const } }
    : { figures: { [NAME]: ms } };

function formatsOf(a: readonly number[], b: readonly number[]): string[] {
  const sides = sidesOf(a.map((ms, run) => [runOf(ms), runOf(b[run])]));
  const [before, after] = sides.map((side) => ({ ...side, ran: '' })) as unknown as [Summary, Summary];
  const table = { comparison: compareRuns(before, after), before, after };
  const terminal = terminalTable(table, { paint: (_, text) => text, columns: 100, isVerbose: true });
  return [terminal, markdownTable(table), markdownChanges(table), comparisonSection(table, undefined).text];
}

it.each([
  ['steady runs', STEADY, STEADY, ['1 s ±10 %']],
  ['one slow run', STEADY, [...STEADY.slice(0, 6), 19_740], ['1 s (noisy)']],
  [
    'runs that never completed',
    STEADY,
    [...STEADY.slice(0, 5), NEVER, NEVER],
    ['1 s (noisy)', '2 after ranked last, never completed'],
  ],
  ['a side that never completed', STEADY, STEADY.map(() => NEVER), ['never completes']],
  ['a baseline that never completed', STEADY.map(() => NEVER), STEADY, ['now completes']],
])('shows %s in plain words, and explains only the marks that it uses', (_, before, after, cells) => {
  for (const text of formatsOf(before, after)) {
    for (const cell of cells) expect(text).toContain(cell);
    expect(text).not.toMatch(/∞|±[\d,]{4}/);
    expect(text.includes('Noisy: ')).toBe(text.includes('(noisy)'));
  }
});

it.each([
  ['bbr', true],
  [undefined, true],
  ['cubic', false],
])('names the congestion control only if the sides differ, with %s before', (earlier, isNamed) => {
  const sides = sidesOf(STEADY.map((ms) => [runOf(ms), runOf(ms)])).map((side, index) => {
    const congestionControl = [earlier, 'cubic'][index];
    return { ...side, ran: '', runs: side.runs.map((run) => ({ ...run, congestionControl })) };
  });
  const [before, after] = sides as unknown as [Summary, Summary];
  expect(markdownTable({ comparison: compareRuns(before, after), before, after }).includes('cubic')).toBe(isNamed);
});

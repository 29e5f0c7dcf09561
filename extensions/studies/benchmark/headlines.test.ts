import { expect, it } from 'vitest';
import type { BenchmarkRun } from './cells.ts';
import { readScenarios } from './corpus.ts';
import { headlinesOf } from './headlines.ts';
import { FIGURES } from './run-figures.ts';
import { detecting } from './runs.testkit.ts';

async function headlines(name: string, systems: Record<string, readonly BenchmarkRun[]>): Promise<string[]> {
  const results = (await readScenarios([name])).map((scenario) => ({
    scenario,
    rows: Object.entries(systems).map(([title, runs]) => ({
      cell: { scenario, column: 'default' as const, contender: { title, name: title, file: '', system: title } },
      runs,
    })),
  }));
  return headlinesOf(results).map(({ text }) => text);
}

const from = (first: number): BenchmarkRun[] => [0, 1, 2, 3, 4, 5, 6].map((run) => detecting(first + run));
const mistaken = (seconds: number | null, ...counts: number[]): BenchmarkRun[] =>
  counts.map((count) => detecting(seconds, { [FIGURES.markedDead]: count }));

it('names the fastest and slowest systems, each with those indistinguishable from it', async () => {
  expect(await headlines('death', { C: from(20), B: from(5), A: from(4) })).toEqual([
    'Fastest: A 7 s ~ B 8 s. Slowest: C 23 s.',
  ]);
});

it('sets a system with few runs apart from the ranking', async () => {
  expect(await headlines('death', { C: from(20), B: [detecting(1)], A: from(4) })).toEqual([
    'Fastest: A 7 s. Slowest: C 23 s. Too few runs to rank: B 1 s.',
  ]);
});

it('does not call systems equal after one run', async () => {
  expect(await headlines('death', { A: [detecting(5)], B: [detecting(null)] })).toEqual([
    'Too few runs to rank: A 5 s, B > 50 s.',
  ]);
});

it('does not rank false positives whose order is chance', async () => {
  const systems = { A: mistaken(5, 0, 0, 0, 0, 1, 5), B: mistaken(5, 0, 0, 1, 2, 9, 12) };
  expect(await headlines('tradeoff', systems)).toEqual(['No significant difference: A 1 (0 to 3.7) ~ B 4 (0 to 10).']);
});

it('does not credit zero false positives to a system that detects no crash', async () => {
  const none = [0, 0, 0, 0, 0, 0];
  const systems = { A: mistaken(5, ...none), B: mistaken(null, ...none), C: mistaken(5, 3, 3, 3, 3, 3, 3) };
  expect(await headlines('tradeoff', systems)).toEqual([
    'Fewest: A 0 (0 to 0.6). Most: C 3 (2.4 to 3.6). B did not detect the crash either.',
  ]);
});

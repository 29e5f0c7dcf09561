import { expect, it } from 'vitest';
import { loadVega } from '../../../reports/chart.ts';
import type { BenchmarkRun, Column } from './cells.ts';
import { pointsChart, pointsOf } from './chart.ts';
import type { BenchmarkScenario } from './definitions.ts';
import type { BenchmarkRow } from './results.ts';
import { FIGURES } from './run-figures.ts';
import { detecting, runWith } from './runs.testkit.ts';
import { tradeoffChart } from './tradeoff-chart.ts';

const scenario = {} as BenchmarkScenario;
const rowOf = (title: string, column: Column, run: BenchmarkRun): BenchmarkRow => ({
  cell: { scenario, column, contender: { title, name: 's', file: '', curve: [{ timeoutMs: 500 }] } },
  runs: [run],
});

it.each(['constructor', 'toString', '__proto__'])('renders a system titled %s', async (title) => {
  const points = pointsOf('all', [rowOf(title, 'default', detecting(2))]);
  const { wide } = (await loadVega())(pointsChart('id', 'label', 's', points));
  expect(wide).toContain(`>${title}</t`);
});

it('draws each setting of a curve, an undetected crash as a bound, and the idle bandwidth', async () => {
  const rows = [
    rowOf('<A>', 'default', detecting(null, { [FIGURES.markedDead]: 0 })),
    rowOf('<A>', 'curve-1', detecting(0.8, { [FIGURES.markedDead]: 7 })),
  ];
  const idle = { scenario, rows: [rowOf('<A>', 'default', runWith({ [FIGURES.idle]: 250 }))] };
  const chart = tradeoffChart({ scenario, rows }, idle);
  const svg = chart && (await loadVega())(chart).wide;
  expect(svg).toContain('&lt;A&gt;, default settings: &gt; 50 s; 0 per run');
  expect(svg).toContain('&lt;A&gt;, timeoutMs 500: 0.8 s; 7 per run');
  expect(svg).toContain('&lt;A&gt;: 0.25 kB/s idle');
});

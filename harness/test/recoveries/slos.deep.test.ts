/** A user's protocol resumes a link 1 s after a partition, and a change delays that after one-way partitions. */
import { readFileSync } from 'node:fs';
import { execa } from 'execa';
import { expect, onTestFinished, test, vi } from 'vitest';
import { enterProject } from '../../app/subjects/project.testkit.ts';
import { WITHOUT_CHARTS } from '../../cli/without-charts.testkit.ts';
import { parseSuite } from '../../gates/suite/file/read-suite.ts';
import { planScenario } from '../../gates/suite/plan-scenario.ts';
import { runAlone } from '../../gates/suite/run-scenario.testkit.ts';
import type { Scenario } from '../../gates/suite/suite.ts';
import { programPath } from '../../host/program-path.ts';

const SOURCE = readFileSync(new URL('backoff.mjs', import.meta.url), 'utf8');
const VARIED =
  'time: 10s, partition: true, vary: [shape, duration, idle], slo: { convergence_ms.max: "< 3s in 2 of 3 runs" }';
const STEPS =
  '{ partition: one, for: 3s }, check, { partition: halves, for: 3s }, check, { partition: one-way, for: 3s }, check';
const REPEATED = `steps: [{ repeat: 4, steps: [${STEPS}] }], slo: { convergence_ms: "< 3s in 90% of recoveries" }`;
const log = () => undefined;

function enter(fields: string, oneWayMs: number): string {
  const text = `protocol: ./new.mjs\ncluster: sim\nmembers: 3\nrate: 3/s\nscenarios: { only: { ${fields} } }\n`;
  enterProject({ 'hearsay.yaml': text, 'old.mjs': SOURCE, 'new.mjs': SOURCE.replace('1000]', `${oneWayMs}]`) });
  return text;
}

const hearsay = (...args: string[]) =>
  execa(process.execPath, [...WITHOUT_CHARTS, programPath('cli.js'), ...args], { reject: false });

function testWith(fields: string, oneWayMs: number) {
  enter(fields, oneWayMs);
  return hearsay('test', '--seed', '1', '--out', 'out');
}

test('an SLO on recoveries is met with its confidence, also from the stored runs', async () => {
  const { exitCode, stdout } = await testWith(REPEATED, 1000);
  expect([exitCode, stdout]).toEqual([
    0,
    expect.stringMatching(/only: convergence .* < 3 s in (\d+) of \1 \(CI ≥ \d+ %\)/),
  ]);
  expect(readFileSync('out/report.html', 'utf8')).toMatch(/95.% confidence/);
  expect(readFileSync('out/report.html', 'utf8')).toContain('SLO: &lt; 3s in 90% of recoveries');
  vi.stubEnv('HEARSAY_PROTOCOLS', './new.mjs');
  onTestFinished(() => void vi.unstubAllEnvs());
  expect((await hearsay('check', 'out/only')).exitCode).toBe(0);
  const { recoveries, exitCode: ofRun } = JSON.parse(readFileSync('out/only/run-1/verdict.json', 'utf8'));
  // One run has too few recoveries, and leaves the SLO to its series.
  expect([ofRun, (await hearsay('check', 'out/only/run-1')).exitCode]).toEqual([0, 0]);
  expect(readFileSync('out/only/run-1/summary.md', 'utf8')).toContain('decided over all runs');
  expect(recoveries).toHaveLength(12);
  // The backoff, and up to three rounds of gossip.
  expect(Math.abs(recoveries[0].times.convergence_ms[1] - 1375)).toBeLessThanOrEqual(375);
});

test.each([
  [REPEATED, 'recoveries after partition one-way'],
  [VARIED, 'variant 3 missed it in 5 of its 5 runs'],
])('a shape that keeps missing fails the SLO: %#', { tags: ['slow'] }, async (fields, text) => {
  const { exitCode, stdout } = await testWith(fields, 8000);
  expect([exitCode, stdout]).toEqual([3, expect.stringContaining(text)]);
});

test('without a budget, the result says how many recoveries are missing', async () => {
  const fields = 'time: 10s, partition: true, sloBudget: false, slo: { convergence_ms: "< 9s in 90% of recoveries" }';
  const { exitCode, stdout } = await testWith(fields, 1000);
  expect([exitCode, stdout]).toEqual([2, expect.stringContaining('takes at least 29 more recoveries')]);
});

test('a percentile of a few samples is met, and says that they do not show it', async () => {
  const { exitCode, stdout } = await testWith(
    'time: 10s, partition: true, slo: { convergence_ms.p99: "< 9s over all runs" }',
    1000,
  );
  expect([exitCode, stdout]).toEqual([0, expect.stringContaining('1 SLO met, but 6 samples show no p99')]);
});

test.each([
  [REPEATED, 1001, 0, 'no regression'],
  [REPEATED, 2200, 3, 'convergence'],
  [VARIED, 2200, 3, 'convergence'],
])(
  'a comparison finds a doubling in one shape that meets the SLO: %#',
  { tags: ['slow'] },
  async (fields, oneWayMs, exitCode, text) => {
    const scenario = parseSuite(enter(fields, oneWayMs), 'hearsay.yaml').scenarios[0] as Scenario;
    const planned = await planScenario(scenario, { seed: '1', against: ['./old.mjs'], log });
    const { model } = await runAlone(planned, 'out');
    expect(model.result).toMatchObject({ exitCode, reason: expect.stringContaining(text) });
  },
);

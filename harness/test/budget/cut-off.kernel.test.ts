import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { enterProject, writeFiles } from '../../app/subjects/project.testkit.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';
import { watchHostLoad } from '../e2e/host-load.testkit.ts';
import { jsonIn, runNumbersIn } from './projects.testkit.ts';

const fixture = (name: string): string => readFileSync(new URL(`../recoveries/${name}`, import.meta.url), 'utf8');

/** In the first cluster that starts, a pause breaks the view of n1, and a step waits for it. */
const breakOnce = (root: string): string => `
import { mkdirSync } from 'node:fs';
try {
  if (process.env.NAME === 'n1') {
    mkdirSync('${root}/taken');
    process.env.BUG = 'view';
  }
} catch {}
`;

const ADAPTER = fixture('adapter.mjs').replace('convergenceMs: 2000', 'convergenceMs: 300_000');
const FILE = `system: ./adapter.mjs
cluster: netns
workload: membership
scenarios: { only: { steps: [{ pause: n1, for: 2s }, { until: converged, within: 5m }, check] } }
`;

const CANNOT_RUN = (await whySystemCannotRun('node', 'install Node.js')) !== undefined;

test.skipIf(CANNOT_RUN)(
  'a run that the time limit cuts off without a failure leaves no directory, and no gap in the numbers',
  async (context) => {
    const skipIfOverloaded = watchHostLoad(context);
    const root = enterProject({ 'hearsay.yaml': FILE, 'adapter.mjs': ADAPTER });
    writeFiles('.', { 'member.mjs': breakOnce(root) + fixture('member.mjs') });
    const flags = ['--seed', 'a', '--runs', '2', '--time-limit', '40s'];
    const { stdout, stderr } = await callCli('test', ...flags, '--json', '--out', 'out');
    const [scenario] = JSON.parse(stdout).scenarios;
    const { runs } = jsonIn('out/only/summary.json');
    // On an overloaded host the runs take turns, and the first uses up the time.
    skipIfOverloaded(runs.length === 0);
    expect([runs.length, scenario.cutOffRuns], stderr).toEqual([1, 1]);
    expect(stderr).toMatch(/--seed a\n/);
    expect(runNumbersIn('out/only')).toEqual([1]);
    expect(jsonIn('out/only/run-1/verdict.json')).toMatchObject({ seed: runs[0].seed, runDir: 'out/only/run-1' });
    expect((await callCli('check', 'out/only', '--system', './adapter.mjs')).code).toBe(scenario.exitCode);
  },
);

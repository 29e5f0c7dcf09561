import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { execaNode } from 'execa';
import { afterAll, expect, test, vi } from 'vitest';
import { programPath } from '../../host/program-path.ts';
import { callCli } from '../call-cli.testkit.ts';
import { WITHOUT_CHARTS } from '../without-charts.testkit.ts';
import { lastLine } from '../wording.testkit.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-gate-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

const SMALL = ['nemesis', '--cluster', 'sim', '--members', '4', '--time', '2s'];
const SWIM = [...SMALL, '--protocol', 'swim'];
const hearsay = (...args: string[]) =>
  execaNode(programPath('cli.js'), args, { nodeOptions: WITHOUT_CHARTS, reject: false, cwd: root });
const summaryIn = (dir: string) => JSON.parse(readFileSync(join(dir, 'summary.json'), 'utf8'));

/**
 * Returns the history of each finished run, by its directory. A header has the start time, so a repeated run differs.
 */
function finishedRuns(out: string): Record<string, string> {
  const files = existsSync(out) ? readdirSync(out, { recursive: true, encoding: 'utf8' }) : [];
  const runs = files.filter((file) => file.endsWith('finished.txt')).map(dirname);
  return Object.fromEntries(runs.map((run) => [run, readFileSync(join(out, run, 'history.jsonl'), 'utf8')]));
}

/** Starts the command, and kills it once three runs have finished. Meanwhile it is paused, and `meanwhile` runs. */
async function killHalfway(args: readonly string[], out: string, meanwhile?: () => Promise<void>) {
  const child = spawn(process.execPath, [...WITHOUT_CHARTS, programPath('cli.js'), ...args], {
    cwd: root,
    stdio: 'ignore',
  });
  const exited = once(child, 'exit');
  try {
    await vi.waitUntil(() => Object.keys(finishedRuns(out)).length >= 3, { timeout: 60_000, interval: 5 });
    child.kill('SIGSTOP');
    await meanwhile?.();
  } finally {
    child.kill('SIGKILL');
  }
  expect(await exited).toEqual([null, 'SIGKILL']);
  return finishedRuns(out);
}

test('both sides get the same seeds and fault times, and compare repeats the result', async () => {
  const out = join(root, 'slower');
  const flags = [
    '--cluster',
    'sim',
    '--protocol',
    'swim',
    '--members',
    '4',
    '--kill',
    'one',
    '--seed',
    'a',
    '--runs',
    '7',
  ];
  const sides = ['--set', 'swim.probeIntervalMs=1200', '--against', 'probeIntervalMs=400'];
  const { code, stdout } = await callCli('nemesis', ...flags, ...sides, '--out', out);
  expect(code).toBe(3);
  const [before, after] = ['before', 'after'].map((side) => {
    const { seed, shift, closing } = JSON.parse(readFileSync(join(out, side, 'run-5/plan.json'), 'utf8'));
    return [seed, shift, closing.healAtMs, summaryIn(join(out, side)).pairing.id];
  });
  expect(before).toEqual(after);
  const compared = await callCli('compare', join(out, 'before'), join(out, 'after'), '--gate');
  expect(lastLine(compared.stdout)).toBe(lastLine(stdout));
  expect((await callCli('check', out)).stderr).toContain(`pass one side, such as ${join(out, 'after')}`);
});

test('the recoveries of a saved plan are compared, as in a scenario', async () => {
  const [file, out] = [join(root, 'repeated.yaml'), join(root, 'repeated')];
  const steps = [{ repeat: 3, steps: [{ partition: 'n1', for: '1s' }, 'check'] }];
  writeFileSync(file, JSON.stringify({ protocol: 'swim', cluster: 'sim', members: 3, scenarios: { cut: { steps } } }));
  const first = await callCli('test', '--file', file, '--runs', '1', '--seed', 'a', '--out', out);
  expect(first.code, first.stderr).toBe(0);
  const flags = ['--plan', join(out, 'cut/run-1/plan.json'), '--cluster', 'sim', '--runs', '2', '--max-runs', '2'];
  const { stderr } = await callCli('nemesis', ...flags, '--against', 'probeIntervalMs=100', '--out', `${out}-gate`);
  expect(existsSync(`${out}-gate`), stderr).toBe(true);
  const { rows } = JSON.parse(readFileSync(join(`${out}-gate`, 'comparison/decision.json'), 'utf8')).comparison;
  expect(rows).toContainEqual(expect.objectContaining({ figure: expect.objectContaining({ isOfRecoveries: true }) }));
});

test('a killed gate loses no finished run, and reuses none of a side whose build changed', {
  tags: ['slow'],
}, async () => {
  const [out, old, next] = ['killed', 'old.mjs', 'next.mjs'].map((name) => join(root, name)) as [
    string,
    string,
    string,
  ];
  const source = readFileSync('examples/my-protocol.mjs', 'utf8');
  for (const file of [old, next]) writeFileSync(file, source);
  const args = [...SMALL, '--protocol', next, '--against', old, '--runs', '7', '--out', out];
  const kept = await killHalfway(args, out, async () => {
    expect((await hearsay(...args)).stderr).toContain('another command is using the output directory');
  });
  const resumed = await hearsay(...args);
  expect(resumed.stderr).toContain(`reusing ${Object.keys(kept).length} finished runs`);
  expect(resumed.exitCode).toBe(0);
  const all = finishedRuns(out);
  expect(all).toMatchObject(kept);
  expect(Object.keys(all).filter((run) => existsSync(join(out, run, 'report.html')))).toHaveLength(14);

  const other = await hearsay(...args, '--loss', '1%');
  expect([other.exitCode, other.stderr]).toEqual([64, expect.stringContaining('has another experiment')]);
  writeFileSync(next, `${source}\nexport const changed = true;\n`);
  expect((await hearsay(...args)).exitCode).toBe(0);
  const reused = Object.entries(finishedRuns(out)).filter(([run, history]) => all[run] === history);
  expect(reused.map(([run]) => dirname(run))).toEqual(Array(7).fill('before'));
});

test('a killed series resumes to the result of one that was not, and is then closed', async () => {
  const [killed, whole] = [join(root, 'series'), join(root, 'whole')];
  const args = [...SWIM, '--runs', '10', '--seed', 'a', '--out'];
  const kept = await killHalfway([...args, killed], killed);
  for (const out of [killed, whole]) expect((await hearsay(...args, out)).exitCode).toBe(0);
  expect(finishedRuns(killed)).toMatchObject(kept);
  expect(summaryIn(killed)).toEqual(summaryIn(whole));
  expect((await callCli(...args, killed)).stderr).toContain('not empty');
});

test.each([
  [['--max-runs', '20'], 'no effect without a comparison'],
  [['--parallel', '2'], 'no effect on a single run'],
  [['--against', 'probeIntervalMs=400', '--max-runs', '5'], 'below --runs'],
  [['--against', 'probeIntervalMs=400', '--baseline', 'old'], 'cannot be combined'],
  [['--against', 'probeIntervalMs=400', '--set', 'swim.probeIntervalMs=300,500'], 'cannot be combined'],
])('refuses %j', async (flags, text) => {
  const out = join(root, 'refused');
  const { code, stderr } = await callCli(...SWIM, ...flags, '--out', out);
  expect([code, stderr, existsSync(out)]).toEqual([64, expect.stringContaining(text), false]);
});

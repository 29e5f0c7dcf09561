// @module-tag slow
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it, vi } from 'vitest';
import { callCli } from '../../../harness/cli/call-cli.testkit.ts';
import { errorLine, maskPaths } from '../../../harness/cli/wording.testkit.ts';
import { readScenarios } from '../benchmark/corpus.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-benchmark-'));
afterAll(() => rmSync(root, { recursive: true }));

/** A custom system and scenario that need nothing installed. */
const system = join(root, 'swim.json');
writeFileSync(system, JSON.stringify({ title: 'SWIM', protocol: 'swim', tuned: { probeIntervalMs: 900 } }));
const scenario = join(root, 'short-death.json');
const [crashScenario] = await readScenarios(['death']);
writeFileSync(scenario, JSON.stringify({ ...crashScenario, question: 'One of six dies?', seconds: 62 }));

const out = join(root, 'out');
const call = (...more: readonly string[]) =>
  callCli('benchmark', '--system', system, '--cases', scenario, '--out', out, ...more);

it('reports incomplete results if a run failed', async () => {
  const wrong = join(root, 'wrong.json');
  writeFileSync(wrong, JSON.stringify({ title: 'SWIM', protocol: 'swim', tuned: { probeIntervalMs: 10 } }));
  const { code, stdout, stderr } = await callCli(
    'benchmark',
    '--system',
    wrong,
    '--cases',
    scenario,
    '--out',
    join(root, 'wrong'),
    '--runs',
    '1',
  );
  expect(code).toBe(2);
  expect(stderr.split('\n').filter((line) => line.includes('probeIntervalMs'))).toMatchInlineSnapshot(`
    [
      "discarded a run that failed: the settings of swim are inconsistent: probeTimeoutMs (500) must be below probeIntervalMs (10), so that indirect probes have time; about half of it is typical; change --set or --members",
    ]
  `);
  expect(stdout).toMatch(/No run of SWIM \(simulated\), tuned: .*probeIntervalMs/s);
});

it('does not count a run in which a fault had no effect', async () => {
  const idle = join(root, 'idle.json');
  const links = [{ from: ['n1'], to: ['n2'] }];
  const faults = [{ type: 'loss', id: 'loss-1', links, probability: 1e-9, atMs: 1000, untilMs: 60_000 }];
  writeFileSync(idle, JSON.stringify({ ...crashScenario, faults }));
  const { code, stdout } = await callCli(
    'benchmark',
    '--system',
    system,
    '--cases',
    `${scenario},${idle}`,
    '--default-only',
    '--out',
    join(root, 'idle'),
    '--runs',
    '1',
  );
  expect(code).toBe(2);
  expect(stdout).toMatch(/SWIM \(simulated\): .*loss/);
});

it('starts no run after the time budget, even in the first round', async () => {
  let hours = 0;
  const now = vi.spyOn(performance, 'now').mockImplementation(() => 2 * 3.6e6 * hours++);
  const { code, stdout } = await callCli(
    'benchmark',
    '--system',
    system,
    '--cases',
    scenario,
    '--out',
    join(root, 'late'),
    '--for',
    '1h',
  ).finally(() => now.mockRestore());
  expect(code).toBe(2);
  expect(maskPaths(stdout)).toMatchInlineSnapshot(`
    "no run finished
    incomplete: 0 of 20 runs; exit code 2"
  `);
});

it('resumes with the missing runs and reports all runs', async () => {
  const first = await call('--runs', '1');
  expect(first.code, first.stderr).toBe(0);
  expect(first.stdout).toMatch(/( {2}SWIM \(simulated\)(, tuned)? +[\d.]+ s +[\d.]+ s +0\n){2}/);
  const summary = readFileSync(join(out, 'swim/default/short-death/run-1/summary.json'), 'utf8');
  // Simulates a kill while a run was being written.
  rmSync(join(out, 'swim/tuned/short-death/run-1/summary.json'));
  const second = await call('--runs', '2');
  expect(second.stderr.split('\n').slice(0, 2)).toMatchInlineSnapshot(`
    [
      "1 system, 1 case, 2 runs of each",
      "reusing 1 finished run",
    ]
  `);
  expect(readFileSync(join(out, 'swim/default/short-death/run-1/summary.json'), 'utf8')).toBe(summary);
  const rows = readFileSync(join(out, 'benchmark.csv'), 'utf8').trim().split('\n');
  expect(rows).toHaveLength(5);
  const page = readFileSync(join(out, 'benchmark.html'), 'utf8');
  const links = [...page.matchAll(/href="\.\/(swim[^"]+)"/g)].map(([, path = '']) => join(out, path));
  expect(links.length).toBeGreaterThan(0);
  expect(links.filter((path) => !existsSync(path))).toEqual([]);
});

it('resumes with the built-in case as it was when the benchmark began', async () => {
  const older = join(root, 'older');
  const faults = [{ type: 'kill', id: 'kill-1', targets: ['n2'], restart: 'with-state', atMs: 1000, untilMs: 20_000 }];
  const stored = { question: 'As before?', members: 3, seconds: 20, shows: ['all'], faults };
  mkdirSync(join(older, 'scenarios'), { recursive: true });
  writeFileSync(join(older, 'scenarios', '01-death.json'), `${JSON.stringify(stored, null, 2)}\n`);
  const flags = ['--system', system, '--cases', 'death', '--runs', '1', '--default-only', '--out', older];
  const { code, stdout, stderr } = await callCli('benchmark', ...flags);
  expect(code, stderr).toBe(0);
  expect(stderr).toContain('death: resuming with');
  expect(stdout).toContain('As before?');
});

it('shows invalid runs beside the numbers, in every format', async () => {
  const [textbook, permanent, dir] = [join(root, 'textbook.json'), join(root, 'permanent.json'), join(root, 'invalid')];
  writeFileSync(textbook, JSON.stringify({ title: 'T', protocol: 'textbook/cassandra' }));
  const faults = [{ type: 'kill', id: 'kill-1', targets: ['n2'], restart: 'never', atMs: 20_000, untilMs: 200_000 }];
  writeFileSync(permanent, JSON.stringify({ question: 'Gone?', members: 6, seconds: 200, shows: ['all'], faults }));
  const flags = ['--system', `${textbook},${system}`, '--cases', permanent, '--runs', '1', '--default-only'];
  const { stdout, stderr } = await callCli('benchmark', ...flags, '--out', dir);
  expect(stdout, stderr).toContain('2 of 2 runs, 1 invalid;');
  const files = ['benchmark.md', 'benchmark.html'].map((file) => readFileSync(join(dir, file), 'utf8'));
  for (const text of [stdout, ...files]) {
    expect(text).toMatch(/SWIM \(simulated\).*0 of 1.*\s*T \(simulated\).*1 of 1|0 of 1 \|\n\| T .*1 of 1/);
    expect(text).toContain('Invalid: T (simulated) violated');
  }
});

it('neither resumes nor overwrites runs that have no digest', async () => {
  const dir = join(root, 'without-digest');
  const flags = ['--system', system, '--cases', scenario, '--default-only', '--out', dir];
  await callCli('benchmark', ...flags, '--runs', '1');
  const run = join(dir, 'swim/default/short-death/run-1');
  const summary = readFileSync(join(run, 'summary.json'), 'utf8');
  rmSync(join(run, 'finished.txt'));
  const { code, stderr } = await callCli('benchmark', ...flags, '--runs', '2');
  expect([code, stderr]).toEqual([64, expect.stringContaining('another build')]);
  expect(readFileSync(join(run, 'summary.json'), 'utf8')).toBe(summary);
});

it('refuses a case that applies to none of the systems', async () => {
  const { code, stderr } = await callCli(
    'benchmark',
    '--system',
    system,
    '--cases',
    'leader-death',
    '--out',
    join(root, 'none'),
  );
  expect([code, existsSync(join(root, 'none'))]).toEqual([64, false]);
  expect(stderr).toContain('the faults target a leader');
});

it('merges results from two machines', async () => {
  const merged = join(root, 'whole');
  const { code, stderr } = await callCli('merge', out, out, '--out', merged);
  expect([code, stderr]).toEqual([0, 'merged 8 runs\n']);
  expect(readdirSync(join(merged, 'swim/default/short-death')).sort()).toEqual(['run-1', 'run-2', 'run-3', 'run-4']);
});

it.each([
  [['--system', 'serv'], ['serf?']],
  [['--cases', 'deth'], ['death?']],
  [['--baseline-binary', 'redis-server'], ['--baseline-binary']],
])('rejects %j', async (flags, message) => {
  const { code, stderr } = await callCli('benchmark', ...flags);
  expect([code, stderr.split('\n').length]).toEqual([64, 2]);
  for (const name of message) expect(stderr).toContain(name);
  expect(errorLine(stderr)).toMatchSnapshot();
});

// @module-tag slow
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, expect, test } from 'vitest';
import { protocolSubject } from '../../app/subjects/protocols.ts';
import { hasProgram } from '../../clusters/requirements.ts';
import { concurrencyOf } from '../../gates/runner/arm.ts';
import { callCli } from '../call-cli.testkit.ts';
import { errorLine } from '../wording.testkit.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-values-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

const CALL = ['nemesis', '--cluster', 'sim', '--protocol', 'swim', '--kill', '--time', '20s', '--seed', 's'];

test('runs each value with the same seeds, and a longer suspicion timeout delays detection', async () => {
  const out = join(root, 'out');
  const set = ['--set', 'swim.suspicionMultiplier=2,6', '--runs', '2', '--json'];
  const { code, stdout, stderr } = await callCli(...CALL, ...set, '--out', out);
  expect(code, stderr).toBe(0);
  const { setting, values } = JSON.parse(stdout);
  expect(setting).toBe('swim.suspicionMultiplier');
  const [short, long] = values;
  expect([short.value, long.value]).toEqual(['2', '6']);
  for (const index of [0, 1]) {
    expect(short.runs[index].seed).toBe(long.runs[index].seed);
    expect(short.runs[index].figures['detection_ms.p50']).toBeLessThan(long.runs[index].figures['detection_ms.p50']);
  }
  const csv = readFileSync(join(out, 'runs.csv'), 'utf8').trim().split('\n');
  expect(csv.map((line) => line.split(',').slice(0, 3).join())).toEqual([
    'swim.suspicionMultiplier,seed,verdict',
    '2,s-1,valid',
    '2,s-2,valid',
    '6,s-1,valid',
    '6,s-2,valid',
  ]);
  expect(readFileSync(join(out, 'report.html'), 'utf8').match(/(?<=<h3>).*?(?=<\/h3>)/g)).toMatchInlineSnapshot(`
    [
      "Failure detection p50",
      "Failure detection max",
      "Rejoin max",
      "Convergence max",
      "Bootstrap",
      "Bandwidth",
      "Bandwidth, peak second",
      "Message rate",
    ]
  `);
});

test('holds each value to the SLOs, and stores runs that give the same result when checked again', async () => {
  const [out, slo] = [join(root, 'slos'), join(root, 'slo.yaml')];
  writeFileSync(slo, 'detection_ms.p50: "< 3000"\n');
  const set = ['--set', 'swim.suspicionMultiplier=2,6', '--runs', '3', '--slo', slo];
  const { code, stdout, stderr } = await callCli(...CALL, ...set, '--out', out);
  expect(code, stderr).toBe(3);
  expect(stdout.match(/^.*SLO missed: \S+/gm)).toEqual(['swim.suspicionMultiplier=6: SLO missed: detection_ms.p50']);
  expect(readFileSync(join(out, 'report.html'), 'utf8')).toContain('6: SLO missed');
  for (const [value, exitCode] of [
    [2, 0],
    [6, 3],
  ]) {
    const dir = join(out, `suspicionMultiplier-${value}`);
    const { runs, slos, totals } = JSON.parse(readFileSync(join(dir, 'summary.json'), 'utf8'));
    const checked = await callCli('check', dir, '--json');
    expect([checked.code, runs.length]).toEqual([exitCode, 3]);
    expect(JSON.parse(checked.stdout)).toEqual(expect.objectContaining({ runs, slos, totals }));
  }
  const run = join(out, 'suspicionMultiplier-6', 'run-1');
  expect((await callCli('check', run, '--write')).code).toBe(3);
  expect(existsSync(join(run, 'report.html'))).toBe(true);
});

test('rejects an out-of-range value before the first run and writes nothing', async () => {
  const out = join(root, 'never');
  const { code, stderr } = await callCli(...CALL, '--set', 'swim.suspicionMultiplier=2,1000000', '--out', out);
  expect([code, stderr.trim().split('\n').length, existsSync(out)]).toEqual([64, 1, false]);
  expect(stderr).toContain('1000000');
});

const inRepository = (path: string): string => fileURLToPath(new URL(`../../../${path}`, import.meta.url));

/** Runs a sweep in a child process, with a library that needs no download. */
function sweepLibrary(flags: readonly string[]) {
  const library = ['--protocol', inRepository('examples/libraries/heartbeats.mjs')];
  const sweep = ['--set', 'heartbeats.intervalMs=100,200', '--runs', '1', '--time', '3s', '--seed', 's', '--json'];
  const argv = [inRepository('dist/cli.js'), 'nemesis', ...library, ...sweep, ...flags];
  return execa(process.execPath, argv, { cwd: root, reject: false });
}

test.runIf(hasProgram(process.env, 'go')).each([[[]], [['--cluster', 'auto']]])(
  'a sweep of a library runs in the simulator with the flags %j',
  async (flags) => {
    const { exitCode, stdout, stderr } = await sweepLibrary(flags);
    expect(exitCode, stderr).toBe(0);
    expect(stderr).toContain('on sim; heartbeats');
    expect(JSON.parse(stdout).values).toMatchObject([
      { runs: [{ verdict: 'valid' }] },
      { runs: [{ verdict: 'valid' }] },
    ]);
  },
);

test('rejects a sweep of a library on a real cluster', async () => {
  const { exitCode, stderr } = await sweepLibrary(['--cluster', 'local']);
  expect(exitCode, stderr).toBe(64);
  expect(errorLine(stderr)).toMatchInlineSnapshot(
    `"hearsay: heartbeats runs only in the simulator (given: --cluster local); use --cluster sim"`,
  );
});

test('rejects a sweep of an attached cluster without contacting it', async () => {
  const target = ['--system', 'redis', '--attach', 'shop', '--docker-host', `unix://${join(root, 'no.sock')}`];
  const { code, stderr } = await callCli('nemesis', ...target, '--set', 'redis.nodeTimeoutMs=1000,2000');
  expect(code).toBe(64);
  expect(errorLine(stderr)).toMatchInlineSnapshot(
    `"hearsay: a --set with several values cannot be combined with this flag (given: --attach); leave it out, or give one value"`,
  );
});

test('runs with fixed ports do not overlap', () => {
  expect(concurrencyOf({ cluster: 'local', subject: protocolSubject() }, 2)).toBe(2);
  expect(concurrencyOf({ cluster: 'local', subject: protocolSubject(), basePort: 20_000 }, 2)).toBe(1);
});

test('prints a failing value with a seed and the violated property', async () => {
  const run = ['nemesis', '--cluster', 'sim', '--protocol', 'textbook/swim', '--partition', '--seed', '1'];
  const set = ['--set', 'textbook/swim.probeIntervalMs=200,300', '--runs', '1'];
  const { code, stdout } = await callCli(...run, ...set, '--out', join(root, 'failing'));
  expect(code).toBe(1);
  expect(stdout).toContain('textbook/swim.probeIntervalMs=200, seed 1-1: invalid: convergence: ');
});

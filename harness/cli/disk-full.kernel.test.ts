/**
 * Runs commands on a small tmpfs, in a private mount namespace. The disk is full from the start or fills up during the
 * command.
 */
// @module-tag slow
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, describe, expect, test } from 'vitest';
import { hasProgram } from '../clusters/requirements.ts';
import { callCli } from './call-cli.testkit.ts';

const inRepository = (path: string): string => fileURLToPath(new URL(`../../${path}`, import.meta.url));
const root = mkdtempSync(join(tmpdir(), 'hearsay-full-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

const UNSHARE = ['--mount', ...(process.getuid?.() === 0 ? [] : ['--map-root-user'])];
const canMount = spawnSync('unshare', [...UNSHARE, 'mount', '-t', 'tmpfs', 'probe', root]).status === 0;

const HELPERS = `
hearsay() { "$NODE" "$CLI" "$@"; }
fill() { cat /dev/zero >disk/filler 2>/dev/null; }
await() { for _ in $(seq 2400); do eval "$1" 2>/dev/null && return; sleep 0.05; done; echo "timeout: $1" >&2; }`;

/**
 * Runs a shell script with a tmpfs mounted at `./disk`. The returned `left` is the path of a copy of its final
 * contents.
 */
async function onDisk(size: string, script: string) {
  const cwd = mkdtempSync(join(root, 'case-'));
  mkdirSync(join(cwd, 'disk'));
  const fullScript = `${HELPERS}
    mount -t tmpfs -o size=${size} small disk || exit
    ${script}
    code=$?; rm -f disk/filler; cp -r disk left; exit $code`;
  const env = { NODE: process.execPath, CLI: inRepository('dist/cli.js') };
  const { exitCode, stderr } = await execa('unshare', [...UNSHARE, 'sh', '-c', fullScript], {
    cwd,
    env,
    reject: false,
  });
  return { exitCode, stderr, left: join(cwd, 'left') };
}

/** Runs the script, asserts a one-line disk-full error, and returns the path of a copy of what remains on the disk. */
async function leftOnFullDisk(size: string, script: string): Promise<string> {
  const { exitCode, stderr, left } = await onDisk(size, script);
  const errors = stderr.split('\n').filter((line) => /^hearsay: |^\s+at /.test(line));
  expect(errors, stderr).toEqual([expect.stringMatching(/^hearsay: .* \(ENOSPC\); /)]);
  expect(exitCode, stderr).toBe(74);
  return left;
}

const SIM = 'hearsay nemesis --cluster sim --protocol swim --kill --time 10s --seed 1';
const LOCAL = 'hearsay nemesis --protocol swim --members 3 --time 60s --seed 1';

describe.runIf(canMount)('on a full disk', () => {
  test.each([
    ['a run', `fill; ${SIM} --out disk/out`],
    ['a plan', 'hearsay nemesis --plan-only --out disk/out'],
    ['a sweep', `${SIM} --set swim.suspicionMultiplier=2,3 --runs 1 --out disk/out`],
    ['a search', 'fill; hearsay explore --protocol textbook/swim --seed 1 --parallel 1 --out disk/out'],
    ['capacity', 'hearsay capacity --protocol swim --members 5 --runs 1 --time 5s --out disk/out'],
    ['a comparison', `${SIM} --runs 2 --out runs 2>&1; hearsay compare runs runs --out disk/out`],
    ['a new protocol', 'fill; (cd disk && hearsay new protocol mine)'],
    ['real members', `${LOCAL} --out disk/out`],
  ])('leaves no files for %s', async (_, script) => {
    const left = await leftOnFullDisk('8k', script);
    expect(readdirSync(left).filter((name) => name !== 'node-compile-cache')).toEqual([]);
  });

  test.runIf(hasProgram(process.env, 'go'))("a module that Go's linker has truncated is not run", async () => {
    const script = `TMPDIR=$PWD/disk hearsay explore --program ${inRepository('examples/nodes/broadcast-go')} --runs 1`;
    expect(readdirSync(await leftOnFullDisk('2m', script)).filter((name) => name !== 'node-compile-cache')).toEqual([]);
  });

  test('a truncated history has no verdict, and never counts as valid', async () => {
    const out = join(await leftOnFullDisk('24k', `${SIM} --out disk/out`), 'out');
    expect(readdirSync(out)).toEqual(['history.jsonl', 'plan.json']);
    expect((await callCli('check', out)).code).toBe(64);
    expect((await callCli('check', out, '--partial')).code).toBe(2);
  });

  test('a report is written completely or not at all, and can be written later', async () => {
    const out = join(await leftOnFullDisk('300k', `${SIM} --out disk/out`), 'out');
    expect(readdirSync(out)).toEqual(['history.jsonl', 'plan.json']);
    expect((await callCli('check', '--write', out)).code).toBe(0);
  });

  test('the summary and the events of several runs cover the same finished runs', async () => {
    const script = `${SIM} --runs 100 --out disk/out & await 'test -f disk/out/summary.json'; fill; wait $!`;
    const out = join(await leftOnFullDisk('64m', script), 'out');
    const { runs } = JSON.parse(readFileSync(join(out, 'summary.json'), 'utf8')) as { runs: { seed: string }[] };
    const events = readFileSync(join(out, 'events.csv'), 'utf8').trim().split('\n').slice(1);
    expect([...new Set(events.map((line) => line.split(',')[1]))]).toEqual(runs.map(({ seed }) => seed));
  });

  test('a run of real members ends without a verdict', async () => {
    const script = `${LOCAL} --out disk/out & await 'grep -q observe disk/out/history.jsonl'; fill; wait $!`;
    const out = join(await leftOnFullDisk('16m', script), 'out');
    expect(existsSync(join(out, 'verdict.json'))).toBe(false);
    expect((await callCli('check', out)).stderr).toContain('is truncated');
  });

  test('members are not blamed for a full temporary directory', async () => {
    const replay = `${LOCAL} --plan-only >plan.json; TMPDIR=$PWD/disk hearsay replay plan.json`;
    const left = await leftOnFullDisk('16m', `{ ${replay}; } & await 'ls disk/hearsay-*/state/*'; fill; wait $!`);
    expect(readdirSync(left).filter((name) => name.startsWith('hearsay-'))).toEqual([]);
  });

  test('a benchmark stops without blaming the system, and resumes later', async () => {
    const call = 'hearsay benchmark --system ./swim.json --cases death --default-only --runs 3 --out disk/out';
    const { exitCode, stderr, left } = await onDisk(
      '700k',
      `echo '{"title": "SWIM", "protocol": "swim"}' >swim.json
      ${call}; echo "first: $? $(find disk -name why-missing.txt)." >&2
      mount -o remount,size=16m disk && ${call}`,
    );
    expect(stderr).toContain('first: 74 .');
    expect(stderr).not.toContain('a run that failed');
    expect(exitCode, stderr).toBe(0);
    expect(
      readFileSync(join(left, 'out', 'benchmark.csv'), 'utf8')
        .trim()
        .split('\n'),
    ).toHaveLength(4);
  });

  test('truncated output on stdout is an error', async () => {
    await leftOnFullDisk('8k', 'hearsay nemesis --plan-only >disk/plan.json');
  });

  test('the library rejects with the same message', async () => {
    const program = `import { run } from "${inRepository('dist/index.js')}";
      await run({ cluster: "sim", protocol: "swim", out: "disk/out" }).catch((error) => console.error(error.message));`;
    const { stderr } = await onDisk('24k', `"$NODE" --input-type=module --eval '${program}'`);
    expect(stderr).toMatch(/^cannot write disk\/out\/history.jsonl: the disk is full \(ENOSPC\); .*$/);
  });
});

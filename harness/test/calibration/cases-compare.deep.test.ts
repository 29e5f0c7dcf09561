/** `hearsay compare` as a gate: what it must fail, refuse, and not compare silently. */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { callCli, callCliWithEnv } from '../../cli/call-cli.testkit.ts';
import { errorLine, lastLine } from '../../cli/wording.testkit.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-cases-compare-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

const TIMEOUT_MS = 180_000;
const PROTOCOL = fileURLToPath(new URL('./exact-broadcast.mjs', import.meta.url));
const BROADCAST = ['--cluster', 'sim', '--members', '5', '--seed', 'x', '--protocol', PROTOCOL];

async function runs(name: string, ...flags: string[]): Promise<string> {
  await callCli('nemesis', ...flags, '--out', join(root, name));
  return join(root, name);
}

let flawless = '';
beforeAll(async () => {
  flawless = await runs('flawless', ...BROADCAST, '--runs', '10');
}, TIMEOUT_MS);

const unwrapped = (text: string): string => text.replaceAll('\n  ', ' ');

test('runs in which no crash could be detected are left out, and do not hide a regression', {
  timeout: TIMEOUT_MS,
}, async () => {
  const flags = '--cluster sim --protocol swim --kill --partition --loss 0.1 --runs 10 --seed b'.split(' ');
  const before = await runs('swim', ...flags);
  const after = await runs('slow-swim', ...flags, '--set', 'swim.suspicionMultiplier=8');
  const { code, stdout } = await callCli('compare', before, after, '--gate');
  expect(stdout).toMatch(/✗ failure detection p50 .* 8\n/);
  expect(unwrapped(stdout)).toMatch(/detection_ms\.p50.*: 2 runs before and 2 after left out, not due/);
  expect(code).toBe(3);
});

test('a slower tail is a regression although the median is the same', { timeout: TIMEOUT_MS }, async () => {
  const late = await runs('late', ...BROADCAST, '--runs', '10', '--set', 'exact-broadcast.lateEvery=4');
  const { code, stdout } = await callCli('compare', flawless, late, '--gate', '--verbose');
  expect(stdout).toMatch(/✗ dissemination p95 +201 ms ±0 % +10\.2 s ±0 % +\+4,97\d % +\[.+\] +<0\.001 +10\n/);
  expect(stdout).toMatch(/= dissemination p50 /);
  expect(stdout.split('\n').filter((line) => line.length > 100 && !line.startsWith('failed: '))).toEqual([]);
  expect(code).toBe(3);
});

test('sides whose load or faults differ are refused', { timeout: TIMEOUT_MS }, async () => {
  const slow = await runs('slow', ...BROADCAST, '--runs', '2', '--rate', '1/s');
  const gate = await callCli('compare', flawless, slow, '--gate');
  expect([gate.code, gate.stdout]).toEqual([2, expect.stringContaining('load: broadcast 5/s → broadcast 1/s')]);
  const refusal = async (name: string, before: string, after: string): Promise<string> => {
    const baseline = await runs(name, ...BROADCAST, '--runs', '2', ...before.split(' '));
    const { code, stderr } = await callCli('nemesis', '--baseline', baseline, ...BROADCAST, ...after.split(' '));
    expect(code).toBe(64);
    return errorLine(stderr);
  };
  expect(await refusal('short', '--partition --fault-for 4s', '--partition')).toContain(
    'partition: halves for 4 s at 4 s → halves for 10 s at 4 s',
  );
  expect(await refusal('ring', '--partition ring', '--partition')).toContain('partition: ring for');
  expect(await refusal('one', '--pause 1', '--pause 2')).toMatch(/pause: on 1 member .* → on 2 members/);
});

test('sides that differ only in their seeds are compared, whatever the faults', { timeout: TIMEOUT_MS }, async () => {
  const flags =
    '--cluster sim --protocol swim --time 10s --runs 1 --churn 30/min --partition random --clock-skew 1s --pause'.split(
      ' ',
    );
  const [a, b] = [await runs('a', ...flags, '--seed', 'a'), await runs('b', ...flags, '--seed', 'b')];
  expect(lastLine((await callCli('compare', a, b)).stdout)).toMatch(/^unknown: too few runs/);
});

test('the values of an older summary are computed again, or named as not comparable', {
  timeout: TIMEOUT_MS,
}, async () => {
  const old = join(root, 'old');
  cpSync(flawless, old, { recursive: true });
  const file = join(old, 'summary.json');
  const { definitions: _, conditions: __, ...summary } = JSON.parse(readFileSync(file, 'utf8'));
  for (const run of summary.runs) run.figures = { broken: 0, 'broadcast_all_ms.p50': 1 };
  writeFileSync(file, JSON.stringify(summary));
  const again = await callCliWithEnv({ HEARSAY_PROTOCOLS: PROTOCOL }, 'compare', old, flawless, '--gate');
  expect([again.code, again.stderr]).toEqual([0, expect.stringContaining('computing its metrics again')]);
  expect(readFileSync(file, 'utf8')).toBe(JSON.stringify(summary));
  rmSync(join(old, 'run-03'), { recursive: true });
  const { code, stdout } = await callCli('compare', old, flawless, '--gate');
  expect([code, unwrapped(stdout)]).toEqual([2, expect.stringMatching(/\nnot comparable: .*broadcast_all_ms\.p50/)]);
});

import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { callCli } from '../../../harness/cli/call-cli.testkit.ts';
import { errorLine, firstLine } from '../../../harness/cli/wording.testkit.ts';
import { flagsFor } from '../tune/forecast.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-tune-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

const FASTER = [
  '--protocol',
  'swim',
  '--members',
  '4',
  '--time',
  '12s',
  '--seed',
  'a',
  '--try',
  'swim.probeIntervalMs=100',
];

test('reports the benefit and cost of a setting that detects crashes sooner', async () => {
  const { code, stdout, stderr } = await callCli('tune', ...FASTER, '--kill', 'n1', '--max-runs', '5');
  expect(code).toBe(0);
  expect(stderr.split('\n').find((line) => line.includes('100 ms'))).toMatchInlineSnapshot(
    `"testing probe interval 100 ms"`,
  );
  expect(firstLine(stdout)).toBe('probe interval 100 ms instead of 200 ms: improvement');
  expect(stdout).toMatch(/✓ failure detection max .* -\d/);
  expect(stdout).toMatch(/✗ bandwidth .* \+\d/);
  expect(stdout).toContain('no false positives in 5 runs with 5% loss');
  expect(stdout).toMatch(/\ndone: 1 of 1 change decided; exit code 0\n$/);
  expect(stdout.split('\n').filter((line) => line.length > 100)).toEqual([]);
  expect(stdout).toContain('--set swim.probeIntervalMs=100');
  expect(stdout).toMatch(/^5 runs\b/m);
});

test('suggests a flag for each budget that more runs would exceed', () => {
  const limits = { rounds: 20, budgetMs: 20 * 60_000 };
  const flags = [flagsFor(30, 95 * 60_000, limits), flagsFor(10, 95 * 60_000, limits), flagsFor(30, 60_000, limits)];
  expect(flags).toEqual(['--max-runs 30 --for 95m', '--for 95m', '--max-runs 30']);
});

test('one run per setting is undecided', async () => {
  const { code, stdout } = await callCli('tune', ...FASTER, '--kill', 'n1', '--max-runs', '1', '--json');
  const { answers, runs } = JSON.parse(stdout);
  expect([code, runs, answers[0].finding]).toEqual([2, { least: 1, most: 1 }, 'unclear']);
});

test('a usage error prints one line and writes nothing', async () => {
  const out = join(root, 'nothing');
  const errorOf = async (...flags: string[]): Promise<string> => {
    const { code, stdout, stderr } = await callCli('tune', '--out', out, ...flags);
    expect([code, stdout, existsSync(out)]).toEqual([64, '', false]);
    return stderr;
  };
  expect(errorLine(await errorOf('--kill'))).toMatchInlineSnapshot(
    `"hearsay: tune needs a system or a protocol; add --system redis, or --protocol swim"`,
  );
  expect(errorLine(await errorOf('--protocol', 'swim'))).toMatchInlineSnapshot(
    `"hearsay: tune needs a fault, to measure the benefit of a setting; add --kill or --partition"`,
  );
  expect(errorLine(await errorOf('--protocol', 'swim', '--kill', '--config', 'redis.conf'))).toMatchInlineSnapshot(
    `"hearsay: --config needs --system (given: redis.conf); add --system redis, or leave it out"`,
  );
  expect(errorLine(await errorOf('--protocol', 'swim', '--kill', '--try', 'swim.nothing=1'))).toMatchInlineSnapshot(
    `"hearsay: unknown setting in --try (given: swim.nothing); use one of swim.probeIntervalMs, swim.probeTimeoutMs, swim.indirectProbes, swim.suspicionMultiplier, swim.retransmitMultiplier, swim.piggybackEntries, swim.syncIntervalMs, swim.deadContactIntervalMs, swim.joinRetryMs, swim.signed, swim.peerMessagesPerSecond"`,
  );
  expect(errorLine(await errorOf('--protocol', 'swim', '--kill', '--try', 'swim.signed'))).toMatchInlineSnapshot(
    `"hearsay: --try must be PROTOCOL.SETTING=VALUE (given: swim.signed); for example: --try swim.probeIntervalMs=500"`,
  );
  expect(
    errorLine(await errorOf('--protocol', 'swim', '--kill', '--try', 'swim.probeIntervalMs=200')),
  ).toMatchInlineSnapshot(
    `"hearsay: --try repeats the current value (given: swim.probeIntervalMs=200); use a different value"`,
  );
});

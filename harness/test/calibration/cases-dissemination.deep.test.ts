/** What never arrived, or was never answered, fails a gate. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { flagsOf } from './calibration.testkit.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-cases-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

let runs = 0;
async function run(flags: readonly string[], slo?: string): Promise<RunVerdict> {
  const out = join(root, String(++runs));
  if (slo !== undefined) writeFileSync(`${out}.yaml`, slo);
  const sloFlags = slo === undefined ? [] : ['--slo', `${out}.yaml`];
  const { stdout, stderr } = await callCli('nemesis', ...flags, ...sloFlags, '--json', '--out', out);
  expect(stdout, stderr).not.toBe('');
  return JSON.parse(stdout);
}

const DELIVERY = 'delivery_ms.p99: "< 20s"\nbroadcast_all_ms.max: "< 20s"\n';
const losing = (loseEvery: number, ...flags: string[]) =>
  flagsOf({ protocol: 'exact-broadcast', settings: { loseEvery }, flags });
const partitioned = (protocol: string) => ['--cluster', 'sim', '--protocol', protocol, '--partition', '--seed', 'x'];
const MISSED = { verdict: 'valid', exitCode: 3, slos: [{ status: 'missed' }, { status: 'missed' }] };

it('losing half of the broadcasts misses the SLOs on delivery', async () => {
  const metrics = { broadcast_all_ms: { count: 94, never: 47 } };
  expect(await run(losing(2), DELIVERY)).toMatchObject({ ...MISSED, metrics });
});

it('losing all broadcasts misses the SLOs on delivery', async () => {
  const metrics = { delivery_ms: { count: 376, never: 376 } };
  expect(await run(losing(1), DELIVERY)).toMatchObject({ ...MISSED, metrics });
});

it('rumors that die out in a partition miss the SLOs on delivery', async () => {
  const metrics = { delivery_ms: { count: 564, never: 92 } };
  expect(await run(partitioned('rumor'), DELIVERY)).toMatchObject({ ...MISSED, metrics });
});

it.each([
  ['loses messages after a restart', { deafMs: 1500 }, 'deafMs=0', 'missed deliveries'],
  ['no longer catches up after a restart', { catchesUp: 0, delayMs: 0 }, 'catchesUp=1', 'deliveries missed while down'],
])('a build that %s fails a comparison', async (_, settings, before, title) => {
  const flags = ['--kill', 'n3', '--against', `exact-broadcast.${before}`, '--out', join(root, String(++runs))];
  const { code, stdout, stderr } = await callCli(
    'nemesis',
    ...flagsOf({ protocol: 'exact-broadcast', settings, flags }),
  );
  expect(code, stdout + stderr).toBe(3);
  expect(stdout.replaceAll(/\s+/g, ' ')).toContain(`✗ ${title} 0 of`);
});

it('operations that time out miss the SLO on their latency', async () => {
  const flags = flagsOf({ protocol: 'exact-store', settings: { downAtMs: 2000, downForMs: 15_000, waits: 1 } });
  const metrics = { operation_ms: { count: 194, never: 100 } };
  expect(await run(flags, 'operation_ms.max: "< 5s"')).toMatchObject({ exitCode: 3, metrics });
});

it('replaced writes count in the write latency', async () => {
  const { metrics } = await run(partitioned('anti-entropy'));
  expect(metrics.write_all_ms).toMatchObject({ count: 185, p50: expect.closeTo(1111, 0) });
});

it('watches a lost broadcast for as long as the limit, and its stored plan does so without the SLOs', async () => {
  const watched = await run(partitioned('rumor'), 'delivery_ms.max: "<= 45s"');
  expect(watched.exitCode).toBe(3);
  const plan = join(String(watched.runDir), 'plan.json');
  const again = await run(['--cluster', 'sim', '--plan', plan]);
  expect(again.historyHash).toBe(watched.historyHash);
});

it('does not prolong a run in which no broadcast is missing', async () => {
  const lastLine = ({ runDir }: RunVerdict) =>
    readFileSync(join(String(runDir), 'history.jsonl'), 'utf8')
      .trim()
      .split('\n')
      .at(-1);
  const [plain, gated] = [await run(losing(0)), await run(losing(0), DELIVERY)];
  expect([gated.exitCode, lastLine(gated)]).toEqual([0, lastLine(plain)]);
});

it.each([
  ['are not reported', { reportsApplies: 0 }],
  ['were all refused', { refuseEvery: 1 }],
])('leaves the propagation of writes that %s unknown', async (_, settings) => {
  const flags = flagsOf({ protocol: 'exact-replica', settings, flags: ['--time', '5s'] });
  const { metrics, slos } = await run(flags, 'write_all_ms.max: "< 2s"');
  expect([metrics.write_all_ms, slos[0]?.status]).toEqual([undefined, 'unknown']);
});

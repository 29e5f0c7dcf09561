/** The simulated network against arithmetic, and what a full uplink may and may not explain. */
// @module-tag slow
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { readMetric } from '../../../domain/model/results/measurements.ts';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { readSection } from '../../gates/suite/file/read-suite.ts';
import { collectUplink } from '../../plan/uplinks.ts';
import { flagsOf } from '../calibration/calibration.testkit.ts';
import { measureOnSim, planOf, propertyOf } from '../e2e/scenario.testkit.ts';

async function run(...flags: string[]): Promise<RunVerdict> {
  const root = mkdtempSync(join(tmpdir(), 'hearsay-network-'));
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  const { stdout, stderr } = await callCli('nemesis', ...flags, '--json', '--out', join(root, 'run'));
  expect(stdout, stderr).not.toBe('');
  return JSON.parse(stdout);
}

const direct = (settings: Record<string, number> = {}, cluster = 'sim') =>
  flagsOf({ protocol: 'exact-broadcast', settings: { delayMs: 0, ...settings } }, cluster);
const valueIn = (verdict: RunVerdict, metric: string): number => readMetric(verdict, metric)?.value ?? Number.NaN;
const NETWORK = ['--rate=1/s', '--message-size=1kB', '--rtt=120ms', '--uplink=400kbit'];
/** Four copies of the value, with about 80 bytes of frame and 42 of headers, and then half a round trip. */
const DISSEMINATION_MS = (4 * 1122 * 8) / 400 + 60;

it('takes the time of all copies on the uplink, and half a round trip', async () => {
  const verdict = await run(...direct(), ...NETWORK);
  expect(Math.abs(valueIn(verdict, 'broadcast_all_ms.p50') - DISSEMINATION_MS)).toBeLessThan(2);
  expect(valueIn(verdict, 'operation_ms.max')).toBe(0);
  expect(verdict.caveats).toBeUndefined();
  const delayed = await run(...direct(), ...NETWORK, '--delay=30ms');
  expect(Math.abs(valueIn(delayed, 'broadcast_all_ms.p50') - DISSEMINATION_MS - 30)).toBeLessThan(2);
});

it('takes no less among processes', async () => {
  const verdict = await run(...direct({}, 'local'), ...NETWORK, '--time=3s');
  expect(valueIn(verdict, 'broadcast_all_ms.p50')).toBeGreaterThan(DISSEMINATION_MS - 5);
});

it('counts no more traffic than an uplink carries', async () => {
  const verdict = await run(...direct({ fillPerSecond: 100 }), '--uplink=400kbit', '--rate=1/min', '--time=60s');
  expect(valueIn(verdict, 'bytes_per_member_second') / (50_000 / 1.042)).toBeCloseTo(1, 1);
  expect(verdict.caveats).toEqual([
    expect.stringMatching(/^the uplink of n1.* was full for most/),
    expect.stringMatching(/dropped packets/),
  ]);
});

it('caps the members of a cluster that starts formed', () => {
  const uplinks = collectUplink('1kbit at n1');
  const dropping = new Set<string>();
  measureOnSim(planOf('s', {}, { protocols: ['swim'], nodes: 40, timeMs: 3000, hasFormed: true, uplinks }), {
    record: (line) => void (line.type === 'traffic' && line.dropped.uplink && dropping.add(line.member)),
  });
  expect([...dropping]).toEqual(['n1']);
});

it('neither fails nor passes a protocol that its uplinks starve, and does not blame the host', async () => {
  const verdict = await run('--cluster=sim', '--seed=1', '--members=4', '--protocol=anti-entropy', '--uplink=2kbit');
  expect(verdict.verdict).toBe('unknown');
  expect(propertyOf(verdict.properties, 'convergence').reason).toMatch(/^the uplink of n1.* was full/);
  expect([verdict.isOverloaded, verdict.stall]).toEqual([undefined, undefined]);
});

it('still fails a duplicate delivery while uplinks are full', async () => {
  const verdict = await run(...direct({ fillPerSecond: 100, repeatEvery: 10 }), '--uplink=400kbit');
  expect(propertyOf(verdict.properties, 'delivery').verdict).toBe('invalid');
});

it.each([
  ['broadcast-once', 'invalid'],
  ['broadcast', 'valid'],
])('finds the program %s %s if a region is cut off', async (program, expected) => {
  const network = ['--regions=us,eu', '--rtt=200ms', '--uplink=1mbit', '--partition=eu', '--time=10s'];
  const verdict = await run('--cluster=sim', '--seed=1', `--program=examples/nodes/${program}.mjs`, ...network);
  expect(verdict.verdict).toBe(expected);
});

it('takes the network from hearsay.yaml, where a scenario may replace it', async () => {
  const root = mkdtempSync(join(tmpdir(), 'hearsay-network-'));
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  const network = { regions: 'us,eu', rtt: '40ms', uplink: ['10mbit', '1Mbit at 30%'] };
  const scenarios = { a: { kill: 'n1' }, b: { regions: false, uplink: '2mbit at n1,n2' } };
  const file = join(root, 'hearsay.yaml');
  writeFileSync(file, JSON.stringify({ protocol: 'swim', cluster: 'sim', runs: 2, ...network, scenarios }));
  const { code, stdout, stderr } = await callCli('test', '--file', file, '--out', join(root, 'out'));
  expect(code, stdout + stderr).toBe(0);
  expect(readSection('capacity', file).notes).toHaveLength(3);
  const conditionsOf = (name: string) =>
    JSON.parse(readFileSync(join(root, 'out', name, 'summary.json'), 'utf8')).conditions;
  expect(conditionsOf('a')).toMatchObject({ RTT: '40 ms between 2 regions', uplink: '10 Mbit/s, 1 Mbit/s at 30%' });
  expect(conditionsOf('b')).toMatchObject({ RTT: '40 ms', uplink: '2 Mbit/s at n1,n2' });
});

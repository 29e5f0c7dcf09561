/** Outages through the CLI: what a gate does with them, and that probes leave the rest of a run as it is. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { readMetric } from '../../../domain/model/results/measurements.ts';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { callCliWithEnv } from '../../cli/call-cli.testkit.ts';
import { flagsOf, protocolFile } from './calibration.testkit.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-outages-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));
let runs = 0;

async function nemesis(...flags: string[]) {
  const out = join(root, `run-${++runs}`);
  const result = await callCliWithEnv(
    { HEARSAY_PROTOCOLS: protocolFile('exact-store') },
    'nemesis',
    ...flags,
    '--out',
    out,
  );
  const read = (name: string): string => readFileSync(join(out, name), 'utf8');
  return {
    ...result,
    read,
    plan: (): Plan => JSON.parse(read('plan.json')),
    verdict: (): RunVerdict => JSON.parse(read('verdict.json')),
  };
}

function withoutProbes({ probes: _, ...plan }: Plan): string {
  const file = join(root, `plan-${++runs}.json`);
  writeFileSync(file, JSON.stringify(plan));
  return file;
}

const store = (settings: Record<string, number>): string[] => flagsOf({ protocol: 'exact-store', settings });

it.each([
  ['an outage of one shard', { shards: 3 }, '3.9-4.1 s'],
  ['an outage by waiting', { waits: 1 }, '4-4.1 s'],
])('%s misses its SLO', async (_, settings, text) => {
  const slo = join(root, 'outage.yaml');
  writeFileSync(slo, 'write_outage_ms: "< 2s"\n');
  const { code, stdout, read } = await nemesis(...store({ downForMs: 4000, ...settings }), '--slo', slo);
  expect(code).toBe(3);
  expect(stdout.replace(/\s+/g, ' ')).toContain(`write outage ${text} in which`);
  expect(read('report.html').replace(/\s+|&nbsp;/g, ' ')).toContain(`Write outage ${text} (write_outage_ms)`);
});

it.each([{ shards: 3 }, { waits: 1 }])('without probes the bounds still contain the truth: %o', async (settings) => {
  const probed = await nemesis(...store({ downForMs: 4000, ...settings }));
  const { verdict } = await nemesis('--cluster', 'sim', '--plan', withoutProbes(probed.plan()));
  const { low = Number.NaN, high = Number.NaN } = readMetric(verdict(), 'write_outage_ms') ?? {};
  expect(low).toBeLessThanOrEqual(4000);
  expect(high).toBeGreaterThan(4100);
  expect(verdict().clients?.probes).toBeUndefined();
});

it.each([
  ['a custom protocol', store({ downForMs: 4000, waits: 1 })],
  ['the suite', ['--cluster', 'sim', '--seed', 'x', '--members', '4', '--time', '6s']],
])('probes change no other line of the history of %s', async (_, flags) => {
  const probed = await nemesis(...flags, '--loss', '0.1', '--kill', 'n2');
  const plain = await nemesis('--cluster', 'sim', '--plan', withoutProbes(probed.plan()));
  const [withLines, without] = [probed, plain].map(({ read }) => read('history.jsonl').split('\n').slice(1));
  const others = withLines?.filter((line) => !line.startsWith('{"type":"probes"'));
  expect(others?.length).toBeLessThan(withLines?.length ?? 0);
  expect(others).toEqual(without);
});

it('probes a sample of a large cluster, and says so', async () => {
  const { stdout } = await nemesis('--cluster', 'sim', '--protocol', 'push', '--members', '20', '--time', '2s');
  expect(stdout.replace(/\s+/g, ' ')).toContain('16 of 20 members were probed');
});

it.each([
  [['redis', '--members', '8'], [{ channel: 'redis', keys: 4, coversShards: true, isPaced: true }]],
  [['redis', '--workload', 'membership', '--kill', 'n1'], undefined],
  [['consul', '--kill', 'n1'], [{ channel: 'consul', keys: 1, coversShards: true, isPaced: true, addsTraffic: true }]],
  [['consul'], undefined],
])('plans the probes of %j', async (flags, channels) => {
  const { plan } = await nemesis('--system', ...flags, '--plan-only');
  expect(plan().probes?.channels).toEqual(channels);
});

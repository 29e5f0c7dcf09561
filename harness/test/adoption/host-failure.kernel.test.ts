/** A failed host is silent, so the time to detect it is that of the system's timeouts. */
// @module-tag slow
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { readMetric } from '../../../domain/model/results/measurements.ts';
import { readHistoryLines } from '../../cli/command-run.testkit.ts';
import { skipLoudly, startTestEngine } from '../../clusters/docker/engine.testkit.ts';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';
import { fixture, hearsay, useNemesis } from './adoption.testkit.ts';

const nemesis = useNemesis();
const root = mkdtempSync(join(tmpdir(), 'hearsay-host-failure-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

/** Takes n2 down. Returns the log of n1, and whether its sockets reported anything before the restart. */
async function watchSockets(fault: string, cluster: string, ...flags: string[]) {
  const out = join(root, `${cluster}${fault}`);
  const system = ['--system', fixture('socket-watcher-adapter.mjs'), '--cluster', cluster];
  const { output } = await hearsay('nemesis', ...system, fault, 'n2', '--time', '8s', '--out', out, ...flags);
  expect(readdirSync(out), output).toContain('verdict.json');
  const lines = readHistoryLines(out);
  const events = lines.flatMap((line) => (line.type === 'member' && line.member === 'n2' ? line.event : []));
  expect(events).toEqual(['up', 'crash', 'up', 'stop']);
  const [restartAt = 0] = lines.flatMap((line) => (line.type === 'fault' && line.event === 'end' ? line.time : []));
  const statuses = lines.filter((line) => line.type === 'observe' && line.kind === 'status');
  expect(
    statuses.some(({ member, time }) => member === 'n2' && time > restartAt),
    'n2 is reconnected',
  ).toBe(true);
  return {
    wasNotified: statuses.some(({ status, time }) => status === 'dead' && time < restartAt),
    log: readFileSync(join(out, 'members', 'n1.log'), 'utf8'),
  };
}

describe.skipIf(await whySystemCannotRun('node', 'install Node')).concurrent("a peer's sockets", () => {
  it('get a FIN, a RST and an ICMP error after a kill', async () => {
    const { wasNotified, log } = await watchSockets('--kill', 'netns');
    expect(wasNotified).toBe(true);
    for (const event of ['connection FIN', 'connect ECONNREFUSED', 'datagram ECONNREFUSED'])
      expect(log).toContain(event);
  });

  it('get nothing from a failed host', async () => {
    const { wasNotified, log } = await watchSockets('--host-failure', 'netns');
    expect(wasNotified, log).toBe(false);
  });

  it.skipIf(skipLoudly('a host failure in containers'))('get nothing from a failed container', async () => {
    const engine = await startTestEngine();
    const { wasNotified, log } = await watchSockets('--host-failure', 'docker', '--docker-host', engine.host).finally(
      engine.stop,
    );
    expect(wasNotified, log).toBe(false);
  });
});

describe.skipIf(await whySystemCannotRun('nats-server', 'apt-get install nats-server')).concurrent('NATS', () => {
  const run = async (pingSeconds: number, ...fault: string[]) => {
    const flags = ['--set', `nats.pingSeconds=${pingSeconds}`, '--time', '20s', '--slo', fixture('detection.yaml')];
    return (await nemesis('nats.mjs', ...flags, ...fault)).verdict();
  };

  it('detects a host failure by its pings, and misses the SLO if they are rare', async () => {
    const [often, rare] = await Promise.all([run(1, '--host-failure', 'n3'), run(120, '--host-failure', 'n3')]);
    expect(readMetric(often, 'detection_ms.min')?.low).toBeGreaterThan(1000);
    expect(readMetric(often, 'detection_ms.max')?.high).toBeLessThan(Infinity);
    expect(readMetric(rare, 'detection_ms.min')?.high).toBe(Infinity);
    expect(readMetric(rare, 'detection_ms.max')?.low).toBeGreaterThan(10_000);
    expect(rare.slos).not.toMatchObject([{ status: 'met' }]);
  });

  it('detects an isolated member by its pings', async () => {
    const [often, rare] = await Promise.all([run(1, '--partition', 'n3'), run(120, '--partition', 'n3')]);
    expect(readMetric(often, 'partition_detection_ms.min')?.low).toBeGreaterThan(1000);
    expect(readMetric(often, 'partition_detection_ms.min')?.high).toBeLessThan(Infinity);
    expect(readMetric(rare, 'partition_detection_ms.min')?.high).toBe(Infinity);
  });

  it('detects a kill without pings, and both observers count', async () => {
    const verdict = await run(120, '--kill', 'n3');
    expect(readMetric(verdict, 'detection_ms.count')?.value).toBe(2);
    expect(readMetric(verdict, 'detection_ms.max')?.high).toBeLessThan(Infinity);
  });
});

/** The network holds from a process's first packet. `npm run tool -- network` measures how exact it is. */
// @module-tag slow
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { uplinkKeyOf } from '../../../nemesis/contract/uplinks.ts';
import { readHistoryLines } from '../../cli/command-run.testkit.ts';
import { AS_IF_REMOTE, leftoversOf, skipLoudly, startTestEngine } from '../../clusters/docker/engine.testkit.ts';
import { TestMachine, whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';
import { probeNetwork } from './network-probe.testkit.ts';

const directory = mkdtempSync(join(tmpdir(), 'hearsay-network-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));
const isSkipped = (await whySystemCannotRun('iperf3', 'apt-get install iperf3 iputils-ping')) !== undefined;
const FLAGS = ['--members', '3', '--rtt', '100ms', '--uplink', '1mbit', '--replace', 'n1'];

function expectNetwork({ run, firstMs, roundTripsMs }: Awaited<ReturnType<typeof probeNetwork>>): void {
  // The first process of n1 has only two peers, so any further reply came to its new address.
  expect(firstMs.length).toBeGreaterThan(2);
  expect(Math.min(...firstMs.slice(2))).toBeGreaterThan(98);
  // The kernel of a new container answers before its rules and its program exist. Only the reply is delayed then.
  expect(Math.min(...firstMs)).toBeGreaterThan(49);
  const [offered] = readHistoryLines(run).flatMap(
    (line) => (line.type === 'effects' && line.counts[uplinkKeyOf('n1')]) || [],
  );
  expect(offered).toBeGreaterThanOrEqual(firstMs.length + roundTripsMs.length);
}

it.skipIf(isSkipped)('holds for a replaced member on netns, and leaves the host as it was', async () => {
  const machine = await TestMachine.create();
  onTestFinished(() => machine.end());
  const before = await machine.state();
  expectNetwork(await probeNetwork(join(directory, 'netns'), { flags: FLAGS, prefix: machine.prefix }));
  expect(await machine.state()).toBe(before);
});

it.skipIf(isSkipped || skipLoudly('the network of containers')).each([
  ['local', []],
  ['remote', AS_IF_REMOTE],
])('holds for a replaced container of a %s engine', async (name, prefix) => {
  const engine = await startTestEngine(name);
  onTestFinished(() => engine.stop());
  const flags = [...FLAGS, '--time', '45s', '--cluster', 'docker', '--docker-host', engine.host];
  expectNetwork(await probeNetwork(join(directory, name), { flags, prefix }));
  expect(await leftoversOf(engine.host)).toEqual([]);
});

import { mkdtempSync, rmSync } from 'node:fs';
import { devNull, tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { MemberTask } from '../../../harness/clusters/common/backend.ts';
import { AttachedBackend, type AttachedSetup } from './attached-backend.ts';
import type { Platform } from './platform.ts';

test('a member is reported ready only once its exit would be detected', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'hearsay-attached-'));
  let resolveAcquire: (handle: object) => void = () => undefined;
  const never = new Promise(() => undefined);
  const backend = new AttachedBackend({
    plan: { members: [{ name: 'a' }], channels: [], faults: [] },
    system: { name: 'any' },
    capabilities: { features: new Set() },
    others: [],
    endpoints: [{ name: 'a', id: 'a', address: '127.0.0.1', addresses: [], sharesNetworkWith: 'b' }],
    driver: { addresses: [] },
    session: { platform: { followLogs: async () => undefined }, cluster: 'docker' },
    control: { acquire: () => new Promise((resolve) => (resolveAcquire = resolve)) },
    restoration: { finish: async () => undefined },
  } as unknown as AttachedSetup);
  const reports: string[] = [];
  const report = ({ type }: { readonly type: string }) => reports.push(type);
  const events = { report, ended: () => undefined, garbled: () => undefined };
  backend.start({ member: 'a', life: 1, boot: 1, log: join(directory, 'a.log') } as MemberTask, events);
  expect(backend.enrichReport('a', { type: 'ready', port: 0 })).toBeUndefined();
  await new Promise((resolve) => setTimeout(resolve, 20));
  expect(reports).toEqual([]);
  resolveAcquire({ exited: never });
  await expect.poll(() => reports).toEqual(['ready']);
  await backend.close();
  rmSync(directory, { recursive: true });
});

test('simultaneous replacements are batched, and the members are found at their new addresses', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'hearsay-attached-'));
  const calls: (readonly string[])[] = [];
  // The platform swaps the two members' addresses.
  const addresses = new Map([
    ['a', '10.0.0.2'],
    ['b', '10.0.0.1'],
  ]);
  const platform = {
    replace: async (ids: readonly string[]) => void calls.push(ids),
    inspect: async (id: string) => ({ state: 'running', network: { addresses: { pods: addresses.get(id) } } }),
    followLogs: async () => undefined,
  };
  const endpoint = (name: string, address: string) => ({
    name,
    id: name,
    address,
    addresses: [address],
    sharesNetworkWith: 'another',
    network: { addresses: { pods: address } },
  });
  const backend = new AttachedBackend({
    plan: { members: [], channels: [], faults: [] },
    system: { name: 'any' },
    capabilities: { features: new Set() },
    others: [],
    endpoints: [endpoint('a', '10.0.0.1'), endpoint('b', '10.0.0.2')],
    driver: { addresses: [] },
    session: { platform, cluster: 'kubernetes' },
    control: { isRunning: async () => true, acquire: async () => ({ exited: new Promise(() => undefined) }) },
    restoration: { finish: async () => undefined },
    onReplace: () => calls.push(['the guardian is told']),
  } as unknown as AttachedSetup);
  for (const member of ['a', 'b']) backend.replace(member);
  await new Promise((resolve) => setImmediate(resolve));
  expect(calls).toEqual([['the guardian is told'], ['a', 'b']]);
  const events = { report: () => undefined, ended: () => undefined, garbled: () => undefined };
  for (const member of ['a', 'b'])
    await backend.start({ member, life: 1, boot: 2, log: join(directory, 'log') } as MemberTask, events).addressKnown;
  expect(['a', 'b'].map((member) => backend.addressOf(member).host)).toEqual(['10.0.0.2', '10.0.0.1']);
  expect(await backend.awaitMoved()).toBe(true);
  await backend.close();
  rmSync(directory, { recursive: true });
});

test("a driver that uses forwarded ports also gets each member's in-cluster address", () => {
  const endpoint = { name: 'a', id: 'a', address: '10.0.0.1', addresses: ['10.0.0.1'], port: 7000 };
  const backend = new AttachedBackend({
    plan: { members: [], channels: [], faults: [] },
    system: { name: 'any' },
    capabilities: { features: new Set() },
    others: [],
    endpoints: [endpoint],
    driver: { addresses: [], forwardedPorts: new Map([['a', { address: '127.0.0.1', port: 40_001 }]]) },
    session: { platform: {}, cluster: 'kubernetes' },
  } as unknown as AttachedSetup);
  expect(backend.addressOf('a')).toMatchObject({
    host: '10.0.0.1',
    remote: { address: '127.0.0.1', port: 40_001, among: { address: '10.0.0.1', port: 7000 } },
  });
});

function stoppableBackend(stop: Platform['stop']) {
  const calls: unknown[] = [];
  const pod = { state: 'running', isReady: false, network: { addresses: {} } };
  const platform = {
    stop,
    replace: async (ids: readonly string[]) => void calls.push(ids),
    inspect: async () => pod,
    followLogs: async () => undefined,
    reasonOf: String,
  };
  const endpoint = (name: string) => ({ name, id: name, addresses: [], sharesNetworkWith: 'another', isReady: true });
  const backend = new AttachedBackend({
    plan: { members: [], channels: [], faults: [] },
    system: { name: 'any' },
    capabilities: { features: new Set() },
    others: [],
    endpoints: [endpoint('a'), endpoint('b')],
    driver: { addresses: [] },
    session: { platform, cluster: 'kubernetes' },
    control: { isRunning: async () => true, acquire: async () => ({ exited: new Promise(() => undefined) }) },
    restoration: { waitFor: () => undefined, finish: async () => undefined },
    onReplace: () => calls.push('the guardian is told'),
  } as unknown as AttachedSetup);
  const lost = (error: Error) => calls.push(error.message);
  const events = { report: () => undefined, ended: () => undefined, garbled: () => undefined, lost };
  const start = (member: string, boot: number) =>
    backend.start({ member, life: 1, boot, log: devNull } as MemberTask, events);
  return { backend, calls, pod, start };
}

const termination = { graceMs: 44_500, moves: true, isLeaving: false };

test('pods are deleted once, together and with their grace period, and are ready while Kubernetes says so', async () => {
  const { backend, calls, pod, start } = stoppableBackend(async (...request) => void calls.push(request));
  for (const member of ['a', 'b']) start(member, 1).terminate?.(termination);
  await expect.poll(() => calls).toHaveLength(2);
  backend.replace('a');
  const successor = start('a', 2);
  const changes: boolean[] = [];
  successor.watchProbes?.((isReady) => changes.push(isReady));
  await delay(150);
  expect(changes).toEqual([]);
  for (const isReady of [true, false, true]) {
    pod.isReady = isReady;
    await expect.poll(() => changes.at(-1), { timeout: 30_000 }).toBe(isReady);
  }
  await backend.close();
  expect(calls).toEqual(['the guardian is told', [['a', 'b'], 45]]);
});

test('a refused deletion aborts the run', async () => {
  const { calls, start } = stoppableBackend(() => Promise.reject('denied by a webhook'));
  start('a', 1).terminate?.(termination);
  await expect.poll(() => calls.at(-1)).toContain('the request to stop a failed (given: denied by a webhook)');
});

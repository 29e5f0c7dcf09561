import { expect, test } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import type { AnySystem } from '../../../domain/model/system.ts';
import { changesAddress } from '../../../nemesis/registry.ts';
import { cassandra } from '../../systems/adapters/cassandra/cassandra.ts';
import { redis } from '../../systems/adapters/redis/redis.ts';
import {
  checkKills,
  checkNoOtherRun,
  checkPacketFaults,
  checkPlan,
  checkReplacements,
  withRecreations,
} from './check-run.ts';
import type { Platform } from './platform.ts';

const network = { key: 'a', isHostNetwork: false, addresses: {}, chosen: {} };
const member = { name: 'redis-1', id: 'a', network, isServer: () => true };
const planOf = (fault: object) => ({ faults: [{ id: 'f', atMs: 0, untilMs: 1, ...fault }] }) as unknown as Plan;

test("a run refuses members listed in another run's record, but not in its own", async () => {
  const records = async () => new Map([['a1', { members: [{ id: 'a', chosen: {} }] }]]);
  const session = { platform: { records } as Partial<Platform> as Platform, cleanCommand: () => ['clean'] };
  await checkNoOtherRun(session, 'a1', [member]);
  await checkNoOtherRun(session, 'b2', [{ ...member, id: 'other' }]);
  await expect(checkNoOtherRun(session, 'b2', [member])).rejects.toThrowErrorMatchingInlineSnapshot(
    `[UserError: another run is injecting faults into this member (given: redis-1); wait for it to finish; if it crashed, run hearsay clean]`,
  );
});

const endpoint = { ...member, address: '127.0.0.1', addresses: [], chosen: {} };
const loss = planOf({ type: 'loss', links: 'all', probability: 0.1 });
const pause = planOf({ type: 'pause', targets: ['redis-1'] });

test('a member in a shared network namespace accepts process faults but not packet faults', () => {
  checkPacketFaults(loss, [endpoint], false);
  expect(() =>
    checkPacketFaults(loss, [{ ...endpoint, sharesNetworkWith: 'the host' }], false),
  ).toThrowErrorMatchingInlineSnapshot(
    `[UserError: redis-1 shares the network of the host, so packet faults would affect both (given: --loss); use --kill or --pause, or give each member a container with a separate network namespace]`,
  );
  checkPacketFaults(pause, [{ ...endpoint, sharesNetworkWith: 'redis-2' }], false);
});

test('a dual-stack member accepts packet faults only with --ipv4-only', () => {
  const dualStack = [{ ...endpoint, network: { ...network, ipv6: 'fd00::4' } }];
  expect(() => checkPacketFaults(loss, dualStack, false)).toThrow('--ipv4-only');
  checkPacketFaults(loss, dualStack, true);
  checkPacketFaults(pause, dualStack, false);
});

test('a member may be killed only if it has its own container and can be restarted', async () => {
  const platform = (loss?: string) => ({ whyNotRestartable: async () => loss }) as Partial<Platform> as Platform;
  const kill = planOf({ type: 'kill', targets: ['redis-1'], restart: 'with-state' });
  const colocated = { ...member, sharesContainer: true as const };
  await checkKills(platform(), kill, [member]);
  await expect(checkKills(platform(), kill, [colocated])).rejects.toThrowErrorMatchingInlineSnapshot(
    `[UserError: its container runs other members too, and hearsay can only restart them all together (given: redis-1); use --pause, or kill a member that runs in a separate container]`,
  );
  await expect(checkKills(platform('it would be removed'), kill, [member])).rejects.toThrow('it would be removed');
  await checkKills(platform('it would be removed'), pause, [colocated]);
});

test('members may be replaced only if the platform recreates them', async () => {
  const members = [member, { ...member, name: 'redis-2' }];
  const all = planOf({ type: 'replace', targets: ['redis-1', 'redis-2'], restart: 'with-state' });
  const kubernetes = (reason?: string) =>
    ({ replace: async () => undefined, whyNotReplaceable: async () => reason }) as object as Platform;
  await checkReplacements(kubernetes(), all, members);
  await expect(checkReplacements(kubernetes('no right'), all, members)).rejects.toThrow('no right (given: redis-1)');
  await expect(checkReplacements({} as Platform, all, members)).rejects.toThrowErrorMatchingInlineSnapshot(
    `[UserError: hearsay can restart attached containers, but not recreate them (given: redis-1); remove --replace, or use --kill]`,
  );
});

test('a restart in Kubernetes counts as a replacement, unless it would need the same address or apply an update', () => {
  const kubernetes = { replace: async () => undefined } as object as Platform;
  const lifecycle = { graceMs: 1000, overheadMs: 0, keepsAddress: false };
  const restart = (fields = {}) => planOf({ type: 'restart', targets: ['redis-1'], ...fields });
  const recreated = (plan: Plan, fields = {}, platform = kubernetes) =>
    withRecreations(platform, plan, [{ ...member, lifecycle: { ...lifecycle, ...fields } }]).faults.map(changesAddress);
  expect(recreated(restart(), { keepsAddress: true })).toEqual([true]);
  expect(recreated(restart(), { keepsAddress: true }, {} as Platform)).toEqual([false]);
  expect(() => recreated(restart())).toThrow('leave out same-address');
  expect(() => recreated(restart({ newAddress: true }), { hasPendingUpdate: true })).toThrow('changed template');
});

test('operator steps and settings that would leave the cluster changed are refused', () => {
  const check =
    (system: AnySystem, step: string, settings = {}) =>
    () => {
      const parts = { members: [{ name: 'redis-1' }], channels: [{ settings }], operations: [] } as unknown as Plan;
      checkPlan({ ...parts, ...planOf({ type: 'operator', step, targets: ['redis-1'] }) }, system, [member]);
    };
  check(redis, 'promote')();
  expect(check(redis, 'takeover')).toThrow('takeover could not be undone');
  expect(check(redis, 'promote', { autoJoin: false })).toThrow('autoJoin=false');
  expect(check(cassandra, 'replace')).toThrow('cannot change how an attached member starts');
});

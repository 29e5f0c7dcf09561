/** Test helpers for replicated maps: client operations, network faults and convergence checks. */

import { describe, expect, it } from 'vitest';
import type { ProtocolCluster, ProtocolClusterOptions } from '../protocol.testkit.ts';
import type { Data } from '../protocol.ts';

let nextOperation = 1;

/** Invokes an operation on a member's first channel and returns the reply, which must be synchronous. */
export function invoke(cluster: ProtocolCluster, member: string, f: string, value: Data) {
  const id = nextOperation++;
  cluster.operate(member, cluster.member(member).channels[0]?.name ?? '', id, f, value);
  const reply = cluster.replies.get(id);
  if (reply === undefined) throw new Error('no reply');
  return { type: reply.type, value: (reply.type === 'ok' ? reply.value : {}) as Record<string, Data> };
}

export function agree(cluster: ProtocolCluster, names: readonly string[] = cluster.names): boolean {
  const first = JSON.stringify(cluster.view(names[0] ?? ''));
  return names.every((name) => JSON.stringify(cluster.view(name)) === first);
}

/** Has five members write to a few keys under a partition and packet loss, then heals the network. */
export function injectAndHeal(cluster: ProtocolCluster, seed: number): void {
  let lcgState = seed;
  cluster.latency = (sent) => {
    lcgState = (Math.imul(lcgState, 1103515245) + 12345) >>> 0;
    const isPartitioned = sent.from < 'n3' !== sent.to < 'n3';
    return isPartitioned || (!sent.stream && lcgState % 4 === 0) ? undefined : 1 + (lcgState % 50);
  };
  for (let i = 0; i < 60; i++) {
    const member = cluster.names[(i * 7 + seed) % 5] ?? '';
    const key = `k${(i * 3 + seed) % 8}`;
    if (i % 9 === 0) invoke(cluster, member, 'delete', { key });
    else invoke(cluster, member, 'write', { key, value: `${seed}:${i}` });
    cluster.run(50);
  }
  cluster.latency = () => 1;
}

/** Returns the newest acknowledged version of each key. */
export function acknowledged(cluster: ProtocolCluster): Map<string, string> {
  const out = new Map<string, string>();
  for (const { observation } of cluster.seen) {
    if (observation.kind !== 'apply' || observation.operation === undefined) continue;
    if (observation.version > (out.get(observation.key) ?? '')) out.set(observation.key, observation.version);
  }
  return out;
}

/** Returns the version of each key at a member. */
export function versionsAt(cluster: ProtocolCluster, member: string): Map<string, string> {
  const view = cluster.view(member) as Record<string, [string, Data]>;
  return new Map(Object.entries(view).map(([key, [version]]) => [key, version]));
}

/** Defines the client-facing tests that every replicated map must pass. `boundMs` is its convergence bound. */
export function mapConformance(
  createCluster: (options?: Partial<ProtocolClusterOptions>) => ProtocolCluster,
  boundMs: number,
): void {
  const converge = (cluster: ProtocolCluster): void =>
    expect(cluster.runUntil(() => agree(cluster), boundMs)).toBe(true);
  const valueAt = (cluster: ProtocolCluster, member: string) =>
    invoke(cluster, member, 'read', { key: 'k' }).value.value;

  describe('clients', () => {
    it('can write, read and delete at one member', () => {
      const cluster = createCluster();
      expect(invoke(cluster, 'n1', 'read', { key: 'k' }).value).toEqual({ value: null, version: null });
      const written = invoke(cluster, 'n1', 'write', { key: 'k', value: 'v' }).value;
      expect(invoke(cluster, 'n1', 'read', { key: 'k' }).value).toEqual({ value: 'v', version: written.version });
      const deleted = invoke(cluster, 'n1', 'delete', { key: 'k' }).value;
      expect(invoke(cluster, 'n1', 'read', { key: 'k' }).value).toEqual({ value: null, version: deleted.version });
      expect(String(deleted.version) > String(written.version)).toBe(true);
      expect(cluster.view('n1')).toEqual({ k: [deleted.version, null] });
    });

    it('get a failure for invalid operations', () => {
      const cluster = createCluster();
      for (const [f, value] of [
        ['write', { key: 'k', value: 'x'.repeat(1025) }],
        ['write', { key: 'k', value: { deep: 1 } }],
        ['write', { key: '7', value: 'v' }],
        ['write', { key: '', value: 'v' }],
        ['write', { key: 'k'.repeat(129), value: 'v' }],
        ['write', null],
        ['read', ['k']],
        ['swap', { key: 'k' }],
      ] as const) {
        expect(invoke(cluster, 'n1', f, value).type, JSON.stringify(value)).toBe('fail');
      }
      expect(cluster.view('n1')).toEqual({});
    });

    it('see causally ordered writes in order, despite hours of clock skew', () => {
      const skewMs: Record<string, number> = { n1: 7_200_000, n2: -7_200_000 };
      const cluster = createCluster({ skew: (name) => skewMs[name] ?? 0 });
      invoke(cluster, 'n1', 'write', { key: 'k', value: 'first' });
      converge(cluster);
      invoke(cluster, 'n2', 'write', { key: 'k', value: 'second' });
      converge(cluster);
      // The writer's clock jumps back an hour.
      skewMs.n2 = -10_800_000;
      invoke(cluster, 'n2', 'write', { key: 'k', value: 'third' });
      converge(cluster);
      expect(valueAt(cluster, 'n1')).toBe('third');
      invoke(cluster, 'n3', 'delete', { key: 'k' });
      converge(cluster);
      expect(valueAt(cluster, 'n1')).toBeNull();
    });

    it('see the latest write after a restart with state and an earlier wall clock', () => {
      const skewMs: Record<string, number> = { n1: 3_600_000 };
      const cluster = createCluster({ skew: (name) => skewMs[name] ?? 0 });
      const before = invoke(cluster, 'n1', 'write', { key: 'k', value: 'before' }).value;
      cluster.kill('n1');
      skewMs.n1 = 0;
      cluster.start('n1', { restore: true });
      const after = invoke(cluster, 'n1', 'write', { key: 'k', value: 'after' }).value;
      expect(String(after.version) > String(before.version)).toBe(true);
      expect(valueAt(cluster, 'n1')).toBe('after');
    });

    it('see an acknowledged, unreplicated write after a restart with state', () => {
      const cluster = createCluster({ latency: () => undefined });
      invoke(cluster, 'n1', 'write', { key: 'k', value: 'v' });
      cluster.kill('n1');
      cluster.start('n1', { restore: true });
      expect(valueAt(cluster, 'n1')).toBe('v');
      cluster.latency = () => 1;
      converge(cluster);
      expect(valueAt(cluster, 'n4')).toBe('v');
    });

    it('see all replicated data after a restart without state, and write under the new life', () => {
      const cluster = createCluster();
      for (let i = 0; i < 300; i++) invoke(cluster, 'n1', 'write', { key: `k${i}`, value: `v${i}` });
      converge(cluster);
      cluster.kill('n1');
      cluster.start('n1');
      expect(cluster.view('n1')).toEqual({});
      const fresh = invoke(cluster, 'n1', 'write', { key: 'fresh', value: 'v' }).value;
      expect(String(fresh.version).endsWith('!n1!000002')).toBe(true);
      converge(cluster);
      expect(Object.keys(cluster.view('n1') as object).length).toBe(301);
    });
  });
}

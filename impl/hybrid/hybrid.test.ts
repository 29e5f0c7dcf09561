import { describe, expect, it } from 'vitest';
import { encodeVersion } from '../primitives/hybrid-clock.ts';
import {
  datagramsOf,
  faultFreeConditions,
  largestBytes,
  namesOf,
  ProtocolCluster,
  type ProtocolClusterOptions,
  type RecordedMessage,
} from '../protocol.testkit.ts';
import { type Data, type Observation, settingsOf } from '../protocol.ts';
import { agree, invoke, mapConformance } from '../push/scenario.testkit.ts';
import { hybridBounds } from './claims.ts';
import { hybrid } from './hybrid.ts';
import type { HybridMessage } from './messages.ts';
import { checkHybridSettings, type HybridSettings, hybridSettings } from './settings.ts';

const QUICK = settingsOf(hybridSettings, 'quick');
const NAMES = namesOf(7);
const ROUND_MS = QUICK.intervalMs;
const DROP_ALL = (): undefined => undefined;

function createCluster({
  settings,
  ...rest
}: Partial<ProtocolClusterOptions> & { readonly settings?: Partial<HybridSettings> } = {}): ProtocolCluster {
  const channel = { protocol: hybrid, settings: { ...QUICK, ...settings }, name: 'hybrid' };
  const cluster = new ProtocolCluster({ names: NAMES, channels: [channel], ...rest });
  cluster.startAll();
  return cluster;
}

const FAULT_FREE = faultFreeConditions(NAMES.length);
const { convergenceMs: BOUND_MS = 0, deliveryMs: DELIVERY_MS = 0 } = hybridBounds(QUICK, FAULT_FREE);

function deliveriesAt(cluster: ProtocolCluster, member: string, life = 1): string[] {
  return cluster.seen.flatMap((seen) =>
    seen.member === member && seen.life === life && seen.observation.kind === 'deliver'
      ? [`${seen.observation.origin}/${seen.observation.originLife}/${seen.observation.sequence}`]
      : [],
  );
}

type Adapt = Extract<Observation, { kind: 'adapt' }>;

function adaptationsOf(cluster: ProtocolCluster, member?: string): Adapt[] {
  return cluster.seen.flatMap((seen) =>
    seen.observation.kind === 'adapt' && (member === undefined || seen.member === member) ? [seen.observation] : [],
  );
}

const typeOf = (sent: RecordedMessage): string => (sent.message as HybridMessage).type;

describe('adaptive push-pull', () => {
  it.each([1, 2, 3, 4, 5])('converges maps and broadcasts within its bound after a heal, seed %i', (seed) => {
    const cluster = createCluster({ seed: `hybrid ${seed}` });
    let lcgState = seed;
    cluster.latency = (sent) => {
      lcgState = (Math.imul(lcgState, 1103515245) + 12345) >>> 0;
      return sent.from < 'n4' !== sent.to < 'n4' || lcgState % 4 === 0 ? undefined : 1 + (lcgState % 50);
    };
    const broadcasts: string[] = [];
    for (let i = 0; i < 60; i++) {
      const member = NAMES[(i * 5 + seed) % 7] ?? '';
      const key = `k${(i * 3 + seed) % 8}`;
      if (i % 9 === 0) invoke(cluster, member, 'delete', { key });
      else invoke(cluster, member, 'write', { key, value: `${seed}:${i}` });
      const { origin, life, sequence } = invoke(cluster, member, 'broadcast', `text ${i}`).value;
      broadcasts.push(`${origin}/${life}/${sequence}`);
      cluster.run(50);
    }
    cluster.latency = () => 1;
    expect(agree(cluster)).toBe(false);
    expect(cluster.runUntil(() => agree(cluster), BOUND_MS)).toBe(true);
    const newest = new Map<string, string>();
    for (const { observation } of cluster.seen) {
      if (observation.kind !== 'apply' || observation.operation === undefined) continue;
      if (observation.version > (newest.get(observation.key) ?? '')) newest.set(observation.key, observation.version);
    }
    for (const name of NAMES) {
      const { '': delivered, ...map } = cluster.view(name) as Record<string, [string, Data]>;
      expect(new Map(Object.entries(map).map(([key, [version]]) => [key, version]))).toEqual(newest);
      expect(Object.keys(delivered ?? {}).length).toBe(7);
      expect(deliveriesAt(cluster, name).sort()).toEqual([...broadcasts].sort());
    }
  });

  it('pushes a new item to all members within a few rounds, and then stops pushing', () => {
    const cluster = createCluster();
    invoke(cluster, 'n1', 'broadcast', 'news');
    expect(cluster.runUntil(() => NAMES.every((name) => deliveriesAt(cluster, name).length === 1), 6 * ROUND_MS)).toBe(
      true,
    );
    cluster.run(40 * ROUND_MS);
    const before = cluster.sent.length;
    cluster.run(40 * ROUND_MS);
    expect(new Set(cluster.sent.slice(before).map(typeOf))).toEqual(new Set(['pull', 'same']));
  });

  it('lets a formerly isolated member pull items that are no longer pushed, within the bound', () => {
    const cluster = createCluster();
    cluster.latency = ({ from, to }) => (from === 'n7' || to === 'n7' ? undefined : 1);
    invoke(cluster, 'n1', 'write', { key: 'k', value: 'v' });
    invoke(cluster, 'n1', 'broadcast', 'news');
    cluster.run(100 * ROUND_MS);
    const before = cluster.sent.length;
    cluster.run(10 * ROUND_MS);
    expect(cluster.sent.slice(before).some((sent) => typeOf(sent) === 'push')).toBe(false);
    cluster.kill('n1');
    cluster.latency = () => 1;
    const rest = NAMES.slice(1);
    const { deliveryMs = 0 } = hybridBounds(QUICK, faultFreeConditions(NAMES.length, { livesLost: ['n1'] }));
    expect(cluster.runUntil(() => agree(cluster, rest), deliveryMs)).toBe(true);
    expect(deliveriesAt(cluster, 'n7')).toEqual(['n1/1/1']);
    expect(cluster.sent.slice(before).some((sent) => typeOf(sent) === 'push' && sent.to === 'n7')).toBe(false);
  });

  it('transfers 1,000 keys and 500 broadcasts without oversized datagrams', () => {
    const cluster = createCluster({ latency: ({ stream }) => (stream ? 5 : undefined) });
    for (let i = 0; i < 1000; i++)
      invoke(cluster, NAMES[i % 7] ?? '', 'write', { key: `key-${i}`, value: `value ${i}` });
    for (let i = 0; i < 500; i++) invoke(cluster, NAMES[i % 7] ?? '', 'broadcast', `text ${i} ${'x'.repeat(i)}`);
    let sends = 0;
    cluster.latency = ({ stream }) => (!stream && ++sends % 4 === 0 ? undefined : 1);
    expect(cluster.runUntil(() => agree(cluster), 2 * BOUND_MS, 100)).toBe(true);
    expect(Object.keys(cluster.view('n3') as object).length).toBe(1001);
    expect(deliveriesAt(cluster, 'n3').length).toBe(500);
    expect(largestBytes(datagramsOf(cluster.sent))).toBeLessThanOrEqual(1300);
  });

  it('accounts for permanent crashes and slow timers in its bounds', () => {
    // With few members left, most contacts go to dead members.
    const withCrashes = hybridBounds(QUICK, faultFreeConditions(NAMES.length, { livesLost: NAMES.slice(2) }));
    expect(withCrashes.convergenceMs).toBeGreaterThan(BOUND_MS);
    expect(withCrashes.deliveryMs).toBeGreaterThan(DELIVERY_MS);
    const slow = hybridBounds(QUICK, { ...FAULT_FREE, timerDrift: 0.5 });
    expect(slow.convergenceMs).toBe(BOUND_MS + QUICK.intervalMs);
    const eager = hybridBounds({ ...QUICK, minProbability: 0.8 }, FAULT_FREE);
    expect(eager.convergenceMs).toBeLessThan(BOUND_MS / 2);
  });
});

describe('adaptation', () => {
  it('drops to the minimum probability and fanout when idle, and reports each change once', () => {
    const cluster = createCluster();
    cluster.run(60 * ROUND_MS);
    for (const name of NAMES) {
      const steps = adaptationsOf(cluster, name);
      expect(steps.map((step) => step.pullProbability)).toEqual([0.45, 0.4, 0.35, 0.3]);
      // There was nothing to push, so the push probability is unchanged.
      expect(steps.at(-1)).toMatchObject({ pushProbability: 0.5, fanout: 3, usefulness: 0 });
    }
    const seen = adaptationsOf(cluster).length;
    const before = cluster.sent.length;
    cluster.run(200 * ROUND_MS);
    expect(adaptationsOf(cluster).length).toBe(seen);
    const perMemberRound = (cluster.sent.length - before) / (200 * NAMES.length);
    // Pull probability 0.3, fanout 3, and two messages per pull.
    expect(perMemberRound).toBeGreaterThan(0.8 * 0.3 * 3 * 2);
    expect(perMemberRound).toBeLessThan(1.2 * 0.3 * 3 * 2);
  });

  it('raises pull probability and fanout while pulls are useful, and lowers them afterwards', () => {
    // Drop all pushes, and all pulls except n7's, so that every member has items that no other has.
    const cluster = createCluster({
      latency: (sent) => (typeOf(sent) === 'push' || (typeOf(sent) === 'pull' && sent.from !== 'n7') ? undefined : 1),
    });
    for (let i = 0; i < 60; i++) {
      for (const name of NAMES) if (name !== 'n7') invoke(cluster, name, 'broadcast', `${name} says ${i}`);
      cluster.run(ROUND_MS);
    }
    const eager = adaptationsOf(cluster, 'n7');
    expect(eager.at(-1)).toMatchObject({ pullProbability: 0.8, pushProbability: 0.5 });
    expect(eager.at(-1)?.fanout).toBeGreaterThan(3);
    cluster.run(150 * ROUND_MS);
    expect(adaptationsOf(cluster, 'n7').at(-1)).toMatchObject({ pullProbability: 0.3, fanout: 3 });
  });

  it('raises the push probability for useful pushes, and lowers it for redundant ones', () => {
    // Only n1 broadcasts, and the others' pushes are dropped, so n1's pushes are always useful.
    const cluster = createCluster({
      latency: (sent) => (sent.from !== 'n1' && typeOf(sent) !== 'taken' ? undefined : 1),
      settings: { recentPushes: 1 },
    });
    for (let i = 0; i < 60; i++) {
      invoke(cluster, 'n1', 'broadcast', `news ${i}`);
      cluster.run(ROUND_MS);
    }
    expect(adaptationsOf(cluster, 'n1').at(-1)).toMatchObject({ pushProbability: 0.8, fanout: 5 });
    // Each item is pushed 50 times, so nearly every push is redundant.
    const stale = createCluster({ settings: { recentPushes: 50 } });
    for (let i = 0; i < 20; i++) {
      invoke(stale, 'n1', 'broadcast', `news ${i}`);
      stale.run(4 * ROUND_MS);
    }
    for (const name of NAMES) expect(adaptationsOf(stale, name).at(-1)?.pushProbability, name).toBe(0.3);
  });

  it('reports only actual changes, and stays within its limits', () => {
    const cluster = createCluster({ latency: ({ from, to }) => (from < 'n3' === to < 'n3' ? 1 : 150) });
    for (let i = 0; i < 100; i++) {
      if (i % 20 < 10) invoke(cluster, NAMES[i % 7] ?? '', 'write', { key: `k${i % 5}`, value: i });
      cluster.run(ROUND_MS);
    }
    for (const name of NAMES) {
      const steps = adaptationsOf(cluster, name).map(({ pushProbability, pullProbability, fanout }) => {
        for (const probability of [pushProbability, pullProbability]) {
          expect(probability).toBeGreaterThanOrEqual(0.3);
          expect(probability).toBeLessThanOrEqual(0.8);
        }
        expect([3, 4, 5]).toContain(fanout);
        return `${pushProbability} ${pullProbability} ${fanout}`;
      });
      expect(steps.length).toBeGreaterThan(3);
      steps.forEach((step, i) => {
        expect(step).not.toBe(steps[i - 1]);
      });
    }
  });

  it('does not adapt if no contact gets a response', () => {
    const cluster = createCluster({ latency: DROP_ALL });
    invoke(cluster, 'n1', 'broadcast', 'news');
    cluster.run(100 * ROUND_MS);
    expect(adaptationsOf(cluster)).toEqual([]);
  });
});

mapConformance(createCluster, BOUND_MS);

it('rejects broadcasts that are too long or not strings', () => {
  const cluster = createCluster();
  for (const value of ['x'.repeat(1025), { text: 'no' }])
    expect(invoke(cluster, 'n1', 'broadcast', value).type).toBe('fail');
  expect(cluster.seen).toEqual([]);
});

describe('restarts', () => {
  it('with state redeliver nothing, keep unreplicated items, and continue the sequence numbers', () => {
    const cluster = createCluster({ latency: DROP_ALL });
    invoke(cluster, 'n1', 'broadcast', 'one');
    invoke(cluster, 'n1', 'write', { key: 'k', value: 'v' });
    cluster.kill('n1');
    cluster.start('n1', { restore: true });
    expect(invoke(cluster, 'n1', 'read', { key: 'k' }).value.value).toBe('v');
    expect(invoke(cluster, 'n1', 'broadcast', 'two').value).toEqual({ origin: 'n1', life: 1, sequence: 2 });
    cluster.latency = () => 1;
    expect(cluster.runUntil(() => agree(cluster), BOUND_MS)).toBe(true);
    for (const name of NAMES) expect(deliveriesAt(cluster, name).sort()).toEqual(['n1/1/1', 'n1/1/2']);
  });

  it('without state deliver every past broadcast exactly once in the new life', () => {
    const cluster = createCluster();
    invoke(cluster, 'n1', 'broadcast', 'one');
    invoke(cluster, 'n2', 'write', { key: 'k', value: 'v' });
    expect(cluster.runUntil(() => agree(cluster), BOUND_MS)).toBe(true);
    cluster.kill('n1');
    cluster.start('n1');
    expect(invoke(cluster, 'n1', 'broadcast', 'again').value).toEqual({ origin: 'n1', life: 2, sequence: 1 });
    expect(cluster.runUntil(() => agree(cluster), BOUND_MS)).toBe(true);
    expect(deliveriesAt(cluster, 'n1', 2).sort()).toEqual(['n1/1/1', 'n1/2/1']);
    expect(cluster.view('n1')).toMatchObject({ '': { 'n1/1': '1', 'n1/2': '1' }, k: [expect.any(String), 'v'] });
  });
});

describe('injected messages', () => {
  const version = (writer: string, life = 1): string => encodeVersion({ wallMs: 1, counter: 0 }, writer, life);

  it('deliver no broadcast that is forged, duplicated or from outside the roster', () => {
    const cluster = createCluster({ latency: DROP_ALL });
    const broadcasts = [
      'n2/1/1',
      version('n2'),
      'v',
      'stranger/1/1',
      version('stranger'),
      'v',
      'n1/1/9',
      version('n1'),
      'v',
      'n3/1/1',
      version('n2'),
      'v',
    ];
    for (let i = 0; i < 3; i++) {
      cluster.inject('n1', 'n2', 1, { type: 'push', contact: i, map: [], broadcasts });
      const part = { type: 'entries', items: broadcasts };
      cluster.inject('n1', 'n2', 1, { type: 'compare', contact: i, shelf: 'broadcasts', part });
    }
    expect(deliveriesAt(cluster, 'n1')).toEqual(['n2/1/1']);
    expect(cluster.view('n1')).toEqual({ '': { 'n2/1': '1' } });
    const taken = cluster.sent.flatMap(({ from, message }) => {
      const { type, ...rest } = message as HybridMessage;
      return from === 'n1' && type === 'taken' ? [rest] : [];
    });
    expect(taken).toEqual([
      { contact: 0, fresh: 1, of: 4 },
      { contact: 1, fresh: 0, of: 4 },
      { contact: 2, fresh: 0, of: 4 },
    ]);
  });
});

it('rejects contradictory settings', () => {
  expect(checkHybridSettings(QUICK)).toBeUndefined();
  expect(checkHybridSettings({ ...QUICK, minProbability: 0.9 })).toContain('minProbability');
  expect(checkHybridSettings({ ...QUICK, minFanout: 6 })).toContain('minFanout');
});

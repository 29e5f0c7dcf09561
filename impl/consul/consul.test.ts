import { describe, expect, it } from 'vitest';
import { familyConformance, familyScenario } from '../primitives/conformance.testkit.ts';
import { agree, expectLegal, firstLives, partitioned, statuses } from '../primitives/scenario.testkit.ts';
import { namesOf, type RecordedMessage } from '../protocol.testkit.ts';
import { consul } from './consul.ts';
import type { ConsulMessage } from './messages.ts';

const { quick, boundsFor, createCluster, startCluster } = familyScenario(consul);
const withoutLifeguard = { ...quick, lhaProbe: false, lhaSuspicion: false, buddy: false };

familyConformance({
  protocol: consul,
  updateKind: 'gossip',
  maxMembers: 40,
  // The minimum suspicion timeout.
  minProbeIntervals: 4,
  refutationCases: [quick, withoutLifeguard],
  mergeCases: [
    [quick, 0],
    [withoutLifeguard, 0.1],
  ],
  mutualMs: 12_000,
  apartMs: 3000,
  // Longer than `gossipToTheDeadMs`.
  isolatedMs: 20_000,
  largeSizes: [60, 30],
  silentMs: 5000,
});

it('gossips updates to gossipNodes members per gossip interval, and sends no gossip without updates', () => {
  const cluster = startCluster(7, 'gossip');
  cluster.run(5000);
  cluster.sent.length = 0;
  cluster.run(1000);
  const gossipSince = (from: number) =>
    cluster.sent.slice(from).filter((sent) => consul.kindOf(sent.message as ConsulMessage) === 'gossip');
  expect(gossipSince(0)).toEqual([]);
  cluster.inject('n1', 'n2', 1, { k: 'gossip', i: 0, u: [['n5', 2, 0, 0]] });
  const before = cluster.sent.length;
  cluster.run(quick.gossipIntervalMs);
  expect(gossipSince(before).filter((sent) => sent.from === 'n1').length).toBe(quick.gossipNodes);
});

it('detects three simultaneous crashes at all other members within the bound', () => {
  const cluster = startCluster(7, 'three');
  for (const name of ['n1', 'n2', 'n3']) cluster.kill(name);
  const others = namesOf(7).slice(3);
  expect(cluster.runUntil(() => agree(cluster, others, firstLives(others)), boundsFor(7).detectionMs)).toBe(true);
  expectLegal(cluster);
});

describe('accuracy', () => {
  it('indirect probes and the stream fallback keep a member alive despite a one-way link failure', () => {
    const cluster = startCluster(7, 'indirect');
    cluster.latency = (sent) => (sent.from === 'n2' && sent.to === 'n1' && !sent.stream ? undefined : 1);
    cluster.run(20_000);
    expect(statuses(cluster).every((seen) => seen.observation.status === 'alive')).toBe(true);
  });

  it.each([
    [true, 0],
    [false, 1],
  ])(
    'if only streams are delivered, fallbackProbe %s causes at least %i suspicions',
    (fallbackProbe, minSuspicions) => {
      const settings = { ...quick, fallbackProbe };
      const cluster = startCluster(3, 'tcp', settings);
      cluster.latency = (sent) => (sent.stream ? 1 : undefined);
      cluster.run(5000);
      const suspected = statuses(cluster).filter((seen) => seen.observation.status === 'suspect').length;
      if (minSuspicions === 0) expect(suspected).toBe(0);
      else expect(suspected).toBeGreaterThanOrEqual(minSuspicions);
    },
  );

  it('five minutes of 10% packet loss cause no false positive', () => {
    const cluster = createCluster(7, 'lossy', { ...quick, fallbackProbe: false });
    cluster.latency = partitioned([], 0.1);
    cluster.startAll();
    for (let i = 0; i < 5; i++) {
      cluster.run(60_000);
      cluster.sent.length = 0;
    }
    expect(statuses(cluster).some((seen) => seen.observation.status === 'suspect')).toBe(true);
    expect(statuses(cluster).filter((seen) => seen.observation.status === 'dead')).toEqual([]);
    expectLegal(cluster);
  });
});

it('gossip to a dead member stops after gossipToTheDeadMs, but reconnect attempts continue', () => {
  const cluster = startCluster(4, 'silence');
  cluster.kill('n4');
  expect(cluster.runUntil(() => agree(cluster, namesOf(3), firstLives(namesOf(3))), 20_000)).toBe(true);
  const toDead = (kind: string) =>
    cluster.sent.filter((sent) => sent.to === 'n4' && consul.kindOf(sent.message as ConsulMessage) === kind);
  cluster.run(200);
  expect(toDead('gossip').some((sent) => sent.at > cluster.now - 200)).toBe(true);
  cluster.run(quick.gossipToTheDeadMs);
  const after = cluster.now;
  // Updates still propagate to the other members.
  cluster.inject('n1', 'n2', 1, { k: 'gossip', i: 0, u: [['n3', 1, 0, 1, 'n2']] });
  cluster.run(3000);
  const late = (kind: string) => toDead(kind).filter((sent) => sent.at > after);
  expect(late('gossip')).toEqual([]);
  expect(late('ping')).toEqual([]);
  expect(late('sync')).not.toEqual([]);
  expect(cluster.sent.some((sent) => sent.at > after && sent.from === 'n1' && sent.to === 'n3')).toBe(true);
});

it.each([
  [4, true, 1],
  [12, true, 1],
  [4, false, 3],
])(
  '%i members with throttleReconnect=%s contact a dead one %i times per interval',
  (n, throttleReconnect, expected) => {
    const cluster = startCluster(n, 'throttle', { ...quick, reconnectIntervalMs: 10, throttleReconnect });
    cluster.kill('n4');
    cluster.run(6000);
    cluster.sent.length = 0;
    cluster.run(4000);
    const attempts = cluster.sent.filter(({ to, message }) => to === 'n4' && (message as ConsulMessage).k === 'sync');
    expect(Math.abs(attempts.length / 400 - expected)).toBeLessThan(0.2);
  },
);

describe('operations', () => {
  it('members returns the view, the health score and measured round-trip times; other operations fail', () => {
    const cluster = createCluster(3, 'operations');
    cluster.latency = (sent) => ([sent.from, sent.to].includes('n3') ? 10 : 2);
    cluster.startAll();
    cluster.run(5000);
    const invoke = (id: number, f: string) => {
      cluster.operate('n1', 'consul', id, f, null);
      return cluster.replies.get(id);
    };
    const pairs = (n3: number) => [
      ['n2', 4],
      ['n3', n3],
    ];
    const healthy = { alive: ['n1/1', 'n2/1', 'n3/1'], suspect: [], health: 0 };
    expect(invoke(1, 'members')).toEqual({ type: 'ok', value: { ...healthy, roundTripsMs: pairs(20) } });
    expect(invoke(2, 'dance')).toMatchObject({ type: 'fail' });
    // RTTs are smoothed: a new sample moves the estimate by an eighth of the difference.
    cluster.latency = () => 2;
    const next = (sent: RecordedMessage) =>
      sent.at > 5000 && sent.from === 'n3' && (sent.message as ConsulMessage).k === 'ack';
    expect(cluster.runUntil(() => cluster.sent.some((sent) => next(sent) && sent.to === 'n1'), 1000, 1)).toBe(true);
    cluster.run(5);
    expect(invoke(3, 'members')).toEqual({ type: 'ok', value: { ...healthy, roundTripsMs: pairs(20 - 16 / 8) } });
  });
});

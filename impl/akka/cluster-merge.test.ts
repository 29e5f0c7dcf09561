import { describe, expect, it } from 'vitest';
import { mutantProtocol } from '../../harness/test/e2e/mutant-protocol.testkit.ts';
import { namesOf, ProtocolCluster } from '../protocol.testkit.ts';
import { settingsOf } from '../protocol.ts';
import { type AkkaProtocol, type AkkaView, akka } from './akka.ts';
import { DOWN, type Gossip, hasPrunedClockEntry, JOINING, mergeGossip, UP, WEAKLY_UP } from './gossip.ts';
import { akkaSettings } from './settings.ts';

const akkaDownsOneFormer = await mutantProtocol('akkaDownsOneFormer');
const akkaIgnoresStrangers = await mutantProtocol('akkaIgnoresStrangers');

const quick = settingsOf(akkaSettings, 'quick');
const names = namesOf(4);
const allMembers = names.map((name) => `${name}/1`);
const SEEDS = ['a', 'b', 'c'];

function createCluster(seed: string, protocol: AkkaProtocol = akka): ProtocolCluster {
  return new ProtocolCluster({ names, channels: [{ protocol, settings: quick }], seed });
}

function viewsAgree(cluster: ProtocolCluster, alive: readonly string[]): boolean {
  return names.every((name) => {
    const view = cluster.view(name) as AkkaView;
    return view.unreachable.length === 0 && view.alive.join() === alive.join();
  });
}

let operation = 0;
function statesAt(cluster: ProtocolCluster, name: string): readonly string[] {
  cluster.operate(name, 'akka', ++operation, 'members', null);
  const reply = cluster.replies.get(operation);
  return reply?.type === 'ok' ? (reply.value as { states: readonly string[] }).states : [];
}

/** The state that n3 would send to welcome n4. */
const welcome: Gossip = {
  m: [
    ['n3/1.1', UP],
    ['n4/1.1', JOINING],
  ],
  s: ['n3/1.1'],
  r: [],
  c: [['n3/1.1', 3]],
  t: [],
};

/**
 * Builds a split cluster: n4 was admitted only by n3, which no longer knows it. `life` is n3's life as the others see
 * it.
 */
function splitCluster(seed: string, protocol: AkkaProtocol, life: number): ProtocolCluster {
  const cluster = createCluster(seed, protocol);
  cluster.latency = ({ from, to }) => (from === 'n4' || to === 'n4' ? undefined : 1);
  for (let i = 0; i < life; i++) cluster.start('n3');
  for (const name of ['n1', 'n2', 'n4']) cluster.start(name);
  cluster.inject('n4', 'n3', 1, { k: 'welcome', f: 'n3/1.1', o: 'n4/1.1', g: welcome });
  cluster.run(2000);
  expect(statesAt(cluster, 'n1')).toEqual(['n1/1.1 up', 'n2/1.1 up', `n3/${life}.1 up`]);
  expect(statesAt(cluster, 'n4')).toContain('n3/1.1 up');
  cluster.latency = () => 1;
  return cluster;
}

describe.each(SEEDS)('seed %s', (seed) => {
  it('an unknown member is merged in through its gossip, and keeps its incarnation', () => {
    const cluster = splitCluster(seed, akka, 1);
    expect(cluster.runUntil(() => viewsAgree(cluster, allMembers), 8000)).toBe(true);
    expect(cluster.runUntil(() => statesAt(cluster, 'n1').includes('n4/1.1 up'), 8000)).toBe(true);
  });

  it('two groups that do not know each other merge without reviving an old incarnation', () => {
    const cluster = splitCluster(seed, akka, 2);
    const now = ['n1/1', 'n2/1', 'n3/2', 'n4/1'];
    expect(cluster.runUntil(() => viewsAgree(cluster, now), 20_000)).toBe(true);
    expect(cluster.runUntil(() => statesAt(cluster, 'n1').includes('n4/1.1 up'), 8000)).toBe(true);
    const staleReports = cluster.seen.filter(
      ({ member, observation: o }) =>
        ['n1', 'n2'].includes(member) && o.kind === 'status' && o.subject === 'n3' && o.subjectLife === 1,
    );
    expect(staleReports).toEqual([]);
  });

  it.each([1, 2])('a mutant that ignores unknown members never merges the groups, with n3 in life %i', (life) => {
    const cluster = splitCluster(seed, akkaIgnoresStrangers, life);
    cluster.run(30_000);
    for (const name of ['n1', 'n2', 'n3']) expect((cluster.view(name) as AkkaView).alive).not.toContain('n4/1');
  });

  it('a member whose welcome was lost is admitted, even if its old incarnation is still listed', () => {
    const cluster = createCluster(seed);
    const isolated = new Set(['n4']);
    cluster.latency = ({ from, to }) => (isolated.has(from) || isolated.has(to) ? undefined : 1);
    for (const name of names) cluster.start(name);
    cluster.kill('n4');
    cluster.start('n4', { restore: true });
    cluster.run(2000);
    // No member can be removed while n2 is unreachable.
    isolated.add('n2');
    cluster.run(5000);
    const gossip: Gossip = {
      m: [
        ['n1/1.1', UP],
        ['n2/1.1', UP],
        ['n3/1.1', UP],
        ['n4/1.1', DOWN],
        ['n4/1.2', WEAKLY_UP],
      ],
      s: ['n3/1.1'],
      r: [['n3/1.1', 100, ['n2/1.1', 'n4/1.2']]],
      c: [
        ['n1/1.1', 100],
        ['n2/1.1', 100],
        ['n3/1.1', 100],
      ],
      t: [],
    };
    cluster.inject('n1', 'n3', 1, { k: 'gossip', f: 'n3/1.1', o: 'n1/1.1', g: gossip });
    cluster.run(5000);
    expect(statesAt(cluster, 'n3')).toEqual(expect.arrayContaining(['n4/1.1 down', 'n4/1.2 weakly-up']));
    expect(statesAt(cluster, 'n4')).toEqual([]);
    isolated.clear();
    expect(cluster.runUntil(() => viewsAgree(cluster, allMembers), 8000)).toBe(true);
    const selfReports = cluster.seen.flatMap(({ member, observation: o }) =>
      member === 'n4' && o.kind === 'status' && o.subject === 'n4' ? [`${o.status} ${o.incarnation}`] : [],
    );
    expect(selfReports).toEqual(['alive 1', 'alive 2']);
  });

  it('members whose welcome was lost join, although the first member restarts and their seeds have not joined', () => {
    const five = namesOf(5);
    const cluster = new ProtocolCluster({ names: five, channels: [{ protocol: akka, settings: quick }], seed });
    // Only n5 gets its welcome, and it is no member's seed.
    cluster.latency = ({ from, to, message }) =>
      from === 'n1' && to !== 'n5' && (message as { k: string }).k !== 'yes' ? undefined : 1;
    cluster.startAll();
    expect(cluster.runUntil(() => statesAt(cluster, 'n5').length === 5, 1000)).toBe(true);
    cluster.kill('n1');
    cluster.latency = () => 1;
    cluster.start('n1', { restore: true });
    expect(
      cluster.runUntil(
        () =>
          viewsAgreeOn(
            cluster,
            five,
            five.map((name) => `${name}/1`),
          ),
        20_000,
      ),
    ).toBe(true);
  });

  it('a member that was removed before its welcome arrived joins as its next incarnation', () => {
    const cluster = createCluster(seed);
    cluster.startAll();
    cluster.run(2000);
    cluster.kill('n4');
    cluster.latency = () => undefined;
    cluster.start('n4', { restore: true });
    const g: Gossip = { m: [['n1/1.1', UP]], s: [], r: [], c: [['n1/1.1', 1000]], t: ['n4/1.1', 'n4/1.2'] };
    cluster.inject('n4', 'n1', 1, { k: 'welcome', f: 'n1/1.1', o: 'n4/1.2', g });
    cluster.latency = () => 1;
    expect(cluster.runUntil(() => statesAt(cluster, 'n1').includes('n4/1.3 up'), 10_000)).toBe(true);
  });

  it('a first member that restarts alone forms a second cluster, and the two merge', () => {
    const cluster = createCluster(seed);
    cluster.startAll();
    expect(cluster.runUntil(() => viewsAgree(cluster, allMembers), 5000)).toBe(true);
    cluster.kill('n1');
    cluster.latency = ({ from, to }) => (from === 'n1' || to === 'n1' ? undefined : 1);
    cluster.start('n1', { restore: true });
    expect(cluster.runUntil(() => statesAt(cluster, 'n1').includes('n1/1.2 up'), 2000)).toBe(true);
    cluster.latency = () => 1;
    expect(cluster.runUntil(() => viewsAgree(cluster, allMembers), 20_000)).toBe(true);
    expect(statesAt(cluster, 'n1')).toEqual(statesAt(cluster, 'n4'));
  });

  it('stale gossip does not admit a superseded incarnation that the receiver never knew', () => {
    const cluster = createCluster(seed);
    cluster.latency = ({ from, to }) => (from === 'n3' || to === 'n3' ? undefined : 1);
    cluster.startAll();
    cluster.kill('n3');
    cluster.start('n3', { restore: true });
    cluster.latency = () => 1;
    expect(cluster.runUntil(() => statesAt(cluster, 'n1').includes('n3/1.2 up'), 10_000)).toBe(true);
    const g: Gossip = { ...welcome, m: [['n1/1.1', UP], ...welcome.m.slice(0, 1)] };
    cluster.inject('n1', 'n3', 1, { k: 'gossip', f: 'n3/1.1', o: 'n1/1.1', g });
    cluster.run(3000);
    expect(
      cluster.seen.some(({ observation: o }) => o.kind === 'lifecycle' && o.subject === 'n3' && o.incarnation === 1),
    ).toBe(false);
  });

  it('stale gossip does not resurrect a removed member', () => {
    const cluster = createCluster(seed);
    cluster.startAll();
    expect(cluster.runUntil(() => statesAt(cluster, 'n1').length === 4, 5000)).toBe(true);
    cluster.run(2000);
    const old = cluster.sent.filter(
      ({ from, to, message }) => from === 'n3' && to === 'n1' && (message as { k: string }).k === 'gossip',
    );
    expect(old.length).toBeGreaterThan(0);
    cluster.kill('n3');
    cluster.start('n3', { restore: true });
    expect(cluster.runUntil(() => statesAt(cluster, 'n1').includes('n3/1.2 up'), 10_000)).toBe(true);
    for (const { message } of old) cluster.inject('n1', 'n3', 1, message);
    cluster.run(3000);
    expect(statesAt(cluster, 'n1').filter((one) => one.startsWith('n3/'))).toEqual(['n3/1.2 up']);
  });

  it('a leader that another member marks unreachable sends InitJoin to all unknown members, but not to itself', () => {
    const cluster = createCluster(seed);
    cluster.latency = () => undefined;
    cluster.start('n3');
    const g: Gossip = {
      m: [
        ['n3/1.1', UP],
        ['n4/1.1', UP],
      ],
      s: ['n4/1.1'],
      r: [['n4/1.1', 1, ['n3/1.1']]],
      c: [['n4/1.1', 3]],
      t: [],
    };
    cluster.inject('n3', 'n4', 1, { k: 'welcome', f: 'n4/1.1', o: 'n3/1.1', g });
    cluster.sent.length = 0;
    cluster.run(1000);
    const contacted = cluster.sent.filter(({ message }) => (message as { k: string }).k === 'init').map(({ to }) => to);
    expect([...new Set(contacted)].sort()).toEqual(['n1', 'n2']);
  });

  it.each([
    ['akka', akka, true],
    ['if only the first former incarnation is taken down, not', akkaDownsOneFormer, false],
  ] as const)('a member listed under two old incarnations is readmitted: %s', (_, protocol, isAdmitted) => {
    const cluster = createCluster(seed, protocol);
    cluster.latency = () => undefined;
    cluster.start('n4');
    const g: Gossip = {
      m: [
        ['n3/1.1', DOWN],
        ['n3/1.2', UP],
        ['n4/1.1', UP],
      ],
      s: ['n3/1.2'],
      r: [['n4/1.1', 1, ['n3/1.2']]],
      c: [['n3/1.2', 3]],
      t: [],
    };
    cluster.inject('n4', 'n3', 1, { k: 'welcome', f: 'n3/1.2', o: 'n4/1.1', g });
    cluster.latency = () => 1;
    cluster.start('n3');
    cluster.kill('n3');
    cluster.start('n3');
    expect(cluster.runUntil(() => viewsAgreeOn(cluster, ['n3', 'n4'], ['n3/2', 'n4/1']), 10_000)).toBe(isAdmitted);
  });
});

function viewsAgreeOn(cluster: ProtocolCluster, members: readonly string[], alive: readonly string[]): boolean {
  return members.every((name) => (cluster.view(name) as AkkaView).alive.join() === alive.join());
}

describe('gossip states', () => {
  const state = (m: Gossip['m'], t: readonly string[] = []): Gossip => ({ m, s: [], r: [], c: [], t });

  it('mark all but the latest incarnation of a member as down when merged', () => {
    const a = state([['n1/1.1', UP]]);
    const b = state([['n1/1.2', JOINING]]);
    const both = [
      ['n1/1.1', DOWN],
      ['n1/1.2', JOINING],
    ];
    expect(mergeGossip(a, b).m).toEqual(both);
    expect(mergeGossip(b, a).m).toEqual(both);
    expect(mergeGossip(a, state([], ['n1/1.2'])).m).toEqual([['n1/1.1', DOWN]]);
    expect(mergeGossip(a, state([['n2/1.2', UP]])).m).toEqual([
      ['n1/1.1', UP],
      ['n2/1.2', UP],
    ]);
  });

  it('reveal when one has pruned a clock entry that the other still has', () => {
    const older = { ...state([['n1/1.1', UP]]), c: [['n2/1.1', 5] as const] };
    expect(hasPrunedClockEntry(older, state([['n1/1.1', UP]], ['n2/1.1']))).toBe(true);
    expect(hasPrunedClockEntry(state([['n1/1.1', UP]], ['n2/1.1']), older)).toBe(true);
    expect(hasPrunedClockEntry(older, state([['n1/1.1', UP]], ['n3/1.1']))).toBe(false);
  });
});

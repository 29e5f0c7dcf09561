import { expect, test } from 'vitest';
import type { MemberStatus } from '../../impl/protocol.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { formatExitReason } from '../model/recorded/exit-reason.ts';
import type { MembershipAnomalies } from '../model/verdict.ts';
import { TestHistory } from './history.testkit.ts';
import { membershipAnomalies } from './membership-anomalies.ts';

const PARTITION: PlannedFault = {
  id: 'cut',
  type: 'partition',
  shape: 'one',
  atMs: 2000,
  untilMs: 5000,
  cuts: [{ from: ['n1'], to: ['n2'] }],
};

class MembershipFixture extends TestHistory {
  constructor(faults: readonly PlannedFault[] = []) {
    super({ channels: [{ name: 'swim', role: 'membership', bounds: { detectionMs: 1000 } }], faults });
    for (const member of this.members) {
      for (const subject of this.members) if (subject !== member) this.marks(1, member, subject, 'alive');
    }
  }

  marks(atMs: number, member: string, subject: string, status: MemberStatus): this {
    return this.observe(atMs, member, 'swim', { kind: 'status', subject, subjectLife: 0, status, incarnation: 0 });
  }

  anomalies(): MembershipAnomalies | undefined {
    const context = this.end(12_000).context();
    for (const line of this.lines) context.facts.line(line);
    return membershipAnomalies(context);
  }
}

test('reports a running, connected member that was marked dead', () => {
  expect(new MembershipFixture().marks(3000, 'n2', 'n1', 'dead').marks(7000, 'n2', 'n1', 'alive').anomalies()).toEqual({
    wronglyDead: { channel: 'swim', subject: 'n1', observer: 'n2', forMs: 4000 },
    falsePositives: 1,
    falseDeaths: 1,
    connectedDeaths: 1,
    separatedDeaths: 0,
  });
  expect(new MembershipFixture().marks(3000, 'n2', 'n1', 'dead').anomalies()?.wronglyDead).toMatchObject({
    forMs: 9000,
    lasts: true,
  });
});

test('excludes the time in which a fault separated observer and subject', () => {
  const fixture = new MembershipFixture([PARTITION])
    .fault(2000, 'cut', 'partition', 'start')
    .fault(5000, 'cut', 'partition', 'end');
  fixture.marks(3000, 'n2', 'n1', 'dead').marks(7000, 'n2', 'n1', 'alive');
  // n3 could always reach n1 and cannot have heard it from n2, but its false positive lasted less than a second.
  fixture.marks(2100, 'n3', 'n1', 'dead').marks(2600, 'n3', 'n1', 'alive');
  expect(fixture.anomalies()).toMatchObject({
    wronglyDead: { observer: 'n2', forMs: 2000 },
    falsePositives: 1,
    falseDeaths: 2,
    separatedDeaths: 1,
    connectedDeaths: 1,
  });
});

test('counts members as connected at 10% packet loss', () => {
  const loss = (probability: number): PlannedFault => ({
    id: 'loss',
    type: 'loss',
    links: 'all',
    probability,
    atMs: 1000,
    untilMs: 6000,
  });
  for (const [lossRate, forMs] of [
    [0.1, 4000],
    [0.9, 1000],
  ] as const) {
    const fixture = new MembershipFixture([loss(lossRate)])
      .fault(1000, 'loss', 'loss', 'start')
      .fault(6000, 'loss', 'loss', 'end');
    fixture.marks(3000, 'n2', 'n1', 'dead').marks(7000, 'n2', 'n1', 'alive');
    expect(fixture.anomalies()?.wronglyDead).toMatchObject({ forMs });
  }
});

test('marking the previous incarnation of a restarted member dead is not a false positive', () => {
  const fixture = new MembershipFixture().member('n1', 3000, 'crash').up('n1', 5000, 1, 2);
  const status = { kind: 'status', subject: 'n1', subjectLife: 1 } as const;
  fixture.observe(5000, 'n1', 'swim', { ...status, status: 'alive', incarnation: 2 });
  fixture.observe(5100, 'n2', 'swim', { ...status, status: 'dead', incarnation: 1 });
  fixture.observe(5400, 'n2', 'swim', { ...status, status: 'alive', incarnation: 2 });
  expect(fixture.anomalies()?.falseDeaths).toBeUndefined();
});

test('a false positive ends when the observer crashes', () => {
  const fixture = new MembershipFixture().marks(3000, 'n2', 'n1', 'dead').member('n2', 5000, 'crash');
  const wronglyDead = fixture.up('n2', 6000, 1, 2).marks(6001, 'n2', 'n1', 'alive').anomalies()?.wronglyDead;
  expect(wronglyDead).toEqual({ channel: 'swim', subject: 'n1', observer: 'n2', forMs: 2000 });
});

test('counts paused members that were marked dead separately', () => {
  const fixture = new MembershipFixture()
    .member('n1', 2000, 'pause')
    .marks(4000, 'n2', 'n1', 'dead')
    .member('n1', 8000, 'resume');
  expect(fixture.marks(8100, 'n2', 'n1', 'alive').anomalies()).toEqual({ pausedDeaths: 1, pausedMembers: ['n1'] });
});

test('a late update about a real crash is not a false positive', () => {
  const fixture = new MembershipFixture()
    .member('n1', 2000, 'crash')
    .marks(3000, 'n2', 'n1', 'dead')
    .up('n1', 4000, 1, 2);
  expect(fixture.marks(8000, 'n2', 'n1', 'alive').anomalies()?.wronglyDead).toBeUndefined();
});

test('reports a crash that all members suspected but none declared', () => {
  const fixture = new MembershipFixture()
    .member('n1', 2000, 'crash')
    .marks(3000, 'n2', 'n1', 'suspect')
    .marks(3000, 'n3', 'n1', 'suspect');
  expect(fixture.anomalies()?.undeclared).toEqual({
    channel: 'swim',
    member: 'n1',
    forMs: 10_000,
    observers: 2,
    missed: 2,
    suspecting: 2,
  });
});

test('reports no undetected crash for a system that never marks members dead', () => {
  const history = new TestHistory({ channels: [{ name: 'etcd', role: 'membership', bounds: {} }] });
  const status = { kind: 'status', subject: 'n1', subjectLife: 0, status: 'alive', incarnation: 0 } as const;
  for (const member of ['n2', 'n3']) history.observe(1, member, 'etcd', status);
  history.member('n1', 1000, 'crash').end(12_000);
  const context = history.context();
  for (const line of history.lines) context.facts.line(line);
  expect(membershipAnomalies(context)).toBeUndefined();
});

test('counts members that the system shut down on purpose', () => {
  const fixture = new MembershipFixture();
  for (const member of ['n1', 'n2']) {
    const reason = formatExitReason({ cause: 'downed', detail: 'pause_minority' });
    fixture.add({ type: 'member', time: 3e9, member, life: 1, event: 'crash', reason });
  }
  expect(fixture.anomalies()).toMatchObject({ stopped: 2, of: 3 });
});

test.each([
  [999, undefined],
  [1000, 1000],
])('reports a false positive of %d ms with the duration %s', (ms, forMs) => {
  const fixture = new MembershipFixture().marks(3000, 'n2', 'n1', 'dead').marks(3000 + ms, 'n2', 'n1', 'alive');
  expect(fixture.anomalies()?.wronglyDead?.forMs).toBe(forMs);
});

test.each([
  [1999, undefined],
  [2000, 1],
  [8000, 1],
  [8001, undefined],
])('with a pause from 2 to 8 s, counts a dead status at %d ms as one of a paused member: %s', (atMs, count) => {
  const fixture = new MembershipFixture().member('n1', 500, 'pause').member('n1', 600, 'resume');
  fixture.member('n1', 2000, 'pause').member('n1', 8000, 'resume').marks(atMs, 'n2', 'n1', 'dead');
  expect(fixture.anomalies()?.pausedDeaths).toBe(count);
});

test.each([
  [1500, undefined],
  [4000, 1],
  [5999, 1],
  [6000, undefined],
])('with a restart at 4 s, counts a dead status at %d ms as one just after a restart: %s', (atMs, count) => {
  const anomalies = new MembershipFixture()
    .member('n1', 3500, 'crash')
    .up('n1', 4000, 1, 2)
    .marks(atMs, 'n2', 'n1', 'dead')
    .anomalies();
  expect([anomalies?.falseDeaths, anomalies?.returnedDeaths]).toEqual([1, count]);
});

test('counts detections across a partition separately', () => {
  const fixture = new MembershipFixture([PARTITION])
    .fault(2000, 'cut', 'partition', 'start')
    .member('n1', 3000, 'crash');
  expect(fixture.marks(4000, 'n2', 'n1', 'dead').marks(4000, 'n3', 'n1', 'dead').anomalies()).toEqual({
    apartDeaths: 1,
  });
});

test.each([
  [11_000, 1000],
  [11_001, undefined],
])('reports an undetected crash at %d ms, in a run of 12 s, with the duration %s', (atMs, forMs) => {
  expect(new MembershipFixture().member('n1', atMs, 'crash').anomalies()?.undeclared?.forMs).toBe(forMs);
});

test('reports the first of the longest undetected crashes, and counts the others', () => {
  const fixture = new MembershipFixture().member('n1', 1000, 'crash').up('n1', 2500, 1, 2);
  fixture.member('n1', 3000, 'crash').up('n1', 6000, 1, 3).member('n2', 7000, 'crash').up('n2', 10_000, 1, 2);
  expect(fixture.anomalies()?.undeclared).toEqual({
    channel: 'swim',
    member: 'n1',
    forMs: 3000,
    observers: 2,
    missed: 2,
    suspecting: 0,
    others: 2,
  });
});

test.each([
  [1000, 'n1', 0],
  [2000, 'n1', 1],
  [4999, 'n1', 1],
  [5000, 'n1', 0],
  [3000, 'n2', 0],
])('for a crash of n1 from 2 to 5 s, counts a suspicion at %d ms of %s as %d', (atMs, subject, suspecting) => {
  const fixture = new MembershipFixture()
    .member('n1', 2000, 'crash')
    .marks(3000, 'n2', 'n1', 'dead')
    .up('n1', 5000, 1, 2);
  fixture.marks(atMs, 'n3', subject, 'suspect').marks(atMs < 2000 ? 1100 : 5100, 'n3', subject, 'alive');
  expect(fixture.anomalies()?.undeclared).toEqual({
    channel: 'swim',
    member: 'n1',
    forMs: 3000,
    observers: 2,
    missed: 1,
    suspecting,
  });
});

test.each([
  [2000, 'first'],
  [2001, 'second'],
])('of two protocols with false positives of 2000 and %d ms, reports the %s', (ms, channel) => {
  const channels = [
    { name: 'first', role: 'membership' },
    { name: 'second', role: 'membership', bounds: { detectionMs: 1000 } },
  ];
  const history = new TestHistory({ channels });
  const marks = (atMs: number, name: string, status: MemberStatus) =>
    history.observe(atMs, 'n2', name, { kind: 'status', subject: 'n1', subjectLife: 1, status, incarnation: 0 });
  for (const [name, forMs] of [
    ['first', 2000],
    ['second', ms],
  ] as const) {
    marks(3000, name, 'dead');
    marks(3000 + forMs, name, 'alive');
  }
  const context = history.member('n1', 8000, 'crash').end(12_000).context();
  for (const line of history.lines) context.facts.line(line);
  // Only the second protocol has a detection bound.
  expect(membershipAnomalies(context)).toMatchObject({
    wronglyDead: { channel },
    falsePositives: 2,
    undeclared: { channel: 'second' },
  });
});

test('counts a member that was shut down on purpose, also if it restarted', () => {
  const reason = formatExitReason({ cause: 'downed', detail: 'pause_minority' });
  const fixture = new MembershipFixture().add({
    type: 'member',
    time: 3e9,
    member: 'n1',
    life: 1,
    event: 'crash',
    reason,
  });
  expect(fixture.up('n1', 3500, 1, 2).anomalies()).toEqual({ stopped: 1, of: 3 });
});

test.each<[string, number, MemberStatus, object | undefined]>([
  ['names a partition that outlasts the bound', 5000, 'alive', { observer: 'n2', forMs: 3000, views: 2, unaware: 2 }],
  ['does not name one within the bound', 3000, 'alive', undefined],
  ['takes a suspicion for noticing it', 5000, 'suspect', { observer: 'n3', views: 2, unaware: 1 }],
  ['names one that only some members miss', 5000, 'dead', { observer: 'n3', subject: 'n1', views: 2, unaware: 1 }],
])('%s', (_, untilMs, status, expected) => {
  const fixture = new MembershipFixture([{ ...PARTITION, untilMs, cuts: [{ from: ['n1'], to: ['n2', 'n3'] }] }])
    .fault(2000, 'cut', 'partition', 'start')
    .marks(2500, 'n2', 'n1', status)
    .fault(untilMs, 'cut', 'partition', 'end');
  expect(fixture.anomalies()?.missedPartition).toEqual(expected && expect.objectContaining(expected));
});

import { describe, expect, it } from 'vitest';
import { API_WORKLOAD, CALL_API } from '../../../domain/model/systems/api.ts';
import type { ApiObservation } from '../../../impl/api-observation.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { loss, outcomeOf, pause, Scenario } from '../common/scenario.testkit.ts';
import { createApiChecker, watchApi } from './api.ts';
import { Health, processEndOf } from './health.ts';

type Of<Kind> = Extract<ApiObservation, { kind: Kind }>;
type Outcome = Of<'return'>['outcome'] | 'open';
type Case = readonly [name: string, expected: string, build: (run: Calls) => Calls];

const ALL = ['n1', 'n2', 'n3'];
const NONE = 'not-applicable';

/** Without faults, the cluster is healthy from 2 s on. n1 makes all calls, which take 100 ms. */
class Calls extends Scenario {
  #call = 0;

  constructor(faults: readonly PlannedFault[] = [], role = 'other') {
    super({ channels: [{ name: 'p', role }], faults });
    this.planned(0, 'n1', API_WORKLOAD, 'p', CALL_API, null);
  }

  call(atMs: number, outcome: Outcome = 'ok', extra: Partial<Of<'call'>> = {}): this {
    const call = ++this.#call;
    this.observe(atMs, 'n1', 'p', { kind: 'call', call, action: 'act', peer: 'n2', isDisruptive: false, ...extra });
    if (outcome === 'open') return this;
    return this.observe(atMs + 100, 'n1', 'p', { kind: 'return', call, outcome, error: 'oops' });
  }

  /** The message is due 1.1 s later. */
  send(atMs: number, extra: Partial<Of<'send'>> = {}, outcome: Outcome = 'ok'): this {
    const message = { topic: 't', payloads: ['x'], withinMs: 1000, atMostOnce: true, isGossip: false, ...extra };
    return this.call(atMs, outcome).observe(atMs, 'n1', 'p', { kind: 'send', call: this.#call, ...message });
  }

  receive(atMs: number, ...members: string[]): this {
    for (const member of members) this.observe(atMs, member, 'p', { kind: 'receive', topic: 't', payload: 'x' });
    return this;
  }

  write(atMs: number, value: string, outcome: Outcome = 'ok', withinMs = 1000): this {
    this.call(atMs, outcome);
    return this.observe(atMs, 'n1', 'p', { kind: 'write', call: this.#call, key: 'k', value, withinMs });
  }

  hold(atMs: number, value: string, members = ALL): this {
    for (const member of members) this.observe(atMs, member, 'p', { kind: 'hold', key: 'k', value });
    return this;
  }

  result(name: string) {
    return this.finish().property(createApiChecker, name);
  }
}

describe('healthy periods', () => {
  const periodsOf = (run: Calls, call = 0) =>
    new Health(run.finish().replay())
      .periodsFor(call)
      .map(({ from, until, members }) => `${from / 1e9}-${until / 1e9} ${members.length}`)
      .join(', ');
  const views = () => new Calls([], 'membership').meet();
  const marked = (run: Calls, atMs: number, status: 'alive' | 'dead' | 'suspect', life = 1) =>
    run.mark(atMs, 'n1', 'n3', status, life).mark(atMs, 'n2', 'n3', status, life);
  const crashed = () => views().member('n3', 5000, 'crash');
  const restarted = () => crashed().up('n3', 6000, 2).mark(6000, 'n3', 'n1', 'alive').mark(6000, 'n3', 'n2', 'alive');

  it.each<readonly [string, string, () => Calls]>([
    ['begin 2 s after the start', '2-Infinity 3', views],
    ['resume 2 s after a pause', '2-5 3, 8-Infinity 3', () => new Calls([pause('n2', 5000, 6000)])],
    ['allow for back-off after loss', '2-5 3, 9-Infinity 3', () => new Calls([loss(5000, 6000)])],
    ['exclude a crash', '2-5 3, 7-Infinity 3', () => new Calls().member('n3', 5000, 'crash').up('n3', 5000, 2)],
    [
      'exclude a leave from its start',
      '2-5 3, 8-Infinity 2',
      () => new Calls().member('n3', 5000, 'leave').member('n3', 6000, 'stop'),
    ],
    ['exclude a false suspicion', '2-5 3, 8-Infinity 3', () => marked(marked(views(), 5000, 'suspect'), 6000, 'alive')],
    [
      'wait until a crash is detected',
      '2-5 3, 9-Infinity 2',
      () => marked(marked(crashed(), 6000, 'suspect'), 7000, 'dead'),
    ],
    ['never resume if a crash is not detected', '2-5 3', crashed],
    ['wait until views have the new life', '2-5 3, 11-Infinity 3', () => marked(restarted(), 9000, 'alive', 2)],
    ['do not exist while a member is unknown', '', () => new Calls([], 'membership').meet(['n1', 'n2'])],
  ])('%s', (_, expected, build) => {
    expect(periodsOf(build())).toBe(expected);
  });

  it('exclude a disruptive call, except for that call itself', () => {
    const run = (outcome: Outcome) => new Calls().call(4900, outcome, { isDisruptive: true });
    expect(periodsOf(run('ok'))).toBe('2-4.9 3, 7-Infinity 3');
    expect(periodsOf(run('open'))).toBe('2-4.9 3');
    expect(periodsOf(run('ok'), 1)).toBe('2-Infinity 3');
  });
});

describe('api-calls', () => {
  it.each<readonly [atMs: number, Outcome, isLocal: boolean, expected: string]>([
    [3000, 'ok', false, 'valid'],
    [3000, 'rejected', false, 'valid'],
    [3000, 'open', false, NONE],
    [1999, 'error', false, 'valid'],
    [2000, 'error', false, 'fault-free'],
    [4899, 'error', false, 'fault-free'],
    [4900, 'error', false, 'valid'],
    [5500, 'timeout', false, 'unresponsive'],
    [5500, 'error', true, 'fault-free'],
    [11_899, 'error', true, 'fault-free'],
    [11_900, 'error', true, 'valid'],
    [15_000, 'error', true, 'valid'],
    [15_001, 'error', true, 'fault-free'],
  ])('with loss at 5-6 s and a pause at 12-13 s: at %i ms, %s, local %s: %s', (atMs, outcome, isLocal, expected) => {
    const run = new Calls([loss(5000, 6000), pause('n1', 12_000, 13_000)]).call(atMs, outcome, { isLocal });
    expect(outcomeOf(run.result('api-calls'))).toBe(expected);
  });

  it('excuses an error if the peer is down', () => {
    expect(new Calls().member('n2', 100, 'crash').call(5000, 'error').result('api-calls').verdict).toBe('valid');
  });

  it('counts the outcomes', () => {
    const run = new Calls().call(500, 'error').call(3000).call(4000, 'rejected').call(5000, 'rejected').call(6000);
    expect(run.result('api-calls')).toMatchObject({
      judged: 5,
      reason: '5 calls returned, and none of the 4 on a healthy cluster failed',
      details: { healthy: 4, rejected: 2, failed: 1 },
    });
  });

  it('names the actions that failed, and cites the first', () => {
    const run = new Calls().call(3000, 'error', { action: 'put' }).call(4000, 'timeout').call(5000);
    expect(run.result('api-calls')).toMatchObject({
      judged: 3,
      violations: 2,
      details: { causes: ['act', 'put'] },
      witness: { summary: 'put: at 3.000 s, a call on n1 failed on a healthy cluster: oops' },
    });
  });
});

describe('api-data', () => {
  const gossip = { isGossip: true };

  it.each<Case>([
    ['all others receive it at the deadline', 'valid', (run) => run.send(3000).receive(4100, 'n2', 'n3')],
    ['one receives it late', 'undelivered', (run) => run.send(3000).receive(4100, 'n2').receive(4101, 'n3')],
    ['its only recipient receives it', 'valid', (run) => run.send(3000, { to: ['n2'] }).receive(3500, 'n2')],
    ['another member receives it', 'misrouted', (run) => run.send(3000, { to: ['n2'] }).receive(3500, 'n2', 'n3')],
    ['nobody sent it', 'unwritten', (run) => run.receive(3500, 'n2')],
    ['it arrives twice', 'duplicate', (run) => run.send(3000).receive(3500, 'n2', 'n3', 'n3')],
    ['it may arrive twice', 'valid', (run) => run.send(3000, { atMostOnce: false }).receive(3500, 'n2', 'n3', 'n3')],
    ['it was sent twice', 'valid', (run) => run.send(3000).send(3200).receive(3500, 'n2', 'n3', 'n3')],
    [
      'two processes of a member receive it',
      'valid',
      (run) => run.send(3000).receive(3500, 'n2', 'n3').member('n3', 5000, 'crash').up('n3', 6000).receive(6000, 'n3'),
    ],
    ['its call failed', NONE, (run) => run.send(3000, {}, 'error')],
    ['it has no deadline', NONE, (run) => run.send(3000, { withinMs: 0 })],
    ['the cluster has not settled', NONE, (run) => run.send(1999)],
    ['a member crashes before the deadline', NONE, (run) => run.send(3000).member('n3', 4000, 'crash')],
    ['its recipient is down', NONE, (run) => run.member('n3', 100, 'crash').send(3000, { to: ['n3'] })],
    ['it is lost after a crash', 'undelivered', (run) => run.member('n3', 100, 'crash').send(3000)],
    ['it is due when the run ends', 'undelivered', (run) => run.send(18_900)],
    ['it is due after the run', NONE, (run) => run.send(18_901)],
    ['gossip reaches nobody', 'undelivered', (run) => run.send(3000, gossip)],
    ['gossip reaches some', 'valid', (run) => run.send(3000, gossip).receive(3500, 'n2')],
    ['gossip is lost after a crash', NONE, (run) => run.member('n3', 100, 'crash').send(3000, gossip)],
    ['gossip may have gone to a bystander', NONE, (run) => run.send(3000, { ...gossip, to: ['n2'] })],
  ])('a message, if %s: %s', (_, expected, build) => {
    expect(outcomeOf(build(new Calls()).result('api-data'))).toBe(expected);
  });

  it.each<Case>([
    ['all hold it at the deadline', 'valid', (run) => run.write(3000, 'a').hold(4100, 'a')],
    ['it arrives late', 'unreplicated', (run) => run.write(3000, 'a').hold(4101, 'a')],
    ['one member lacks it', 'unreplicated', (run) => run.write(3000, 'a').hold(3500, 'a', ['n1', 'n2'])],
    ['it is undone', 'reverted', (run) => run.write(3000, 'a').hold(3500, 'a').hold(4101, '', ['n2'])],
    ['it is reported again', 'valid', (run) => run.write(3000, 'a').hold(3500, 'a').hold(5000, 'a')],
    [
      'it flaps before the deadline',
      'valid',
      (run) => run.write(3000, 'a').hold(3200, 'a').hold(3300, '').hold(3400, 'a'),
    ],
    ['it deletes what nobody has', 'valid', (run) => run.write(3000, '')],
    [
      'a later one replaces it',
      'valid',
      (run) => run.write(3000, 'a').hold(3500, 'a').write(5000, 'b').hold(5000, 'b'),
    ],
    ['it is replaced at the deadline', 'valid', (run) => run.write(3000, 'a').write(4100, 'b').hold(4200, 'b')],
    ['its call failed', NONE, (run) => run.write(3000, 'a', 'error')],
    ['its call was rejected', NONE, (run) => run.write(3000, 'a', 'rejected')],
    ['its call never returned', NONE, (run) => run.write(3000, 'a', 'open')],
    ['it has no deadline', NONE, (run) => run.write(3000, 'a', 'ok', 0)],
    ['it is concurrent', NONE, (run) => run.write(3000, 'a').write(3100, 'b')],
    ['it follows another', 'unreplicated', (run) => run.write(3000, 'a').write(3101, 'b')],
    ['an earlier call may still take effect', NONE, (run) => run.write(3000, 'a', 'timeout').write(5000, 'b')],
    ['its writer crashes', NONE, (run) => run.write(3000, 'a').member('n1', 3500, 'crash')],
    ['it arrives once the cluster has settled', 'valid', (run) => run.write(500, 'a').hold(3000, 'a')],
    [
      'a restart loses it',
      'unreplicated',
      (run) => run.write(3000, 'a').hold(3500, 'a').member('n3', 5000, 'crash').up('n3', 6000, 2),
    ],
    ['it is due when the run ends', 'unreplicated', (run) => run.write(18_900, 'a')],
    ['it is due after the run', NONE, (run) => run.write(18_901, 'a')],
  ])('a write, if %s: %s', (_, expected, build) => {
    expect(outcomeOf(build(new Calls()).result('api-data'))).toBe(expected);
  });

  it('counts arrivals and receipts apart', () => {
    const run = new Calls().send(3000).receive(3500, 'n2', 'n3').write(5000, 'a').hold(5500, 'a');
    expect(run.result('api-data')).toMatchObject({ judged: 6, details: { arrived: 4, received: 2 } });
  });

  it('cites the value that a member had instead', () => {
    expect(new Calls().write(3000, 'a').result('api-data').witness?.summary).toBe(
      'act: at 3.000 s, n1 wrote "a" to k, but on a healthy cluster n1 still had no value at 4.100 s',
    );
  });
});

it('has results only for what the run contains', () => {
  const plain = new Scenario({ channels: [] }).finish();
  expect(plain.check(createApiChecker)).toEqual([]);
  expect(watchApi(plain.context())).toBeUndefined();
  expect(new Calls().call(3000).finish().check(createApiChecker)).toMatchObject([{ name: 'api-calls' }]);
});

it.each([
  [true, { verdict: 'valid', judged: 2, reason: '1 assertion held' }],
  [
    false,
    { verdict: 'invalid', violations: 2, witness: { summary: 'sorted: at 3.000 s, this did not hold on n1: why' } },
  ],
])('reports an assertion that holds: %s', (holds, expected) => {
  const run = new Calls();
  for (const member of ['n1', 'n2'])
    run.observe(3000, member, 'p', { kind: 'assert', name: 'sorted', holds, details: 'why' });
  expect(run.result('assertions')).toMatchObject(expected);
});

it.each<readonly [string, boolean, (run: Calls) => Calls]>([
  ['a call that returned', false, (run) => run.call(3000)],
  ['an open call', true, (run) => run.call(3000, 'open')],
  ['an open call of a crashed process', false, (run) => run.call(3000, 'open').member('n1', 4000, 'crash')],
  ['a message in flight', true, (run) => run.send(9500)],
  ['an overdue message', false, (run) => run.send(3000)],
  ['a write in flight', true, (run) => run.write(9500, 'a')],
  ['a replicated write', false, (run) => run.write(9500, 'a').hold(9700, 'a')],
])('the run waits for %s: %s', (_, expected, build) => {
  const context = build(new Calls()).phase(10_000, 'heal').replay();
  expect(watchApi(context)?.isPending(context)).toBe(expected);
});

describe('health', () => {
  const periodsOf = (run: Calls) =>
    new Health(run.finish().replay()).periodsFor(0).map(({ from, until }) => [from / 1e6, until / 1e6]);
  const views = (life = 1) => new Calls([], 'membership').meet(ALL, life);
  const restarted = (run: Calls, life: number) =>
    run
      .member('n3', 5000, 'crash')
      .up('n3', 6000, 2)
      .mark(6000, 'n3', 'n1', 'alive', life)
      .mark(6000, 'n3', 'n2', 'alive', life);

  it.each<readonly [string, number[][], () => Calls]>([
    [
      'a restart, in views without lives',
      [
        [2000, 5000],
        [8000, Infinity],
      ],
      () => restarted(views(0), 0),
    ],
    ['a restart that views do not show', [[2000, 5000]], () => restarted(views(), 1)],
    [
      'a wrong view that ends with its observer',
      [
        [2000, 3000],
        [9500, Infinity],
      ],
      () =>
        views()
          .mark(3000, 'n3', 'n1', 'dead')
          .member('n3', 7000, 'crash')
          .mark(7500, 'n1', 'n3', 'dead')
          .mark(7500, 'n2', 'n3', 'dead'),
    ],
    [
      'two wrong views',
      [
        [2000, 3000],
        [6000, 9000],
        [12_000, Infinity],
      ],
      () =>
        views()
          .mark(3000, 'n1', 'n2', 'dead')
          .mark(4000, 'n1', 'n2', 'alive')
          .mark(9000, 'n1', 'n2', 'suspect')
          .mark(10_000, 'n1', 'n2', 'alive'),
    ],
    ['a wrong view of the member itself', [[2000, Infinity]], () => views().mark(3000, 'n1', 'n1', 'dead')],
    [
      'a crash and a late restart',
      [
        [2000, 3000],
        [5000, 8000],
        [10_000, Infinity],
      ],
      () => new Calls().member('n3', 3000, 'crash').up('n3', 8000),
    ],
    ['a call that is not disruptive', [[2000, Infinity]], () => new Calls().call(5000)],
    [
      'a disruptive call that ends with its process',
      [
        [2000, 3000],
        [9000, Infinity],
      ],
      () => new Calls().call(3000, 'open', { isDisruptive: true }).member('n1', 7000, 'crash'),
    ],
  ])('has the right periods after %s', (_, expected, build) => {
    expect(periodsOf(build())).toEqual(expected);
  });

  it('resumes only once a crashed member has a status that fits each time', () => {
    const run = views().member('n3', 3000, 'crash').mark(4000, 'n1', 'n3', 'dead').mark(4000, 'n2', 'n3', 'left');
    run.up('n3', 9000).mark(9000, 'n3', 'n1', 'alive').mark(9000, 'n3', 'n2', 'alive');
    run.mark(11_000, 'n1', 'n3', 'alive').mark(10_000, 'n2', 'n3', 'alive');
    expect(periodsOf(run)).toEqual([
      [2000, 3000],
      [6000, 9000],
      [13_000, Infinity],
    ]);
  });

  it('computes the periods once for all calls that are not disruptive', () => {
    const health = new Health(
      new Calls().call(3000).call(4000).call(5000, 'ok', { isDisruptive: true }).finish().replay(),
    );
    expect(health.periodsFor(1)).toBe(health.periodsFor(2));
    expect(health.periodsFor(3)).not.toEqual(health.periodsFor(1));
  });

  it('is local only if no fault at all disturbs the call', () => {
    const health = new Health(new Calls([pause('n1', 3000, 4000), pause('n1', 9000, 9500)]).finish().replay());
    expect([3.5e9, 7e9, 9.2e9].map((time) => health.isLocallyHealthy(time, time))).toEqual([false, true, false]);
  });

  it('knows when the process that reported a line ended', () => {
    const { timeline } = new Calls().member('n1', 3000, 'crash').up('n1', 5000).finish().replay();
    expect([2e9, 4e9, 6e9].map((time) => processEndOf(timeline, { member: 'n1', time }))).toEqual([3e9, 4e9, Infinity]);
  });
});

describe('the messages of calls', () => {
  const gossip = { isGossip: true };
  const reuse: PlannedFault = {
    id: 'r',
    type: 'replace',
    targets: ['n3'],
    restart: 'with-state',
    foreignMember: true,
    atMs: 8000,
    untilMs: 9000,
  };

  it.each<readonly [name: string, arrived: number, received: number, violations: number, build: () => Calls]>([
    ['gossip reaches all', 1, 2, 0, () => new Calls().send(3000, gossip).receive(3500, 'n2', 'n3')],
    ['gossip reaches some', 1, 1, 0, () => new Calls().send(3000, gossip).receive(3500, 'n2')],
    ['gossip misses its only recipient', 0, 0, 0, () => new Calls().send(3000, { ...gossip, to: ['n2'] })],
    ['gossip misses all its recipients', 0, 0, 1, () => new Calls().send(3000, { ...gossip, to: ['n2', 'n3'] })],
    ['gossip is lost before a crash', 0, 0, 1, () => new Calls().send(3000, gossip).member('n3', 9000, 'crash')],
    ['a message reaches some', 0, 1, 1, () => new Calls().send(3000).receive(3500, 'n2')],
    [
      'one of two payloads arrives',
      1,
      2,
      1,
      () => new Calls().send(3000, { payloads: ['x', 'y'] }).receive(3500, 'n2', 'n3'),
    ],
    ['the sender is down', 0, 0, 0, () => new Calls().member('n1', 100, 'crash').send(3000)],
    [
      'each of two recipients gets its own',
      2,
      2,
      0,
      () =>
        new Calls()
          .send(3000, { to: ['n2'] })
          .send(3200, { to: ['n3'] })
          .receive(3500, 'n2', 'n3'),
    ],
    [
      'another member may have the address',
      1,
      2,
      0,
      () => new Calls([loss(15_000, 16_000), reuse]).send(3000, { to: ['n2'] }).receive(3500, 'n2', 'n3'),
    ],
    [
      'one of two sends may be duplicated',
      2,
      4,
      0,
      () => new Calls().send(3000).send(3200, { atMostOnce: false }).receive(3500, 'n2', 'n3', 'n3', 'n3'),
    ],
  ])('if %s, %i arrived, %i were received, and %i checks fail', (_, arrived, received, violations, build) => {
    expect(build().result('api-data')).toMatchObject({ violations, details: { arrived, received } });
  });

  it('are due from their own time if that follows the return of the call', () => {
    const message = { topic: 't', payloads: ['x', 'x'], withinMs: 1000, atMostOnce: true, isGossip: false };
    const run = new Calls().call(3000).observe(5000, 'n1', 'p', { kind: 'send', call: 1, ...message });
    expect(run.receive(6000, 'n2', 'n3').result('api-data').reason).toBe(
      '2 payloads received intact; 2 messages and values arrived in time on a healthy cluster',
    );
  });

  it.each<readonly [string, (run: Calls) => Calls]>([
    [
      '3.000 s, n1 sent "x" on a healthy cluster, and it did not reach n3 within 1 s',
      (run) => run.send(3000).receive(3500, 'n2'),
    ],
    ['3.500 s, n2 received "x", which nobody sent', (run) => run.receive(3500, 'n2')],
    [
      '3.500 s, n3 received "x", which was meant for others',
      (run) => run.send(3000, { to: ['n2'] }).receive(3500, 'n2', 'n3'),
    ],
    ['3.600 s, n3 received "x" again', (run) => run.send(3000).receive(3500, 'n2', 'n3').receive(3600, 'n3')],
  ])('are cited: at %s', (text, build) => {
    expect(build(new Calls()).result('api-data').witness?.summary).toBe(`t: at ${text}`);
  });

  it('are checked even if the plan has no calls', () => {
    const run = new Scenario({ channels: [] }).observe(3000, 'n2', 'p', { kind: 'receive', topic: 't', payload: 'x' });
    expect(run.finish().check(createApiChecker)).toMatchObject([
      { name: 'api-data', reason: '1 of 1 checks failed: t' },
    ]);
  });
});

describe('the writes of calls', () => {
  it.each<readonly [name: string, arrived: number, violations: number, build: (run: Calls) => Calls]>([
    ['a value is replaced before it arrives', 3, 0, (run) => run.write(3000, 'a').write(4100, 'b').hold(4200, 'b')],
    ['a value is replaced after its deadline', 3, 3, (run) => run.write(3000, 'a').write(4101, 'b').hold(4200, 'b')],
    ['a value flaps at its deadline', 3, 0, (run) => run.write(3000, 'a').hold(4100, 'b').hold(4100, 'a')],
    ['a deletion is followed at once by a write', 0, 0, (run) => run.write(3000, '').write(3100, 'b')],
    [
      'a write is concurrent with only the last of two',
      3,
      0,
      (run) => run.write(3000, '').write(5000, 'a').write(5100, 'b'),
    ],
    [
      'one call writes twice',
      3,
      0,
      (run) =>
        run
          .write(3000, 'a')
          .observe(3050, 'n1', 'p', { kind: 'write', call: 1, key: 'k', value: 'b', withinMs: 1000 })
          .hold(3500, 'b'),
    ],
    [
      'a member holds the value as it restarts',
      6,
      0,
      (run) => run.write(3000, 'a').hold(3500, 'a').member('n3', 5000, 'crash').up('n3', 6000).hold(6000, 'a', ['n3']),
    ],
    ['an earlier call never returns', 0, 0, (run) => run.write(3000, 'a', 'open').write(5000, 'b')],
    ['an earlier call failed', 0, 3, (run) => run.write(3000, 'a', 'error').write(5000, 'b')],
  ])('if %s, %i arrived and %i checks fail', (_, arrived, violations, build) => {
    expect(build(new Calls()).result('api-data')).toMatchObject({ violations, details: { arrived } });
  });

  it('are cited with the value to which a member went back', () => {
    expect(new Calls().write(3000, '').hold(5000, 'a', ['n2']).result('api-data').witness).toMatchObject({
      summary: 'act: at 3.000 s, n1 wrote no value to k, but on a healthy cluster n2 went back to "a" at 5.000 s',
      lines: [{ kind: 'write' }, { kind: 'hold' }],
    });
  });
});

it('checks the calls of one protocol among several, and says if none returned', () => {
  const run = new Calls().planned(0, 'n1', 'register', 'q', 'read', null).call(3000, 'open');
  expect(run.result('api-calls').reason).toBe('no call ran to its end: its member was down, or lacks the action');
});

it('waits for one open call among those that returned', () => {
  const context = new Calls().call(3000).call(4000, 'open').phase(10_000, 'heal').replay();
  expect(watchApi(context)?.isPending(context)).toBe(true);
});

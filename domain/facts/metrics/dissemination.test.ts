import { describe, expect, it } from 'vitest';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import type { Plan } from '../../model/plan.ts';
import type { Metrics } from '../../model/results/measurements.ts';
import type { CheckContext } from '../checker.ts';
import { Facts } from '../facts.ts';
import { TestHistory } from '../history.testkit.ts';
import type { Propagated } from '../propagation.ts';
import { measureDissemination } from './dissemination.ts';
import { MetricRecorder } from './recorder.ts';
import { reportedBy, reportedFor } from './sink.testkit.ts';

const MS = 1e6;
const END_MS = 10_000;

/** A history of one protocol, `p`, in which n1 takes all requests. */
class Spread extends TestHistory {
  constructor(size = 4, faults: readonly PlannedFault[] = []) {
    const members = Array.from({ length: size }, (_, index) => `n${index + 1}`);
    super({ members, channels: [{ name: 'p', role: 'map' }], faults });
  }

  write(atMs: number, version: string, outcome: 'ok' | 'info' = 'ok'): this {
    const operation = this.invoke(atMs, 'n1', 'register', 'p', 'write', { key: 'k', value: version });
    this.observe(atMs, 'n1', 'p', { kind: 'apply', key: 'k', version, operation });
    return this.complete(atMs + 1, operation, outcome, { version });
  }

  apply(atMs: number, version: string, ...members: string[]): this {
    for (const member of members) this.observe(atMs, member, 'p', { kind: 'apply', key: 'k', version });
    return this;
  }

  broadcast(atMs: number): this {
    const operation = this.invoke(atMs, 'n1', 'broadcast', 'p', 'broadcast', 'x');
    return this.observe(atMs, 'n1', 'p', { kind: 'broadcast', operation, sequence: 1 }).deliver(atMs, 'n1');
  }

  deliver(atMs: number, ...members: string[]): this {
    for (const member of members)
      this.observe(atMs, member, 'p', { kind: 'deliver', origin: 'n1', originLife: 1, sequence: 1, value: 'x' });
    return this;
  }

  fold(plan: Plan = this.plan): { facts: Facts; metrics: Metrics; notDue: object | undefined } {
    const [context, recorder] = [{ ...this.context(), plan }, new MetricRecorder()];
    const facts = new Facts({ ...context, sink: recorder });
    for (const line of this.end(END_MS).lines) facts.line(line);
    const { metrics, notDue } = recorder.end({ ...context, facts, timeline: facts.timeline });
    return { facts, metrics, notDue };
  }
}

describe('a write', () => {
  it('is timed until half, 95% and all of the members have it', () => {
    const history = new Spread().write(100, 'v1').apply(110, 'v1', 'n2').apply(120, 'v1', 'n3', 'n2');
    const { metrics, facts } = history.apply(140, 'v1', 'n4').fold();
    expect(metrics).toMatchObject({
      write_p50_ms: { count: 1, max: 10 },
      write_p95_ms: { max: 40 },
      'register/write_all_ms': { max: 40 },
    });
    expect(facts.propagationOf('p')).toMatchObject([{ acknowledgedAt: 101 * MS, reachedAllAt: 140 * MS }]);
  });

  it('is censored if a member never has it', () => {
    const { metrics, facts } = new Spread().write(100, 'v1').apply(110, 'v1', 'n2').fold();
    const never = { count: 1, never: 1, max: END_MS - 100 };
    expect(metrics).toMatchObject({ write_p50_ms: { max: 10 }, write_p95_ms: never, write_all_ms: never });
    expect(facts.propagationOf('p')).toMatchObject([{ reachedAllAt: undefined }]);
  });

  it('that is replaced counts until a newer version is everywhere, acknowledged or not', () => {
    const { metrics } = new Spread()
      .write(100, 'v1')
      .write(200, 'v2', 'info')
      .apply(900, 'v2', 'n2', 'n3', 'n4')
      .fold();
    expect(metrics.write_all_ms).toMatchObject({ count: 1, max: 800 });
  });

  it('that loses to an earlier one needs only reach the members that lack that one', () => {
    const history = new Spread().write(100, 'v2').apply(110, 'v2', 'n2', 'n3');
    const op = history.invoke(200, 'n4', 'register', 'p', 'write', { key: 'k', value: 'v1' });
    history.complete(205, op, 'ok', { version: 'v1' }).apply(300, 'v2', 'n4');
    expect(history.fold().metrics).toMatchObject({
      write_p50_ms: { min: 5, max: 10 },
      write_all_ms: { min: 100, max: 200 },
    });
  });

  it('has shares that leave out members which are gone for good', () => {
    const history = new Spread(6).write(100, 'v1').apply(110, 'v1', 'n2').apply(130, 'v1', 'n3', 'n4');
    const { metrics } = history.member('n5', 500, 'crash').member('n6', 500, 'leave').fold();
    expect(metrics).toMatchObject({ write_p50_ms: { max: 10 }, write_p95_ms: { max: 30 }, write_all_ms: { max: 30 } });
  });

  it.each([[[]], [['n4']]])('is not timed at a member that was down; %j catch up', (members) => {
    const history = new Spread()
      .member('n4', 50, 'crash')
      .write(100, 'v1')
      .apply(110, 'v1', 'n2')
      .apply(130, 'v1', 'n3');
    const { metrics } = history
      .up('n4', 900, 1, 2)
      .apply(3000, 'v1', ...members)
      .fold();
    expect(metrics).toMatchObject({ write_p50_ms: { max: 10 }, write_p95_ms: { max: 30 }, write_all_ms: { max: 30 } });
  });

  it('is timed to 1% in a large cluster', () => {
    const history = new Spread(1000).write(0, 'v1');
    for (let member = 2; member <= 1000; member++) history.apply(member, 'v1', `n${member}`);
    const within = (ms: number) => ({ max: expect.toSatisfy((value: number) => Math.abs(value / ms - 1) < 0.01) });
    expect(history.fold().metrics).toMatchObject({ write_p50_ms: within(500), write_p95_ms: within(950) });
  });

  it('is not lost, but unobserved, if members hold what they did not report', () => {
    const history = new Spread().write(100, 'v1').view(9000, 'n2', 1, 'p', 'digest', { k: ['v1', 'v1'] });
    const { metrics, notDue } = history.fold();
    expect([metrics.write_all_ms, notDue]).toEqual([
      undefined,
      expect.not.objectContaining({ write_all_ms: expect.anything() }),
    ]);
  });
});

describe('a broadcast', () => {
  /** n4 lacks the broadcast. */
  const partial = (faults?: PlannedFault[]): Spread => new Spread(4, faults).broadcast(100).deliver(130, 'n2', 'n3');
  const complete = (count: number, max: number) => ({
    delivery_ms: { count, max },
    broadcast_all_ms: { count: 1, max },
    broadcasts_complete_share: 1,
    broadcasts_missing: 0,
  });
  const missing = (watchedMs: number) => ({
    delivery_ms: { count: 3, never: 1, min: 30, max: watchedMs },
    broadcast_all_ms: { count: 1, never: 1, max: watchedMs },
    broadcasts_complete_share: 0,
    broadcasts_missing: 1,
    broadcasts_missing_share: 1,
  });
  const byzantine = (member: string): PlannedFault[] => [
    { id: 'b', type: 'byzantine', channel: 'p', behaviour: 'withhold', atMs: 0, untilMs: END_MS, targets: [member] },
  ];
  const restarted = (life: number): Spread => partial().member('n4', 700, 'crash').up('n4', 5700, life, 2);

  it.each([
    ['runs', partial(), missing(9900)],
    [
      'is paused',
      partial().member('n4', 200, 'pause').member('n4', 900, 'resume').deliver(900, 'n4'),
      complete(3, 800),
    ],
    ['crashes for good', partial().member('n4', 200, 'crash'), complete(2, 30)],
    ['gets it and then crashes', partial().deliver(150, 'n4').member('n4', 200, 'crash'), complete(3, 50)],
    ['leaves', partial().member('n4', 200, 'leave'), complete(2, 30)],
    ['is Byzantine', partial(byzantine('n4')), complete(2, 30)],
    ['restarts and never gets it', restarted(1), missing(4900)],
    ['restarts without state and never gets it', restarted(2), missing(4900)],
    ['restarts and catches up', restarted(1).deliver(6000, 'n4'), complete(3, 900)],
    [
      'gets it again in a new life',
      partial().deliver(150, 'n4').member('n4', 200, 'crash').up('n4', 900, 2).deliver(950, 'n4'),
      complete(3, 50),
    ],
  ])('with a receiver that %s', (_, history, expected) => {
    expect(history.fold().metrics).toMatchObject(expected);
  });

  it.each([
    ['was down', 'crash', 50, 30, true],
    ['was leaving', 'leave', 50, 30, true],
    ['crashed while it was in flight', 'crash', 600, 30, true],
    ['crashed after it was lost', 'crash', 601, 30, false],
    ['crashed while it was in flight in a slow protocol', 'crash', 3100, 1000, true],
    ['crashed after a slow protocol had lost it', 'crash', 3101, 1000, false],
  ] as const)('to a receiver that %s', (_, event, atMs, waitMs, isApart) => {
    const history = () =>
      new Spread()
        .member('n4', atMs, event)
        .broadcast(100)
        .deliver(100 + waitMs, 'n2', 'n3')
        .member('n4', 4000, 'crash')
        .up('n4', 5000, 1, 2);
    const [lost] = history().fold().facts.propagationOf('p');
    expect(lost).toMatchObject({ reached: 2, reachedAllAt: undefined, missed: { length: isApart ? 0 : 1 } });
    expect(lost?.down).toEqual(isApart ? { receivers: 1, missed: 1 } : undefined);
    const { facts, metrics } = history().deliver(7000, 'n4').fold();
    expect(metrics).toMatchObject(isApart ? complete(2, waitMs) : complete(3, atMs + 1900));
    expect(facts.propagationOf('p')).toMatchObject([
      { reachedAllAt: 7000 * MS, ...(isApart && { down: { receivers: 1, missed: 0 } }) },
    ]);
  });

  it('is missed by a receiver that was back when it was sent', () => {
    const history = new Spread().member('n4', 10, 'crash').up('n4', 100, 1, 2).broadcast(100).deliver(130, 'n2', 'n3');
    expect(history.fold().metrics).toMatchObject(missing(9900));
  });

  it('is missed although its origin crashed right after accepting it', () => {
    expect(partial().member('n1', 131, 'crash').up('n1', 900, 1, 2).fold().metrics).toMatchObject(missing(9900));
  });

  it('need not reach a member that joins later', () => {
    const history = partial();
    const members = history.plan.members.with(3, { name: 'n4', startAtMs: 101 });
    expect(history.fold({ ...history.plan, members }).metrics).toMatchObject(complete(2, 30));
  });

  it('is timed even if a delivery is logged before the origin accepts', () => {
    const { metrics } = new Spread().deliver(105, 'n2').broadcast(100).deliver(130, 'n3', 'n4').fold();
    expect(metrics['p/delivery_ms']).toMatchObject({ count: 3, min: 5, max: 30 });
  });

  it('counts for redundancy wherever it is delivered, as the messages do', () => {
    const { facts } = partial(byzantine('n2')).write(200, 'v1').apply(230, 'v1', 'n2', 'n3').fold();
    expect([facts.broadcasts.get('p')?.remoteDeliveries, facts.writes.get('p')?.remoteApplies]).toEqual([2, 2]);
  });

  it('of a Byzantine origin does not count', () => {
    const { metrics } = partial(byzantine('n1')).fold();
    expect([metrics.delivery_ms, metrics.broadcasts_missing]).toEqual([undefined, undefined]);
  });
});

describe('the outcome of a propagation', () => {
  /** Times are in ms. */
  const outcome = (reached: number, slowest: number, missed: number[] = [], shares: number[] = []): Propagated => ({
    op: 0,
    acknowledgedAt: 0,
    reachedAllAt: undefined,
    reached,
    slowest: slowest * MS,
    missed: missed.map((ms) => ms * MS),
    untilShares: shares.map((ms) => ms * MS),
  });

  function measure(given: { writes?: Propagated[]; readBacks?: Propagated[][]; p?: Propagated[]; q?: Propagated[] }) {
    const logOf = (outcomes: unknown[] = []) => ({ outcomes: () => outcomes });
    const facts = {
      operations: { kinds: [], scopes: (_: number, channel: number) => [channel === 0 ? 'p' : 'q'] },
      writes: new Map([['p', logOf(given.writes)]]),
      readBacks: new Map([['p', logOf(given.readBacks)]]),
      broadcasts: new Map((['p', 'q'] as const).map((name) => [name, { propagation: logOf(given[name]) }])),
    };
    const context = { facts, plan: {}, channels: [{ name: 'p' }, { name: 'q' }] } as unknown as CheckContext;
    return reportedBy((sink) => measureDissemination(sink, context));
  }

  it('of a write is censored at the receiver that has the rank of the fraction', () => {
    expect(measure({ writes: [outcome(2, 30, [400, 500, 600, 700]), outcome(0, 0)] }).samples).toEqual({
      'p/write_p50_ms': [[400, Infinity]],
      'p/write_p95_ms': [[700, Infinity]],
      'p/write_all_ms': [[700, Infinity]],
    });
  });

  it('of a write that was read back has bounds', () => {
    expect(measure({ readBacks: [[outcome(4, 30, [], [10, 20]), outcome(4, 35, [], [15, 25])]] }).samples).toEqual({
      'p/write_p50_ms': [[10, 15]],
      'p/write_p95_ms': [[20, 25]],
      'p/write_all_ms': [[30, 35]],
    });
  });

  it('of broadcasts is counted by protocol and overall', () => {
    const polled = { ...outcome(2, 50), slowestAtLeast: 25 * MS };
    const p = [outcome(2, 30), polled, outcome(0, 0), outcome(2, 30, [400, 500])];
    const { samples, values } = measure({ p, q: [outcome(0, 0, [600])] });
    expect(samples).toEqual({
      'p/broadcast_all_ms': [30, [25, 50], [500, Infinity]],
      'p/delivery_ms': [
        [400, Infinity],
        [500, Infinity],
      ],
      'q/broadcast_all_ms': [[600, Infinity]],
      'q/delivery_ms': [[600, Infinity]],
    });
    expect(values).toEqual({
      'p/broadcasts_complete_share': 0.75,
      'p/broadcasts_missing_share': 0.25,
      'p/broadcasts_missing': 1,
      'q/broadcasts_complete_share': 0,
      'q/broadcasts_missing_share': 1,
      'q/broadcasts_missing': 1,
      broadcasts_complete_share: 0.6,
      broadcasts_missing_share: 0.4,
      broadcasts_missing: 2,
    });
  });
});

const [NO_WRITE, NO_BROADCAST] = ['no write was sent', 'no broadcast was sent'];

it.each<[string, number, boolean, (string | undefined)[]]>([
  ['read', 2, true, [NO_WRITE, NO_BROADCAST, NO_BROADCAST]],
  ['write', 2, false, [undefined, NO_BROADCAST, NO_BROADCAST]],
  ['delete', 2, false, [undefined, NO_BROADCAST, NO_BROADCAST]],
  ['add', 2, false, [NO_WRITE, NO_BROADCAST, NO_BROADCAST]],
  ['add', 2, true, [undefined, NO_BROADCAST, NO_BROADCAST]],
  ['broadcast', 2, false, [NO_WRITE, undefined, undefined]],
  ['broadcast', 1, false, [NO_WRITE, 'the cluster has only one member', undefined]],
])('an unacknowledged %s among %i members (real system: %s) decides what is due', (f, size, isSystem, expected) => {
  const history = new Spread(size);
  for (const each of ['members', f]) history.invoke(5, 'n1', 'register', 'p', each, { key: 'k' });
  const plan = { ...history.plan, ...(isSystem && { systemData: { isCompared: false } }) };
  const { notDue } = reportedFor(history, measureDissemination, { plan });
  expect([notDue.write_all_ms, notDue.delivery_ms, notDue.broadcasts_missing]).toEqual(expected);
});

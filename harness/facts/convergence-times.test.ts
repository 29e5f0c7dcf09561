import { describe, expect, it } from 'vitest';
import type { Data, MemberStatus } from '../../impl/protocol.ts';
import type { CheckedChannel } from '../model/claims/channel-claims.ts';
import type { Plan } from '../model/plan.ts';
import { convergenceTimeOf } from './convergence-times.ts';
import { Facts } from './facts.ts';
import { type TestChannel, TestHistory } from './history.testkit.ts';

const MS = 1e6;

/** The protocol under test is `main`. Times are in ms. */
class ConvergenceFixture extends TestHistory {
  constructor(role: string, fields: Partial<TestChannel> = {}) {
    super({
      channels: [
        { name: 'other', role: 'map' },
        { name: 'main', role, ...fields },
      ],
    });
  }

  /** The operation ends 10 ms later. */
  request(atMs: number, f: string, type: 'ok' | 'fail' = 'ok', channel = 'main'): this {
    return this.complete(atMs + 10, this.invoke(atMs, 'n1', 'register', channel, f, { key: 'a', value: atMs }), type);
  }

  marks(atMs: number, member: string, subject: string, status: MemberStatus): this {
    return this.observe(atMs, member, 'main', { kind: 'status', subject, subjectLife: 1, status, incarnation: 0 });
  }

  /**
   * Heals at 10,000 ms. Each round has one digest per member. Round r has responses 100 r, 100 r + 10 and 100 r + 20 ms
   * later.
   */
  polls(rounds: readonly string[], views: readonly Data[] = []): this {
    this.phase(10_000, 'heal');
    for (const [index, digests] of rounds.entries()) {
      for (const [at, member] of this.members.entries())
        this.view(10_100 + 100 * index + 10 * at, member, index + 1, 'main', digests.charAt(at), views[at]);
    }
    return this;
  }

  /** n1 accepts the broadcast 10 ms later. n2 delivers it after 50 ms, and n3 at `lastMs`, if at all. */
  broadcast(atMs: number, lastMs?: number, withinMs?: number): this {
    const operation = this.invoke(atMs, 'n1', 'broadcast', 'main', 'broadcast', 'x');
    const delivery = { kind: 'deliver', origin: 'n1', originLife: 1, sequence: operation, value: 'x' } as const;
    this.observe(atMs + 10, 'n1', 'main', { kind: 'broadcast', operation, sequence: operation });
    this.observe(atMs + 50, 'n2', 'main', delivery);
    return lastMs === undefined ? this : this.observe(lastMs, 'n3', 'main', { ...delivery, withinMs });
  }

  convergence(
    momentsMs: readonly number[],
    fields: Pick<Plan, 'hasFormed' | 'systemData'> = {},
  ): (string | number[])[] {
    const context = this.end(12_000).context();
    const plan = { ...context.plan, ...fields, closing: { ...context.plan.closing, watchMs: 1000 } };
    const facts = new Facts({ ...context, plan });
    for (const line of this.lines) facts.line(line);
    const timeOf = convergenceTimeOf(
      { ...context, plan, facts, timeline: facts.timeline },
      context.channels[1] as CheckedChannel,
      0,
    );
    return momentsMs.map((atMs) => {
      const time = timeOf(atMs * MS);
      return typeof time === 'string' ? time : time.map((ns) => ns / MS);
    });
  }
}

const exactly = (...timesMs: readonly number[]) => timesMs.map((atMs) => [atMs, atMs]);

describe('convergence by polls', () => {
  const written = () => new ConvergenceFixture('map').request(200, 'write');

  it("has nothing to show before the protocol's first acknowledged change", () => {
    const test = new ConvergenceFixture('map')
      .request(20, 'read')
      .request(40, 'write', 'fail')
      .request(60, 'write', 'ok', 'other');
    test.request(200, 'write').request(400, 'write');
    expect(test.convergence([209, 210])).toEqual(['nothing', 'unobserved']);
  });

  it('lies between the start of the last unequal round and the end of the first equal one', () => {
    expect(written().polls(['aab', 'aaa']).convergence([9999, 10_000, 10_150, 10_300])).toEqual([
      [9999, 10_220],
      [10_100, 10_220],
      [10_150, 10_220],
      [10_300, 10_300],
    ]);
  });

  it('may be immediate if no round differed', () => {
    expect(written().polls(['aaa']).convergence([10_000])).toEqual([[10_000, 10_120]]);
  });

  it('never happened if the last round differed, which says nothing about moments before the heal', () => {
    expect(written().polls(['aab']).convergence([9999, 10_000])).toEqual([
      [9999, Infinity],
      [Infinity, Infinity],
    ]);
  });

  it.each<[string, Data[], string | number[]]>([
    ['aaa', [{}, {}, {}], 'nothing'],
    ['aab', [{}, {}, { a: 2 }], [Infinity, Infinity]],
    ['aaa', [7, 7, 7], [10_000, 10_120]],
  ])('with the digests %s and the views %j is %j', (digests, views, expected) => {
    expect(written().polls([digests], views).convergence([10_000])).toEqual([expected]);
  });
});

describe('convergence by arrivals', () => {
  it('is when all that was acknowledged by a moment had reached all members', () => {
    const test = new ConvergenceFixture('dissemination')
      .broadcast(200, 400)
      .broadcast(100, 900)
      .broadcast(1000, 1200)
      .broadcast(2000);
    expect(test.convergence([109, 110, 210, 950, 1009, 1010, 2010])).toEqual([
      'nothing',
      ...exactly(900, 900, 950, 1009, 1200, Infinity),
    ]);
  });

  const VERSION = { kind: 'apply', key: 'a', version: 'v1' } as const;

  /** All members have a write from 150 ms on. n2 loses it at 1000 ms. */
  function stateLost(): ConvergenceFixture {
    const test = new ConvergenceFixture('map');
    const operation = test.invoke(100, 'n1', 'register', 'main', 'write', { key: 'a', value: 7 });
    test.observe(110, 'n1', 'main', { ...VERSION, operation }).complete(120, operation, 'ok', { version: 'v1' });
    test.observe(140, 'n2', 'main', VERSION).observe(150, 'n3', 'main', VERSION);
    return test.member('n2', 1000, 'crash').up('n2', 2000, 2);
  }

  it('waits for a member that has lost its state to recover it', () => {
    expect(stateLost().observe(2500, 'n2', 'main', VERSION).convergence([120, 999, 1000, 3000])).toEqual(
      exactly(150, 999, 2500, 3000),
    );
    expect(stateLost().convergence([1000])).toEqual(exactly(Infinity));
  });

  it('does not wait for such a member if it is down at the end', () => {
    expect(stateLost().member('n2', 3000, 'crash').convergence([1000])).toEqual(exactly(1000));
  });
});

describe('convergence of membership', () => {
  const FORMED = { hasFormed: true } as const;
  const membership = () => new ConvergenceFixture('membership');

  it('is the end of the interval in which a view was wrong', () => {
    const test = membership();
    for (const member of test.members) for (const subject of test.members) test.marks(50, member, subject, 'alive');
    test.marks(1000, 'n2', 'n1', 'suspect').marks(1500, 'n2', 'n1', 'alive');
    expect(test.convergence([0, 999, 1000, 1600])).toEqual(exactly(50, 999, 1500, 1600));
  });

  it('comes from polls if members report no statuses, unless the cluster is pre-formed', () => {
    expect(membership().polls(['aab', 'aaa']).convergence([10_000])).toEqual([[10_100, 10_220]]);
    expect(membership().polls(['aab', 'aaa']).convergence([10_000], FORMED)).toEqual(exactly(10_000));
  });

  it('includes the polls from the heal on, if clients change data', () => {
    const read = () => membership().request(100, 'read');
    expect(read().request(200, 'write').polls(['aab', 'aaa']).convergence([9999, 10_000], FORMED)).toEqual([
      [9999, 9999],
      [10_100, 10_220],
    ]);
    expect(read().polls(['aab', 'aaa']).convergence([10_000], FORMED)).toEqual(exactly(10_000));
    expect(read().request(200, 'write').polls([]).convergence([10_000], FORMED)).toEqual(exactly(10_000));
  });

  /** A write is acknowledged at 2010 ms. n2 lacks it at 2300 ms, and is read again at 2400 ms. */
  function readBack(found: boolean): ConvergenceFixture {
    const test = membership().request(2000, 'write');
    test.observe(2100, 'n1', 'main', { kind: 'read-back', operation: 0, found: true });
    return test.observe(2400, 'n2', 'main', { kind: 'read-back', operation: 0, found, after: 2300 * MS });
  }
  const system = (isCompared: boolean) => ({ ...FORMED, systemData: { isCompared, readsPerSecond: 10 } });

  it('includes the writes that are read back, if members must agree on their data', () => {
    expect(readBack(true).convergence([2009, 2010, 2350], system(true))).toEqual([
      [2009, 2009],
      [2300, 2400],
      [2350, 2400],
    ]);
    expect(readBack(true).convergence([2010], system(false))).toEqual(exactly(2010));
  });

  it('waits for a missing write unless the members agree without it', () => {
    expect(readBack(false).polls(['aab']).convergence([2010], system(true))).toEqual(exactly(Infinity));
    expect(readBack(false).polls(['aaa']).convergence([2010], system(true))).toEqual(exactly(2010));
  });

  it.each<[string, number | undefined, number | undefined, number[]]>([
    ['includes a broadcast until its last delivery', 2400, undefined, [2400, 2400]],
    ['includes the bounds of a delivery that was polled', 2400, 100, [2300, 2400]],
    ['does not wait for a lost broadcast', undefined, undefined, [2010, 2010]],
  ])('%s', (_, lastMs, withinMs, bounds) => {
    const test = new ConvergenceFixture('membership', { hasAdapterDeliveries: true }).broadcast(2000, lastMs, withinMs);
    expect(test.convergence([2009, 2010, 3000], FORMED)).toEqual([[2009, 2009], bounds, [3000, 3000]]);
  });
});

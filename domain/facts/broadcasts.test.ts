import { describe, expect, it } from 'vitest';
import type { Data } from '../../impl/protocol.ts';
import { UNKNOWN_ORIGIN } from '../model/claims/broadcast-claims.ts';
import type { CompletionLine } from '../model/history.ts';
import { BroadcastLog, type Deliver } from './broadcasts.ts';
import { FaultSets, Operations } from './operations.ts';

const MS = 1e6;
const ROSTER = ['n1', 'n2', 'n3', 'n4'];
const [N1, N2, N3] = [0, 1, 2] as const;

/** Broadcast 3 of n1, whose value is `x`, unless `fields` say otherwise. */
function delivery(member: string, time: number, fields: Partial<Deliver> = {}): Deliver {
  const broadcast = { origin: 'n1', originLife: 1, sequence: 3, value: 'x' };
  return { type: 'observe', kind: 'deliver', channel: 'gossip', time, member, life: 1, ...broadcast, ...fields };
}

/** The log ignores n4. */
function setUp() {
  const operations = new Operations(ROSTER, ['gossip'], new FaultSets());
  const log = new BroadcastLog(ROSTER, new Set(['n4']), operations);
  const invoke = (op: number, time = 10, member = 'n1', value: Data = 'x'): void => {
    const line = {
      type: 'invoke',
      time,
      planned: time,
      process: op,
      op,
      member,
      workload: 'broadcast',
      channel: 'gossip',
      f: 'broadcast',
      value,
    } as const;
    operations.invoke(line, 0);
    log.invoke(line);
  };
  const complete = (op: number, type: CompletionLine['type'], value?: Data): boolean => {
    const line = { type, time: 30, process: op, op, member: 'n1', f: 'broadcast', value };
    operations.complete(line);
    return log.complete(line);
  };
  const accept = (operation: number, sequence: number): void =>
    log.accept({
      type: 'observe',
      kind: 'broadcast',
      channel: 'gossip',
      time: 20,
      member: 'n1',
      life: 1,
      operation,
      sequence,
    });
  return { log, invoke, complete, accept };
}

describe('broadcast instances', () => {
  it('are numbered by origin, life and sequence, and named by them', () => {
    const { log } = setUp();
    const ids = [
      ['n1', 1, 3],
      ['n1', 2, 3],
      ['n1', 1, 3],
      ['n1', 1, 4],
      [UNKNOWN_ORIGIN, 1, 3],
    ] as const;
    expect(ids.map(([origin, life, sequence]) => log.instance(origin, life, sequence))).toEqual([0, 1, 0, 2, 3]);
    expect(log.instances).toBe(4);
    expect([0, 1, 2, 3].map((instance) => log.name(instance))).toEqual([
      'broadcast 3 of n1',
      'broadcast 3 of n1 (life 2)',
      'broadcast 4 of n1',
      'an unknown message',
    ]);
    expect([0, 3].map((instance) => log.neverSentText(instance))).toEqual([
      ', which its origin never broadcast',
      ', which nobody broadcast',
    ]);
  });

  it('belong to an operation from the first line that links them', () => {
    const { log, invoke, complete, accept } = setUp();
    invoke(7);
    invoke(8);
    accept(7, 3);
    accept(9, 5);
    expect([
      complete(7, 'ok', { origin: 'n1', life: 1, sequence: 3 }),
      complete(8, 'ok', { origin: 'n1', life: 1, sequence: 4 }),
      complete(9, 'ok'),
    ]).toEqual([true, true, false]);
    expect([0, 1].map((at) => [log.instanceOp.get(at), log.opInstance.get(at), log.acceptedAt.get(at)])).toEqual([
      [0, 0, 20],
      [1, 1, 30],
    ]);
    expect([log.instances, log.unmatchedCount, log.conflicts]).toEqual([2, 0, []]);
  });

  it.each<[CompletionLine['type'], Data, number]>([
    ['ok', { life: 1, sequence: 3 }, 1],
    ['ok', { origin: 'n1', sequence: 3 }, 1],
    ['ok', { origin: 'n1', life: 1 }, 1],
    ['info', { origin: 'n1', life: 1, sequence: 3 }, 0],
  ])('are not created by the outcome %s with the value %j', (type, value, unmatched) => {
    const { log, invoke, complete } = setUp();
    invoke(7);
    expect(complete(7, type, value)).toBe(true);
    expect([log.instances, log.unmatchedCount]).toEqual([0, unmatched]);
  });

  it('conflict if one operation has two, or two operations share one', () => {
    const { log, invoke, accept } = setUp();
    invoke(7);
    invoke(8);
    accept(7, 3);
    accept(7, 4);
    accept(8, 3);
    expect(log.conflicts.map((conflict) => log.conflictText(conflict))).toEqual([
      'operation 7 is both broadcast 3 of n1 and broadcast 4 of n1',
      'broadcast 3 of n1 identifies both operation 7 and operation 8',
    ]);
  });
});

describe('matchIndeterminate', () => {
  it.each<[CompletionLine['type'] | 'open', number, string, string, number]>([
    ['info', 50, 'n1', 'x', 0],
    ['open', 50, 'n1', 'x', 0],
    ['info', 51, 'n1', 'x', -1],
    ['info', 50, 'n2', 'x', -1],
    ['info', 50, 'n1', 'y', -1],
    ['ok', 50, 'n1', 'x', -1],
    ['fail', 50, 'n1', 'x', -1],
  ])(
    'matches a delivery at 50 and an operation (%s, at %d, on %s, of %s) as %d',
    (outcome, time, member, value, slot) => {
      const { log, invoke, complete } = setUp();
      invoke(7, time, member, value);
      if (outcome !== 'open') complete(7, outcome);
      log.deliver(delivery('n2', 50));
      expect(log.matchIndeterminate(0)).toBe(slot);
    },
  );

  it('takes each operation without an instance once, in order of invocation', () => {
    const { log, invoke, accept } = setUp();
    for (const op of [7, 8, 9]) invoke(op);
    accept(7, 3);
    for (const sequence of [4, 5, 6]) log.deliver(delivery('n2', 50, { sequence }));
    expect([1, 1, 2, 3].map((instance) => log.matchIndeterminate(instance))).toEqual([1, 1, 2, -1]);
  });
});

describe('deliveries', () => {
  it('at ignored members count only as remote, and at unknown members not at all', () => {
    const { log } = setUp();
    for (const member of ['n1', 'n2', 'n4', 'n9']) log.deliver(delivery(member, 50));
    log.deliver(delivery('n2', 50, { sequence: 4 }));
    expect([log.deliveries, log.remoteDeliveries]).toEqual([3, 3]);
    expect(log.notDeliveredBy(0, [0, 1, 2, 3])).toEqual([2, 3]);
    expect([
      log.hasDelivered(N1, 'n1', 1, 3),
      log.hasDelivered(N3, 'n1', 1, 3),
      log.hasDelivered(N1, 'n1', 1, 9),
    ]).toEqual([true, false, false]);
    expect([log.repeated, log.differing]).toEqual([[], []]);
  });

  it('are first and last by their time, not by their position in the history', () => {
    const { log } = setUp();
    const value = () => ({ value: { text: 'x' } });
    log.deliver(delivery('n1', 50, value()));
    expect(log.firstLine(0)).toMatchObject({ member: 'n1', time: 50 });
    log.deliver(delivery('n2', 70, value()));
    log.deliver(delivery('n3', 40, value()));
    log.deliver(delivery('n1', 40, { life: 2, ...value() }));
    expect(log.firstLine(0)).toEqual({
      type: 'observe',
      kind: 'deliver',
      time: 40,
      member: 'n3',
      origin: 'n1',
      originLife: 1,
      sequence: 3,
      ...value(),
    });
    expect(log.lastAt.get(0)).toBe(70);
    expect(log.differing).toEqual([]);
    expect(log.firstLine(1)).toBeUndefined();
  });

  it('differ if their value is not that of the first one', () => {
    const { log } = setUp();
    const other = delivery('n2', 40, { value: '7' });
    for (const line of [delivery('n1', 50, { value: 7 }), other, delivery('n3', 60, { value: 7 })]) log.deliver(line);
    expect(log.differing).toEqual([{ instance: 0, line: other }]);
    expect(log.firstLine(0)).toMatchObject({ member: 'n1', time: 50, value: 7 });
  });

  it('are duplicates within one life, also across a restart with state', () => {
    const { log } = setUp();
    log.deliver(delivery('n2', 50));
    log.up('n2', 1);
    log.up('n9', 2);
    const again = delivery('n2', 60, { value: 'y' });
    log.deliver(again);
    expect([log.repeated, log.differing]).toEqual([[{ instance: 0, line: again }], []]);
  });

  it('are forgotten by a new life, but still count as ever made', () => {
    const { log } = setUp();
    for (const member of ['n2', 'n3']) log.deliver(delivery(member, 50));
    log.up('n2', 2);
    expect(log.notDeliveredBy(0, [N2, N3])).toEqual([N2]);
    expect(log.hasDelivered(N2, 'n1', 1, 3)).toBe(true);
    log.deliver(delivery('n2', 60, { life: 2 }));
    log.deliver(delivery('n3', 60, { life: 2 }));
    expect([log.lives, log.repeated, log.notDeliveredBy(0, [N2, N3])]).toEqual([[0, 2, 2, 0], [], []]);
  });

  it('of an earlier life do not count for the current one', () => {
    const { log } = setUp();
    log.up('n2', 2);
    log.deliver(delivery('n2', 50));
    expect([log.lives[N2], log.notDeliveredBy(0, [N2]), log.repeated]).toEqual([2, [N2], []]);
  });

  it('are early if they precede the invocation by more than the margin', () => {
    const { log, invoke, accept } = setUp();
    invoke(7, 50 * MS);
    accept(7, 3);
    log.deliver(delivery('n2', 30 * MS));
    expect([19, 20].map((marginMs) => log.wasDeliveredEarly(0, marginMs))).toEqual([true, false]);
  });
});

describe('invokeLine', () => {
  it('restores the invocation of a broadcast', () => {
    const { log, invoke } = setUp();
    invoke(7);
    invoke(9, 15, 'n3', { text: 'y' });
    expect(log.invokeLine(1)).toEqual({
      type: 'invoke',
      time: 15,
      op: 9,
      member: 'n3',
      f: 'broadcast',
      value: { text: 'y' },
    });
  });
});

import { describe, expect, it } from 'vitest';
import type { Data } from '../../impl/protocol.ts';
import { FaultSets, Operations } from './operations.ts';
import {
  DELETE,
  finalViewReader,
  KIND_NAMES,
  memberOfFinalView,
  READ_AS_DELETED,
  READ_AS_UNKNOWN,
  RegisterLog,
  type RegisterOpKind,
  type ReplicaState,
  WRITE,
} from './write-log.ts';

/** A log with one key, and operations of n2 at time 100. */
function setUp() {
  const roster = ['n1', 'n2'];
  const operations = new Operations(roster, ['c'], new FaultSets());
  const log = new RegisterLog(roster, operations);
  const key = log.keys.number('k');
  const invoke = (op: number, kind: RegisterOpKind, value: Data = null): number => {
    const line = { time: 100, planned: 90, process: op, op, member: 'n2', workload: 'register', channel: 'c', value };
    operations.invoke({ type: 'invoke', f: KIND_NAMES[kind], ...line }, 0);
    return log.invoke(op, kind, key, 1, value);
  };
  return { log, operations, key, invoke, replica: log.replicas[1] as ReplicaState };
}

it('the readers of final views count down from -2', () => {
  expect([0, 3].map(finalViewReader)).toEqual([-2, -5]);
  expect([-2, -5].map(memberOfFinalView)).toEqual([0, 3]);
});

it.each([
  [2, { life: 2, applied: -1, newestSeen: 0, holders: [true, true] }],
  [3, { life: 3, applied: -1, newestSeen: -1, holders: [true, false] }],
])('a boot in life %i after life 2 leaves %j', (life, expected) => {
  const { log, key, replica } = setUp();
  log.boot(1, 2);
  replica.applied.set(key, 0);
  replica.newestSeen.set(key, 0);
  for (const member of [0, 1]) log.holders.set(0, member);
  log.boot(1, life);
  expect({
    life: replica.life,
    applied: replica.applied.get(key),
    newestSeen: replica.newestSeen.get(key),
    holders: [0, 1].map((member) => log.holders.has(0, member)),
  }).toEqual(expected);
});

it('operations are numbered in order of invocation, and have the life of their member', () => {
  const { log, invoke } = setUp();
  log.boot(1, 3);
  expect([invoke(7, WRITE, 'x'), invoke(4, DELETE)]).toEqual([0, 1]);
  expect([7, 4, 5].map((op) => log.slotOf(op))).toEqual([0, 1, -1]);
  expect([log.opLife.get(1), log.valueOf(0), log.valueOf(1)]).toEqual([3, 'x', 'null']);
  log.forget(7);
  expect(log.slotOf(7)).toBe(-1);
});

describe('versions', () => {
  it('keep their first key and their earliest time', () => {
    const { log } = setUp();
    const numbers = [
      log.version('a', 0, 50),
      log.version('b', 0, 60),
      log.version('a', 2, 30),
      log.version('a', 0, 40),
    ];
    expect(numbers).toEqual([0, 1, 0, 0]);
    expect([log.versionKey.get(0), log.versionAt.get(0), log.versionAt.get(1)]).toEqual([0, 30, 60]);
  });

  it('may be empty', () => {
    expect(setUp().log.version('', 0, 10)).toBe(0);
  });

  it.each(['abcd', 'dcba', 'bdac', 'cadb', 'adbc'])('that appear as %s are ordered by their text', (order) => {
    const { log, key } = setUp();
    for (const text of order) log.version(text, key, 10);
    const ascending = [-1, ...[...'abcd'].map((text) => order.indexOf(text))];
    expect(ascending.map((a) => ascending.map((b) => log.isOlder(a, b)))).toEqual(
      ascending.map((_a, i) => ascending.map((_b, j) => i < j)),
    );
  });
});

describe('values', () => {
  it('lead to their last write, and a number differs from its text', () => {
    const { log, invoke } = setUp();
    for (const [op, value] of ['2', 2, 'x', 'x'].entries()) invoke(op, WRITE, value);
    expect(['2', 2, 'x', 'y', null, undefined].map((value) => log.writeOf(value))).toEqual([
      0,
      1,
      3,
      READ_AS_UNKNOWN,
      READ_AS_DELETED,
      READ_AS_DELETED,
    ]);
  });

  it.each<[Data, Data, boolean, string]>([
    ['x', 'x', true, 'x'],
    ['x', 'y', false, 'x'],
    [null, null, true, 'null'],
    [null, 'x', false, 'null'],
    ['y', 'y', true, 'y'],
    ['y', 'z', false, 'y'],
  ])('of one version, read as %j and then as %j, agree: %s', (first, second, isEqual, text) => {
    const { log, invoke } = setUp();
    invoke(0, WRITE, 'x');
    expect([log.recordRead(0, first, 5), log.recordRead(0, second, 6)]).toEqual([true, isEqual]);
    expect([log.firstReadBy.get(0), log.readValueText(0)]).toEqual([5, text]);
  });

  it('that were read before their write was logged are resolved later', () => {
    const { log, invoke } = setUp();
    invoke(0, WRITE, 'x');
    log.recordRead(0, 'y', 5);
    expect(log.resolveReadValue(0)).toBe(READ_AS_UNKNOWN);
    invoke(1, WRITE, 'y');
    expect(log.resolveReadValue(0)).toBe(1);
  });
});

describe('witness lines', () => {
  it('of invocations have a value only for a write', () => {
    const { log, invoke } = setUp();
    expect([log.invokeLine(invoke(7, WRITE, 'x')), log.invokeLine(invoke(8, DELETE))]).toEqual([
      { type: 'invoke', time: 100, op: 7, member: 'n2', f: 'write', value: { key: 'k', value: 'x' } },
      { type: 'invoke', time: 100, op: 8, member: 'n2', f: 'delete', value: { key: 'k' } },
    ]);
  });

  it.each(['ok', 'fail', 'info'] as const)('of a completion as %s have the version, if it is known', (type) => {
    const { log, operations, key, invoke } = setUp();
    const slot = invoke(7, DELETE);
    expect(log.completionLine(slot)).toBeUndefined();
    const line = { type, time: 200, op: 7, member: 'n2', f: 'delete' };
    operations.complete({ ...line, process: 7 });
    expect(log.completionLine(slot)).toEqual(line);
    log.opVersion.set(slot, log.version('v1', key, 200));
    expect(log.completionLine(slot)).toEqual({ ...line, value: { version: 'v1' } });
  });

  it('of a final view have one key, and nulls if there was no view', () => {
    const { log, key, replica } = setUp();
    expect(log.finalLine(1, key)).toEqual({ type: 'view', time: null, member: 'n2', view: { k: null } });
    replica.final.set(key, log.version('v1', key, 300));
    replica.finalAt = 300;
    log.recordRead(0, 'x', finalViewReader(1));
    expect(log.finalLine(1, key)).toEqual({ type: 'view', time: 300, member: 'n2', view: { k: ['v1', 'x'] } });
  });
});

import { describe, expect, it } from 'vitest';
import type { Data } from '../../impl/protocol.ts';
import type { CompletionLine, InvokeLine } from '../model/history.ts';
import { FAIL, FaultSets, INFO, OK, OPEN, Operations } from './operations.ts';

function setUp() {
  const faults = new FaultSets();
  const operations = new Operations(['n1', 'n2'], ['kv', 'cache'], faults);
  const invoke = (op: number, fields: Partial<InvokeLine> = {}): void => {
    const write = { member: 'n2', workload: 'register', channel: 'kv', f: 'write', value: null };
    operations.invoke({ type: 'invoke', time: 30, planned: 20, process: op, op, ...write, ...fields }, faults.now);
  };
  const complete = (op: number, type: CompletionLine['type'], fields: Partial<CompletionLine> = {}): void =>
    operations.complete({ type, time: 50, process: op, op, member: 'n2', f: 'write', ...fields });
  return { faults, operations, invoke, complete };
}

describe('Operations', () => {
  it('stores each operation under its id', () => {
    const { operations, invoke, complete } = setUp();
    invoke(5, { channel: 'cache' });
    invoke(2, { member: 'n9', workload: 'aggregate', f: 'read' });
    complete(5, 'ok');
    const { member, channel, kind, plannedAt, invokedAt, endedAt, outcome } = operations;
    expect([member, channel, kind, plannedAt, invokedAt, endedAt, outcome].map((column) => column.get(5))).toEqual([
      1,
      1,
      0,
      20,
      30,
      50,
      OK,
    ]);
    expect(operations.size).toBe(6);
    expect([5, 2, 3].map((op) => [operations.memberOf(op), operations.workload(op), operations.isRead(op)])).toEqual([
      ['n2', 'register', false],
      ['?', 'aggregate', true],
      ['?', '?', true],
    ]);
  });

  it('counts the first outcome of each operation that was invoked', () => {
    const { operations, invoke, complete } = setUp();
    for (const op of [0, 1, 2, 3]) invoke(op);
    complete(0, 'ok');
    complete(1, 'fail', { error: 'refused' });
    complete(2, 'info');
    complete(2, 'ok');
    complete(7, 'ok');
    expect(operations.kinds).toEqual([{ workload: 'register', f: 'write', invoked: 4, ok: 1, fail: 1, info: 1 }]);
    expect([0, 1, 2, 3, 7].map((op) => operations.outcome.get(op))).toEqual([OK, FAIL, INFO, OPEN, OPEN]);
    expect([0, 1, 2].map((op) => operations.errorOf(op))).toEqual(['', 'refused', 'no reason given']);
    expect([...operations.errors]).toEqual([
      ['fail: refused', 1],
      ['info: no reason given', 1],
    ]);
  });

  it("counts each protocol's changes, and keeps the time of its last one", () => {
    const { operations, invoke } = setUp();
    for (const [op, f] of ['write', 'delete', 'read', 'members', 'read'].entries()) invoke(op, { f, time: 100 + op });
    invoke(5, { channel: 'cache', time: 200 });
    expect([...operations.changes]).toEqual([
      ['kv', 2],
      ['cache', 1],
    ]);
    expect([...operations.lastChangeAt]).toEqual([
      ['kv', 101],
      ['cache', 200],
    ]);
  });

  it('keeps 40 distinct errors, and counts further ones together', () => {
    const { operations, invoke, complete } = setUp();
    for (let op = 0; op < 43; op++) {
      invoke(op);
      complete(op, 'fail', { error: `error ${op % 42}` });
    }
    expect(operations.errors.size).toBe(41);
    expect(['fail: error 0', 'fail: error 39', 'other errors'].map((text) => operations.errors.get(text))).toEqual([
      2, 1, 2,
    ]);
    expect(operations.errorOf(40)).toBe('other errors');
  });

  it.each<[CompletionLine['type'], Data | undefined, boolean]>([
    ['fail', { nothingToDo: true }, true],
    ['info', { nothingToDo: true }, false],
    ['fail', { nothingToDo: false }, false],
    ['fail', {}, false],
    ['fail', null, false],
    ['fail', 'nothingToDo', false],
    ['fail', undefined, false],
  ])('decides whether the outcome %s with the value %j is a no-op: %s', (type, value, isNoOp) => {
    const { operations, invoke, complete } = setUp();
    invoke(3);
    complete(3, type, { value });
    expect(operations.wasNoOp(3)).toBe(isNoOp);
  });

  it.each([
    ['delete', 'unsupported', true],
    ['delete', 'busy', false],
    ['write', 'unsupported', false],
  ])('decides whether a %s that fails as %s is a no-op: %s', (f, error, isNoOp) => {
    const { operations, invoke, complete } = setUp();
    invoke(3, { f });
    complete(3, 'fail', { error });
    expect(operations.wasNoOp(3)).toBe(isNoOp);
  });

  it('numbers the keys of each protocol, and gives other operations an empty key', () => {
    const { operations, invoke } = setUp();
    const values: Data[] = [{ key: 'a' }, { key: 'b' }, { key: 'a' }, { key: 7 }, {}, 'key', null];
    for (const [op, value] of values.entries()) invoke(op, { value });
    invoke(7, { channel: 'cache', value: { key: 'a' } });
    expect([0, 1, 2, 3, 4, 5, 6, 7].map((op) => operations.key.get(op))).toEqual([0, 1, 0, 2, 2, 2, 2, 3]);
    expect([...operations.keysOf('kv')]).toEqual([
      [0, 'a'],
      [1, 'b'],
      [2, ''],
    ]);
  });

  it('has one list of scopes for each protocol, workload and set of active faults', () => {
    const { faults, operations, invoke } = setUp();
    const workloads = ['register', 'g-set', 'echo'];
    for (const [op, workload] of workloads.entries()) invoke(op, { workload });
    faults.change('f1', 'loss', 'start');
    for (const [op, workload] of workloads.entries()) invoke(op + 3, { workload });
    invoke(6);
    for (const [channel, prefix] of [
      [-1, []],
      [0, ['kv']],
      [1, ['cache']],
    ] as const) {
      expect([0, 1, 2, 3, 4, 5].map((op) => operations.scopes(op, channel))).toEqual([
        ...workloads.map((workload) => [...prefix, workload]),
        ...workloads.map((workload) => [...prefix, workload, 'during:loss']),
      ]);
    }
    expect(operations.scopes(6, 1)).toBe(operations.scopes(3, 1));
    expect([0, 3, 9].map((op) => operations.faultsDuring(op))).toEqual([[], ['loss'], []]);
  });
});

describe('FaultSets', () => {
  it('numbers the sorted sets of active kinds of fault', () => {
    const faults = new FaultSets();
    const changes = [
      ['f1', 'pause', 'start'],
      ['f2', 'loss', 'start'],
      ['f3', 'loss', 'start'],
      ['f2', 'loss', 'end'],
      ['f3', 'loss', 'end'],
      ['f1', 'pause', 'end'],
    ] as const;
    const numbers = changes.map(([fault, kind, event]) => {
      faults.change(fault, kind, event);
      return faults.now;
    });
    expect(numbers).toEqual([1, 2, 2, 2, 1, 0]);
    expect(faults.sets).toEqual([[], ['pause'], ['loss', 'pause']]);
  });
});

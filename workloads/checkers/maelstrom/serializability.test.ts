import { expect, it } from 'vitest';
import type { ClientOperation } from './client-operation.ts';
import {
  addAntiDependencies,
  addRealTimeOrder,
  type Committed,
  type Dependents,
  findInternalAnomaly,
  type MicroOp,
} from './serializability.ts';

/** Parses `rx1 wy2`: a read of 1 from x, and a write of 2 to y. `_` is null. */
const parse = (text: string): MicroOp[] =>
  text
    .split(' ')
    .map(([f, key = '', value]): MicroOp => [f === 'r' ? 'r' : 'w', key, value === '_' ? null : Number(value)]);

function txn(op: number, from = 0, until = 0): ClientOperation {
  const line = { process: op, op, member: 'n1', f: 'txn', value: null };
  return {
    invoked: { ...line, type: 'invoke', time: from, workload: 'txn-rw-register', channel: 'p', planned: from },
    ended: { ...line, type: 'ok', time: until },
  };
}

/** Returns the edges that `add` finds, as `0<1` if transaction 0 precedes transaction 1. */
function edgesOf(add: typeof addRealTimeOrder, committed: Committed): string[] {
  const dependents: Dependents = new Map();
  add(dependents, committed);
  return [...dependents]
    .flatMap(([before, all]) => [...all].map((after) => `${before.invoked.op}<${after.invoked.op}`))
    .sort();
}

it.each([
  ['rx1 rx1 wx2 rx2 ry3', undefined],
  ['wx1 wx2', undefined],
  ['rx1 rx2', ['r', 'x', 2]],
  ['wx1 wx2 rx1', ['r', 'x', 1]],
])('the internal anomaly of %s is %j', (text, expected) => {
  expect(findInternalAnomaly(parse(text))).toEqual(expected);
});

it.each([
  [['rx1', 'rx1 wx2'], ['0<1']],
  [['rx_', 'wx2'], ['0<1']],
  [['rx_', 'rx1 wx2'], ['0<1']],
  [
    ['rx1 wx2', 'rx1 wx3'],
    ['0<1', '1<0'],
  ],
  [['rx1', 'wx2'], []],
  [['rx1', 'rx1'], []],
  [['rx_', 'rx_ wy2'], []],
  [['wx1 rx1', 'rx1 wx2'], []],
])('the anti-dependencies of %j are %j', (texts, expected) => {
  expect(edgesOf(addAntiDependencies, new Map(texts.map((text, op) => [txn(op), parse(text)])))).toEqual(expected);
});

it.each<readonly [string, (readonly [number, number])[], string[]]>([
  [
    'sequential transactions, without implied edges',
    [
      [2, 3],
      [4, 5],
      [6, 7],
    ],
    ['0<1', '1<2'],
  ],
  [
    'transactions in reverse order',
    [
      [6, 7],
      [4, 5],
      [2, 3],
    ],
    ['1<0', '2<1'],
  ],
  [
    'overlapping transactions',
    [
      [2, 5],
      [3, 6],
      [7, 8],
    ],
    ['0<2', '1<2'],
  ],
  [
    'a transaction that begins as another ends',
    [
      [2, 4],
      [4, 5],
      [6, 7],
    ],
    ['0<2', '1<2'],
  ],
  [
    'a transaction that ends as another begins',
    [
      [4, 5],
      [2, 4],
    ],
    [],
  ],
])('finds the real-time order of %s', (_, times, expected) => {
  const committed: Committed = new Map(times.map(([from, until], op) => [txn(op, from, until), []]));
  expect(edgesOf(addRealTimeOrder, committed)).toEqual(expected);
});

import { describe, expect, it } from 'vitest';
import { claim } from '../../../domain/facts/history.testkit.ts';
import type { Data } from '../../../impl/protocol.ts';
import { outcomeOf, Scenario } from '../common/scenario.testkit.ts';
import { createTransactionsChecker } from './transactions.ts';

type Txn = string | { readonly ops: string; readonly outcome?: 'fail' | 'info'; readonly response?: Data };

/** Runs transactions on n1, at 100 ms, 200 ms and so on. `rx1 wy2` reads 1 from x and writes 2 to y; `_` is null. */
function run(txns: readonly Txn[], isolation = 'read-committed', property = 'isolation'): Scenario {
  const channels = [{ name: 'p', role: 'node', claims: [claim(property)], settings: { isolation } }];
  const history = new Scenario({ channels });
  for (const [index, txn] of txns.entries()) {
    const step: Exclude<Txn, string> = typeof txn === 'string' ? { ops: txn } : txn;
    const ops = step.ops
      .split(' ')
      .map(([f = '', key = '', value]) => [f, key, value === '_' ? null : Number(value)] as const);
    const request = ops.map(([f, key, value]) => [f, key, f === 'r' ? null : value]);
    const atMs = 100 * (index + 1);
    const op = history.invoke(atMs, 'n1', 'txn-rw-register', 'p', 'txn', request);
    history.complete(atMs + 5, op, step.outcome ?? 'ok', step.response ?? { txn: ops });
  }
  return history;
}

describe('isolation', () => {
  const check = (txns: readonly Txn[], isolation?: string) =>
    run(txns, isolation).finish().property(createTransactionsChecker, 'isolation');

  it.each([
    ['read-committed', 'committed values'],
    ['read-uncommitted', 'what was written'],
  ])('at %s counts committed transactions, and reads of a value', (isolation, what) => {
    expect(check(['wx1 wy2', 'rx1 ry2 rz_', 'rz0', { ops: 'wx3', outcome: 'fail' }], isolation)).toMatchObject({
      verdict: 'valid',
      judged: 2,
      reason: `3 transactions read only ${what}, with no dependency cycle (2 reads)`,
    });
  });

  it('is unknown if nothing was read, or the history is truncated', () => {
    expect(check(['wx1', 'rx_'])).toMatchObject({ verdict: 'unknown', reason: 'no transaction read a value' });
    expect(run(['wx1', 'rx1']).check(createTransactionsChecker)).toMatchObject([{ verdict: 'unknown' }]);
  });

  const [READ, WRITE] = [
    ['r', 'x', null],
    ['w', 'y', 2],
  ];

  it.each<readonly [string, Data]>([
    ['no transaction', {}],
    ['text in place of a list', { txn: 'rw' }],
    ['too few micro-operations', { txn: [READ] }],
    ['too many micro-operations', { txn: [READ, WRITE, READ] }],
    ['text in place of a micro-operation', { txn: ['rx', WRITE] }],
    ['a write in place of a read', { txn: [['w', 'x', null], WRITE] }],
    ['another key', { txn: [['r', 'z', null], WRITE] }],
    ['another written value', { txn: [READ, ['w', 'y', 3]] }],
  ])('rejects a response with %s', (_, response) => {
    const summary = 'n1 responded with a different transaction from the one invoked at 0.100 s.';
    expect(check([{ ops: 'rx_ wy2', response }]).forms).toMatchObject([
      { form: 'malformed', count: 1, witness: { summary } },
    ]);
  });

  const [FIRST, SECOND] = ['the transaction of n1 at 0.100 s', 'the transaction of n1 at 0.200 s'];
  const cycle = (verb: string) => `Dependency cycle: ${SECOND} ${verb} ${FIRST}; ${FIRST} ${verb} the previous one.`;

  it.each<readonly [string, string, Txn[], string, number[]]>([
    [
      'unwritten',
      'read-committed',
      ['wy3', 'rx3'],
      'n1 read 3 from "x" at 0.205 s, which no transaction wrote.',
      [1, 1],
    ],
    [
      'internal',
      'read-committed',
      ['wy3', 'rx2 wx1 wx2'],
      'n1 read 2 from "x" at 0.205 s, before the same transaction wrote it.',
      [1, 1],
    ],
    [
      'internal',
      'serializable',
      ['wy3', 'wx2 rx_'],
      'n1 read null from "x" at 0.205 s, but the same transaction had read or written another value.',
      [1, 1],
    ],
    [
      'aborted-read',
      'read-committed',
      [{ ops: 'wx2', outcome: 'fail' }, 'rx2'],
      `n1 read 2 from "x" at 0.205 s, but ${FIRST}, which wrote it, was aborted.`,
      [0, 0, 1, 1],
    ],
    [
      'intermediate-read',
      'read-committed',
      ['wx2 wx3', 'rx2'],
      `n1 read 2 from "x" at 0.205 s, but ${FIRST} later overwrote it (intermediate read).`,
      [0, 0, 1, 1],
    ],
    ['cycle', 'read-uncommitted', ['rx2 wx1', 'rx1 wx2'], cycle('overwrote a value from'), [1, 1, 0, 0]],
    ['cycle', 'read-committed', ['wx1 ry2', 'wy2 rx1'], cycle('read a value from'), [1, 1, 0, 0]],
    ['cycle', 'serializable', ['wx1 ry2', 'wy2 rx1'], cycle('must follow'), [1, 1, 0, 0]],
  ])('describes the anomaly %s at %s', (form, isolation, txns, summary, ops) => {
    expect(check(txns, isolation)).toMatchObject({
      reason: expect.stringMatching(/^1 violation in [12] transactions?$/),
      forms: [{ form, count: 1, witness: { summary, lines: ops.map((op) => ({ op })) } }],
    });
  });

  it.each<readonly [string, Txn[]]>([
    ['its own intermediate write', ['wx1 rx1 wx2']],
    ['the last of two writes', ['wx1 wx2', 'rx2']],
    ['an indeterminate write', [{ ops: 'wx1', outcome: 'info' }, 'rx1']],
    ['a value twice', ['wx1', 'rx1 rx1']],
    ['a value that it then writes to another key', ['wx1', 'rx1 wy1']],
  ])('lets a transaction read %s', (_, txns) => {
    expect(check(txns).verdict).toBe('valid');
  });

  it.each([
    ['ry_ wx3 rx2 wx1', 'valid'],
    ['wy3 rx2 wx1', 'cycle'],
    ['rx_ rx2 wx1', 'cycle'],
  ])(
    'at read-uncommitted infers a write order only from reads before the first write of the key: %s is %s',
    (txn, expected) => {
      expect(outcomeOf(check([txn, 'rx1 wx2'], 'read-uncommitted'))).toBe(expected);
    },
  );
});

describe('availability', () => {
  const check = (history: Scenario) => history.finish().check(createTransactionsChecker);
  const sent = (...txns: Txn[]) => run(txns, 'read-committed', 'availability');

  it('holds if all transactions were executed', () => {
    expect(check(sent('wx1', 'wx2'))).toMatchObject([
      { name: 'availability', verdict: 'valid', reason: 'all 2 transactions on running members were executed' },
    ]);
  });

  it('is violated by a transaction that fails on a running member', () => {
    expect(check(sent('wx1', { ops: 'wx2', outcome: 'fail' }))).toMatchObject([
      { verdict: 'invalid', isLate: true, reason: '1 of 2 transactions on running members were not executed' },
    ]);
  });

  it('is unknown if the member was down', () => {
    expect(check(sent({ ops: 'wx1', outcome: 'fail' }).member('n1', 50, 'crash'))).toMatchObject([
      { verdict: 'unknown', reason: 'no transaction was sent to a running member' },
    ]);
  });
});

/**
 * Anomalies that Maelstrom finds with Elle 0.2.2 (rw-register), Knossos and Jepsen 0.3.7 (kafka), as small histories.
 */
import { describe, expect, it } from 'vitest';
import type { CreateChecker } from '../../../domain/facts/checker.ts';
import { claim, TestHistory } from '../../../domain/facts/history.testkit.ts';
import type { Data } from '../../../impl/protocol.ts';
import { split } from '../../../util/rng.ts';
import { createLinearizabilityChecker } from '../data/linearizability.ts';
import { createLogChecker } from './log.ts';
import { createTransactionsChecker } from './transactions.ts';

interface Step {
  readonly f: string;
  readonly value: Data;
  readonly response?: Data;
  readonly outcome?: 'fail' | 'info';
  /** Start and end, ms. By default the steps are sequential. */
  readonly during?: readonly [number, number];
}

function verdictOf(create: CreateChecker, workload: string, property: string, steps: readonly Step[], settings = {}) {
  const history = new TestHistory({
    channels: [{ name: 'node', role: 'dissemination', claims: [claim(property)], settings }],
  });
  for (const [i, { f, value, response, outcome = 'ok', during = [10 * i, 10 * i + 5] }] of steps.entries())
    history.complete(during[1], history.invoke(during[0], 'n1', workload, 'node', f, value), outcome, response);
  history.lines.sort((a, b) => ('time' in a ? a.time : 0) - ('time' in b ? b.time : 0));
  return history.phase(10_000, 'heal').phase(12_000, 'final').end(13_000).property(create, property).verdict;
}

describe('txn-rw-register', () => {
  const LEVELS = ['read-uncommitted', 'read-committed', 'serializable', 'strict-serializable'];
  /** Parses `rx1 wy2`: a read of 1 from x, and a write of 2 to y. `_` is null. */
  function txn(text: string, more: Partial<Step> = { during: [0, 5] }): Step {
    const ops = text.split(' ').map(([f = '', key = '', value]) => [f, key, value === '_' ? null : Number(value)]);
    const value = ops.map(([f = '', key = '', written = null]) => [f, key, f === 'r' ? null : written]);
    return { f: 'txn', value, response: { txn: ops }, ...more };
  }

  it.each<readonly [anomaly: string, weakestLevelThatForbidsIt: string | undefined, steps: readonly Step[]]>([
    ['a serial history', undefined, [txn('rx_ wx1', {}), txn('rx1 wx2 rx2', {}), txn('rx2 ry_', {})]],
    ['G0', 'read-uncommitted', [txn('wx1 ry2 wy3'), txn('wy2 rx1 wx4')]],
    ['cyclic versions', 'read-uncommitted', [txn('rx2 wx1'), txn('rx1 wx2')]],
    ['cyclic versions, with a second read', 'read-uncommitted', [txn('rx2 rx3 wx1'), txn('rx1 wx2'), txn('wx3')]],
    ['a future read', 'read-uncommitted', [txn('rx1 wx1')]],
    ['G1a', 'read-committed', [txn('wx1', { outcome: 'fail' }), txn('rx1')]],
    ['G1b', 'read-committed', [txn('wx1 wx2'), txn('rx1')]],
    ['G1c', 'read-committed', [txn('wx1 ry2'), txn('wy2 rx1')]],
    ['internal', 'serializable', [txn('wx1'), txn('wx2 rx1')]],
    ['a lost update', 'serializable', [txn('wx1'), txn('rx1 wx2'), txn('rx1 wx3')]],
    ['G-single', 'serializable', [txn('wx1 wy2'), txn('rx1 ry_')]],
    ['G2', 'serializable', [txn('wx1 wy2'), txn('rx1 ry2 wx3'), txn('rx1 ry2 wy4')]],
    ['G1c-realtime', 'strict-serializable', [txn('rx1', {}), txn('wx1', {})]],
    ['G-single-realtime', 'strict-serializable', [txn('wx1', {}), txn('rx1 wx2', {}), txn('wy3', {}), txn('rx1', {})]],
  ])('%s is invalid from %s up', (_, weakest, steps) => {
    const verdicts = LEVELS.map((isolation) =>
      verdictOf(createTransactionsChecker, 'txn-rw-register', 'isolation', steps, { isolation }),
    );
    const from = weakest === undefined ? LEVELS.length : LEVELS.indexOf(weakest);
    expect(verdicts).toEqual(LEVELS.map((_, index) => (index < from ? 'valid' : 'invalid')));
  });
});

describe('kafka', () => {
  const send = (msg: number, offset: number): Step => ({ f: 'send', value: { key: 'a', msg }, response: { offset } });
  const poll = (from: number, ...messages: Data[]): Step => ({
    f: 'poll',
    value: ['a'],
    response: { asked: { a: from }, msgs: { a: messages } },
  });
  const sent = [send(7, 0), send(8, 1), send(9, 2)];

  it.each<readonly [anomaly: string, steps: readonly Step[]]>([
    ['duplicate', [send(7, 0), poll(0, [0, 7], [1, 7])]],
    ['inconsistent-offsets', [...sent, poll(0, [0, 8])]],
    ['G1a', [{ ...send(7, 0), outcome: 'fail' }, poll(0, [0, 7])]],
    ['lost-write', [...sent, poll(0, [1, 8])]],
    ['int-poll-skip', [...sent, poll(0, [0, 7], [2, 9])]],
    ['poll-skip', [...sent, poll(0, [0, 7]), poll(1, [2, 9])]],
    ['int-nonmonotonic-poll', [...sent, poll(0, [1, 8], [0, 7])]],
    ['nonmonotonic-poll', [...sent, poll(0, [0, 7]), poll(1, [0, 7])]],
    ['nonmonotonic-send', [send(7, 1), send(8, 0)]],
    ['G1c-realtime', [poll(0, [0, 7]), send(7, 0)]],
  ])('finds %s', (_, steps) => expect(verdictOf(createLogChecker, 'kafka', 'log', steps)).toBe('invalid'));
});

describe('lin-kv', () => {
  type During = readonly [number, number];
  const key = 'k';
  const write = (value: number, during: During): Step => ({ f: 'write', value: { key, value }, during });
  const read = (value: Data, during: During): Step => ({ f: 'read', value: { key }, response: { value }, during });
  const cas = (from: number, to: number, during: During): Step => ({ f: 'cas', value: { key, from, to }, during });
  const check = (steps: readonly Step[]) => verdictOf(createLinearizabilityChecker, 'lin-kv', 'linearizability', steps);

  it.each<readonly [anomaly: string, steps: readonly Step[]]>([
    ['a write between the halves of a cas', [write(1, [0, 1]), cas(1, 2, [2, 9]), write(3, [3, 4]), read(2, [10, 11])]],
    [
      'an indeterminate cas that ignored its comparison',
      [write(1, [0, 1]), write(3, [2, 3]), { ...cas(1, 2, [4, 5]), outcome: 'info' }, read(2, [6, 7])],
    ],
    ['a cas that wrote before it compared', [write(1, [0, 9]), cas(1, 2, [0, 9]), read(2, [1, 2]), read(1, [3, 4])]],
  ])('finds %s', (_, steps) => expect(check(steps)).toBe('invalid'));

  /** Tries every order, as Knossos does. */
  function isLinearizable(steps: readonly Step[], state: Data = null): boolean {
    const certain = steps.filter(({ outcome }) => outcome === undefined);
    const firstEnd = Math.min(...certain.map(({ during }) => during?.[1] ?? 0));
    return (
      certain.length === 0 ||
      steps.some((step) => {
        const { value, from, to } = (step.response ?? step.value) as { value?: Data; from?: Data; to?: Data };
        if ((step.during?.[0] ?? 0) > firstEnd) return false;
        if (step.f !== 'write' && state !== (step.f === 'read' ? value : from)) return false;
        const rest = steps.filter((other) => other !== step);
        return isLinearizable(rest, step.f === 'cas' ? to : value);
      })
    );
  }

  it('agrees with an exhaustive search on random histories', () => {
    const random = split('lin-kv', 'histories');
    const counts = { true: 0, false: 0 };
    for (let run = 0; run < 1500; run++) {
      let written = 0;
      const steps = Array.from({ length: 3 + random.int(4) }, (_, index): Step => {
        const start = 2 * index + random.int(5);
        const during: During = [start, start + 1 + random.int(8)];
        const recent = Math.max(1, written - random.int(2));
        const roll = random.int(3);
        if (index > 0 && roll === 0) return read(recent, during);
        const step = index === 0 || roll === 1 ? write(++written, during) : cas(recent, ++written, during);
        return random.int(4) === 0 ? { ...step, outcome: 'info' } : step;
      });
      const expected = isLinearizable(steps);
      counts[`${expected}`]++;
      expect(check(steps) !== 'invalid', JSON.stringify(steps)).toBe(expected);
    }
    expect(Math.min(counts.true, counts.false)).toBeGreaterThan(100);
  });
});

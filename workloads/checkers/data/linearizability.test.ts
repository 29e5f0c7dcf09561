import { describe, expect, it } from 'vitest';
import { claim, TestHistory } from '../../../domain/facts/history.testkit.ts';
import type { Data } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { loss, pause } from '../common/scenario.testkit.ts';
import { createLinearizabilityChecker } from './linearizability.ts';

const CLAIMS = [claim('linearizability')];

/**
 * Builds a history from steps such as `n1 write a 0-10`, `n2 read nothing 20-30` or `n1 delete 40-50 info`. Times are
 * in ms.
 */
function historyOf(steps: readonly string[], claims = CLAIMS, faults: readonly PlannedFault[] = []): TestHistory {
  const history = new TestHistory({ channels: [{ name: 'kv', role: 'membership', claims }], faults });
  for (const step of steps) {
    const [, member = '', f = '', given = '', from, until, outcome] =
      /^(\w+) (\w+) ?(\w*) (\d+)-(\d+) ?(\w*)$/.exec(step) ?? [];
    const value = given === '' || given === 'nothing' ? null : given;
    const op = history.invoke(
      Number(from),
      member,
      'register',
      'kv',
      f,
      f === 'write' ? { key: 'k', value } : { key: 'k' },
    );
    const completion = (outcome || 'ok') as 'ok' | 'fail' | 'info';
    history.complete(Number(until), op, completion, f === 'read' && completion === 'ok' ? { value } : undefined);
  }
  return history;
}

const check = (...steps: string[]) =>
  historyOf(steps).end(12_000).property(createLinearizabilityChecker, 'linearizability');

const VIOLATIONS: readonly (readonly [steps: readonly string[]])[] = [
  [['n1 write a 0-10', 'n1 write b 20-30', 'n3 read a 40-50']],
  [['n1 write a 0-10', 'n1 delete 20-30', 'n3 read a 40-50']],
  [['n1 write a 0-10', 'n2 write b 20-90', 'n3 read b 30-40', 'n1 read a 50-60']],
  [['n1 write a 0-10', 'n3 read nothing 20-30']],
  [['n1 delete 0-90', 'n1 write a 10-20', 'n2 read nothing 30-40', 'n1 write b 50-60', 'n3 read nothing 70-80']],
  [['n3 read x 0-10']],
  [['n1 write x 0-10 fail', 'n3 read x 20-30']],
  [['n3 read x 0-10', 'n1 write x 20-30']],
];

it.each(VIOLATIONS)('flags the non-linearizable history %j', (steps) => {
  expect(check(...steps)).toMatchObject({ verdict: 'invalid', violations: 1, judged: 1 });
});

it('describes each violation', () => {
  const summaries = VIOLATIONS.map(([steps]) => [steps.join(', '), check(...steps).witness?.summary]);
  expect(new Set(summaries.map(([, summary]) => summary)).size).toBe(VIOLATIONS.length);
  expect(Object.fromEntries(summaries)).toMatchInlineSnapshot(`
    {
      "n1 delete 0-90, n1 write a 10-20, n2 read nothing 30-40, n1 write b 50-60, n3 read nothing 70-80": "k was empty more often than its deletions explain, for n2, n3.",
      "n1 write a 0-10, n1 delete 20-30, n3 read a 40-50": "k reappeared: it was deleted by 0.030 s, and n3 read a again at 0.040 s.",
      "n1 write a 0-10, n1 write b 20-30, n3 read a 40-50": "k reverted: n3 read a at 0.040 s, but b had replaced it by 0.030 s at the latest.",
      "n1 write a 0-10, n2 write b 20-90, n3 read b 30-40, n1 read a 50-60": "k changed between b and a more than once, but each was written only once.",
      "n1 write a 0-10, n3 read nothing 20-30": "k was empty for n3 at 0.020 s, but it contained a by 0.010 s, and no deletion explains that.",
      "n1 write x 0-10 fail, n3 read x 20-30": "n3 read x from k at 0.020 s, although the write of x was reported as failed.",
      "n3 read x 0-10": "n3 read x from k at 0.000 s, which no client wrote.",
      "n3 read x 0-10, n1 write x 20-30": "n3 read x from k by 0.010 s, before its write began.",
    }
  `);
});

it('accepts a linearizable history, and reports how many reads it checked', () => {
  const result = check('n1 write a 0-10', 'n2 write b 20-90 info', 'n3 read a 30-40', 'n3 read b 100-110');
  expect(result).toMatchObject({ verdict: 'valid', judged: 1, details: { reads: 2 } });
});

const UNCHECKED: readonly (readonly [steps: readonly string[], verdict: string])[] = [
  [['n1 write a 0-10'], 'not-applicable'],
  [['n1 read nothing 0-10'], 'not-applicable'],
  [['n1 write a 0-10', 'n1 read a 5-20'], 'unknown'],
  [['n1 write a 0-10', 'n1 read a 20-30 info'], 'unknown'],
  [['n1 write a 0-10', 'n1 write a 20-30', 'n1 read a 40-50'], 'unknown'],
];

it.each(UNCHECKED)('does not pass vacuously: %j', (steps, verdict) => {
  expect(check(...steps).verdict).toBe(verdict);
});

it('says why a key was not checked', () => {
  expect(
    Object.fromEntries(UNCHECKED.map(([steps]) => [steps.join(', '), check(...steps).reason])),
  ).toMatchInlineSnapshot(`
    {
      "n1 read nothing 0-10": "the plan has no writes for this protocol",
      "n1 write a 0-10": "the plan has no reads for this protocol",
      "n1 write a 0-10, n1 read a 20-30 info": "no key was read after an acknowledged write",
      "n1 write a 0-10, n1 read a 5-20": "no key was read after an acknowledged write",
      "n1 write a 0-10, n1 write a 20-30, n1 read a 40-50": "1 key had the same value written twice, which cannot be checked",
    }
  `);
});

it('names the faults that were active during the violation', () => {
  const history = historyOf(['n1 write a 0-10']).fault(15, 'partition-1', 'partition', 'start');
  const read = history.invoke(20, 'n2', 'register', 'kv', 'read', { key: 'k' });
  history.complete(30, read, 'ok', { value: null }).end(40);
  const { witness } = history.property(createLinearizabilityChecker, 'linearizability');
  expect(witness?.summary).toContain('partition');
  expect(witness?.summary).toMatchInlineSnapshot(
    `"k was empty for n2 at 0.020 s, but it contained a by 0.010 s, and no deletion explains that. Active faults: partition."`,
  );
});

it('does not blame a partition if members sent each other no messages', () => {
  const cuts = [{ from: ['n1'], to: ['n2'] }];
  const partition = { id: 'partition-1', type: 'partition', shape: 'one', cuts, atMs: 15, untilMs: 35 } as const;
  const history = historyOf(['n1 write a 0-10'], CLAIMS, [partition]).fault(15, 'partition-1', 'partition', 'start');
  const read = history.invoke(20, 'n2', 'register', 'kv', 'read', { key: 'k' });
  history.complete(30, read, 'ok', { value: null });
  const noTraffic = { sent: {}, received: {}, dropped: {}, wallAheadMs: 0, monotonicMs: 35 };
  history.add({ type: 'traffic', time: 35e6, member: 'n1', life: 1, since: 0, ...noTraffic });
  const { witness } = history.end(40).property(createLinearizabilityChecker, 'linearizability');
  expect(witness?.summary).toMatchInlineSnapshot(
    `"k was empty for n2 at 0.020 s, but it contained a by 0.010 s, and no deletion explains that."`,
  );
  expect(witness?.summary).not.toContain('partition');
});

it('allows for the clock error of other hosts', () => {
  const history = historyOf(['n1 write a 0-10', 'n1 write b 20-30', 'n3 read a 40-50']);
  const hosts = [{ host: 'h', members: ['n1'], errorMs: 5, uncertaintyMs: 6 }];
  history.add({ type: 'clocks', time: 60e6, hosts }).end(70);
  expect(history.property(createLinearizabilityChecker, 'linearizability').verdict).toBe('valid');
});

it("ignores a Byzantine member's responses, and treats its writes as indeterminate", () => {
  const fault = {
    id: 'b',
    type: 'byzantine',
    atMs: 0,
    untilMs: 10_000,
    targets: ['n3'],
    channel: 'kv',
    behaviour: 'forge',
  };
  const history = historyOf([
    'n3 write a 0-10',
    'n3 read x 20-30',
    'n1 read nothing 40-50',
    'n1 read a 60-70',
    'n1 write b 80-90',
    'n1 read b 100-110',
  ]);
  const withByzantine = new TestHistory({ ...history.options, faults: [fault as unknown as PlannedFault] });
  withByzantine.lines.push(...history.lines);
  withByzantine.operations.push(...history.operations);
  expect(withByzantine.end(200).property(createLinearizabilityChecker, 'linearizability').verdict).toBe('valid');
});

it('returns no result if the property is not claimed, or the workload has no keys', () => {
  expect(historyOf(['n1 write a 0-10', 'n1 read x 20-30'], []).check(createLinearizabilityChecker)).toEqual([]);
  const numbers = new TestHistory({ channels: [{ name: 'kv', role: 'membership', claims: CLAIMS }] });
  numbers.complete(10, numbers.invoke(0, 'n1', 'g-set', 'kv', 'add', 1), 'ok');
  expect(numbers.check(createLinearizabilityChecker)).toEqual([]);
});

const resultOf = (history: TestHistory) =>
  history.end(12_000).property(createLinearizabilityChecker, 'linearizability');
const verdictsOf = (history: TestHistory) =>
  history
    .end(12_000)
    .check(createLinearizabilityChecker)
    .map(({ verdict }) => verdict);
const exempting = (...intervals: (readonly [fromMs: number, untilMs: number])[]) => [
  claim('linearizability', {
    exemptions: () => intervals.map(([fromMs, untilMs]) => ({ why: 'documented', fromMs, untilMs })),
  }),
];

/** Adds an operation that takes 10 ms. */
function operate(
  history: TestHistory,
  atMs: number,
  member: string,
  f: string,
  input: Data,
  outcome: 'ok' | 'fail' | 'info' = 'ok',
) {
  return history.complete(atMs + 10, history.invoke(atMs, member, 'register', 'kv', f, input), outcome);
}

describe('compare-and-set', () => {
  const swap = (from: string, to: string) => ({ key: 'k', from, to });

  it('counts as a read and a write', () => {
    const history = historyOf(['n1 write a 0-10', 'n3 read b 40-50']);
    expect(resultOf(operate(history, 20, 'n2', 'cas', swap('a', 'b')))).toMatchObject({
      verdict: 'valid',
      reason: '1 key linearizable (2 reads after a write)',
    });
  });

  it.each<readonly [string, string, Data, 'ok' | 'fail']>([
    ['one that failed', 'cas', swap('x', 'b'), 'fail'],
    ['one without an expected value', 'cas', { key: 'k', to: 'b' }, 'ok'],
    ['one without a new value', 'cas', { key: 'k', from: 'x' }, 'ok'],
    ['another operation with the same fields', 'move', swap('x', 'b'), 'ok'],
  ])('ignores %s', (_, f, input, outcome) => {
    const history = operate(historyOf(['n1 write a 0-10', 'n3 read a 40-50']), 20, 'n2', f, input, outcome);
    expect(resultOf(history)).toMatchObject({ verdict: 'valid', details: { reads: 1 } });
  });

  it('must not replace one value twice', () => {
    const history = operate(historyOf(['n1 write a 0-10']), 20, 'n2', 'cas', swap('a', 'b'));
    expect(resultOf(operate(history, 21, 'n3', 'cas', swap('a', 'c')))).toMatchObject({
      forms: [{ form: 'non-atomic-cas', count: 1 }],
      witness: { summary: 'n2, n3 each replaced a in k, although it was written only once.' },
    });
  });

  /** An indeterminate compare-and-set from a to c takes effect after b has replaced a. */
  const nonAtomic = (claims = CLAIMS, faults: readonly PlannedFault[] = []) => {
    const history = historyOf(['n1 write a 0-10', 'n1 write b 20-30', 'n3 read c 60-70'], claims, faults);
    return operate(history, 40, 'n2', 'cas', swap('a', 'c'), 'info');
  };

  it('must find the value that it expects', () => {
    const write = { type: 'ok', member: 'n1', f: 'write', key: 'k' };
    expect(resultOf(nonAtomic()).witness).toEqual({
      summary:
        'n2 replaced a with c in k at 0.040 s, but no order of the operations makes that compare-and-set atomic.',
      lines: [
        { ...write, op: 0, value: 'a', began: 0, time: 10e6 },
        { ...write, op: 1, value: 'b', began: 20e6, time: 30e6 },
        { ...write, type: 'info', op: 3, member: 'n2', value: 'c', began: 40e6 },
        { type: 'ok', op: 2, member: 'n3', f: 'read', key: 'k', value: 'c', began: 60e6, time: 70e6 },
      ],
    });
  });

  it('need not find it during an exemption, or at a Byzantine member', () => {
    const fault = {
      id: 'b',
      type: 'byzantine',
      atMs: 0,
      untilMs: 90,
      targets: ['n2'],
      channel: 'kv',
      behaviour: 'forge',
    } as const;
    expect(verdictsOf(nonAtomic(exempting([35, 55])))).toEqual(['valid', 'not-applicable']);
    expect(verdictsOf(nonAtomic(CLAIMS, [fault]))).toEqual(['valid']);
  });
});

it.each([
  [50, 60, ['invalid']],
  [49, 60, ['valid', 'not-applicable']],
  [15, 40, ['invalid']],
  [15, 41, ['valid', 'not-applicable']],
])('a stale read from 40 to 50 ms, with an exemption from %i to %i ms, is %j', (fromMs, untilMs, verdicts) => {
  const steps = ['n1 write a 0-10', 'n1 write b 20-30', 'n3 read a 40-50', 'n3 read b 70-80'];
  expect(verdictsOf(historyOf(steps, exempting([fromMs, untilMs], [500, 600])))).toEqual(verdicts);
});

it.each([
  ['late', 'early'],
  ['early', 'late'],
])('cites the smallest witness, then the earliest, of the keys %s and %s', (...keys) => {
  const history = historyOf(['n1 write a 0-10', 'n1 write b 20-30', 'n3 read a 40-50']);
  for (const key of keys) {
    operate(history, 60, 'n1', 'write', { key, value: 'a' });
    operate(history, key === 'early' ? 80 : 100, 'n2', 'read', { key });
  }
  operate(history, 0, 'n1', 'write', { key: 'unread', value: 'a' });
  operate(operate(history, 0, 'n1', 'delete', { key: 'deleted' }), 20, 'n1', 'read', { key: 'deleted' });
  expect(resultOf(history)).toMatchObject({
    reason: '3 of 4 keys not linearizable',
    details: { reads: 4 },
    witness: { summary: expect.stringMatching(/^early was empty for n2 at 0\.080 s/) },
  });
});

it('counts a key once, and reports each form of its violations', () => {
  expect(check('n1 write a 0-10', 'n2 read x 20-30', 'n3 read nothing 40-50')).toMatchObject({
    violations: 1,
    forms: [
      { form: 'unwritten', count: 1 },
      { form: 'stale-read', count: 1 },
    ],
  });
});

it('counts only the reads that began after the first acknowledgement', () => {
  const steps = ['n2 read nothing 0-2', 'n1 write a 5-10', 'n2 read a 10-12', 'n2 read a 11-13', 'n1 write b 20-30'];
  expect(check(...steps).details).toEqual({ reads: 1 });
});

it.each([
  [['n1 write y 0-10 fail', 'n3 read x 20-30'], 'n3 read x from k at 0.020 s, which no client wrote.'],
  [
    ['n1 write a 0-90', 'n2 read a 10-20', 'n3 read nothing 30-40'],
    'k was empty for n3 at 0.030 s, but it contained a by 0.020 s, and no deletion explains that.',
  ],
  [
    ['n1 delete 0-90', 'n1 write a 10-20', 'n3 read nothing 30-40', 'n2 read a 50-60'],
    'k was empty for n3 at 0.030 s, but it contained a by 0.020 s, and no deletion explains that.',
  ],
])('describes %j', (steps, summary) => {
  expect(check(...steps).witness?.summary).toBe(summary);
});

it.each([
  [9, 'invalid'],
  [10, 'valid'],
])('a read 10 ms after an overwrite, with a clock error of %i ms, is %s', (errorMs, verdict) => {
  const history = historyOf(['n2 write a 0-10', 'n1 write b 20-30', 'n3 read a 40-50']);
  history.add({ type: 'clocks', time: 60e6, hosts: [{ host: 'h', members: ['n1'], errorMs, uncertaintyMs: 0 }] });
  expect(resultOf(history).verdict).toBe(verdict);
});

it('blames only faults of processes if members sent each other no messages', () => {
  const faults = [
    loss(15, 35),
    pause('n3', 15, 35),
    { id: 'mtu', type: 'mtu', links: 'all', bytes: 500, atMs: 50, untilMs: 60 } as const,
  ];
  const history = historyOf(['n1 write a 0-10'], CLAIMS, faults);
  history.fault(15, 'loss-15', 'loss', 'start').fault(15, 'pause-15', 'pause', 'start');
  const noTraffic = { sent: {}, received: {}, dropped: {}, wallAheadMs: 0, monotonicMs: 35 };
  operate(history, 20, 'n2', 'read', { key: 'k' }).add({
    type: 'traffic',
    time: 35e6,
    member: 'n1',
    life: 1,
    since: 0,
    ...noTraffic,
  });
  expect(resultOf(history).witness?.summary).toMatch(/ Active faults: pause\.$/);
});

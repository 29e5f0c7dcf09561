import { describe, expect, it } from 'vitest';
import { claim, MEMBERS, TestHistory, type TestOptions } from '../../../domain/facts/history.testkit.ts';
import { injectorLine } from '../../../domain/facts/timeline/injector-load.testkit.ts';
import { discountStalls } from '../../../domain/facts/violations.ts';
import type { MessageCount } from '../../../domain/model/history.ts';
import type { ResourceUsage } from '../../../domain/model/plans/idle.ts';
import { whyPartlyChecked } from '../../../domain/model/results/verdict-display.ts';
import { createReturnToIdleChecker, idleViolation } from './return-to-idle.ts';

const channel = { name: 'gossip', role: 'dissemination' };
const idle = { timeoutMs: 20_000, baseline: { fromMs: 1000, untilMs: 5000, isQuiet: true, retentionMs: 0 } } as const;
const IDLE: MessageCount = [10, 1000];
const BUSY: MessageCount = [50, 5000];

/**
 * The heal is at 10 s and the final read at 13 s. `later` returns what each member sends in a second after the
 * baseline.
 */
function historyOf(later: (second: number) => MessageCount, options: Partial<TestOptions> = {}, endS = 33) {
  const history = new TestHistory({ channels: [channel], idle, ...options });
  for (let second = 0; second < endS; second++) {
    if (second === 4) report(history, second, 2);
    if (second === 10) history.phase(10_000, 'heal');
    if (second === 13) history.phase(13_000, 'final');
    const sent = { 'gossip.tcp': second < 5 ? IDLE : later(second) };
    const line = { since: second * 1e9, time: (second + 1) * 1e9, life: 1, wallAheadMs: 0, monotonicMs: 1000 };
    for (const member of MEMBERS) history.add({ type: 'traffic', ...line, member, sent, received: sent, dropped: {} });
  }
  return history;
}

function report(history: TestHistory, second: number, workers: number, more: Partial<ResourceUsage> = {}) {
  const goroutines = [{ creator: 'main.serve', waiting: { select: workers }, starts: workers }];
  const usage = { goroutines, descriptors: {}, clients: 0, heapBytes: 1e6, allocations: {}, ...more };
  return history.add({ type: 'resources', time: second * 1e9, member: 'n1', locks: [], usage });
}

const verdictOf = (history: TestHistory) => history.check(createReturnToIdleChecker)[0]?.verdict;

describe('traffic', () => {
  it.each<[string, string, (second: number) => MessageCount]>([
    ['stays high', 'invalid', () => BUSY],
    ['falls before the timeout', 'valid', (second) => (second < 28 ? BUSY : IDLE)],
    ['has periodic full syncs', 'valid', (second) => (second % 5 === 0 ? [500, 5000] : IDLE)],
    ['carries more stored data', 'valid', () => [110, 51 * 1448]],
  ])('that %s is %s', (_, verdict, later) => expect(verdictOf(historyOf(later))).toBe(verdict));

  it.each([
    [20, 1000, 'unknown'],
    [20, 100, 'invalid'],
    [10, 1000, 'invalid'],
  ])('that stays high, with a stall in second %i of %i ms, is %s', (second, lateMs, verdict) => {
    const history = historyOf(() => BUSY).add({
      type: 'lateness',
      since: second * 1e9,
      time: (second + 1) * 1e9,
      lateMs,
    });
    // The history ends when the traffic is overdue.
    expect(discountStalls(history.end(33_000).property(createReturnToIdleChecker, 'return-to-idle')).verdict).toBe(
      verdict,
    );
  });

  it('that stays so high that the packet queue cannot keep up is invalid', () => {
    const history = historyOf(() => BUSY)
      .add(injectorLine(10_000, 33_000, { dropped: 1 }))
      .end(33_000);
    expect(discountStalls(history.property(createReturnToIdleChecker, 'return-to-idle')).verdict).toBe('invalid');
  });

  it('is not checked without evidence', () => {
    const faults = [{ id: 'loss', type: 'loss', probability: 1, links: 'all', atMs: 2000, untilMs: 9000 }] as const;
    expect(verdictOf(historyOf(() => IDLE, { faults }))).toBe('not-applicable');
    expect(verdictOf(historyOf(() => IDLE, {}, 10))).toBe('not-applicable');
    expect(verdictOf(historyOf(() => BUSY, {}, 20))).toBe('not-applicable');
  });

  it('has no result in a plan without the check, or if the subject opts out', () => {
    const channels = [{ ...channel, claims: [claim('return-to-idle', { strength: 'none' })] }];
    expect(verdictOf(historyOf(() => BUSY, { channels }))).toBeUndefined();
    expect(verdictOf(historyOf(() => BUSY, { idle: undefined }))).toBeUndefined();
  });
});

describe('traffic among live members', () => {
  type Counts = Record<string, MessageCount>;
  const QUIET: Counts = { 'gossip.udp': IDLE, 'gossip.tcp': [40, 4000] };
  // All messages together stay below twice the idle level.
  const GOSSIPING: Counts = { ...QUIET, 'gossip.udp': BUSY };

  /**
   * After the baseline, each member that runs sends and receives so much in a second. At 9 s, `event` happens to n3.
   */
  function runOf(sent: Counts, received: Counts, event?: 'crash' | 'leave', options: Partial<TestOptions> = {}) {
    const history = new TestHistory({ channels: [channel], idle, ...options });
    for (let second = 0; second < 33; second++) {
      if (second === 9 && event !== undefined) history.member('n3', 9000, event);
      if (second === 10) history.phase(10_000, 'heal');
      if (second === 13) history.phase(13_000, 'final');
      const line = { since: second * 1e9, time: (second + 1) * 1e9, life: 1, wallAheadMs: 0, monotonicMs: 1000 };
      for (const member of MEMBERS) {
        const isGone = member === 'n3' && second >= 9 && event !== undefined;
        if (isGone && event === 'crash') continue;
        const flood: Counts = { 'gossip.udp': [900, 90_000] };
        const counts =
          second < 5
            ? { sent: QUIET, received: QUIET }
            : isGone
              ? { sent: flood, received: flood }
              : { sent, received };
        history.add({ type: 'traffic', ...line, member, ...counts, dropped: {} });
      }
    }
    return history;
  }

  it.each(['crash', 'leave'] as const)('is checked after a %s', (event) => {
    expect(verdictOf(runOf(GOSSIPING, GOSSIPING, event))).toBe('invalid');
    expect(verdictOf(runOf(GOSSIPING, QUIET, event))).toBe('valid');
    expect(verdictOf(runOf(QUIET, GOSSIPING, event))).toBe('valid');
  });

  it('is checked after an operator step', () => {
    const faults = [
      { id: 'step', type: 'operator', step: 'force-leave', targets: ['n3'], atMs: 6000, untilMs: 8000 },
    ] as const;
    const conditions = { effects: [{ ...faults[0], fault: 'step', operatorStep: 'force-leave' }] };
    const busy: Counts = { ...QUIET, 'gossip.udp': [200, 20_000] };
    expect(verdictOf(runOf(busy, busy, undefined, { faults, conditions }))).toBe('invalid');
    expect(verdictOf(runOf(QUIET, QUIET, undefined, { faults, conditions }))).toBe('valid');
  });

  it('is no violation in a run that did not wait for it to fall', () => {
    const waitingLonger = { ...idle, timeoutMs: 150_000 };
    expect(verdictOf(runOf(GOSSIPING, GOSSIPING, 'crash', { idle: waitingLonger }))).toBe('not-applicable');
  });

  it('tells refused connections from messages over TCP', () => {
    const resets: Counts = { ...QUIET, 'gossip.tcp': [200, 4000] };
    const messages: Counts = { ...QUIET, 'gossip.tcp': [200, 20_000] };
    expect(verdictOf(runOf(resets, resets, 'crash'))).toBe('not-applicable');
    expect(verdictOf(runOf(resets, resets))).toBe('invalid');
    expect(verdictOf(runOf(messages, messages, 'crash'))).toBe('invalid');
  });

  it('makes the property partly checked if it is excused', () => {
    const resets: Counts = { ...QUIET, 'gossip.tcp': [200, 4000] };
    const partly = (counts: Counts) =>
      report(runOf(counts, counts, 'crash'), 33, 2)
        .check(createReturnToIdleChecker)
        .map((result) => [result.verdict, whyPartlyChecked(result) !== undefined]);
    expect(partly(resets)).toEqual([['valid', true]]);
    expect(partly(QUIET)).toEqual([['valid', false]]);
  });
});

describe('goroutines', () => {
  const ending = (more?: Partial<ResourceUsage>) =>
    report(
      historyOf(() => IDLE),
      33,
      30,
      more,
    );

  it('may serve open connections of clients', () => {
    expect(verdictOf(ending())).toBe('invalid');
    expect(verdictOf(ending({ clients: 28 }))).toBe('valid');
  });

  it('may serve stored keys, but not deleted ones', () => {
    const history = ending({ heapBytes: 5e6 });
    const holdAll = (value: string) => {
      for (let key = 0; key < 28; key++) history.observe(9000, 'n1', 'gossip', { kind: 'hold', key: `k${key}`, value });
      return history;
    };
    expect(verdictOf(holdAll('value'))).toBe('valid');
    expect(verdictOf(holdAll(''))).toBe('invalid');
  });
});

describe('the result', () => {
  const resultOf = (history: TestHistory) => history.check(createReturnToIdleChecker)[0];
  const TRAFFIC = 'the traffic of 1 protocol returned to idle';
  const PROCESS =
    'the goroutines, descriptors and heap of 1 process returned to idle; no goroutine of 1 process was stuck on a lock';

  it('names only what was checked', () => {
    expect(resultOf(historyOf(() => IDLE))).toMatchObject({
      name: 'return-to-idle',
      verdict: 'valid',
      reason: TRAFFIC,
      judged: 1,
      violations: 0,
    });
  });

  it.each([
    [2, {}],
    [5, { 'main.serve': 3 }],
  ])('has the growth of a process from 2 goroutines to %i', (workers, goroutines) => {
    const result = resultOf(
      report(
        historyOf(() => IDLE),
        33,
        workers,
        { heapBytes: 1.5e6, descriptors: { sockets: 4 } },
      ),
    );
    expect(result).toMatchObject({ verdict: 'valid', judged: 3, reason: `${TRAFFIC}; ${PROCESS}` });
    const n1 = { goroutines, descriptors: { sockets: 4 }, heapBytes: 5e5, clients: 0, allocations: {} };
    expect(result?.details).toEqual({ levels: { data: '0/0', members: { n1 } } });
  });

  it('of a leak counts all checks, and has the causes and the levels', () => {
    expect(
      resultOf(
        report(
          historyOf(() => IDLE),
          33,
          30,
        ),
      ),
    ).toMatchObject({
      reason: 'goroutines did not return to idle',
      judged: 3,
      violations: 1,
      details: { causes: ['main.serve'], levels: { members: { n1: { goroutines: { 'main.serve': 28 } } } } },
    });
  });

  it('is undecided while one level may still fall', () => {
    expect(
      resultOf(
        report(
          historyOf(() => BUSY, {}, 20),
          20,
          2,
        ),
      ),
    ).toMatchObject({
      verdict: 'not-applicable',
      judged: 2,
      reason: `${PROCESS}; the run ended before all levels had to be back`,
    });
  });

  it('counts the protocols whose traffic was not checked', () => {
    const channels = [channel, { ...channel, name: 'quiet' }, { ...channel, name: 'silent' }];
    expect(resultOf(historyOf(() => [50, 1000], { channels }).member('n3', 9000, 'crash'))).toMatchObject({
      verdict: 'valid',
      judged: 2,
      reason: expect.stringMatching(
        /^the traffic of 2 protocols returned to idle; the traffic of 1 protocol was not checked: /,
      ),
      details: { unjudged: 1 },
    });
  });
});

describe('idleViolation', () => {
  const excess = (resource: 'traffic' | 'deadlock', cause?: string) => ({
    resource,
    cause,
    summary: `${resource} in ${cause}`,
    evidence: cause ?? null,
  });

  it('groups excesses by resource, and counts each as checked', () => {
    const locks = { summary: 'deadlock in b', lines: ['b', 'a'] };
    expect(idleViolation([excess('deadlock', 'b'), excess('traffic'), excess('deadlock', 'a')], 2)).toMatchObject({
      reason: 'locks and traffic did not return to idle',
      judged: 3,
      violations: 3,
      witness: locks,
      forms: [
        { form: 'deadlock', count: 2 },
        { form: 'traffic', count: 1 },
      ],
      details: { causes: ['a', 'b'] },
    });
  });

  it('is a missed time bound only if nothing but traffic stayed high', () => {
    expect(idleViolation([excess('traffic')], 2).isLate).toBe(true);
    expect(idleViolation([excess('traffic'), excess('deadlock')], 2).isLate).toBeUndefined();
  });
});

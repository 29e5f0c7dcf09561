import { describe, expect, it } from 'vitest';
import { claim, MEMBERS, TestHistory, type TestOptions } from '../../harness/facts/history.testkit.ts';
import type { MessageCount } from '../../harness/model/history.ts';
import type { ResourceUsage } from '../../harness/model/idle.ts';
import { createReturnToIdleChecker } from './return-to-idle.ts';

const channel = { name: 'gossip', role: 'dissemination' };
const idle = { timeoutMs: 20_000, baseline: { fromMs: 1000, untilMs: 5000, isQuiet: true, retentionMs: 0 } } as const;
const IDLE: MessageCount = [10, 1000];
const BUSY: MessageCount = [50, 5000];

/** The heal is at 10 s and the final read at 13 s. `later` returns what each member sends in a second after the baseline. */
function historyOf(later: (second: number) => MessageCount, options: Partial<TestOptions> = {}, endS = 33) {
  const history = new TestHistory({ channels: [channel], idle, ...options });
  for (let second = 0; second < endS; second++) {
    if (second === 4) report(history, second, 2);
    if (second === 10) history.phase(10_000, 'heal');
    if (second === 13) history.phase(13_000, 'final');
    const sent = { 'gossip.tcp': second < 5 ? IDLE : later(second) };
    const line = { since: second * 1e9, time: (second + 1) * 1e9, life: 1, wallAheadMs: 0, monotonicMs: 1000 };
    for (const member of MEMBERS) history.add({ type: 'traffic', ...line, member, sent, received: {}, dropped: {} });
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

  it('is not checked without evidence', () => {
    const faults = [{ id: 'loss', type: 'loss', probability: 1, links: 'all', atMs: 2000, untilMs: 9000 }] as const;
    expect(verdictOf(historyOf(() => IDLE, { faults }))).toBe('not-applicable');
    expect(verdictOf(historyOf(() => IDLE, {}, 10))).toBe('not-applicable');
    expect(verdictOf(historyOf(() => BUSY, {}, 20))).toBe('not-applicable');
  });

  it('may stay high while a member is down', () => {
    expect(verdictOf(historyOf(() => BUSY).member('n3', 9000, 'crash'))).toBe('not-applicable');
  });

  it('has no result in an older plan, or if the subject opts out', () => {
    const channels = [{ ...channel, claims: [claim('return-to-idle', { strength: 'none' })] }];
    expect(verdictOf(historyOf(() => BUSY, { channels }))).toBeUndefined();
    expect(verdictOf(historyOf(() => BUSY, { idle: undefined }))).toBeUndefined();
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

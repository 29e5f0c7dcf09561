import { describe, expect, it } from 'vitest';
import { claim, TestHistory } from '../../harness/facts/history.testkit.ts';
import type { HistoryLine } from '../../harness/model/history.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { createServiceChecker } from './service.ts';

const KILL: PlannedFault = { id: 'k', type: 'kill', targets: ['n3'], restart: 'with-state', atMs: 1000, untilMs: 8000 };
const LOSS: PlannedFault = { id: 'l', type: 'loss', links: 'all', probability: 0.5, atMs: 3000, untilMs: 4500 };

interface Write {
  readonly atMs: number;
  readonly member?: string;
  readonly f?: string;
  readonly outcome?: 'ok' | 'fail' | 'info';
}

/** Checks a run in which n3 is down from 1 to 8 s. Writes must succeed again within 2 s. */
function check(
  writes: readonly Write[],
  faults: readonly PlannedFault[] = [KILL],
  backInServiceMs = 2000,
  extraLines: readonly HistoryLine[] = [],
) {
  const bounds = { serviceMs: 2000, backInServiceMs };
  const channels = [{ name: 'redis', role: 'membership', claims: [claim('service')], bounds }];
  const history = new TestHistory({ channels, faults });
  for (const { id, type, atMs, untilMs } of faults)
    history.fault(atMs, id, type, 'start').fault(untilMs, id, type, 'end');
  history.member('n3', 1000, 'crash').up('n3', 8000, 1, 2);
  for (const { atMs, member = 'n1', f = 'write', outcome = 'fail' } of writes) {
    const op = history.invoke(atMs, member, 'register', 'redis', f, { key: 'k', value: atMs });
    history.complete(atMs + 10, op, outcome);
  }
  for (const line of extraLines) history.add(line);
  history.lines.sort((a, b) => ('time' in a ? a.time : 0) - ('time' in b ? b.time : 0));
  history.phase(10_000, 'heal').phase(11_000, 'final').end(12_000);
  return history.property(createServiceChecker, 'service');
}

/** One write every 10 ms from `fromMs` on. */
const series = (fromMs: number, count: number, isOk: (index: number) => boolean): Write[] =>
  Array.from({ length: count }, (_, index) => ({ atMs: fromMs + 10 * index, outcome: isOk(index) ? 'ok' : 'fail' }));

describe('service', () => {
  it('needs a recovery after writes that failed during a stall of the host', () => {
    const idle = { sent: {}, received: {}, dropped: {}, wallAheadMs: 0, monotonicMs: 1000 };
    const stall: HistoryLine = { type: 'traffic', member: 'n1', life: 1, since: 5e9, time: 6e9, lateMs: 900, ...idle };
    const writes = [...series(4000, 20, () => true), ...series(5100, 30, (index) => index % 3 > 0)];
    const verdictOf = (later: number) =>
      check([...writes, ...series(6500, later, () => true)], [KILL], 2000, [stall]).verdict;
    expect([verdictOf(5), verdictOf(50)]).toEqual(['unknown', 'valid']);
  });

  it('holds if writes recover before the bound, but not if they only missed the shard that is down', () => {
    const failingUntil = (last: number) => check(series(1100, 90, (index) => index > last || index % 3 > 0));
    expect(failingUntil(30)).toMatchObject({ verdict: 'valid', judged: 59 });
    expect(failingUntil(75)).toMatchObject({ verdict: 'not-applicable', isOpen: true });
  });

  it('counts a recovery after the member is back only if its restart was planned', () => {
    const writes = [...series(7500, 20, () => false), ...series(8500, 50, () => true)];
    const verdictOf = (fault: PlannedFault) => check(writes, [fault, { ...LOSS, untilMs: 7000 }]).verdict;
    const restart = { ...KILL, type: 'restart', graceMs: 100 } as PlannedFault;
    expect([verdictOf(KILL), verdictOf(restart)]).toEqual(['not-applicable', 'valid']);
  });

  it('allows only for the failures that mild loss explains', () => {
    const faults = [KILL, { ...LOSS, probability: 0.01, atMs: 0, untilMs: 9000 }];
    const failingEvery = (nth: number) =>
      check(
        series(3500, 200, (index) => index % nth > 0),
        faults,
      ).verdict;
    expect([failingEvery(20), failingEvery(3)]).toEqual(['valid', 'invalid']);
  });

  it('is violated if a write fails long after a crash', () => {
    const result = check([{ atMs: 3300 }, { atMs: 3400, outcome: 'info' }, { atMs: 3500, outcome: 'ok' }]);
    expect(result).toMatchObject({ verdict: 'invalid', judged: 3, violations: 2, isLate: true });
    expect(result.witness?.summary).toMatchInlineSnapshot(
      `"At 3.300 s a client could not write through n1: refused. No member had started or stopped, and no severe fault had begun or ended, since 1.000 s."`,
    );
  });

  it('holds if all writes after the bound succeed', () => {
    expect(check([{ atMs: 3500, outcome: 'ok' }])).toMatchObject({ verdict: 'valid', judged: 1 });
  });

  it('does not count writes before the first fault as evidence', () => {
    const early = { atMs: 500, outcome: 'ok' } as const;
    expect(check([early])).toMatchObject({ verdict: 'not-applicable', judged: 0 });
    expect(check([early, { atMs: 3500, outcome: 'ok' }])).toMatchObject({ verdict: 'valid', judged: 1 });
  });

  it('ignores reads, deletes, writes to a crashed member, and writes soon after a crash or restart', () => {
    const exempt: Write[] = [{ atMs: 2900 }, { atMs: 9000 }, { atMs: 5000, member: 'n3' }];
    const others: Write[] = [
      { atMs: 5000, f: 'read' },
      { atMs: 5000, f: 'delete' },
    ];
    expect(check([...exempt, ...others])).toMatchObject({ verdict: 'not-applicable', judged: 0 });
  });

  it('exempts writes during another fault and soon after it', () => {
    expect(check([{ atMs: 3500 }, { atMs: 6000 }], [KILL, LOSS])).toMatchObject({ judged: 0 });
    expect(check([{ atMs: 7000 }], [KILL, LOSS])).toMatchObject({ verdict: 'invalid', judged: 1 });
  });

  it('exempts writes while the members were starved of CPU', () => {
    const traffic = { type: 'traffic', life: 1, sent: {}, received: {}, dropped: {}, wallAheadMs: 0 } as const;
    const checkWithDelay = (lateMs: number) =>
      check([{ atMs: 3500 }], [KILL], 2000, [
        { ...traffic, member: 'n2', since: 3e9, time: 4e9, monotonicMs: 1000, lateMs },
        { ...traffic, member: 'n2', since: 0, time: 1e9, monotonicMs: 1000, lateMs: 900 },
      ]);
    expect(checkWithDelay(600)).toMatchObject({ judged: 0 });
    expect(checkWithDelay(400)).toMatchObject({ verdict: 'invalid', judged: 1 });
  });

  it('exempts writes while two members are down although the plan kills them one at a time', () => {
    const next: PlannedFault = { ...KILL, id: 'k2', targets: ['n2'], atMs: 8500, untilMs: 9900 };
    const overlapping: PlannedFault = { ...next, atMs: 7000 };
    const crash: HistoryLine = { type: 'member', time: 5e9, member: 'n2', life: 1, event: 'crash', reason: 'killed' };
    expect(check([{ atMs: 7500 }], [KILL, next], 2000, [crash])).toMatchObject({ judged: 0 });
    expect(check([{ atMs: 7500 }], [KILL, overlapping], 2000, [crash])).toMatchObject({
      verdict: 'invalid',
      judged: 1,
    });
  });

  it('can have a longer bound after a fault ends than after a crash', () => {
    expect(check([{ atMs: 7000 }], [KILL, LOSS], 2600)).toMatchObject({ judged: 0 });
    expect(check([{ atMs: 4000 }], [KILL], 2600)).toMatchObject({ judged: 1 });
  });

  it('does not exempt clock skew', () => {
    const skew: PlannedFault = {
      id: 's',
      type: 'clock-skew',
      targets: ['n2'],
      skewMs: -3_600_000,
      atMs: 500,
      untilMs: 9000,
    };
    const result = check([{ atMs: 3500 }], [KILL, skew]);
    expect(result).toMatchObject({ verdict: 'invalid', violations: 1 });
    expect(result.witness?.summary).toContain('3,600 s');
    expect(result.witness?.summary).toMatchInlineSnapshot(
      `"At 3.500 s a client could not write through n1: refused. No member had started or stopped, and no severe fault had begun or ended, since 1.000 s. The wall clocks of n2 were skewed by up to 3,600 s; the guarantee covers that."`,
    );
  });

  it.each([
    [1500, false],
    [1501, true],
  ])('cites a skew only if it ended within the bound before the write: at %i ms, %s', (untilMs, isCited) => {
    const skew: PlannedFault = { id: 's', type: 'clock-skew', targets: ['n2'], skewMs: 1000, atMs: 500, untilMs };
    expect(check([{ atMs: 3500 }], [KILL, skew]).witness?.summary.includes('wall clocks')).toBe(isCited);
  });

  it.each([
    [2999, 0],
    [3000, 1],
    [7990, 1],
    [7991, 0],
  ])('checks writes from the bound until the next event: at %i ms, %i', (atMs, violations) => {
    expect(check([{ atMs }]).violations).toBe(violations);
  });
});

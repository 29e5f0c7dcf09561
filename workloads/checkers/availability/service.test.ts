import { describe, expect, it } from 'vitest';
import type { TestChannel } from '../../../domain/facts/history.testkit.ts';
import { claim, TestHistory } from '../../../domain/facts/history.testkit.ts';
import type { HistoryLine } from '../../../domain/model/history.ts';
import { MEMBER_DOWN } from '../../../domain/model/history.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { Exemption } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { loss, outcomeOf, Scenario } from '../common/scenario.testkit.ts';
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

/** A run in which n3 is down from 1 to 8 s. By default, writes must succeed again within 2 s. */
class Outage extends Scenario {
  constructor(channel: Partial<TestChannel> = {}, faults: readonly PlannedFault[] = [], plan: Partial<Plan> = {}) {
    const defaults = { name: 'redis', role: 'membership', claims: [claim('service')], bounds: { serviceMs: 2000 } };
    super({ channels: [{ ...defaults, ...channel }], faults: [KILL, ...faults] }, plan);
    this.member('n3', 1000, 'crash').up('n3', 8000, 1, 2).finish();
  }

  /** One write every 10 ms: `+` succeeds and `-` fails. */
  writes(fromMs: number, outcomes: string, member = 'n1', f = 'write'): this {
    for (const [index, outcome] of [...outcomes].entries()) {
      const atMs = fromMs + 10 * index;
      this.complete(atMs + 5, this.invoke(atMs, member, 'register', 'redis', f, null), outcome === '+' ? 'ok' : 'fail');
    }
    return this;
  }

  get result() {
    return this.check(createServiceChecker)[0];
  }
}

const successes = (count: number): string => '+'.repeat(count);

describe('the result of service', () => {
  it('needs a claim and a bound', () => {
    expect(new Outage({ claims: [] }).writes(4000, '-').result).toBeUndefined();
    expect(new Outage({ bounds: {} }).writes(4000, '-').result).toBeUndefined();
  });

  it.each<readonly [string, string, () => Outage]>([
    ['valid', 'writes recovered in time after every fault (2 writes)', () => new Outage().writes(4000, '++')],
    ['invalid', '2 of 3 writes failed 2 s or more after a fault', () => new Outage().writes(4000, '-+-', 'n1', 'add')],
    ['not-applicable', 'no write was attempted', () => new Outage().writes(4000, '-', 'n1', 'read')],
    [
      'not-applicable',
      'no write was attempted after a quiet period as long as the recovery bound (2 s)',
      () => new Outage().writes(12_000, '-').member('n2', 12_002, 'leave'),
    ],
    ['unknown', 'the run was interrupted', () => new Outage().end(21_000, 'interrupted')],
  ])('is %s: %s', (verdict, reason, build) => {
    const { result } = build();
    expect(result).toMatchObject({ verdict, reason });
    expect([result?.isOpen, result?.missing]).toEqual([undefined, undefined]);
  });

  it.each([
    [4000, 'member-down'],
    [8500, 'during-fault'],
    [9500, 'fault-free'],
  ])('classifies a failure at %i ms as %s', (atMs, form) => {
    expect(outcomeOf(new Outage({ bounds: { serviceMs: 100 } }).writes(atMs, '-').result)).toBe(form);
  });

  it('does not take a member that has yet to start as down', () => {
    const members = ['n1', 'n2', 'n3', 'n4'].map((name) => ({ name, startAtMs: 0 }));
    expect(outcomeOf(new Outage({}, [], { members }).up('n4', 15_000).writes(12_000, '-').result)).toBe('fault-free');
  });

  it("cites the bound of the fault episode if it is shorter than the plan's", () => {
    const boundsUnder = () => ({ serviceMs: 500 });
    const results = new Outage()
      .writes(2500, '-')
      .check((context) =>
        createServiceChecker({ ...context, channels: context.channels.map((one) => ({ ...one, boundsUnder })) }),
      );
    expect(results).toMatchObject([{ reason: '1 of 1 write failed 500 ms or more after a fault' }]);
  });

  it('cites an event at the very time of the failed write', () => {
    expect(new Outage({ bounds: { serviceMs: 0 } }).writes(8000, '-').result?.witness?.summary).toMatch(
      /since 8\.000 s\.$/,
    );
  });

  it.each([{ error: MEMBER_DOWN }, { value: { nothingToDo: true } }])('ignores a write that ends with %j', (fields) => {
    const run = new Outage().writes(4000, '+');
    const op = run.invoke(5000, 'n1', 'register', 'redis', 'write', null);
    run.add({ type: 'fail', time: 5005e6, process: op, op, member: 'n1', f: 'write', ...fields });
    expect(run.result).toMatchObject({ verdict: 'valid', judged: 1 });
  });

  it.each([
    ['++', 'valid', 'writes recovered in time after every fault (1 write)'],
    ['-+-', 'unknown', '2 writes failed while the host was stalled, and too few succeeded afterwards'],
  ])('with the writes %s during a stall of the host is %s', (outcomes, verdict, reason) => {
    const traffic = {
      type: 'traffic',
      member: 'n1',
      life: 1,
      sent: {},
      received: {},
      dropped: {},
      wallAheadMs: 0,
    } as const;
    const run = new Outage().add({ ...traffic, since: 5e9, time: 6e9, monotonicMs: 1000, lateMs: 900 });
    expect(run.writes(4000, '+').writes(5100, outcomes).result).toMatchObject({ verdict, reason });
  });
});

describe('the recovery bound', () => {
  it.each([
    [3199, 0],
    [3200, 1],
    [10_199, 0],
    [10_200, 1],
  ])(
    'of a polled system begins 200 ms after a crash or restart: a failure at %i ms makes %i violations',
    (atMs, violations) => {
      const channels = [{ name: 'redis', protocol: 'redis', settings: {}, system: true as const }];
      expect(new Outage({}, [], { channels }).writes(atMs, '-').result?.violations).toBe(violations);
    },
  );

  it.each(['n2', 'n3'])('restarts when %s begins to leave', (member) => {
    const violationsAt = (atMs: number) =>
      new Outage().member(member, 12_000, 'leave').writes(atMs, '-').result?.violations;
    expect([violationsAt(13_999), violationsAt(14_000)]).toEqual([0, 1]);
  });

  const exempting = (members: Exemption['members']) =>
    new Outage({
      claims: [claim('service', { exemptions: () => [{ why: 'documented', members, fromMs: 4000, untilMs: 5000 }] })],
    }).writes(3500, '+', 'n2');

  it.each([
    [['n1'], 6999, 0],
    [['n1'], 7000, 1],
    [['n2'], 4500, 1],
    [undefined, 6999, 0],
    [undefined, 7000, 1],
  ])(
    'restarts after an exemption of %j until 5 s: a failure on n1 at %i ms makes %i violations',
    (members, atMs, violations) => {
      expect(exempting(members).writes(atMs, '-').result).toMatchObject({ violations, judged: 1 + violations });
    },
  );

  it('counts a recovery after an exemption only if that was of all members', () => {
    expect(exempting(undefined).writes(5100, successes(10)).result?.judged).toBe(11);
    expect(exempting(['n1']).writes(5100, successes(10)).result?.judged).toBe(1);
  });
});

describe('writes within the recovery bound', () => {
  it.each([
    [successes(9), 0],
    [successes(10), 10],
    [`-${successes(9)}`, 0],
    [`-${successes(10)}`, 10],
    [`++-+++-${successes(24)}`, 0],
    [`++-+++-${successes(25)}`, 25],
  ])('show a recovery by ten times the spacing of failures: %s counts %i', (outcomes, judged) => {
    const { result } = new Outage().writes(1000, outcomes);
    expect([result?.judged, result?.isOpen]).toEqual([judged, judged === 0 ? true : undefined]);
  });

  it.each([
    ['+++', 12],
    ['++-', 0],
    [`-${successes(10)}`, 22],
  ])('show a recovery only if no other outage is undecided: after %s, %i count', (outcomes, judged) => {
    expect(new Outage().writes(1100, outcomes).writes(8100, successes(12)).result?.judged).toBe(judged);
  });

  it('do not count during a severe fault', () => {
    const { result } = new Outage({}, [LOSS]).writes(3100, successes(12));
    expect([result?.judged, result?.isOpen]).toEqual([0, undefined]);
  });
});

describe('under 1 % packet loss from 0.5 to 4 s', () => {
  const lossy = () => new Outage({}, [loss(500, 4000, 0.01)]);

  it('a single failure is explained until a bound after the loss', () => {
    expect([5999, 6000].map((atMs) => lossy().writes(atMs, '-').result?.verdict)).toEqual(['valid', 'invalid']);
  });

  // A write fails with the probability p = 1 - 0.99^8, and p^9 < 1e-9 < p^8.
  it('nine failures in a row are significant, but eight are not', () => {
    expect([8, 9].map((count) => lossy().writes(3500, '-'.repeat(count)).result?.violations)).toEqual([0, 9]);
  });
});

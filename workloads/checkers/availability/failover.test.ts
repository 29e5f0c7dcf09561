import { describe, expect, it } from 'vitest';
import type { TestChannel, TestOptions } from '../../../domain/facts/history.testkit.ts';
import { claim, TestHistory } from '../../../domain/facts/history.testkit.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { namesOf } from '../../../impl/protocol.testkit.ts';
import type { Exemption } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { outcomeOf, Scenario as Run } from '../common/scenario.testkit.ts';
import { createFailoverChecker } from './failover.ts';

const KILL: PlannedFault = { id: 'k', type: 'kill', targets: ['n3'], restart: 'with-state', atMs: 1000, untilMs: 5000 };
const LOSS: PlannedFault = { id: 'l', type: 'loss', links: 'all', probability: 0.5, atMs: 1500, untilMs: 4500 };

interface Scenario {
  readonly owner?: string;
  /** When n1 and n2, respectively, see that n2 has taken over. Undefined means never. */
  readonly seenMs?: readonly [number | undefined, number | undefined];
  readonly faults?: readonly PlannedFault[];
}

/** Checks a run in which n3 is down from 1 to 5 s. The failover bound is 2 s. */
function checkFailover({ owner = 'n3', seenMs = [undefined, undefined], faults = [KILL] }: Scenario) {
  const channels = [{ name: 'redis', role: 'membership', claims: [claim('failover')], bounds: { failoverMs: 2000 } }];
  const history = new TestHistory({ channels, faults });
  for (const member of history.members) history.observe(0, member, 'redis', { kind: 'owner', part: 'all', owner });
  for (const { id, type, atMs, untilMs } of faults) {
    history.fault(atMs, id, type, 'start').fault(untilMs, id, type, 'end');
  }
  history.member('n3', 1000, 'crash');
  for (const [index, member] of ['n1', 'n2'].entries()) {
    const atMs = seenMs[index];
    if (atMs !== undefined) history.observe(atMs, member, 'redis', { kind: 'owner', part: 'all', owner: 'n2' });
  }
  history.up('n3', 5000, 1, 2).phase(10_000, 'heal').phase(11_000, 'final').end(12_000);
  return history.property(createFailoverChecker, 'failover');
}

describe('failover', () => {
  it('flags a run in which no member takes over', () => {
    const result = checkFailover({});
    expect(result).toMatchObject({ verdict: 'invalid', violations: 2, judged: 2, isLate: true });
    expect(result.witness?.summary).toMatchInlineSnapshot(
      `"n3 went down at 1.000 s; at 3.000 s n1 still listed it as the owner of all."`,
    );
    // The report's diagram shows the latest time among the witness lines.
    expect(result.witness?.lines.at(-1)).toMatchObject({ time: 3e9, member: 'n1', owner: 'n3' });
  });

  it('flags a missed failover under clock skew too, which is no exemption', () => {
    const skew: PlannedFault = { ...KILL, id: 's', type: 'clock-skew', skewMs: -3_600_000 };
    expect(checkFailover({ faults: [KILL, skew] })).toMatchObject({ verdict: 'invalid', violations: 2 });
  });

  it('flags a member that learns of the failover too late', () => {
    expect(checkFailover({ seenMs: [2000, 3001] })).toMatchObject({ verdict: 'invalid', violations: 1, judged: 2 });
  });

  it('flags a missed failover under mild loss', () => {
    expect(checkFailover({ faults: [KILL, { ...LOSS, probability: 0.01 }] })).toMatchObject({ verdict: 'invalid' });
  });

  it('accepts a failover that comes before the bound has begun', () => {
    expect(checkFailover({ faults: [KILL, LOSS], seenMs: [2999, 2500] })).toMatchObject({
      verdict: 'valid',
      judged: 2,
    });
  });

  it('accepts a failover within the bound', () => {
    expect(checkFailover({ seenMs: [2999, 2500] })).toMatchObject({ verdict: 'valid', violations: 0, judged: 2 });
  });

  it('is not applicable if the crashed member owned no data, or other faults were active', () => {
    expect(checkFailover({ owner: 'n1' })).toMatchObject({ verdict: 'not-applicable', judged: 0 });
    expect(checkFailover({ faults: [KILL, LOSS] })).toMatchObject({ verdict: 'not-applicable', judged: 0 });
  });
});

describe('needless failover', () => {
  /**
   * Checks a run in which n1 to n3 each own a shard. n1 is partitioned from the members in `from`, and n4 takes its
   * shard at 8 s.
   */
  function checkNeedless(
    from: readonly string[],
    others: readonly PlannedFault[] = [],
    failoverMs = 2000,
    owners = ['n1', 'n2', 'n3'],
  ) {
    const channels = [
      { name: 'redis', role: 'membership', claims: [claim('needless-failover')], bounds: { failoverMs } },
    ];
    const cuts = [{ from, to: ['n1'] }];
    const partition: PlannedFault = { id: 'p', type: 'partition', shape: 'few', cuts, atMs: 5000, untilMs: 9000 };
    const history = new TestHistory({
      members: ['n1', 'n2', 'n3', 'n4', 'n5'],
      channels,
      faults: [partition, ...others],
    });
    for (const owner of owners) history.observe(0, owner, 'redis', { kind: 'owner', part: owner, owner });
    history.fault(5000, 'p', 'partition', 'start');
    for (const [atMs, owner] of [
      [100, 'n1'],
      [8000, 'n4'],
    ] as const) {
      history.observe(atMs, 'n4', 'redis', { kind: 'owner', part: 'n1', owner });
    }
    history.fault(9000, 'p', 'partition', 'end').phase(10_000, 'heal').phase(11_000, 'final').end(12_000);
    return history.property(createFailoverChecker, 'needless-failover');
  }

  it('is flagged if a majority of data owners could reach the old owner', () => {
    const result = checkNeedless(['n3', 'n5']);
    expect(result).toMatchObject({ verdict: 'invalid', violations: 1, isLate: true });
    expect(result.witness?.summary).toMatchInlineSnapshot(
      `"At 8.000 s n4 had taken over n1 from n1, which was up and which 2 of the 3 shard owners could reach throughout."`,
    );
  });

  it('is flagged for a sole owner only if a majority of members could reach it', () => {
    expect(checkNeedless(['n2', 'n3', 'n4'], [], 2000, ['n1'])).toMatchObject({ verdict: 'valid', judged: 1 });
    const { verdict, witness } = checkNeedless(['n3', 'n4'], [], 2000, ['n1']);
    expect(verdict).toBe('invalid');
    expect(witness?.summary).toContain('3 of the 5 members could reach');
  });

  it('is flagged if the bound reaches back to before the run', () => {
    expect(checkNeedless(['n3', 'n5'], [], 30_000)).toMatchObject({ verdict: 'invalid', violations: 1 });
  });

  it('is not flagged if an operator had just promoted that same member', () => {
    const promote = (target: string, atMs: number): PlannedFault => {
      return { id: 'o', type: 'operator', step: 'promote', targets: [target], atMs, untilMs: atMs + 500 };
    };
    expect(checkNeedless(['n3', 'n5'], [promote('n4', 7000)])).toMatchObject({ verdict: 'valid', judged: 3 });
    expect(checkNeedless(['n3', 'n5'], [promote('n2', 7000)])).toMatchObject({ verdict: 'invalid' });
    expect(checkNeedless(['n3', 'n5'], [promote('n4', 5000)])).toMatchObject({ verdict: 'invalid' });
  });

  it('is not flagged if a replaced owner restarts with stale state', () => {
    const channels = [
      { name: 'redis', role: 'membership', claims: [claim('needless-failover')], bounds: { failoverMs: 2000 } },
    ];
    const history = new TestHistory({ channels, faults: [KILL] });
    const reportOwner = (atMs: number, member: string, owner: string) =>
      history.observe(atMs, member, 'redis', { kind: 'owner', part: 'all', owner });
    reportOwner(0, 'n3', 'n3');
    reportOwner(0, 'n2', 'n3');
    history.member('n3', 1000, 'crash');
    reportOwner(2500, 'n2', 'n2');
    history.up('n3', 5000, 1, 2);
    reportOwner(5100, 'n3', 'n3');
    reportOwner(5200, 'n3', 'n2');
    history.phase(10_000, 'heal').phase(11_000, 'final').end(12_000);
    expect(history.property(createFailoverChecker, 'needless-failover')).toMatchObject({ verdict: 'valid' });
  });

  it('is not flagged if a majority of data owners could not reach the old owner', () => {
    const result = checkNeedless(['n2', 'n3']);
    expect(result).toMatchObject({ verdict: 'valid', violations: 0, judged: 3 });
    expect(result.reason).toMatchInlineSnapshot(
      `"no failover from a running member that a majority could reach throughout; 1 member lost a shard to a failover while running, during or soon after a fault"`,
    );
  });
});

interface Setup extends Partial<Omit<TestOptions, 'channels'>> {
  readonly channel?: Partial<TestChannel>;
  readonly exempt?: readonly Omit<Exemption, 'why'>[];
  readonly plan?: Partial<Plan>;
}

/** A cluster that claims one property, with a failover bound of 2 s. */
class Shards extends Run {
  constructor(property: string, { channel, exempt = [], plan, ...options }: Setup = {}) {
    const claims = [claim(property, { exemptions: () => exempt.map((one) => ({ why: 'documented', ...one })) })];
    const channels = [{ name: 'db', role: 'membership', claims, bounds: { failoverMs: 2000 }, ...channel }];
    super({ channels, ...options }, plan);
  }

  owns(atMs: number, owner: string, observers: readonly string[] = [owner], part = 'a', channel = 'db'): this {
    for (const observer of observers) this.observe(atMs, observer, channel, { kind: 'owner', part, owner });
    return this;
  }

  get result() {
    return this.finish().check(createFailoverChecker)[0];
  }
}

it.each(['failover', 'needless-failover'])('%s needs a bound, and reports of ownership in its protocol', (property) => {
  expect(new Shards(property, { channel: { bounds: {} } }).owns(0, 'n1').result).toBeUndefined();
  expect(new Shards(property).owns(0, 'n1', ['n1'], 'a', 'other').result).toMatchObject({
    verdict: 'unknown',
    reason: 'no member reported shard ownership',
  });
  expect(new Shards(property).owns(0, 'n1').end(500, 'interrupted').check(createFailoverChecker)).toMatchObject([
    { verdict: 'unknown', reason: 'the run was interrupted' },
  ]);
});

describe('a crash of the owner n3 at 1 s', () => {
  const crashed = (setup?: Setup) =>
    new Shards('failover', setup).owns(0, 'n3', namesOf(3)).member('n3', 1000, 'crash');

  it('may be followed by a failover at the deadline', () => {
    expect(crashed().owns(3000, 'n2', ['n1', 'n2']).result).toMatchObject({
      verdict: 'valid',
      reason: 'every crashed shard owner was replaced within 2 s (2 views)',
    });
  });

  it('is checked for each of its shards', () => {
    const run = crashed().owns(0, 'n3', ['n1', 'n2'], 'b').owns(0, 'n1', ['n1'], 'c').owns(2000, 'n2', ['n1', 'n2']);
    expect(run.result).toMatchObject({
      reason: '2 of 4 views showed no failover within 2 s',
      forms: [{ form: 'no-takeover', count: 2 }],
    });
  });

  it.each<readonly [string, string, () => Shards]>([
    ['n2 takes over, unknown to n1', 'stale-owner', () => crashed().owns(2000, 'n2')],
    ['n2 takes over and crashes', 'no-takeover', () => crashed().owns(2000, 'n2').member('n2', 2500, 'crash')],
    ['only n1 sees n2 as the owner', 'no-takeover', () => crashed().owns(2000, 'n2', ['n1'])],
    ['n3 is back at the deadline', 'no-takeover', () => crashed().up('n3', 3000)],
    ['n3 is back before the deadline', 'not-applicable', () => crashed().up('n3', 2999)],
    ['n1 crashes before the deadline', 'valid', () => crashed().owns(2000, 'n2').member('n1', 2999, 'crash')],
    [
      'n1 is exempt',
      'valid',
      () => crashed({ exempt: [{ members: ['n1'], fromMs: 1500, untilMs: 1600 }] }).owns(2000, 'n2'),
    ],
    [
      'all are exempt from the deadline on',
      'no-takeover',
      () => crashed({ exempt: [{ fromMs: 3000, untilMs: 4000 }] }),
    ],
  ])('if %s: %s', (_, outcome, build) => {
    expect(outcomeOf(build().result)).toBe(outcome);
  });

  it.each([
    [4500, 4999, 'valid'],
    [4500, 5000, 'not-applicable'],
    [4999, 6000, 'not-applicable'],
    [5000, 6000, 'valid'],
  ])('that ends at 5 s, before its bound, with an exemption from %i to %i ms is %s', (fromMs, untilMs, verdict) => {
    const run = crashed({
      exempt: [
        { fromMs: 1500, untilMs: 4000 },
        { fromMs, untilMs },
      ],
    });
    expect(run.owns(2000, 'n2', ['n1', 'n2']).up('n3', 5000).result?.verdict).toBe(verdict);
  });

  it('leaves the property open if it is too short, unlike a planned restart or the crash of another member', () => {
    const restart: PlannedFault = {
      id: 'r',
      type: 'restart',
      targets: ['n3'],
      restart: 'with-state',
      graceMs: 100,
      atMs: 1000,
      untilMs: 2000,
    };
    const owned = () => new Shards('failover').owns(0, 'n3', namesOf(3));
    const runs = [
      crashed().up('n3', 2000),
      crashed({ faults: [restart] }).up('n3', 2000),
      owned().member('n1', 1000, 'crash'),
      owned(),
    ];
    const reason = 'no shard owner was down for the failover bound (2 s) without other faults';
    expect(runs.map(({ result }) => [result?.reason, result?.isOpen])).toEqual([
      [reason, true],
      [reason, undefined],
      [reason, undefined],
      [reason, undefined],
    ]);
  });
});

describe('a takeover from n1 by n2 at 8 s', () => {
  const VALID = 'no failover from a running member that a majority could reach throughout';
  const owned = (setup?: Setup) => new Shards('needless-failover', setup).owns(600, 'n1');
  const takeover = (setup?: Setup) => owned(setup).owns(700, 'n1', ['n2']).owns(8000, 'n2');

  it('is a violation while all members are connected', () => {
    expect(takeover().owns(9000, 'n2').result).toMatchObject({
      reason: '1 failover from a running member that a majority could reach throughout',
      forms: [{ form: 'bystander', count: 1 }],
    });
  });

  it.each<readonly [string, () => Shards]>([
    ['n1 is down', () => takeover().member('n1', 7000, 'crash')],
    ['n2 has just restarted', () => takeover().member('n2', 1000, 'crash').up('n2', 2000)],
    ['n2 has reported only another shard', () => owned().owns(700, 'n3', ['n2'], 'b').owns(8000, 'n2')],
  ])('is no violation if %s', (_, build) => {
    expect(build().result).toMatchObject({ verdict: 'valid', reason: VALID });
  });

  it.each([
    [5000, 5999, 'invalid'],
    [5000, 6000, 'valid'],
    [8000, 9000, 'valid'],
    [8001, 9000, 'invalid'],
  ])('with a promotion from %i to %i ms is %s', (atMs, untilMs, verdict) => {
    const promote: PlannedFault = { id: 'o', type: 'operator', step: 'promote', targets: ['n2'], atMs, untilMs };
    expect(takeover({ faults: [promote, { ...promote, id: 'p', targets: ['n3'] }] }).result?.verdict).toBe(verdict);
  });

  it.each([
    [5999, 'invalid'],
    [6001, 'valid'],
  ])('if half of the members were out of reach until %i ms, is %s', (untilMs, verdict) => {
    const cuts = [{ from: ['n3', 'n4'], to: ['n1'] }];
    const faults: PlannedFault[] = [{ id: 'p', type: 'partition', shape: 'few', cuts, atMs: 5000, untilMs }];
    expect(takeover({ members: namesOf(4), faults }).result?.verdict).toBe(verdict);
  });

  it.each([
    [0, 500, '3 of the 3 members'],
    [8000, 8000, '2 of the 3 members'],
    [8001, 8001, '2 of the 2 members'],
  ])('if n3 is planned for %i ms and first up at %i ms, %s could reach n1', (startAtMs, upMs, reach) => {
    const members = namesOf(3).map((name) => ({ name, startAtMs: name === 'n3' ? startAtMs : 0 }));
    const run = takeover({ members: namesOf(2), plan: { members }, channel: { bounds: { failoverMs: 30_000 } } });
    expect(run.up('n3', upMs).result?.witness?.summary).toContain(` ${reach} could reach`);
  });
});

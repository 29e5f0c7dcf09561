import { describe, expect, it } from 'vitest';
import { claim, TestHistory } from '../../harness/facts/history.testkit.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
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
  /** Checks a run in which n1 to n3 each own a shard. n1 is partitioned from the members in `from`, and n4 takes its shard at 8 s. */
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

import { describe, expect, it } from 'vitest';
import type { TestChannel, TestOptions } from '../../../domain/facts/history.testkit.ts';
import { claim, TestHistory } from '../../../domain/facts/history.testkit.ts';
import { formatExitReason } from '../../../domain/model/recorded/exit-reason.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { loss, Scenario } from '../common/scenario.testkit.ts';
import { createNoCrashChecker } from '../processes/no-crash.ts';
import { createAccuracyChecker } from './accuracy.ts';
import { createSurvivalChecker } from './survival.ts';

const KILL: PlannedFault = { id: 'k', type: 'kill', targets: ['n5'], restart: 'never', atMs: 1000, untilMs: 9000 };
const partitionOf = (minority: readonly string[], majority: readonly string[]): PlannedFault => ({
  id: 'cut',
  type: 'partition',
  shape: 'few',
  atMs: 1000,
  untilMs: 9000,
  cuts: [
    { from: minority, to: majority },
    { from: majority, to: minority },
  ],
});

/** Records a member being shut down by its own cluster, as a split brain resolver does. */
function evict(history: TestHistory, member: string, atMs = 5000, logLine = 'SBR took decision DownReachable'): void {
  const reason = formatExitReason({ isUnexpected: true, cause: 'downed', detail: logLine });
  history.add({ type: 'member', time: atMs * 1e6, member, life: 1, event: 'crash', reason });
}

const MEMBERS = ['n1', 'n2', 'n3', 'n4', 'n5'];
const CLAIMS = [claim('survival'), claim('accuracy')];
const CHANNELS = [{ name: 'pekko', role: 'membership', claims: CLAIMS, bounds: { refutationMs: 2000 } }] as const;

/** Builds a run of five members in which the cluster shuts down the `evicted` ones at 5 s. */
function run(evicted: readonly string[], fault: PlannedFault): TestHistory {
  const history = new TestHistory({ channels: CHANNELS, faults: [fault], members: MEMBERS });
  history.fault(fault.atMs, fault.id, fault.type, 'start');
  if (fault.type === 'kill') history.member('n5', 1000, 'crash');
  for (const member of evicted) evict(history, member);
  history.fault(fault.untilMs, fault.id, fault.type, 'end');
  return history.phase(10_000, 'heal').phase(11_000, 'final').end(12_000);
}

const survival = (evicted: readonly string[], fault: PlannedFault) =>
  run(evicted, fault).property(createSurvivalChecker, 'survival');

describe('survival', () => {
  it('flags a cluster that shuts down healthy members after a crash', () => {
    const result = survival(['n1', 'n2', 'n3', 'n4'], KILL);
    expect(result).toMatchObject({ verdict: 'invalid', violations: 4 });
    expect(result.witness?.summary).toMatchInlineSnapshot(
      `"n1, n2, n3, n4 ran and could reach a majority of the 5 members. At 5.000 s the cluster shut them down."`,
    );
  });

  it('does not exempt an eviction because of an earlier pause from which all members had recovered', () => {
    const pause: PlannedFault = { id: 'p', type: 'pause', targets: ['n2', 'n3'], atMs: 500, untilMs: 1000 };
    const kill: PlannedFault = { ...KILL, atMs: 15_000, untilMs: 40_000 };
    const verdictWith = (statusAfterPause: 'alive' | 'suspect') => {
      const bounds = { refutationMs: 60_000, detectionMs: 2000 };
      const history = new TestHistory({
        channels: [{ ...CHANNELS[0], bounds }],
        faults: [pause, kill],
        members: MEMBERS,
      });
      history.fault(500, 'p', 'pause', 'start').member('n2', 500, 'pause').member('n3', 500, 'pause');
      history.member('n2', 1000, 'resume').member('n3', 1000, 'resume').fault(1000, 'p', 'pause', 'end');
      for (const [time, status] of [
        [900, 'suspect'],
        [1100, statusAfterPause],
      ] as const) {
        const observation = { kind: 'status', subject: 'n2', subjectLife: 1, status, incarnation: 0 } as const;
        history.observe(time, 'n1', 'pekko', observation);
      }
      history.fault(15_000, 'k', 'kill', 'start').member('n5', 15_000, 'crash');
      for (const member of ['n1', 'n2', 'n3', 'n4']) evict(history, member, 20_000);
      history.phase(40_000, 'heal').phase(41_000, 'final').end(42_000);
      return history.property(createSurvivalChecker, 'survival').verdict;
    };
    expect(verdictWith('alive')).toBe('invalid');
    expect(verdictWith('suspect')).toBe('valid');
  });

  it("accepts the eviction of a partition's minority side, but not of its majority", () => {
    const partition = partitionOf(['n4', 'n5'], ['n1', 'n2', 'n3']);
    expect(survival(['n4', 'n5'], partition)).toMatchObject({ verdict: 'valid', violations: 0 });
    expect(survival(['n1', 'n2', 'n3'], partition)).toMatchObject({ verdict: 'invalid', violations: 3 });
    const none = survival([], partition);
    expect(none.verdict).toBe('valid');
    expect(none.reason).toMatchInlineSnapshot(`"the cluster shut down none of its members"`);
  });

  it('checks each eviction against the partition that caused it', () => {
    const first = partitionOf(['n5'], ['n1', 'n2', 'n3', 'n4']);
    const second = { ...partitionOf(['n4'], ['n1', 'n2', 'n3']), id: 'later', atMs: 11_000, untilMs: 19_000 };
    const history = new TestHistory({ channels: CHANNELS, faults: [first, second], members: MEMBERS });
    history.fault(1000, 'cut', 'partition', 'start');
    evict(history, 'n5');
    history.fault(9000, 'cut', 'partition', 'end').fault(11_000, 'later', 'partition', 'start');
    evict(history, 'n4', 15_000);
    history.fault(19_000, 'later', 'partition', 'end').phase(20_000, 'heal').phase(21_000, 'final').end(22_000);
    expect(history.property(createSurvivalChecker, 'survival')).toMatchObject({ verdict: 'valid', violations: 0 });
  });

  it('accepts the eviction of members that are only indirectly connected', () => {
    expect(survival(['n1', 'n2', 'n3'], partitionOf(['n1'], ['n2', 'n3']))).toMatchObject({ verdict: 'valid' });
  });

  it.each([
    ['SBR detected instability and will down all nodes', 'not-applicable'],
    ['SBR took decision DownIndirectlyConnected', 'invalid'],
  ])('exempts shutting down all members only if their log shows a documented reason: %s', (logLine, verdict) => {
    const except = { said: /^SBR detected instability/, why: 'documented: members came and went for too long' };
    const channels = [{ ...CHANNELS[0], claims: [{ ...claim('survival'), except }] }];
    const evictAll = (faults: readonly PlannedFault[]) => {
      const history = new TestHistory({ channels, faults, members: MEMBERS });
      for (const { id, type } of faults) history.fault(1000, id, type, 'start');
      evict(history, 'n1', 5000, 'Node has been marked as DOWN');
      evict(history, 'n2', 6000, logLine);
      return history
        .phase(10_000, 'heal')
        .phase(11_000, 'final')
        .end(12_000)
        .property(createSurvivalChecker, 'survival');
    };
    expect(evictAll([KILL])).toMatchObject({ verdict, violations: 2 });
    expect(evictAll([])).toMatchObject({ verdict: 'invalid', violations: 2 });
  });

  it('handles evictions, which no-crash does not count as crashes', () => {
    expect(run(['n4'], KILL).property(createNoCrashChecker, 'no-crash').verdict).toBe('valid');
  });

  it.each([
    [4900, 'valid'],
    [2000, 'invalid'],
  ])('exempts marking an evicted member dead only just before its process exits: %i ms', (deadAt, verdict) => {
    const history = new TestHistory({
      channels: [{ name: 'pekko', role: 'membership', claims: [claim('accuracy')], bounds: { refutationMs: 100 } }],
    });
    const observation = { kind: 'status', subject: 'n3', subjectLife: 0, incarnation: 0 } as const;
    history.observe(10, 'n1', 'pekko', { ...observation, status: 'alive' });
    history.observe(deadAt, 'n1', 'pekko', { ...observation, status: 'dead' });
    evict(history, 'n3');
    history.phase(10_000, 'heal').phase(11_000, 'final').end(12_000);
    expect(history.property(createAccuracyChecker, 'accuracy')).toMatchObject({ verdict });
  });
});

describe('an eviction', () => {
  const cluster = (
    faults: readonly PlannedFault[] = [],
    channel: Partial<TestChannel> = {},
    options: Partial<TestOptions> = {},
  ) => new Scenario({ channels: [{ ...CHANNELS[0], ...channel }], members: MEMBERS, faults, ...options });
  const isolation = (untilMs: number): PlannedFault => ({ ...partitionOf(['n1'], MEMBERS.slice(1)), untilMs });

  function evicting(history: Scenario, atMs = 5000, ...members: string[]) {
    for (const member of ['n1', ...members]) evict(history, member, atMs);
    return history.finish().property(createSurvivalChecker, 'survival');
  }

  it('of connected members is a missed time bound, classified by member', () => {
    expect(evicting(cluster().member('n2', 100, 'pause').member('n2', 200, 'resume'), 5000, 'n2')).toMatchObject({
      judged: 5,
      isLate: true,
      reason: 'the cluster shut down 2 running members that could reach a majority',
      forms: [
        { form: 'bystander', count: 1 },
        { form: 'fault-target', count: 1 },
      ],
    });
  });

  it('of exactly half of the members is allowed', () => {
    const history = cluster([partitionOf(['n1', 'n2'], ['n3', 'n4'])], {}, { members: MEMBERS.slice(0, 4) });
    expect(evicting(history, 5000, 'n2')).toMatchObject({
      verdict: 'valid',
      reason: 'the cluster shut down only members that were not fully connected to a majority: n1, n2',
    });
  });

  it('is neither another crash nor a stop', () => {
    const reason = formatExitReason({ cause: 'downed', detail: 'down' });
    const history = cluster().member('n1', 5000, 'crash').event(5000, 'n2', 'stop', { reason }).finish();
    expect(history.property(createSurvivalChecker, 'survival').reason).toBe(
      'the cluster shut down none of its members',
    );
  });

  it('is not checked without a claim', () => {
    expect(cluster([], { claims: [] }).finish().check(createSurvivalChecker)).toEqual([]);
  });

  it.each([
    [2999, 'invalid'],
    [3000, 'valid'],
  ])('at 5 s, with a bound of 2 s and a partition until %i ms, is %s', (untilMs, verdict) => {
    expect(evicting(cluster([isolation(untilMs)])).verdict).toBe(verdict);
  });

  it('is not excused by the time before all members had started', () => {
    const members = MEMBERS.map((name) => ({ name, startAtMs: 0 }));
    const history = new Scenario({ channels: CHANNELS, members: ['n1', 'n2'] }, { members });
    expect(evicting(history.up('n3', 500).up('n4', 500).up('n5', 500), 1000).verdict).toBe('invalid');
  });

  /** The cluster can have recovered from the partition at 4 s. */
  const healed = () => cluster([isolation(2000)], { bounds: { refutationMs: 60_000, detectionMs: 2000 } });
  const suspected = (fromMs: number, subject = 'n1') => healed().meet().mark(fromMs, 'n2', subject, 'suspect');

  it.each<readonly [string, number, string, () => Scenario]>([
    ['nobody is suspected', 4000, 'valid', () => healed().meet()],
    ['nobody is suspected', 4001, 'invalid', () => healed().meet()],
    ['no member reports a status', 6000, 'valid', healed],
    [
      'there is no detection bound',
      6000,
      'valid',
      () => cluster([isolation(2000)], { bounds: { refutationMs: 60_000 } }).meet(),
    ],
    ['a suspicion begins at the recovery', 6000, 'valid', () => suspected(4000)],
    ['a suspicion begins after it', 6000, 'invalid', () => suspected(4001)],
    ['a suspicion ends at the recovery', 6000, 'invalid', () => suspected(1500).mark(4000, 'n2', 'n1', 'alive')],
    ['a suspicion ends after it', 6000, 'valid', () => suspected(1500).mark(4001, 'n2', 'n1', 'alive')],
    ['one of two suspicions is open', 6000, 'valid', () => suspected(1500).mark(5000, 'n3', 'n1', 'suspect')],
    ['the suspected member has crashed', 6000, 'invalid', () => suspected(1500, 'n5').member('n5', 500, 'crash')],
  ])('after a healed partition, if %s, at %i ms is %s', (_, atMs, verdict, build) => {
    expect(evicting(build(), atMs).verdict).toBe(verdict);
  });

  it.each([
    [5000, 4],
    [5001, 3],
    [5999, 3],
    [6000, 4],
  ])(
    'at 6 s belongs to a decision at 5 s unless a fault began between them: at %i ms, %i violations',
    (atMs, violations) => {
      const history = cluster([loss(atMs, 9000, 0.001)]);
      evict(history, 'n4', 6000);
      expect(evicting(history, 5000, 'n2', 'n3').violations).toBe(violations);
    },
  );

  it('counts only for members that are not exempt', () => {
    const claims = [claim('survival', { exemptions: () => [{ why: 'documented', members: ['n1'], fromMs: 0 }] })];
    expect(evicting(cluster([], { claims }), 5000, 'n2')).toMatchObject({
      verdict: 'invalid',
      violations: 1,
      witness: { lines: [{ member: 'n2' }] },
    });
  });

  it('with a documented reason is exempt from its decision on, if any fault preceded it', () => {
    const claims = [claim('survival', { except: { said: /DownReachable/, why: 'documented' } })];
    expect(evicting(cluster([loss(1000, 2000, 0.001), loss(7000, 8000)], { claims }))).toMatchObject({
      verdict: 'not-applicable',
      beyondClaims: 'documented; exempt: n1 from 5.0 s to 5.0 s',
    });
  });
});

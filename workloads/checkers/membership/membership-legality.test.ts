import { describe, expect, it } from 'vitest';
import type { TestChannel } from '../../../domain/facts/history.testkit.ts';
import { claim, TestHistory } from '../../../domain/facts/history.testkit.ts';
import type { LifecycleStatus, MemberStatus } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { outcomeOf, Scenario } from '../common/scenario.testkit.ts';
import { createMembershipLegalityChecker } from './membership-legality.ts';

type StepOrigin = 'heard' | 'made' | 'converged';
type Step = readonly [atMs: number, observer: string, subject: string, status: LifecycleStatus, how: StepOrigin];
type StatusStep = readonly [atMs: number, observer: string, subject: string, status: MemberStatus];

/** Checks the given lifecycle steps. n1 and n2 are up in all views from 100 ms on. */
function check(steps: readonly Step[], health: readonly StatusStep[] = []) {
  const history = new TestHistory({
    channels: [{ name: 'akka', role: 'membership', claims: [claim('membership-legality')] }],
  });
  const before: Step[] = [];
  for (const subject of ['n1', 'n2']) {
    before.push([10, 'n1', subject, 'joining', 'made'], [20, 'n2', subject, 'joining', 'heard']);
    before.push([90, 'n1', subject, 'up', 'converged'], [100, 'n2', subject, 'up', 'heard']);
  }
  const identity = { subjectLife: 1, incarnation: 1 };
  for (const [atMs, observer, subject, status, how] of [...before, ...steps]) {
    const origin =
      how === 'heard'
        ? {}
        : how === 'made'
          ? { made: true as const }
          : { made: true as const, converged: true as const };
    history.observe(atMs, observer, 'akka', { kind: 'lifecycle', subject, ...identity, status, ...origin });
  }
  for (const [atMs, observer, subject, status] of health) {
    history.observe(atMs, observer, 'akka', { kind: 'status', subject, ...identity, status });
  }
  history.lines.sort((a, b) => ('time' in a ? a.time : 0) - ('time' in b ? b.time : 0));
  history.phase(10_000, 'heal').phase(11_000, 'final').end(11_100);
  return history.property(createMembershipLegalityChecker, 'membership-legality');
}

const JOINS: readonly Step[] = [
  [1000, 'n1', 'n3', 'joining', 'made'],
  [1100, 'n2', 'n3', 'joining', 'heard'],
  [1200, 'n1', 'n3', 'up', 'converged'],
];

describe('transitions', () => {
  it('accepts the normal lifecycle, and skipped steps that are learned by gossip', () => {
    const result = check([
      ...JOINS,
      [2000, 'n1', 'n3', 'leaving', 'heard'],
      [2050, 'n2', 'n3', 'leaving', 'heard'],
      [2100, 'n1', 'n3', 'exiting', 'converged'],
      [2150, 'n2', 'n3', 'exiting', 'heard'],
      [2200, 'n1', 'n3', 'removed', 'converged'],
      [2300, 'n2', 'n3', 'removed', 'heard'],
    ]);
    expect(result).toMatchObject({ verdict: 'valid', violations: 0 });
  });

  it.each<[string, readonly Step[]]>([
    ['a local change that skips steps', [...JOINS, [2000, 'n1', 'n3', 'exiting', 'converged']]],
    ['a step back learned by gossip', [...JOINS, [2000, 'n1', 'n3', 'joining', 'heard']]],
    [
      'a return after removal',
      [...JOINS, [2000, 'n1', 'n3', 'removed', 'converged'], [2100, 'n1', 'n3', 'up', 'heard']],
    ],
    ['exiting out of down', [...JOINS, [2000, 'n1', 'n3', 'down', 'made'], [2100, 'n1', 'n3', 'exiting', 'heard']]],
    ['a first status other than joining', [[1000, 'n1', 'n3', 'weakly-up', 'made']]],
  ])('flags %s', (_, steps) => {
    const result = check(steps);
    expect(result.verdict).toBe('invalid');
    expect(result.details?.transitions).toMatchObject({ violations: 1 });
    expect(result.witness?.summary).toContain('n3');
  });

  it('lets an observer that rejoins start with an empty view', () => {
    const again: readonly Step[] = [...JOINS, [3000, 'n1', 'n3', 'joining', 'heard']];
    expect(check(again, [[2000, 'n1', 'n1', 'alive']]).verdict).toBe('valid');
  });
});

describe('leader', () => {
  it('flags a leader action without convergence', () => {
    const result = check([...JOINS.slice(0, 2), [1200, 'n1', 'n3', 'up', 'made']]);
    expect(result.details?.leader).toMatchObject({ violations: 1 });
  });

  it('flags convergence while a member was unreachable, unless that member was marked down', () => {
    const health: StatusStep[] = [[500, 'n1', 'n2', 'suspect']];
    const result = check(JOINS, health);
    expect(result.verdict).toBe('invalid');
    expect(result.witness?.summary).toMatchInlineSnapshot(
      `"n1 moved n3 (life 1, incarnation 1) to up at 1.200 s while it marked n2 (life 1, incarnation 1) unreachable, which prevents convergence."`,
    );
    expect(check([[600, 'n1', 'n2', 'down', 'made'], ...JOINS], health).verdict).toBe('valid');
    expect(check(JOINS, [...health, [900, 'n1', 'n2', 'alive']]).verdict).toBe('valid');
  });

  it('flags a member moved to up before all others had learned of it', () => {
    const late: readonly Step[] = [
      [1000, 'n1', 'n3', 'joining', 'made'],
      [1200, 'n1', 'n3', 'up', 'converged'],
      [1300, 'n2', 'n3', 'up', 'heard'],
    ];
    const result = check(late);
    expect(result.verdict).toBe('invalid');
    expect(result.witness?.summary).toMatchInlineSnapshot(
      `"n1 moved n3 (life 1, incarnation 1) to up at 1.200 s, when n2, which it listed as up, had not learned of it."`,
    );
  });

  it('flags a removal before all others had seen the member as down or in a later state', () => {
    const removal = (...heard: readonly Step[]): readonly Step[] => [
      ...JOINS,
      [2000, 'n1', 'n3', 'down', 'made'],
      ...heard,
      [2200, 'n1', 'n3', 'removed', 'converged'],
    ];
    const unheard = check(removal());
    expect(unheard.verdict).toBe('invalid');
    expect(unheard.witness?.summary).toMatchInlineSnapshot(
      `"n1 moved n3 (life 1, incarnation 1) to removed at 2.200 s, when n2, which it listed as up, had not learned that it was down."`,
    );
    expect(check(removal([2300, 'n2', 'n3', 'down', 'heard'])).verdict).toBe('invalid');
    expect(check(removal([2100, 'n2', 'n3', 'down', 'heard'])).verdict).toBe('valid');
    expect(check(removal([2100, 'n2', 'n3', 'removed', 'heard'])).verdict).toBe('valid');
  });
});

const N3 = 'n3 (life 1, incarnation 1)';

describe('the result', () => {
  it('counts transitions and leader actions', () => {
    expect(check([...JOINS, [2000, 'n1', 'n3', 'down', 'made']])).toMatchObject({
      verdict: 'valid',
      judged: 15,
      reason: 'all 12 status transitions are legal; all 3 leader actions followed convergence',
    });
  });

  it('adds up both kinds of violation', () => {
    expect(
      check([
        ...JOINS,
        [2000, 'n1', 'n3', 'joining', 'heard'],
        [2100, 'n1', 'n3', 'up', 'made'],
        [2200, 'n1', 'n3', 'removed', 'made'],
      ]),
    ).toMatchObject({
      judged: 19,
      violations: 4,
      reason: '1 of 14 status transitions are illegal; 3 of 5 leader actions happened without convergence',
      forms: [
        { form: 'illegal-transition', count: 1 },
        { form: 'without-convergence', count: 3 },
      ],
    });
  });

  it.each<readonly [string, readonly Step[], string[]]>([
    [
      `n1 moved ${N3} from nothing to down at 2.000 s, which the lifecycle does not allow.`,
      [[2000, 'n1', 'n3', 'down', 'made']],
      ['down'],
    ],
    [
      `n1 learned that ${N3} had moved from up to joining at 2.000 s, which the lifecycle does not allow.`,
      [...JOINS, [2000, 'n1', 'n3', 'joining', 'heard']],
      ['up', 'joining'],
    ],
    [
      `n1 moved ${N3} to exiting at 2.100 s without convergence.`,
      [
        [2000, 'n1', 'n3', 'leaving', 'heard'],
        [2000, 'n2', 'n3', 'leaving', 'heard'],
        [2100, 'n1', 'n3', 'exiting', 'made'],
      ],
      ['exiting'],
    ],
  ])('has the witness: %s', (summary, steps, statuses) => {
    expect(check(steps)).toMatchObject({
      violations: 1,
      witness: { summary, lines: statuses.map((status) => ({ status })) },
    });
  });
});

describe('convergence for a leader action', () => {
  it.each([
    ['leaving', 'invalid'],
    ['exiting', 'valid'],
    ['down', 'valid'],
    ['removed', 'valid'],
  ] as const)('with an unreachable member that is %s: %s', (status, verdict) => {
    expect(check([[600, 'n1', 'n2', status, 'heard'], ...JOINS], [[500, 'n1', 'n2', 'suspect']]).verdict).toBe(verdict);
  });

  it('does not need the subject to be reachable', () => {
    expect(check(JOINS, [[1100, 'n1', 'n3', 'suspect']]).verdict).toBe('valid');
  });

  it.each([
    [1200, 'valid'],
    [1201, 'invalid'],
  ])('at 1.2 s, if another member learns of the subject at %i ms: %s', (atMs, verdict) => {
    expect(
      check([
        [1000, 'n1', 'n3', 'joining', 'made'],
        [1200, 'n1', 'n3', 'up', 'converged'],
        [atMs, 'n2', 'n3', 'joining', 'heard'],
      ]).verdict,
    ).toBe(verdict);
  });

  it.each<readonly [string, string, readonly Step[]]>([
    ['is joining', 'valid', []],
    ['is leaving', 'invalid', [[1100, 'n1', 'n4', 'leaving', 'heard']]],
    ['the leader moved to up at the same moment', 'valid', [[1200, 'n1', 'n4', 'up', 'converged']]],
    ['the leader moved to up just before', 'invalid', [[1199, 'n1', 'n4', 'up', 'converged']]],
    ['the leader learned to be up at the same moment', 'invalid', [[1200, 'n1', 'n4', 'up', 'heard']]],
  ])('with an unaware member that %s: %s', (_, verdict, steps) => {
    expect(
      check([[500, 'n1', 'n4', 'joining', 'made'], [600, 'n2', 'n4', 'joining', 'heard'], ...steps, ...JOINS]).verdict,
    ).toBe(verdict);
  });
});

describe('an illegal transition of n2 in the view of n1', () => {
  const byzantine = (target: string): PlannedFault => ({
    id: 'b',
    type: 'byzantine',
    channel: 'akka',
    behaviour: 'lie',
    targets: [target],
    atMs: 0,
    untilMs: 9000,
  });
  const exempting = (member: string) => ({
    claims: [claim('membership-legality', { exemptions: () => [{ why: 'documented', members: [member], fromMs: 0 }] })],
  });

  function results(channel: Partial<TestChannel>, faults: readonly PlannedFault[] = []) {
    const channels = [{ name: 'akka', role: 'membership', claims: [claim('membership-legality')], ...channel }];
    const line = {
      kind: 'lifecycle',
      subject: 'n2',
      subjectLife: 1,
      incarnation: 1,
      status: 'down',
      made: true,
    } as const;
    return new Scenario({ channels, faults })
      .observe(100, 'n1', 'akka', line)
      .finish()
      .check(createMembershipLegalityChecker);
  }

  it.each<readonly [string, string[], Partial<TestChannel>, PlannedFault[]]>([
    ['the observer is Byzantine', ['unknown'], {}, [byzantine('n1')]],
    ['the subject is Byzantine', ['unknown'], {}, [byzantine('n2')]],
    ['another member is Byzantine', ['illegal-transition'], {}, [byzantine('n3')]],
    ['the subject is exempt', ['not-applicable'], exempting('n2'), []],
    ['another member is exempt', ['illegal-transition'], exempting('n3'), []],
    ['the protocol is not for membership', [], { role: 'map' }, []],
    ['the protocol makes no claim', [], { claims: [] }, []],
  ])('if %s: %j', (_, expected, channel, faults) => {
    expect(results(channel, faults).map(outcomeOf)).toEqual(expected);
  });

  it('is no evidence for another protocol', () => {
    expect(results({ name: 'other' })).toMatchObject([
      { verdict: 'unknown', reason: 'no member reported a lifecycle status' },
    ]);
  });
});

import { describe, expect, it } from 'vitest';
import { claim, TestHistory, type TestOptions } from '../../../domain/facts/history.testkit.ts';
import type { Bounds, Exemption, MemberStatus } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { linksBetween } from '../../../nemesis/targets.ts';
import { loss, outcomeOf, Scenario } from '../common/scenario.testkit.ts';
import { createAccuracyChecker } from './accuracy.ts';

const ALL = { links: 'all', atMs: 0, untilMs: 6000 } as const;
const LOSS: PlannedFault = { ...ALL, id: 'l', type: 'loss', probability: 0.1 };
const HEAVY: PlannedFault = { ...LOSS, probability: 0.2 };
const PAUSE: PlannedFault = { id: 'p', type: 'pause', targets: ['n3'], atMs: 1000, untilMs: 3000 };
const KILL: PlannedFault = { id: 'k', type: 'kill', targets: ['n3'], restart: 'with-state', atMs: 1000, untilMs: 3000 };

/** Checks a run in which n1 declares `subject` dead at `atMs` under the given faults. The refutation bound is 1 s. */
function checkAccuracy(faults: readonly PlannedFault[], atMs: number, subject = 'n3', settings = {}) {
  const bounds = { refutationMs: 1000 };
  const channels = [{ name: 'swim', role: 'membership', claims: [claim('accuracy')], bounds, settings }];
  const history = new TestHistory({ channels, faults });
  for (const { id, type, atMs: from } of faults) history.fault(from, id, type, 'start');
  if (faults.includes(KILL)) history.member('n3', 1000, 'crash').up('n3', 3000, 1, 2);
  for (const { id, type, untilMs } of faults) history.fault(untilMs, id, type, 'end');
  history.observe(atMs, 'n1', 'swim', { kind: 'status', subject, subjectLife: 0, status: 'dead', incarnation: 0 });
  history.phase(10_000, 'heal').phase(11_000, 'final').end(12_000);
  return history.property(createAccuracyChecker, 'accuracy');
}

describe('accuracy', () => {
  it('excuses what a member may tell the others when it resumes', () => {
    expect(checkAccuracy([PAUSE], 3100, 'n2').verdict).toBe('valid');
  });

  it.each<readonly [string, readonly PlannedFault[], number, string]>([
    ['without any fault', [], 500, 'n3'],
    ['under a little loss', [LOSS], 3000, 'n3'],
    ['long after a pause', [PAUSE], 4100, 'n3'],
    ['long after a restart', [KILL], 4100, 'n3'],
    ['while another member is down', [KILL], 2000, 'n2'],
    ['while another member is paused', [PAUSE], 2000, 'n2'],
  ])('flags a false positive %s', (_, faults, atMs, subject) => {
    const result = checkAccuracy(faults, atMs, subject);
    expect(result).toMatchObject({ verdict: 'invalid', violations: 1, isLate: true });
    expect(result.witness?.lines).toMatchObject([{ time: atMs * 1e6, member: 'n1', subject, status: 'dead' }]);
  });

  it.each(['corrupt', 'duplicate'] as const)('is not excused by --%s 0.1', (type) => {
    expect(checkAccuracy([{ ...ALL, id: 'f', type, probability: 0.1 }], 3000).verdict).toBe('invalid');
  });

  it('is excused by a short delay only if a round trip exceeds a timeout', () => {
    const delay: PlannedFault = { ...ALL, id: 'd', type: 'delay', delayMs: 15, jitterMs: 0 };
    const verdicts = [40, 20].map((probeTimeoutMs) => checkAccuracy([delay], 3000, 'n3', { probeTimeoutMs }).verdict);
    expect(verdicts).toEqual(['invalid', 'valid']);
  });

  it('describes a false declaration of death', () => {
    expect(checkAccuracy([], 500, 'n3').witness?.summary).toMatchInlineSnapshot(
      `"n1 marked n3 dead at 0.500 s, but both were up and connected."`,
    );
  });

  it.each<readonly [string, readonly PlannedFault[], number]>([
    ['under heavy loss', [HEAVY], 3000],
    ['during a pause', [PAUSE], 2000],
    ['soon after it', [PAUSE], 3900],
    ['of a member that is down', [KILL], 2000],
    ['soon after its restart', [KILL], 3900],
  ])('accepts a member being declared dead %s', (_, faults, atMs) => {
    expect(checkAccuracy(faults, atMs)).toMatchObject({ verdict: 'valid', violations: 0, judged: 6 });
  });

  it.each([
    ['after the kill, but before its exit is recorded', 1040, 'valid'],
    ['just before the kill', 990, 'invalid'],
  ])('a member is declared dead %s', (_, atMs, verdict) => {
    const channels = [
      { name: 'swim', role: 'membership', claims: [claim('accuracy')], bounds: { refutationMs: 1000 } },
    ];
    const history = new TestHistory({ channels, faults: [KILL] });
    history.fault(1000, 'k', 'kill', 'start').member('n3', 1070, 'crash').up('n3', 3000, 1, 2);
    history.observe(atMs, 'n1', 'swim', {
      kind: 'status',
      subject: 'n3',
      subjectLife: 0,
      status: 'dead',
      incarnation: 0,
    });
    history.fault(3000, 'k', 'kill', 'end').phase(10_000, 'heal').phase(11_000, 'final').end(12_000);
    expect(history.property(createAccuracyChecker, 'accuracy').verdict).toBe(verdict);
  });

  it.each([
    ['saw it leave and return', ['left', 'alive'], 'invalid'],
    ['missed its leave', ['suspect', 'alive'], 'valid'],
    ['has not seen it return', ['left', 'suspect'], 'valid'],
  ] as const)('soon after a return, an observer that %s', (_, [before, after], verdict) => {
    const channels = [
      { name: 'swim', role: 'membership', claims: [claim('accuracy')], bounds: { refutationMs: 1000 } },
    ];
    const history = new TestHistory({ channels, faults: [] });
    const mark = (atMs: number, status: MemberStatus) =>
      history.observe(atMs, 'n1', 'swim', { kind: 'status', subject: 'n3', subjectLife: 0, status, incarnation: 0 });
    history.member('n3', 1000, 'leave');
    mark(1100, before);
    history.member('n3', 1500, 'stop').up('n3', 3000, 2, 1);
    mark(3100, after);
    mark(3300, 'dead');
    history.phase(10_000, 'heal').phase(11_000, 'final').end(12_000);
    expect(history.property(createAccuracyChecker, 'accuracy').verdict).toBe(verdict);
  });

  it('accepts that a member is marked dead which returned from a leave and was then isolated permanently', () => {
    const channels = [
      { name: 'swim', role: 'membership', claims: [claim('accuracy')], bounds: { refutationMs: 1000 } },
    ];
    const core = ['n1', 'n2'];
    const isolation: PlannedFault = {
      id: 'i',
      type: 'partition',
      shape: 'outside',
      cuts: linksBetween(core, ['n3']),
      atMs: 4000,
      untilMs: 10_000,
    };
    const history = new TestHistory({ channels, faults: [isolation], core });
    const marked = { kind: 'status', subject: 'n3', subjectLife: 0, incarnation: 0 } as const;
    history.member('n3', 1000, 'leave').observe(1100, 'n1', 'swim', { ...marked, status: 'left' });
    history
      .member('n3', 1500, 'stop')
      .up('n3', 3000, 2, 1)
      .observe(3100, 'n1', 'swim', { ...marked, status: 'alive' });
    history.fault(4000, 'i', 'partition', 'start').observe(6000, 'n1', 'swim', { ...marked, status: 'dead' });
    history.phase(10_000, 'heal').phase(11_000, 'final').end(12_000);
    expect(history.property(createAccuracyChecker, 'accuracy').verdict).toBe('valid');
  });

  it('is not applicable if faults were active for the whole run', () => {
    const always: PlannedFault = { ...HEAVY, untilMs: 10_000 };
    expect(checkAccuracy([always], 3000)).toMatchObject({ verdict: 'not-applicable' });
  });
});

describe('accuracy with a refutation bound of 1 s', () => {
  function cluster(
    options: Partial<TestOptions> = {},
    exemptions: Exemption[] = [],
    bounds: Bounds = { refutationMs: 1000 },
  ) {
    const claims = [claim('accuracy', { exemptions: () => exemptions })];
    return new Scenario({ ...options, channels: [{ name: 'swim', role: 'membership', claims, bounds }] });
  }
  const resultOf = (run: Scenario) => run.finish().check(createAccuracyChecker)[0];
  const heavy = () => cluster({ faults: [loss(3000, 5000)] });
  const exempt = (members?: string[]) => () =>
    cluster({}, [{ why: 'documented', members, fromMs: 3000, untilMs: 5000 }]);
  const byzantine = (member: string) => () =>
    cluster({
      faults: [
        { id: 'b', type: 'byzantine', targets: [member], channel: 'swim', behaviour: 'x', atMs: 0, untilMs: 9000 },
      ],
    });
  const exiting = (reason: string) => () => cluster().event(5000, 'n3', 'crash', { reason });
  const evicted = exiting('ended by its own cluster: downed');

  it.each<readonly [string, number, string, () => Scenario]>([
    ['before heavy loss', 2999, 'bystander', heavy],
    ['as heavy loss begins', 3000, 'valid', heavy],
    ['within the bound after it', 5999, 'valid', heavy],
    ['a bound after it', 6000, 'bystander', heavy],
    ['before its exemption', 2999, 'bystander', exempt(['n3'])],
    ['within the bound after its exemption', 5999, 'valid', exempt(['n3'])],
    ['a bound after its exemption', 6000, 'bystander', exempt(['n3'])],
    ["during another member's exemption", 4000, 'bystander', exempt(['n2'])],
    ['by a Byzantine member', 4000, 'valid', byzantine('n1')],
    ['while it is Byzantine', 4000, 'valid', byzantine('n3')],
    ['while another member is Byzantine', 4000, 'bystander', byzantine('n2')],
    ['a bound before its cluster shuts it down', 4000, 'valid', evicted],
    ['earlier than that', 3999, 'bystander', evicted],
    ['just before it crashes', 4999, 'bystander', exiting('killed')],
    [
      'by an observer that has just restarted',
      4999,
      'valid',
      () => cluster().member('n1', 3000, 'crash').up('n1', 4000),
    ],
  ])('a member that is marked dead %s, at %i ms: %s', (_, atMs, expected, build) => {
    expect(outcomeOf(resultOf(build().mark(atMs, 'n1', 'n3', 'dead')))).toBe(expected);
  });

  describe('after a leave at 1 s and a return at 3 s', () => {
    const returned = (leftMs = 1100, aliveMs = 3100) =>
      cluster()
        .member('n3', 1000, 'leave')
        .mark(leftMs, 'n1', 'n3', 'left')
        .member('n3', 1500, 'stop')
        .up('n3', 3000, 2)
        .mark(aliveMs, 'n1', 'n3', 'alive', 2);

    it.each<readonly [string, string, () => Scenario]>([
      ['the observer saw each at once', 'fault-target', () => returned(1000, 3000).mark(3000, 'n1', 'n3', 'dead', 2)],
      [
        'the observer listed it before it left',
        'fault-target',
        () => returned().meet().mark(3300, 'n1', 'n3', 'dead', 2),
      ],
      ['the observer marked it left before that', 'valid', () => returned(999).mark(3300, 'n1', 'n3', 'dead', 2)],
      ['the mark is about the old life', 'valid', () => returned().mark(3300, 'n1', 'n3', 'dead', 1)],
      [
        'the mark precedes the return in the view',
        'valid',
        () => returned(1100, 3500).mark(3200, 'n1', 'n3', 'dead', 2).mark(3300, 'n1', 'n3', 'left', 2),
      ],
      ['it was paused since', 'valid', () => returned().member('n3', 3200, 'pause').mark(3300, 'n1', 'n3', 'dead', 2)],
    ])('a member that is marked dead, if %s: %s', (_, expected, build) => {
      expect(outcomeOf(resultOf(build()))).toBe(expected);
    });
  });

  it('reports the time without severe faults and exemptions, and counts only dead marks', () => {
    const run = heavy().mark(4000, 'n1', 'n3', 'dead').mark(8000, 'n2', 'n3', 'suspect');
    expect(resultOf(run)).toMatchObject({
      reason: 'no false positives in 17 s without severe faults',
      judged: 6,
      details: { deaths: 1, calmMs: 17_000 },
    });
    expect(resultOf(exempt()())?.details).toEqual({ deaths: 0, calmMs: 17_000 });
    expect(resultOf(cluster().mark(4000, 'n1', 'n3', 'dead').mark(4000, 'n2', 'n3', 'dead'))?.reason).toBe(
      '2 false positives: a running, connected member was marked dead',
    );
  });

  const tooLittle = 'too little time free of severe faults and their aftermath: 999 ms, and a suspicion can last 1 s';

  it.each<[reason: string, verdict: string, judged: number, build: () => Scenario, isOpen?: true]>([
    ['no false positives in 1 s without severe faults', 'valid', 6, () => cluster({ faults: [loss(0, 18_000)] })],
    [tooLittle, 'not-applicable', 0, () => cluster({ faults: [loss(0, 18_001)] })],
    [tooLittle, 'not-applicable', 0, () => cluster({ faults: [loss(0, 18_001), loss(100, 200, 0.01)] }), true],
    [
      'the plan has one member, so there is no peer to mark dead',
      'not-applicable',
      0,
      () => cluster({ members: ['n1'] }),
    ],
    ['no false positives in 20 s without severe faults', 'valid', 2, () => cluster({ members: ['n1', 'n2'] })],
    ['swim claims accuracy, but declares no refutation bound', 'unknown', 0, () => cluster({}, [], {})],
  ])('%s: %s', (reason, verdict, judged, build, isOpen) => {
    const result = resultOf(build());
    expect([result?.reason, result?.verdict, result?.judged, result?.isOpen]).toEqual([
      reason,
      verdict,
      judged,
      isOpen,
    ]);
  });

  it('is unknown if the run was interrupted early', () => {
    expect(cluster().end(500, 'interrupted').check(createAccuracyChecker)).toMatchObject([
      { verdict: 'unknown', reason: 'the run was interrupted' },
    ]);
  });

  it('has no result for a protocol that makes no claim', () => {
    expect(resultOf(new Scenario({ channels: [{ name: 'swim', role: 'membership' }] }))).toBeUndefined();
  });
});

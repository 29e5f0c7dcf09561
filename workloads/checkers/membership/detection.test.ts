import { describe, expect, it } from 'vitest';
import { claim, type TestChannel, TestHistory, type TestOptions } from '../../../domain/facts/history.testkit.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { namesOf } from '../../../impl/protocol.testkit.ts';
import type { Exemption, MemberStatus } from '../../../impl/protocol.ts';
import { targetsOf } from '../../../nemesis/contract/fault.ts';
import { endsProcesses, isPermanent, type PlannedFault } from '../../../nemesis/registry.ts';
import { kill as killOf, loss, outcomeOf, pause, Scenario } from '../common/scenario.testkit.ts';
import { createDetectionChecker } from './detection.ts';

const KILL: PlannedFault = { id: 'k', type: 'kill', targets: ['n3'], restart: 'never', atMs: 1000, untilMs: 10_000 };
const LOSS: PlannedFault = { id: 'l', type: 'loss', links: 'all', probability: 0.3, atMs: 0, untilMs: 10_000 };

function swim(faults: readonly PlannedFault[], extra: Partial<TestOptions> = {}): TestOptions {
  return {
    channels: [{ name: 'swim', role: 'membership', claims: [claim('detection')], bounds: { detectionMs: 2000 } }],
    faults,
    ...extra,
  };
}

function reportStatus(
  history: TestHistory,
  atMs: number,
  observer: string,
  subject: string,
  status: MemberStatus,
  life = 1,
) {
  history.observe(atMs, observer, 'swim', { kind: 'status', subject, subjectLife: life, status, incarnation: 0 });
}

/** Builds a history in which n3, known to n1 and n2, is killed at 1 s. They declare it dead at the given times (ms). */
function crash(declaredAtMs: { n1?: number; n2?: number }, faults: readonly PlannedFault[] = [KILL]): TestHistory {
  const history = new TestHistory(swim(faults));
  for (const observer of ['n1', 'n2']) reportStatus(history, 10, observer, 'n3', 'alive');
  for (const fault of faults) if (!endsProcesses(fault)) history.fault(fault.atMs, fault.id, fault.type, 'start');
  history.fault(1000, 'k', 'kill', 'start').member('n3', 1000, 'crash');
  if (declaredAtMs.n1 !== undefined) reportStatus(history, declaredAtMs.n1, 'n1', 'n3', 'dead');
  if (declaredAtMs.n2 !== undefined) reportStatus(history, declaredAtMs.n2, 'n2', 'n3', 'dead');
  return history;
}

function finish(history: TestHistory, endMs = 15_000): TestHistory {
  for (const fault of history.options.faults ?? []) history.fault(10_000, fault.id, fault.type, 'end');
  return history
    .phase(10_000, 'heal')
    .phase(endMs - 100, 'final')
    .end(endMs);
}

const check = (history: TestHistory) => history.property(createDetectionChecker, 'detection');

describe('detection', () => {
  it('accepts a crash that all members detect within the bound', () => {
    const result = check(finish(crash({ n1: 2500, n2: 2999 })));
    expect(result).toMatchObject({ verdict: 'valid', judged: 2, violations: 0 });
    expect(result.details).toMatchObject({ slowestMs: 1999 });
  });

  it('neither checks nor skips an observer whose group does not list the victim', () => {
    const members = ['server', 'worker', 'worker'].map((group, index) => ({
      name: `n${index + 1}`,
      startAtMs: 0,
      group,
    }));
    const groups = [
      { name: 'server', lists: ['server', 'worker'], servesClients: true },
      { name: 'worker', lists: ['server'], servesClients: true },
    ];
    const history = new TestHistory(swim([KILL], { grouped: { members, groups } }));
    reportStatus(history, 10, 'n1', 'n3', 'alive');
    history.fault(1000, 'k', 'kill', 'start').member('n3', 1000, 'crash');
    reportStatus(history, 2500, 'n1', 'n3', 'dead');
    expect(check(finish(history))).toMatchObject({ verdict: 'valid', judged: 1, details: { unjudged: 0 } });
  });

  it('is not applicable if Kubernetes restarted every member within the bound', () => {
    const checkWithRestartAfter = (downMs: number, cluster: 'kubernetes' | 'docker') => {
      const history = new TestHistory(swim([{ ...KILL, restart: 'with-state' }]));
      for (const observer of ['n1', 'n2']) reportStatus(history, 10, observer, 'n3', 'alive');
      history.fault(1000, 'k', 'kill', 'start').member('n3', 1000, 'crash');
      finish(history.up('n3', 1000 + downMs, 1, 2));
      return history.property((context) => createDetectionChecker({ ...context, cluster }), 'detection');
    };
    const quick = checkWithRestartAfter(500, 'kubernetes');
    expect(quick).toMatchObject({ verdict: 'not-applicable', reason: expect.stringContaining('500 ms') });
    expect(quick.reason).toMatchInlineSnapshot(
      `"the detection bound is 2 s, and Kubernetes restarted every member within 500 ms"`,
    );
    expect(checkWithRestartAfter(500, 'docker').verdict).toBe('unknown');
    expect(checkWithRestartAfter(5000, 'kubernetes').verdict).toBe('invalid');
  });

  it('is not applicable if the fault of a step was long only because the member was slow to exit', () => {
    const checkWithExitAt = (exitMs: number) => {
      const history = new TestHistory(swim([{ ...KILL, restart: 'with-state' }]));
      for (const observer of ['n1', 'n2']) reportStatus(history, 10, observer, 'n3', 'alive');
      history.fault(1000, 'k', 'kill', 'start').member('n3', exitMs, 'crash');
      finish(history.up('n3', 10_000, 1, 2));
      return history.property(
        (context) => createDetectionChecker({ ...context, plan: { ...context.plan, steps: [] } }),
        'detection',
      );
    };
    const reason = 'the detection bound is 2 s, and every member was back within 500 ms';
    expect(checkWithExitAt(9500)).toMatchObject({ verdict: 'not-applicable', reason });
    expect(checkWithExitAt(1000).verdict).toBe('invalid');
  });

  it('flags an observer that never detects the crash', () => {
    const result = check(finish(crash({ n1: 2500 })));
    expect(result).toMatchObject({ verdict: 'invalid', judged: 2, violations: 1 });
    expect(result.witness?.summary).toContain('n2');
  });

  it('summarizes which members had to detect the crash and which did', () => {
    const summaryOf = (declaredAtMs: { n1?: number; n2?: number }, faults?: readonly PlannedFault[]) =>
      check(finish(crash(declaredAtMs, faults))).witness?.summary;
    expect(summaryOf({})).toMatchInlineSnapshot(
      `"n3 crashed at 1.0 s. By 3.0 s all others had to detect it; none ever did."`,
    );
    expect(summaryOf({ n1: 2500 })).toMatchInlineSnapshot(
      `"n3 crashed at 1.0 s. By 3.0 s all others had to detect it; n2 never did."`,
    );
    expect(summaryOf({ n1: 3001 })).toMatchInlineSnapshot(
      `"n3 crashed at 1.000 s. By 3.000 s all others had to detect it; n2 never did, n1 did so only at 3.001 s."`,
    );
    expect(summaryOf({}, [KILL, { ...LOSS, untilMs: 10_000 }])).toMatchInlineSnapshot(
      `"n3 crashed at 1.0 s. By 12.0 s all others had to detect it; none ever did. The bound started at 10.0 s, after other faults had ended."`,
    );
  });

  it("mentions clock skew, which is no exemption, and uses the system's name for the member's role", () => {
    const summaryOf = (targets: readonly string[]) => check(finish(hourBehind(targets))).witness?.summary;
    const hourBehind = (targets: readonly string[]): TestHistory => {
      const hour: PlannedFault = {
        id: 'c',
        type: 'clock-skew',
        targets,
        skewMs: 3_600_000,
        atMs: 0,
        untilMs: 10_000,
      };
      const [channel] = swim([]).channels;
      const history = new TestHistory(
        swim([KILL, hour], { channels: [{ ...(channel as TestChannel), words: { owner: 'master' } }] }),
      );
      for (const observer of ['n1', 'n2']) reportStatus(history, 10, observer, 'n3', 'alive');
      history.observe(20, 'n1', 'swim', { kind: 'owner', part: 'slots 0-99', owner: 'n3' });
      history.fault(0, 'c', 'clock-skew', 'start').member('n3', 1000, 'crash');
      return history;
    };
    expect(summaryOf(['n1'])).toMatchInlineSnapshot(
      `"Master n3 crashed at 1.0 s. By 3.0 s all others had to detect it; none ever did. The wall clocks of n1 were skewed by up to 3,600 s; the guarantee covers that."`,
    );
    expect(summaryOf(['n1', 'n2', 'n3'])).toMatchInlineSnapshot(
      `"Master n3 crashed at 1.0 s. By 3.0 s all others had to detect it; none ever did. The wall clocks of all members were skewed by up to 3,600 s; the guarantee covers that."`,
    );
  });

  it('explains why no crash had to be detected', () => {
    const reasonOf = (untilMs: number, ...others: PlannedFault[]): string => {
      const history = crash({}, [{ ...KILL, restart: 'with-state', untilMs }, ...others]);
      for (const restart of others.filter(endsProcesses)) {
        for (const name of targetsOf(restart)) {
          history.member(name, restart.atMs, 'crash').up(name, restart.untilMs, 1, 2);
        }
      }
      return check(finish(history.up('n3', untilMs, 1, 2))).reason;
    };
    expect(reasonOf(2900)).toMatchInlineSnapshot(`"the detection bound is 2 s, and no member was down that long"`);
    expect(reasonOf(4000, LOSS)).toMatchInlineSnapshot(
      `"the detection bound is 2 s, and other faults extended it beyond the restart"`,
    );
    const restart: PlannedFault = { ...KILL, id: 'r', targets: ['n1', 'n2'], atMs: 1100, untilMs: 1200 };
    expect(reasonOf(4000, restart)).toMatchInlineSnapshot(
      `"the detection bound is 2 s, and no observer of the crashed member was up that long"`,
    );
  });

  it('flags a detection after the bound', () => {
    const result = check(finish(crash({ n1: 2500, n2: 3001 })));
    expect(result).toMatchObject({ verdict: 'invalid', violations: 1, isLate: true });
  });

  it('counts seeing a later life as detecting the end of the earlier one', () => {
    const kill: PlannedFault = { ...KILL, restart: 'without-state', untilMs: 1500 };
    const history = new TestHistory(swim([kill]));
    for (const observer of ['n1', 'n2']) reportStatus(history, 10, observer, 'n3', 'alive');
    history.member('n3', 1000, 'crash').up('n3', 1500, 2);
    reportStatus(history, 1600, 'n1', 'n3', 'alive', 2);
    expect(check(finish(history))).toMatchObject({ verdict: 'invalid', judged: 2, violations: 1 });
    const known = new TestHistory(swim([kill]));
    for (const observer of ['n1', 'n2']) reportStatus(known, 10, observer, 'n3', 'alive');
    known.member('n3', 1000, 'crash').up('n3', 1500, 2);
    for (const observer of ['n1', 'n2']) reportStatus(known, 1600, observer, 'n3', 'alive', 2);
    expect(check(finish(known))).toMatchObject({ verdict: 'valid', judged: 2 });
  });

  it('requires no detection if a member of a real system restarts within the bound, even without state', () => {
    const kill: PlannedFault = { ...KILL, restart: 'without-state', untilMs: 3500 };
    const buildHistory = (deadAtMs: number | undefined, backAtMs: number): TestHistory => {
      const history = new TestHistory(swim([kill, { ...LOSS, atMs: 1100, untilMs: 3600 }]));
      const report = (atMs: number, status: MemberStatus) => reportStatus(history, atMs, 'n1', 'n3', status, 0);
      report(10, 'alive');
      history.fault(1000, 'k', 'kill', 'start').member('n3', 1000, 'crash');
      history.fault(1100, 'l', 'loss', 'start');
      if (deadAtMs !== undefined) report(deadAtMs, 'dead');
      history.fault(backAtMs - 100, 'k', 'kill', 'end');
      // Observers list n3 as alive shortly before the harness records it as up.
      report(backAtMs - 50, 'alive');
      history.up('n3', backAtMs, 2).fault(backAtMs + 100, 'l', 'loss', 'end');
      return history.phase(10_000, 'heal').phase(14_900, 'final').end(15_000);
    };
    expect(check(buildHistory(undefined, 3600))).toMatchObject({ violations: 0, verdict: 'not-applicable' });
    expect(check(buildHistory(2000, 3600))).toMatchObject({ judged: 1, verdict: 'valid' });
    // Control: n3 stays down for longer than the bound, undetected.
    const control = new TestHistory(swim([kill]));
    reportStatus(control, 10, 'n1', 'n3', 'alive', 0);
    control.fault(1000, 'k', 'kill', 'start').member('n3', 1000, 'crash').fault(3500, 'k', 'kill', 'end');
    control.up('n3', 3600, 2).phase(10_000, 'heal').phase(14_900, 'final').end(15_000);
    expect(check(control).violations).toBe(1);
  });

  it('widens the bound under mild loss', () => {
    const verdictAt = (n2: number) =>
      check(finish(crash({ n1: 2000, n2 }, [KILL, { ...LOSS, probability: 0.1 }]))).verdict;
    // The bound is 2 s / 0.9^4 = 3,048 ms.
    expect([verdictAt(4040), verdictAt(4060)]).toEqual(['valid', 'invalid']);
  });

  it('checks a crash that ends before the bound only if all observers detected it', () => {
    const kill: PlannedFault = { ...KILL, restart: 'with-state', untilMs: 2500 };
    const checkWith = (declaredAtMs: { n1?: number; n2?: number }) =>
      check(finish(crash(declaredAtMs, [kill]).up('n3', 2500, 1, 2)));
    expect(checkWith({ n1: 2000, n2: 2100 })).toMatchObject({ verdict: 'valid', judged: 2 });
    expect(checkWith({ n1: 2000 })).toMatchObject({ verdict: 'not-applicable', isOpen: true });
  });

  it('is not applicable if the plan has no crash', () => {
    const found = check(finish(new TestHistory(swim([]))));
    expect(found.verdict).toBe('not-applicable');
    expect(found.reason).toMatchInlineSnapshot(`"no crash planned"`);
  });

  it('is not applicable if the member restarts before the bound', () => {
    const kill: PlannedFault = { ...KILL, restart: 'with-state', untilMs: 2000 };
    const history = new TestHistory(swim([kill]));
    for (const observer of ['n1', 'n2']) reportStatus(history, 10, observer, 'n3', 'alive');
    history.member('n3', 1000, 'crash').up('n3', 2000, 1, 2);
    expect(check(finish(history))).toMatchObject({ verdict: 'not-applicable', judged: 0 });
  });

  it('does not pass a detector that detects nothing just because its bound exceeds a long outage', () => {
    const kill: PlannedFault = { ...KILL, restart: 'with-state', untilMs: 6000 };
    const checkWith = (detectedMs?: number) => {
      const slow = { name: 'swim', role: 'membership', claims: [claim('detection')], bounds: { detectionMs: 60_000 } };
      const history = new TestHistory(swim([kill], { channels: [slow] }));
      for (const observer of ['n1', 'n2']) reportStatus(history, 10, observer, 'n3', 'alive');
      history.member('n3', 1000, 'crash');
      if (detectedMs !== undefined) reportStatus(history, detectedMs, 'n1', 'n3', 'dead');
      return check(finish(history.up('n3', 6000, 1, 2)));
    };
    expect(checkWith()).toMatchObject({ verdict: 'unknown', reason: expect.stringMatching(/\b5 s/) });
    expect(checkWith().reason).toMatchInlineSnapshot(
      `"no crash was detected; the longest downtime was 5 s, but the detection bound is 60 s, and no member was down that long"`,
    );
    expect(checkWith(4000)).toMatchObject({ verdict: 'not-applicable', isOpen: true });
  });

  it('starts the bound at the heal if another fault is active until then', () => {
    const late = { n1: 11_500, n2: 11_900 };
    expect(check(finish(crash(late, [KILL, LOSS])))).toMatchObject({ verdict: 'valid', judged: 2 });
    expect(check(finish(crash(late)))).toMatchObject({ verdict: 'invalid', violations: 2 });
    expect(check(finish(crash({ n1: 11_500 }, [KILL, LOSS])))).toMatchObject({ verdict: 'invalid', violations: 1 });
  });

  it('is unknown if the run ends before the bound', () => {
    const history = crash({}, [KILL, LOSS]);
    expect(check(finish(history, 11_000))).toMatchObject({ verdict: 'unknown', judged: 0 });
  });

  it('exempts an observer that never knew the member, or that crashed itself', () => {
    const history = new TestHistory(swim([KILL]));
    reportStatus(history, 10, 'n1', 'n3', 'alive');
    history.member('n3', 1000, 'crash').member('n2', 1100, 'crash');
    reportStatus(history, 2000, 'n1', 'n3', 'dead');
    const result = check(finish(history));
    expect(result).toMatchObject({ verdict: 'valid', judged: 1 });
    // n1 did not know n2, and n2 did not know n3.
    expect(result.details).toMatchObject({ unjudged: 2 });
  });

  it('is not applicable outside the fault model', () => {
    const outOfModelClaims = [claim('detection', { beyond: () => 'too many Byzantine members' })];
    const history = crash({});
    const channels = [{ name: 'swim', role: 'membership', claims: outOfModelClaims, bounds: { detectionMs: 2000 } }];
    const other = new TestHistory({ channels, faults: [KILL] });
    other.lines.splice(0, other.lines.length, ...finish(history).lines);
    expect(check(other)).toMatchObject({
      verdict: 'not-applicable',
      violations: 2,
      beyondClaims: expect.stringContaining('too many Byzantine members'),
    });
  });
});

describe('crashes that no member has to detect', () => {
  /** Builds a kill fault with a restart with state. `KILL`, in contrast, takes n3 down permanently. */
  const killAndRestart = (id: string, targets: readonly string[], atMs: number, untilMs: number): PlannedFault => ({
    id,
    type: 'kill',
    targets,
    restart: 'with-state',
    atMs,
    untilMs,
  });
  /**
   * Builds a history in which the given observers list n3 as alive and never declare it dead. No other status is
   * reported.
   */
  function run(faults: readonly PlannedFault[], observers: readonly string[]): TestHistory {
    const history = new TestHistory(swim(faults));
    for (const observer of observers) reportStatus(history, 10, observer, 'n3', 'alive');
    const events = faults.flatMap((fault) => {
      const restarts = isPermanent(fault) ? [] : [{ at: fault.untilMs, fault, up: true }];
      return [{ at: fault.atMs, fault, up: false }, ...restarts];
    });
    for (const { at, fault, up } of events.sort((a, b) => a.at - b.at)) {
      for (const target of targetsOf(fault)) {
        if (up) history.up(target, at, 1, 2);
        else history.member(target, at, 'crash');
      }
    }
    return finish(history);
  }

  // The bound is 2 s, so n3's crash must be detected by 3 s.
  const BOTH_OBSERVERS_DOWN: readonly PlannedFault[] = [
    KILL,
    killAndRestart('a', ['n1'], 1500, 1600),
    killAndRestart('b', ['n2'], 500, 600),
  ];

  it('is not applicable if every observer goes down before the deadline', () => {
    expect(check(run(BOTH_OBSERVERS_DOWN, []))).toMatchObject({ verdict: 'not-applicable', judged: 0 });
  });

  it.each<[string, readonly PlannedFault[]]>([
    ['one observer stays', [KILL, killAndRestart('a', ['n1'], 1500, 1600)]],
    [
      'one goes down only after the deadline',
      [KILL, killAndRestart('a', ['n1'], 3100, 3200), killAndRestart('b', ['n2'], 500, 600)],
    ],
  ])('applies if %s: unknown without status reports, invalid if undetected', (_, faults) => {
    expect(check(run(faults, []))).toMatchObject({ verdict: 'unknown', judged: 0 });
    expect(check(run(faults, ['n1', 'n2']))).toMatchObject({ verdict: 'invalid' });
  });

  it('checks an observer that knew the member and stayed up, although the plan kills it', () => {
    // The plan requires no detection, because n1 is to be killed. In the run it stayed up.
    const history = new TestHistory(
      swim([KILL, killAndRestart('a', ['n1'], 1500, 1600), killAndRestart('b', ['n2'], 1500, 1600)]),
    );
    reportStatus(history, 10, 'n1', 'n3', 'alive');
    history.member('n3', 1000, 'crash');
    expect(check(finish(history))).toMatchObject({ verdict: 'invalid', violations: 1 });
  });
});

interface Setup extends Partial<Omit<TestOptions, 'channels'>> {
  readonly channel?: Partial<TestChannel>;
  readonly exempt?: readonly Omit<Exemption, 'why'>[];
  readonly plan?: Partial<Plan>;
}

/** A cluster with a bound of 2 s, whose members have yet to list each other. */
function cluster({ channel, exempt = [], plan, faults = [KILL], ...options }: Setup = {}): Scenario {
  const claims = [claim('detection', { exemptions: () => exempt.map((one) => ({ why: 'documented', ...one })) })];
  const channels = [{ name: 'swim', role: 'membership', claims, bounds: { detectionMs: 2000 }, ...channel }];
  return new Scenario({ channels, faults, ...options }, plan);
}

/** All members list each other, and n3 crashes at 1 s. */
const crashed = (setup?: Setup) => cluster(setup).meet().member('n3', 1000, 'crash');
const detectedByN1 = (setup?: Setup) => crashed(setup).mark(2000, 'n1', 'n3', 'dead');
const resultOf = (run: Scenario) => run.finish().check(createDetectionChecker)[0];
const checkOn = (backend: string, run: Scenario) =>
  run.finish().property((context) => createDetectionChecker({ ...context, cluster: backend }), 'detection');

function countsOf(run: Scenario) {
  const result = resultOf(run);
  return [result?.judged, result?.violations, result?.details?.unjudged];
}

describe('the result of detection', () => {
  it('accepts a detection at the deadline, and reports the slowest', () => {
    expect(resultOf(detectedByN1().mark(3000, 'n2', 'n3', 'left'))).toEqual({
      name: 'detection',
      channel: 'swim',
      verdict: 'valid',
      reason: 'every crash was detected in time (2 observations, bound: 2 s); max 2 s',
      judged: 2,
      violations: 0,
      details: { crashes: 1, unjudged: 0, boundMs: 2000, slowestMs: 2000 },
    });
  });

  it('has no maximum if the member was marked dead before it crashed', () => {
    expect(resultOf(crashed().mark(500, 'n1', 'n3', 'dead').mark(500, 'n2', 'n3', 'dead'))?.reason).toBe(
      'every crash was detected in time (2 observations, bound: 2 s)',
    );
  });

  it('counts the detections that only a restart of the bound made timely', () => {
    const run = crashed({ faults: [KILL, loss(0, 5000)] });
    const result = resultOf(run.mark(3000, 'n1', 'n3', 'dead').mark(3001, 'n2', 'n3', 'dead'));
    expect(result).toMatchObject({ verdict: 'valid', details: { excused: 1 } });
    expect(result?.reason).toMatch(/; 1 only because other faults restarted the bound$/);
  });

  it('adds up several crashes, and cites the first', () => {
    const run = cluster({ members: namesOf(4) }).meet();
    const result = resultOf(run.member('n3', 1000, 'crash').member('n4', 5000, 'crash'));
    expect(result).toMatchObject({
      reason: '5 of 5 observations missed the detection bound of 2 s',
      forms: [{ form: 'never', count: 5 }],
      details: { crashes: 2 },
    });
    expect(result?.missing).toBeUndefined();
    expect(result?.witness?.lines).toMatchObject([
      { type: 'member', time: 1e9, member: 'n3', life: 1, event: 'down' },
      { time: 0, member: 'n1', subject: 'n3', status: 'alive' },
      { type: 'view', time: 3e9, member: 'n1', n3: 'alive' },
    ]);
  });

  it('is not left open if no crash was planned', () => {
    expect(resultOf(cluster({ faults: [] }).meet())?.isOpen).toBeUndefined();
  });

  it('is absent without a claim', () => {
    expect(resultOf(crashed({ channel: { claims: [] } }))).toBeUndefined();
  });

  it('is unknown without a bound, unless nothing crashed', () => {
    const channel = { bounds: {} };
    expect([crashed({ channel }), cluster({ channel })].map(resultOf)).toMatchObject([
      { verdict: 'unknown', reason: 'swim claims detection, but declares no bound for it' },
      { verdict: 'not-applicable', reason: 'no crash planned' },
    ]);
  });

  it('is unknown if no observer knew the member', () => {
    expect(resultOf(cluster().member('n3', 1000, 'crash'))).toMatchObject({
      verdict: 'unknown',
      reason: 'a crash was planned, but no observer ran fault-free for the length of the detection bound',
    });
  });

  it('states the longest downtime if all observers stopped before the deadline', () => {
    const run = crashed({ channel: { bounds: { detectionMs: 5000 } } });
    expect(resultOf(run.member('n1', 5000, 'stop').member('n2', 2000, 'stop'))?.reason).toBe(
      'no crash was detected; the longest downtime was 4 s, but no observer ran fault-free for the length of the detection bound',
    );
  });

  it.each([
    [3999, 'not-applicable'],
    [4000, 'unknown'],
  ])('takes a third of the load phase for a long outage: a restart at %i ms is %s', (backMs, verdict) => {
    const run = crashed({
      channel: { bounds: { detectionMs: 60_000 } },
      faults: [killOf(['n3'], 1000, backMs)],
      plan: { closing: { healAtMs: 9000, pollEveryMs: 100, deadlineMs: 5000 } },
    });
    expect(resultOf(run.up('n3', backMs))?.verdict).toBe(verdict);
  });

  it.each([
    [2999, 'not-applicable'],
    [3000, 'unknown'],
  ])('without observers, a restart by Kubernetes at %i ms is %s', (backMs, verdict) => {
    const run = cluster({ faults: [killOf(['n3'], 1000, 9000)] }).member('n3', 1000, 'crash');
    expect(checkOn('kubernetes', run.up('n3', backMs)).verdict).toBe(verdict);
  });

  it('is unknown if a planned crash did not occur on Kubernetes', () => {
    expect(checkOn('kubernetes', cluster().meet()).verdict).toBe('unknown');
  });
});

describe('required observers', () => {
  const byzantine = (member: string): PlannedFault => {
    return { id: 'b', type: 'byzantine', targets: [member], channel: 'swim', behaviour: 'lie', atMs: 0, untilMs: 500 };
  };
  const restartN2 = (atMs: number) =>
    detectedByN1().member('n2', 500, 'stop').up('n2', atMs).mark(atMs, 'n2', 'n3', 'alive');

  it.each<readonly [string, checked: number, violations: number, unchecked: number, () => Scenario]>([
    ['stops as the member crashes', 1, 0, 0, () => detectedByN1().member('n2', 1000, 'stop')],
    ['stops before the deadline', 1, 0, 1, () => detectedByN1().member('n2', 2999, 'stop')],
    ['stops at the deadline', 2, 1, 0, () => detectedByN1().member('n2', 3000, 'stop')],
    ['leaves before the deadline', 1, 0, 1, () => detectedByN1().member('n2', 2999, 'leave')],
    ['starts as the member crashes', 2, 1, 0, () => restartN2(1000)],
    ['starts after the crash', 2, 1, 0, () => restartN2(1001)],
    ['is Byzantine', 1, 0, 0, () => detectedByN1({ faults: [KILL, byzantine('n2')] })],
    [
      'stays exempt',
      1,
      0,
      1,
      () => detectedByN1({ exempt: [{ members: ['n2'], fromMs: 500 }] }).mark(2000, 'n2', 'n3', 'dead'),
    ],
    [
      'lists only an earlier life',
      2,
      1,
      0,
      () =>
        crashed()
          .member('n3', 500, 'stop')
          .up('n3', 600, 2)
          .mark(2000, 'n1', 'n3', 'dead', 2)
          .mark(700, 'n1', 'n3', 'alive', 2),
    ],
  ])('if n2 %s: %i checked, %i missed, %i unchecked', (_, checked, violations, unchecked, build) => {
    expect(countsOf(build())).toEqual([checked, violations, unchecked]);
  });

  it('there are none for the crash of a Byzantine member', () => {
    const result = resultOf(crashed({ faults: [KILL, byzantine('n3')] }));
    expect(result).toMatchObject({ judged: 0, details: { crashes: 0 } });
  });

  it('are named unless they are all other members, and several', () => {
    const pair = crashed({ members: ['n1', 'n3'] });
    const some = crashed({ members: namesOf(4) }).member('n4', 2000, 'stop');
    expect([pair, some].map((run) => resultOf(run)?.witness?.summary)).toEqual([
      'n3 crashed at 1.0 s. By 3.0 s n1 had to detect it; it never did.',
      'n3 crashed at 1.0 s. By 3.0 s n1, n2 had to detect it; none ever did.',
    ]);
  });
});

describe('a member that is back before the deadline', () => {
  const back = (setup?: Setup) => detectedByN1({ faults: [killOf(['n3'], 1000, 2500)], ...setup }).up('n3', 2500);
  const faults: PlannedFault[] = [{ ...KILL, type: 'host-failure', restart: 'with-state', untilMs: 2200 }];
  const exempt = [{ members: ['n2'], fromMs: 1800, untilMs: 2200 }];

  it.each<readonly [string, checked: number, unchecked: number, () => Scenario]>([
    ['detects it as it restarts', 2, 0, () => back().mark(2500, 'n2', 'n3', 'dead')],
    ['detects it after the restart', 0, 2, () => back().mark(2501, 'n2', 'n3', 'dead')],
    ['had marked it dead before the crash', 1, 1, () => back().mark(900, 'n2', 'n3', 'dead')],
    ['detects it while exempt', 1, 1, () => back({ exempt }).mark(2000, 'n2', 'n3', 'dead')],
    ['detects it as its host returns', 2, 0, () => back({ faults }).mark(2200, 'n2', 'n3', 'dead')],
    ['detects it after its host returned', 0, 2, () => back({ faults }).mark(2201, 'n2', 'n3', 'dead')],
    ['stops before the restart', 1, 1, () => back().member('n2', 2499, 'stop')],
    ['stops at the restart', 0, 2, () => back().member('n2', 2500, 'stop')],
  ])('if n2 %s: %i checked, %i unchecked', (_, checked, unchecked, build) => {
    expect(countsOf(build())).toEqual([checked, 0, unchecked]);
  });

  it('differs from one that is back at the deadline', () => {
    expect([2999, 3000].map((atMs) => resultOf(detectedByN1().up('n3', atMs))?.violations)).toEqual([0, 1]);
  });
});

it.each<readonly [string, Readonly<Record<number, MemberStatus>>]>([
  ['late', { 4999: 'dead' }],
  ['never', { 5000: 'dead' }],
  ['suspected-only', { 900: 'suspect' }],
  ['suspected-only', { 4999: 'suspect' }],
  ['never', { 5000: 'suspect' }],
  ['never', { 500: 'suspect', 600: 'alive' }],
])('a missed crash from 1 to 5 s has the form %s after the marks %j', (form, marks) => {
  const run = detectedByN1().up('n3', 5000);
  for (const [atMs, status] of Object.entries(marks)) run.mark(Number(atMs), 'n2', 'n3', status);
  expect(outcomeOf(resultOf(run))).toBe(form);
});

describe('a pause of n1 during the crash', () => {
  /** All observers detect the crash at 3.5 s, which is in time only if their bound restarted. */
  function paused(n: number, untilMs: number, away = [[0]]): Scenario {
    const faults = [KILL, pause('n1', 1500, untilMs)];
    const run = crashed({ members: namesOf(n), faults, conditions: { away, stayDown: ['n3'] } });
    for (const observer of run.members) if (observer !== 'n3') run.mark(3500, observer, 'n3', 'dead');
    return run;
  }

  it.each([
    ['sim', 3000, 0],
    ['sim', 3001, 3],
    ['docker', 3200, 0],
    ['docker', 3201, 3],
  ])('restarts the bound of the others only when it ends: on %s at %i ms, %i miss it', (backend, untilMs, missed) => {
    expect(checkOn(backend, paused(5, untilMs))).toMatchObject({ judged: 4, violations: missed });
  });

  it('restarts all bounds if half of the members may be away', () => {
    expect([paused(4, 6000), paused(5, 6000, [[0], [0, 1]])].map(resultOf)).toMatchObject([
      { judged: 3, violations: 0 },
      { judged: 4, violations: 0 },
    ]);
  });
});

it.each<readonly [string, string, readonly (readonly [atMs: number, part: string, owner: string, channel?: string])[]]>(
  [
    ['takes a shard as it crashes', 'Master n3', [[1000, 'a', 'n3']]],
    ['is listed as an owner only later', 'n3', [[1001, 'a', 'n3']]],
    [
      'had lost its shard',
      'n3',
      [
        [100, 'a', 'n3'],
        [500, 'a', 'n1'],
      ],
    ],
    [
      'owns one of two shards',
      'Master n3',
      [
        [100, 'a', 'n3'],
        [500, 'b', 'n1'],
      ],
    ],
    ['owns a shard of another protocol', 'n3', [[100, 'a', 'n3', 'other']]],
  ],
)('a crashed member that %s is called %s', (_, name, owners) => {
  const run = crashed({ channel: { words: { owner: 'master' } } });
  for (const [atMs, part, owner, channel = 'swim'] of owners)
    run.observe(atMs, 'n1', channel, { kind: 'owner', part, owner });
  expect(resultOf(run)?.witness?.summary.split(' crashed')[0]).toBe(name);
});

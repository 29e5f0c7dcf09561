import { describe, expect, it } from 'vitest';
import { claim, type TestChannel, TestHistory, type TestOptions } from '../../harness/facts/history.testkit.ts';
import { targetsOf } from '../../harness/model/fault.ts';
import type { MemberStatus } from '../../impl/protocol.ts';
import { endsProcesses, isPermanent, type PlannedFault } from '../../nemesis/registry.ts';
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
  /** Builds a history in which the given observers list n3 as alive and never declare it dead. No other status is reported. */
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

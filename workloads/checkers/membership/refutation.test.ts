import { describe, expect, it } from 'vitest';
import { claim, TestHistory } from '../../../domain/facts/history.testkit.ts';
import type { MemberStatus } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { Scenario } from '../common/scenario.testkit.ts';
import { createRefutationChecker } from './refutation.ts';

const PARTITION: PlannedFault = {
  id: 'p',
  type: 'partition',
  shape: 'one',
  cuts: [{ from: ['n1'], to: ['n2', 'n3'] }],
  atMs: 1000,
  untilMs: 10_000,
};

type StatusReport = readonly [
  atMs: number,
  observer: string,
  subject: string,
  status: MemberStatus,
  incarnation: number,
  life?: number,
];
type Refutation = readonly [atMs: number, member: string, incarnation: number];

/** Builds a history in which all members know each other from 10 ms on. */
function history(
  reports: readonly StatusReport[],
  raised: readonly Refutation[] = [],
  faults: readonly PlannedFault[] = [],
) {
  const test = new TestHistory({
    channels: [
      {
        name: 'swim',
        role: 'membership',
        claims: [claim('refutation')],
        bounds: { refutationMs: 2000, convergenceMs: 3000 },
      },
    ],
    faults,
  });
  for (const observer of test.members) {
    for (const subject of test.members) {
      if (observer !== subject) reportStatus(test, [10, observer, subject, 'alive', 0]);
    }
  }
  const events = [
    ...reports.map((report) => ({ at: report[0], run: () => reportStatus(test, report) })),
    ...raised.map(([at, member, incarnation]) => ({
      at,
      run: () => test.observe(at, member, 'swim', { kind: 'refute', incarnation, against: 'suspect' }),
    })),
    ...faults.map((fault) => ({ at: fault.atMs, run: () => test.fault(fault.atMs, fault.id, fault.type, 'start') })),
  ].sort((a, b) => a.at - b.at);
  for (const event of events) event.run();
  return test;
}

function reportStatus(test: TestHistory, [atMs, observer, subject, status, incarnation, life = 1]: StatusReport): void {
  test.observe(atMs, observer, 'swim', { kind: 'status', subject, subjectLife: life, status, incarnation });
}

/** Records that the observer, restarting with state, loaded these subjects as alive in their first life. */
function recall(test: TestHistory, atMs: number, observer: string, subjects: readonly string[]): void {
  for (const subject of subjects) {
    test.observe(atMs, observer, 'swim', {
      kind: 'recall',
      subject,
      subjectLife: 1,
      status: 'alive',
      incarnation: 0,
    });
  }
}

function check(test: TestHistory, endMs = 16_000, outcome: 'completed' | 'interrupted' = 'completed') {
  for (const fault of test.options.faults ?? []) test.fault(10_000, fault.id, fault.type, 'end');
  test.lines.sort((a, b) => ('time' in a ? a.time : 0) - ('time' in b ? b.time : 0));
  test
    .phase(10_000, 'heal')
    .phase(endMs - 100, 'final')
    .end(endMs, outcome);
  return test.property(createRefutationChecker, 'refutation');
}

describe('refuted', () => {
  it('accepts a suspicion that is refuted within the bound', () => {
    const result = check(
      history(
        [
          [2000, 'n2', 'n1', 'suspect', 0],
          [3000, 'n2', 'n1', 'alive', 1],
        ],
        [[2900, 'n1', 1]],
      ),
    );
    expect(result).toMatchObject({ verdict: 'valid', violations: 0 });
    expect(result.details?.refuted).toEqual({ judged: 1, violations: 0 });
  });

  it('flags a suspicion that is never refuted', () => {
    const result = check(
      history([
        [2000, 'n2', 'n1', 'suspect', 0],
        [2500, 'n2', 'n1', 'dead', 0],
      ]),
    );
    expect(result).toMatchObject({ verdict: 'invalid', violations: 1, isLate: true });
    expect(result.witness?.summary).toMatchInlineSnapshot(
      `"n2 suspected n1 at 2.000 s, but n1 was up; by 4.000 s n2 had to correct this, and never did."`,
    );
  });

  it('flags a suspicion that is refuted too late', () => {
    const result = check(
      history(
        [
          [2000, 'n2', 'n1', 'suspect', 0],
          [4001, 'n2', 'n1', 'alive', 1],
        ],
        [[3900, 'n1', 1]],
      ),
    );
    expect(result).toMatchObject({ verdict: 'invalid', violations: 1 });
  });

  it('starts the bound at the end of the partition', () => {
    const reports: StatusReport[] = [
      [2000, 'n2', 'n1', 'dead', 0],
      [11_900, 'n2', 'n1', 'alive', 1],
    ];
    expect(check(history(reports, [[11_000, 'n1', 1]], [PARTITION])).verdict).toBe('valid');
    expect(check(history(reports.slice(0, 1), [], [PARTITION]))).toMatchObject({ verdict: 'invalid', violations: 1 });
  });

  it('accepts marking a crashed member as dead or left', () => {
    const test = history([
      [3000, 'n2', 'n1', 'dead', 0],
      [3000, 'n3', 'n1', 'left', 0],
    ]);
    test.member('n1', 2000, 'crash');
    expect(check(test)).toMatchObject({ verdict: 'valid', violations: 0 });
  });

  it('requires a member that restarts with state to be listed as alive again', () => {
    const test = history(
      [
        [3000, 'n2', 'n1', 'dead', 0],
        [3000, 'n3', 'n1', 'dead', 0],
        [6000, 'n3', 'n1', 'alive', 1],
      ],
      [[5500, 'n1', 1]],
    );
    test.member('n1', 2000, 'crash').up('n1', 5000, 1, 2);
    recall(test, 5000, 'n1', ['n2', 'n3']);
    expect(check(test)).toMatchObject({ verdict: 'invalid', violations: 1 });
  });

  it('is unknown if a false positive remains and the run ends before the bound', () => {
    const test = history([[2000, 'n2', 'n1', 'dead', 0]], [], [PARTITION]);
    expect(check(test, 11_000)).toMatchObject({ verdict: 'unknown', violations: 0 });
  });

  it('is unknown if the run was interrupted', () => {
    expect(check(history([]), 12_000, 'interrupted').verdict).toBe('unknown');
  });
});

describe('known', () => {
  it('flags an observer that knows only an earlier life', () => {
    const test = history([
      [3000, 'n2', 'n1', 'alive', 0, 2],
      [2500, 'n3', 'n1', 'dead', 0],
    ]);
    test.member('n1', 2000, 'crash').up('n1', 2800, 2);
    for (const subject of ['n2', 'n3']) reportStatus(test, [2900, 'n1', subject, 'alive', 0]);
    const result = check(test);
    expect(result).toMatchObject({ verdict: 'invalid', violations: 1 });
    expect(result.details?.known).toEqual({ judged: 6, violations: 1 });
    expect(result.witness?.summary).toMatchInlineSnapshot(
      `"n1 has been up in life 2 since 2.800 s, but at the end n3 still lists it as dead (life 1, incarnation 0)."`,
    );
  });
});

describe('known, after a restart with state', () => {
  const restarted = (): TestHistory => {
    const test = history([]);
    test.member('n2', 2000, 'crash').up('n2', 3000, 1, 2);
    return test;
  };

  it('accepts members that were loaded from storage or learned since', () => {
    const test = restarted();
    recall(test, 3000, 'n2', ['n1']);
    test.member('n3', 3200, 'crash').up('n3', 3300, 2);
    for (const observer of ['n1', 'n2']) reportStatus(test, [3500, observer, 'n3', 'alive', 0, 2]);
    for (const subject of ['n1', 'n2']) reportStatus(test, [3500, 'n3', subject, 'alive', 0]);
    expect(check(test)).toMatchObject({ verdict: 'valid', details: { known: { judged: 6, violations: 0 } } });
  });

  it('flags an observer that forgot a member across the restart', () => {
    const test = restarted();
    recall(test, 3000, 'n2', ['n1']);
    const result = check(test);
    expect(result).toMatchObject({ verdict: 'invalid', violations: 1, details: { known: { violations: 1 } } });
    expect(result.witness?.summary).toMatchInlineSnapshot(
      `"n3 has been up in life 1 since 0.000 s, but at the end n2 does not list it."`,
    );
  });

  it("flags an observer that loaded a member's earlier life and never learned of the new one", () => {
    const test = restarted();
    recall(test, 3000, 'n2', ['n1', 'n3']);
    test.member('n1', 4000, 'crash').up('n1', 5000, 2);
    for (const subject of ['n2', 'n3']) reportStatus(test, [5100, 'n1', subject, 'alive', 0]);
    reportStatus(test, [5200, 'n3', 'n1', 'alive', 0, 2]);
    const result = check(test);
    expect(result).toMatchObject({ verdict: 'invalid', details: { known: { violations: 1 } } });
    expect(result.witness?.summary).toMatchInlineSnapshot(
      `"n1 has been up in life 2 since 5.000 s, but at the end n2 still lists it as alive (life 1, incarnation 0)."`,
    );
  });

  it('exempts an observer that restarted too late to learn of others', () => {
    const test = history([]);
    test.member('n2', 2000, 'crash').up('n2', 14_500, 1, 2);
    recall(test, 14_500, 'n2', ['n1']);
    expect(check(test).details?.known).toEqual({ judged: 5, violations: 0 });
  });
});

describe('incarnations', () => {
  it('flags an incarnation that the member never used', () => {
    const result = check(history([[2000, 'n2', 'n1', 'alive', 1]]));
    expect(result.details?.incarnations).toEqual({ judged: 1, violations: 1 });
    expect(result.verdict).toBe('invalid');
    expect(result.isLate).toBeUndefined();
  });

  it('is a safety violation even if a time bound is missed too', () => {
    const reports: StatusReport[] = [
      [2000, 'n2', 'n1', 'alive', 1],
      [5000, 'n3', 'n1', 'suspect', 1],
    ];
    const result = check(history(reports));
    expect(result.details).toMatchObject({ refuted: { violations: 1 }, incarnations: { violations: 1 } });
    expect(result.isLate).toBeUndefined();
  });

  it('flags an incarnation that another member reported before its owner used it', () => {
    const result = check(history([[2000, 'n2', 'n1', 'alive', 1]], [[2001, 'n1', 1]]));
    expect(result.details?.incarnations).toEqual({ judged: 1, violations: 1 });
  });

  it('accepts an incarnation that its owner used first', () => {
    const reports: StatusReport[] = [
      [1900, 'n2', 'n1', 'suspect', 0],
      [2000, 'n2', 'n1', 'alive', 1],
    ];
    expect(check(history(reports, [[1999, 'n1', 1]])).verdict).toBe('valid');
  });
});

describe('provoked', () => {
  const suspected: StatusReport = [2000, 'n2', 'n1', 'suspect', 0];
  const cleared: StatusReport = [2500, 'n2', 'n1', 'alive', 1];

  it("accepts refuting a suspicion at the member's current incarnation or a higher one", () => {
    const result = check(
      history(
        [suspected, cleared, [3000, 'n3', 'n1', 'dead', 1], [3500, 'n3', 'n1', 'alive', 2]],
        [
          [2400, 'n1', 1],
          [3400, 'n1', 2],
        ],
      ),
    );
    expect(result.details?.provoked).toEqual({ judged: 2, violations: 0 });
    expect(result.verdict).toBe('valid');
    // After losing its state, a member may be suspected at an incarnation that it no longer remembers.
    const skipping = check(
      history(
        [
          [2000, 'n2', 'n1', 'suspect', 4],
          [2500, 'n2', 'n1', 'alive', 5],
        ],
        [[2400, 'n1', 5]],
      ),
    );
    expect(skipping.details?.provoked).toEqual({ judged: 1, violations: 0 });
  });

  it('flags an incarnation increase without a suspicion', () => {
    const result = check(history([[2500, 'n2', 'n1', 'alive', 1]], [[2400, 'n1', 1]]));
    expect(result).toMatchObject({ verdict: 'invalid', violations: 1 });
    expect(result.witness?.summary).toMatchInlineSnapshot(
      `"n1 raised its incarnation from 0 to 1 at 2.400 s, but no member had suspected it."`,
    );
  });

  it('flags an increase that is spontaneous, repeated for one suspicion, or earlier than the suspicion', () => {
    const itself = check(history([[2400, 'n1', 'n1', 'alive', 1]]));
    expect(itself.details?.provoked).toEqual({ judged: 1, violations: 1 });
    const twice = check(
      history(
        [suspected, cleared],
        [
          [2400, 'n1', 1],
          [2450, 'n1', 2],
        ],
      ),
    );
    expect(twice.details?.provoked).toEqual({ judged: 2, violations: 1 });
    const before = check(history([suspected, cleared], [[1900, 'n1', 1]]));
    expect(before.details?.provoked).toEqual({ judged: 1, violations: 1 });
  });

  it('requires the suspicion to be about the same life', () => {
    const test = history([suspected, [2900, 'n2', 'n1', 'alive', 0, 2]]);
    test.member('n1', 2100, 'crash').up('n1', 2800, 2);
    for (const subject of ['n2', 'n3']) reportStatus(test, [2900, 'n1', subject, 'alive', 0]);
    reportStatus(test, [2950, 'n3', 'n1', 'alive', 0, 2]);
    test.observe(3000, 'n1', 'swim', { kind: 'refute', incarnation: 1, against: 'suspect' });
    expect(check(test).details?.provoked).toEqual({ judged: 1, violations: 1 });
  });
});

describe('order', () => {
  it('flags a suspect that becomes alive without a higher incarnation', () => {
    const result = check(
      history([
        [2000, 'n2', 'n1', 'suspect', 0],
        [2100, 'n2', 'n1', 'alive', 0],
      ]),
    );
    expect(result.details?.order).toEqual({ judged: 2, violations: 1 });
    expect(result.verdict).toBe('invalid');
  });

  it.each([
    ['allows the view of an observer to regress in a new life', 2, 1, 0],
    ['flags a view that regresses in a new boot of the same life', 1, 2, 2],
  ] as const)('%s', (_, life, boot, violations) => {
    const test = history([
      [2000, 'n2', 'n1', 'suspect', 0],
      [2600, 'n2', 'n1', 'alive', 0],
      [2600, 'n2', 'n3', 'alive', 0],
    ]);
    test.member('n2', 2100, 'crash').up('n2', 2500, life, boot);
    expect(check(test)).toMatchObject({ details: { order: { violations } } });
  });
});

it('ignores Byzantine members as observers and as subjects', () => {
  const byzantineBehaviour: PlannedFault = {
    id: 'b',
    type: 'byzantine',
    targets: ['n1'],
    channel: 'swim',
    behaviour: 'x',
    atMs: 0,
    untilMs: 9,
  };
  const result = check(
    history(
      [
        [2000, 'n1', 'n2', 'dead', 5],
        [2000, 'n2', 'n1', 'dead', 3],
      ],
      [],
      [byzantineBehaviour],
    ),
  );
  expect(result).toMatchObject({ verdict: 'valid', violations: 0 });
  // Unchecked: the history does not show whom the Byzantine member suspected.
  const raised = check(history([[2500, 'n3', 'n2', 'alive', 1]], [[2400, 'n2', 1]], [byzantineBehaviour]));
  expect(raised.details?.provoked).toEqual({ judged: 0, violations: 0 });
});

it('is unknown if no member reported a status', () => {
  const test = history([]);
  test.lines.splice(0, test.lines.length, ...test.lines.filter((line) => line.type !== 'observe'));
  expect(check(test)).toMatchObject({ verdict: 'unknown' });
});

describe('a suspicion at 2 s and its refutation', () => {
  const SUSPECTED: StatusReport = [2000, 'n2', 'n1', 'suspect', 0];
  const CLEARED: StatusReport = [2500, 'n2', 'n1', 'alive', 1];

  it('are counted in the reason', () => {
    expect(check(history([])).reason).toBe('no running member was suspected');
    expect(check(history([SUSPECTED, CLEARED], [[2400, 'n1', 1]]))).toMatchObject({
      reason:
        "suspicions of running members were refuted in time (1 case), and 2 status transitions followed SWIM's rules",
      details: { statuses: 8, incarnations: { judged: 1 }, provoked: { judged: 1 } },
    });
  });

  it.each([
    [2000, undefined],
    [2500, undefined],
    [
      2501,
      'n2 listed n1 as alive (life 1, incarnation 1) at 2.500 s, but n1 raised its incarnation that far only at 2.501 s.',
    ],
  ])('allow the increase from the suspicion until its first report: at %i ms', (atMs, summary) => {
    expect(check(history([SUSPECTED, CLEARED], [[atMs, 'n1', 1]])).witness?.summary).toBe(summary);
  });

  it('do not count an increase in another protocol', () => {
    const test = history([SUSPECTED, CLEARED]).observe(2400, 'n1', 'other', {
      kind: 'refute',
      incarnation: 1,
      against: 'suspect',
    });
    expect(check(test).witness?.summary).toBe(
      'n2 listed n1 as alive (life 1, incarnation 1) at 2.500 s, but n1 never raised its incarnation that far.',
    );
  });

  it.each([
    ['n2', 'n3'],
    ['n3', 'n2'],
  ])('count from the first suspicion, by %s, and not that by %s', (first, second) => {
    const reports: StatusReport[] = [
      [2000, first, 'n1', 'suspect', 0],
      [2450, second, 'n1', 'suspect', 0],
      CLEARED,
      [2500, 'n3', 'n1', 'alive', 1],
    ];
    expect(check(history(reports, [[2400, 'n1', 1]])).verdict).toBe('valid');
  });

  it("count the earliest report of an increase, once, and not the member's initial incarnation", () => {
    const own: StatusReport[] = [
      [5, 'n1', 'n1', 'alive', 0],
      [2400, 'n1', 'n1', 'alive', 1],
    ];
    const result = check(history([...own, SUSPECTED, CLEARED], [[2600, 'n1', 1]]));
    expect(result).toMatchObject({ verdict: 'valid', details: { provoked: { judged: 1 } } });
  });

  it('do not justify an increase to the incarnation that was suspected', () => {
    const result = check(
      history(
        [
          [2000, 'n2', 'n1', 'suspect', 1],
          [2500, 'n2', 'n1', 'alive', 2],
        ],
        [[2400, 'n1', 1]],
      ),
    );
    expect(result.details?.provoked).toEqual({ judged: 1, violations: 1 });
  });
});

it('takes a suspicion at the end of the run as in flight, unlike a member that is marked dead', () => {
  const endingWith = (status: MemberStatus) => check(history([[2000, 'n2', 'n1', status, 0]], [], [PARTITION]), 11_000);
  expect(endingWith('suspect').verdict).toBe('valid');
  expect(endingWith('dead').reason).toBe(
    'the run ended before the bound expired, with 1 running member still suspected or marked dead',
  );
});

it('does not check the incarnation increases of an exempt member', () => {
  const claims = [claim('refutation', { exemptions: () => [{ why: 'documented', members: ['n1'], fromMs: 0 }] })];
  const run = new Scenario({
    channels: [{ name: 'swim', role: 'membership', claims, bounds: { refutationMs: 2000 } }],
  }).meet();
  for (const member of ['n1', 'n2'])
    run.observe(2000, member, 'swim', { kind: 'refute', incarnation: 1, against: 'suspect' });
  expect(run.finish().check(createRefutationChecker)).toMatchObject([
    { details: { provoked: { judged: 1, violations: 1 } } },
  ]);
});

import { describe, expect, it } from 'vitest';
import { claim, TestHistory } from '../../../domain/facts/history.testkit.ts';
import type { MemberStatus } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { createReinstatementChecker } from './reinstatement.ts';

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
  generation?: number,
  life?: number,
];

/** Checks a history in which each member reports its own generation as 100 and knows all others from 10 ms on. */
function check(
  reports: readonly StatusReport[],
  options: { faults?: readonly PlannedFault[]; endMs?: number; extend?: (history: TestHistory) => void } = {},
) {
  const { faults = [], endMs = 16_000 } = options;
  const history = new TestHistory({
    channels: [
      {
        name: 'cassandra',
        role: 'membership',
        claims: [claim('reinstatement')],
        bounds: { refutationMs: 2000, convergenceMs: 3000 },
      },
    ],
    faults,
  });
  const reportStatus = ([atMs, observer, subject, status, generation = 100, life = 1]: StatusReport) =>
    history.observe(atMs, observer, 'cassandra', {
      kind: 'status',
      subject,
      subjectLife: life,
      status,
      incarnation: generation,
    });
  for (const observer of history.members) reportStatus([1, observer, observer, 'alive']);
  for (const observer of history.members) {
    for (const subject of history.members) if (observer !== subject) reportStatus([10, observer, subject, 'alive']);
  }
  for (const report of reports) reportStatus(report);
  options.extend?.(history);
  for (const fault of faults) {
    history.fault(fault.atMs, fault.id, fault.type, 'start').fault(fault.untilMs, fault.id, fault.type, 'end');
  }
  history
    .phase(10_000, 'heal')
    .phase(endMs - 100, 'final')
    .end(endMs);
  history.lines.sort((a, b) => ('time' in a ? a.time : 0) - ('time' in b ? b.time : 0));
  return history.property(createReinstatementChecker, 'reinstatement');
}

describe('reinstated', () => {
  it('accepts a false positive that is cleared within the bound, in the same generation', () => {
    const result = check([
      [2000, 'n2', 'n1', 'dead'],
      [3900, 'n2', 'n1', 'alive'],
    ]);
    expect(result).toMatchObject({ verdict: 'valid', violations: 0 });
    expect(result.details?.reinstated).toEqual({ judged: 1, violations: 0 });
  });

  it('flags a false positive that is cleared too late, or never', () => {
    expect(
      check([
        [2000, 'n2', 'n1', 'dead'],
        [4100, 'n2', 'n1', 'alive'],
      ]),
    ).toMatchObject({ verdict: 'invalid', violations: 1, isLate: true });
    const never = check([[2000, 'n2', 'n1', 'dead']]);
    expect(never.verdict).toBe('invalid');
    expect(never.witness?.summary).toMatchInlineSnapshot(
      `"n2 marked n1 dead at 2.000 s, but n1 was up; by 4.000 s n2 had to correct this, and never did."`,
    );
  });

  it('starts the bound at the end of the fault', () => {
    const faults = [PARTITION];
    expect(
      check(
        [
          [5000, 'n2', 'n1', 'dead'],
          [11_900, 'n2', 'n1', 'alive'],
        ],
        { faults },
      ).verdict,
    ).toBe('valid');
    expect(
      check(
        [
          [5000, 'n2', 'n1', 'dead'],
          [12_100, 'n2', 'n1', 'alive'],
        ],
        { faults },
      ).verdict,
    ).toBe('invalid');
  });

  it('is unknown if the run ends before the bound', () => {
    const result = check([[9500, 'n2', 'n1', 'dead']], { faults: [PARTITION], endMs: 11_000 });
    expect(result).toMatchObject({ verdict: 'unknown', violations: 0 });
    expect(result.reason).toMatchInlineSnapshot(
      `"the run ended before the bound expired, with 1 running member still marked dead"`,
    );
  });
});

describe('known', () => {
  it('flags a running member that is still listed as dead at the end', () => {
    const checkWith = (status: MemberStatus, life: number) =>
      check([
        [1, 'n1', 'n1', 'alive', 101, life],
        [5000, 'n2', 'n1', status, 101, life],
      ]);
    expect(checkWith('dead', 1).details?.known).toMatchObject({ violations: 1 });
    expect(checkWith('alive', 1).verdict).toBe('valid');
  });
});

describe('generations and order', () => {
  it('flags a generation that the member never used', () => {
    const result = check([[5000, 'n2', 'n1', 'alive', 107]]);
    expect(result.details?.generations).toMatchObject({ violations: 1 });
    expect(result.witness?.summary).toMatchInlineSnapshot(
      `"n2 listed n1 as alive (life 1, generation 107) at 5.000 s, but n1 never had that generation."`,
    );
  });

  it('flags a regression to an earlier generation, and accepts an advance', () => {
    const forward: StatusReport[] = [
      [4000, 'n1', 'n1', 'alive', 101],
      [5000, 'n2', 'n1', 'alive', 101],
    ];
    expect(check(forward).verdict).toBe('valid');
    const back = check([...forward, [6000, 'n2', 'n1', 'alive', 100]]);
    expect(back.verdict).toBe('invalid');
    expect(back.isLate).toBeUndefined();
    expect(back.witness?.summary).toMatchInlineSnapshot(
      `"n2 changed its view of n1 from alive (life 1, generation 101) to alive (life 1, generation 100) at 6.000 s: an earlier generation must not return."`,
    );
  });

  it('lets a freshly restarted observer see an earlier generation first', () => {
    const reports: StatusReport[] = [
      [4000, 'n1', 'n1', 'alive', 101],
      [5000, 'n2', 'n1', 'alive', 101],
      [6000, 'n2', 'n1', 'alive', 100],
      [6500, 'n2', 'n1', 'alive', 101],
    ];
    const restarted = (atMs: number) =>
      check(reports, { extend: (history) => history.member('n2', atMs, 'crash').up('n2', atMs + 100, 1, 2) });
    expect(restarted(5500).details?.order).toMatchObject({ violations: 0 });
    expect(restarted(4500).details?.order).toMatchObject({ violations: 1 });
  });

  it('flags a member that returns in the same life after it left', () => {
    const result = check([
      [5000, 'n2', 'n1', 'left'],
      [5500, 'n2', 'n1', 'alive'],
    ]);
    expect(result.details?.order).toMatchObject({ violations: 1 });
  });
});

it('counts statuses, transitions and corrected false positives', () => {
  expect(check([]).reason).toBe(
    'no running member was suspected or marked dead, and none of 0 status transitions reverted to an older generation',
  );
  expect(
    check([
      [2000, 'n2', 'n1', 'dead'],
      [3000, 'n2', 'n1', 'alive'],
    ]),
  ).toMatchObject({
    reason:
      'running members were marked alive again in time (1 case), and none of 2 status transitions reverted to an older generation',
    details: { statuses: 8 },
  });
});

it.each([
  [5000, undefined],
  [5001, 'n2 listed n1 as alive (life 1, generation 101) at 5.000 s, but n1 reached that generation only at 5.001 s.'],
])("compares a generation at 5 s with its owner's first report, at %i ms", (atMs, summary) => {
  const result = check([
    [atMs, 'n1', 'n1', 'alive', 101],
    [6000, 'n1', 'n1', 'alive', 101],
    [5000, 'n2', 'n1', 'alive', 101],
  ]);
  expect(result.witness?.summary).toBe(summary);
});

it.each<readonly [string, number, StatusReport[]]>([
  [
    'a later life after a leave',
    0,
    [
      [5000, 'n2', 'n1', 'left'],
      [6000, 'n2', 'n1', 'alive', 50, 2],
    ],
  ],
  [
    'an earlier life',
    1,
    [
      [5000, 'n2', 'n1', 'alive', 100, 2],
      [6000, 'n2', 'n1', 'alive'],
    ],
  ],
  [
    'a repeated leave',
    0,
    [
      [5000, 'n2', 'n1', 'left'],
      [6000, 'n2', 'n1', 'left'],
    ],
  ],
])('%s makes %i illegal transitions', (_, violations, reports) => {
  expect(check(reports).details?.order).toEqual({ judged: 2, violations });
});

it.each([
  ['n1', 5000, 0],
  ['n1', 5001, 1],
  ['n3', 5000, 1],
])(
  'after an operator step on %s at %i ms, the return of n1 from a leave at 5 s makes %i violations',
  (target, atMs, violations) => {
    const faults = [atMs, 8000].map(
      (startMs): PlannedFault => ({
        id: `step-${startMs}`,
        type: 'operator',
        step: 'force-leave',
        targets: [target],
        atMs: startMs,
        untilMs: 9000,
      }),
    );
    expect(
      check(
        [
          [5000, 'n2', 'n1', 'left'],
          [5500, 'n2', 'n1', 'alive'],
        ],
        { faults },
      ).details?.order,
    ).toEqual({ judged: 2, violations });
  },
);

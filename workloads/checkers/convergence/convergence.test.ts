import { describe, expect, it } from 'vitest';
import { claim, MEMBERS, TestHistory, type TestOptions } from '../../../domain/facts/history.testkit.ts';
import { discountStalls } from '../../../domain/facts/violations.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { Bounds, Data } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { linksBetween } from '../../../nemesis/targets.ts';
import { loss, outcomeOf, Scenario } from '../common/scenario.testkit.ts';
import { createConvergenceChecker } from './convergence.ts';

type Digests = readonly [string, string, string];

function history(
  role = 'map',
  convergenceMs = 1000,
  extra: Partial<TestOptions> = {},
  outOfModelReason?: string,
): TestHistory {
  const claims = [claim('convergence', outOfModelReason === undefined ? {} : { beyond: () => outOfModelReason })];
  const test = new TestHistory({
    channels: [{ name: 'c', role, converges: true, claims, bounds: { convergenceMs } }],
    ...extra,
  });
  if (role === 'map') test.invoke(10_000, 'n1', 'register', 'c', 'write', { key: 'k1', value: 'x' });
  return test;
}

function poll(test: TestHistory, atMs: number, round: number, digests: Digests, views?: readonly Data[]): TestHistory {
  MEMBERS.forEach((member, i) => {
    test.view(atMs + i, member, round, 'c', digests[i] ?? '', views?.[i]);
  });
  return test;
}

const check = (test: TestHistory) => test.property(createConvergenceChecker, 'convergence');

describe('convergence checker', () => {
  it('accepts views that converge within the bound, and reports the convergence time', () => {
    const test = history();
    poll(test, 5000, 1, ['a', 'b', 'c']).phase(10_000, 'heal');
    poll(test, 10_100, 2, ['a', 'b', 'b']);
    poll(test, 10_400, 3, ['b', 'b', 'b']).phase(10_800, 'final');
    const same = { k1: ['v1', 'x'] };
    poll(test, 10_801, 4, ['b', 'b', 'b'], [same, same, same]).end(11_000);
    expect(check(test)).toMatchObject({
      verdict: 'valid',
      judged: 3,
      details: { convergenceMs: 402, lastUnequalMs: 100, boundMs: 1000 },
    });
  });

  it('flags views that still differ after the bound, and names the first differing key', () => {
    const test = history().phase(10_000, 'heal');
    poll(test, 10_500, 1, ['a', 'a', 'b']).phase(12_000, 'final');
    const views = [
      { k1: ['v1', 'x'], k2: ['v4', 'y'] },
      { k1: ['v1', 'x'], k2: ['v4', 'y'] },
      { k1: ['v1', 'x'], k2: ['v3', null] },
    ];
    poll(test, 12_001, 2, ['a', 'a', 'b'], views).end(12_100);
    const result = check(test);
    expect(result).toMatchObject({ verdict: 'invalid', violations: 1, isLate: true });
    expect(result.witness?.summary).toMatchInlineSnapshot(
      `"n1 and n3 had different data at 12.003 s; the first difference is at k2: n1 has ["v4","y"], n3 has ["v3",null]."`,
    );
    expect(result.witness?.lines).toMatchObject([{ member: 'n1', k2: '["v4","y"]' }, { member: 'n3' }]);
  });

  it('names the members that only one of two views lists as alive', () => {
    const test = history('membership').phase(10_000, 'heal');
    const views = [{ alive: ['n1/1', 'n2/1'] }, { alive: ['n1/1', 'n2/1'] }, { alive: ['n3/1'] }];
    poll(test, 10_500, 1, ['a', 'a', 'b']).phase(12_000, 'final');
    poll(test, 12_001, 2, ['a', 'a', 'b'], views).end(12_100);
    const result = check(test);
    expect(result.verdict).toBe('invalid');
    expect(result.witness?.summary).toMatchInlineSnapshot(
      `"n1 and n3 had different views at 12.003 s; n1 lists n1, n2 as alive, and n3 does not; n3 lists n3 as alive, and n1 does not."`,
    );
  });

  it('flags views that converged only after the bound', () => {
    const test = history().phase(10_000, 'heal');
    poll(test, 11_500, 1, ['a', 'a', 'b']).phase(12_000, 'final');
    expect(check(poll(test, 12_001, 2, ['a', 'a', 'a']).end(12_100)).verdict).toBe('invalid');
  });

  it('is unknown if the run ended before the bound or was interrupted', () => {
    const early = history('map', 60_000).phase(10_000, 'heal').phase(12_000, 'final');
    const result = check(poll(early, 12_001, 1, ['a', 'a', 'b']).end(12_100));
    expect(result).toMatchObject({ verdict: 'unknown', violations: 0 });
    expect(result.reason).toMatchInlineSnapshot(
      `"data still differed when the run ended, 2 s after the heal; bound: 60 s"`,
    );
    const interrupted = history().phase(10_000, 'heal');
    const stopped = check(interrupted.end(10_500, 'interrupted'));
    expect(stopped.verdict).toBe('unknown');
    expect(stopped.reason).toMatchInlineSnapshot(`"the run was interrupted"`);
    expect(check(history().phase(10_000, 'heal')).verdict).toBe('unknown');
  });

  it("is unknown without a running member's final view, but needs none from a crashed member", () => {
    const silent = history().phase(10_000, 'heal').phase(10_500, 'final');
    silent.view(10_501, 'n1', 1, 'c', 'a').view(10_501, 'n2', 1, 'c', 'a').end(10_600);
    const result = check(silent);
    expect(result).toMatchObject({ verdict: 'unknown', reason: expect.stringContaining('n3') });
    expect(result.reason).toMatchInlineSnapshot(`"no final view from n3"`);
    const down = history('map', 1000, { conditions: { livesLost: ['n3'] } }).member('n3', 500, 'crash');
    down.phase(10_000, 'heal').phase(10_500, 'final');
    down.view(10_501, 'n1', 1, 'c', 'a').view(10_501, 'n2', 1, 'c', 'a').end(10_600);
    expect(check(down)).toMatchObject({ verdict: 'valid', judged: 2 });
  });

  it('does not require equal data from members of a sharded system', () => {
    const test = history('membership').phase(10_000, 'heal').phase(10_500, 'final');
    const views = ['a', 'a', 'b'].map((k) => ({ alive: ['n1', 'n2', 'n3'], suspect: [], values: { k } }));
    expect(check(poll(test, 10_501, 1, ['x', 'x', 'x'], views).end(10_600)).verdict).toBe('valid');
  });

  it('starts the bound at the last boot if a member restarts after the heal', () => {
    const test = history().member('n3', 9000, 'crash').phase(10_000, 'heal').up('n3', 11_000, 1, 2);
    poll(test, 11_500, 1, ['a', 'a', 'b']).phase(11_900, 'final');
    expect(check(poll(test, 11_901, 2, ['a', 'a', 'a']).end(12_000)).verdict).toBe('valid');
  });

  it.each([
    ['membership', 'application-states', 'set'],
    ['map', 'register', 'write'],
  ])('starts the bound at the last update of a %s, whether long or shortly before the heal', (role, workload, f) => {
    const claims = [claim('convergence')];
    for (const [changedMs, verdict] of [
      [2000, 'invalid'],
      [9900, 'valid'],
    ] as const) {
      const test = new TestHistory({
        channels: [{ name: 'c', role, converges: true, claims, bounds: { convergenceMs: 1000 } }],
      });
      test.invoke(changedMs, 'n1', workload, 'c', f, { key: 'k1', value: 'x' });
      // A read does not restart the convergence bound.
      test.invoke(9950, 'n1', 'register', 'c', 'read', { key: 'k1' });
      test.phase(10_000, 'heal');
      poll(test, 10_001, 1, ['a', 'a', 'b']).phase(10_500, 'final');
      const view = role === 'map' ? { k1: ['v1', 'x'] } : { alive: MEMBERS, suspect: [] };
      expect(check(poll(test, 10_501, 2, ['a', 'a', 'a'], [view, view, view]).end(10_600)).verdict).toBe(verdict);
    }
  });

  it('adds the membership convergence bound for a map that depends on membership', () => {
    for (const [mergeMs, verdict] of [
      [500, 'invalid'],
      [5000, 'unknown'],
    ] as const) {
      const channels = [
        { name: 's', role: 'membership', bounds: { convergenceMs: mergeMs } },
        { name: 'c', role: 'map', converges: true, claims: [claim('convergence')], bounds: { convergenceMs: 1000 } },
      ];
      const test = history('map', 1000, { channels }).phase(10_000, 'heal').phase(12_000, 'final');
      expect(check(poll(test, 12_001, 1, ['a', 'a', 'b']).end(12_100)).verdict).toBe(verdict);
    }
  });

  it('is not applicable to a map without writes, unless its views differ', () => {
    const channels = [{ name: 'c', role: 'map', converges: true, claims: [claim('convergence')] }].map((channel) => ({
      ...channel,
      bounds: { convergenceMs: 1000 },
    }));
    for (const [last, verdict] of [
      ['a', 'not-applicable'],
      ['b', 'invalid'],
    ] as const) {
      const test = new TestHistory({ channels });
      test.planned(100, 'n1', 'register', 'c', 'read', { key: 'k1' });
      test.phase(10_000, 'heal').phase(12_000, 'final');
      const result = check(
        poll(test, 12_001, 1, ['a', 'a', last], [{}, {}, last === 'a' ? {} : { k1: ['v1', 'x'] }]).end(12_100),
      );
      expect(result.verdict).toBe(verdict);
    }
    const unfinished = new TestHistory({ channels }).phase(10_000, 'heal');
    const interrupted = check(unfinished.end(10_500, 'interrupted'));
    expect(interrupted.verdict).toBe('not-applicable');
    expect(interrupted.reason).toMatchInlineSnapshot(`"the plan has no writes for this protocol"`);
    const unwritten = history().phase(10_000, 'heal').phase(12_000, 'final');
    const empty = check(poll(unwritten, 12_001, 1, ['a', 'a', 'a'], [{}, {}, {}]).end(12_100));
    expect(empty.verdict).toBe('unknown');
    expect(empty.reason).toMatchInlineSnapshot(`"all views are equal but empty"`);
  });

  it('ignores Byzantine members', () => {
    const faults = [
      { id: 'b', type: 'byzantine', targets: ['n3'], channel: 'c', behaviour: 'x', atMs: 0, untilMs: 9000 },
    ] as const;
    const test = history('map', 1000, { faults }).phase(10_000, 'heal').phase(12_000, 'final');
    expect(check(poll(test, 12_001, 1, ['a', 'a', 'z']).end(12_100))).toMatchObject({ verdict: 'valid', judged: 2 });
  });

  it('is not applicable outside the fault model', () => {
    const test = history('map', 1000, {}, 'no quorum').phase(10_000, 'heal').phase(12_000, 'final');
    const result = check(poll(test, 12_001, 1, ['a', 'a', 'b']).end(12_100));
    expect(result).toMatchObject({
      verdict: 'not-applicable',
      beyondClaims: expect.stringContaining('no quorum'),
      violations: 1,
    });
    expect(result.isLate).toBeUndefined();
  });

  const AGREED_VIEWS: readonly (readonly [alive: string[], suspect: string[], verdict: string, wrongMember: string])[] =
    [
      [['n1', 'n2', 'n3'], [], 'valid', ''],
      [['n1', 'n2'], [], 'invalid', 'n3'],
      [['n1', 'n2', 'n3', 'n4'], [], 'invalid', 'n4'],
      [['n1', 'n2'], ['n3'], 'invalid', 'n3'],
      [['n1/1', 'n2/1', 'n3/1'], [], 'valid', ''],
      [['n1/1', 'n2/1'], ['n3/1'], 'invalid', 'n3'],
      [['n1/1', 'n2/1', 'n3/1', 'n3/2'], [], 'invalid', 'n3/2'],
    ];

  function checkAgreed(alive: string[], suspect: string[], convergenceMs: number) {
    const test = history('membership', convergenceMs).phase(10_000, 'heal').phase(12_000, 'final');
    const view = { alive, suspect };
    return check(poll(test, 12_001, 1, ['a', 'a', 'a'], [view, view, view]).end(12_100));
  }

  it.each(AGREED_VIEWS)(
    'checks an agreed membership view with alive %j and suspect %j against the running members',
    (alive, suspect, verdict, wrongMember) => {
      for (const [convergenceMs, expected] of [
        [1000, verdict],
        [60_000, verdict === 'valid' ? 'valid' : 'unknown'],
      ] as const) {
        const result = checkAgreed(alive, suspect, convergenceMs);
        expect(result.verdict).toBe(expected);
        if (expected !== 'invalid') continue;
        expect(result.witness?.summary).toContain(wrongMember);
        expect(result.isLate).toBe(true);
      }
    },
  );

  it('describes what is wrong with an agreed membership view', () => {
    expect(
      AGREED_VIEWS.map(([alive, suspect]) => checkAgreed(alive, suspect, 1000).witness?.summary),
    ).toMatchInlineSnapshot(`
      [
        undefined,
        "At 12.001 s all views were equal but wrong; on n1: n3 up but not listed.",
        "At 12.001 s all views were equal but wrong; on n1: n4 down but listed.",
        "At 12.001 s all views were equal but wrong; on n1: n3 up but suspected.",
        undefined,
        "At 12.001 s all views were equal but wrong; on n1: n3 up but suspected.",
        "At 12.001 s all views were equal but wrong; on n1: n3/2 down but listed.",
      ]
    `);
  });
});

interface Setup extends Partial<TestOptions> {
  readonly role?: string;
  readonly bounds?: Bounds;
  readonly exempt?: readonly string[];
  readonly exemptUntilMs?: number;
  readonly healMs?: number;
  readonly plan?: Partial<Plan>;
}

/** By default a membership protocol with a bound of 1 s. The heal is at 10 s, and the final reads are at 12 s. */
class Views extends Scenario {
  #round = 0;
  readonly #healMs: number;

  constructor({
    role = 'membership',
    bounds = { convergenceMs: 1000 },
    exempt = [],
    exemptUntilMs,
    healMs = 10_000,
    plan,
    ...options
  }: Setup = {}) {
    const exemptions = () => [{ why: 'documented', members: exempt, fromMs: 0, untilMs: exemptUntilMs }];
    const claims = [claim('convergence', { exemptions })];
    super({ ...options, channels: [{ name: 'c', role, converges: true, claims, bounds }] }, plan);
    this.#healMs = healMs;
  }

  override finish(atMs = 12_000): this {
    return this.phase(this.#healMs, 'heal').phase(atMs, 'final').end(atMs);
  }

  write(atMs: number): this {
    this.invoke(atMs, 'n1', 'register', 'c', 'write', { key: 'k', value: 'x' });
    return this;
  }

  /** One view for each member, in order. A string is only a digest, and null is no response. */
  poll(atMs: number, ...views: readonly Data[]): this {
    this.#round++;
    for (const [index, view] of views.entries()) {
      if (view === null) continue;
      const full = typeof view === 'string' ? undefined : view;
      this.view(atMs, `n${index + 1}`, this.#round, 'c', typeof view === 'string' ? view : JSON.stringify(view), full);
    }
    return this;
  }

  /** Polls every `stepMs` from `fromMs` on. `=` stands for equal digests, and `x` for unequal ones. */
  polls(fromMs: number, outcomes: string, stepMs = 500): this {
    for (const [index, outcome] of [...outcomes].entries())
      this.poll(fromMs + index * stepMs, 'a', 'a', outcome === '=' ? 'a' : 'b');
    return this;
  }

  /** n1 suspects n3 from each of these times on. */
  suspect(timesMs: readonly number[], forMs = 100): this {
    for (const atMs of timesMs) this.mark(atMs, 'n1', 'n3', 'suspect').mark(atMs + forMs, 'n1', 'n3', 'alive');
    return this;
  }

  results(...views: readonly Data[]) {
    return this.poll(12_000, ...views)
      .finish(12_000)
      .check(createConvergenceChecker);
  }

  result(...views: readonly Data[]) {
    return this.results(...views)[0];
  }
}

const alive = (...members: string[]) => ({ alive: members, suspect: [] });
const ALL = alive(...MEMBERS);
const WITHOUT_N3 = alive('n1', 'n2');
const DATA = { k: 'x' };
const SLOW = { convergenceMs: 60_000 };
const mapWrittenAt = (atMs: number, setup: Setup = {}) => new Views({ role: 'map', ...setup }).write(atMs);

describe('the convergence bound', () => {
  it('is reported with the time of the first equal poll', () => {
    expect(
      mapWrittenAt(10_000).poll(11_000, 'a', 'a', 'b').poll(11_500, 'a', 'a', 'a').result(DATA, DATA, DATA),
    ).toEqual({
      name: 'convergence',
      channel: 'c',
      verdict: 'valid',
      reason: 'all 3 views equal 1.5 s after the heal; bound: 1 s',
      judged: 3,
      violations: 0,
      details: { members: 3, convergenceMs: 1500, lastUnequalMs: 1000, boundMs: 1000, deadlineMs: 5000, polls: 3 },
    });
  });

  it.each([
    [10_000, 11_001, '1 s after the heal'],
    [10_200, 11_500, '1.5 s after the heal'],
    [4000, 11_500, '7.5 s after the last fault or write'],
  ])('after a write at %i ms is missed by views that differ at %i ms', (writeMs, pollMs, when) => {
    const summary = `n1 and n3 had different data at ${(pollMs / 1000).toFixed(3)} s; their digests differ; full views were not read at that time.`;
    const line = { type: 'view', channel: 'c', round: 1, time: pollMs * 1e6 };
    const witness = {
      summary,
      lines: [
        { ...line, member: 'n1', digest: 'a' },
        { ...line, member: 'n3', digest: 'b' },
      ],
    };
    const result = mapWrittenAt(writeMs).poll(pollMs, 'a', 'a', 'b').result(DATA, DATA, DATA);
    expect(result).toMatchObject({
      verdict: 'invalid',
      reason: `data still differed ${when}; bound: 1 s`,
      details: { isData: true },
    });
    expect([result?.witness, result?.forms, result?.missing]).toEqual([
      witness,
      [{ form: 'late', count: 1, witness }],
      undefined,
    ]);
  });

  it.each([
    [11_000, 'unknown'],
    [10_999, 'invalid'],
  ])('restarts when an exemption ends at %i ms: %s', (exemptUntilMs, verdict) => {
    expect(mapWrittenAt(4000, { exempt: ['n2'], exemptUntilMs }).result('a', 'a', 'b')?.verdict).toBe(verdict);
  });

  it('cannot be missed if there is none', () => {
    expect(mapWrittenAt(4000, { bounds: {} }).result('a', 'a', 'b')).toMatchObject({
      verdict: 'unknown',
      reason: 'data still differed when the run ended, 2 s after the heal; no known bound',
      details: { boundMs: null, convergenceMs: null },
    });
  });

  it('is reported with the assistance that the protocol had', () => {
    const run = new Views().poll(12_000, ALL, ALL, ALL).finish(12_000);
    const results = run.check((context) =>
      createConvergenceChecker({
        ...context,
        channels: context.channels.map((channel) => ({ ...channel, assistance: 'rejoins' })),
      }),
    );
    expect(results).toMatchObject([{ details: { assistance: 'rejoins' } }]);
  });
});

describe('the evidence for convergence', () => {
  const byzantine: PlannedFault = {
    id: 'b',
    type: 'byzantine',
    targets: ['n3'],
    channel: 'c',
    behaviour: 'x',
    atMs: 0,
    untilMs: 9000,
  };
  const alsoN2: PlannedFault = { ...byzantine, targets: ['n2', 'n3'] };
  const crashed = (setup: Setup, ...members: string[]) =>
    members.reduce((run, member) => run.member(member, 500, 'crash'), new Views(setup));
  const ONE = 'only one correct member was up at the end';
  const HELD = 'all 2 views equal and correct at the end; bound: 1 s';

  it.each<[reason: string, verdict: string, build: () => Views, views: Data[], isOpen?: true]>([
    [
      'the plan has one member, so there is no other view to compare',
      'not-applicable',
      () => new Views({ members: ['n1'] }),
      [alive('n1')],
    ],
    [HELD, 'valid', () => new Views({ members: ['n1', 'n2'] }), [WITHOUT_N3, WITHOUT_N3]],
    ['no correct member was up at the end', 'unknown', () => crashed({}, ...MEMBERS), []],
    [ONE, 'unknown', () => crashed({ conditions: { livesLost: ['n2', 'n3'] } }, 'n2', 'n3'), []],
    [ONE, 'not-applicable', () => new Views({ faults: [alsoN2] }), [], true],
    [ONE, 'unknown', () => crashed({ faults: [byzantine] }, 'n2'), []],
    ['n3 crashed', 'unknown', () => crashed({}, 'n3'), [WITHOUT_N3, WITHOUT_N3]],
    ['no final view from n3', 'unknown', () => new Views().poll(11_000, 'a', 'a', 'a'), [WITHOUT_N3, WITHOUT_N3, null]],
    ['no view was read in full, so their correctness is unknown', 'unknown', () => new Views(), ['a', 'a', 'a']],
    [
      'the plan has no writes for this protocol',
      'not-applicable',
      () => new Views({ role: 'dissemination' }),
      [DATA, DATA, DATA],
    ],
    [
      'members expose no data in this workload',
      'not-applicable',
      () => new Views({ role: 'dissemination' }).write(100),
      [{}, {}, {}],
    ],
    [
      'all 3 views equal 2 s after the heal; bound: 1 s',
      'valid',
      () => new Views({ role: 'consensus' }),
      [DATA, DATA, DATA],
    ],
    [
      'data still differed when the run ended, 2 s after the heal; bound: 60 s',
      'unknown',
      () => new Views({ role: 'dissemination', bounds: SLOW }).write(100),
      [{}, {}, DATA],
    ],
    [
      'all views were equal but wrong (n3 up but not listed) when the run ended, 2 s after the heal; bound: 60 s',
      'unknown',
      () => new Views({ bounds: SLOW }),
      [WITHOUT_N3, WITHOUT_N3, WITHOUT_N3],
    ],
  ])('%s: %s', (reason, verdict, build, views, isOpen) => {
    const result = build().result(...views);
    expect([result?.verdict, result?.reason, result?.isOpen, result?.details?.isData]).toEqual([
      verdict,
      reason,
      isOpen,
      undefined,
    ]);
  });

  it('does not compare the data of a map with the running members', () => {
    expect(mapWrittenAt(100).result(WITHOUT_N3, WITHOUT_N3, WITHOUT_N3)?.verdict).toBe('valid');
  });

  it('includes the slowest recovery from a partition', () => {
    const cuts = linksBetween(['n1', 'n2'], ['n3']);
    const run = new Views({ faults: [{ id: 'p', type: 'partition', shape: 'one', cuts, atMs: 2000, untilMs: 4000 }] });
    run.meet().mark(3000, 'n1', 'n3', 'dead').mark(4500, 'n1', 'n3', 'alive');
    expect(run.result(ALL, ALL, ALL)?.reason).toBe(
      'all 3 views equal and correct at the end, partition recovery max 500 ms; bound: 1 s',
    );
  });
});

describe('with an exempt member', () => {
  const run = () => new Views({ exempt: ['n3'] });

  it('views may differ in its entry, and it may have crashed', () => {
    expect(run().member('n3', 500, 'crash').result(ALL, WITHOUT_N3)).toMatchObject({
      verdict: 'valid',
      judged: 2,
      details: { convergenceMs: 2000 },
    });
  });

  it('each of the other views is compared with the running members', () => {
    expect(run().result(ALL, alive('n2'), ALL)).toMatchObject({
      verdict: 'invalid',
      reason: expect.stringContaining(
        'a view was wrong (n1 up but not listed) 12 s after the last fault or write; bound: 1 s',
      ),
      forms: [{ form: 'missing-bystander', count: 1 }],
    });
  });

  it('views that differ only in its entry have not diverged', () => {
    expect(outcomeOf(run().result(alive('n1', 'n3'), alive('n1'), ALL))).toBe('missing-bystander');
    expect(outcomeOf(run().result(alive('n1', 'n2', 'n3', 'n4'), alive('n1', 'n2', 'n4'), ALL))).toBe(
      'departed-member',
    );
  });

  it('nothing is checked unless all other views were read in full', () => {
    expect(run().results(ALL, 'b', ALL)).toMatchObject([{ verdict: 'not-applicable' }]);
  });

  it('the data of the others must still be equal', () => {
    expect(outcomeOf(mapWrittenAt(100, { exempt: ['n3'] }).result(DATA, {}, DATA))).toBe('diverged');
  });
});

describe('the forms of wrong membership views', () => {
  const paused = () => new Views().member('n3', 500, 'pause').member('n3', 600, 'resume');
  const suspecting = { alive: ['n1', 'n2'], suspect: ['n3'] };

  it.for<readonly [string, Record<string, number>, () => Views, Data[]]>([
    ['a bystander is missing', { 'missing-bystander': 2 }, () => new Views(), [WITHOUT_N3, WITHOUT_N3, ALL]],
    ['the target of a fault is missing', { 'missing-member': 2 }, paused, [WITHOUT_N3, WITHOUT_N3, ALL]],
    ['a running member is suspected', { 'suspected-member': 1 }, () => new Views(), [ALL, suspecting, ALL]],
    [
      'a crashed member is suspected',
      { 'departed-member': 2 },
      () => new Views().member('n3', 500, 'crash'),
      [suspecting, suspecting],
    ],
    ['they differ otherwise', { diverged: 1 }, () => new Views(), [ALL, ALL, { ...ALL, leader: 'n3' }]],
    ['they are right too late', { late: 1 }, () => new Views().poll(11_000, 'a', 'a', 'b'), [ALL, ALL, ALL]],
    [
      'they differ within the bound, and end wrong',
      { 'missing-bystander': 3 },
      () => new Views({ faults: [loss(9000, 10_000)] }).poll(10_500, 'a', 'a', 'b'),
      [WITHOUT_N3, WITHOUT_N3, WITHOUT_N3],
    ],
  ])('if %s: %j', ([_, expected, build, views]) => {
    const forms = build().result(...views)?.forms ?? [];
    expect(Object.fromEntries(forms.map(({ form, count }) => [form, count]))).toEqual(expected);
  });

  it('include a wrong address', () => {
    const run = new Views();
    const entry = { kind: 'entry', id: 'two', subject: 'n2', status: 'alive' } as const;
    run.observe(100, 'n2', 'c', { ...entry, address: 'new' }).observe(200, 'n1', 'c', { ...entry, address: 'old' });
    const witness = {
      summary: 'At 12.000 s, and since 0.200 s, n1 lists n2 at old instead of new.',
      lines: [{ member: 'n1', address: 'old' }],
    };
    expect(run.result(ALL, ALL, ALL)).toMatchObject({
      reason: 'n1 lists n2 at old instead of new 12 s after the last fault or write; bound: 1 s',
      witness,
      forms: [{ form: 'wrong-address', witness }],
    });
  });
});

describe('the views of a real system', () => {
  const system = () => new Views({ plan: { systemData: { isCompared: true } } });
  const [a, b] = [
    { ...ALL, values: { k: 1 } },
    { ...ALL, values: { k: 2 } },
  ];

  it.each<readonly [string, string, () => Views, Data[]]>([
    ['data', 'only values differ', system, [a, a, b]],
    ['views', 'they do not cover data', () => new Views(), [a, a, b]],
    ['views', 'the live members differ', system, [a, a, WITHOUT_N3]],
    ['views', 'the suspects differ', system, [a, a, { ...a, suspect: ['n1'] }]],
    ['views', 'only digests were read', system, ['a', 'a', 'b']],
    ['data', 'a status changed before', () => system().meet().mark(11_999, 'n3', 'n1', 'alive'), [a, a, b]],
    ['views', 'a status has changed since', () => system().meet().mark(12_000, 'n3', 'n1', 'alive'), [a, a, b]],
    [
      'data',
      "a third member's status has changed since",
      () => system().meet().mark(12_000, 'n2', 'n1', 'alive'),
      [a, a, b],
    ],
  ])('count as differing %s if %s', (what, _, build, views) => {
    expect(build().result(...views)?.reason).toBe(
      `${what} still differed 12 s after the last fault or write; bound: 1 s`,
    );
  });

  it('are cited with the value that differs', () => {
    expect(system().result(a, a, b)?.witness).toMatchObject({
      summary: 'n1 and n3 had different data at 12.000 s; the first difference is at values.k: n1 has 1, n3 has 2.',
      lines: [{ 'values.k': '1' }, { 'values.k': '2' }],
    });
  });
});

/** The bound of 1 s begins at time 0, when all members list each other. Polls count from the heal at 4 s on. */
const formed = (setup: Setup = {}) => new Views({ healMs: 4000, ...setup }).meet();
const RIGHT = [ALL, ALL, ALL];
const discounted = (run: Views, views: readonly Data[] = RIGHT) => run.results(...views).map(discountStalls)[0];

describe('views that agree and then differ', () => {
  it.for<readonly [string, string, () => Views, Data[]?]>([
    ['in one poll', 'valid', () => formed().polls(9000, '==x==')],
    ['in one poll, after a stall', 'valid', () => formed().polls(9000, '==x==').stall(9600, 10_400).suspect([9900])],
    ['in the first poll, by a new suspicion', 'valid', () => formed().suspect([3900], 300).polls(4100, 'x=')],
    ['in the first poll, with no sign of an agreement', 'late', () => formed().polls(4100, 'x=')],
    ['in two polls far apart', 'valid', () => formed().polls(8000, '=x===x=')],
    ['for just the bound', 'valid', () => formed().polls(9000, '=xx=')],
    ['for longer', 'late', () => formed().polls(9000, '=xxx=')],
    ['briefly at the end', 'unknown', () => formed().polls(11_000, '=='), [ALL, ALL, WITHOUT_N3]],
    ['for long at the end', 'missing-bystander', () => formed().polls(10_500, '=xx'), [ALL, ALL, WITHOUT_N3]],
    ['for long, and briefly at the end', 'late', () => formed().polls(9500, '=xxx='), [ALL, ALL, WITHOUT_N3]],
    ['although one was wrong all along', 'late', () => formed().suspect([5000], 5200).polls(9000, '==x=')],
    ['twice in a row', 'valid', () => formed().polls(8000, '=x=x=')],
    ['three times in a row', 'flapping', () => formed().polls(8000, '=x=x=x=')],
    ['three times within the bound', 'valid', () => formed().polls(8000, '=x=x=x=', 200)],
    ['twice, in three polls', 'valid', () => formed().suspect([8000], 700).polls(8100, 'x=x==x=', 250)],
    ['by three suspicions', 'flapping', () => formed().suspect([5000, 5600, 6200])],
    ['by three suspicions far apart', 'valid', () => formed().suspect([5000, 6200, 7400])],
    ['by a poll and two suspicions', 'flapping', () => formed().suspect([5000, 5600]).polls(6000, '=x=')],
    ['by suspicions of an exempt member', 'valid', () => formed({ exempt: ['n3'] }).suspect([5000, 5600, 6200])],
    ['by suspicions during a fault', 'valid', () => formed({ faults: [loss(4000, 6000)] }).suspect([5000, 5600, 6200])],
    ['by suspicions at the shutdown', 'valid', () => formed().suspect([12_100, 12_700, 13_300])],
    [
      'by suspicions that a Byzantine member may provoke',
      'valid',
      () => formed({ conditions: { byzantine: ['n2'] } }).suspect([5000, 5600, 6200]),
    ],
  ])('%s: %s', ([_, expected, build, views]) => {
    expect(outcomeOf(discounted(build(), views))).toBe(expected);
  });

  it.for<readonly [string, () => Views, Data[]?]>([
    ['views had agreed, but differed for 1.5 s from 9.0 s on', () => formed().polls(9000, '=xxx=')],
    [
      'views had agreed, but differed when the run ended, for 500 ms from 11.5 s on',
      () => formed().polls(11_500, '='),
      [ALL, ALL, WITHOUT_N3],
    ],
    ['views kept flapping, with 3 divergences between 8.0 s and 10.5 s', () => formed().polls(8000, '=x=x=x=')],
    [
      'data kept flapping, with 3 divergences between 8.0 s and 10.5 s',
      () => mapWrittenAt(100, { healMs: 4000 }).polls(8000, '=x=x=x='),
      [DATA, DATA, DATA],
    ],
  ])('are reported as: %s', ([reason, build, views]) => {
    expect(discounted(build(), views)?.reason).toBe(`${reason}; bound: 1 s`);
  });

  it('are cited with the statuses or the polls that show each flap', () => {
    expect(discounted(formed().suspect([5000, 5600]).polls(6000, '=x='))?.witness?.lines).toMatchObject([
      { time: 5000e6, member: 'n1', subject: 'n3', status: 'suspect' },
      { time: 5600e6, member: 'n1', subject: 'n3', status: 'suspect' },
      { time: 6500e6, member: 'n1', digest: 'a' },
      { time: 6500e6, member: 'n3', digest: 'b' },
    ]);
  });

  it('had not agreed if their digests hide the difference', () => {
    const run = mapWrittenAt(100).polls(11_000, '==');
    for (const member of MEMBERS) run.view(12_000, member, 3, 'c', 'a', { k: member });
    expect(run.finish(12_000).check(createConvergenceChecker).map(outcomeOf)).toEqual(['diverged']);
  });
});

describe('stalls', () => {
  const long = () => formed().polls(9000, '=xxx=');
  const flapping = () => formed().polls(8000, '=x=x=x=');
  const suspecting = () => formed().suspect([5000, 5600, 6200]);
  const WRONG = [WITHOUT_N3, WITHOUT_N3, WITHOUT_N3];
  const droppedAt = (atMs: number) => formed().mark(atMs, 'n1', 'n3', 'dead');

  it.for<readonly [string, string, () => Views, Data[]?]>([
    ['a long divergence', 'unknown', () => long().stall(9500, 10_000)],
    ['a long divergence, if they add up', 'unknown', () => long().stall(9000, 9500, 250).stall(9500, 10_000, 250)],
    ['a long divergence, if they are too short', 'invalid', () => long().stall(9500, 10_000, 400)],
    ['a long divergence, if they are elsewhere', 'invalid', () => long().stall(2000, 7000)],
    [
      'a divergence of many bounds, if one recurs within each',
      'invalid',
      () =>
        [6400, 8000, 9600].reduce(
          (run, ms) => run.stall(ms, ms + 700, 500),
          formed().polls(5000, `=${'x'.repeat(11)}=`),
        ),
    ],
    ['one of two long divergences', 'invalid', () => formed().polls(5000, '=xxx=====xxx=').stall(9500, 10_000)],
    [
      'a divergence until the end',
      'unknown',
      () => formed().polls(10_500, '=xx').stall(11_000, 11_500),
      [ALL, ALL, WITHOUT_N3],
    ],
    [
      'a divergence of a member that falls silent',
      'unknown',
      () => formed().polls(10_000, '=xxx').stall(10_500, 11_000),
      [ALL, ALL, null],
    ],
    [
      'flapping polls, if one lies between an equal and an unequal poll',
      'unknown',
      () => flapping().stall(10_200, 10_400),
    ],
    ['flapping polls, if they are elsewhere', 'invalid', () => flapping().stall(5000, 6000)],
    ['flapping statuses, if one precedes a suspicion', 'unknown', () => suspecting().stall(6000, 6100)],
    ['flapping statuses, if three others remain', 'invalid', () => suspecting().suspect([6800]).stall(6600, 6700)],
    [
      'flapping statuses, if they make it last',
      'unknown',
      () => formed().suspect([5000, 5300]).suspect([5600], 900).stall(5800, 6400),
    ],
    ['a view that has just become wrong', 'unknown', () => droppedAt(11_500).stall(11_000, 11_600), WRONG],
    ['a view that has long been wrong', 'invalid', () => droppedAt(5000).stall(11_000, 11_600), WRONG],
  ])('with %s, the verdict is %s', ([_, verdict, build, views]) => {
    const result = discounted(build(), views);
    expect([result?.verdict, result?.witness?.stall !== undefined]).toEqual([verdict, verdict === 'unknown']);
  });
});

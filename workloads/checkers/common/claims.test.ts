import { describe, expect, it } from 'vitest';
import { claim, type TestChannel, type TestOptions } from '../../../domain/facts/history.testkit.ts';
import { uncheckedName } from '../../../domain/model/properties/catalogue.ts';
import { plannedEffects } from '../../../impl/protocol.testkit.ts';
import type { Claim, Exemption } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import {
  claimOf,
  conclude,
  concludeInModel,
  convergenceBoundMs,
  type Findings,
  faultFreeSince,
  isGuaranteedAtEnd,
  NOTHING_CHECKED,
  settledSince,
  unplannedLosses,
  whyIncomplete,
  whyNeverStarted,
  whyNotPlanned,
} from './claims.ts';
import { Exemptions, wholeRun } from './exemptions.ts';
import { kill, loss, pause, Scenario } from './scenario.testkit.ts';

const cluster = (...faults: PlannedFault[]) => new Scenario({ channels: [], faults, conditions: { schedulingMs: 50 } });
const located = (member: string) => [
  { members: [member], time: 1e9, form: 'lost' as const, witness: { summary: member, lines: [] } },
];

it.each<[findings: Partial<Findings>, exempt: string[], verdict: string, isOpen?: true]>([
  [{}, [], 'unknown'],
  [{ checked: 1 }, [], 'valid'],
  [{ checked: 1, missing: 'cut short' }, [], 'unknown'],
  [{ violations: 1, missing: 'cut short', inapplicable: 'no writes' }, [], 'invalid'],
  [{ inapplicable: 'no writes' }, [], 'not-applicable'],
  [{ inapplicable: 'too late', hasUncheckedCases: true }, [], 'not-applicable', true],
  [{ checked: 1 }, ['n1'], 'not-applicable'],
  [{ violations: 1 }, ['n1'], 'not-applicable'],
  [{ violations: 1, located: located('n1') }, ['n1'], 'not-applicable'],
  [{ violations: 1, located: located('n2') }, ['n1'], 'invalid'],
])('concludes from findings (case %#)', (findings, members, verdict, isOpen) => {
  const exemptions = new Exemptions([{ why: 'documented', members, fromMs: 0 }]);
  const claimed = { property: 'assertions', channel: 'p', strength: 'guaranteed', rate: 0, exemptions } as const;
  const result = conclude(claimed, { ...NOTHING_CHECKED, isLate: true, ...findings });
  expect([result.verdict, result.isOpen, result.isLate]).toEqual([verdict, isOpen, verdict === 'invalid' || undefined]);
});

it.each<readonly [string | undefined, (run: Scenario) => Scenario]>([
  ['the history is truncated', (run) => run],
  ['the run was interrupted', (run) => run.end(1000, 'interrupted')],
  ['the run ended before the faults were healed', (run) => run.end(1000)],
  ['the run ended before its final reads', (run) => run.phase(500, 'heal').end(1000)],
  [undefined, (run) => run.finish()],
])('tells why a history is incomplete: %s', (expected, build) => {
  expect(whyIncomplete(build(cluster()).replay())).toBe(expected);
});

it.each<readonly [string, number, () => Scenario]>([
  ['there is no heal', Infinity, cluster],
  ['there is no fault', 0, () => cluster().finish()],
  ['a fault ends', 2050, () => cluster(loss(1000, 2000)).finish()],
  ['a member crashes', 3000, () => cluster().member('n1', 3000, 'crash').finish()],
  [
    'a member restarts after its fault',
    4000,
    () =>
      cluster(kill(['n1'], 1000, 2000))
        .member('n1', 1000, 'crash')
        .up('n1', 4000)
        .finish(),
  ],
  [
    'a member that left stops after the final reads',
    0,
    () =>
      cluster().member('n1', 1000, 'leave').phase(10_000, 'heal').phase(11_000, 'final').member('n1', 11_001, 'stop'),
  ],
])('if %s, the run is fault-free from %d ms', (_, expectedMs, build) => {
  expect(faultFreeSince(build().replay())).toBe(expectedMs * 1e6);
});

it('counts a life as lost without a plan only if it ended permanently', () => {
  const run = new Scenario({ channels: [], conditions: { livesLost: ['n1'] } });
  for (const member of run.members) run.member(member, 1000, 'crash');
  expect(unplannedLosses(run.up('n2', 2000).finish().replay())).toEqual(['n3']);
});

it.each([
  [500, [500, 1500, 1000]],
  [undefined, [undefined, undefined, 1000]],
])('adds a membership bound of %s ms to those of the protocols that depend on it', (convergenceMs, expected) => {
  const channels: TestChannel[] = [
    { name: 'swim', role: 'membership', bounds: convergenceMs === undefined ? {} : { convergenceMs } },
    ...['map', 'consensus'].map((role) => ({ name: role, role, bounds: { convergenceMs: 1000 } })),
  ];
  const context = new Scenario({ channels }).context();
  expect(context.channels.map((channel) => convergenceBoundMs(context, channel))).toEqual(expected);
});

it.each([
  ['accuracy', ['n1']],
  ['ghosts', ['n1', 'n2']],
  ['service', []],
])('exempts silent processes from %s: %j', (property, expected) => {
  const context = new Scenario({ channels: [{ name: 'p', role: 'membership', claims: [claim(property)] }] })
    .add({ type: 'process', time: 2e9, member: 'n1', life: 1, event: 'unresponsive', since: 1e9 })
    .member('n2', 2500, 'crash')
    .add({ type: 'process', time: 3e9, member: 'n2', life: 2, event: 'start' })
    .finish()
    .replay();
  const exemptions = context.channels.flatMap(
    (channel) => claimOf(context, channel, uncheckedName(property))?.exemptions.list ?? [],
  );
  expect(exemptions.flatMap(({ members = [] }) => members)).toEqual(expected);
});

describe('claimOf', () => {
  const observed = { exemptions: () => [{ why: 'observed', fromMs: 7000, untilMs: 8000 }] };
  const lossy: Partial<Claim> = { beyond: (_, { effects }) => (effects.length > 0 ? 'lossy' : undefined) };
  const underLoss = (channels: TestOptions['channels']) =>
    new Scenario({ channels, faults: [loss(2000, 3000)], conditions: { effects: plannedEffects({ lossRate: 0.5 }) } });
  const only = (property: string, extra: Partial<Claim> = {}, role = 'map') => ({
    name: 'p',
    role,
    claims: [claim('other'), claim(property, extra)],
  });

  /** Resolves the claim of the last protocol. */
  function resolve(run: Scenario, property: string) {
    const context = run.finish().replay();
    return context.channels.map((channel) => claimOf(context, channel, uncheckedName(property))).at(-1);
  }
  const reasonsOf = (run: Scenario, property: string) => resolve(run, property)?.exemptions.list.map(({ why }) => why);

  it.each([
    ['probable', 0.25],
    ['guaranteed', 0],
    ['none', undefined],
  ] as const)('gives a claim of strength %s the rate %s', (strength, rate) => {
    expect(resolve(new Scenario({ channels: [only('x', { strength, rate: () => 0.25 })] }), 'x')?.rate).toBe(rate);
  });

  it('lists observed exemptions before planned ones, unless the whole run is exempt', () => {
    expect(reasonsOf(underLoss([only('x', observed)]), 'x')).toEqual(['observed']);
    expect(reasonsOf(underLoss([only('x', { ...observed, ...lossy })]), 'x')).toEqual(['observed', 'lossy']);
    expect(reasonsOf(underLoss([only('x', { ...observed, beyond: () => 'too small' })]), 'x')).toEqual([
      'not guaranteed in this configuration (too small)',
    ]);
  });

  it('exempts the whole run if Byzantine members are not tolerated', () => {
    const faults: PlannedFault[] = [
      { id: 'b', type: 'byzantine', targets: ['n3'], channel: 'p', behaviour: 'lie', atMs: 0, untilMs: 9000 },
    ];
    expect(reasonsOf(new Scenario({ channels: [{ ...only('x', observed), tolerates: [] }], faults }), 'x')).toEqual([
      expect.stringContaining('outside the Byzantine fault model (1 Byzantine member on p'),
    ]);
  });

  it.each([
    ['map', 'convergence', ['p samples its peers from swim: observed', 'p samples its peers from swim: lossy']],
    ['map', 'delivery', []],
    ['consensus', 'convergence', []],
  ])('a %s protocol inherits for %s the exemptions %j', (role, property, expected) => {
    const swim = { name: 'swim', role: 'membership', claims: [claim('convergence', { ...observed, ...lossy })] };
    expect(reasonsOf(underLoss([swim, only(property, {}, role)]), property)).toEqual(expected);
  });

  it.each([
    ['final-availability', ['the join of n2 failed']],
    ['convergence', ['the join of n2 failed']],
    ['detection', []],
  ])('a failed join gives %s the exemptions %j', (property, expected) => {
    const run = new Scenario({ channels: [only(property)] });
    run.observe(1000, 'n2', 'p', { kind: 'refusal', action: 'join', error: 'no' });
    expect(reasonsOf(run, property)).toEqual(expected);
  });

  it.each(['membership', 'map'])('exempts a member without a seed from the convergence of a %s protocol', (role) => {
    const swim = role === 'map' ? [{ name: 'swim', role: 'membership' }] : [];
    const run = new Scenario({
      members: ['n1', 'n2', 'n3', 'n4', 'n5'],
      channels: [...swim, only('convergence', {}, role)],
      faults: [kill(['n1', 'n2', 'n3'], 1000, 10_000, 'never'), kill(['n5'], 2000, 3000, 'without-state')],
      conditions: { livesLost: ['n1', 'n2', 'n3', 'n5'], stayDown: ['n1', 'n2', 'n3'] },
    }).meet();
    for (const member of ['n1', 'n2', 'n3']) run.member(member, 1000, 'crash');
    run.member('n5', 2000, 'crash').up('n5', 3000, 2);
    expect(resolve(run, 'convergence')?.exemptions.list).toMatchObject([{ members: ['n5'], fromMs: 3000 }]);
  });

  it('exempts a silent process from when it stopped responding', () => {
    const run = new Scenario({ channels: [only('accuracy')] });
    run.add({ type: 'process', time: 3e9, member: 'n1', life: 1, event: 'unresponsive', since: 2e9 });
    expect(resolve(run, 'accuracy')?.exemptions.list).toEqual([
      { why: 'n1 did not respond', members: ['n1'], fromMs: 2000 },
    ]);
  });

  it('a property is guaranteed at the end if it is claimed, and recovers from the faults', () => {
    const claims = [claim('detection', lossy), claim('convergence', lossy), claim('service', { strength: 'none' })];
    const context = underLoss([{ name: 'p', role: 'membership', claims }])
      .finish()
      .replay();
    const guaranteed = context.channels.flatMap((channel) =>
      ['detection', 'convergence', 'service', 'other'].filter((property) =>
        isGuaranteedAtEnd(context, channel, uncheckedName(property)),
      ),
    );
    expect(guaranteed).toEqual(['detection']);
  });
});

describe('conclusions', () => {
  const claimedWith = (...list: Exemption[]) =>
    ({
      property: 'assertions',
      channel: 'p',
      strength: 'guaranteed',
      rate: 0,
      exemptions: new Exemptions(list),
    }) as const;
  const findings = (checked: number, violations: number): Findings => ({
    checked,
    violations,
    validReason: 'held',
    invalidReason: 'violated',
  });
  const witness = { summary: 'seen', lines: [] };
  const EARLY = { why: 'documented', fromMs: 0, untilMs: 5000 };
  const earlyText = 'documented; exempt: all members from 0.0 s to 5.0 s';

  it('keep the evidence of a violation', () => {
    const evidence = { witness, forms: [{ form: 'lost', count: 2, witness }], missing: 'cut short', details: { a: 3 } };
    const common = { name: 'assertions', channel: 'p', judged: 5 };
    expect(conclude(claimedWith(), { ...findings(5, 2), ...evidence, located: located('n1') })).toStrictEqual({
      ...common,
      ...evidence,
      verdict: 'invalid',
      reason: 'violated',
      violations: 2,
    });
    expect(conclude(claimedWith(), findings(5, 0))).toStrictEqual({
      ...common,
      verdict: 'valid',
      reason: 'held',
      violations: 0,
    });
  });

  it('count only the violations that no exemption covers', () => {
    const claimed = claimedWith({ why: 'documented', members: ['n1'], fromMs: 0 });
    expect(conclude(claimed, { ...findings(5, 3), located: ['n1', 'n2', 'n3'].flatMap(located) })).toMatchObject({
      verdict: 'invalid',
      reason: 'violated; 2 of 3 not covered by the exemption (documented; exempt: n1 from 0.0 s on)',
      violations: 2,
      witness: { summary: 'n2' },
      forms: [{ form: 'lost', count: 2 }],
    });
  });

  it.each<readonly [string, Findings]>([
    ['held', findings(5, 0)],
    ['cut short', { ...findings(5, 0), missing: 'cut short' }],
    ['violated', { ...findings(5, 2), missing: 'cut short' }],
  ])('outside the fault model still report: %s', (text, found) => {
    expect(conclude(claimedWith(wholeRun('faults', 'why')), found)).toMatchObject({
      verdict: 'not-applicable',
      reason: `outside the fault model (why): ${text}`,
      beyondClaims: 'why',
    });
  });

  it.each([
    ['faults', true],
    ['unclaimed', undefined],
  ] as const)('with unchecked cases and the exemption "%s" are open: %s', (cause, isOpen) => {
    const skipped = { ...NOTHING_CHECKED, inapplicable: 'too late', hasUncheckedCases: true };
    expect(conclude(claimedWith(wholeRun(cause, 'why')), skipped).isOpen).toBe(isOpen);
  });

  /** The run lasts 20 s. */
  const inModel = (list: Exemption[], all: Findings, outside: Findings) =>
    concludeInModel(cluster().finish().replay(), claimedWith(...list), (exemptions) =>
      exemptions.list.length === 0 ? all : outside,
    );
  const scope = `checked for 15 s of 20 s; the rest is outside the fault model (${earlyText})`;

  it.each<readonly [string, Findings, Findings, object[]]>([
    [
      'no violation',
      findings(9, 0),
      findings(4, 0),
      [{ verdict: 'valid', reason: `held; ${scope}`, judged: 4, judgedShare: 0.75 }],
    ],
    [
      'violations inside',
      findings(9, 3),
      findings(2, 2),
      [{ verdict: 'invalid', reason: `violated; ${scope}`, violations: 2 }],
    ],
    [
      'only exempt violations',
      findings(9, 3),
      findings(4, 0),
      [{ verdict: 'valid' }, { verdict: 'not-applicable', violations: 3 }],
    ],
    ['nothing checked inside', findings(9, 0), findings(0, 0), [{ verdict: 'not-applicable', judged: 9 }]],
  ])('for a run that is partly in the fault model, with %s', (_, all, outside, expected) => {
    expect(inModel([EARLY], all, outside)).toMatchObject(expected);
  });

  it('weigh an exemption by its members', () => {
    const list = [EARLY, { why: 'other', members: ['n1'], fromMs: 5000 }];
    expect(inModel(list, findings(9, 0), findings(4, 0))).toMatchObject([
      { judgedShare: 0.5, reason: expect.stringContaining('held; checked in part; ') },
    ]);
  });

  it('state no scope if nothing or everything is exempt', () => {
    expect(inModel([], findings(9, 0), findings(4, 0))).toEqual([conclude(claimedWith(), findings(9, 0))]);
    expect(inModel([wholeRun('faults', 'why')], findings(9, 0), findings(4, 0))).toMatchObject([
      { verdict: 'not-applicable', judged: 9 },
    ]);
  });
});

it('says which operations the plan lacks', () => {
  const context = cluster().planned(0, 'n1', 'register', 'p', 'delete', null).context();
  expect([
    whyNotPlanned('writes', context, 'p'),
    whyNotPlanned('reads', context, 'p'),
    whyNotPlanned('writes', context, 'q'),
  ]).toEqual([undefined, 'the plan has no reads for this protocol', 'the plan has no writes for this protocol']);
});

describe('a member that never started', () => {
  const members = ['n1', 'n2', 'n3', 'n4'].map((name) => ({ name, startAtMs: 0 }));
  const added: PlannedFault = { id: 'a', type: 'add', targets: ['n4'], atMs: 1000, untilMs: 2000 };
  const removed = kill(['n4'], 1500, 10_000, 'never');

  it.each<readonly [string, boolean, PlannedFault[], PlannedFault[]]>([
    ['is in the plan', true, [], []],
    ['is added', true, [added], []],
    ['is removed', true, [removed], []],
    ['is added and removed', false, [added, removed], []],
    ['was to be added by a skipped fault', false, [], [added]],
  ])('and %s is missing: %s', (_, isMissing, faults, skipped) => {
    const context = new Scenario({ channels: [] }, { members, faults, skipped }).finish().replay();
    expect(whyNeverStarted(context)).toBe(isMissing ? 'n4 never started' : undefined);
    expect(unplannedLosses(context)).toEqual(isMissing ? ['n4'] : []);
  });
});

it('counts a lost life even if a later one runs, but not a deliberate shutdown or a silent process', () => {
  const run = cluster().member('n1', 1000, 'crash').up('n1', 2000, 2);
  run.event(1000, 'n2', 'crash', { reason: 'ended by its own cluster: downed' });
  run.member('n3', 1000, 'crash').add({ type: 'process', time: 2e9, member: 'n3', life: 2, event: 'start' });
  expect(unplannedLosses(run.finish().replay())).toEqual(['n1']);
});

describe('a run is fault-free, with a scheduling margin of 50 ms,', () => {
  const byzantine = (untilMs: number): PlannedFault => ({
    id: 'b',
    type: 'byzantine',
    targets: ['n3'],
    channel: 'p',
    behaviour: 'x',
    atMs: 0,
    untilMs,
  });
  const delay: PlannedFault = {
    id: 'd',
    type: 'delay',
    links: 'all',
    delayMs: 300,
    jitterMs: 0,
    atMs: 1000,
    untilMs: 2000,
  };
  const withCore = (...faults: PlannedFault[]) =>
    new Scenario({ channels: [], core: ['n1', 'n2'], faults, conditions: { schedulingMs: 50 } });

  it.each<readonly [number, string, () => Scenario]>([
    [2350, 'once delayed messages have arrived', () => cluster(delay)],
    [5050, 'after the fault that ends last', () => cluster(loss(1000, 5000), loss(2000, 3000))],
    [10_050, 'after Byzantine behaviour that ends with the heal', () => cluster(byzantine(10_000))],
    [0, 'despite Byzantine behaviour that goes on', () => cluster(byzantine(10_001))],
    [12_050, 'after another fault that ends late', () => cluster(loss(1000, 12_000))],
    [
      2050,
      'after a fault that is not in the plan',
      () => cluster().fault(1000, 'f', 'loss', 'start').fault(2000, 'f', 'loss', 'end'),
    ],
    [
      4050,
      'once a permanent fault has begun',
      () =>
        withCore({
          id: 'l',
          type: 'loss',
          links: [{ from: ['n3'], to: ['n1'] }],
          probability: 0.5,
          atMs: 4000,
          untilMs: 10_000,
        }),
    ],
    [7050, 'after a fault that follows a permanent one', () => withCore(loss(1000, 7000), pause('n3', 4000, 10_000))],
    [
      20_000,
      'once a member that left has stopped',
      () => cluster().member('n1', 1000, 'leave').member('n1', 20_000, 'stop'),
    ],
  ])('from %i ms, %s', (expectedMs, _, build) => {
    expect(faultFreeSince(build().finish().replay())).toBe(expectedMs * 1e6);
  });
});

it.each([
  [1000, 2000],
  [3000, 3000],
])('after a write at %i ms and a fault until 2 s, convergence is timed from %i ms', (atMs, expectedMs) => {
  const run = new Scenario({ channels: [{ name: 'p', role: 'map' }], faults: [loss(500, 2000)] });
  run.invoke(atMs, 'n1', 'register', 'p', 'write', { key: 'k', value: 'x' });
  expect(settledSince(run.finish().replay(), 'p')).toBe(expectedMs * 1e6);
});

it('adds the membership bound to that of dissemination, if that has one', () => {
  const channels: TestChannel[] = [
    { name: 'swim', role: 'membership', bounds: { convergenceMs: 500 } },
    { name: 'a', role: 'dissemination', bounds: { convergenceMs: 2000 } },
    { name: 'b', role: 'dissemination' },
  ];
  const context = new Scenario({ channels }).context();
  expect(context.channels.map((channel) => convergenceBoundMs(context, channel))).toEqual([500, 2500, undefined]);
});

import { describe, expect, it } from 'vitest';
import type { CreateChecker } from '../../../domain/facts/checker.ts';
import { claim, TestHistory } from '../../../domain/facts/history.testkit.ts';
import { consul, redis } from '../../../harness/app/subjects/builtin-systems.testkit.ts';
import type { Conditions } from '../../../impl/protocol.ts';
import { type Claim, type Data, settingsOf } from '../../../impl/protocol.ts';
import { effectOf, type PlannedFault } from '../../../nemesis/registry.ts';
import { createFailoverChecker } from '../availability/failover.ts';
import { createServiceChecker } from '../availability/service.ts';
import { createRegisterChecker } from '../data/register.ts';
import { createAccuracyChecker } from '../membership/accuracy.ts';
import { createDetectionChecker } from '../membership/detection.ts';
import { activeWindows } from './active-windows.ts';
import { exemptIntervals } from './exempt-intervals.ts';
import { kill as killOf, loss, pause, Scenario as Run } from './scenario.testkit.ts';

/** A brief fault that is outside the fault model of every claim in these tests. */
const BLIP: PlannedFault = { id: 'blip', type: 'clock-skew', targets: ['n2'], skewMs: 9000, atMs: 1000, untilMs: 1200 };
const KILL: PlannedFault = { id: 'k', type: 'kill', targets: ['n3'], restart: 'with-state', atMs: 4000, untilMs: 8000 };

const BOUNDS = { detectionMs: 1000, failoverMs: 1000, serviceMs: 1000, refutationMs: 1000, convergenceMs: 1000 };
const PROPERTIES = ['detection', 'failover', 'service', 'accuracy', 'lost-writes', 'stale-reads'];

interface Scenario {
  /** When the out-of-model fault is active. */
  readonly blip?: readonly [atMs: number, untilMs: number];
  readonly extra?: Partial<Claim<unknown>>;
}

/**
 * Checks a run that violates every property after the default `blip`: n3 crashes at 4 s, undetected and without
 * failover; client writes fail; n1 falsely declares n2 dead; and an acknowledged write is lost.
 */
function checkProperty(
  create: CreateChecker,
  property: string,
  { blip: [atMs, untilMs] = [1000, 1200], extra }: Scenario = {},
) {
  const outOfModel: Claim<unknown>['beyond'] = (_, { kinds }) =>
    kinds.includes('clock-skew') ? 'documented: clocks' : undefined;
  const claims = PROPERTIES.map((name) => claim(name, { beyond: outOfModel, ...extra }));
  const faults: readonly PlannedFault[] = [{ ...BLIP, atMs, untilMs }, KILL];
  const history = new TestHistory({
    channels: [{ name: 'redis', role: 'membership', claims, bounds: BOUNDS }],
    conditions: { kinds: ['clock-skew', 'kill'] },
    faults,
  });
  const observe = (time: number, subject: string, status: 'alive' | 'dead') =>
    history.observe(time, 'n1', 'redis', { kind: 'status', subject, subjectLife: 1, status, incarnation: 0 });
  observe(0, 'n2', 'alive');
  observe(0, 'n3', 'alive');
  history.observe(0, 'n1', 'redis', { kind: 'owner', part: 'all', owner: 'n3' });
  for (const { id, type, ...fault } of faults) {
    history.fault(fault.atMs, id, type, 'start').fault(fault.untilMs, id, type, 'end');
  }
  history.member('n3', 4000, 'crash').up('n3', 8000, 1, 2);
  const operate = (time: number, f: string, value: string | undefined, outcome: 'ok' | 'fail') => {
    const op = history.invoke(time, 'n1', 'register', 'redis', f, { key: 'k', ...(f === 'write' ? { value } : {}) });
    history.complete(time + 10, op, outcome, f === 'read' ? { value } : undefined);
  };
  operate(500, 'write', 'old', 'ok');
  operate(3500, 'write', 'new', 'ok');
  operate(3800, 'read', 'old', 'ok');
  operate(6500, 'write', 'refused', 'fail');
  observe(9700, 'n2', 'dead');
  history.lines.sort((a, b) => ('time' in a ? a.time : 0) - ('time' in b ? b.time : 0));
  history.phase(10_000, 'heal').phase(11_000, 'final');
  history.view(11_100, 'n1', 9, 'redis', 'same', { alive: [], suspect: [], values: { k: 'old' } }).end(12_000);
  return history.check(create).filter(({ name }) => name === property);
}

const CHECKERS: readonly (readonly [string, CreateChecker])[] = [
  ['detection', createDetectionChecker],
  ['failover', createFailoverChecker],
  ['service', createServiceChecker],
  ['accuracy', createAccuracyChecker],
  ['lost-writes', createRegisterChecker],
  ['stale-reads', createRegisterChecker],
];

it('states for how long a property was checked', () => {
  expect(checkProperty(createDetectionChecker, 'detection')[0]?.reason).toMatchInlineSnapshot(
    `"1 of 1 observation missed the detection bound of 1 s; checked for 11.8 s of 12 s; the rest is outside the fault model (documented: clocks; exempt: all members from 1.0 s to 1.2 s)"`,
  );
});

it.each(['lost-writes', 'stale-reads'])('cites an interval that contains the excused violation of %s', (property) => {
  const results = checkProperty(createRegisterChecker, property, { blip: [1000, 3000] });
  expect(results.at(-1)).toMatchObject({ violations: 1, beyondClaims: expect.stringContaining('1.0 s to 4.0 s') });
});

describe.each(CHECKERS)('an interval outside the fault model of %s', (property, create) => {
  it('does not exempt a violation long after it', () => {
    const [result, ...others] = checkProperty(create, property);
    expect(result).toMatchObject({ verdict: 'invalid', violations: 1 });
    // Data stays exempt for the recovery bound of 1 s.
    const checkedS = create === createRegisterChecker ? 10.8 : 11.8;
    expect(result?.judgedShare).toBeCloseTo(checkedS / 12);
    expect(result?.reason).toMatch(new RegExp(`${checkedS} s.* 12 s.*documented: clocks`));
    expect(others).toEqual([]);
  });

  it('exempts a violation during it', () => {
    const results = checkProperty(create, property, { blip: [3300, 9900] });
    expect(results.map(({ verdict }) => verdict)).not.toContain('invalid');
    // Clock skew exempts accuracy regardless of the claim.
    if (property === 'accuracy') return;
    expect(results.at(-1)).toMatchObject({
      verdict: 'not-applicable',
      violations: 1,
      beyondClaims: expect.stringContaining('documented: clocks'),
    });
  });

  it('makes the property not applicable, rather than valid, if it covers the whole run', () => {
    const results = checkProperty(create, property, { blip: [0, 12_000] });
    expect(results.map(({ verdict }) => verdict)).toEqual(['not-applicable']);
  });

  it('exempts the rest of the run if the claim has staysBeyond', () => {
    const results = checkProperty(create, property, { extra: { staysBeyond: true } });
    expect(results.map(({ verdict }) => verdict)).not.toContain('invalid');
    expect(results.at(-1)).toMatchObject({ verdict: 'not-applicable', violations: 1 });
  });
});

const PARTITION: PlannedFault = {
  id: 'p',
  type: 'partition',
  shape: 'isolate',
  cuts: [
    { from: ['n3'], to: ['n1', 'n2'] },
    { from: ['n1', 'n2'], to: ['n3'] },
  ],
  atMs: 2000,
  untilMs: 8000,
};

/**
 * Checks a run with a lost write and a stale read while n3 is partitioned. `role` is the role that n1 reports taking
 * meanwhile.
 */
function checkPartitioned(system: typeof consul | typeof redis, property: string, role: string | undefined) {
  const { claims, settings } = system;
  const history = new TestHistory({
    channels: [
      {
        name: 'product',
        role: 'membership',
        claims: claims as readonly Claim<unknown>[],
        bounds: BOUNDS,
        settings: settingsOf<Record<string, Data>>(settings as never, 'quick'),
      },
    ],
    conditions: { effects: [effectOf(PARTITION)] },
    faults: [PARTITION],
  });
  const observe = (time: number, member: string, ...roles: string[]) =>
    history.observe(time, member, 'product', { kind: 'roles', roles });
  observe(0, 'n1');
  observe(0, 'n3', 'leader', 'master');
  history.observe(0, 'n1', 'product', { kind: 'owner', part: 'all', owner: 'n3' });
  history.fault(2000, 'p', 'partition', 'start');
  for (const [time, value] of [
    [2500, 'old'],
    [3000, 'new'],
  ] as const) {
    const op = history.invoke(time, 'n3', 'register', 'product', 'write', { key: 'k', value });
    history.complete(time + 10, op, 'ok');
  }
  if (role !== undefined)
    observe(3500, 'n1', role).observe(3500, 'n1', 'product', { kind: 'owner', part: 'all', owner: 'n1' });
  history.complete(4010, history.invoke(4000, 'n2', 'register', 'product', 'read', { key: 'k' }), 'ok', {
    value: 'old',
  });
  history.fault(8000, 'p', 'partition', 'end').phase(10_000, 'heal').phase(11_000, 'final');
  history.view(11_100, 'n1', 9, 'product', 'same', { alive: [], suspect: [], values: { k: 'old' } }).end(12_000);
  return history.property(createRegisterChecker, property).verdict;
}

describe('a documented exemption applies only if its condition actually occurred', () => {
  it.each([
    ['an old leader may answer reads', consul, 'stale-reads', 'leader'],
    ['a failover may lose writes', redis, 'lost-writes', 'master'],
  ] as const)('%s', (_, system, property, role) => {
    expect(checkPartitioned(system, property, role)).toBe('not-applicable');
    expect(checkPartitioned(system, property, undefined)).toBe('invalid');
  });

  it('losing two of three masters is exempt, unless the killed members reported being replicas', () => {
    const members = ['n1', 'n2', 'n3', 'n4', 'n5', 'n6'];
    const kill: PlannedFault = { ...KILL, targets: ['n2', 'n3'], atMs: 2000, untilMs: 9000 };
    const verdictWithRole = (role: string) => {
      const history = new TestHistory({
        members,
        channels: [
          {
            name: 'product',
            role: 'membership',
            claims: redis.claims as readonly Claim<unknown>[],
            bounds: BOUNDS,
            settings: { nodeTimeoutMs: 5000, replicas: 1, spareMasters: 0 },
          },
        ],
        conditions: { kinds: ['kill'], away: [[1, 2]] },
        faults: [kill],
      });
      const observers = members.filter((name) => !kill.targets.includes(name));
      const observe = (time: number, status: 'alive' | 'dead'): void => {
        for (const observer of observers)
          for (const subject of kill.targets)
            history.observe(time, observer, 'product', {
              kind: 'status',
              subject,
              subjectLife: 1,
              status,
              incarnation: 0,
            });
      };
      observe(0, 'alive');
      for (const name of kill.targets) history.observe(0, name, 'product', { kind: 'roles', roles: [role] });
      history.fault(2000, 'k', 'kill', 'start');
      for (const name of kill.targets) history.member(name, 2000, 'crash');
      observe(2500, 'dead');
      for (const name of kill.targets) history.up(name, 9000, 1, 2);
      history.fault(9000, 'k', 'kill', 'end').phase(10_000, 'heal').phase(11_000, 'final').end(12_000);
      return history.property(createDetectionChecker, 'detection').verdict;
    };
    expect([verdictWithRole('master'), verdictWithRole('replica')]).toEqual(['not-applicable', 'valid']);
  });
});

describe('the window of a fault', () => {
  const DELAY: PlannedFault = {
    id: 'd',
    type: 'delay',
    links: 'all',
    delayMs: 50,
    jitterMs: 0,
    atMs: 1000,
    untilMs: 2000,
  };
  const under = (fault: PlannedFault) => new Run({ channels: [], faults: [fault] });
  const killed = (...targets: string[]) => under(killOf(targets, 1000, 2000)).member('n1', 1000, 'crash');

  it.each<readonly [string, number, () => Run]>([
    ['a delay', 2250, () => under(DELAY)],
    ['a delay that has not begun', 2250, () => new Run({ channels: [] }, { faults: [DELAY] })],
    [
      'a pause of a member that restarts later',
      2200,
      () =>
        under(pause('n1', 1000, 2000))
          .member('n1', 3000, 'crash')
          .up('n1', 4000),
    ],
    ['a permanent kill', Infinity, () => under(killOf(['n1'], 1000, 2000, 'never'))],
    ['a kill without a restart', Infinity, () => killed('n1')],
    ['a kill with an early restart', 2200, () => killed('n1').up('n1', 1500)],
    ['a kill with a slow restart, and a target that survived', 3200, () => killed('n1', 'n2').up('n1', 3000)],
    [
      'a kill of a process that has just started',
      3200,
      () => killed('n1').up('n1', 1000).member('n1', 1100, 'crash').up('n1', 3000),
    ],
  ])('with a margin of 200 ms, %s from 1 to 2 s lasts until %d ms', (_, until, build) => {
    expect(activeWindows({ ...build().replay(), cluster: 'docker' })).toMatchObject([{ from: 800, until }]);
  });
});

describe('exempt intervals', () => {
  /** Returns the intervals in which `isOutside` holds. It is taken to hold for the whole plan. */
  function intervalsOf(run: Run, property: string, isOutside: (under: Conditions) => boolean | undefined) {
    const context = run.finish().replay();
    const beyond = (_: unknown, under: Conditions) =>
      under.absences === undefined || isOutside(under) ? 'outside' : undefined;
    return context.channels
      .flatMap((channel) => exemptIntervals(context, channel, claim(property, { beyond })))
      .map(({ fromMs, untilMs }) => [fromMs, untilMs]);
  }
  const cluster = (faults: readonly PlannedFault[], role = 'membership') =>
    new Run({ channels: [{ name: 'p', role, bounds: { convergenceMs: 500, failoverMs: 1000 } }], faults });
  const FAULTS = [pause('n1', 3000, 4000), loss(1000, 2000)];
  const isPaused = ({ kinds }: Conditions) => kinds.includes('pause');

  it.each([
    ['detection', 'map', 4000],
    ['lost-writes', 'membership', 4000],
    ['lost-writes', 'map', undefined],
    ['convergence', 'membership', undefined],
  ])('of %s in a %s protocol end at %s', (property, role, untilMs) => {
    expect(intervalsOf(cluster(FAULTS, role), property, isPaused)).toEqual([[3000, untilMs]]);
  });

  it('begin once faults have added up, for a property of the state', () => {
    const hasBoth = ({ kinds }: Conditions) => kinds.length === 2;
    expect(intervalsOf(cluster(FAULTS), 'convergence', hasBoth)).toEqual([[3000, undefined]]);
    expect(intervalsOf(cluster(FAULTS), 'detection', hasBoth)).toEqual([]);
  });

  it('begin with the first fault if no single interval is outside the fault model', () => {
    expect(intervalsOf(cluster(FAULTS), 'convergence', () => false)).toEqual([[1000, undefined]]);
  });

  it('can depend on whether an earlier fault has ended', () => {
    expect(intervalsOf(cluster(FAULTS), 'detection', ({ isLater }) => isLater)).toEqual([
      [2000, 3000],
      [3000, 4000],
      [4000, Infinity],
    ]);
  });

  it.each([
    [5000, [[3000, 4000]]],
    [5001, []],
    [3000, [[3000, 4000]]],
    [2999, []],
  ])('count a role taken at %i ms during a fault, or within the recovery bound after it: %j', (atMs, expected) => {
    const run = cluster(FAULTS).observe(0, 'n2', 'p', { kind: 'roles', roles: [] });
    run.observe(atMs, 'n2', 'p', { kind: 'roles', roles: ['leader'] });
    expect(intervalsOf(run, 'detection', (under) => isPaused(under) && under.newRoles?.includes('leader'))).toEqual(
      expected,
    );
  });

  it('see the role that a member had when it went down', () => {
    const run = cluster(FAULTS).observe(0, 'n1', 'p', { kind: 'roles', roles: ['follower'] });
    run.observe(2500, 'n1', 'p', { kind: 'roles', roles: ['leader'] });
    expect(intervalsOf(run, 'detection', ({ absences }) => absences?.[0]?.role === 'leader')).toEqual([[3000, 4000]]);
  });
});

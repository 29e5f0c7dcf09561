import { describe, expect, it } from 'vitest';
import type { TestOptions } from '../../../domain/facts/history.testkit.ts';
import { claim, MEMBERS, type TestChannel, TestHistory } from '../../../domain/facts/history.testkit.ts';
import type { Exemption, Observation } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { outcomeOf, Scenario } from '../common/scenario.testkit.ts';
import { createConvergenceChecker } from '../convergence/convergence.ts';
import { createGhostsChecker } from './ghosts.ts';

type Entry = Omit<Extract<Observation, { kind: 'entry' }>, 'kind'>;

const CHANNEL: TestChannel = {
  name: 'sys',
  role: 'membership',
  isSystem: true,
  converges: true,
  claims: [claim('ghosts'), claim('convergence')],
  bounds: { convergenceMs: 2000 },
  retentionMs: () => 3000,
};
const SURVIVORS = ['n1', 'n2'];
const addressOf = (name: string): string => `10.0.0.${name.slice(1)}`;

class Cluster extends TestHistory {
  /** All members list each other, under the ids `n1-a`, ... */
  constructor(channel: Partial<TestChannel> = {}) {
    const forget = { id: 'f', type: 'operator' as const, step: 'forget', targets: ['n3'], atMs: 5000, untilMs: 6000 };
    super({ channels: [{ ...CHANNEL, ...channel }], faults: [forget] });
    for (const subject of MEMBERS) {
      const entry = { id: `${subject}-a`, subject, status: 'alive', address: addressOf(subject) } as const;
      for (const name of MEMBERS) this.list(1, [name], name === subject ? { ...entry, host: entry.address } : entry);
    }
  }

  list(atMs: number, observers: readonly string[], entry: Entry): this {
    for (const name of observers) this.observe(atMs, name, 'sys', { kind: 'entry', ...entry });
    return this;
  }

  markN3(atMs: number, status: Entry['status'], observers = SURVIVORS): this {
    return this.list(atMs, observers, { id: 'n3-a', subject: 'n3', status });
  }

  crashN3(): this {
    return this.member('n3', 2000, 'crash').markN3(3000, 'dead');
  }

  /** Heals at 10 s, and reads equal views at `atMs`. */
  finish(atMs: number, alive: readonly string[] = SURVIVORS): this {
    this.phase(10_000, 'heal').phase(atMs, 'final');
    for (const name of alive) this.view(atMs, name, 1, 'sys', 'same', { alive, suspect: [] });
    return this.end(atMs + 1);
  }

  get ghosts() {
    return this.check(createGhostsChecker)[0];
  }
}

describe('ghosts', () => {
  it('has no result if nobody departed', () => {
    expect(new Cluster().finish(11_000, MEMBERS).ghosts).toBeUndefined();
  });

  it('holds if a departed member is gone from all views', () => {
    const history = new Cluster().crashN3().markN3(6000, 'removed').finish(11_000);
    expect(history.ghosts).toMatchObject({ verdict: 'valid', judged: 2 });
  });

  it('does not hold without a final view of each member', () => {
    const history = new Cluster().crashN3().markN3(6000, 'removed').finish(11_000, ['n1']);
    expect(history.ghosts?.verdict).toBe('not-applicable');
  });

  it.each([
    [14_900, 'not-applicable'],
    [15_100, 'invalid'],
  ])('with an entry that came back, a run that ends at %d ms is %s', (atMs, verdict) => {
    const history = new Cluster().crashN3().markN3(6000, 'removed').markN3(7000, 'left', ['n2']).finish(atMs);
    expect(history.ghosts).toMatchObject({ verdict, details: { remaining: 1 } });
  });

  it('finds an old incarnation, also in the view of the member itself, and an entry that matches no member', () => {
    const history = new Cluster().member('n3', 2000, 'crash').up('n3', 3000, 2);
    history.list(3000, MEMBERS, { id: 'n3-b', subject: 'n3', status: 'alive' }).markN3(3500, 'alive', ['n3']);
    const { ghosts } = history.list(4000, ['n1'], { id: 'stranger', status: 'dead' }).finish(20_000, MEMBERS);
    expect(ghosts).toMatchObject({ verdict: 'invalid', violations: 4 });
    expect(ghosts?.reason).toMatch(/old n3.*stranger/);
    expect(ghosts?.forms).toMatchObject([
      { form: 'old-address', count: 3 },
      { form: 'unknown-member', count: 1 },
    ]);
  });

  it('names the setting that shortens a retention which is too long to wait for', () => {
    const settings = { probeMs: 100, keepMs: 86_400_000 };
    const retentionMs = (_: unknown, given: unknown = settings) => (given as typeof settings).keepMs;
    const { ghosts } = new Cluster({ settings, retentionMs }).crashN3().finish(20_000);
    expect(ghosts).toMatchObject({ verdict: 'not-applicable', isOpen: true, details: { remaining: 2 } });
    expect(ghosts?.reason).toContain('sys.keepMs');
  });

  it('counts the entries of a system that declares no retention', () => {
    const { ghosts } = new Cluster({ claims: [], retentionMs: undefined }).crashN3().finish(20_000);
    expect(ghosts).toMatchObject({ verdict: 'not-applicable', isOpen: true, details: { remaining: 2 } });
  });

  it.each([
    [undefined, 'invalid'],
    ['no such node', 'not-applicable'],
  ])('after an operator step with the refusal %s, a remaining entry is %s', (refused, verdict) => {
    const history = new Cluster({ retentionMs: ({ step }) => (step === 'forget' ? 0 : Infinity) }).crashN3();
    history.observe(5000, 'n1', 'sys', { kind: 'operator', fault: 'f', subject: 'n3', refused });
    expect(history.finish(20_000).ghosts?.verdict).toBe(verdict);
  });
});

describe('addresses in convergence', () => {
  const OLD = addressOf('n3');
  it.each([
    ['the new address', { host: '10.0.1.3', address: '10.0.1.3' }, '10.0.1.3', 'valid'],
    ['the old address', { host: '10.0.1.3', address: '10.0.1.3' }, OLD, 'invalid'],
    ['an old address that the member still advertises', { host: '10.0.1.3', address: OLD }, OLD, 'invalid'],
    ['its own address, while it advertises another', { host: OLD, address: '192.0.2.1' }, OLD, 'invalid'],
    ['an advertised address behind NAT', { host: '10.0.1.3', address: '192.0.2.1' }, '192.0.2.1', 'valid'],
    ['a NAT address, if the advertised one is unknown', { host: '10.0.1.3' }, '192.0.2.1', 'valid'],
    ['loopback', { host: '10.0.1.3' }, '127.0.0.1', 'invalid'],
  ])('a restarted member that is listed at %s', (_, own, address, verdict) => {
    const entry = { id: 'n3-a', subject: 'n3', status: 'alive' } as const;
    const history = new Cluster().fault(2000, 'r', 'replace', 'start').member('n3', 2000, 'crash');
    history.fault(3000, 'r', 'replace', 'end').up('n3', 3000, 1, 2);
    history.list(3000, ['n3'], { ...entry, ...own }).list(4000, SURVIVORS, { ...entry, address });
    const result = history.finish(20_000, MEMBERS).property(createConvergenceChecker, 'convergence');
    expect(result.verdict).toBe(verdict);
    if (verdict === 'invalid') expect(result.reason).toContain(`n1 lists n3 at ${address}`);
  });
});

describe('forms of convergence', () => {
  it.each([
    [['missing-bystander'], { n1: ['n1'], n2: SURVIVORS }],
    [['departed-member'], { n1: SURVIVORS, n2: MEMBERS }],
    [['missing-bystander', 'departed-member'], { n1: ['n1'], n2: MEMBERS }],
    [['missing-bystander', 'departed-member'], { n1: ['n1', 'n3'], n2: ['n1', 'n3'] }],
  ])('finds %s in the views %j, and a wrong address beside them', (forms, views) => {
    const history = new Cluster().crashN3();
    history.list(4000, ['n2'], { id: 'n1-a', subject: 'n1', status: 'alive', address: '192.0.2.1' });
    history.phase(10_000, 'heal').phase(20_000, 'final');
    for (const [name, alive] of Object.entries(views))
      history.view(20_000, name, 1, 'sys', alive.join(), { alive, suspect: [] });
    const result = history.end(20_001).property(createConvergenceChecker, 'convergence');
    expect(result.forms?.map(({ form }) => form)).toEqual([...forms, 'wrong-address']);
    expect(result.missing).toBeUndefined();
  });
});

describe('the result of ghosts', () => {
  it('states how many entries remain, and for how long', () => {
    const line = { type: 'observe', time: 3e9, kind: 'entry', id: 'n3-a', subject: 'n3', status: 'dead' };
    expect(new Cluster().crashN3().finish(17_000).ghosts).toMatchObject({
      reason: '2 entries (n3) remain in 2 of 2 views 7 s after the last fault; bound: 5 s',
      isLate: true,
      witness: {
        summary: 'At 17.000 s n1 still listed n3-a (n3) as dead, since 3.000 s.',
        lines: SURVIVORS.map((member) => ({ ...line, member })),
      },
    });
  });

  it('is open until the bound has expired', () => {
    expect(new Cluster().crashN3().markN3(6000, 'removed', ['n1']).finish(15_000).ghosts).toMatchObject({
      isOpen: true,
      reason: '1 entry (n3) remains in 1 of 2 views; the run ended 5 s after the last fault; bound: 5 s',
    });
  });

  it('does not count the entries of a member without a final view', () => {
    expect(new Cluster().crashN3().finish(17_000, ['n2']).ghosts).toMatchObject({
      violations: 1,
      missing: 'no final view from n1',
    });
  });

  it('counts each departed member in each view', () => {
    const history = new Cluster().list(500, ['n1'], { id: 'stranger', status: 'dead' });
    history.list(600, ['n1'], { id: 'stranger', status: 'removed' }).list(600, ['n2'], { id: 'other', status: 'dead' });
    expect(history.list(700, ['n2'], { id: 'other', status: 'removed' }).finish(17_000, MEMBERS).ghosts).toMatchObject({
      judged: 6,
      reason: '2 departed members or old incarnations gone from all 3 views',
      details: { departed: 2, remaining: 0 },
    });
  });

  it('is not applicable in an interrupted run, or if all members are down', () => {
    const allDown = new Cluster().crashN3().member('n1', 4000, 'crash').member('n2', 4000, 'crash').finish(17_000, []);
    expect([new Cluster().crashN3().end(17_000, 'interrupted').ghosts, allDown.ghosts]).toMatchObject([
      { verdict: 'not-applicable', reason: 'the run was interrupted' },
      { verdict: 'not-applicable', reason: 'no correct member was up at the end' },
    ]);
  });

  it('is absent without a claim, unless entries remain in a real system', () => {
    expect(new Cluster({ claims: [], isSystem: false }).crashN3().finish(17_000).ghosts).toBeUndefined();
    expect(new Cluster({ claims: [] }).crashN3().markN3(6000, 'removed').finish(17_000).ghosts).toBeUndefined();
  });

  it.each<readonly [Omit<Exemption, 'why'>, string, number]>([
    [{ members: ['n1'], fromMs: 1000 }, 'invalid', 1],
    [{ members: ['n3'], fromMs: 1000 }, 'valid', 0],
    [{ members: ['n3'], fromMs: 1000, untilMs: 11_999 }, 'invalid', 2],
    [{ members: ['n3'], fromMs: 1000, untilMs: 12_000 }, 'not-applicable', 0],
  ])('with the exemption %j is %s', (scope, verdict, violations) => {
    const claims = [claim('ghosts', { exemptions: () => [{ why: 'documented', ...scope }] })];
    const judged = scope.members?.[0] === 'n1' ? 1 : 2;
    expect(new Cluster({ claims }).crashN3().finish(17_000).ghosts).toMatchObject({ verdict, violations, judged });
  });

  const settings = { retries: 1, nameMs: 'none', probeMs: 100, keepMs: 7_200_000 };
  /** Each setting but `probeMs` shortens the retention to `shortenedMs` when it is 0. */
  const retention =
    (shortenedMs: number) =>
    (_: unknown, given: unknown = settings) => {
      const { retries, nameMs, keepMs } = given as Record<string, unknown>;
      return [retries, nameMs, keepMs].includes(0) ? shortenedMs : settings.keepMs;
    };

  it.each<readonly [string, Partial<TestChannel>]>([
    ['the adapter has no retentionMs: declare it, or use --strict', { retentionMs: undefined }],
    ['sys does not remove them by itself: use --strict to fail on them', { retentionMs: () => Infinity }],
    ['sys keeps dead members for 1 h: set an SLO on ghost_entries', { retentionMs: () => 3_600_000, isSystem: false }],
    ['sys keeps dead members for 1,800 s: use --strict', { retentionMs: () => 1_800_000 }],
    [
      'sys keeps dead members for 2 h: --set sys.keepMs=10000, or use --strict',
      { settings, retentionMs: retention(600_000) },
    ],
    ['sys keeps dead members for 2 h: use --strict', { settings, retentionMs: retention(600_001) }],
  ])('explains that %s', (why, channel) => {
    expect(new Cluster(channel).crashN3().finish(17_000).ghosts?.reason).toBe(
      `2 entries (n3) remain in 2 of 2 views; ${why}`,
    );
  });

  it.each(SURVIVORS)('explains the longest retention, here in the view of %s', (observer) => {
    const history = new Cluster({ retentionMs: ({ status }) => (status === 'left' ? 9000 : 6000) }).crashN3();
    expect(history.markN3(4000, 'left', [observer]).finish(17_000).ghosts?.reason).toMatch(/; bound: 11 s$/);
  });
});

/** Each member lists all, under their names, and n1 and n2 have a final view. */
function listing(options: Partial<TestOptions> = {}): Scenario {
  const run = new Scenario({ channels: [CHANNEL], ...options });
  for (const member of MEMBERS)
    for (const id of MEMBERS) run.observe(1, member, 'sys', { kind: 'entry', id, subject: id, status: 'alive' });
  for (const member of SURVIVORS) run.view(20_001, member, 1, 'sys', 'same');
  return run;
}

describe('forms of ghosts', () => {
  const window = { targets: ['n3'], atMs: 2000, untilMs: 3000 };
  const remove = (id: string, target = 'n3'): PlannedFault => ({
    ...window,
    id,
    type: 'remove',
    targets: [target],
    graceMs: 100,
  });
  const restart: PlannedFault = {
    ...window,
    id: 'rollout-1',
    origin: 'rollout',
    type: 'restart',
    restart: 'with-state',
    graceMs: 100,
  };
  const forget: PlannedFault = { ...window, id: 'f', type: 'operator', step: 'forget' };
  const crashed = (...faults: PlannedFault[]) => listing({ faults }).member('n3', 2000, 'crash');
  const left = () => listing().member('n3', 2000, 'leave').member('n3', 2500, 'stop');

  it.each<readonly [string, string, string, () => Scenario]>([
    ['crashed', 'crashed-member', '', crashed],
    ['left unseen', 'removed-member', '', left],
    [
      'was seen to leave',
      'removed-member',
      ', although it had left the cluster',
      () => left().mark(2200, 'n2', 'n3', 'left'),
    ],
    [
      'has a new name after a rollout',
      'old-address',
      '',
      () => crashed(remove('remove-1', 'n2'), { ...remove('rollout-1'), origin: 'rollout' }),
    ],
    [
      'crashed beside a rollout',
      'crashed-member',
      '',
      () => crashed({ ...remove('rollout-1', 'n2'), origin: 'rollout' }),
    ],
    ['did not return from a rollout', 'crashed-member', '', () => crashed(restart)],
    ['crashed during its removal', 'crashed-member', '', () => crashed(remove('remove-1'))],
    [
      'was evicted',
      'evicted-member',
      ', although the operator step forget was applied to it',
      () => crashed(forget).observe(2500, 'n1', 'sys', { kind: 'operator', fault: 'f', subject: 'n3' }),
    ],
  ])('a member that %s is a %s', (_, form, remark, build) => {
    const [result] = build().finish().check(createGhostsChecker);
    expect([outcomeOf(result), result?.witness?.summary]).toEqual([
      form,
      `At 20.000 s n1 still listed n3 as alive, since 0.001 s${remark}.`,
    ]);
  });
});

describe('the amount of ghosts', () => {
  const amountsOf = (run: Scenario) => run.finish().amounts(createGhostsChecker);

  it('is out of the departed members in all views', () => {
    const run = listing().member('n3', 2000, 'crash');
    for (const id of ['x', 'y']) run.observe(10, 'n3', 'sys', { kind: 'entry', id, status: 'dead' });
    expect(amountsOf(run)).toEqual([['remaining_ghosts', 2, 6]]);
  });

  it('is due without departures, but not without entries or final reads', () => {
    expect(amountsOf(listing())).toEqual([['remaining_ghosts', 0, 1]]);
    expect(amountsOf(new Scenario({ channels: [CHANNEL] }))).toEqual([]);
    expect(listing().amounts(createGhostsChecker)).toEqual([]);
  });
});

it.each<readonly [string, string[], Partial<TestChannel>, livesLost: string[]]>([
  ['a real system', ['the history has no view entries'], {}, ['n3']],
  ['a real system without a retention time', ['the history has no view entries'], { retentionMs: undefined }, ['n3']],
  ['a protocol', ['the history has no view entries'], { isSystem: false }, ['n3']],
  [
    'a protocol without a retention time',
    ['the protocol declares no retentionMs'],
    { isSystem: false, retentionMs: undefined },
    ['n3'],
  ],
  ['a system that loses no member', [], {}, []],
  ['a system without a claim', [], { claims: [] }, ['n3']],
])('without entries, the reasons for %s are %j', (_, reasons, channel, livesLost) => {
  const run = new Scenario({ channels: [{ ...CHANNEL, ...channel }], conditions: { livesLost } });
  expect(
    run
      .finish()
      .check(createGhostsChecker)
      .map(({ reason }) => reason),
  ).toEqual(reasons);
});

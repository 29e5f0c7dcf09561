import { describe, expect, it } from 'vitest';
import { claim, MEMBERS, type TestChannel, TestHistory } from '../../harness/facts/history.testkit.ts';
import type { Observation } from '../../impl/protocol.ts';
import { createConvergenceChecker } from './convergence.ts';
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

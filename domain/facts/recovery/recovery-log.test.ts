import { describe, expect, it } from 'vitest';
import type { Claim, MemberStatus } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import type { ComparisonLine, StepLine } from '../../model/history.ts';
import type { Plan } from '../../model/plan.ts';
import { Facts } from '../facts.ts';
import { MEMBERS, TestHistory } from '../history.testkit.ts';
import { isTimed } from './parts.ts';
import { recoveriesOf } from './recoveries.ts';

const MS = 1e6;
const HEAL_MS = 2000;
const claim = (property: Claim['property']): Claim => ({ property, strength: 'guaranteed', statement: '', source: '' });
const partition = (id: string, atMs: number, untilMs: number): PlannedFault => ({
  ...{ id, atMs, untilMs, type: 'partition', shape: 'chosen' },
  cuts: [{ from: ['n1'], to: ['n2'] }],
});
const NEXT = partition('q', 4000, 5000);
const LOSS: PlannedFault = { id: 'l', type: 'loss', links: 'all', probability: 0.1, atMs: 500, untilMs: 9000 };

/** A real system whose partition heals at 2 s. Its methods take times in ms since then. */
class Recovering extends TestHistory {
  constructor(faults: readonly PlannedFault[] = [], isReliable = true) {
    const claims = [claim('convergence'), ...(isReliable ? [claim('broadcast-safety')] : [])];
    const system = { isSystem: true, hasAdapterDeliveries: true, converges: true, bounds: { convergenceMs: 5000 } };
    super({
      channels: [{ name: 's', role: 'membership', claims, ...system }],
      faults: [partition('p', 1000, HEAL_MS), ...faults],
    });
    for (const { id, type, atMs, untilMs } of this.options.faults ?? [])
      this.fault(atMs, id, type, 'start').fault(untilMs, id, type, 'end');
    for (const observer of MEMBERS) for (const subject of MEMBERS) this.marks(observer, subject, { [-1999]: 'alive' });
    this.planned(0, 'n1', 'register', 's', 'write', {});
  }

  marks(observer: string, subject: string, statuses: Record<number, MemberStatus>): this {
    for (const [ms, status] of Object.entries(statuses))
      this.observe(HEAL_MS + Number(ms), observer, 's', {
        kind: 'status',
        subject,
        subjectLife: 0,
        status,
        incarnation: 0,
      });
    return this;
  }

  step(kind: StepLine['kind'], fromMs: number, untilMs: number, end: Partial<StepLine> = {}): this {
    const line = { type: 'step', step: `${fromMs}`, kind } as const;
    this.lines.push({ ...line, time: (HEAL_MS + fromMs) * MS, event: 'start' });
    this.lines.push({ ...line, time: (HEAL_MS + untilMs) * MS, event: 'end', ...end });
    return this;
  }

  /** Each takes 5 ms. */
  compare(ms: number, keys: ComparisonLine['keys'], differs: ComparisonLine['differs'] = [], more = {}): this {
    const since = (HEAL_MS + ms) * MS;
    this.lines.push({
      type: 'comparison',
      since,
      time: since + 5 * MS,
      asOf: HEAL_MS * MS,
      channel: 's',
      keys,
      differs,
      ...more,
    });
    return this;
  }

  request(f: string, ms: number, type: 'ok' | 'fail', members: readonly string[] = MEMBERS, tookMs = 2): this {
    for (const member of members) {
      const op = this.invoke(HEAL_MS + ms, member, 'register', 's', f, { key: 'k' });
      Object.assign(this.lines.at(-1) ?? {}, { isCheck: true });
      this.complete(HEAL_MS + ms + tookMs, op, type);
    }
    return this;
  }

  /** Before the fault, all members serve reads, and these serve writes. */
  warmUp(writers: readonly string[] = MEMBERS): this {
    const others = MEMBERS.filter((name) => !writers.includes(name));
    this.request('read', -1900, 'ok').request('write', -1900, 'ok', writers).request('write', -1900, 'fail', others);
    return this.step('check', -1950, -1800);
  }

  /** n1 accepts it, and n2 delivers it at once. */
  broadcast(ms: number, deliveredMs?: number): this {
    const sequence = this.invoke(HEAL_MS + ms, 'n1', 'broadcast', 's', 'broadcast', 'x');
    const delivery = { kind: 'deliver', origin: 'n1', originLife: 1, sequence, value: 'x' } as const;
    this.observe(HEAL_MS + ms, 'n1', 's', { kind: 'broadcast', operation: sequence, sequence });
    this.observe(HEAL_MS + ms + 1, 'n2', 's', delivery);
    return deliveredMs === undefined
      ? this
      : this.observe(HEAL_MS + deliveredMs, 'n3', 's', { ...delivery, withinMs: 20 });
  }

  recovery(fields: Partial<Plan> = { systemData: { isCompared: true } }) {
    const context = this.launched().phase(10_000, 'heal').end(12_000).context();
    const facts = new Facts({ ...context, plan: { ...context.plan, ...fields } });
    for (const line of this.lines.toSorted((a, b) => ('time' in a && 'time' in b ? a.time - b.time : 0)))
      facts.line(line);
    const recoveries = recoveriesOf(facts);
    const [[channel], clock] = [recoveries.channels, recoveries.clocks.find(({ fault }) => fault?.id === 'p')];
    if (channel === undefined || clock === undefined) throw new Error('no recovery');
    const { parts, time } = recoveries.convergenceOf(channel, clock);
    const inMs = Object.entries({ ...parts, whole: time }).map(([part, each]) => [
      part,
      isTimed(each) ? each.map((ns) => ns / MS - HEAL_MS) : each,
    ]);
    return { ...Object.fromEntries(inMs), missing: facts.recovery.deliveriesOf('s', clock.window)?.missing };
  }
}

describe('views', () => {
  const relapse = (fromMs: number, untilMs: number, faults?: PlannedFault[]) =>
    new Recovering(faults).marks('n1', 'n2', { [fromMs]: 'suspect', [untilMs]: 'alive' });

  it.each<[string, Recovering, number]>([
    ['counts', relapse(400, 3000), 3000],
    ['counts before a later check', relapse(2000, 2500).step('sleep', 0, 3000).step('check', 3000, 3100), 2500],
    ['counts after the check', relapse(900, 3000).step('check', 0, 800), 3000],
    ['counts if it had not reached the check', relapse(795, 3000).step('check', 0, 800), 3000],
    ['counts after the bound', relapse(5100, 5200), 5200],
    ['counts between the check and the next fault', relapse(900, 1500, [NEXT]).step('check', 0, 800), 1500],
    ['does not count after the check and the next fault', relapse(2100, 3000, [NEXT]).step('check', 0, 800), 0],
    ['does not count after the final read', relapse(9100, 9200).phase(11_000, 'final'), 0],
    ['does not count after the next fault', relapse(600, 3000, [partition('q', 2500, 4000)]), 0],
    ['counts briefly under a lasting fault', relapse(700, 1000, [LOSS]), 1000],
    ['does not count later under a lasting fault', relapse(800, 1000, [LOSS]), 0],
  ])('a relapse %s', (_, history, ms) => expect(history.recovery().views).toEqual([ms, ms]));

  it('have only bounds if the next fault begins during a relapse', () => {
    expect(relapse(900, 3500, [NEXT]).step('check', 0, 800).recovery().views).toEqual([2000, 3500]);
  });

  it('are censored if a relapse after the check never ends', () => {
    const history = new Recovering().marks('n1', 'n2', { 900: 'dead' }).step('check', 0, 800);
    expect(history.recovery().views).toEqual([10_000, Infinity]);
  });

  it('lie between two comparisons if no status explains their difference', () => {
    const history = new Recovering().compare(0, 'sample', ['views']).compare(400, 'sample', ['views']);
    expect(history.compare(440, 'sample').step('check', 0, 1200).recovery().views).toEqual([400, 445]);
  });

  it('are censored at the end of a check that gave up, although they recover later', () => {
    const history = relapse(-100, 7000).step('check', 0, 5500, { event: 'timeout' });
    expect(history.recovery()).toMatchObject({ views: [5500, Infinity], whole: [5500, Infinity] });
  });
});

describe('data', () => {
  const differing = () => new Recovering().warmUp().compare(0, 'sample', ['data']).compare(400, 'sample', ['data']);
  const checked = (history: Recovering) => history.step('check', 0, 4000).recovery().data;

  it.each<[string, Recovering, unknown]>([
    [
      'is equal with the sample that all keys confirm',
      differing().compare(440, 'sample').compare(450, 'all'),
      [400, 445],
    ],
    ['is not equal by a sample alone', differing().compare(440, 'sample'), [400, Infinity]],
    [
      'must stay equal',
      differing().compare(440, 'all').compare(700, 'sample', ['data']).compare(740, 'all'),
      [700, 745],
    ],
    [
      'counts only once it can be read',
      new Recovering()
        .warmUp()
        .request('read', 900, 'fail')
        .request('read', 1000, 'ok')
        .compare(0, 'all')
        .compare(1010, 'all'),
      [0, 1015],
    ],
    [
      'is not observed if no key was read',
      new Recovering().warmUp().compare(0, 'all', [], { isUnread: true }),
      'unobserved',
    ],
  ])('%s', (_, history, expected) => expect(checked(history)).toEqual(expected));

  it('leaves out what the load wrote during a sleep', () => {
    const later = { asOf: (HEAL_MS + 2000) * MS };
    const history = differing()
      .compare(440, 'all')
      .compare(2000, 'sample', ['data'], later)
      .compare(2040, 'all', [], later);
    expect(history.step('sleep', 0, 2000).step('check', 2000, 2100).recovery().data).toEqual([400, 445]);
  });

  it('is not observed if it is not compared, and has no upper bound if reads repair it', () => {
    const history = () => differing().compare(440, 'all').step('check', 0, 4000);
    expect(history().recovery({ systemData: { isCompared: false } }).data).toBe('unobserved');
    const repaired = history().observe(9000, 'n1', 's', { kind: 'read-repair', keys: 3 });
    expect(repaired.recovery()).toMatchObject({ data: [400, Infinity], whole: [400, Infinity] });
  });

  it('does not hide a late service that only the end of the check states', () => {
    const history = differing().compare(440, 'all');
    history.step('check', 0, 3000, { servedAt: (HEAL_MS + 2000) * MS });
    expect(history.recovery()).toMatchObject({ data: [400, 445], service: [2000, 2000] });
  });
});

describe('broadcasts', () => {
  const checked = (history: Recovering) => history.step('check', 0, 4000).recovery({});

  it.each<[string, Recovering, unknown]>([
    ['end with the last delivery', new Recovering().broadcast(-500, 3000).broadcast(-400, 50), [2980, 3000]],
    ['leave out those after the heal', new Recovering().broadcast(-500, 50).broadcast(10, 3000), [30, 50]],
    ['are censored at the end of the check', new Recovering().broadcast(-500, 4500), [4000, Infinity]],
    [
      'excuse a member that lost its state',
      new Recovering().broadcast(-500).member('n3', 1600, 'crash').up('n3', 1900, 2),
      [0, 0],
    ],
    ['have no time if there were none', new Recovering(), undefined],
  ])('%s', (_, history, expected) => expect(checked(history).broadcasts).toEqual(expected));

  it('are only counted if they are best-effort', () => {
    const history = new Recovering([], false).broadcast(-600, 3000).broadcast(-500, 4500).broadcast(-400);
    expect(checked(history)).toMatchObject({ broadcasts: undefined, missing: 2, whole: [0, 0] });
  });
});

describe('the service', () => {
  const reading = (writers?: readonly string[]) => new Recovering().warmUp(writers).request('read', 0, 'ok');
  const serving = () => reading().request('write', 0, 'ok');
  const checked = (history: Recovering) => history.step('check', 0, 4000).recovery({}).service;

  it.each([50, 400, 3000])('that is back after %d ms lies between the last failure and the next response', (ms) => {
    const history = reading()
      .request('write', ms - 30, 'fail')
      .request('write', ms + 10, 'ok');
    expect(checked(history)).toEqual([ms - 30, ms + 12]);
  });

  it.each<[string, Recovering, unknown]>([
    ['counts a request that is held', reading().request('write', 0, 'ok', MEMBERS, 3002), [3000, 3002]],
    [
      'needs every member that served before',
      reading().request('write', 0, 'ok', ['n1', 'n2']).request('write', 0, 'fail', ['n3']),
      [0, Infinity],
    ],
    [
      'needs only one leader',
      reading(['n1']).request('write', 0, 'fail').request('write', 400, 'ok', ['n2']),
      [0, 402],
    ],
    ['ignores a single later failure', serving().request('read', 700, 'fail').request('read', 740, 'ok'), [0, 2]],
    [
      'counts a later outage',
      serving().request('read', 700, 'fail').request('read', 2960, 'fail').request('read', 3000, 'ok'),
      [2960, 3002],
    ],
    [
      'waits for a member that reports being out of service',
      serving()
        .observe(1500, 'n2', 's', { kind: 'serves', serves: false, answers: 1 })
        .observe(2400, 'n2', 's', { kind: 'serves', serves: true, answers: 1 }),
      [400, 400],
    ],
    ['is not observed if a kind of request was not sent', reading(), 'unobserved'],
    ['is not observed without requests', new Recovering(), 'unobserved'],
  ])('%s', (_, history, expected) => expect(checked(history)).toEqual(expected));
});

import { describe, expect, it } from 'vitest';
import type { MemberStatus, Observation } from '../../impl/protocol.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import type { HistoryLine } from '../model/history.ts';
import type { Plan } from '../model/plan.ts';
import { MAY_DIFFER } from '../model/systems/omitted-keys.ts';
import { Facts } from './facts.ts';
import { type TestChannel, TestHistory, type TestOptions } from './history.testkit.ts';
import type { MetricSink } from './metrics/sink.ts';

const MS = 1e6;
const SWIM: TestChannel = { name: 'swim', role: 'membership' };
const KV: TestChannel = { name: 'kv', role: 'map' };
const GOSSIP: TestChannel = { name: 'gossip', role: 'dissemination' };
const BRACHA: TestChannel = { name: 'bracha', role: 'reliable-broadcast' };
const BYZANTINE: PlannedFault = {
  id: 'b',
  type: 'byzantine',
  channel: 'gossip',
  behaviour: 'silent',
  targets: ['n3'],
  atMs: 0,
  untilMs: 900,
};
const DELIVERY = { kind: 'deliver', origin: 'n1', originLife: 1, sequence: 3, value: 'x' } as const;

class FactsFixture extends TestHistory {
  /** The arguments of each call of the sink. */
  readonly samples: unknown[][] = [];

  constructor(options: Partial<TestOptions> = {}) {
    super({ channels: [SWIM, KV, GOSSIP, BRACHA], ...options });
  }

  get sink(): MetricSink {
    const add = (...sample: unknown[]): void => void this.samples.push(sample);
    return { record: add, recordBetween: add, set: add, notDue: add };
  }

  marks(atMs: number, member: string, subject: string, status: MemberStatus = 'alive'): this {
    return this.observe(atMs, member, 'swim', { kind: 'status', subject, subjectLife: 1, status, incarnation: 0 });
  }

  /** n1 accepts the broadcast of `DELIVERY` 10 ms later. */
  broadcast(atMs: number): this {
    const operation = this.invoke(atMs, 'n1', 'broadcast', 'gossip', 'broadcast', 'x');
    return this.observe(atMs + 10, 'n1', 'gossip', { kind: 'broadcast', operation, sequence: 3 });
  }

  traffic(member: string, sinceMs: number, atMs: number, bytes: number): this {
    const counts = { sent: { 'gossip.push': [1, bytes] as const }, received: {}, dropped: {} };
    return this.add({
      type: 'traffic',
      member,
      life: 1,
      since: sinceMs * MS,
      time: atMs * MS,
      wallAheadMs: 0,
      monotonicMs: atMs - sinceMs,
      ...counts,
    });
  }

  facts(fields: Partial<Plan> = {}, sink?: MetricSink): Facts {
    const { channels, conditions } = this.context();
    const facts = new Facts({ plan: { ...this.plan, ...fields }, channels, conditions, sink });
    for (const line of this.lines) facts.line(line);
    return facts;
  }
}

describe('the logs of a protocol', () => {
  it('depend on its role', () => {
    const others: TestChannel[] = [
      { name: 'serf', role: 'membership', hasAdapterDeliveries: true },
      { name: 'sum', role: 'aggregation' },
    ];
    const test = new FactsFixture({ channels: [SWIM, KV, GOSSIP, BRACHA, ...others] });
    const facts = test.facts();
    const all = ['swim', 'kv', 'gossip', 'bracha', 'serf', 'sum'];
    expect([...facts.polls.keys()]).toEqual(all);
    expect([...facts.roleChanges.keys()]).toEqual(all);
    expect([...facts.views.keys()]).toEqual(['swim', 'serf']);
    expect([...facts.entries.keys()]).toEqual(['swim', 'serf']);
    expect([...facts.broadcasts.keys()]).toEqual(['kv', 'gossip', 'bracha', 'serf']);
    expect([...facts.writes.keys()]).toEqual(['kv']);
    expect([facts.readBacks.size, facts.bandwidth]).toEqual([0, undefined]);
    expect([...test.facts({ systemData: { isCompared: true, readsPerSecond: 10 } }).readBacks.keys()]).toEqual(all);
  });

  it('track propagation if the run is measured, waits for broadcasts, or has deliveries from an adapter', () => {
    const test = new FactsFixture({ channels: [GOSSIP] }).broadcast(100);
    const adapter = new FactsFixture({ channels: [{ ...GOSSIP, hasAdapterDeliveries: true }] }).broadcast(100);
    const all = [
      test.facts(),
      test.facts({}, test.sink),
      test.facts({ closing: { ...test.plan.closing, watchMs: 500 } }),
      adapter.facts(),
    ];
    expect(all.map((facts) => facts.propagationOf('gossip').length)).toEqual([0, 1, 1, 1]);
  });

  it('ignore its Byzantine members and, in reliable broadcast, members that have lost their state', () => {
    const test = new FactsFixture({ faults: [BYZANTINE], conditions: { byzantine: ['n3'], livesLost: ['n2'] } });
    const channels = ['kv', 'gossip', 'bracha'];
    for (const channel of channels) for (const member of test.members) test.observe(100, member, channel, DELIVERY);
    test.observe(150, 'n2', 'bracha', DELIVERY, 2);
    const facts = test.member('n1', 200, 'crash').facts();
    expect(channels.map((channel) => facts.broadcasts.get(channel)?.deliveries)).toEqual([3, 2, 2]);
    expect([...facts.correctAtEnd('gossip')]).toEqual([['n2', 1]]);
    expect([...facts.correctAtEnd('kv').keys()]).toEqual(['n2', 'n3']);
  });

  it('get its operations and their outcomes', () => {
    const test = new FactsFixture().fault(50, 'loss-1', 'loss', 'start');
    const write = test.invoke(100, 'n1', 'register', 'kv', 'write', { key: 'a', value: 7 });
    const broadcast = test.invoke(110, 'n1', 'broadcast', 'gossip', 'broadcast', 'x');
    test
      .complete(120, write, 'ok', { version: 'v1' })
      .complete(130, broadcast, 'ok', { origin: 'n1', life: 1, sequence: 3 });
    test.observe(140, 'n2', 'kv', { kind: 'apply', key: 'a', version: 'v1' });
    const facts = test.facts({}, test.sink);
    expect(facts.operations.kinds).toMatchObject([
      { f: 'write', ok: 1 },
      { f: 'broadcast', ok: 1 },
    ]);
    expect(facts.operations.faultsDuring(write)).toEqual(['loss']);
    expect(facts.propagationOf('kv')).toMatchObject([{ op: write, acknowledgedAt: 120 * MS, reached: 1 }]);
    expect(facts.propagationOf('gossip')).toMatchObject([{ op: broadcast, acknowledgedAt: 130 * MS, reached: 0 }]);
    expect(facts.bandwidth?.firstDataOperationAt).toBe(100 * MS);
  });

  it('learn of a new life when it is up', () => {
    const facts = new FactsFixture().member('n2', 100, 'crash').up('n2', 200, 3).member('n3', 300, 'crash', 2).facts();
    expect(facts.broadcasts.get('gossip')?.lives).toEqual([1, 3, 1]);
    expect(facts.writes.get('kv')?.log.replicas.map(({ life }) => life)).toEqual([1, 3, 1]);
  });
});

describe('samples', () => {
  it('of delivery are exact or bounded, and leave out the origin', () => {
    const test = new FactsFixture().broadcast(100).observe(110, 'n1', 'gossip', DELIVERY);
    test
      .observe(150, 'n2', 'gossip', DELIVERY)
      .observe(400, 'n3', 'gossip', { ...DELIVERY, withinMs: 80 })
      .facts({}, test.sink);
    expect(test.samples).toEqual([
      ['delivery_ms', ['gossip', 'broadcast'], 50],
      ['delivery_ms', ['gossip', 'broadcast'], 220, 300],
    ]);
  });

  it('of adaptation are recorded only if the run is measured', () => {
    const test = new FactsFixture().observe(100, 'n1', 'gossip', {
      kind: 'adapt',
      pushProbability: 0.2,
      pullProbability: 0.4,
      fanout: 3,
      usefulness: 0.6,
    });
    test.facts();
    test.facts({}, test.sink);
    expect(test.samples).toEqual([
      ['push_probability', ['gossip'], 0.2],
      ['pull_probability', ['gossip'], 0.4],
      ['adapted_fanout', ['gossip'], 3],
      ['usefulness', ['gossip'], 0.6],
    ]);
  });
});

describe('history lines', () => {
  it('of views count as polls only after the heal', () => {
    const test = new FactsFixture({ faults: [BYZANTINE] }).view(100, 'n1', 1, 'gossip', 'a').phase(200, 'heal');
    const facts = test
      .view(300, 'n1', 2, 'gossip', 'b')
      .view(310, 'n2', 2, 'gossip', 'b')
      .view(320, 'n3', 2, 'gossip', 'c')
      .facts();
    expect([...(facts.polls.get('gossip')?.rounds.keys() ?? [])]).toEqual([2]);
    expect(facts.convergenceOf('gossip')).toEqual({ equalAt: 310 * MS, unequal: undefined });
    expect(facts.convergenceOf('unknown')).toEqual({ equalAt: undefined, unequal: undefined });
  });

  it('with a full view are read as the final state', () => {
    const test = new FactsFixture().view(100, 'n1', 1, 'kv', 'a', { a: ['v1', 7] }).view(200, 'n1', 2, 'kv', 'a');
    expect(test.facts().writes.get('kv')?.log.replicas[0]?.finalRound).toBe(1);
  });

  it('report stored keys only for a real system with data', () => {
    const stored = { writeOnce: 1, preload: 1, wrong: {}, unread: [] };
    const test = new FactsFixture().view(100, 'n1', 1, 'swim', 'a', { stored });
    const preload = { keys: 1, channels: ['swim'] };
    expect(test.facts({ preload, systemData: { isCompared: true, writeOnceKeys: 1 } }).storedKeys.names).toEqual([
      'once0',
      'preload0',
    ]);
    expect(test.facts({ preload }).storedKeys.names).toEqual([]);
  });

  it('of effects, probes and failed processes are kept', () => {
    const at = { time: 100 * MS, member: 'n1', life: 1 };
    const error: HistoryLine = {
      type: 'process',
      ...at,
      event: 'error',
      call: 'view',
      error: 'refused',
      count: 2,
      since: 0,
    };
    const state: HistoryLine = { type: 'process', ...at, event: 'state', log: ['exit'] };
    const probes: HistoryLine = {
      type: 'probes',
      time: 100 * MS,
      member: 'n1',
      channel: 'kv',
      f: 'read',
      key: 0,
      served: true,
      from: 0,
      until: 90 * MS,
      gap: 0,
    };
    const test = new FactsFixture()
      .add(error)
      .add({ type: 'process', ...at, event: 'responsive' })
      .add(state)
      .add(probes);
    const facts = test.add({ type: 'effects', time: 200 * MS, counts: { loss: [5, 2] } }).facts();
    expect([facts.diagnostics, facts.probes, facts.effects]).toEqual([[error, state], [probes], { loss: [5, 2] }]);
  });

  it('of traffic are live if the member was at their midpoint', () => {
    const test = new FactsFixture().member('n1', 1500, 'leave').member('n2', 1501, 'leave');
    const facts = test.traffic('n1', 1000, 2000, 30).traffic('n2', 1000, 2000, 400).facts({}, test.sink);
    expect(facts.traffic.kinds.get('gossip.push')?.bytes).toBe(430);
    expect(facts.traffic.live.sent.get('gossip.push')?.bytes).toBe(400);
    facts.bandwidth?.flush();
    expect(facts.bandwidth?.kinds.get('gossip.push')?.bytes).toBe(430);
  });

  it('count towards resources only if the plan checks the return to idle', () => {
    const test = new FactsFixture().broadcast(100);
    expect(
      [test.facts(), test.facts({ idle: { timeoutMs: 500 } })].map(({ resources }) => resources.storedItems(false)),
    ).toEqual([0, 1]);
  });

  it('of the final broadcasts are kept apart from the load', () => {
    const test = new FactsFixture().broadcast(100).phase(200, 'final').observe(250, 'n2', 'gossip', DELIVERY);
    test
      .broadcast(300)
      .observe(350, 'n2', 'gossip', DELIVERY)
      .observe(360, 'n3', 'gossip', DELIVERY)
      .marks(400, 'n1', 'n2');
    const facts = test.facts({ closing: { ...test.plan.closing, hasFinalBroadcasts: true } });
    expect(facts.broadcasts.get('gossip')).toMatchObject({ operations: 1, deliveries: 1 });
    expect(facts.finalBroadcasts.logs.get('gossip')).toMatchObject({ operations: 1, deliveries: 2 });
    expect(facts.views.get('swim')?.logs).toHaveLength(1);
  });
});

describe('observations', () => {
  it.each<[Observation, (facts: Facts) => unknown, unknown]>([
    [{ kind: 'roles', roles: ['leader'] }, (facts) => facts.roleChanges.get('swim')?.roleOf('n1', 200 * MS), 'leader'],
    [
      { kind: 'owner', part: 'slot 4', owner: 'n2' },
      (facts) => facts.ownership.reports(),
      [{ shard: 'slot 4', owner: 'n2', observer: 'n1', atMs: 100 }],
    ],
    [{ kind: 'serves', serves: false, answers: 1 }, (facts) => facts.serving.unavailableSince('n1'), 100 * MS],
    [
      { kind: 'refusal', action: 'leave', error: 'busy' },
      (facts) => facts.refusals.map(({ error }) => error),
      ['busy'],
    ],
    [
      { kind: 'operator', fault: 'drain-1', subject: 'n2' },
      (facts) => facts.entries.get('swim')?.steps.map(({ fault }) => fault),
      ['drain-1'],
    ],
    [
      { kind: 'assert', name: 'sorted', holds: true },
      (facts) => facts.api.assertions.map(({ name }) => name),
      ['sorted'],
    ],
  ])('such as %j reach their log', (observation, read, expected) => {
    expect(read(new FactsFixture().observe(100, 'n1', 'swim', observation).facts())).toEqual(expected);
  });

  it('of reads of a write reach their log', () => {
    const test = new FactsFixture();
    const operation = test.invoke(100, 'n1', 'register', 'swim', 'write', { key: 'a', value: 7 });
    test.complete(110, operation, 'ok').observe(120, 'n2', 'swim', { kind: 'read-back', operation, found: false });
    expect(
      test
        .facts({ systemData: { isCompared: true, readsPerSecond: 10 } })
        .readBacks.get('swim')
        ?.isAnyInvisible(0),
    ).toBe(true);
  });

  it("of a member's own status, but not of another's, clear its lifecycle entries", () => {
    const test = new FactsFixture();
    test.observe(50, 'n1', 'swim', { kind: 'lifecycle', subject: 'n3', subjectLife: 1, incarnation: 0, status: 'up' });
    const [size] =
      test.marks(100, 'n1', 'n2').marks(200, 'n1', 'n1').facts().entries.get('swim')?.source?.sizes() ?? [];
    expect([150, 250].map((atMs) => size?.at(atMs * MS))).toEqual([1, 0]);
  });
});

describe('bootstrapEnd', () => {
  const pair = (channels = [SWIM]) => new FactsFixture({ channels, members: ['n1'] }).up('n2', 40);
  const members = [
    { name: 'n1', startAtMs: 0 },
    { name: 'n2', startAtMs: 30 },
  ];

  it('is when every member knew every other', () => {
    const test = pair().marks(50, 'n1', 'n2');
    expect(test.facts({ members }).bootstrapEnd()).toBeUndefined();
    expect(test.marks(70, 'n2', 'n1').facts({ members }).bootstrapEnd()).toBe(70 * MS);
    expect(test.end(900).facts({ members }).bootstrapEnd()).toBe(70 * MS);
    expect(pair().marks(50, 'n1', 'n2').end(900).facts({ members }).bootstrapEnd()).toBeUndefined();
  });

  it('is when all members were up, once it is certain that none reports a status', () => {
    expect(pair().facts({ members }).bootstrapEnd()).toBeUndefined();
    expect(pair().end(900).facts({ members }).bootstrapEnd()).toBe(40 * MS);
    expect(pair([KV]).facts({ members }).bootstrapEnd()).toBe(40 * MS);
  });

  it('is when all members were up, in a pre-formed cluster', () => {
    expect(pair().facts({ members, hasFormed: true }).bootstrapEnd()).toBe(40 * MS);
    expect(
      pair()
        .facts({ members: [...members, { name: 'n3', startAtMs: 0 }], hasFormed: true })
        .bootstrapEnd(),
    ).toBeUndefined();
  });
});

describe('peers and detectors', () => {
  it('need a membership protocol', () => {
    const facts = new FactsFixture({ channels: [KV] }).facts();
    expect([facts.peers, facts.detectors.size]).toEqual([undefined, 0]);
  });

  it('are reused until the next line', () => {
    const test = new FactsFixture();
    const facts = test.facts();
    const { peers, detectors } = facts;
    expect(facts.peers).toBe(peers);
    expect(facts.detectors).toBe(detectors);
    expect([peers?.isKnown, detectors.get('swim')?.isObserved]).toEqual([false, false]);
    for (const line of test.marks(100, 'n1', 'n2').lines.slice(-1)) facts.line(line);
    expect([facts.peers?.isKnown, facts.detectors.get('swim')?.isObserved]).toEqual([true, true]);
  });
});

describe('the effective configuration', () => {
  type Report = Partial<Omit<Extract<Observation, { kind: 'config' }>, 'kind'>>;

  function configOf(...reports: readonly (readonly [member: string, report: Report])[]) {
    const test = new FactsFixture();
    for (const [member, report] of reports)
      test.observe(100, member, 'swim', { kind: 'config', equal: [], unreported: [], differences: [], ...report });
    const { readBack, caveats } = test.facts().config;
    return { readBack, caveats };
  }

  it('is unknown without reports', () => {
    expect(configOf()).toEqual({ readBack: undefined, caveats: [] });
  });

  it('combines the reports of all members', () => {
    const config = configOf(
      ['n1', { equal: ['a', 'b'], unreported: ['c', 'd'], differences: ['y is 2'] }],
      ['n2', { equal: ['b', 'c'], unreported: ['d'], differences: ['x is 3', 'y is 2'] }],
      ['n2', {}],
    );
    expect(config).toEqual({
      readBack: { members: 2, equal: 3, unreported: ['d'], differences: ['x is 3', 'y is 2'] },
      caveats: [`members report another configuration, ${MAY_DIFFER}: x is 3; y is 2`],
    });
  });

  it('has the first error as a caveat only if no member responded', () => {
    expect(configOf(['n1', { error: 'denied' }], ['n2', { error: 'timeout' }])).toEqual({
      readBack: undefined,
      caveats: ['the configuration could not be read back: denied'],
    });
    expect(configOf(['n1', { error: 'denied' }], ['n2', { equal: ['a'] }])).toEqual({
      readBack: { members: 1, equal: 1, unreported: [], differences: [] },
      caveats: [],
    });
  });
});

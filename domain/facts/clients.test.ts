import { describe, expect, it } from 'vitest';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { MEMBER_DOWN, TIMEOUT_ERROR } from '../model/history.ts';
import type { Metrics } from '../model/results/measurements.ts';
import type { ClientSummary } from '../model/verdict.ts';
import { operationLabel } from '../model/workload.ts';
import { type ClientImpact, clientImpact, clientsOf } from './clients.ts';
import { type TestChannel, TestHistory, type TestOptions } from './history.testkit.ts';
import { MetricRecorder } from './metrics/recorder.ts';

const KILL: PlannedFault = {
  id: 'kill-1',
  type: 'kill',
  targets: ['n1'],
  restart: 'with-state',
  atMs: 1000,
  untilMs: 5000,
};
const LOSS: PlannedFault = { id: 'loss-1', type: 'loss', links: 'all', probability: 0.1, atMs: 2000, untilMs: 9000 };

const PARTITION: PlannedFault = {
  id: 'cut',
  type: 'partition',
  shape: 'one',
  atMs: 1000,
  untilMs: 2000,
  cuts: [{ from: ['n1'], to: ['n2'] }],
};

const DISK: PlannedFault = { type: 'disk-full', id: 'disk-1', targets: ['n2'], atMs: 3000, untilMs: 9000 };

class ClientFixture {
  readonly history: TestHistory;

  constructor(
    channels: readonly TestChannel[] = [{ name: 'kv', role: 'map' }],
    conditions: TestOptions['conditions'] = {},
    history = new TestHistory({ channels, faults: [PARTITION, KILL, LOSS, DISK], conditions }),
  ) {
    this.history = history;
  }

  request(atMs: number, member: string, f: string, key: string, type: 'ok' | 'fail' | 'info', tookMs = 10): this {
    const op = this.history.invoke(atMs, member, 'register', 'kv', f, { key });
    this.history.complete(atMs + tookMs, op, type);
    return this;
  }

  end(atMs?: number): ClientSummary {
    return this.results(atMs).clients;
  }

  results(atMs = 12_000): { readonly clients: ClientSummary; readonly metrics: Metrics } {
    const context = this.history.end(atMs).context();
    for (const line of this.history.lines) context.facts.line(line);
    const clients = clientsOf(context);
    if (clients === undefined) throw new Error('clients did something');
    return { clients, metrics: new MetricRecorder().end(context, clients).metrics };
  }
}

describe('client impact', () => {
  it('of a fault is one tally, at its target and at the other members', () => {
    const leave: PlannedFault = {
      id: 'leave-1',
      type: 'leave',
      targets: ['n1'],
      rejoin: false,
      atMs: 1000,
      untilMs: 9000,
    };
    const history = new TestHistory({ channels: [{ name: 'kv', role: 'map' }], faults: [leave] });
    history.fault(1000, 'leave-1', 'leave', 'start').member('n1', 1000, 'leave');
    const fixture = new ClientFixture(undefined, undefined, history);
    fixture.request(1100, 'n1', 'write', 'a', 'ok').request(1200, 'n2', 'write', 'a', 'fail');
    expect(fixture.results().metrics['during:leave/failed_share']).toBe(0.5);
  });

  it('counts operations on crashed or paused members separately from failures on running ones', () => {
    const fixture = new ClientFixture();
    fixture.history.member('n1', 1000, 'crash').member('n2', 6000, 'pause').member('n2', 7000, 'resume');
    fixture
      .request(500, 'n1', 'write', 'a', 'ok')
      .request(990, 'n1', 'write', 'a', 'info', 100)
      .request(1500, 'n1', 'read', 'a', 'fail');
    fixture
      .request(2000, 'n2', 'write', 'a', 'fail')
      .request(5900, 'n2', 'write', 'a', 'info', 500)
      .request(7500, 'n2', 'write', 'a', 'ok');
    expect(fixture.end()).toMatchObject({ operations: 3, failed: 1, onDownMembers: 3, fromMs: 2000, untilMs: 2010 });
  });

  it('bounds a write outage per member and per key, regardless of successes elsewhere', () => {
    const fixture = new ClientFixture();
    fixture.history.fault(1000, 'kill-1', 'kill', 'start').member('n1', 1000, 'crash');
    // Key a fails at both members while key b keeps working. The failed read counts only towards the read outage.
    fixture
      .request(1100, 'n2', 'write', 'a', 'fail')
      .request(1200, 'n2', 'write', 'b', 'ok')
      .request(1300, 'n3', 'read', 'a', 'fail');
    fixture
      .request(2500, 'n3', 'write', 'a', 'fail')
      .request(2600, 'n3', 'write', 'b', 'ok')
      .request(3000, 'n2', 'write', 'a', 'ok');
    const { writes, reads, faults } = fixture.end();
    expect(writes).toMatchObject({ outageMs: 110, boundsMs: [10, 3010] });
    expect(reads).toEqual({ outageMs: 10, boundsMs: [10, null], untilMs: 1310 });
    expect(faults).toMatchObject([
      {
        fault: 'kill-1',
        event: expect.stringContaining('n1'),
        atMs: 1000,
        operations: 6,
        failed: 3,
        writes: { ...writes, boundsMs: [10, 2010] },
      },
    ]);
    expect(faults[0]?.event).toMatchInlineSnapshot(`"n1 was killed"`);
  });

  it('takes two timeouts at one member, without a success between them, for one outage', () => {
    const fixture = new ClientFixture();
    for (const atMs of [1000, 21_000]) fixture.request(atMs, 'n2', 'write', 'a', 'info', 5000);
    fixture.request(30_000, 'n2', 'write', 'a', 'ok');
    expect(fixture.end(31_000).writes).toMatchObject({ outageMs: 25_000, boundsMs: [25_000, 30_010] });
  });

  it('bounds an operation that waited while no probe was answered by the probes around it', () => {
    const fixture = new ClientFixture().request(5000, 'n2', 'write', 'a', 'ok', 900);
    const path = { type: 'probes', member: 'n2', channel: 'kv', f: 'write', key: 0, served: true, gap: 1e8 } as const;
    fixture.history.lines.push(
      { ...path, time: 6e9, from: 0.1e9, until: 4.95e9 },
      { ...path, time: 12e9, from: 5.95e9, until: 12e9 },
    );
    expect(fixture.end().writes?.boundsMs).toEqual([900, 1000]);
  });

  it('does not lengthen an outage by the timeout of an operation that was lost in it', () => {
    const fixture = new ClientFixture().request(5100, 'n2', 'write', 'a', 'info', 4000);
    const path = { type: 'probes', member: 'n2', channel: 'kv', f: 'write', key: 0, served: true, gap: 1e8 } as const;
    fixture.history.lines.push(
      { ...path, time: 6e9, from: 0.1e9, until: 4.9e9 },
      { ...path, time: 6e9, from: 5e9, until: 6e9, served: false, gap: 0 },
      { ...path, time: 12e9, from: 6e9, until: 12e9 },
    );
    expect(fixture.end().writes?.boundsMs).toEqual([1000, 1100]);
  });

  it('gives probes whose answers waited for the controller no lower bound', () => {
    const fixture = new ClientFixture().request(100, 'n3', 'write', 'a', 'ok');
    const path = { type: 'probes', member: 'n3', channel: 'kv', f: 'write', key: 0, served: true, gap: 1e8 } as const;
    fixture.history.lines.push(
      { ...path, time: 6e9, from: 0.1e9, until: 4.9e9 },
      { ...path, time: 6e9, from: 5e9, until: 5.4e9, served: false, gap: 0 },
      { type: 'lateness', since: 5e9, time: 6e9, lateMs: 380 },
      { ...path, time: 12e9, from: 5.4e9, until: 12e9 },
    );
    expect(fixture.end().writes?.boundsMs).toEqual([0, 500]);
  });

  it.each([
    [11_100, [0, 0]],
    [10_950, [0, 0]],
    [10_000, [2000, null]],
  ])('with final reads at 11 s, gives probes that are unanswered from %d ms on the bounds %j', (fromMs, bounds) => {
    const fixture = new ClientFixture().request(100, 'n3', 'write', 'a', 'ok');
    const path = { type: 'probes', time: 12e9, member: 'n3', channel: 'kv', f: 'write', key: 0 } as const;
    fixture.history.lines.push(
      { type: 'phase', time: 11e9, phase: 'final' },
      { ...path, from: 0.1e9, until: (fromMs - 100) * 1e6, served: true, gap: 1e8 },
      { ...path, from: fromMs * 1e6, until: 12e9, served: false, gap: 0 },
    );
    expect(fixture.end().writes?.boundsMs).toEqual(bounds);
  });

  it('counts only failed operations before the probes begin', () => {
    const probes = {
      everyMs: 100,
      members: 3,
      leadMs: 1000,
      channels: [{ channel: 'kv', keys: 1, coversShards: true }],
    } as const;
    const outageAfter = (type: 'ok' | 'fail') => {
      const history = new TestHistory({ channels: [{ name: 'kv', role: 'map' }], faults: [DISK], probes });
      const fixture = new ClientFixture(undefined, undefined, history);
      fixture
        .request(500, 'n2', 'write', 'a', 'ok')
        .request(1000, 'n2', 'write', 'a', type, 200)
        .request(1500, 'n2', 'write', 'a', 'ok');
      const path = { type: 'probes', member: 'n2', channel: 'kv', f: 'write', key: 0, served: true, gap: 1e8 } as const;
      history.lines.push({ ...path, time: 12e9, from: 2.01e9, until: 12e9 });
      return fixture.end().writes?.boundsMs;
    };
    expect(outageAfter('ok')).toEqual([0, 0]);
    expect(outageAfter('fail')).toEqual([200, 1000]);
  });

  it('attributes a failure to the fault on the member that served the request, if any', () => {
    const fixture = new ClientFixture();
    fixture.history.fault(1000, 'kill-1', 'kill', 'start').fault(2000, 'kill-1', 'kill', 'end');
    fixture.history.fault(3000, 'disk-1', 'disk-full', 'start');
    fixture.request(3500, 'n2', 'write', 'a', 'fail').request(3600, 'n3', 'write', 'b', 'fail');
    expect(fixture.end().faults.map(({ fault, failed }) => [fault, failed])).toEqual([
      ['disk-1', 1],
      ['kill-1', 1],
    ]);
  });

  it('gives no upper bound if no success follows, and flags an outage that is seen until the end', () => {
    const { writes } = new ClientFixture()
      .request(100, 'n2', 'write', 'a', 'ok')
      .request(11_000, 'n2', 'write', 'a', 'info', 1000)
      .end();
    expect(writes).toEqual({ outageMs: 1000, boundsMs: [1000, null], untilMs: 12_000, lasts: true });
    // Key a is never written again.
    const fixture = new ClientFixture()
      .request(200, 'n2', 'write', 'a', 'info', 1000)
      .request(2000, 'n3', 'write', 'b', 'ok');
    expect(fixture.end().writes).toEqual({ outageMs: 1000, boundsMs: [1000, null], untilMs: 1200 });
  });

  it('attributes a failure to the latest crash, partition or pause in preference to other faults', () => {
    const fixture = new ClientFixture();
    fixture.history.fault(2000, 'loss-1', 'loss', 'start');
    fixture.request(2500, 'n2', 'write', 'a', 'fail');
    fixture.history.fault(3000, 'kill-1', 'kill', 'start').fault(4000, 'kill-1', 'kill', 'end');
    fixture.request(5000, 'n2', 'write', 'a', 'fail');
    expect(fixture.end().faults.map(({ fault, failed }) => [fault, failed])).toEqual([
      ['loss-1', 1],
      ['kill-1', 1],
    ]);
  });

  it('names all faults that began at the same moment, since the cause is ambiguous', () => {
    const fixture = new ClientFixture();
    fixture.history.fault(1000, 'cut', 'partition', 'start').fault(1000, 'kill-1', 'kill', 'start');
    fixture.request(2500, 'n2', 'write', 'a', 'fail');
    const { faults } = fixture.end();
    expect(faults).toMatchObject([{ fault: 'cut', kind: 'partition', together: ['kill'], failed: 1 }]);
    expect(faults[0]?.event).toMatchInlineSnapshot(`"partition cut began and n1 was killed"`);
  });

  it('counts a response just before a crash as served by a running member', () => {
    // The timestamps of real members are inexact by this much.
    const fixture = new ClientFixture([{ name: 'kv', role: 'map' }], { schedulingMs: 100 });
    fixture.history.member('n1', 1000, 'crash');
    fixture.request(950, 'n1', 'write', 'a', 'ok').request(1500, 'n1', 'write', 'a', 'fail');
    expect(fixture.end()).toMatchObject({ operations: 1, failed: 0, onDownMembers: 1 });
  });

  it('counts a member as down from the start of the kill, however late its crash is recorded', () => {
    const fixture = new ClientFixture();
    fixture.history.fault(1000, 'kill-1', 'kill', 'start');
    fixture.request(1100, 'n1', 'write', 'a', 'fail').request(1100, 'n2', 'write', 'a', 'fail');
    fixture.history.member('n1', 1300, 'crash').fault(5000, 'kill-1', 'kill', 'end').up('n1', 5100, 1, 2);
    fixture.request(5200, 'n1', 'write', 'a', 'fail');
    expect(fixture.end()).toMatchObject({ operations: 2, failed: 2, onDownMembers: 1 });
  });

  it('does not merge failed broadcasts at two members into one outage', () => {
    const fixture = new ClientFixture();
    for (const [atMs, member] of [
      [1000, 'n2'],
      [3000, 'n3'],
    ] as const) {
      const op = fixture.history.invoke(atMs, member, 'reliable-broadcast', 'bracha', 'broadcast', 'x');
      fixture.history.complete(atMs + 5000, op, 'info');
    }
    expect(fixture.end().asked).toMatchObject([{ failed: 2, outageMs: 5000 }]);
  });

  it('does not count membership reads as client operations', () => {
    const fixture = new ClientFixture();
    fixture.request(100, 'n2', 'members', '', 'ok').request(200, 'n3', 'members', '', 'ok');
    expect(() => fixture.end()).toThrow('clients did something');
    expect(
      new ClientFixture().request(100, 'n2', 'members', '', 'ok').request(200, 'n3', 'read', 'a', 'ok').end(),
    ).toMatchObject({
      operations: 1,
    });
  });

  it('tracks outages per operation type, so a broadcast without a quorum is not a failed write', () => {
    const fixture = new ClientFixture();
    fixture.history.fault(1000, 'cut', 'partition', 'start');
    for (const [atMs, type] of [
      [1500, 'info'],
      [2500, 'info'],
      [9900, 'ok'],
    ] as const) {
      const op = fixture.history.invoke(atMs, 'n3', 'reliable-broadcast', 'bracha', 'broadcast', 'x');
      fixture.history.complete(atMs + (type === 'ok' ? 10 : 5000), op, type);
    }
    const { clients, metrics } = fixture
      .request(2000, 'n3', 'write', 'a', 'ok')
      .request(3000, 'n3', 'delete', 'a', 'ok')
      .results();
    expect(clients.writes).toMatchObject({ outageMs: 0 });
    expect(clients.reads).toBeUndefined();
    expect(clients.asked).toMatchObject([
      {
        what: operationLabel('reliable-broadcast', 'broadcast'),
        workload: 'reliable-broadcast',
        operations: 3,
        failed: 2,
        outageMs: 6000,
        untilMs: 7500,
      },
      { what: operationLabel('register', 'write'), workload: 'register', operations: 2, failed: 0, outageMs: 0 },
    ]);
    expect(clients.asked?.map(({ what }) => what)).toMatchInlineSnapshot(`
      [
        "reliable broadcasts",
        "key writes",
      ]
    `);
    expect(clients.faults[0]).toMatchObject({ fault: 'cut', writes: { outageMs: 0 } });
    expect(metrics).toMatchObject({
      write_outage_ms: 0,
      'during:partition/write_outage_ms': 0,
      'register/outage_ms': 0,
      outage_ms: 6000,
      'reliable-broadcast/outage_ms': 6000,
      'during:partition/outage_ms': 6000,
    });
    expect(metrics).not.toHaveProperty('read_outage_ms');
  });

  it('does not count aggregate reads and set additions as key reads and writes', () => {
    const fixture = new ClientFixture();
    for (const [workload, f] of [
      ['aggregate', 'read'],
      ['g-set', 'add'],
    ] as const) {
      const op = fixture.history.invoke(1500, 'n3', workload, workload, f, null);
      fixture.history.complete(4500, op, 'info');
    }
    const { clients, metrics } = fixture.results();
    expect(clients.asked?.map(({ workload }) => workload)).toEqual(['aggregate', 'g-set']);
    expect(clients.asked?.map(({ what }) => what)).toMatchInlineSnapshot(`
      [
        "estimate reads",
        "set additions",
      ]
    `);
    expect([clients.reads, clients.writes]).toEqual([undefined, undefined]);
    expect(Object.keys(metrics)).not.toEqual(expect.arrayContaining([expect.stringMatching(/(read|write)_outage_ms/)]));
  });

  it("uses the system's term for its data items", () => {
    const data = { item: 'silence', done: { write: 'set', delete: 'ended' }, there: 'active', answer: '200 OK' };
    const fixture = new ClientFixture([{ name: 'kv', role: 'map', words: { data } }]);
    const { asked: descriptions } = fixture.request(100, 'n2', 'write', 'a', 'ok').end();
    expect(descriptions).toMatchObject([{ what: expect.stringContaining(data.item) }]);
    expect(descriptions?.[0]?.what).toMatchInlineSnapshot(`"silence writes"`);
  });

  it('excludes no-ops', () => {
    const fixture = new ClientFixture().request(100, 'n2', 'write', 'a', 'ok');
    const op = fixture.history.invoke(200, 'n2', 'register', 'kv', 'delete', { key: 'b' });
    fixture.history.complete(210, op, 'fail', { nothingToDo: true });
    expect(fixture.end()).toMatchObject({ operations: 1, failed: 0, withoutEffect: 1 });
  });
});

const BYZANTINE: PlannedFault = {
  id: 'b',
  type: 'byzantine',
  channel: 'kv',
  behaviour: 'silent',
  targets: ['n3'],
  atMs: 0,
  untilMs: 9000,
};

function fixtureWith(options: Partial<TestOptions>): ClientFixture {
  return new ClientFixture(
    undefined,
    undefined,
    new TestHistory({ channels: [{ name: 'kv', role: 'map' }], ...options }),
  );
}

function failsWith({ history }: ClientFixture, atMs: number, error: string, tookMs = 10): void {
  const op = history.invoke(atMs, 'n2', 'register', 'kv', 'write', { key: 'a' });
  history.add({ type: 'fail', time: (atMs + tookMs) * 1e6, process: op, op, member: 'n2', f: 'write', error });
}

describe('clientImpact', () => {
  function impactsOf({ history }: ClientFixture) {
    const { facts, timeline } = history.context();
    for (const line of history.lines) facts.line(line);
    return [...clientImpact(facts.operations, timeline)];
  }

  it('yields completed operations by planned time, then by id', () => {
    const fixture = new ClientFixture();
    for (const atMs of [300, 100, 200, 100]) fixture.request(atMs, 'n1', 'write', 'a', 'ok');
    fixture.history
      .planned(50, 'n1', 'register', 'kv', 'write', null)
      .invoke(60, 'n1', 'register', 'kv', 'write', null);
    expect(impactsOf(fixture).map(({ op }) => op)).toEqual([1, 3, 2, 0]);
  });

  it.each<[number, ClientImpact]>([
    [989, 'ok'],
    [990, 'down'],
    [2000, 'down'],
    [2001, 'ok'],
  ])('counts a success of 10 ms from %d ms on, around a pause from 1 to 2 s, as %s', (atMs, impact) => {
    const fixture = new ClientFixture();
    fixture.history
      .member('n1', 100, 'pause')
      .member('n1', 200, 'resume')
      .member('n1', 1000, 'pause')
      .member('n1', 2000, 'resume');
    expect(impactsOf(fixture.request(atMs, 'n1', 'write', 'a', 'ok'))).toEqual([{ op: 0, impact }]);
  });

  it('finds the pauses of a boot that begins with the request', () => {
    const fixture = new ClientFixture();
    fixture.history
      .member('n1', 100, 'crash')
      .up('n1', 200, 1, 2)
      .member('n1', 205, 'pause')
      .member('n1', 208, 'resume');
    expect(impactsOf(fixture.request(200, 'n1', 'write', 'a', 'ok'))).toEqual([{ op: 0, impact: 'down' }]);
  });

  it('counts an operation that was never sent as one on a member that was down', () => {
    const fixture = new ClientFixture();
    failsWith(fixture, 100, MEMBER_DOWN);
    failsWith(fixture, 200, 'refused');
    expect(impactsOf(fixture).map(({ impact }) => impact)).toEqual(['down', 'failed']);
  });
});

describe('the summary of client impact', () => {
  const PROBE = {
    type: 'probes',
    time: 12e9,
    channel: 'kv',
    f: 'write',
    key: 0,
    served: true,
    from: 1e8,
    until: 12e9,
    gap: 1e8,
  } as const;

  it('has no optional fields for one successful read', () => {
    const summary = new ClientFixture().request(100, 'n2', 'read', 'a', 'ok').end();
    const outage = { outageMs: 0, boundsMs: [0, 0] };
    expect(summary).toEqual({
      operations: 1,
      failed: 0,
      errors: [],
      asked: [{ what: 'key reads', workload: 'register', isRead: true, operations: 1, failed: 0, ...outage }],
      reads: outage,
      onDownMembers: 0,
      withoutEffect: 0,
      membershipReads: 0,
      faults: [],
    });
  });

  it('counts the operations of Byzantine members separately, and ignores their probes', () => {
    const fixture = fixtureWith({ faults: [BYZANTINE] })
      .request(100, 'n2', 'write', 'a', 'ok')
      .request(200, 'n3', 'write', 'a', 'fail');
    fixture.history.add({ ...PROBE, member: 'n3' });
    const summary = fixture.end();
    expect(summary).toMatchObject({ operations: 1, failed: 0, onByzantineMembers: 1 });
    expect(summary).not.toHaveProperty('probes');
  });

  it('counts completed membership reads', () => {
    const fixture = new ClientFixture()
      .request(100, 'n2', 'members', '', 'ok')
      .request(200, 'n2', 'members', '', 'fail');
    fixture.history.invoke(300, 'n2', 'membership', 'kv', 'members', null);
    expect(fixture.request(400, 'n2', 'read', 'a', 'ok').end().membershipReads).toBe(2);
  });

  it('spans the failures, and lists the most frequent error first', () => {
    const fixture = new ClientFixture().request(100, 'n2', 'write', 'a', 'ok');
    failsWith(fixture, 200, 'refused');
    failsWith(fixture, 300, TIMEOUT_ERROR, 900);
    failsWith(fixture, 400, TIMEOUT_ERROR, 500);
    expect(fixture.end()).toMatchObject({
      operations: 4,
      failed: 3,
      fromMs: 200,
      untilMs: 1200,
      sentUntilMs: 400,
      errors: [
        { text: 'timeout', count: 2 },
        { text: 'refused', count: 1 },
      ],
    });
  });

  it('lists ten errors at most', () => {
    const fixture = new ClientFixture();
    for (let at = 1; at <= 11; at++) failsWith(fixture, 100 * at, `error ${at}`);
    expect(fixture.end().errors).toHaveLength(10);
  });

  it('orders the types of operation by their failures, then by their outage', () => {
    const fixture = new ClientFixture();
    const failures = [
      [100, 'g-set', 'add', 100],
      [200, 'echo', 'echo', 200],
      [300, 'consensus', 'propose', 10],
      [310, 'consensus', 'propose', 10],
    ] as const;
    for (const [atMs, workload, f, tookMs] of failures)
      fixture.history.complete(atMs + tookMs, fixture.history.invoke(atMs, 'n2', workload, 'kv', f, null), 'fail');
    expect(fixture.end().asked?.map(({ workload, failed, outageMs }) => [workload, failed, outageMs])).toEqual([
      ['consensus', 2, 20],
      ['echo', 1, 200],
      ['g-set', 1, 100],
    ]);
  });

  it.each([
    [2, true, 2],
    [5, false, 3],
  ])('with probes of %d members that add traffic (%s), reports %d of 3 as probed', (members, addsTraffic, probed) => {
    const channels = [
      { channel: 'cache', keys: 1 },
      { channel: 'kv', keys: 1, ...(addsTraffic && { addsTraffic: true as const }) },
    ];
    const fixture = fixtureWith({ probes: { everyMs: 100, members, channels } }).request(100, 'n2', 'write', 'a', 'ok');
    fixture.history.add({ ...PROBE, member: 'n2' });
    expect(fixture.end().probes).toEqual({ members: probed, of: 3, addsTraffic });
  });

  it('includes a fault without operations only if probes saw it', () => {
    const faultsWith = (isProbed: boolean) => {
      const fixture = new ClientFixture([
        { name: 'kv', role: 'map' },
        { name: 'cache', role: 'map' },
      ]);
      const { history } = fixture;
      history.complete(110, history.invoke(100, 'n2', 'register', 'cache', 'write', { key: 'a' }), 'ok');
      history.fault(1000, 'cut', 'partition', 'start');
      if (isProbed) history.add({ ...PROBE, member: 'n2' });
      return fixture.end().faults;
    };
    expect(faultsWith(true)).toMatchObject([{ fault: 'cut', operations: 0, asked: [{ operations: 0, failed: 0 }] }]);
    expect(faultsWith(false)).toEqual([]);
  });
});

describe('the fault that an operation counts for', () => {
  it.each<[number, string, string | undefined]>([
    [499, 'n3', undefined],
    [500, 'n3', 'loss-1'],
    [999, 'n1', 'loss-1'],
    [1000, 'n3', 'kill-1'],
    [1500, 'n3', 'cut'],
    [2000, 'n1', 'kill-1'],
    [2001, 'n1', 'cut'],
    [2999, 'n2', 'cut'],
    [3000, 'n2', 'disk-1'],
    [3000, 'n3', 'cut'],
    [4000, 'n2', 'disk-1'],
    [4001, 'n2', 'cut'],
  ])('at %d ms on %s is %s', (atMs, member, fault) => {
    const fixture = new ClientFixture();
    fixture.history.fault(500, 'loss-1', 'loss', 'start').fault(1500, 'cut', 'partition', 'start');
    fixture.history.fault(1000, 'kill-1', 'kill', 'start').fault(2000, 'kill-1', 'kill', 'end');
    fixture.history.fault(3000, 'disk-1', 'disk-full', 'start').fault(4000, 'disk-1', 'disk-full', 'end');
    expect(fixture.request(atMs, member, 'write', 'a', 'ok').end().faults[0]?.fault).toBe(fault);
  });

  it('is a group of simultaneous faults if one of them targets the member', () => {
    const fixture = new ClientFixture();
    fixture.history
      .fault(1000, 'loss-1', 'loss', 'start')
      .fault(1000, 'disk-1', 'disk-full', 'start')
      .fault(1500, 'cut', 'partition', 'start');
    const { faults } = fixture.request(2000, 'n2', 'write', 'a', 'ok').request(2000, 'n3', 'write', 'a', 'ok').end();
    expect(faults.map(({ fault, together }) => [fault, together])).toEqual([
      ['loss-1', ['disk-full']],
      ['cut', undefined],
    ]);
  });

  it('is not reported if it is not in the plan', () => {
    const fixture = new ClientFixture();
    fixture.history.fault(1000, 'loss-9', 'loss', 'start');
    expect(fixture.request(2000, 'n2', 'write', 'a', 'ok').end().faults).toEqual([]);
  });

  it("gets only the part of a member's outage in which it targets that member", () => {
    const fixture = new ClientFixture();
    fixture.history.fault(1000, 'cut', 'partition', 'start').fault(3000, 'disk-1', 'disk-full', 'start');
    fixture.history.fault(4000, 'disk-1', 'disk-full', 'end').fault(9000, 'cut', 'partition', 'end');
    const { faults } = fixture
      .request(3500, 'n2', 'write', 'a', 'info', 2000)
      .request(6000, 'n2', 'write', 'a', 'ok')
      .end();
    expect(faults.find(({ fault }) => fault === 'disk-1')?.writes?.outageMs).toBeCloseTo(500);
  });

  const WINDOW = { id: 'f', atMs: 1000, untilMs: 2000 };

  it.each<[string, PlannedFault]>([
    ['n1, n2, n3 were paused', { type: 'pause', targets: ['n1', 'n2', 'n3'], ...WINDOW }],
    ['4 members were killed', { type: 'kill', restart: 'never', targets: ['n1', 'n2', 'n3', 'n4'], ...WINDOW }],
    ['n1 was stopped', { type: 'remove', graceMs: 500, targets: ['n1'], ...WINDOW }],
    ['n1 left', { type: 'leave', rejoin: false, targets: ['n1'], ...WINDOW }],
    ['n1 was added', { type: 'add', targets: ['n1'], ...WINDOW }],
  ])('is described as "%s"', (event, fault) => {
    const fixture = fixtureWith({ members: ['n1', 'n2', 'n3', 'n4', 'n5'], faults: [fault] });
    fixture.history.fault(1000, 'f', fault.type, 'start');
    expect(fixture.request(1500, 'n5', 'write', 'a', 'ok').end().faults).toMatchObject([{ event, atMs: 1000 }]);
  });
});

import { describe, expect, it } from 'vitest';
import type { TrafficLine } from '../../model/history.ts';
import type { Plan } from '../../model/plan.ts';
import { type TestChannel, TestHistory } from '../history.testkit.ts';
import { measureBandwidth } from './bandwidth.ts';
import { reportedFor } from './sink.testkit.ts';

const S = 1e9;
const MAP = { name: 'p', role: 'map' };
const MEMBERSHIP = { name: 'p', role: 'membership' };
const MEAN = 'bytes_per_member_second';
const SETTLED = 'settled_messages_per_member_second';

class TrafficHistory extends TestHistory {
  constructor(channels: readonly TestChannel[] = [MAP], members: readonly string[] = ['n1', 'n2']) {
    super({ channels, members });
  }

  /** `from` and `until` are in seconds. */
  sent(member: string, from: number, until: number, sent: TrafficLine['sent'], more: Partial<TrafficLine> = {}): this {
    const rest = { life: 1, received: {}, dropped: {}, wallAheadMs: 0, monotonicMs: 0 };
    return this.add({ type: 'traffic', member, since: from * S, time: until * S, sent, ...rest, ...more });
  }

  request(atMs: number, f: string, channel = 'p'): this {
    this.invoke(atMs, 'n1', 'register', channel, f, { key: 'k' });
    return this;
  }

  lists(atMs: number, observer: string, subject: string): this {
    const status = { kind: 'status', subject, subjectLife: 1, status: 'alive', incarnation: 0 } as const;
    return this.observe(atMs, observer, 'p', status);
  }

  measure(cluster = 'sim', changes: Partial<Plan> = {}) {
    return reportedFor(this, measureBandwidth, { cluster, plan: { ...this.plan, ...changes } });
  }
}

describe('rates', () => {
  it('are per member and second: overall, by protocol and by kind of message', () => {
    const history = new TrafficHistory().sent('n1', 0, 2, { 'p.a': [4, 600], 'p.b': [2, 200] });
    history.sent('n2', 0, 2, { 'p.a': [2, 200] }, { received: { 'p.a': [4, 600] } });
    history.phase(2000, 'heal').sent('n1', 2, 3, { 'p.late': [5, 500] });
    const rates = {
      messages_per_member_second: 2,
      bytes_per_member_second: 250,
      busiest_bytes_per_second: 400,
      peak_bytes_per_second: [400, 400, 800],
      wire_bytes_per_member_second: (1000 + 8 * 28) / 4,
      received_bytes_per_member_second: 150,
    };
    const { values } = history.measure('local');
    for (const scope of ['', 'p/', 'idle/']) {
      for (const [key, rate] of Object.entries(rates)) expect(values[scope + key], scope + key).toEqual(rate);
    }
    expect(values).toMatchObject({
      'p.a/messages_per_member_second': 1.5,
      'p.a/bytes_per_member_second': 200,
      'p.b/messages_per_member_second': 0.5,
      'p.b/bytes_per_member_second': 50,
      'p.late/bytes_per_member_second': 0,
    });
  });

  it('are 0 for empty traffic lines only in the simulator', () => {
    const silent = new TrafficHistory().sent('n1', 0, 1, {});
    expect([silent.measure('sim').values[MEAN], silent.measure('local').values[MEAN]]).toEqual([0, undefined]);
  });

  const sending = (channel: TestChannel = MAP) => new TrafficHistory([channel]).sent('n1', 0, 1, { 'p.a': [2, 300] });
  const lossy = (channel: TestChannel = MAP) => sending(channel).fault(0, 'f', 'loss', 'start');
  const THROUGHOUT = 'faults were active throughout';

  it.each<[string, TrafficHistory, unknown[], unknown[]]>([
    ['no operation', sending(), [300, undefined], [undefined, 'no client read or wrote data']],
    [
      'an operation before 10 s',
      sending().request(9999, 'read'),
      [undefined, 'clients read or wrote data'],
      [undefined, undefined],
    ],
    ['an operation at 10 s', sending().request(10_000, 'read'), [300, undefined], [undefined, undefined]],
    ['a constant fault', lossy().request(10_000, 'read'), [undefined, THROUGHOUT], [undefined, THROUGHOUT]],
    [
      'a fault after an idle second',
      sending().fault(5000, 'f', 'loss', 'start').request(10_000, 'read'),
      [300, undefined],
      [undefined, THROUGHOUT],
    ],
    [
      'a fault in a cluster that never formed',
      lossy(MEMBERSHIP).lists(5, 'n1', 'n2').request(10_000, 'read'),
      [undefined, undefined],
      [undefined, undefined],
    ],
  ])('when idle and under load have a value or a reason, with %s', (_, history, idle, load) => {
    const { values, notDue } = history.measure();
    expect([`idle/${MEAN}`, `load/${MEAN}`].map((key) => [values[key], notDue[key]])).toEqual([idle, load]);
  });
});

describe('the message rate after the heal', () => {
  it('is that of the quietest second', () => {
    const history = new TrafficHistory().phase(2000, 'heal').phase(3000, 'final');
    for (const [second, count] of [8, 4, 6].entries()) {
      const sent = { 'p.a': [count, 0], 'p.b': [3, 0] } as const;
      for (const member of history.members) history.sent(member, second, second + 1, sent, { received: sent });
    }
    const { values, notDue } = history.measure();
    expect([values[SETTLED], notDue[SETTLED]]).toEqual([7, undefined]);
  });

  it('is not due without such a second, and unmeasured without traffic lines', () => {
    const { values, notDue } = new TrafficHistory().sent('n1', 0, 1, {}).measure();
    expect([values[SETTLED], notDue[SETTLED]]).toEqual([undefined, 'the run ended within a second of its last fault']);
    expect(new TrafficHistory().measure().notDue[SETTLED]).toBeUndefined();
  });
});

describe('bootstrap', () => {
  const KEYS = ['forming_ms', 'forming_bytes_per_member'];
  const outcomeOf = (history: TrafficHistory, changes: Partial<Plan> = {}) => {
    const { values, notDue } = history.end(3000).measure('sim', changes);
    return KEYS.map((key) => values[key] ?? notDue[key]);
  };
  const started = () =>
    new TrafficHistory([MEMBERSHIP]).sent('n1', 0, 1, { 'p.a': [4, 400] }, { firstSends: [[0, 100]] });
  const formed = () => started().lists(200, 'n1', 'n2').lists(500, 'n2', 'n1');

  it('lasts until all members list each other, and has the bytes per member until then', () => {
    // 100 bytes are certain, and half of the other 300 are estimated.
    expect(outcomeOf(formed())).toEqual([500, [125, 50, 200]]);
  });

  it('is censored if the cluster never forms, and unmeasured if no member reports a status', () => {
    expect(outcomeOf(started().lists(200, 'n1', 'n2'))).toEqual([
      [3000, 3000, null],
      [200, 200, null],
    ]);
    expect(outcomeOf(started())).toEqual([undefined, undefined]);
  });

  it('has no traffic if one protocol is a real system', () => {
    const channel = { name: 'p', protocol: 'p', settings: {} };
    const channels = [channel, { ...channel, name: 'q', system: true as const }];
    expect(outcomeOf(formed(), { channels })).toEqual([500, 'a real system starts before its traffic is counted']);
  });

  it.each<[string, TrafficHistory, Partial<Plan>]>([
    ['no membership protocol runs', new TrafficHistory(), {}],
    ['the cluster starts already formed', formed(), { hasFormed: true }],
    ['the cluster has one member', new TrafficHistory([MEMBERSHIP], ['n1']), {}],
  ])('is not due if %s', (reason, history, changes) => {
    expect(outcomeOf(history, changes)).toEqual([reason, reason]);
  });
});

describe('overhead', () => {
  const NO_WRITE = 'no client wrote data';
  const overheadOf = (history: TrafficHistory) => {
    const only = (all: object) =>
      Object.fromEntries(Object.entries(all).filter(([key]) => /messages_per_operation|redundancy/.test(key)));
    const { values, notDue } = history.measure();
    return { values: only(values), notDue: only(notDue) };
  };

  it('relates the messages of each protocol to its operations and to its remote updates', () => {
    const channels = [MEMBERSHIP, { name: 'a', role: 'map' }, { name: 'b', role: 'dissemination' }];
    const history = new TrafficHistory(channels, ['n1', 'n2', 'n3']).request(5, 'join');
    for (const version of ['v1', 'v2']) {
      const operation = history.invoke(10, 'n1', 'register', 'a', 'write', { key: 'k', value: version });
      history.observe(10, 'n1', 'a', { kind: 'apply', key: 'k', version, operation });
      for (const member of ['n2', 'n3']) history.observe(10, member, 'a', { kind: 'apply', key: 'k', version });
    }
    const operation = history.invoke(20, 'n1', 'broadcast', 'b', 'broadcast', 'x');
    history.observe(20, 'n1', 'b', { kind: 'broadcast', operation, sequence: 1 });
    for (const member of history.members)
      history.observe(30, member, 'b', { kind: 'deliver', origin: 'n1', originLife: 1, sequence: 1, value: 'x' });
    const received = { 'p.x': [50, 0], 'a.x': [12, 0], 'b.x': [3, 0] } as const;
    history.sent('n1', 0, 1, { 'p.x': [100, 0], 'a.x': [6, 0], 'a.y': [4, 0], 'b.x': [8, 0] }, { received });
    expect(overheadOf(history)).toEqual({
      values: {
        'a/messages_per_operation': 10 / 2,
        'b/messages_per_operation': 8,
        messages_per_operation: 18 / 3,
        'a/redundancy': 12 / 4,
        'b/redundancy': 3 / 2,
        redundancy: 15 / 6,
      },
      notDue: { 'p/messages_per_operation': NO_WRITE, 'p/redundancy': NO_WRITE },
    });
  });

  it.each([
    ['write', { redundancy: 'a real system does not report the writes that it applies' }],
    ['broadcast', {}],
  ])('of a real system counts each %s, but no read', (f, notDue) => {
    const history = new TrafficHistory([{ ...MEMBERSHIP, isSystem: true }]).sent('n1', 0, 1, { 'p.x': [6, 0] });
    expect(overheadOf(history.request(5, 'read').request(6, f).request(7, f))).toEqual({
      values: { 'p/messages_per_operation': 3, messages_per_operation: 3 },
      notDue,
    });
  });

  it('is not due without writes, and unmeasured without traffic lines', () => {
    const keys = ['p/messages_per_operation', 'p/redundancy', 'messages_per_operation', 'redundancy'];
    expect(overheadOf(new TrafficHistory().sent('n1', 0, 1, { 'p.x': [6, 0] }))).toEqual({
      values: {},
      notDue: Object.fromEntries(keys.map((key) => [key, NO_WRITE])),
    });
    expect(overheadOf(new TrafficHistory().request(5, 'write'))).toEqual({ values: {}, notDue: {} });
  });
});

it('the parameters of adaptive protocols are not due unless they have samples', () => {
  expect(new TrafficHistory().measure().notDue.adapted_fanout).toBe('no member adapted its parameters');
});

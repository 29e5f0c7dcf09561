import { describe, expect, it } from 'vitest';
import type { HistoryLine, TrafficLine } from '../model/history.ts';
import type { Plan } from '../model/plan.ts';
import { notDueReason, readMetric } from '../model/results/measurements.ts';
import { BandwidthLog, BYTE_COUNTS } from './bandwidth.ts';
import { TestHistory } from './history.testkit.ts';
import { measuredFrom, testPlan } from './metrics/metrics.testkit.ts';

const S = 1e9;
const MEMBERS = ['n1', 'n2'];

function traffic(from: number, until: number, bytes: number, more: Partial<TrafficLine> = {}): TrafficLine {
  const rest = { member: 'n1', life: 1, received: {}, dropped: {}, wallAheadMs: 0, monotonicMs: 0 };
  return { type: 'traffic', since: from * S, time: until * S, sent: { 'swim.ping': [1, bytes] }, ...rest, ...more };
}

/** Both members start at 0 and know each other from `formedAt` seconds on. */
function measure(lines: readonly Exclude<HistoryLine, { type: 'environment' }>[], formedAt = 0, cluster = 'sim') {
  const starts = MEMBERS.flatMap((member, index) => {
    const status = {
      kind: 'status',
      subject: `n${2 - index}`,
      subjectLife: 1,
      status: 'alive',
      incarnation: 0,
    } as const;
    return [
      { type: 'member', time: 0, member, life: 1, event: 'up', boot: 1 },
      { type: 'observe', time: formedAt * S, member, life: 1, channel: 'swim', ...status },
    ] as const;
  });
  const sorted = [...starts, ...lines].sort((a, b) => a.time - b.time);
  return measuredFrom(testPlan([], [], MEMBERS), sorted, cluster);
}

const seconds = (count: number, bytesAt: (second: number) => number): TrafficLine[] =>
  Array.from({ length: count }, (_, second) => traffic(second, second + 1, bytesAt(second)));

function read(at: number) {
  const rest = { process: 0, op: 0, member: 'n1', workload: 'register', channel: 'anti-entropy', value: null };
  return { type: 'invoke', time: at * S, planned: at * S, f: 'read', ...rest } as const;
}

it('keeps the peak second and the end of bootstrap in a run of many hours', () => {
  const lines = seconds(25_000, (second) => (second === 20_001 ? 5000 : second < 12_000 ? 300 : 100));
  const { metrics } = measure(lines, 12_000);
  expect(metrics.peak_bytes_per_second).toBe(5000);
  expect(metrics.forming_bytes_per_member).toBe((12_000 * 300) / 2);
  expect(metrics['idle/bytes_per_member_second']).toBeCloseTo(100 + 4900 / 13_000);
});

it('keeps the reads that compare data after the heal out of the load', () => {
  const heal = { type: 'phase', time: 1.8 * S, phase: 'heal' } as const;
  const plan = testPlan([], [], MEMBERS);
  const peaks = [plan, { ...plan, systemData: { isCompared: true } }].map(
    (each) => measuredFrom(each, [traffic(0, 1, 100), heal, traffic(1, 2, 300)], 'sim').metrics.peak_bytes_per_second,
  );
  expect(peaks).toEqual([300, 100]);
});

it('bounds the peak of a line that covers several seconds, and does not inflate that of a short one', () => {
  const run = measure([traffic(0, 10, 5000), traffic(10, 10.01, 100)]);
  expect(readMetric(run, 'peak_bytes_per_second')).toEqual({ value: 500, low: 500, high: 5000 });
});

it("adds headers by transport: a real system's packets, and streams among datagrams", () => {
  const sent = { 'swim.udp': [2, 0], 'swim.tcp': [3, 0], 'rumor.push': [5, 0] } as const;
  const { metrics } = measure([traffic(0, 1, 0, { sent, streamed: { sent: { 'rumor.push': [1, 4] }, received: {} } })]);
  expect(metrics['swim/wire_bytes_per_member_second']).toBe(2 * 28 + 3 * 52);
  expect(metrics['rumor/wire_bytes_per_member_second']).toBe(4 * 28 + 4 * 52);
});

it('counts a second in which a fault starts or ends neither as during the fault nor as idle', () => {
  const fault = (event: 'start' | 'end', at: number) =>
    ({ type: 'fault', time: at * S, fault: 'f', kind: 'loss', event }) as const;
  const bytes = [100, 900, 400, 900, 100];
  const { metrics } = measure([...seconds(5, (at) => bytes[at] ?? 0), fault('start', 1.5), fault('end', 3.5)]);
  expect(metrics).toMatchObject({ 'during:loss/peak_bytes_per_second': 400, 'idle/peak_bytes_per_second': 100 });
});

it('is idle until the first data operation, unless that is only a gap in the load', () => {
  const lines = seconds(30, (second) => (second < 20 ? 100 : 3000));
  const { metrics } = measure([...lines, read(20.5)]);
  expect(metrics).toMatchObject({ 'idle/bytes_per_member_second': 100, 'load/bytes_per_member_second': 3000 });
  expect(notDueReason(measure([...lines, read(3)]), 'idle/bytes_per_member_second')).toBeDefined();
});

it('has neither a value nor an excuse if the backend counted nothing', () => {
  const run = measure([traffic(0, 1, 0, { sent: {} })], 0.5, 'kubernetes');
  for (const key of ['bytes_per_member_second', 'forming_bytes_per_member'])
    expect([readMetric(run, key), notDueReason(run, key)]).toEqual([undefined, undefined]);
});

describe('the log of a run with bootstrap until 2 s, packet loss from 4 to 6 s, load from 8 s and the heal at 12 s', () => {
  function emptyLog(channels: readonly string[] = [], change: Partial<Plan> = {}): BandwidthLog {
    const history = new TestHistory({ channels: [] });
    history.fault(4000, 'f', 'loss', 'start').fault(5000, 'g', 'loss', 'start').fault(5200, 'f', 'loss', 'end');
    const { facts, timeline, plan } = history.fault(6000, 'g', 'loss', 'end').phase(12_000, 'heal').context();
    for (const line of history.lines) facts.line(line);
    const log = new BandwidthLog(timeline, channels, () => 2 * S, { plan: { ...plan, ...change } });
    for (const line of [{ ...read(1), f: 'members' }, read(8), read(9)]) log.invoke(line);
    return log;
  }

  function logOf(lines: readonly TrafficLine[], ...options: Parameters<typeof emptyLog>): BandwidthLog {
    const log = emptyLog(...options);
    for (const line of lines) log.add(line);
    log.flush();
    return log;
  }

  it('has the rates of each count, in total and by protocol, and the totals of each kind', () => {
    const lines = [
      traffic(0, 2, 0, { sent: { 'swim.ping': [2, 200] }, received: { 'swim.ack': [1, 50] } }),
      traffic(0, 1, 0, { member: 'n2', sent: { 'rumor.push': [3, 300] }, received: { 'swim.ping': [4, 400] } }),
      traffic(2, 4, 0, { sent: { 'swim.ping': [5, 600] }, received: { 'swim.ack': [3, 150] } }),
      traffic(0, 1, 9000, { member: 'n9' }),
    ];
    const { scopes, kinds } = logOf(lines, ['swim', 'rumor']);
    expect(['', 'swim', 'rumor'].map((scope) => scopes.get(scope))).toMatchObject([
      { seconds: 5, messages: 10 },
      { seconds: 5, messages: 7 },
      { seconds: 5, messages: 3 },
    ]);
    // Each datagram has 28 bytes of headers.
    expect(BYTE_COUNTS.map((count) => scopes.get('')?.rates(count))).toEqual([
      { mean: 1100 / 5, busiest: 300, peak: [300, 600] },
      { mean: 1380 / 5, busiest: 384, peak: [384, 740] },
      { mean: 600 / 5, busiest: 400, peak: [400, 400] },
      { mean: 824 / 5, busiest: 512, peak: [512, 512] },
    ]);
    expect(scopes.get('swim')?.rates('bytes')).toEqual({ mean: 160, busiest: 200, peak: [300, 600] });
    expect(BYTE_COUNTS.map((count) => scopes.get('rumor')?.rates(count).mean)).toEqual([60, 384 / 5, 0, 0]);
    expect(Object.fromEntries(kinds)).toEqual({
      'swim.ping': { messages: 7, bytes: 800, wireBytes: 996 },
      'rumor.push': { messages: 3, bytes: 300, wireBytes: 384 },
    });
  });

  it.each([
    [0.5, 100, [100, 100]],
    [1.5, 300, [200, 200]],
    [1.75, 350, [200, 350]],
  ])('bounds the peak of a line of %d s with %i bytes by %j', (length, bytes, peak) => {
    expect(
      logOf([traffic(0, length, bytes)])
        .scopes.get('')
        ?.rates('bytes').peak,
    ).toEqual(peak);
  });

  it.each([
    [1.5, 2.5, ['']],
    [2, 3, ['', 'idle']],
    [3, 3, []],
    [3, 4, ['', 'idle']],
    [3.5, 4.5, ['']],
    [4, 6, ['', 'during:loss']],
    [5.5, 6.5, ['']],
    [6, 7, ['', 'idle']],
    [7, 8, ['', 'idle']],
    [7.5, 8.5, ['']],
    [7.6, 8.6, ['', 'load']],
    [11, 12.5, ['', 'load']],
    [11.5, 12.5, []],
  ])('counts a line from %d to %d s in the scopes %j', (from, until, scopes) => {
    expect([...logOf([traffic(from, until, 100)]).scopes.keys()]).toEqual(scopes);
  });

  const closing = { healAtMs: 12_000, pollEveryMs: 100, deadlineMs: 1000 };

  it.each<[Partial<Plan>, number]>([
    [{ closing: { ...closing, loadEndMs: 10_000 } }, 10],
    [{ systemData: { isCompared: true } }, 11],
    [{ systemData: { isCompared: true, hasLocalReads: true } }, 12],
    [{ systemData: { isCompared: false } }, 12],
  ])('with %j counts the first %i s', (change, expected) => {
    expect(
      logOf(
        seconds(14, () => 100),
        [],
        change,
      ).scopes.get('')?.seconds,
    ).toBe(expected);
  });

  it.each<[string, TrafficLine, BandwidthLog['bootstrap']]>([
    [
      'ends with it',
      traffic(1, 2, 0, { sent: { 'a.b': [1, 70], 'a.c': [1, 30] } }),
      { bytes: 100, low: 100, high: 100 },
    ],
    ['begins after it', traffic(2, 3, 100), { bytes: 0, low: 0, high: 0 }],
    ['spans its end', traffic(1, 5, 400), { bytes: 100, low: 0, high: 400 }],
    [
      'has the times of some messages before its end',
      traffic(1, 3.5, 450, {
        firstSends: [
          [1.2 * S, 30],
          [1.5 * S, 20],
        ],
      }),
      { bytes: 50 + 400 / 4, low: 50, high: 450 },
    ],
    [
      'has the times of all messages before its end',
      traffic(1, 3.5, 450, {
        firstSends: [
          [1.5 * S, 30],
          [2 * S, 20],
        ],
      }),
      { bytes: 30, low: 30, high: 30 },
    ],
  ])('bounds the bytes of bootstrap in a line that %s', (_, line, expected) => {
    expect(logOf([line]).bootstrap).toEqual(expected);
  });

  it('buffers fewer than 10,000 lines', () => {
    const log = emptyLog();
    const line = traffic(13, 14, 100);
    log.add(traffic(0, 1, 100));
    for (let count = 2; count < 10_000; count++) log.add(line);
    expect(log.scopes.size).toBe(0);
    log.add(line);
    expect(log.scopes.size).toBe(1);
  });
});

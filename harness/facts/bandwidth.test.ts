import { expect, it } from 'vitest';
import type { HistoryLine, TrafficLine } from '../model/history.ts';
import { notDueReason, readMetric } from '../model/measurements.ts';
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

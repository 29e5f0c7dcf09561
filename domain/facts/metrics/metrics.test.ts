import { describe, expect, it } from 'vitest';
import type { Data, MemberStatus, Observation } from '../../../impl/protocol.ts';
import type { HistoryLine } from '../../model/history.ts';
import type { Metric, Metrics } from '../../model/results/measurements.ts';
import { metricSpec } from './catalogue.ts';
import { Distribution } from './distribution.ts';
import { testMetrics, testPlan } from './metrics.testkit.ts';

const MS = 1e6;
const MEMBERS = ['n1', 'n2', 'n3', 'n4'];

/** Builds history lines, with times in ms. All members are up in life 1 from time 0. */
class HistoryBuilder {
  readonly lines: HistoryLine[] = MEMBERS.map((member) => up(member, 0));
  #op = 0;

  add(...lines: HistoryLine[]): this {
    this.lines.push(...lines);
    return this;
  }

  invoke(sentMs: number, workload: string, channel: string, f: string, value: Data = null): number {
    const op = this.#op++;
    // Sent 1 ms late, to show that latency does not count from the planned time.
    const time = sentMs * MS;
    const planned = (sentMs - 1) * MS;
    this.add({ type: 'invoke', time, process: op, op, member: 'n1', workload, channel, f, value, planned });
    return op;
  }

  complete(atMs: number, op: number, type: 'ok' | 'fail' | 'info'): this {
    return this.add({ type, time: atMs * MS, process: op, op, member: 'n1', f: 'x' });
  }

  observe(atMs: number, member: string, channel: string, observation: Observation): this {
    return this.add({ type: 'observe', time: atMs * MS, member, life: 1, channel, ...observation });
  }

  status(atMs: number, member: string, subject: string, status: MemberStatus, incarnation = 0): this {
    return this.observe(atMs, member, 'swim', { kind: 'status', subject, subjectLife: 1, status, incarnation });
  }

  view(atMs: number, member: string, round: number, channel: string, digest: string): this {
    return this.add({ type: 'view', time: atMs * MS, member, life: 1, round, channel, digest });
  }

  fold(plan = testPlan()): Metrics {
    const metrics = testMetrics(plan);
    for (const line of this.lines) metrics.line(line);
    return metrics.end();
  }
}

function up(member: string, atMs: number, life = 1): HistoryLine {
  return { type: 'member', time: atMs * MS, member, life, event: 'up', boot: 1 };
}

function distribution(metrics: Metrics, name: string): Metric {
  const metric = metrics[name];
  if (metric === undefined || typeof metric === 'number') throw new Error(`${name} is ${String(metric)}`);
  return metric;
}

describe('Distribution', () => {
  it('has percentiles accurate to three digits, and an exact mean, min and max', () => {
    const numbers = new Distribution();
    for (let ms = 1; ms <= 1000; ms++) numbers.record(ms);
    const metric = numbers.metric('ms');
    expect(metric).toMatchObject({ unit: 'ms', count: 1000, mean: 500.5, min: 1, max: 1000 });
    for (const [statistic, value] of [
      ['p50', 500],
      ['p90', 900],
      ['p95', 950],
      ['p99', 990],
      ['p999', 999],
    ] as const) {
      expect(Math.abs(metric[statistic] / value - 1)).toBeLessThan(0.001);
    }
  });

  it('records a day as well as a microsecond', () => {
    const numbers = new Distribution();
    numbers.record(0.001);
    numbers.record(86_400_000);
    expect(numbers.metric('ms')).toMatchObject({ min: 0.001, max: 86_400_000, p999: 86_400_000 });
  });

  it('rejects NaN and Infinity', () => {
    expect(() => new Distribution().record(Number.NaN)).toThrow('NaN');
    expect(() => new Distribution().record(Number.POSITIVE_INFINITY)).toThrow('Infinity');
  });
});

describe('operations', () => {
  it('are timed from the request, per workload and per fault', () => {
    const lines = new HistoryBuilder();
    const first = lines.invoke(100, 'register', 'anti-entropy', 'read');
    lines.complete(110, first, 'ok');
    lines.add({ type: 'fault', time: 200 * MS, fault: 'p1', kind: 'partition', event: 'start' });
    const second = lines.invoke(300, 'broadcast', 'rumor', 'broadcast');
    lines.add({ type: 'fault', time: 310 * MS, fault: 'p1', kind: 'partition', event: 'end' });
    lines.complete(330, second, 'ok');
    lines.complete(401, lines.invoke(400, 'register', 'anti-entropy', 'read'), 'fail');
    lines.complete(1400, lines.invoke(400, 'register', 'anti-entropy', 'read'), 'info');
    const metrics = lines.fold();
    expect(distribution(metrics, 'operation_ms')).toMatchObject({ count: 3, never: 1, min: 10, p50: 30, max: 1000 });
    expect(distribution(metrics, 'register/operation_ms')).toMatchObject({ count: 2, min: 10 });
    expect(distribution(metrics, 'during:partition/operation_ms')).toMatchObject({ count: 1, mean: 30 });
    expect(metrics).toMatchObject({
      operations_ok: 2,
      operations_fail: 1,
      operations_info: 1,
      operations_ok_share: 0.5,
      'register/operations_ok': 1,
      'broadcast/operations_ok_share': 1,
    });
  });
});

describe('traffic', () => {
  it('is measured per second of member uptime: overall, per channel and per message kind', () => {
    const lines = new HistoryBuilder();
    const sent = { 'swim.ping': [10, 1000], 'swim.ack': [10, 500], 'rumor.push': [5, 500] } as const;
    const received = { 'swim.ping': [9, 900], 'rumor.push': [6, 600] } as const;
    for (const member of ['n1', 'n2']) {
      const rest = { life: 1, since: 0, dropped: {}, wallAheadMs: 0, monotonicMs: 2000, stalledMs: 0 };
      lines.add({ type: 'traffic', time: 2000 * MS, member, sent, received, ...rest });
    }
    const deliver: Observation = { kind: 'deliver', origin: 'n1', originLife: 1, sequence: 7, value: 'x' };
    // The origin needs no message to deliver.
    for (const member of MEMBERS) lines.observe(100, member, 'rumor', deliver);
    expect(lines.fold()).toMatchObject({
      bytes_per_member_second: 1000,
      messages_per_member_second: 12.5,
      'swim/bytes_per_member_second': 750,
      'swim.ping/messages_per_member_second': 5,
      'rumor/redundancy': 4,
      redundancy: 4,
    });
  });
});

it('records the parameters after each adaptation, overall and per channel', () => {
  const lines = new HistoryBuilder();
  const adapt = { kind: 'adapt', pullProbability: 0.3, fanout: 3 } as const;
  lines.observe(10, 'n1', 'hybrid', { ...adapt, pushProbability: 0.45, usefulness: 0.125 });
  lines.observe(20, 'n2', 'hybrid', { ...adapt, pushProbability: 0.55, usefulness: 0.375 });
  const folded = lines.fold();
  expect(distribution(folded, 'hybrid/push_probability')).toMatchObject({ unit: 'share', count: 2, mean: 0.5 });
  expect(distribution(folded, 'push_probability')).toMatchObject({ min: 0.45, max: 0.55 });
  expect(distribution(folded, 'hybrid/pull_probability')).toMatchObject({ min: 0.3, max: 0.3 });
  expect(distribution(folded, 'hybrid/adapted_fanout')).toMatchObject({ unit: 'count', p50: 3 });
  expect(distribution(folded, 'hybrid/usefulness')).toMatchObject({ unit: 'ratio', mean: 0.25 });
});

it('produces only metrics that are in the catalogue', () => {
  const lines = new HistoryBuilder();
  lines.complete(110, lines.invoke(100, 'register', 'anti-entropy', 'read'), 'ok');
  lines.status(1000, 'n1', 'n2', 'suspect').status(4000, 'n1', 'n2', 'alive', 1);
  const probabilities = { pushProbability: 0.5, pullProbability: 0.5 };
  lines.observe(10, 'n1', 'hybrid', { kind: 'adapt', ...probabilities, fanout: 3, usefulness: 0.5 });
  for (const name of Object.keys(lines.fold())) {
    expect(metricSpec(name.slice(name.lastIndexOf('/') + 1)), name).toBeDefined();
  }
});

it('folds ten thousand operations without retaining them', () => {
  const metrics = testMetrics(testPlan());
  for (const member of MEMBERS) metrics.line(up(member, 0));
  for (let op = 0; op < 10_000; op++) {
    const time = op * MS;
    const base = { process: op, op, member: 'n1' } as const;
    const invoke = {
      workload: 'register',
      channel: 'anti-entropy',
      f: 'write',
      value: { key: 'k', value: op },
      planned: time,
    } as const;
    metrics.line({ type: 'invoke', time, ...base, ...invoke });
    const observed = { type: 'observe', life: 1, channel: 'anti-entropy', kind: 'apply', key: 'k' } as const;
    const version = String(op).padStart(5, '0');
    metrics.line({ ...observed, time, member: 'n1', version, operation: op });
    // Each write reaches only half of the members before the next one overwrites it.
    metrics.line({ ...observed, time: time + MS, member: 'n2', version });
    metrics.line({ type: 'ok', time: time + MS, ...base, f: 'write', value: { version } });
  }
  const folded = metrics.end();
  expect(distribution(folded, 'operation_ms')).toMatchObject({ count: 10_000, mean: 1 });
  expect(distribution(folded, 'write_p50_ms')).toMatchObject({ count: 10_000, max: 1 });
  expect(distribution(folded, 'write_all_ms').never).toBe(10_000);
});

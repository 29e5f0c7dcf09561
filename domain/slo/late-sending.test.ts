import { describe, expect, it } from 'vitest';
import { pairedGate } from '../../harness/gates/multi-run/paired-gate.testkit.ts';
import { TestHistory } from '../facts/history.testkit.ts';
import { LATENCY_METRICS } from '../facts/metrics/declarations/load.ts';
import { measuredFrom, testPlan } from '../facts/metrics/metrics.testkit.ts';
import type { HistoryLine } from '../model/history.ts';
import type { Measurements } from '../model/results/measurements.ts';
import { judgeSlo } from './evaluate.ts';
import { MultiRunEvaluator } from './over-runs.ts';
import { runValuesOf } from './run-values.ts';
import { parseSlo } from './slo-file.ts';

const MS = 1e6;
const MEMBERS = ['n1', 'n2', 'n3'];
const SPAN = { since: 1000 * MS, time: 3000 * MS };
const STALL: HistoryLine = { type: 'lateness', ...SPAN, lateMs: 1900 };
const BLOCKED: HistoryLine = {
  type: 'traffic',
  member: 'n1',
  life: 1,
  ...SPAN,
  sent: {},
  received: {},
  dropped: {},
  wallAheadMs: 0,
  monotonicMs: 2000,
  lateMs: 0,
  blocked: { since: SPAN.since, until: SPAN.time, ms: 2000, lagMs: 1900, call: 'view' },
};

/** A read is on time during a fault. A write and a broadcast are sent late, after it. Everything takes 10 ms. */
function runWith(delayMs: number, ...causes: HistoryLine[]): Measurements {
  const history = new TestHistory({ channels: [] }).fault(500, 'f', 'loss', 'start');
  history.complete(610, history.invoke(600, 'n1', 'register', 'anti-entropy', 'read', { key: 'k' }), 'ok');
  history.fault(2000, 'f', 'loss', 'end');
  const write = history.invoke(3000, 'n1', 'register', 'anti-entropy', 'write', { key: 'k', value: 'v' });
  history.observe(3000, 'n1', 'anti-entropy', { kind: 'apply', key: 'k', version: 'v', operation: write });
  const operation = history.invoke(3000, 'n1', 'broadcast', 'rumor', 'broadcast', 'x');
  history.observe(3000, 'n1', 'rumor', { kind: 'broadcast', operation, sequence: 1 });
  history.complete(3010, write, 'ok', { version: 'v' }).complete(3010, operation, 'ok');
  for (const member of MEMBERS) {
    history.observe(3010, member, 'anti-entropy', { kind: 'apply', key: 'k', version: 'v' });
    history.observe(3010, member, 'rumor', { kind: 'deliver', origin: 'n1', originLife: 1, sequence: 1, value: 'x' });
  }
  for (const cause of causes) history.add(cause);
  const delay = (line: HistoryLine): HistoryLine =>
    line.type === 'invoke' && line.f !== 'read' ? { ...line, planned: line.time - delayMs * MS } : line;
  return measuredFrom(testPlan(history.operations, [], MEMBERS), history.end(9000).lines.map(delay), 'local');
}

const sloOf = (name: string, threshold: string) => parseSlo(name, threshold, name, { workloads: [], channels: [] });

describe('an SLO', () => {
  it.each([...LATENCY_METRICS, 'during:loss/operation_ms'])('on %s must hold from the planned sending', (key) => {
    const results = ['< 5ms', '< 1810ms', '<= 1810ms'].map((threshold) =>
      judgeSlo(sloOf(`${key}.max`, threshold), runWith(1800, BLOCKED)),
    );
    expect(results.map(({ status }) => status)).toEqual(['missed', 'unknown', 'met']);
    expect(results[1]).toMatchObject({ measured: 10, reason: expect.stringContaining('view()') });
  });

  it('allows for the resolution of timers', () => {
    expect(judgeSlo(sloOf('operation_ms.max', '< 11ms'), runWith(2)).status).toBe('met');
  });

  it('knows who delayed the requests', () => {
    const lags = [[BLOCKED], [STALL], [BLOCKED, STALL], []].map((causes) => runWith(1800, ...causes).fromPlan?.lag.by);
    expect(lags).toEqual(['adapter', 'host', 'host', 'hearsay']);
  });

  it.each([
    ['p50', '< 1s', 'unknown'],
    ['p50', '< 1s in 2 of 3 runs', 'met'],
    ['p50', '< 1s over all runs', 'met'],
    ['p95', '< 1s over all runs', 'unknown'],
  ])('on %s of "%s" is %s if one of three runs was late', (statistic, threshold, status) => {
    const slo = sloOf(`operation_ms.${statistic}`, threshold);
    const evaluator = new MultiRunEvaluator([slo]);
    for (const run of [runWith(0), runWith(1800, BLOCKED), runWith(5)])
      evaluator.add({ ...run, verdict: 'valid', slos: [judgeSlo(slo, run)] });
    const [result] = evaluator.end();
    expect([result?.status, result?.reason?.includes('view()')]).toEqual([status, status === 'unknown' || undefined]);
  });
});

describe('a comparison', () => {
  const sideOf = (delayMs: number) => runValuesOf(runWith(delayMs, BLOCKED));

  it.each([
    [0, 1800, 2],
    [900, 1800, 2],
    [1800, 1800, 0],
    [1800, 0, 0],
    [0, 8, 0],
  ])('of requests that are %i ms and then %i ms late exits with %i', (before, after, expected) => {
    const { code, comparison } = pairedGate(() => [sideOf(before), sideOf(after)]);
    expect([code, comparison.missing?.includes('view()')]).toEqual([expected, expected === 2 || undefined]);
  });

  it('does not pass if blocking may have hidden a violation', () => {
    const verdictOf = (pair: number): string => (pair === 0 ? 'unknown' : 'valid');
    expect(pairedGate((pair) => [sideOf(900), { ...sideOf(900), verdict: verdictOf(pair) }]).code).toBe(2);
  });
});

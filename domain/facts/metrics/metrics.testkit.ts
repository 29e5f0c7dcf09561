/** Test support: a small plan, and metrics computed from hand-written history lines. */
import { faultFreeConditions } from '../../../impl/protocol.testkit.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import type { CheckedChannel } from '../../model/claims/channel-claims.ts';
import { plannedKinds } from '../../model/claims/conditions.ts';
import type { HistoryLine } from '../../model/history.ts';
import type { Plan, PlannedOperation } from '../../model/plan.ts';
import type { Measurements, Metrics } from '../../model/results/measurements.ts';
import { Facts } from '../facts.ts';
import { MetricRecorder } from './recorder.ts';

export const CHANNELS: readonly (readonly [name: string, role: string, converges: boolean])[] = [
  ['swim', 'membership', true],
  ['rumor', 'dissemination', false],
  ['anti-entropy', 'map', true],
];

export function testPlan(
  operations: readonly PlannedOperation[] = [],
  faults: readonly PlannedFault[] = [],
  members: readonly string[] = ['n1', 'n2', 'n3', 'n4'],
): Plan {
  return {
    format: 'hearsay-plan',
    version: 1,
    seed: 'test',
    members: members.map((name) => ({ name, startAtMs: 0 })),
    channels: CHANNELS.map(([name]) => ({ name, protocol: name, settings: {} })),
    workloads: [
      { name: 'register', channel: 'anti-entropy', ratePerSecond: 1 },
      { name: 'broadcast', channel: 'rumor', ratePerSecond: 1 },
    ],
    operations,
    faults,
    operationTimeoutMs: 1000,
    closing: { healAtMs: 10_000, pollEveryMs: 100, deadlineMs: 5000 },
    network: { latencyMs: 1, jitterMs: 0 },
  };
}

/** Folds lines into metrics. */
export function testMetrics(plan: Plan): { line(line: HistoryLine): void; end(): Metrics } {
  const { line, end } = testRecorder(plan, 'sim');
  return { line, end: () => end().metrics };
}

/** Returns the metrics of these lines, with their bounds and the reasons why others are not due. */
export function measuredFrom(plan: Plan, lines: readonly HistoryLine[], cluster = 'sim'): Measurements {
  const recorder = testRecorder(plan, cluster);
  for (const line of lines) recorder.line(line);
  return recorder.end();
}

function testRecorder(plan: Plan, cluster: string): { line(line: HistoryLine): void; end(): Measurements } {
  const channels = CHANNELS.map(
    ([name, role, converges]): CheckedChannel => ({
      name,
      plan: { name, protocol: name, settings: {} },
      role,
      converges,
      claims: [],
      bounds: {},
    }),
  );
  const conditions = faultFreeConditions(plan.members.length);
  const recorder = new MetricRecorder();
  const facts = new Facts({ plan, channels, conditions, sink: recorder, cluster });
  const planned = plannedKinds(plan.operations);
  const context = { plan, planned, cluster, channels, conditions, facts, timeline: facts.timeline };
  return { line: (line) => facts.line(line), end: () => recorder.end(context) };
}

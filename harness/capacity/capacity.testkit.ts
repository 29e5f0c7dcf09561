/** Synthetic runs, whose growth is known. */

import type { Metric, Metrics } from '../../domain/model/results/measurements.ts';
import { builtinProtocols } from '../app/protocol-registry.ts';
import { Estimates } from './estimates.ts';
import type { SyncScales } from './growth.ts';
import { aggregateCapacity, type CapacityRun, type PreformedRun } from './rows.ts';
import type { Study } from './study.ts';

export const metric = (p50: number, p99: number): Metric => {
  return { unit: 'ms', count: 9, mean: p50, min: 0, p50, p90: p99, p95: p99, p99, p999: p99, max: p99 };
};

export function run(nodes: number, metrics: Metrics, overrides: Partial<CapacityRun> = {}): CapacityRun {
  const members = Array.from({ length: nodes }, (_, index) => ({ name: `n${index + 1}`, startAtMs: 0 }));
  const channels = [{ name: 'rumor', protocol: 'rumor', settings: {} }];
  const workloads = [{ name: 'broadcast', channel: 'rumor', ratePerSecond: nodes / 2 }];
  return { seed: 's', plan: { members, channels, workloads }, verdict: 'valid', metrics, ...overrides };
}

/** The metrics of a run in which the mean, the peak and failure detection all have this value. */
export const metricsOf = (value: number): Metrics => ({
  wire_bytes_per_member_second: value,
  'rumor.sync/wire_bytes_per_member_second': value,
  peak_wire_bytes_per_second: value,
  'after:kill/peak_wire_bytes_per_second': value,
  detection_ms: metric(value, value),
});

/** Returns the estimates from three runs at each size. */
export function estimatesOf(
  runAt: (members: number) => CapacityRun,
  scales: SyncScales = () => undefined,
  preformed: readonly PreformedRun[] = [],
): Estimates {
  const runs = [6, 12, 18, 24, 48].flatMap((members) => [runAt(members), runAt(members), runAt(members)]);
  return new Estimates(aggregateCapacity(runs, [], [], preformed), scales);
}

export const studyOf = (request: Study['request'], estimates: Estimates): Study => ({
  request,
  protocols: builtinProtocols(),
  byLoad: [estimates],
  runs: estimates.capacity.runs,
  runMsAt: (members) => 1000 * members,
});

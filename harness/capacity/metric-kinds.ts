/** Which metrics are extrapolated, with which shapes, and how far they may be off. */
import { LATENCY_METRICS } from '../../domain/facts/metrics/declarations/load.ts';
import { splitStatistic } from '../../domain/model/results/measurements.ts';
import { PEERS } from './rows.ts';
import { costShapes, latencyShapes, PEER_SHAPES, stateShapes } from './shapes.ts';

/** The ratios of prediction to actual value within which a fit, or a model, counts as right. */
export const TOLERANCES = {
  mean: [0.85, 1.15],
  peak: [1 / 1.5, 1.5],
  latency: [0.75, 1.25],
  cpu: [0.65, 1.35],
  memory: [0.65, 1.35],
  peers: [0.75, 1.25],
} as const;
export type MetricKind = keyof typeof TOLERANCES;

/**
 * `scatter` is that of real runs, which a closer fit does not disprove. `drift` is the error that a fit is assumed to
 * gain with each doubling beyond the runs, even if its test shows less. Both are relative.
 */
export const KINDS = {
  mean: { shapes: costShapes, scatter: 0.02, drift: 0.06 },
  peak: { shapes: stateShapes, scatter: 0.1, drift: 0.2 },
  latency: { shapes: latencyShapes, scatter: 0.05, drift: 0.1 },
  cpu: { shapes: costShapes, scatter: 0.11, drift: 0.1 },
  memory: { shapes: stateShapes, scatter: 0.025, drift: 0.08 },
  peers: { shapes: () => PEER_SHAPES, scatter: 0.04, drift: 0.03 },
} as const;
/** A simulation has no noise from the host, and less that small clusters do not show. */
export const SIMULATED = { scatter: 0.25, drift: 0.5 };

/** Returns undefined for a metric that is never extrapolated. */
export function kindOfMetric(figure: string): MetricKind | undefined {
  if (figure.endsWith('bytes_per_member_second')) return 'mean';
  if (figure.endsWith('cpu_cores')) return 'cpu';
  if (figure === 'memory_bytes') return 'memory';
  if (figure === PEERS) return 'peers';
  if (/^(peak|busiest)_/.test(figure)) return 'peak';
  return ['detection_ms', ...LATENCY_METRICS].includes(splitStatistic(figure).key) ? 'latency' : undefined;
}

/** Returns the key of all traffic for that between regions, and any other key unchanged. */
export const allTrafficOf = (figure: string): string => figure.replace('cross_region_', '');

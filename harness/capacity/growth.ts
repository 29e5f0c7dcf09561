/** Chooses how each metric is fitted, and how close the fit must come to the largest size. */
import { BYTE_COUNTS } from '../facts/bandwidth.ts';
import { meanKey } from '../facts/metrics/declarations/bandwidth.ts';
import { channelOf } from '../facts/traffic.ts';
import { splitStatistic } from '../model/results/measurements.ts';
import { type Curve, type Extrapolation, extrapolate, type Fitter, type SizeSample } from './extrapolation.ts';
import { type Capacity, PEAK_EVENTS, PHASE_SCOPES, rowsOf } from './rows.ts';
import { fitScalingModel, meanShapes, type ScalingModelName, SHAPES } from './scaling-model.ts';

/** The ratios of prediction to actual value within which a fit, or a model, counts as right. */
export const TOLERANCES = { mean: [0.85, 1.15], peak: [1 / 1.5, 1.5], latency: [0.75, 1.25] } as const;
type MetricKind = keyof typeof TOLERANCES;

/** A real system has more that small clusters do not show. */
const MIN_DRIFT = { simulated: 0.03, measured: 0.05 } as const;
/**
 * In a larger cluster more transfers fall into one second: a restart in the consul model has 5 syncs at 50 members, and
 * 13 at 500.
 */
const MIN_PEAK_DRIFT_UP = 0.2;
const MEANS = BYTE_COUNTS.map(meanKey);
const LATENCIES = ['detection_ms', 'delivery_ms', 'broadcast_all_ms', 'write_all_ms'];
/** The kinds of message that carry full-state syncs. */
const SYNC_KIND = /\.(sync[^.]*|tcp)$/;

/** Returns a protocol's `syncIntervalScale`. */
export type SyncScales = (protocol: string) => ((members: number) => number) | undefined;

export interface Growth extends Extrapolation {
  readonly law: ScalingModelName | 'by kind of message' | 'by event' | 'by load';
}

/** Returns undefined for a metric that is never extrapolated. */
export function kindOfMetric(figure: string): MetricKind | undefined {
  if (MEANS.includes(figure)) return 'mean';
  if (/^(peak|busiest)_/.test(figure)) return 'peak';
  return LATENCIES.includes(splitStatistic(figure).key) ? 'latency' : undefined;
}

type Samples = readonly Pick<SizeSample, 'members' | 'values'>[];

function modelOf(
  samples: Samples,
  shapes: Parameters<typeof fitScalingModel>[1],
  ...[maxMembers, factor]: Parameters<Fitter>
) {
  const points = samples
    .filter(({ members }) => members <= maxMembers)
    .flatMap(({ members, values }) => values.map((value) => ({ members, value: value * factor(members) })));
  return fitScalingModel(points, shapes);
}

function combined(curves: readonly Curve[], combine: (values: readonly number[]) => number): Curve {
  const endAt = (members: number, end: 0 | 1): number => combine(curves.map(({ rangeAt }) => rangeAt(members)[end]));
  return {
    at: (members) => combine(curves.map(({ at }) => at(members))),
    rangeAt: (members) => [endAt(members, 0), endAt(members, 1)],
  };
}

/**
 * Each kind of message has its own shape. What is received is what is sent, less the fraction that was lost at the
 * largest size.
 */
function meanFitter(capacity: Capacity, figure: string, scope: string, scales: SyncScales): Fitter {
  const kinds = [...(figure.includes('wire') ? capacity.sentOnWire : capacity.sent)].filter(
    ([kind]) => scope === '' || scope === kind || scope === channelOf(kind),
  );
  return (maxMembers, factor) => {
    const models = kinds.map(([kind, samples]) => {
      const shapes = meanShapes(SYNC_KIND.test(kind) ? scales(channelOf(kind)) : undefined);
      return modelOf(samples, shapes, maxMembers, factor);
    });
    const meanOf = (name: string): number =>
      rowsOf(capacity, name, scope).findLast(({ members }) => members <= maxMembers)?.mean ?? 0;
    const ratio = figure.startsWith('received_') ? meanOf(figure) / meanOf(figure.slice('received_'.length)) || 0 : 1;
    return combined(models, (values) => ratio * values.reduce((sum, value) => sum + value, 0));
  };
}

/** Each event has its own shape, since the one with the highest peak may change with the size. */
export function eventPeaks(capacity: Capacity, figure: string, ...fitted: Parameters<Fitter>) {
  return PEAK_EVENTS.flatMap((event) => {
    const rows = rowsOf(capacity, figure, PHASE_SCOPES[event]);
    return rows.length === 0 ? [] : [{ event, ...modelOf(rows, SHAPES.peak, ...fitted) }];
  });
}

/**
 * Returns undefined if the metric is never extrapolated, or has too few sizes. `scope` is a protocol, or empty for all.
 */
export function growthOf(capacity: Capacity, figure: string, scope: string, scales: SyncScales): Growth | undefined {
  const kind = kindOfMetric(figure);
  const rows = rowsOf(capacity, figure, scope);
  if (kind === undefined || rows[0] === undefined || scope === PHASE_SCOPES.bootstrap) return undefined;
  const drift = MIN_DRIFT[rows[0].basis];
  const limits = {
    tolerance: TOLERANCES[kind],
    minDrift: [drift, kind === 'peak' ? MIN_PEAK_DRIFT_UP : drift],
  } as const;
  const growthWith = (law: Growth['law'], fit: Fitter): Growth | undefined => {
    const extrapolation = extrapolate(rows, fit, limits);
    return extrapolation && { ...extrapolation, law };
  };
  if (kind === 'mean') return growthWith('by kind of message', meanFitter(capacity, figure, scope, scales));
  if (figure.startsWith('peak_') && scope === '') {
    return growthWith('by event', (...fitted) =>
      combined(eventPeaks(capacity, figure, ...fitted), (peaks) => Math.max(0, ...peaks)),
    );
  }
  // Only SWIM has a theoretical detection time.
  const isStepped =
    figure.startsWith('detection_ms') && capacity.theory.some((each) => each.figure === 'detection_ms.max');
  const shapes = kind === 'peak' ? SHAPES.peak : isStepped ? SHAPES.steppedLatency : SHAPES.latency;
  const { name } = modelOf(rows, shapes, Number.POSITIVE_INFINITY, () => 1);
  return growthWith(name, (...fitted) => modelOf(rows, shapes, ...fitted));
}

/** Which values of a real system's runs can be used, and why the others cannot. */

import { OVERLOADED } from '../../domain/model/recorded/overload.ts';
import { splitStatistic } from '../../domain/model/results/measurements.ts';
import { MAX_RATE_REACH, type Sampled } from './design.ts';
import { MIN_SIZES, type RunsByLoad } from './growth.ts';
import { distinctLoads, isSameLoad, isSamePoint, type Point, pointText, rateText, valuesOf } from './load.ts';
import type { MeasuredRun } from './measured-run.ts';
import { aggregateCapacity, type Capacity, scopedName } from './rows.ts';
import { sharedCoresReason } from './shared-cores.ts';

export interface Decline {
  /** Why the metric has no value. */
  readonly declined: string;
  /** Set if more runs here would not help: the host is too small, or the event does not always complete. */
  readonly cause?: 'host' | 'incomplete' | undefined;
}

export interface SystemRows extends Sampled {
  readonly byLoad: RunsByLoad;
  /** The runs of each size under the heaviest load that it had. */
  readonly capacity: Capacity;
  /** What the slowest uplink carries. */
  readonly uplinkBytesPerSecond?: number | undefined;
}

/**
 * Says why a run's value cannot be used. A load that was not carried spoils every value, an overloaded host the times,
 * and waiting for shared cores the latencies that it explains.
 */
export function whySpoilt(run: MeasuredRun, name: string): string | undefined {
  const isTime = splitStatistic(name).key.endsWith('_ms');
  return run.limit?.reason ?? sharedCoresReason(run, name) ?? (run.isOverloaded && isTime ? OVERLOADED : undefined);
}

const isSpoilt = (run: MeasuredRun, name: string): boolean => whySpoilt(run, name) !== undefined;

export function withUsableMetrics(run: MeasuredRun): MeasuredRun {
  // The overall peak needs a crash.
  const isUsable = (name: string) =>
    !isSpoilt(run, name) && (run.spec.kind === 'crash' || !/^([^:]+\/)?peak_/.test(name));
  return { ...run, metrics: Object.fromEntries(Object.entries(run.metrics).filter(([name]) => isUsable(name))) };
}

/** Leaves out an attempt that an overloaded host left undecided, if the other attempt at its plan is valid. */
export function withoutUndecidedAttempts(runs: readonly MeasuredRun[]): MeasuredRun[] {
  const isValidOtherwise = ({ spec }: MeasuredRun): boolean =>
    runs.some(
      ({ spec: other, verdict }) =>
        verdict === 'valid' && other.isRepeat !== spec.isRepeat && other.kind === spec.kind && isSamePoint(other, spec),
    );
  return runs.filter((run) => !(run.verdict === 'unknown' && run.isOverloaded && isValidOtherwise(run)));
}

export function systemRows(sampled: Sampled, wanted?: readonly string[]): SystemRows {
  const runs = sampled.runs.map(withUsableMetrics);
  const aggregate = (isIncluded: (run: MeasuredRun) => boolean) =>
    aggregateCapacity(runs.filter(isIncluded), [], wanted);
  const firstAt = (size: number) => runs.find(({ spec }) => spec.members === size)?.spec ?? {};
  const byLoad = distinctLoads(runs.map(({ spec }) => spec)).map((load) => ({
    load,
    capacity: aggregate(({ spec, limit }) => limit === undefined && isSameLoad(spec, load)),
  }));
  return { ...sampled, byLoad, capacity: aggregate(({ spec }) => isSameLoad(spec, firstAt(spec.members))) };
}

/** Returns a run which shows that this load is too much for the service or its uplinks. */
export function saturatedAt(runs: readonly MeasuredRun[], point: Point): MeasuredRun | undefined {
  const carried = runs.filter(({ limit, spec }) => limit === undefined && isSameLoad(spec, point));
  return runs.findLast(({ spec, limit }) => {
    if (limit?.by !== 'service' && limit?.by !== 'uplink') return false;
    const least = { ...spec, ratePerSecond: Math.min(limit.carriedPerSecond ?? Infinity, spec.ratePerSecond ?? 0) };
    // A fit knows nothing of queues, so only a run nearer to the point can show that its size carries the load.
    const isNearer = ({ spec: { members } }: MeasuredRun) =>
      point.members < spec.members
        ? members >= point.members && members < spec.members
        : members > spec.members && members <= point.members;
    const axes = ['ratePerSecond', 'messageBytes', 'preloadKeys'] as const;
    return axes.every((axis) => (point[axis] ?? 0) >= (least[axis] ?? 0)) && !carried.some(isNearer);
  });
}

/** Says why the runs that measured a metric give no value for this point, if that is so. */
export function whyUnusable(
  all: readonly MeasuredRun[],
  point: Point,
  figure: string,
  scope: string,
): Decline | undefined {
  const key = scopedName(scope, splitStatistic(figure).key);
  const runs = all.filter(({ metrics, spec }) => key in metrics && spec.preloadKeys === point.preloadKeys);
  if (runs.length === 0) return undefined;
  const reasonOf = (run: MeasuredRun) => `with ${pointText(run.spec)}, ${whySpoilt(run, key)}`;
  const saturated = saturatedAt(all, point);
  if (saturated !== undefined) return { declined: reasonOf(saturated) };
  const usable = runs.filter((run) => !isSpoilt(run, key)).map(({ spec }) => spec);
  const spoilt = runs.findLast((run) => isSpoilt(run, key));
  // A fit to smaller clusters whose latency was also waiting, however briefly, would extrapolate that waiting.
  const isWaiting = (run: MeasuredRun) => !isSpoilt(run, key) && sharedCoresReason(run, key, 0) !== undefined;
  const fitsWaiting = runs.some(isWaiting) && usable.every(({ members }) => members < point.members);
  if (spoilt !== undefined && (fitsWaiting || !canFit(usable, point.members)))
    return { declined: reasonOf(spoilt), cause: 'host' };
  const highest = Math.max(...usable.map(({ ratePerSecond = 0 }) => ratePerSecond));
  return (point.ratePerSecond ?? 0) > MAX_RATE_REACH * highest
    ? { declined: `no run carried more than ${rateText(highest)}`, cause: 'host' }
    : undefined;
}

/** A size that ran needs no further sizes, if some run had another load. */
export const canFit = (points: readonly Point[], size: number): boolean =>
  valuesOf(points, ({ members }) => members).length >= MIN_SIZES ||
  (points.some(({ members }) => members === size) && distinctLoads(points).length > 1);

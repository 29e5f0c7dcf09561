/** Derives the SLOs of a scenario that repeats its fault. */

import type { Measurements } from '../../../../domain/model/results/measurements.ts';
import type { RecoveryMetric } from '../../../../domain/model/results/recoveries.ts';
import type { Bounds } from '../../../../impl/protocol.ts';
import type { SloPercent } from './fit.ts';
import { MIN_RECOVERY_MS, type OmittedSlo, type ProposedSlo, rangeOf, roundUp, timeText } from './propose-slos.ts';

/** Fewer say too little about the slowest tenth. */
export const MIN_RECOVERIES = 20;
/** Above the slowest recovery, because a gate sees several times as many recoveries as were measured. */
const HEADROOM = 2;

/** Convergence after a partition gets `percent`, of which 95 takes more clusters. */
export function proposeRecoveries(
  fault: 'partition' | 'crash',
  runs: readonly Measurements[],
  { convergenceMs, detectionMs }: Bounds,
  percent: SloPercent = 95,
): (ProposedSlo | OmittedSlo)[] {
  if (fault === 'crash')
    return [
      ...proposeOne('detection_ms', 90, runs, detectionMs),
      ...proposeOne('recovery_ms', 90, runs, convergenceMs),
    ];
  // A subject that does not converge may still have to serve again.
  const hasConvergence = timesOf('convergence_ms', runs).length > 0;
  return proposeOne(hasConvergence ? 'convergence_ms' : 'recovery_ms', percent, runs, convergenceMs);
}

const timesOf = (name: RecoveryMetric, runs: readonly Measurements[]) =>
  runs
    .flatMap(({ recoveries = [] }) => recoveries.map(({ times }) => times[name]))
    .flatMap((time) => (time === undefined ? [] : { low: time[0], high: time[1] ?? Infinity }));

function proposeOne(name: RecoveryMetric, percent: number, runs: readonly Measurements[], boundMs = Infinity) {
  const times = timesOf(name, runs).filter(({ high }) => Number.isFinite(high));
  if (times.length === 0) return [];
  if (times.length < Math.max(MIN_RECOVERIES, timesOf(name, runs).length))
    return [{ name, reason: `it was measured in only ${times.length} of the recoveries` }];
  const slowestMs = Math.max(...times.map(({ high }) => high));
  const measured = `measured ${rangeOf(name, times)} in ${times.length} recoveries`;
  const limitMs = Math.min(boundMs, roundUp(Math.max(MIN_RECOVERY_MS, HEADROOM * slowestMs)));
  // A detection follows a timer, but a recovery waits for a process to start, which a busy host delays.
  if ((name === 'recovery_ms' ? HEADROOM : 1) * slowestMs >= boundMs)
    return [{ name, reason: `${measured}, and its bound is ${timeText(boundMs)}` }];
  const comment = limitMs === boundMs ? `${measured}; the bound` : measured;
  return [{ name, threshold: `< ${timeText(limitMs)} in ${percent}% of recoveries`, comment }];
}

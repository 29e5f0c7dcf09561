/** Tells stored values that follow today's definitions of the metrics from those of another version of hearsay. */
import { meanKey, RATE_KEYS } from '../facts/metrics/declarations/bandwidth.ts';
import { DISSEMINATION_METRICS } from '../facts/metrics/declarations/dissemination.ts';
import { specOfName } from '../facts/metrics/format-metric.ts';
import type { RunValues } from './run-values.ts';

/**
 * The revision of the definitions, stored beside the values. Files without one follow revision 1, from which `changed`
 * describes the step.
 */
export const DEFINITIONS = 5;

/** The metrics whose definition changed with each revision after 2. */
export const CHANGED_IN: ReadonlyMap<number, readonly string[]> = new Map([
  [3, ['detection_ms', 'first_detection_ms', 'unnoticed_death_ms']],
  [
    4,
    [
      ...DISSEMINATION_METRICS.map(({ name }) => name),
      'missed_deliveries',
      'missed_while_down',
      'carried_per_second',
      'carried_share',
      'return_ms',
      'retained_open_files',
    ],
  ],
  [
    5,
    [
      'convergence_ms',
      'recovery_ms',
      'merge_ms',
      'partitions_unmerged',
      'channels_unequal',
      'partition_detection_ms',
      'refutation_ms',
      'false_suspicions_per_member_hour',
      'false_deaths_per_member_hour',
    ],
  ],
]);

/**
 * Whether a stored value of this revision means the same as one measured now. Nothing is known about later revisions.
 */
export function isComparable(name: string, definitions = 1): boolean {
  if (definitions === DEFINITIONS || name === 'broken') return true;
  const spec = specOfName(name);
  const hasChanged = [...CHANGED_IN].some(([since, names]) => since > definitions && names.includes(spec?.name ?? ''));
  if (definitions > DEFINITIONS || hasChanged) return false;
  return definitions > 1 || spec?.changed === undefined;
}

/**
 * Whether a run's stored value is one from which revision 2 subtracted the traffic of probes. Only that gave the mean
 * bandwidth bounds.
 */
export function isEstimatedTraffic(name: string, { bounds }: RunValues): boolean {
  const isTraffic = [...RATE_KEYS, 'messages_per_operation'].includes(specOfName(name)?.name ?? '');
  return isTraffic && bounds?.[meanKey('bytes')] !== undefined;
}

/**
 * Whether only some of the runs measured a resource as it is measured now. The revision cannot tell, because computing
 * the metrics again does not correct the samples in a history.
 */
export function mixesUsage(name: string, runs: readonly RunValues[]): boolean {
  const resource = specOfName(name)?.resource;
  if (resource === undefined || resource === 'diskBytes') return false;
  return new Set(runs.filter(({ figures }) => name in figures).map((run) => run.countsSharedOnce)).size > 1;
}

/**
 * Whether only one of two sets of runs has the service in its convergence. Measuring a history of version 6 again
 * cannot add it.
 */
export function mixesParts(name: string, sides: readonly (readonly RunValues[])[]): boolean {
  if (specOfName(name)?.name !== 'convergence_ms') return false;
  const recoveries = sides.map((runs) => runs.flatMap(({ recoveries = [] }) => recoveries));
  return (
    recoveries.some((all) => all.some(({ times }) => times.service_convergence_ms !== undefined)) &&
    recoveries.some(
      (all) =>
        all.length > 0 && 2 * all.filter(({ unobserved }) => unobserved?.includes('service')).length > all.length,
    )
  );
}

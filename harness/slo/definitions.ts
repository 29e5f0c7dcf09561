/** Tells stored values that follow today's definitions of the metrics from those of another version of hearsay. */
import { meanKey, RATE_KEYS } from '../facts/metrics/declarations/bandwidth.ts';
import { specOfName } from '../facts/metrics/format-metric.ts';
import type { RunValues } from './run-values.ts';

/**
 * The revision of the definitions, stored beside the values. Files without one follow revision 1, from which `changed`
 * describes the step.
 */
export const DEFINITIONS = 3;

/** The metrics whose definition changed from revision 2 to 3. */
const CHANGED_IN_3: readonly string[] = ['detection_ms', 'first_detection_ms', 'unnoticed_death_ms'];

/**
 * Whether a stored value of this revision means the same as one measured now. Nothing is known about later revisions.
 */
export function isComparable(name: string, definitions = 1): boolean {
  if (definitions === DEFINITIONS || name === 'broken') return true;
  const spec = specOfName(name);
  if (definitions > DEFINITIONS || CHANGED_IN_3.includes(spec?.name ?? '')) return false;
  return definitions === 2 || spec?.changed === undefined;
}

/**
 * Whether a run's stored value is one from which revision 2 subtracted the traffic of probes. Only that gave the mean
 * bandwidth bounds.
 */
export function isEstimatedTraffic(name: string, { bounds }: RunValues): boolean {
  const isTraffic = [...RATE_KEYS, 'messages_per_operation'].includes(specOfName(name)?.name ?? '');
  return isTraffic && bounds?.[meanKey('bytes')] !== undefined;
}

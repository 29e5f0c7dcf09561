/** Tells stored values that follow today's definitions of the metrics from those of another version of hearsay. */
import { meanKey, RATE_KEYS } from '../facts/metrics/declarations/bandwidth.ts';
import { LATENCY_METRICS } from '../facts/metrics/declarations/load.ts';
import { specOfName } from '../facts/metrics/format-metric.ts';
import type { RunValues } from './run-values.ts';
import type { Summary } from './summary.ts';

/**
 * The revision of the definitions, stored beside the values. Files without one follow revision 1, from which `changed`
 * describes the step.
 */
export const DEFINITIONS = 4;

/** The metrics whose definition changed from revision 2 to 3. */
const CHANGED_IN_3: readonly string[] = ['detection_ms', 'first_detection_ms', 'unnoticed_death_ms'];

/**
 * Whether a stored value of this revision means the same as one measured now. Nothing is known about later revisions.
 */
export function isComparable(name: string, definitions = 1, isSimulated = false): boolean {
  if (definitions === DEFINITIONS || name === 'broken') return true;
  const { name: metric = '', changed } = specOfName(name) ?? {};
  // Before revision 4, latency counted from the planned time, at which only the simulator sends exactly.
  if (definitions > DEFINITIONS || (!isSimulated && LATENCY_METRICS.includes(metric))) return false;
  return definitions === 3 || (!CHANGED_IN_3.includes(metric) && (definitions === 2 || changed === undefined));
}

/** Whether a summary's runs must be repeated before a value of this name can be compared. */
export function isOutdated(summary: Pick<Summary, 'runs' | 'definitions'> & { ran?: string }, name: string): boolean {
  const { runs, definitions = 1, ran = '' } = summary;
  if (!isComparable(name, definitions, /, sim(;|$)/.test(ran))) return true;
  // The first revisions also lack the metrics and statistics that were added since.
  const isLacking = !runs.some(({ figures }) => name in figures);
  return definitions < 3 && (isLacking || runs.some((run) => isEstimatedTraffic(name, run)));
}

/**
 * Whether a run's stored value is one from which revision 2 subtracted the traffic of probes. Only that gave the mean
 * bandwidth bounds.
 */
export function isEstimatedTraffic(name: string, { bounds }: RunValues): boolean {
  const isTraffic = [...RATE_KEYS, 'messages_per_operation'].includes(specOfName(name)?.name ?? '');
  return isTraffic && bounds?.[meanKey('bytes')] !== undefined;
}

/** Tells stored values that follow today's definitions of the metrics from those of another version of hearsay. */
import { specOfName } from '../facts/metrics/format-metric.ts';
import type { RunValues } from './run-values.ts';

/** The revision of the definitions, stored beside the values. Raise it when the meaning of any value changes. */
export const DEFINITIONS = 6;

/** Whether the values of all these sources mean the same as those measured now. */
export const areCurrent = (...sources: readonly { readonly definitions?: number | undefined }[]): boolean =>
  sources.every(({ definitions }) => definitions === DEFINITIONS);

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
 * Whether only one of two sets of runs has the service in its convergence. Measuring a history again cannot add it.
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

/** Measures the traffic between regions. */
import { regionsOf } from '../../model/plans/network.ts';
import { CROSS_REGION } from '../../model/results/cross-region.ts';
import type { CheckContext } from '../checker.ts';
import type { PairTraffic } from '../pair-traffic.ts';
import { phasesNotDue } from './bandwidth.ts';
import type { MetricSink } from './sink.ts';

/** Returns the values by key, or none if there are no regions or nothing was counted by pair. */
export function crossRegionRates({ regionOf, seconds, crossRegion, total }: PairTraffic): Record<string, number> {
  if (regionOf.size === 0 || seconds === 0) return {};
  return {
    [CROSS_REGION.bytes]: crossRegion.bytes / seconds,
    [CROSS_REGION.wireBytes]: crossRegion.wireBytes / seconds,
    [CROSS_REGION.fraction]: total.bytes === 0 ? 0 : crossRegion.bytes / total.bytes,
  };
}

export function measureCrossRegion(sink: MetricSink, context: CheckContext): void {
  const setNotDue = (prefix: string, reason: string): void => {
    for (const key of Object.values(CROSS_REGION)) sink.notDue(prefix + key, reason);
  };
  const log = context.facts.bandwidth;
  log?.flush();
  if (regionsOf(context.plan).length === 0) setNotDue('', 'the cluster has no regions');
  else if (log?.pairs.has('') === true) {
    const notDue = phasesNotDue(context, log, log.scopes);
    for (const [phase, reason] of notDue) setNotDue(`${phase}/`, reason);
    for (const [scope, pairs] of log.pairs) {
      if (notDue.has(scope)) continue;
      for (const [key, value] of Object.entries(crossRegionRates(pairs)))
        sink.set(scope === '' ? key : `${scope}/${key}`, value);
    }
  }
}

/** Keeps requests that were sent late from hiding latency from an SLO. */
import { formatReading } from '../facts/metrics/format-metric.ts';
import { describeLag } from '../model/results/lag.ts';
import { type Measurements, readMetric } from '../model/results/measurements.ts';
import type { Slo } from './slo-file.ts';
import { meetsThreshold } from './threshold.ts';

/** Returns the reason if the SLO holds from the actual sending, but not from the planned one. */
export function lateSendingReason({ name, statistic, threshold }: Slo, run: Measurements): string | undefined {
  const { fromPlan } = run;
  if (fromPlan === undefined || statistic === 'count') return undefined;
  const [measured, planned] = [readMetric(run, name), readMetric(fromPlan, name)];
  if (measured === undefined || planned === undefined) return undefined;
  const [isMet, isMetFromPlan] = [measured, planned].map(
    ({ low, high }) => meetsThreshold(threshold, low) && meetsThreshold(threshold, high),
  );
  if (!isMet || isMetFromPlan) return undefined;
  const { cause, advice } = describeLag(fromPlan.lag);
  return `${cause}, and from the planned sending it is ${formatReading(name, planned)}; ${advice}`;
}

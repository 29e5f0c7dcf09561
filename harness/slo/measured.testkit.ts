/** Builds a run's measurements from samples, for tests of SLOs. */
import { Distribution } from '../facts/metrics/distribution.ts';
import type { Measurements } from '../model/results/measurements.ts';

/** `never` holds, for each sample that never completed, how long it was watched. */
export function sampled(key: string, completed: readonly number[], never: readonly number[] = []): Measurements {
  const distribution = new Distribution();
  for (const value of completed) distribution.record(value);
  for (const watched of never) distribution.recordBetween(watched, Number.POSITIVE_INFINITY);
  return distribution.measurements(key, 'ms');
}

/** Builds a run's measurements from samples, for tests of SLOs. */
import { Distribution } from '../facts/metrics/distribution.ts';
import { type Measurements, STATISTICS } from '../model/results/measurements.ts';
import type { SloInput } from '../model/verdict.ts';

/** `never` holds, for each sample that never completed, how long it was watched. */
export function sampled(key: string, completed: readonly number[], never: readonly number[] = []): Measurements {
  const distribution = new Distribution();
  for (const value of completed) distribution.record(value);
  for (const watched of never) distribution.recordBetween(watched, Number.POSITIVE_INFINITY);
  return distribution.measurements(key, 'ms');
}

/** A run with a stall, without which its samples could have been `without`. */
export function stalled(key: string, completed: number[], without: number[], stall = 'n1 stalled'): SloInput {
  const [measured, shortened] = [new Distribution(), new Distribution()];
  for (const value of completed) measured.record(value);
  for (const value of without) shortened.record(value);
  const lower = STATISTICS.filter((statistic) => shortened.read(statistic).low < measured.read(statistic).low);
  if (lower.length > 0) measured.withoutStalls = shortened;
  const withoutStalls = Object.fromEntries(lower.map((each) => [`${key}.${each}`, shortened.read(each).low]));
  return { ...measured.measurements(key, 'ms'), withoutStalls, stall };
}

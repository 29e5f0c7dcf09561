/**
 * The metrics of several runs as one set. Percentiles cannot be averaged, so distributions are merged and then read.
 */

import { InvariantError } from '../../util/errors.ts';
import { median } from '../../util/statistics.ts';
import { Distribution } from '../facts/metrics/distribution.ts';
import {
  type Bounds,
  type Measurements,
  type Metric,
  type Reading,
  readMetric,
} from '../model/results/measurements.ts';

export class PooledMetrics {
  readonly #distributions = new Map<string, { readonly unit: string; readonly samples: Distribution }>();
  readonly #numbers = new Map<string, Reading[]>();
  #notDue: Record<string, string> | undefined;

  /** The run must have been measured by this process: a parsed verdict has statistics, but no samples. */
  add(run: Measurements): void {
    for (const [key, metric] of Object.entries(run.metrics)) {
      if (typeof metric === 'number') {
        this.#numbers.getOrInsertComputed(key, () => []).push(readMetric(run, key) as Reading);
        continue;
      }
      const samples = samplesOf(key, metric);
      this.#distributions
        .getOrInsertComputed(key, () => ({ unit: metric.unit, samples: new Distribution() }))
        .samples.add(samples);
    }
    const { notDue = {} } = run;
    this.#notDue = Object.fromEntries(Object.entries(this.#notDue ?? notDue).filter(([key]) => key in notDue));
  }

  /**
   * A distribution holds the samples of all runs. A single number is the median of the runs that have it. Not due means
   * in no run.
   */
  end(): Measurements {
    const metrics: Record<string, Metric | number> = {};
    const metricBounds: Record<string, Bounds> = {};
    for (const [key, readings] of this.#numbers) {
      const medianOf = (field: 'value' | 'low' | 'high'): number => median(readings.map((each) => each[field]));
      const [low, high] = [medianOf('low'), medianOf('high')];
      metrics[key] = Number.isFinite(high) ? medianOf('value') : low;
      if (low !== high) metricBounds[key] = [low, Number.isFinite(high) ? high : null];
    }
    for (const [key, { unit, samples }] of this.#distributions) {
      const pooled = samples.measurements(key, unit);
      Object.assign(metrics, pooled.metrics);
      Object.assign(metricBounds, pooled.metricBounds);
    }
    return { metrics, metricBounds, notDue: { ...this.#notDue } };
  }
}

export function samplesOf(key: string, metric: Metric): Distribution {
  const samples = Distribution.of(metric);
  if (samples === undefined) throw new InvariantError(`${key} cannot be pooled without its samples`);
  return samples;
}

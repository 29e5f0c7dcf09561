/**
 * The samples of one metric. A sample is exact, or known only between two bounds; one that never completed has no upper
 * bound (right-censored). Every statistic is monotonic in each sample, so computing it once with all lower bounds and
 * once with all upper bounds encloses its true value.
 */
import {
  type Bounds,
  type Measurements,
  type Metric,
  type Reading,
  STATISTICS,
  type Statistic,
} from '../../model/results/measurements.ts';
import { Samples, type SamplesData } from './samples.ts';

const QUANTILES = { min: 0, p50: 0.5, p90: 0.9, p95: 0.95, p99: 0.99, p999: 0.999, max: 1 } as const;

/** The distribution behind each metric, kept so that metrics can be merged: percentiles alone cannot be. */
const SOURCES = new WeakMap<Metric, Distribution>();

/** The samples behind metrics. It must be cloned in one message with the metrics, which are its keys. */
export type MetricSamples = ReadonlyMap<Metric, readonly SamplesData[]>;

export class Distribution {
  /** Returns the distribution behind a metric, if this process measured it. */
  static of(metric: Metric): Distribution | undefined {
    return SOURCES.get(metric);
  }

  /** Returns what another thread needs to pool these metrics. */
  static exportSamples({ metrics, fromPlan }: Measurements): MetricSamples {
    const exported = new Map<Metric, SamplesData[]>();
    const all = [...Object.values(metrics), ...Object.values(fromPlan?.metrics ?? {})];
    for (const metric of all.filter((each) => typeof each === 'object')) {
      const source = SOURCES.get(metric);
      if (source !== undefined)
        exported.set(
          metric,
          source.#allSamples().map((samples) => samples.toData()),
        );
    }
    return exported;
  }

  static importSamples(exported: MetricSamples): void {
    for (const [metric, parts] of exported) {
      const source = new Distribution();
      for (const [index, data] of parts.entries()) source.#allSamples()[index]?.add(Samples.fromData(data));
      SOURCES.set(metric, source);
    }
  }

  /** What the samples of one run could have been without its stalls. Undefined if they changed none. */
  withoutStalls: Distribution | undefined;
  readonly #exact = new Samples();
  /** The bounds of the other samples that completed. */
  readonly #lows = new Samples();
  readonly #highs = new Samples();
  /** For how long the samples that never completed were watched. */
  readonly #censored = new Samples();
  /** All samples at their lower and at their upper bounds, cached until the count changes. */
  #merged: readonly [lows: Samples, highs: Samples] | undefined;

  record(value: number): void {
    this.#exact.record(value);
  }

  /** Records `count` samples between two bounds. `high` is Infinity if they never completed. */
  recordBetween(low: number, high: number, count = 1): void {
    if (low === high) this.#exact.record(low, count);
    else if (high === Number.POSITIVE_INFINITY) this.#censored.record(low, count);
    else {
      this.#lows.record(low, count);
      this.#highs.record(high, count);
    }
  }

  add(other: Distribution): void {
    this.#exact.add(other.#exact);
    this.#lows.add(other.#lows);
    this.#highs.add(other.#highs);
    this.#censored.add(other.#censored);
  }

  get count(): number {
    return this.#exact.count + this.#lows.count + this.#censored.count;
  }

  get never(): number {
    return this.#censored.count;
  }

  read(statistic: Statistic): Reading {
    const { count, never } = this;
    const [lows, highs] = this.#atBounds();
    const low = statisticOf(lows, count, statistic);
    const high = highs === lows ? low : statisticOf(highs, count, statistic);
    return { value: Number.isFinite(high) ? high : low, low, high, count, never };
  }

  /** Returns the bounds of the sample with this rank, counted from 1. */
  atRank(rank: number): Pick<Reading, 'low' | 'high'> {
    const [lows, highs] = this.#atBounds();
    return { low: lows.at(rank), high: highs.at(rank) };
  }

  /** Returns a statistic of only the samples that completed, at their upper bounds. Undefined if none did. */
  readCompleted(statistic: Statistic): number | undefined {
    const [, highs] = this.#atBounds();
    return highs.count === 0 ? undefined : statisticOf(highs, highs.count, statistic);
  }

  #atBounds(): readonly [lows: Samples, highs: Samples] {
    if (this.#exact.count === this.count) return [this.#exact, this.#exact];
    if (this.#merged?.[0].count !== this.count) {
      this.#merged = [this.#withExact(this.#lows).add(this.#censored), this.#withExact(this.#highs)];
    }
    return this.#merged;
  }

  #allSamples(): Samples[] {
    return [this.#exact, this.#lows, this.#highs, this.#censored];
  }

  #withExact(bounds: Samples): Samples {
    return new Samples().add(this.#exact).add(bounds);
  }

  /**
   * The completed samples at their upper bounds and, unless all are exact, at their lower bounds; and those that never
   * completed.
   */
  parts(): { readonly highs: Samples; readonly lows: Samples | undefined; readonly censored: Samples } {
    const lows = this.#lows.count === 0 ? undefined : this.#withExact(this.#lows);
    return { highs: this.#atBounds()[1], lows, censored: this.#censored };
  }

  metric(unit: string): Metric {
    const values = Object.fromEntries(STATISTICS.map((statistic) => [statistic, this.read(statistic).value]));
    const { never } = this;
    const metric = { unit, ...(values as Record<Statistic, number>), ...(never > 0 && { never }) };
    SOURCES.set(metric, this);
    return metric;
  }

  /** Returns this distribution as the metric `key`, with the bounds of the statistics that are not exact. */
  measurements(key: string, unit: string): Measurements {
    const metricBounds: Record<string, Bounds> = {};
    const isExact = this.count > 0 && this.#exact.count === this.count;
    for (const statistic of isExact ? [] : STATISTICS) {
      const { low, high } = this.read(statistic);
      if (low !== high) metricBounds[`${key}.${statistic}`] = [low, Number.isFinite(high) ? high : null];
    }
    return { metrics: { [key]: this.metric(unit) }, metricBounds };
  }
}

/**
 * Computes a statistic of `count` samples, of which those missing from `finite` are infinite. Percentiles are by
 * nearest rank, except that the median of an even number is the mean of the middle two.
 */
function statisticOf(finite: Samples, count: number, statistic: Statistic): number {
  if (statistic === 'count') return count;
  if (statistic === 'mean') return finite.count < count ? Number.POSITIVE_INFINITY : finite.mean;
  if (statistic === 'p50' && count % 2 === 0) return (finite.at(count / 2) + finite.at(count / 2 + 1)) / 2;
  // The epsilon keeps floating-point error from raising the rank by one.
  return finite.at(Math.max(1, Math.ceil(QUANTILES[statistic] * count * (1 - Number.EPSILON))));
}

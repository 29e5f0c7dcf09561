/**
 * Collects a run's metrics. Some samples arrive while the history is read; the rest is measured after the last line.
 */

import { type Computation, computeNow } from '../../../util/computation.ts';
import {
  type Amount,
  type Bounds,
  type Measurements,
  type Metric,
  readMetric,
  STATISTICS,
} from '../../model/results/measurements.ts';
import type { ClientSummary } from '../../model/verdict.ts';
import type { CheckContext, CountedAmount } from '../checker.ts';
import { recoveryWindows } from '../recovery/episodes.ts';
import type { Stalls } from '../timeline/stalls.ts';
import { measureBandwidth } from './bandwidth.ts';
import { metricSpec } from './catalogue.ts';
import { measureRecoveries } from './convergence.ts';
import { measureCrossRegion } from './cross-region.ts';
import { AMOUNT_SPECS } from './declarations/amounts.ts';
import { measureDissemination } from './dissemination.ts';
import { Distribution } from './distribution.ts';
import { measureMembership } from './membership.ts';
import { measureOperations, measureRunning } from './operations.ts';
import { measureOutages } from './outages.ts';
import { PlannedSending } from './planned-sending.ts';
import { RecoveryTimes } from './recovery-times.ts';
import { measureResources } from './resources.ts';
import type { MetricSink, Sending } from './sink.ts';
import { measureViewSize } from './view-size.ts';

export class MetricRecorder implements MetricSink {
  readonly stalls: Stalls | undefined;
  readonly sending: Sending | undefined;
  readonly recoveries = new RecoveryTimes();
  /** Keyed by scope list and metric, so that each sample is recorded once. They are merged per scope at the end. */
  readonly #byScopeList = new Map<readonly string[], Map<string, Distribution>>();
  readonly #metrics: Record<string, Metric | number> = {};
  readonly #bounds: Record<string, Bounds> = {};
  readonly #notDue: Record<string, string> = {};

  constructor(stalls?: Stalls, sending?: Sending) {
    this.sending = sending;
    this.stalls = stalls;
  }

  record(metric: string, scopes: readonly string[], value: number): void {
    this.#distribution(metric, scopes).record(value);
  }

  recordBetween(metric: string, scopes: readonly string[], low: number, high: number, count = 1): void {
    this.#distribution(metric, scopes).recordBetween(low, high, count);
  }

  set(key: string, value: number, bounds?: Bounds): void {
    this.#metrics[key] = value;
    if (bounds !== undefined && bounds[0] !== bounds[1]) this.#bounds[key] = bounds;
  }

  notDue(key: string, reason: string): void {
    this.#notDue[key] = reason;
  }

  /** Computes all metrics after the last line. */
  end(context: CheckContext, clients?: ClientSummary): Measurements {
    return computeNow(this.conclude(context, clients));
  }

  *conclude(context: CheckContext, clients?: ClientSummary): Computation<Measurements> {
    const measured: Measurements = {
      ...(yield* this.#measure(context, clients)),
      ...MetricRecorder.#fromPlan(context),
      ...(context.facts.usage.countsOnce && { countsSharedOnce: true }),
    };
    const { stalls } = context.timeline;
    const unstalled = stalls.isEmpty ? undefined : new MetricRecorder(stalls);
    const all = unstalled === undefined ? measured : compare(measured, yield* unstalled.#measure(context, clients));
    const recoveries = this.recoveries.end(recoveryWindows(context), unstalled?.recoveries);
    return recoveries.length === 0 ? all : { ...all, recoveries };
  }

  static #fromPlan(context: CheckContext): Pick<Measurements, 'fromPlan'> {
    const sending = new PlannedSending(context);
    const lag = context.cluster === 'sim' ? undefined : sending.lag();
    if (lag === undefined) return {};
    const recorder = new MetricRecorder(undefined, sending);
    measureDissemination(recorder, context);
    measureRunning(recorder, context);
    const { metrics, metricBounds } = recorder.#collect();
    const latencies = Object.entries(metrics).filter(([, metric]) => typeof metric === 'object');
    return { fromPlan: { lag, metrics: Object.fromEntries(latencies), metricBounds } };
  }

  *#measure(context: CheckContext, clients?: ClientSummary): Computation<Measurements> {
    yield measureMembership(this, context);
    yield measureViewSize(this, context);
    yield measureRecoveries(this, context);
    yield measureDissemination(this, context);
    yield measureBandwidth(this, context);
    yield measureCrossRegion(this, context);
    yield measureResources(this, context);
    yield measureOperations(this, context);
    yield measureOutages(this, context, clients);
    return this.#collect();
  }

  #collect(): Measurements {
    for (const [scope, distributions] of [...this.#byScope()].sort(([a], [b]) => (a < b ? -1 : 1))) {
      for (const [name, distribution] of distributions) {
        if (distribution.count === 0) continue;
        const key = scope === '' ? name : `${scope}/${name}`;
        const { metrics, metricBounds } = distribution.measurements(key, metricSpec(name)?.unit ?? 'ms');
        Object.assign(this.#metrics, metrics);
        Object.assign(this.#bounds, metricBounds);
      }
    }
    return { metrics: this.#metrics, metricBounds: this.#bounds, notDue: this.#notDue };
  }

  #distribution(metric: string, scopes: readonly string[]): Distribution {
    const metrics = this.#byScopeList.getOrInsertComputed(scopes, () => new Map());
    return metrics.getOrInsertComputed(metric, () => new Distribution());
  }

  /** Merges the distributions by scope (`''` for overall) and metric. */
  #byScope(): Map<string, Map<string, Distribution>> {
    const merged = new Map<string, Map<string, Distribution>>();
    for (const [scopes, byMetric] of this.#byScopeList) {
      // A workload and a protocol with the same name share one scope.
      for (const scope of new Set(['', ...scopes])) {
        const metrics = merged.getOrInsertComputed(scope, () => new Map());
        for (const [metric, values] of byMetric)
          metrics.getOrInsertComputed(metric, () => new Distribution()).add(values);
      }
    }
    return merged;
  }
}

/** Adds the values that are lower in `without`, which leaves out what stalls can explain. */
function compare(measured: Measurements, without: Measurements): Measurements {
  const withoutStalls: Record<string, number> = {};
  const statistics = STATISTICS.filter((statistic) => statistic !== 'count');
  for (const [key, metric] of Object.entries(measured.metrics)) {
    const other = without.metrics[key];
    if (other === undefined) continue;
    for (const name of typeof metric === 'number' ? [key] : statistics.map((statistic) => `${key}.${statistic}`)) {
      const [low = 0, lower = 0] = [measured, without].map((one) => readMetric(one, name)?.low);
      if (lower < low) withoutStalls[name] = lower;
    }
    // The mean is lower if any sample is.
    const samples = typeof metric === 'object' && `${key}.mean` in withoutStalls ? Distribution.of(metric) : undefined;
    if (samples !== undefined && typeof other === 'object') samples.withoutStalls = Distribution.of(other);
  }
  return { ...measured, withoutStalls };
}

/** Adds what the checkers counted. */
export function withAmounts(measured: Measurements, counted: readonly CountedAmount[]): Measurements {
  const [metrics, notDue] = [{ ...measured.metrics }, { ...measured.notDue }];
  const amounts: Record<string, Amount> = {};
  for (const [name, spec] of AMOUNT_SPECS) {
    const parts = counted.filter(([each]) => each === name);
    const sum = (index: 1 | 2): number => parts.reduce((total, part) => total + part[index], 0);
    if (parts.length === 0) notDue[name] = spec.notDue;
    if (sum(2) === 0) continue;
    amounts[name] = [sum(1), sum(2)];
    metrics[name] = sum(1);
  }
  return { ...measured, metrics, amounts, notDue };
}

/**
 * Splits a run's traffic, latency and resources into phases. A value without a phase in its name is that of the steady
 * state, and each peak has a known cause.
 */

import { BandwidthLog, BYTE_COUNTS } from '../../domain/facts/bandwidth.ts';
import type { CheckContext } from '../../domain/facts/checker.ts';
import { busiestKey, meanKey, peakKey } from '../../domain/facts/metrics/declarations/bandwidth.ts';
import { LATENCY_METRICS } from '../../domain/facts/metrics/declarations/load.ts';
import { resourcesBetween } from '../../domain/facts/metrics/resources.ts';
import type { HistorySink } from '../../domain/model/history.ts';
import { groupByMember } from '../../domain/model/plans/groups.ts';
import { CROSS_REGION } from '../../domain/model/results/cross-region.ts';
import { type Bounds, type Measurements, splitStatistic } from '../../domain/model/results/measurements.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import { type CapacityRun, PEAK_EVENTS, PHASE_SCOPES, type Phase, RESOURCES, scopedName } from './rows.ts';
import { type SteadyLoad, SteadyState } from './steady-state.ts';

/** The values of these for the whole run would mix its phases. */
const MIXED_KEYS = [
  ...LATENCY_METRICS,
  ...Object.keys(RESOURCES),
  ...Object.values(CROSS_REGION),
  meanKey('messages'),
  ...BYTE_COUNTS.flatMap((count) => [meanKey, busiestKey, peakKey].map((key) => key(count))),
];

const COST = /(bytes_per_member_second|cpu_cores)$/;

type Idle = Pick<CapacityRun, 'idle'>;

type ByPhase<T> = { readonly [phase in Phase]?: T };

/** The idle phase has no scope, because it only shows which part of a cost is not due to the load. */
type WithIdle<T> = ByPhase<T> & { readonly idle?: T };

export type PhaseWindows = WithIdle<readonly [fromMs: number, untilMs: number]>;

/** The values of one phase, by metric name. */
interface PhaseRates {
  readonly resources: Readonly<Record<string, number>>;
  readonly means: Readonly<Record<string, number>>;
  readonly peaks: Readonly<Record<string, readonly [low: number, high: number]>>;
}

export class PhaseTraffic {
  readonly #windows: PhaseWindows;
  readonly #latencyWindows: PhaseWindows;
  #logs: readonly { phase: Phase; log: BandwidthLog; from: number; until: number }[] = [];
  #context: CheckContext | undefined;
  #steady: SteadyState | undefined;

  /**
   * A traffic line belongs to the phase in which it ends, so the line that spans an event counts for that event. An
   * operation belongs to the phase in which it was sent.
   */
  constructor(windows: PhaseWindows, latencyWindows = windows) {
    this.#latencyWindows = latencyWindows;
    this.#windows = windows;
  }

  /** Pass this as the `watch` option of a run. */
  readonly watch = (context: CheckContext): HistorySink => {
    this.#context = context;
    this.#steady = this.#windows.steady && new SteadyState(context, this.#windows.steady);
    const channels = context.channels.map(({ name }) => name);
    this.#logs = Object.entries(this.#windows).map(([phase, [fromMs, untilMs]]) => {
      const log = new BandwidthLog(context.timeline, channels, () => 0, { groupOf: groupByMember(context.plan) });
      return { phase: phase as Phase, log, from: fromMs * NS_PER_MS, until: untilMs * NS_PER_MS };
    });
    const timed = Object.entries(this.#latencyWindows);
    context.facts.operations.phaseAt = (time) => {
      const phase = timed.find(([, [fromMs, untilMs]]) => time >= fromMs * NS_PER_MS && time < untilMs * NS_PER_MS);
      return phase && PHASE_SCOPES[phase[0] as Phase];
    };
    return (line) => {
      this.#steady?.add(line);
      if (line.type === 'traffic')
        this.#logs.find(({ from, until }) => line.time > from && line.time <= until)?.log.add(line);
    };
  };

  steadyLoad(): SteadyLoad | undefined {
    return this.#steady?.load();
  }

  /** Returns the phases that have traffic lines. */
  phases(): WithIdle<PhaseRates> {
    const context = this.#context as CheckContext;
    // A backend that cannot count packets writes empty lines.
    const isCounted = context.cluster === 'sim' || context.facts.traffic.kinds.size > 0;
    const phases: { [phase in Phase]?: PhaseRates } = {};
    for (const { phase, log, from, until } of this.#logs) {
      log.flush();
      if (!log.scopes.has('')) continue;
      const steady = phase === 'steady' ? this.#steady : undefined;
      const rates = isCounted ? ratesOf(log, steady?.metrics(log)) : { means: {}, peaks: {} };
      phases[phase] = { resources: resourcesBetween(context, from, until), ...rates };
    }
    return phases;
  }
}

function ratesOf({ scopes, kinds }: BandwidthLog, others: PhaseRates['means'] = {}): Omit<PhaseRates, 'resources'> {
  const means = { ...others };
  const peaks: Record<string, readonly [number, number]> = {};
  for (const [scope, traffic] of scopes) {
    if (scope === 'idle' || scope.startsWith('during:')) continue;
    means[scopedName(scope, meanKey('messages'))] = traffic.messages / traffic.seconds;
    for (const count of BYTE_COUNTS) {
      const { mean, busiest, peak } = traffic.rates(count);
      means[scopedName(scope, meanKey(count))] = mean;
      means[scopedName(scope, busiestKey(count))] = busiest;
      peaks[scopedName(scope, peakKey(count))] = peak;
    }
  }
  const seconds = scopes.get('')?.seconds ?? 0;
  for (const [kind, { messages, bytes, wireBytes }] of kinds) {
    means[`${kind}/${meanKey('messages')}`] = messages / seconds;
    means[`${kind}/${meanKey('bytes')}`] = bytes / seconds;
    means[`${kind}/${meanKey('wire_bytes')}`] = wireBytes / seconds;
  }
  return { means, peaks };
}

/** Drops the values that mix phases, and gives their names to the latencies of the steady state. */
function byPhase<T>(values: Readonly<Record<string, T>> = {}): Record<string, T> {
  const entries = Object.entries(values).flatMap(([name, value]) => {
    const [scope = '', ...rest] = name.split('/');
    const { key } = splitStatistic(rest.at(-1) ?? name);
    if (scope === PHASE_SCOPES.steady) return [[rest.join('/'), value]];
    const isOfPhase = LATENCY_METRICS.includes(key) && Object.values<string>(PHASE_SCOPES).includes(scope);
    return isOfPhase || !MIXED_KEYS.includes(key) ? [[name, value]] : [];
  });
  return Object.fromEntries(entries);
}

/** Replaces the run's values by those of its phases. A peak is the highest of `PEAK_EVENTS`. */
export function withTraffic<Run extends Measurements>(run: Run, { idle, ...phases }: WithIdle<PhaseRates>): Run & Idle {
  const metrics = { ...byPhase(run.metrics), ...phases.steady?.means };
  const metricBounds: Record<string, Bounds> = byPhase(run.metricBounds);
  const setPeak = (name: string, [low, high]: readonly [number, number]): void => {
    metrics[name] = low;
    if (high > low) metricBounds[name] = [low, high];
  };
  for (const name of Object.keys((phases.steady ?? phases.restart)?.peaks ?? {})) {
    const peaks = PEAK_EVENTS.map((event) => phases[event]?.peaks[name] ?? ([0, 0] as const));
    setPeak(name, [Math.max(...peaks.map(([low]) => low)), Math.max(...peaks.map(([, high]) => high))]);
  }
  for (const [phase, { peaks, resources }] of Object.entries(phases)) {
    const scope = PHASE_SCOPES[phase as Phase];
    for (const key of BYTE_COUNTS.map(peakKey)) if (peaks[key]) setPeak(scopedName(scope, key), peaks[key]);
    for (const [key, value] of Object.entries(resources))
      if (phase === 'steady' || !key.includes('/')) metrics[scopedName(phase === 'steady' ? '' : scope, key)] = value;
  }
  const late = run.fromPlan;
  const fromPlan = late && { ...late, metrics: byPhase(late.metrics), metricBounds: byPhase(late.metricBounds) };
  const costs = Object.entries({ ...idle?.means, ...idle?.resources }).filter(([name]) => COST.test(name));
  const split = { metrics, metricBounds, withoutStalls: byPhase(run.withoutStalls), fromPlan };
  return { ...run, ...split, ...(idle && { idle: Object.fromEntries(costs) }) };
}

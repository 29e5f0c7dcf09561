/** Splits a run's traffic into phases: means come from the steady state alone, and each peak has a known cause. */
import { BandwidthLog, BYTE_COUNTS } from '../facts/bandwidth.ts';
import type { CheckContext } from '../facts/checker.ts';
import { busiestKey, meanKey, peakKey } from '../facts/metrics/declarations/bandwidth.ts';
import type { HistorySink } from '../model/history.ts';
import type { Bounds, Measurements } from '../model/results/measurements.ts';
import { PEAK_EVENTS, PHASE_SCOPES, type Phase, scopedName } from './rows.ts';

const NS_PER_MS = 1e6;
const RATE_KEYS = [
  meanKey('messages'),
  ...BYTE_COUNTS.flatMap((count) => [meanKey, busiestKey, peakKey].map((key) => key(count))),
];

type ByPhase<T> = { readonly [phase in Phase]?: T };

/** The traffic of one phase, by metric name. */
interface PhaseRates {
  readonly means: Readonly<Record<string, number>>;
  readonly peaks: Readonly<Record<string, readonly [low: number, high: number]>>;
}

export class PhaseTraffic {
  readonly #windows: ByPhase<readonly [fromMs: number, untilMs: number]>;
  readonly #logs = new Map<string, BandwidthLog>();
  #context: CheckContext | undefined;

  /** A traffic line belongs to the phase in which it ends, so the line that spans an event counts for that event. */
  constructor(windows: ByPhase<readonly [fromMs: number, untilMs: number]>) {
    this.#windows = windows;
  }

  /** Pass this as the `watch` option of a run. */
  readonly watch = (context: CheckContext): HistorySink => {
    this.#context = context;
    const channels = context.channels.map(({ name }) => name);
    const phases = Object.entries(this.#windows).map(([phase, [fromMs, untilMs]]) => {
      const log = new BandwidthLog(context.timeline, channels, () => 0);
      this.#logs.set(phase, log);
      return { log, from: fromMs * NS_PER_MS, until: untilMs * NS_PER_MS };
    });
    return (line) => {
      if (line.type === 'traffic')
        phases.find(({ from, until }) => line.time > from && line.time <= until)?.log.add(line);
    };
  };

  /**
   * Returns the phases that have traffic lines. A backend that cannot count packets writes empty lines, which do not
   * count.
   */
  phases(): ByPhase<PhaseRates> {
    if (this.#context?.cluster !== 'sim' && this.#context?.facts.traffic.kinds.size === 0) return {};
    return Object.fromEntries(
      [...this.#logs].flatMap(([phase, log]) => {
        log.flush();
        return log.scopes.has('') ? [[phase, ratesOf(log)]] : [];
      }),
    );
  }
}

function ratesOf({ scopes, kinds }: BandwidthLog): PhaseRates {
  const means: Record<string, number> = {};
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

/** Replaces the run's rates: means are those of the steady state, and a peak is the highest of `PEAK_EVENTS`. */
export function withTraffic<Run extends Measurements>(run: Run, phases: ByPhase<PhaseRates>): Run {
  const withoutRates = <T>(values: Readonly<Record<string, T>> = {}): Record<string, T> =>
    Object.fromEntries(Object.entries(values).filter(([name]) => !RATE_KEYS.includes(name.split('/').at(-1) ?? '')));
  const metrics = { ...withoutRates(run.metrics), ...phases.steady?.means };
  const metricBounds: Record<string, Bounds> = withoutRates(run.metricBounds);
  const setPeak = (name: string, [low, high]: readonly [number, number]): void => {
    metrics[name] = low;
    if (high > low) metricBounds[name] = [low, high];
  };
  for (const name of Object.keys((phases.steady ?? phases.restart)?.peaks ?? {})) {
    const peaks = PEAK_EVENTS.map((event) => phases[event]?.peaks[name] ?? ([0, 0] as const));
    setPeak(name, [Math.max(...peaks.map(([low]) => low)), Math.max(...peaks.map(([, high]) => high))]);
  }
  for (const [phase, { peaks }] of Object.entries(phases)) {
    for (const key of BYTE_COUNTS.map(peakKey)) setPeak(`${PHASE_SCOPES[phase as Phase]}/${key}`, peaks[key] ?? [0, 0]);
  }
  return { ...run, metrics, metricBounds };
}

/** Sorts the samples of a run into its recoveries. */
import { countBefore } from '../../../impl/primitives/search-sorted.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { RECOVERY_PARTS, type Recovery, type RecoveryMetric } from '../../model/results/recoveries.ts';

/** Times are in ns. */
export interface RecoveryWindow extends Pick<Recovery, 'checkedAtMs' | 'shape' | 'variant' | 'victims' | 'leaders'> {
  readonly from: number;
  readonly until: number;
}

/** In ns. `high` is Infinity if the event never completed. */
type Times = { readonly [Metric in RecoveryMetric]?: readonly [low: number, high: number] };

/** What was measured by one clock, which started `at` that time. */
interface Sample extends Pick<Recovery, 'unobserved' | 'missingBroadcasts' | 'isRepairedByReads'> {
  readonly at: number;
  readonly times: Times;
}

const toMs = (ns: number): number => Math.round(Math.max(0, ns) / 1000) / 1000;

export class RecoveryTimes {
  readonly #samples: Sample[] = [];

  add(metric: RecoveryMetric, at: number, low: number, high = low): void {
    this.#samples.push({ at, times: { [metric]: [low, high] } });
  }

  /** Takes `convergence_ms` and its parts. */
  addConvergence(at: number, times: Times, notes: Pick<Recovery, 'unobserved' | 'isRepairedByReads'>): void {
    this.#samples.push({ at, times, ...notes });
  }

  addMissingBroadcasts(at: number, missingBroadcasts: number): void {
    this.#samples.push({ at, times: {}, missingBroadcasts });
  }

  /** `withoutStalls` gives the lower bounds. */
  end(windows: readonly RecoveryWindow[], withoutStalls: RecoveryTimes = this): Recovery[] {
    const [measured, lowest] = [this.#samplesIn(windows), withoutStalls.#samplesIn(windows)];
    return windows.map(({ from, until: _, ...labels }, index) => {
      const [samples, lows] = [measured[index] ?? [], slowestOf(lowest[index] ?? [])];
      const times = [...slowestOf(samples)].map(([metric, [low, high]]) => [
        metric,
        [toMs(Math.min(low, lows.get(metric)?.[0] ?? low)), high === Infinity ? null : toMs(high)],
      ]);
      const unobserved = RECOVERY_PARTS.filter((part) => samples.some((sample) => sample.unobserved?.includes(part)));
      const missingBroadcasts = samples.reduce((sum, sample) => sum + (sample.missingBroadcasts ?? 0), 0);
      return {
        atMs: Math.round(from / NS_PER_MS),
        ...labels,
        times: Object.fromEntries(times),
        ...(unobserved.length > 0 && { unobserved }),
        ...(missingBroadcasts > 0 && { missingBroadcasts }),
        ...(samples.some((sample) => sample.isRepairedByReads) && { isRepairedByReads: true as const }),
      };
    });
  }

  #samplesIn(windows: readonly RecoveryWindow[]): Sample[][] {
    const all = windows.map((): Sample[] => []);
    for (const sample of this.#samples.toSorted((a, b) => a.at - b.at)) {
      const index = countBefore(windows.length, (each) => (windows[each]?.from ?? 0) <= sample.at) - 1;
      if (sample.at <= (windows[index]?.until ?? -Infinity)) all[index]?.push(sample);
    }
    return all.map(withoutInterrupted);
  }
}

/** Of a convergence that a later fault interrupted, only the time that it had certainly taken by then counts. */
function withoutInterrupted(samples: readonly Sample[]): Sample[] {
  const starts = samples.flatMap(({ at, times }) => (times.convergence_ms === undefined ? [] : at));
  return samples.flatMap((sample) => {
    const { at, times } = sample;
    const next = starts[countBefore(starts.length, (each) => (starts[each] ?? 0) <= at)] ?? Infinity;
    if (next === Infinity || at + (times.convergence_ms?.[1] ?? 0) <= next) return sample;
    const ended = Object.entries(times).filter(([, [, high]]) => high < Infinity);
    return { at, times: Object.fromEntries(ended.map(([metric, [low]]) => [metric, [low, low]])) };
  });
}

function slowestOf(samples: readonly Sample[]): Map<string, readonly [low: number, high: number]> {
  const slowest = new Map<string, readonly [number, number]>();
  for (const [metric, [low, high]] of samples.flatMap(({ times }) => Object.entries(times))) {
    const [otherLow, otherHigh] = slowest.get(metric) ?? [low, high];
    slowest.set(metric, [Math.max(low, otherLow), Math.max(high, otherHigh)]);
  }
  return slowest;
}

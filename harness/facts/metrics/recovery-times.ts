/** Sorts the samples of a run into its recoveries. */
import { countBefore } from '../../../impl/primitives/search-sorted.ts';
import type { Recovery, RecoveryMetric } from '../../model/results/recoveries.ts';
import { NS_PER_MS } from '../../util/time-units.ts';

/** Times are in ns. */
export interface RecoveryWindow extends Pick<Recovery, 'checkedAtMs' | 'shape' | 'variant' | 'victims' | 'leaders'> {
  readonly from: number;
  readonly until: number;
}

/** `at` is when its clock started. All three are in ns. */
interface Sample {
  readonly at: number;
  readonly low: number;
  readonly high: number;
}

const toMs = (ns: number): number => Math.round(Math.max(0, ns) / 1000) / 1000;

export class RecoveryTimes {
  readonly #samples: (readonly [RecoveryMetric, Sample])[] = [];

  /** `high` is Infinity if the event never completed. */
  add(metric: RecoveryMetric, at: number, low: number, high = low): void {
    this.#samples.push([metric, { at, low, high }]);
  }

  /** `withoutStalls` gives the lower bounds. */
  end(windows: readonly RecoveryWindow[], withoutStalls: RecoveryTimes = this): Recovery[] {
    const [measured, lowest] = [this.#slowestIn(windows), withoutStalls.#slowestIn(windows)];
    return windows.map(({ from, until: _, ...labels }, index) => {
      const times = [...(measured[index] ?? [])].map(([metric, { low, high }]) => [
        metric,
        [toMs(lowest[index]?.get(metric)?.low ?? low), high === Infinity ? null : toMs(high)],
      ]);
      return { atMs: Math.round(from / NS_PER_MS), ...labels, times: Object.fromEntries(times) };
    });
  }

  #slowestIn(windows: readonly RecoveryWindow[]): Map<RecoveryMetric, Sample>[] {
    const all = windows.map(() => new Map<RecoveryMetric, Sample>());
    for (const [metric, sample] of this.#samples.toSorted(([, a], [, b]) => a.at - b.at)) {
      const { at, low, high } = sample;
      const index = countBefore(windows.length, (each) => (windows[each]?.from ?? 0) <= at) - 1;
      if (at > (windows[index]?.until ?? -Infinity)) continue;
      const known = all[index]?.get(metric);
      // A convergence that a later fault interrupted is replaced by the one after that fault.
      const other =
        known === undefined || (metric === 'convergence_ms' && known.at < at && known.at + known.high > at)
          ? sample
          : known;
      all[index]?.set(metric, { at, low: Math.max(low, other.low), high: Math.max(high, other.high) });
    }
    return all;
  }
}

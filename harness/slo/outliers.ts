/** Finds runs of the new build that are far outside all of the old build's. Medians and trimmed means ignore them. */

import { median } from '../util/statistics.ts';
import type { ComparedMetric, ComparedRow } from './compare.ts';
import type { SelectedRuns } from './compared-runs.ts';
import { fisherP, isWorthRuns, rareEventLevel } from './rare-events.ts';
import { readValue } from './run-values.ts';
import type { SummarizedRun } from './summary.ts';
import { isTime } from './wait-floor.ts';

export const OUTLIER_FACTOR = 10;
/** A heavy tail often exceeds that by chance. So the factor grows with the old runs' spread, up to this. */
const MAX_FACTOR = 100;
/** One retransmission, or a short wait for a CPU, multiplies a time below this. */
const MIN_TIME_MS = 100;

export interface Outlier {
  readonly figure: ComparedMetric;
  /** The indexes of the runs among those compared. The worst comes first. */
  readonly runs: readonly number[];
  /** The value of each side's worst run. */
  readonly before: number;
  readonly after: number;
  readonly isRegression: boolean;
  readonly isSuspected: boolean;
}

/** `rows` are the metrics that were compared. */
export function findOutliers(rows: readonly ComparedRow[], selected: SelectedRuns, comparisons: number): Outlier[] {
  return rows.flatMap(({ figure, change, isFarWorse, isWithinWait }) => {
    if (change === 'worse' || isFarWorse || isWithinWait) return [];
    const { name, least, isBetterWhenHigher } = figure;
    // A fraction of successes is compared by its failures.
    const flip = (value: number): number => (isBetterWhenHigher ? 1 - value : value);
    const costsOf = (run: SummarizedRun): number[] => {
      const reading = readValue(run, name);
      return reading === undefined ? [] : [flip(reading.low), flip(reading.high)];
    };
    const old = selected.before.flatMap(costsOf);
    const [worst, floor] = [Math.max(...old), Math.max(isTime(name) ? MIN_TIME_MS : 0, least || 1)];
    const spread = Math.max(worst, floor) / Math.max(median(old), floor);
    const limit = Math.min(MAX_FACTOR, OUTLIER_FACTOR * spread) * Math.max(worst, floor);
    const beyond = selected.after
      .map((run, index) => ({ index, cost: Math.min(...costsOf(run)) }))
      .filter(({ cost }) => Number.isFinite(cost) && cost > limit)
      .sort((a, b) => b.cost - a.cost);
    if (beyond[0] === undefined) return [];
    const runs = beyond.map(({ index }) => index);
    // The test ignores the size of the gap, which more than makes up for the number of metrics.
    const isRegression = fisherP(0, runs.length, selected) <= rareEventLevel(selected, comparisons);
    const isSuspected = !isRegression && isWorthRuns(runs, selected);
    return { figure, runs, before: flip(worst), after: flip(beyond[0].cost), isRegression, isSuspected };
  });
}

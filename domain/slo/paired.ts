/**
 * Paired comparison of two searches (batches of trials with generated plans), metric by metric. Both ran the same
 * plans, so each trial is compared with its counterpart. This reveals small shifts of the typical value that no time
 * bound would catch.
 */

import { AMOUNT_SPECS } from '../facts/metrics/declarations/amounts.ts';
import type { Measurements } from '../model/results/measurements.ts';
import { ALPHA, COMPARED_METRICS, type ComparedMetric } from './compare.ts';
import { difference, holm, normalCdf } from './rank-tests.ts';
import { readCompared } from './run-values.ts';

/** A trial's number, then its value for each metric of `TRIAL_METRIC_NAMES`, null if it has none, or `NEVER`. */
export type TrialMetrics = readonly [trial: number, ...values: (number | null)[]];

/** Stands for an event that was due and never completed. JSON has no Infinity, and no metric is negative. */
export const NEVER = -1;

/** The default margin. It is below that for runs, because pairing removes most of the noise. */
export const DEFAULT_SEARCH_CHANGE = 0.05;

/** Metrics that a search does not keep. Client failures depend more on the plan's faults than on the protocol. */
const EXCLUDED_METRICS = ['broken', 'failed_share', 'write_outage_ms', 'read_outage_ms'];
const TRIAL_METRICS: readonly ComparedMetric[] = [
  ...[...AMOUNT_SPECS].map(([name, { title }]) => ({ name, doc: title, least: 0 })),
  ...COMPARED_METRICS.filter(({ name, isResource }) => !isResource && !EXCLUDED_METRICS.includes(name)),
];
export const TRIAL_METRIC_NAMES: readonly string[] = TRIAL_METRICS.map(({ name }) => name);

/** Extracts a trial's metrics, rounded to four digits because a search keeps thousands of them. */
export function trialMetricsOf(trial: number, measurements: Measurements): TrialMetrics {
  const values = TRIAL_METRIC_NAMES.map((name) => {
    const reading = readCompared(measurements, name);
    if (reading === undefined) return null;
    return Number.isFinite(reading.high) ? Number(reading.value.toPrecision(4)) : NEVER;
  });
  return [trial, ...values];
}

/** The metrics of one search, with the names that they had when it ran. */
export interface SearchMetrics {
  readonly names: readonly string[];
  readonly trials: readonly TrialMetrics[];
}

export interface PairedRow {
  readonly figure: ComparedMetric;
  /** Trials that have the metric on both sides. */
  readonly trials: number;
  /** Trials in which the measured event completed in the older search, and never in the newer one. */
  readonly lost: number;
  /** Fractions of the trials in which the value was higher, and lower, on the newer side. */
  readonly higher: number;
  readonly lower: number;
  /** Geometric mean over the trials of the newer value divided by the older. */
  readonly ratio: number;
  readonly change: 'worse' | 'better' | 'same';
}

const ranked = (value: number): number => (value === NEVER ? Number.POSITIVE_INFINITY : value);

/** Each trial's ratio is clamped to this factor in either direction. */
const MAX_RATIO = 10;

/**
 * Compares two searches. Relative changes below `minRelativeChange` are ignored, as are metrics without a comparable
 * trial.
 */
export function comparePairs(before: SearchMetrics, after: SearchMetrics, minRelativeChange: number): PairedRow[] {
  const afterByTrial = new Map(after.trials.map((trial) => [trial[0], trial]));
  const rows = TRIAL_METRICS.flatMap((metric) => {
    const [a, b] = [before.names.indexOf(metric.name) + 1, after.names.indexOf(metric.name) + 1];
    if (a === 0 || b === 0) return [];
    const pairs = before.trials.flatMap((trial): [number, number][] => {
      const [from, to] = [trial[a] ?? null, afterByTrial.get(trial[0])?.[b] ?? null];
      return from === null || to === null ? [] : [[ranked(from), ranked(to)]];
    });
    return pairs.length === 0 ? [] : [{ figure: metric, ...signedRankTest(pairs, metric.least) }];
  });
  const varying = rows.filter(({ higher, lower }) => higher + lower > 0).length;
  const isHigher = holm(rows, ({ pValues }) => pValues.higher, varying, ALPHA);
  const isLower = holm(rows, ({ pValues }) => pValues.lower, varying, ALPHA);
  return rows.map(({ pValues: _, ...row }, index) => {
    // Ranks and mean must agree: if most trials are slightly higher and a few much lower, no change is reported.
    const hasRisen = isHigher[index] === true && row.ratio > 1 + minRelativeChange;
    const hasFallen = isLower[index] === true && row.ratio < 1 / (1 + minRelativeChange);
    const [isRegression, isImprovement] = row.figure.isBetterWhenHigher ? [hasFallen, hasRisen] : [hasRisen, hasFallen];
    return { ...row, change: isRegression ? 'worse' : isImprovement ? 'better' : 'same' };
  });
}

/** Wilcoxon signed-rank test on the log ratios of the pairs. Differences up to `minChange` count as zero. */
function signedRankTest(pairs: readonly (readonly [number, number])[], minChange: number) {
  const logs = pairs.map(([from, to]) => {
    if (Math.abs(difference(from, to)) <= minChange) return 0;
    const ratio = from <= 0 ? MAX_RATIO : to <= 0 ? 1 / MAX_RATIO : to / from;
    return Math.log(Math.min(MAX_RATIO, Math.max(1 / MAX_RATIO, ratio)));
  });
  const changed = logs.filter((log) => log !== 0).sort((x, y) => Math.abs(x) - Math.abs(y));
  const n = changed.length;
  let [positiveRankSum, ties] = [0, 0];
  for (let from = 0; from < n;) {
    let end = from;
    while (end < n && Math.abs(changed[end] ?? 0) === Math.abs(changed[from] ?? 0)) end++;
    const rank = (from + end + 1) / 2;
    for (const log of changed.slice(from, end)) if (log > 0) positiveRankSum += rank;
    ties += (end - from) ** 3 - (end - from);
    from = end;
  }
  const mean = (n * (n + 1)) / 4;
  const deviation = Math.sqrt((n * (n + 1) * (2 * n + 1)) / 24 - ties / 48);
  const pValue = (sum: number): number => (n < MIN_CHANGED_TRIALS ? 1 : 1 - normalCdf((sum - mean - 0.5) / deviation));
  const higher = changed.filter((log) => log > 0).length;
  return {
    trials: pairs.length,
    lost: pairs.filter(([from, to]) => Number.isFinite(from) && !Number.isFinite(to)).length,
    higher: higher / pairs.length,
    lower: (n - higher) / pairs.length,
    ratio: Math.exp(logs.reduce((sum, log) => sum + log, 0) / pairs.length),
    pValues: { higher: pValue(positiveRankSum), lower: pValue((n * (n + 1)) / 2 - positiveRankSum) },
  };
}

/** With fewer changed trials the normal approximation does not hold, and no change is reported. */
export const MIN_CHANGED_TRIALS = 12;

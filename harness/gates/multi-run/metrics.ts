/** Selects the metrics worth showing for a set of runs. Runs on an overloaded host are excluded. */
import { COMPARED_METRICS, type ComparedMetric } from '../../../domain/slo/compare.ts';
import { countedRuns, type SummarizedRun } from '../../../domain/slo/summary.ts';

export interface MetricOfRuns {
  readonly metric: ComparedMetric;
  /** One value per run that has the metric. */
  readonly values: readonly number[];
}

export function valuesOf(runs: readonly SummarizedRun[], name: string): number[] {
  return countedRuns(runs)
    .map(({ figures: metrics }) => metrics[name])
    .filter((value) => value !== undefined);
}

/**
 * Returns the informative metrics that a majority of the runs have, most important first. Violations (`broken`) are
 * left out.
 */
export function shownMetricsOf(runs: readonly SummarizedRun[]): MetricOfRuns[] {
  const { length } = countedRuns(runs);
  const hadPartition = runs.some((run) => run.figures['merge_ms.max'] !== undefined);
  return COMPARED_METRICS.flatMap((metric) => {
    const { name } = metric;
    const values = valuesOf(runs, name);
    if (name === 'broken' || 2 * values.length <= length) return [];
    if (name === 'unnoticed_death_ms' && values.every((value) => value === 0)) return [];
    // During a partition, members on different sides are expected to suspect each other.
    if (hadPartition && (name.startsWith('false_') || name.startsWith('refutation_ms'))) return [];
    return [{ metric, values }];
  });
}

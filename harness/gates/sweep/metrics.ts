/** Selects the metrics that a sweep shows, and their values for each value of the setting. */
import { formatReading } from '../../../domain/facts/metrics/format-metric.ts';
import { COMPARED_METRICS, type ComparedMetric } from '../../../domain/slo/compare.ts';
import { type RunSample, sampleOf } from '../../../domain/slo/run-values.ts';
import { countedRuns } from '../../../domain/slo/summary.ts';
import type { ValueRuns } from './csv.ts';

export interface SweptMetric {
  readonly metric: ComparedMetric;
  /** One for each value of the setting. */
  readonly samples: readonly RunSample[];
  /** The formatted value, if all runs have the same. */
  readonly constant: string | undefined;
}

/** Returns the metrics that most runs have, most important first. */
export function sweptMetricsOf(rows: readonly ValueRuns[]): SweptMetric[] {
  const all = countedRuns(rows.flatMap(({ runs }) => runs));
  return COMPARED_METRICS.flatMap((metric) => {
    const { name } = metric;
    const { values, median } = sampleOf(all, name);
    const isEmpty = name === 'unnoticed_death_ms' && values.every((value) => value === 0);
    if (name === 'broken' || isEmpty || 2 * values.length <= all.length) return [];
    const samples = rows.map(({ runs }) => sampleOf(countedRuns(runs), name));
    return [{ metric, samples, constant: new Set(values).size === 1 ? formatReading(name, median) : undefined }];
  });
}

/** The latency table: one row for each distribution of times, by protocol if several run. */
import { METRICS } from '../../domain/facts/metrics/catalogue.ts';
import type { MetricSpec } from '../../domain/facts/metrics/declaration.ts';
import type { Measurements } from '../../domain/model/results/measurements.ts';
import type { LatencyRow } from './model.ts';
import { readStatistic, readValue } from './values.ts';

/** The metrics of the first screen, in its order. */
const PRIMARY = [
  'recovery_ms',
  'convergence_ms',
  'merge_ms',
  'detection_ms',
  'return_ms',
  'refutation_ms',
  'write_all_ms',
  'broadcast_all_ms',
  'operation_ms',
];

export const metricOf = ({ key }: LatencyRow): string => key.slice(key.lastIndexOf('/') + 1);

/** The title with the protocol, if the row is about one of several: `dissemination (rumor)`. */
export function latencyLabel({ title, key }: LatencyRow): string {
  return key.includes('/') ? `${title} (${key.slice(0, key.lastIndexOf('/'))})` : title;
}

export function latencyRows(measurements: Measurements, protocols: readonly string[]): LatencyRow[] {
  const rank = ({ name }: MetricSpec): number => (PRIMARY.includes(name) ? PRIMARY.indexOf(name) : PRIMARY.length);
  return METRICS.filter(({ unit, shape }) => unit === 'ms' && shape === 'distribution')
    .sort((a, b) => rank(a) - rank(b))
    .flatMap((spec) => {
      const isSplit = protocols.length > 1 && spec.scopes.includes('channel');
      const keys = isSplit ? protocols.map((protocol) => `${protocol}/${spec.name}`) : [];
      const rows = keys.flatMap((key) => latencyRow(measurements, spec, key));
      return rows.length > 0 ? rows : latencyRow(measurements, spec, spec.name);
    });
}

function latencyRow(measurements: Measurements, { name, title }: MetricSpec, key: string): LatencyRow[] {
  const max = readValue(measurements, `${key}.max`);
  if (max === undefined) return [];
  const [p50, p95, p99] = (['p50', 'p95', 'p99'] as const).map((each) => readStatistic(measurements, key, each));
  const { count = 0, never = 0 } = max;
  return [{ title, key, count, never, p50, p95, p99, max, isPrimary: PRIMARY.includes(name) }];
}

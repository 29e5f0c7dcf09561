/** Formats the values of metrics, with the units that they declare. */

import { formatDuration, formatNumber, percent } from '../../../util/format.ts';
import { type Reading, splitStatistic } from '../../model/results/measurements.ts';
import { metricSpec } from './catalogue.ts';
import { type MetricSpec, NEVER_SHARE } from './declaration.ts';

/** Returns the declaration behind a name that may have a scope and a statistic, such as `rumor/delivery_ms.p99`. */
export function specOfName(name: string): MetricSpec | undefined {
  const { key } = splitStatistic(name.replace(`.${NEVER_SHARE}`, ''));
  return metricSpec(key.slice(key.lastIndexOf('/') + 1));
}

function unitOf(name: string): MetricSpec['unit'] | undefined {
  if (name.endsWith(`.${NEVER_SHARE}`)) return 'share';
  return splitStatistic(name).statistic === 'count' ? 'count' : specOfName(name)?.unit;
}

/** Formats an exact value: `1.3 s`, `2 kB`, `99 %`. The period of a rate is left to the label. */
export function formatMetric(name: string, value: number): string {
  const unit = unitOf(name);
  if (Math.abs(value) === Number.POSITIVE_INFINITY) return unit === 'ms' ? 'never' : 'none';
  if (unit === 'ms') return formatDuration(value);
  if (unit === 'share') return percent(value);
  if (unit === 'bytes/s' || unit === 'bytes') {
    if (value < 1000) return `${formatNumber(value)} B`;
    if (value < 1e6) return `${formatNumber(value / 1000)} kB`;
    return value < 1e9 ? `${formatNumber(value / 1e6)} MB` : `${formatNumber(value / 1e9)} GB`;
  }
  if (unit === 'cores') return `${formatNumber(value)} cores`;
  return formatNumber(value);
}

const PERIODS: Partial<Record<MetricSpec['unit'], string>> = {
  'bytes/s': '/s',
  'messages/s': '/s',
  '1/s': '/s',
  '1/h': '/h',
};

/**
 * Formats a reading so that only an exact value looks exact: `2.91 s`, `2 kB/s`, `> 12 s` without an upper bound, and
 * `3.9-4.1 s` between two bounds.
 */
export function formatReading(name: string, { low, high }: Pick<Reading, 'low' | 'high'>): string {
  const period = PERIODS[unitOf(name) ?? 'count'] ?? '';
  const [from, to] = [`${formatMetric(name, low)}${period}`, `${formatMetric(name, high)}${period}`];
  if (high === Number.POSITIVE_INFINITY) return `> ${from}`;
  if (from === to) return to;
  const suffixOf = (text: string): string => text.replace(/^[\d.,]+/, '');
  const omitsUnit = low === 0 || suffixOf(from) === suffixOf(to);
  return `${omitsUnit ? from.slice(0, from.length - suffixOf(from).length) : from}-${to}`;
}

/** Like `formatReading`, and says how many samples never completed: `> 12 s (3 of 4 never)`. */
export function describeReading(name: string, reading: Omit<Reading, 'value'>): string {
  const { count = 0, never = 0 } = reading;
  const text = formatReading(name, reading);
  return never === 0 ? text : `${text} (${formatNumber(never)} of ${formatNumber(count)} never)`;
}

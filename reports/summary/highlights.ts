/** The few values that a page shows first. */
import { specOfName } from '../../harness/facts/metrics/format-metric.ts';
import type { Measurements } from '../../harness/model/results/measurements.ts';
import type { RunVerdict } from '../../harness/model/verdict.ts';
import { formatNumber, plural } from '../../harness/util/format.ts';
import type { LatencyRow, RunSummary } from './model.ts';
import { readValue } from './values.ts';

export interface Highlight {
  readonly title: string;
  /** Undefined if nothing was measured. */
  readonly value: string | undefined;
  readonly detail: string;
}

/** The title with the protocol, if the row is about one of several: `dissemination (rumor)`. */
export function latencyLabel({ title, key }: LatencyRow): string {
  return key.includes('/') ? `${title} (${key.slice(0, key.lastIndexOf('/'))})` : title;
}

/** The first-screen row with the highest maximum. One that never completed ranks above all others. */
function worstLatency(latency: readonly LatencyRow[]): LatencyRow | undefined {
  return latency
    .filter(({ isPrimary }) => isPrimary)
    .toSorted((a, b) => Math.sign(b.never) - Math.sign(a.never) || b.max.value - a.max.value)[0];
}

export function highlightsOf({ latency, bandwidth }: Pick<RunSummary, 'latency' | 'bandwidth'>): Highlight[] {
  const worst = worstLatency(latency);
  const never = worst?.never ? `; ${formatNumber(worst.never)} never completed` : '';
  const [total] = bandwidth;
  const sent = (detail: string): string => (total === undefined ? 'no traffic was recorded' : detail);
  return [
    {
      title: worst ? `longest ${latencyLabel(worst)}` : 'latency',
      value: worst?.max.text,
      detail: worst ? `of ${plural(worst.count, 'sample')}${never}` : 'no samples',
    },
    { title: 'peak bandwidth', value: total?.sentPeak?.text, detail: sent('sent by one member in one second') },
    { title: 'mean bandwidth', value: total?.sentMean?.text, detail: sent('sent per member, payload only') },
  ];
}

export function errorRateHighlight(run: Measurements & Pick<RunVerdict, 'clients'>): Highlight {
  const rate = readValue(run, 'failed_share');
  const operations = run.clients === undefined ? 'operations' : plural(run.clients.operations, 'operation');
  const detail = rate === undefined ? 'no data operations on running members' : `of ${operations} on running members`;
  return { title: specOfName('failed_share')?.title ?? '', value: rate?.text, detail };
}

export function runsHighlight(verdicts: Readonly<Record<'valid' | 'invalid' | 'unknown', number>>): Highlight {
  const { valid, invalid, unknown } = verdicts;
  const value = `${valid} of ${plural(valid + invalid + unknown, 'run')}`;
  return { title: 'valid', value, detail: `${invalid} invalid, ${unknown} unknown` };
}

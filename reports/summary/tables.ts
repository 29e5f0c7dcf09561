/**
 * The latency, bandwidth and SLO tables of a summary, for every format. `missing` stands for a value that was not
 * measured.
 */
import { formatNumber } from '../../util/format.ts';
import type { Table, TableRow } from '../table.ts';
import type { BandwidthRow, LatencyRow, SloRow } from './model.ts';

export function latencyTable(heading: string, latency: readonly LatencyRow[], missing: string, hasRoom = true): Table {
  const hasRuns = hasRoom && latency.some(({ runMedians }) => runMedians !== undefined);
  const rows = latency.map(({ title, key, count, never, p50, p95, p99, max, runMedians = '' }) => {
    const percentiles = [p50, p95, p99, max].map((value) => value?.text ?? missing);
    return { title, key, cells: [formatNumber(count), ...percentiles, formatNumber(never), runMedians] };
  });
  const columns = ['n', 'p50', 'p95', 'p99', 'max', 'never', ...(hasRuns ? ['p50 by run'] : [])];
  return { title: heading, columns, rows };
}

export const BANDWIDTH_COLUMNS = ['sent mean', 'sent peak', 'received mean', 'received peak', 'messages'];

export function bandwidthRow(row: BandwidthRow, missing: string): TableRow {
  const values = [row.sentMean, row.sentPeak, row.receivedMean, row.receivedPeak, row.messages];
  return { title: row.title, cells: values.map((value) => value?.text ?? missing) };
}

export const MAXIMUM_REMARK = 'the maximum: too few samples for the percentile';

export const hasSeveralRuns = (slos: readonly SloRow[]): boolean => slos.some(({ overRuns }) => overRuns !== undefined);

export const sloColumns = (slos: readonly SloRow[]): string[] =>
  hasSeveralRuns(slos) ? ['worst', 'threshold', 'required', 'met in'] : ['measured', 'threshold'];

export function sloCells({ status, measured, threshold, overRuns }: SloRow): [string, string, string, string] {
  const { tally, required = '' } = overRuns ?? {};
  const found = measured ?? (status === 'not-due' ? 'not due' : 'none');
  return [found, threshold, required, tally === undefined ? '' : `${tally.met} of ${tally.due}`];
}

/** Lays out the results of `npm run bench`. */
import Table from 'cli-table3';
import { formatNumber } from '../../harness/util/format.ts';
import type { PairedResult } from './against.ts';
import type { PerfBenchmark } from './benchmarks.ts';

type TargetResult = { readonly measured: number; readonly wanted: number; readonly ratio: number };
export type Row = Pick<PerfBenchmark, 'name' | 'what' | 'unit'> & (TargetResult | PairedResult);

/** Returns a row's values by column title. */
function cellsOf(row: Row): Record<string, string> {
  const withUnit = (value: number): string => `${formatNumber(value)} ${row.unit}`;
  const { name, what } = row;
  const measured = withUnit(row.measured);
  if ('wanted' in row) {
    const better = `${formatNumber(row.ratio)}${row.ratio < 1 ? ' (missed)' : ''}`;
    return { name, measured, target: `< ${withUnit(row.wanted)}`, 'times better': better, what };
  }
  const { median, min, max } = row.ratios;
  return {
    name,
    measured,
    baseline: withUnit(row.baseline),
    'median ratio': median.toFixed(2),
    min: min.toFixed(2),
    max: max.toFixed(2),
  };
}

export function formatTable(rows: readonly Row[], isMarkdown: boolean): string {
  const cells = rows.map(cellsOf);
  const head = Object.keys(cells[0] ?? {});
  const body = cells.map((row) => Object.values(row));
  if (isMarkdown) return [head, head.map(() => '---'), ...body].map((line) => `| ${line.join(' | ')} |`).join('\n');
  const colWidths = head.map((title) => (title === 'what' ? 60 : null));
  const table = new Table({ head, colWidths, wordWrap: true, style: { head: [], border: [] } });
  table.push(...body);
  return table.toString();
}

/** Lays out the results of `npm run bench`. */

import { table as markdownTable } from '../../reports/markdown/layout.ts';
import { tableLines } from '../../reports/terminal/layout.ts';
import { formatNumber } from '../../util/format.ts';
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
  const all = rows
    .map(cellsOf)
    .map(({ name = '', what, ...cells }) => ({ title: name, details: what ? [what] : [], cells }));
  const table = {
    title: 'name',
    columns: Object.keys(all[0]?.cells ?? {}),
    rows: all.map((row) => ({ ...row, cells: Object.values(row.cells) })),
  };
  return isMarkdown
    ? markdownTable(table)
    : tableLines(table, { paint: (_, text) => text, columns: Infinity }).join('\n');
}

/** Formats the reproduced tables as CSV, and as an HTML page with a chart per table. */

import type { Chart, ChartRenderer, Layers } from '../../../reports/chart.ts';
import { ChartRegistry } from '../../../reports/chart-registry.ts';
import { documentOf, footerOf } from '../../../reports/document.ts';
import { html } from '../../../reports/html.ts';
import { PALETTE } from '../../../reports/palette.ts';
import { csvLine } from '../../../util/csv.ts';
import { plural } from '../../../util/format.ts';
import { differenceOf, type PaperCell, type PaperTable, verdictOf } from './cell.ts';

const CSV_HEADER = ['table', 'row', 'figure', 'published', 'simulated', 'measured', 'difference', 'verdict'];

export function papersCsv(tables: readonly PaperTable[]): string {
  const lines = tables.flatMap(({ name, cells }) =>
    cells.map((cell) => {
      const { row, figure: metric, published, simulated, measured } = cell;
      return csvLine([name, row, metric, published, simulated, measured, differenceOf(cell), verdictOf(cell)]);
    }),
  );
  return csvLine(CSV_HEADER) + lines.join('');
}

const COLOURS = { holds: PALETTE.alive, off: PALETTE.fail, shown: '#8a8a8a' } as const;

export function papersPage(tables: readonly PaperTable[], draw: ChartRenderer): string {
  const charts = new ChartRegistry(draw);
  const cells = tables.flatMap((table) => table.cells);
  const mismatches = cells.filter((cell) => verdictOf(cell) === 'off').length;
  const status =
    mismatches === 0 ? 'all checked values match' : `${mismatches} of ${plural(cells.length, 'value')} differ`;
  const sections = tables.map((table, index) => {
    const compared = table.cells.filter((cell) => differenceOf(cell) !== undefined);
    if (compared.length === 0) return undefined;
    const legend = [
      { colour: COLOURS.holds, text: 'holds' },
      ...(compared.some((cell) => verdictOf(cell) === 'off') ? [{ colour: COLOURS.off, text: 'differs' }] : []),
      ...(compared.some((cell) => verdictOf(cell) === 'shown') ? [{ colour: COLOURS.shown, text: 'not checked' }] : []),
    ];
    const chart = chartOf(table.title, compared, index);
    return html`<h2>${table.title}</h2><p class="note">${table.method}</p>${charts.figure(chart, legend, '', table.name)}`;
  });
  const body = html`<main><div class="${mismatches === 0 ? 'valid' : 'invalid'}"><p class="brand">hearsay papers</p>
<h1><span class="word">${status}</span></h1><p class="why">Published results for gossip protocols, reproduced with models of the protocols.</p></div>
${sections}</main>${footerOf(html`The same values are in papers.csv beside this file.`)}`;
  return documentOf('Published tables · hearsay', body);
}

/** Plots each value's relative difference from its reference. */
function chartOf(title: string, cells: readonly PaperCell[], index: number): Chart {
  const values = cells.map((cell) => ({
    // Drop the parenthesized suffix: there is little room for labels.
    name: `${cell.row}: ${cell.figure.replace(/ \(.*\)$/, '')}`,
    difference: 100 * (differenceOf(cell) ?? 0),
    colour: COLOURS[verdictOf(cell)],
  }));
  const maxDifference = Math.max(10, ...values.map(({ difference }) => Math.abs(difference))) * 1.1;
  const x = {
    type: 'quantitative',
    scale: { domain: [-maxDifference, maxDifference], nice: false },
    axis: { title: 'difference from the published value, %', tickCount: 7, format: '+d' },
  };
  const y = { field: 'name', type: 'ordinal', sort: null, axis: { title: null } };
  const layers: Layers = [
    { data: { values: [{}] }, mark: { type: 'rule', color: '#000000' }, encoding: { x: { ...x, datum: 0 } } },
    {
      data: { values },
      mark: { type: 'point', filled: true, size: 60, opacity: 1 },
      encoding: { x: { ...x, field: 'difference' }, y, color: { field: 'colour', type: 'nominal', scale: null } },
    },
  ];
  const label = `${title}: differences from the published values`;
  return { id: `paper-${index}`, label, heightPx: 18 * values.length, layers };
}

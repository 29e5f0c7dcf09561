/** The latency, bandwidth and SLO tables of a summary, for the page of one run and that of several. */
import { sentence } from '../../util/format.ts';
import { swatch } from '../chart-registry.ts';
import { breakable, html, htmlTable, type Markup, tableCells, tableFrame } from '../html.ts';
import type { SeriesStyle } from '../series-style.ts';
import { latencyLabel } from '../summary/latency.ts';
import type { BandwidthRow, LatencyRow, SloRow } from '../summary/model.ts';
import { sloMark } from '../summary/slos.ts';
import * as tables from '../summary/tables.ts';
import type { Status } from '../table.ts';
import { markOf } from '../terminal/layout.ts';

export const LATENCY_LEGEND =
  'never: samples among n that did not complete. They rank last, so a percentile that reaches them is a lower bound (>). ' +
  'A range gives bounds. –: too few samples.';

export const mark = (status: Status): Markup =>
  html`<span class="mark ${status}" role="img" aria-label="${status}">${markOf(status)}</span>`;

/** Returns the colour of a row's series in the chart beside the table, if it has one. */
type ColourOf<Row> = (row: Row) => string | undefined;

const swatchOf = (colour: string | undefined) => colour && swatch({ colour, text: '' });
const lineSwatchOf = ({ colour, strokeDash }: SeriesStyle) => swatch({ colour, text: '', line: [...strokeDash] });

export function latencyTable(
  latency: readonly LatencyRow[],
  styleOf?: (key: string) => SeriesStyle,
): Markup | undefined {
  if (latency.length === 0) return undefined;
  // Beside a chart there is no room for the keys and the range over runs.
  const isFull = styleOf === undefined;
  const { title, columns, rows } = tables.latencyTable('metric', latency, '–', isFull);
  const lines = latency.map((row, index) => {
    const label = isFull
      ? html`<th scope="row">${row.title}</th><td><code>${breakable(row.key)}</code></td>`
      : html`<th scope="row" title="${row.key}">${lineSwatchOf(styleOf(row.key))}${latencyLabel(row)}</th>`;
    const cells = rows[index]?.cells.map((cell, at) =>
      columns[at] === 'never' && row.never > 0 ? html`<b>${cell}</b>` : cell,
    );
    return html`<tr>${label}${tableCells(columns, cells ?? [])}</tr>`;
  });
  const heads = [{ text: title }, ...(isFull ? [{ text: 'key' }] : []), ...columns];
  return html`${tableFrame(heads, html`<tbody>${lines}</tbody>`)}<p class="note">${LATENCY_LEGEND}</p>`;
}

export function bandwidthTable(
  bandwidth: readonly BandwidthRow[],
  colourOf?: ColourOf<BandwidthRow>,
): Markup | undefined {
  if (bandwidth.length === 0) return undefined;
  const rows = bandwidth.map((row) => {
    const { title, cells } = tables.bandwidthRow(row, '–');
    return { title: [swatchOf(colourOf?.(row)), title], cells };
  });
  return htmlTable({ title: 'per member', columns: tables.BANDWIDTH_COLUMNS, rows });
}

const SLO_ORDER: readonly SloRow['status'][] = ['missed', 'unknown', 'met', 'not-due'];

/** Missed SLOs come first. */
export function sloTable(slos: readonly SloRow[]): Markup {
  const columns = tables.sloColumns(slos);
  const sorted = slos.toSorted((a, b) => SLO_ORDER.indexOf(a.status) - SLO_ORDER.indexOf(b.status));
  const rows = sorted.map((slo) => {
    const { status, title, name, reason, caveat, isMaximum } = slo;
    const remarks = [reason, caveat, isMaximum && tables.MAXIMUM_REMARK];
    const [found, ...others] = tables.sloCells(slo);
    return html`<tr class="slo ${status}"><th scope="row">${mark(sloMark(slo))} ${title} <code>${breakable(name)}</code>${remarks.map((remark) => remark && html` <small>${sentence(remark)}</small>`)}</th>${tableCells(columns, [html`<b>${found}</b>`, ...others])}</tr>`;
  });
  return tableFrame([{ text: 'metric' }, ...columns], html`<tbody>${rows}</tbody>`);
}

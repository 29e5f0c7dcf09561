/** The latency, bandwidth and SLO tables of a summary, for the page of one run and that of several. */
import { formatNumber, sentence } from '../../harness/util/format.ts';
import { swatch } from '../chart-registry.ts';
import { breakable, html, type Markup, numberCell, SCROLL_ATTRS } from '../html.ts';
import type { SeriesStyle } from '../series-style.ts';
import { latencyLabel } from '../summary/highlights.ts';
import type { BandwidthRow, LatencyRow, SloRow, Value } from '../summary/model.ts';
import { markOf, type Status } from '../terminal/layout.ts';

export const LATENCY_LEGEND =
  'never: samples among n that did not complete. They rank last, so a percentile that reaches them is a lower bound (>). ' +
  'A range gives bounds. –: too few samples.';

export function valueCell(value: Value | undefined): Markup {
  return html`<td class="number">${value?.text ?? '–'}</td>`;
}

export function mark(status: Status): Markup {
  return html`<span class="mark ${status}" role="img" aria-label="${status}">${markOf(status)}</span>`;
}

export function table(labels: readonly string[], numbers: readonly string[], rows: readonly Markup[]): Markup {
  const heads = [
    ...labels.map((head) => html`<th scope="col">${head}</th>`),
    ...numbers.map((head) => html`<th scope="col" class="number">${head}</th>`),
  ];
  return html`<div class="scroll" ${SCROLL_ATTRS}><table><thead><tr>${heads}</tr></thead><tbody>${rows}</tbody></table></div>`;
}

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
  const hasRuns = isFull && latency.some(({ runMedians }) => runMedians !== undefined);
  const rows = latency.map((row) => {
    const { title, key, count, never, p50, p95, p99, max, runMedians } = row;
    const label = isFull
      ? html`<th scope="row">${title}</th><td><code>${breakable(key)}</code></td>`
      : html`<th scope="row" title="${key}">${lineSwatchOf(styleOf(key))}${latencyLabel(row)}</th>`;
    const neverCell = never === 0 ? numberCell(0) : html`<td class="number"><b>${formatNumber(never)}</b></td>`;
    return html`<tr>${label}${numberCell(count)}${[p50, p95, p99, max].map(valueCell)}${neverCell}${hasRuns && html`<td class="number">${runMedians}</td>`}</tr>`;
  });
  const numbers = ['n', 'p50', 'p95', 'p99', 'max', 'never', ...(hasRuns ? ['p50 by run'] : [])];
  return html`${table(isFull ? ['metric', 'key'] : ['metric'], numbers, rows)}<p class="note">${LATENCY_LEGEND}</p>`;
}

export function bandwidthTable(
  bandwidth: readonly BandwidthRow[],
  colourOf?: ColourOf<BandwidthRow>,
): Markup | undefined {
  if (bandwidth.length === 0) return undefined;
  const rows = bandwidth.map((row) => {
    const { title, sentMean, sentPeak, receivedMean, receivedPeak, messages } = row;
    return html`<tr><th scope="row">${swatchOf(colourOf?.(row))}${title}</th>${[sentMean, sentPeak, receivedMean, receivedPeak, messages].map(valueCell)}</tr>`;
  });
  return table(['per member'], ['sent mean', 'sent peak', 'received mean', 'received peak', 'messages'], rows);
}

const SLO_ORDER: readonly SloRow['status'][] = ['missed', 'unknown', 'met', 'not-due'];

/** Missed SLOs come first. */
export function sloTable(slos: readonly SloRow[]): Markup {
  const hasRuns = slos.some(({ overRuns }) => overRuns !== undefined);
  const sorted = slos.toSorted((a, b) => SLO_ORDER.indexOf(a.status) - SLO_ORDER.indexOf(b.status));
  const rows = sorted.map(({ status, title, name, measured, threshold, reason, caveat, isMaximum, overRuns }) => {
    const remarks = [reason, caveat, isMaximum && 'the maximum: too few samples for the percentile'];
    const { required, tally } = overRuns ?? {};
    const found = measured ?? (status === 'not-due' ? 'not due' : 'none');
    const cells = [threshold, ...(hasRuns ? [required, tally && `${tally.met} of ${tally.due}`] : [])];
    return html`<tr class="slo ${status}"><th scope="row">${mark(status)} ${title} <code>${breakable(name)}</code>${remarks.map((remark) => remark && html` <small>${sentence(remark)}</small>`)}</th><td class="number"><b>${found}</b></td>${cells.map((cell) => html`<td class="number">${cell}</td>`)}</tr>`;
  });
  return table(['metric'], hasRuns ? ['worst', 'threshold', 'required', 'met in'] : ['measured', 'threshold'], rows);
}

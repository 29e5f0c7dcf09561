/** Draws rates by sender and receiver: as a table if the numbers fit, and otherwise as a heat map. */
import { formatReading } from '../domain/facts/metrics/format-metric.ts';
import { html, type Markup, shorten, tableFrame } from './html.ts';

export interface TrafficMatrix {
  /** The senders, which are also the receivers. Those of one region are adjacent. */
  readonly hosts: readonly { readonly name: string; readonly region?: string | undefined }[];
  /** Bytes per second by sender and receiver. Undefined for a pair without packets. */
  readonly rates: readonly (readonly (number | undefined)[])[];
}

/** Each shade covers a factor of three, so that control messages remain visible beside a mesh's payload. */
const [SHADES, FACTOR] = [5, 3];
/** The heat map's size, in viewBox px. It is about as wide as a phone. */
const [SIDE, LEFT, TOP] = [330, 66, 18];
const MAX_LABELS = { rows: 25, columns: 5 };
const CHARACTER_PX = 5.5;

const rateText = (rate: number): string => formatReading('bytes_per_member_second', { low: rate, high: rate });
const highestOf = ({ rates }: TrafficMatrix): number =>
  rates.flat().reduce((max: number, rate) => Math.max(max, rate ?? 0), 0);

/** Returns 0 for the darkest shade. */
const shadeOf = (rate: number, highest: number): number =>
  rate === 0 ? SHADES - 1 : Math.min(SHADES - 1, Math.floor(Math.log(highest / rate) / Math.log(FACTOR)));

export function matrixTable(matrix: TrafficMatrix): Markup {
  const highest = highestOf(matrix);
  const cell = (rate: number | undefined): Markup =>
    rate === undefined
      ? html`<td class="number">–</td>`
      : html`<td class="number shade${shadeOf(rate, highest)}">${rateText(rate)}</td>`;
  const rows = matrix.hosts.map(
    ({ name, region }, from) =>
      html`<tr><th scope="row">${shorten(name, 24)}${region !== undefined && html`<small>${shorten(region, 24)}</small>`}</th>${matrix.rates[from]?.map(cell)}</tr>`,
  );
  const receivers = matrix.hosts.map(({ name }) => `to ${shorten(name, 24)}`);
  return tableFrame([{ text: 'from' }, ...receivers], html`<tbody>${rows}</tbody>`, 'matrix');
}

/** Each shade is one path, because an element for each of 10,000 pairs would make the page many times as large. */
export function heatMap(matrix: TrafficMatrix): Markup {
  const { hosts, rates } = matrix;
  const [highest, size] = [highestOf(matrix), hosts.length];
  const paths = new Array<string>(SHADES).fill('');
  rates.forEach((row, from) => {
    const shades = row.map((rate) => (rate === undefined ? undefined : shadeOf(rate, highest)));
    shades.forEach((shade, to) => {
      if (shade === undefined) return;
      if (shade !== shades[to - 1]) paths[shade] += `M${to} ${from}.5`;
      if (shade !== shades[to + 1]) paths[shade] += `H${to + 1}`;
    });
  });
  const starts = hosts.flatMap(({ region }, at) => (at === 0 || region !== hosts[at - 1]?.region ? at : []));
  const borders = [...starts, size].map((at) => `M${at} 0V${size}M0 ${at}H${size}`).join('');
  const legend = paths.map(
    (_, shade) => html`<li><span class="shade${shade}"></span>up to ${rateText(highest / FACTOR ** shade)}</li>`,
  );
  return html`<div class="heat-map"><ul class="legend">${legend}</ul><svg viewBox="0 0 ${LEFT + SIDE + 2} ${TOP + SIDE + 6}" role="img" aria-label="Bytes per second by sender and receiver">${labelsOf(matrix, starts)}<g transform="translate(${LEFT} ${TOP}) scale(${SIDE / size})">${paths.map((path, shade) => path !== '' && html`<path class="shade${shade}" d="${path}"/>`)}<path class="borders" d="${borders}"/></g></svg></div>`;
}

/** Names some of the rows, and the columns' regions or else some of the columns. `starts` has each region's first. */
function labelsOf({ hosts }: TrafficMatrix, starts: readonly number[]): Markup[] {
  const px = (index: number): number => Math.round((10 * index * SIDE) / hosts.length) / 10;
  const some = (most: number): number[] => [...hosts.keys()].filter((at) => at % Math.ceil(hosts.length / most) === 0);
  // The end of a name tells it from its neighbours.
  const fitted = (name = '', widthPx = LEFT - 4): string => {
    const length = Math.floor(widthPx / CHARACTER_PX);
    if (name.length <= length) return name;
    return length < 2 ? '' : `…${name.slice(1 - length)}`;
  };
  const rows = some(MAX_LABELS.rows).map(
    (at) =>
      html`<text x="${LEFT - 4}" y="${TOP + 3 + px(at + 0.5)}" text-anchor="end">${fitted(hosts[at]?.name)}</text>`,
  );
  const columns = (starts.length > 1 ? starts : some(MAX_LABELS.columns)).map((at, index, all) => {
    const text = fitted(hosts[at]?.region ?? hosts[at]?.name, px((all[index + 1] ?? hosts.length) - at));
    return html`<text x="${LEFT + px(at)}" y="${TOP - 5}">${text}</text>`;
  });
  return [...rows, ...columns];
}

/** The HTML page of `hearsay capacity`: the answer, estimates by size, and what they rest on. */

import type { ChartRenderer } from '../../reports/chart.ts';
import { ChartRegistry } from '../../reports/chart-registry.ts';
import { documentOf, footerOf } from '../../reports/document.ts';
import { html, type Markup, SCROLL_ATTRS, tableFrame } from '../../reports/html.ts';
import { seriesColour } from '../../reports/palette.ts';
import { STYLE } from '../../reports/style.ts';
import type { ProtocolSet } from '../app/protocol-registry.ts';
import { splitStatistic } from '../model/results/measurements.ts';
import { capitalize, formatChange, formatNumber, listed, sentence } from '../util/format.ts';
import { type CapacityTable, type Column, headingOf, NONE } from './cells.ts';
import { type GrowthSeries, growthChart } from './chart.ts';
import { DETECTION, type Estimates, HEADLINE_LATENCIES, MEAN, PEAK } from './estimates.ts';
import { detailSections } from './page-details.ts';
import { type CapacityRequest, capacityCommand, isSimulated } from './request.ts';
import type { CapacitySummary } from './summary.ts';
import { formatAspect, validationRows } from './validation.ts';

const CAPACITY_STYLE = `${STYLE}
.plan{display:grid;grid-template-columns:repeat(auto-fill,minmax(min(100%,480px),1fr));gap:0 32px;align-items:start}
.plan>div{min-width:0}.plan table{font-size:13px}.plan .extrapolated>*{background:var(--panel)!important}.plan .note{font-size:12px}
.plan th small{display:block;white-space:nowrap}.plan td small{white-space:normal}.plan .text{padding-left:16px}#slo{max-width:720px}
.plan .scroll table tbody th{min-width:0!important}.warning{color:var(--doubt)}.tiles .warning{display:block}#method .pairs th{width:9em}
`;
const CURVE_POINTS = 60;

export function capacityPage(
  request: CapacityRequest,
  estimates: Estimates,
  summary: CapacitySummary,
  draw: ChartRenderer,
  protocols: ProtocolSet,
): string {
  const registry = new ChartRegistry(draw);
  const { setup, validity, headlines, tables, notes, slo, result, members, basis } = summary;
  const tiles = headlines.map(
    ({ title, text, interval, detail, warning }) =>
      html`<div><dt>${title}</dt><dd><b>${text}</b> ${interval && `${interval}; `}${detail}${warning && html` <span class="warning">${warning}</span>`}</dd></div>`,
  );
  const methods = notes.map(
    ({ topic, text }) => html`<tr><th scope="row">${topic}</th><td class="prose">${sentence(text)}</td></tr>`,
  );
  const main = tables.filter(({ isDetail }) => !isDetail);
  const tone = result.hasWarning ? 'doubt' : result.word === 'failed' ? 'invalid' : result.word;
  const word = result.hasWarning ? 'incomplete' : result.word === 'valid' ? basis : result.word;
  const body = html`<main>
<div class="${tone}"><p class="brand">hearsay capacity</p>
<h1 class="result"><span class="word">${word.toUpperCase()}</span> Capacity at ${formatNumber(members)} members</h1>
<p class="setting">${setup} · ${validity}${word !== basis && ` · ${basis}`}</p>
${slo && html`<p class="why">${sentence(slo.text)}</p>`}
${[...summary.declined, ...(request.system?.caveats ?? [])].map((text) => html`<p class="warning">${sentence(text)}</p>`)}<dl class="tiles even">${tiles}</dl></div>
<section id="answer" class="overview" aria-label="By cluster size">${slo && html`<div id="slo">${tableOf(slo.table)}</div>`}<div class="plan">${main.slice(0, 2).map(tableOf)}</div>
<div class="cards" id="growth">${growthCharts(estimates, summary.sizes, registry)}</div>
<div class="plan">${[...main.slice(2), ...tables.filter(({ isDetail }) => isDetail)].map(tableOf)}</div></section>
<div class="plan"><div id="method"><h2>Method</h2><table class="pairs"><tbody>${methods}</tbody></table></div>
<div id="validation"><h2>How far it was validated</h2>${validation(request)}</div></div>
<h2>Reproduce</h2><pre class="repeat"><code>${capacityCommand(request, protocols)}</code></pre>
${detailSections(estimates.capacity, registry)}
</main>${footerOf(html`The same values are in capacity.csv beside this file.`)}`;
  return documentOf(`Capacity · ${request.protocols.join(', ')} · hearsay`, body, { style: CAPACITY_STYLE });
}

function tableOf({ title, rows, columns, caveats }: CapacityTable): Markup {
  const classOf = ({ isText }: Column): string => (isText ? 'text' : 'number');
  const lines = rows.map(({ label, note }, row) => {
    const cells = columns.map((column) => {
      const { text = NONE, interval } = column.cells[row] ?? {};
      return html`<td class="${classOf(column)}">${column.isMain ? html`<b>${text}</b>` : text}${interval && html` <small>${interval}</small>`}</td>`;
    });
    return html`<tr class="${note ?? 'row'}"><th scope="row">${label}${note && html` <small>${note}</small>`}</th>${cells}</tr>`;
  });
  const heads = columns.map((column) => html`<th scope="col" class="${classOf(column)}">${column.head}</th>`);
  const below = caveats.map(
    ({ text, isWarning }) => html`<p class="note">${isWarning ? html`<span class="warning">${text}</span>` : text}</p>`,
  );
  return html`<div><h2>${title}</h2><div class="scroll" ${SCROLL_ATTRS}><table><thead><tr><th scope="col">${rows[0]?.note ? 'members' : 'metric'}</th>${heads}</tr></thead><tbody>${lines}</tbody></table></div>${below}</div>`;
}

/**
 * Returns charts from the smallest size to the largest in the tables. A metric that is declined has no line beyond the
 * sizes that were run.
 */
function growthCharts(estimates: Estimates, sizes: readonly number[], registry: ChartRegistry): Markup[] {
  const { largestRun } = estimates;
  const ratio = (sizes.at(-1) ?? 0) / largestRun;
  const beyond = Array.from({ length: CURVE_POINTS }, (_, i) =>
    Math.round(largestRun * ratio ** ((i + 1) / CURVE_POINTS)),
  );
  const shown = [...new Set([...sizes, ...beyond])].sort((a, b) => a - b);
  const isRun = (members: number, figure: string): boolean => estimates.basisAt(members, figure) !== 'extrapolated';
  const pointsOf = (figure: string, unit: number): GrowthSeries['points'] =>
    shown.flatMap((members) => {
      if (!isRun(members, figure) && sizes.some((size) => size > members && isRun(size, figure))) return [];
      const [low, high] = estimates.at(members, figure)?.between ?? [0, 0];
      const value = estimates.valueAt(members, figure)?.value;
      const point = {
        members,
        value: value === undefined ? null : value / unit,
        low: low / unit,
        high: high / unit,
        isRun: isRun(members, figure),
      };
      return low > 0 && Number.isFinite(high) ? [point] : [];
    });
  const charts = [
    { title: 'Bandwidth sent, on the wire', yTitle: 'B/s', figures: { peak: PEAK.sent, mean: MEAN.sent } },
    ...HEADLINE_LATENCIES.map((figure) => {
      const statistics = [figure === DETECTION ? 'max' : 'p99', 'p50'];
      const figures = Object.fromEntries(statistics.map((name) => [name, `${splitStatistic(figure).key}.${name}`]));
      return { title: headingOf(figure), yTitle: 's', figures };
    }),
  ];
  return charts.flatMap(({ title, yTitle, figures }, index) => {
    const series = Object.entries(figures)
      .map(([text, figure], at) => ({
        text,
        colour: seriesColour(at),
        points: pointsOf(figure, yTitle === 's' ? 1000 : 1),
      }))
      .filter(({ points }) => points.length > 1);
    if (series.length === 0) return [];
    const chart = growthChart({
      id: `growth-${index}`,
      label: `${title}, by number of members`,
      yTitle,
      series,
      isLogarithmic: index === 0,
    });
    const legend = series.map(({ colour, text }) => ({ colour, text, line: [] }));
    const caption = `Points are ${estimates.capacity.rows[0]?.basis}, dashed lines extrapolated, and bands are intervals.`;
    return html`<div><h3>${title}</h3>${registry.compactFigure(chart, legend, caption, title)}</div>`;
  });
}

function validation(request: CapacityRequest): Markup {
  const all = validationRows(request);
  const columns = [{ text: 'metric' }, { text: 'compared with' }, 'hearsay', 'reference', 'error'];
  const section = (of: 'model' | 'fit', title: string, missing: string): Markup => {
    const rows = all.filter((row) => row.of === of);
    const lines = rows.map(
      ({ subject, aspect, reference, release, hearsay, actual, error, hasFailed }) =>
        html`<tr><td>${subject}: ${aspect}</td><td>${reference}${release && html` <small>with hearsay ${release}</small>`}</td><td class="number">${formatAspect(aspect, hearsay)}</td><td class="number">${formatAspect(aspect, actual)}</td><td class="number">${formatChange(error)}${hasFailed && html` <small class="warning">failed</small>`}</td></tr>`,
    );
    const untested = request.protocols.filter((name) => rows.every(({ subject }) => subject !== name));
    return html`<h3>${title}</h3>${rows.length > 0 && tableFrame(columns, html`<tbody>${lines}</tbody>`)}
${untested.length > 0 && html`<p class="warning">${capitalize(missing)}: ${listed(untested)}.</p>`}`;
  };
  return html`${isSimulated(request) ? section('model', 'The model', 'never compared with a real system') : html`<p>The real system ran, so no model is involved.</p>`}
${section('fit', 'The extrapolation', 'never compared with a cluster beyond the sizes on this page')}
<p class="note">These comparisons were made with default settings. Metrics that are not listed were not validated.</p>`;
}

/** The HTML page of `hearsay capacity`: the answer, estimates by size, and what they rest on. */

import type { ChartRenderer } from '../../reports/chart.ts';
import { ChartRegistry } from '../../reports/chart-registry.ts';
import { documentOf, footerOf } from '../../reports/document.ts';
import { html, type Markup, SCROLL_ATTRS, tableFrame } from '../../reports/html.ts';
import { STYLE } from '../../reports/style.ts';
import { capitalize, formatChange, listed, sentence } from '../../util/format.ts';
import { type CapacityTable, type Column, NONE } from './cells.ts';
import { pointText } from './load.ts';
import { answerCharts } from './page-charts.ts';
import { detailSections } from './page-details.ts';
import { type CapacityRequest, capacityCommand, isSimulated } from './request.ts';
import { heaviest, type Study } from './study.ts';
import type { CapacitySummary } from './summary.ts';
import { formatAspect, validationRows } from './validation.ts';

const CAPACITY_STYLE = `${STYLE}
.plan{display:grid;grid-template-columns:repeat(auto-fill,minmax(min(100%,480px),1fr));gap:0 32px;align-items:start}
.plan>div{min-width:0}.plan table{font-size:13px}.plan .extrapolated>*{background:var(--panel)!important}.plan .note{font-size:12px}
.plan th small{display:block;white-space:nowrap}.plan td small{white-space:normal}.plan .text{padding-left:16px}
.plan .scroll table tbody th{min-width:0!important}.warning{color:var(--doubt)}#method .pairs th{width:9em}
#answer table{font-size:14px}#answer h2{margin-top:8px}#answer ul{margin:10px 0;padding-left:18px;font-size:14px}#answer pre{font-size:12px}
@media(max-width:700px){#answer .number{white-space:normal}#answer tbody th{min-width:0!important}#answer table{font-size:12px}}
@media(min-width:1100px){#answer .plan{grid-template-columns:5fr 3fr}}
#growth{grid-template-columns:repeat(auto-fill,minmax(min(100%,250px),1fr));gap:0 8px}
`;

export function capacityPage(study: Study, summary: CapacitySummary, draw: ChartRenderer): string {
  const { request, protocols } = study;
  const registry = new ChartRegistry(draw);
  const { setup, validity, answer, conclusions, caveats, nextCommand, tables, notes, result, members, basis } = summary;
  const remarks = [
    ...conclusions.map((text) => html`<li><b>${sentence(text)}</b></li>`),
    ...caveats.map(
      ({ text, isWarning }) => html`<li class="${isWarning ? 'warning' : 'plain'}">${sentence(text)}</li>`,
    ),
  ];
  const methods = notes.map(
    ({ topic, text }) => html`<tr><th scope="row">${topic}</th><td class="prose">${sentence(text)}</td></tr>`,
  );
  const tone = result.hasWarning ? 'doubt' : result.word === 'failed' ? 'invalid' : result.word;
  const word = result.word === 'valid' ? basis : result.word;
  const body = html`<main>
<div class="${tone}"><p class="brand">hearsay capacity</p>
<h1 class="result"><span class="word">${word.toUpperCase()}</span> Capacity at ${pointText({ ...heaviest(study).load, members })}</h1>
<p class="setting">${setup} · ${validity}${word !== basis && ` · ${basis}`}</p></div>
<section id="answer" class="overview" aria-label="The answer"><div class="${answer.labels ? 'stacked' : 'plan'}">${tableOf(answer)}
<div><ul>${remarks}</ul>${nextCommand && html`<pre class="repeat"><code>${nextCommand}</code></pre>`}</div></div>
<div class="cards" id="growth">${answerCharts(study, summary, registry)}</div></section>
<div class="plan">${tables.map(tableOf)}</div>
<div class="plan"><div id="method"><h2>Method</h2><table class="pairs"><tbody>${methods}</tbody></table></div>
<div id="validation"><h2>How far it was validated</h2>${validation(request, basis === 'extrapolated')}</div></div>
<h2>Reproduce</h2><pre class="repeat"><code>${capacityCommand(request, protocols)}</code></pre>
${detailSections(heaviest(study))}
</main>${footerOf(html`The same values are in capacity.csv beside this file.`)}`;
  return documentOf(`Capacity · ${request.protocols.join(', ')} · hearsay`, body, { style: CAPACITY_STYLE });
}

function tableOf({ title, labels, rows, columns, caveats }: CapacityTable): Markup {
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
  return html`<div><h2>${title}</h2><div class="scroll" ${SCROLL_ATTRS}><table><thead><tr><th scope="col">${labels ?? (rows[0]?.note ? 'members' : 'metric')}</th>${heads}</tr></thead><tbody>${lines}</tbody></table></div>${below}</div>`;
}

function validation(request: CapacityRequest, isExtrapolated: boolean): Markup {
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
${isExtrapolated && section('fit', 'The extrapolation', 'never compared with a cluster beyond the sizes on this page')}
${all.length > 0 && html`<p class="note">These comparisons were made with default settings. Metrics that are not listed were not validated.</p>`}`;
}

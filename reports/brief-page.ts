/** What stands in for the report of an uneventful run of a gate, until someone asks for it. */
import { documentOf } from './document.ts';
import { html } from './html.ts';
import type { ReportModel } from './report-model.ts';
import { runFacts } from './sections/first-screen.ts';
import { COLOURS } from './style.ts';

const STYLE = `${COLOURS}body{max-width:80ch;margin:20px auto;padding:0 20px;background:var(--page);color:var(--ink);font:15px/1.5 system-ui,sans-serif;overflow-wrap:anywhere}h1{font-size:20px}pre{white-space:pre-wrap}`;

/** `command` writes the whole report in its place. */
export function briefPage(model: ReportModel, command: string): string {
  const { word, reason } = model.summary.result;
  const body = html`<main><h1>This run is ${word === 'failed' ? 'valid, but missed an SLO' : word}</h1>${word !== 'valid' && html`<p>${reason}</p>`}<p>${runFacts(model).filter(Boolean).join(' · ')}</p>
<p>This command writes the whole report from the run's history and logs:</p><pre><code>${command}</code></pre></main>`;
  return documentOf(`${word} · seed ${model.plan.seed} · ${model.cluster} · hearsay`, body, { style: STYLE });
}

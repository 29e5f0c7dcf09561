/** The commands that replay and shrink a run. */
import { plural } from '../../util/format.ts';
import { html, type Markup } from '../html.ts';
import type { ReportModel } from '../report-model.ts';

export function replaySection(model: ReportModel): Markup {
  return html`<section id="repeat"><h2>Replay</h2>
<pre class="repeat"><code>${model.repeatCommand}</code></pre>${shrinkHint(model)}</section>`;
}

/** Protocols and programs are shrunk in the simulator, even after a run on another backend. */
function shrinkHint({ verdict, plan, shrinkCommand }: ReportModel): Markup | undefined {
  if (verdict.verdict !== 'invalid' || shrinkCommand === undefined) return undefined;
  if (verdict.cluster !== 'sim' && shrinkCommand.includes(` --cluster ${verdict.cluster}`))
    return html`<p class="note">Find the faults that the failure needs:</p>
<pre><code>${shrinkCommand}</code></pre>`;
  const onSim = verdict.cluster === 'sim' ? '' : ', if it also fails in the simulator';
  return html`<p class="note">Shrink the ${plural(plan.faults.length, 'fault')} and ${plural(plan.operations.length, 'operation')} to a minimal failing plan${onSim}:</p>
<pre><code>${shrinkCommand}</code></pre>`;
}

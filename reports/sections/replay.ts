/** The commands that replay and shrink a run. */
import { plural } from '../../harness/util/format.ts';
import { html, type Markup } from '../html.ts';
import type { ReportModel } from '../report-model.ts';

export function replaySection(model: ReportModel): Markup {
  return html`<section id="repeat"><h2>Replay</h2>
<pre class="repeat"><code>${model.repeatCommand}</code></pre>${shrinkHint(model)}</section>`;
}

/** Shrinking always uses the simulator, even for runs on other backends. */
function shrinkHint({ verdict, plan, shrinkCommand }: ReportModel): Markup | undefined {
  if (verdict.verdict !== 'invalid' || shrinkCommand === undefined || plan.steps) return undefined;
  const onSim = verdict.cluster === 'sim' ? '' : ', if it also fails in the simulator';
  return html`<p class="note">Shrink the ${plural(plan.faults.length, 'fault')} and ${plural(plan.operations.length, 'operation')} to a minimal failing plan${onSim}:</p>
<pre><code>${shrinkCommand}</code></pre>`;
}

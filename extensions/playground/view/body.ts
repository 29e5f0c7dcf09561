/** The static HTML of `hearsay play`, which its script then fills in. */
import { html } from '../../../reports/html.ts';

export const PLAY_BODY = html`
<header>
<h1>hearsay <span>play</span></h1>
<div class="row" id="scenes" role="group" aria-label="Scene"></div>
<details id="settings"><summary>Settings</summary><div class="settings"><div id="knobs"></div>
<label>Seed <input id="seed" type="text" maxlength="20" autocomplete="off" spellcheck="false"></label>
</div></details>
</header>
<main>
<div>
<p id="caption" role="status"></p>
<div id="stage">
<div id="panes">
<div><p id="own-title"></p><canvas id="cluster" tabindex="0" role="img" aria-describedby="caption own-title" aria-label="The cluster. Arrow keys select a member."></canvas></div>
<div id="other"><p id="other-title"></p><canvas id="other-cluster" role="img" aria-describedby="other-title" aria-label="The other cluster"></canvas></div>
</div>
<div class="legend" id="opinions"><p id="view"></p><ul id="marks"></ul></div>
<ul class="legend" id="kinds"></ul>
<p id="busy" role="status"></p>
</div>
<div class="row transport">
<button type="button" id="play">Play</button>
<button type="button" id="back" aria-label="Previous event">‹<span class="word"> Event</span></button>
<button type="button" id="next" aria-label="Next event"><span class="word">Event </span>›</button>
<select id="speed" aria-label="Speed"></select>
<button type="button" id="cut" aria-pressed="false">Partition</button>
<span id="clock"></span>
</div>
<div id="track"><canvas id="line"></canvas><input id="at" type="range" min="0" step="10" aria-label="Time"></div>
<ol id="moments" aria-label="Events"></ol>
</div>
<aside>
<section id="who" aria-live="polite"></section>
<section id="deeds"></section>
<section id="matrix"><h2 id="matrix-title"></h2><canvas id="grid" role="img" aria-label="Membership views, one row per member"></canvas><p>Each row is one member’s view. Click a cell to trace its cause.</p></section>
<section id="figures"></section>
<section id="verdict"></section>
<section class="row"><button type="button" id="link">Copy link</button><button type="button" id="save">Save as plan</button><button type="button" id="open">Open a run</button><input type="file" id="files" multiple hidden></section>
<p class="note">Open a run: choose its <code>history.jsonl</code> and <code>plan.json</code>, or drop them here.</p>
<details><summary>Keys</summary><p class="note"><kbd>Space</kbd> play, <kbd>N</kbd> <kbd>B</kbd> next and previous event. In the diagram: <kbd>←</kbd> <kbd>→</kbd> select a member, <kbd>K</kbd> kill, <kbd>P</kbd> pause, <kbd>R</kbd> restart or resume, <kbd>C</kbd> partition: then <kbd>←</kbd> <kbd>→</kbd> rotate the line, <kbd>↑</kbd> <kbd>↓</kbd> move it, <kbd>Enter</kbd> injects it. <kbd>Esc</kbd> cancels.</p></details>
</aside>
</main>`;

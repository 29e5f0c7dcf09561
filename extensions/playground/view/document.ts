/** Builds the page of `hearsay play` as a single file that works from disk or from any web host. */
import { documentOf } from '../../../reports/document.ts';
import { html, trusted } from '../../../reports/html.ts';
import { PLAY_BODY } from './body.ts';
import type { StoredPlayback } from './stored-run.ts';
import { PLAY_STYLE } from './style.ts';

/** Returns the page's HTML. `script` is the content of dist/play.js; `stored` is a run to embed and show first. */
export function playPage(script: string, stored?: StoredPlayback): string {
  // Escaping `<` keeps the embedded JSON from closing its script element.
  const data = stored && trusted(JSON.stringify(stored).replaceAll('<', '\\u003c'));
  const body = html`${PLAY_BODY}${data && html`<script type="application/json" id="past-run">${data}</script>`}`;
  return documentOf('hearsay play', body, { style: PLAY_STYLE, script });
}

/**
 * Stub chart renderer for tests that only read a page's text. Rendering real charts dominates the time of a short run.
 */
import type { ChartRenderer } from './chart.ts';
import { escapeText } from './html.ts';

export const stubRenderer: ChartRenderer = ({ id, label }) => {
  const empty = (name: string): string =>
    `<svg viewBox="0 0 9 9" role="img" aria-label="${escapeText(label)}"><path id="${name}-0" d="M0 0"/></svg>`;
  return { wide: empty(id), narrow: empty(`${id}-narrow`) };
};

/** A stub that replaces `dist/vega.js` in tests of the built program. It has only what reports/chart.ts calls. */
export const EMPTY_VEGA = `
const nothing = () => undefined;
class View {
  initialize() {}
  width() { return this; }
  padding() { return this; }
  signal() { return this; }
  run() { return this; }
  scenegraph() { return {}; }
  finalize() {}
}
class SVGStringRenderer {
  initialize() {}
  render() {}
  svg() { return '<svg></svg>'; }
}
export const vega = { View, SVGStringRenderer, parse: nothing };
export const expressionInterpreter = nothing;
export const compile = () => ({ spec: {} });
`;

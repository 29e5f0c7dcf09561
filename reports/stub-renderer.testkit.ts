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

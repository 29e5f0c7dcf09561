/**
 * All text from a plan or a history is untrusted. It reaches a page only through `html`, which escapes everything that
 * is not `Markup`, and a chart only through `sanitize`, after which the renderer escapes it.
 */
import type { Column, Table } from './table.ts';

/** HTML that is known to be well formed and escaped. Created by `html`, or by `trusted` for output of our own code. */
export class Markup {
  readonly text: string;
  constructor(text: string) {
    this.text = text;
  }
}

/** Characters that are invisible, reorder text, end lines in scripts, or are forbidden in XML. */
const UNSAFE_CHARACTERS =
  // biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are what is made visible
  /[\u0000-\u001f\u007f-\u009f\u00ad\u061c\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufeff\ufff9-\uffff]|\p{Surrogate}/gu;

/** Replaces each invisible or ill-formed character with its escape (`\u2028`); newlines and tabs become spaces. */
export function sanitize(text: string): string {
  return text.replace(UNSAFE_CHARACTERS, (character) => {
    if (character === '\n' || character === '\r' || character === '\t') return ' ';
    return unicodeEscape(character);
  });
}

const unicodeEscape = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;

/** Truncates text to at most `length` characters, ending in an ellipsis if it was too long. */
export function shorten(text: string, length: number): string {
  return text.length <= length ? text : `${text.slice(0, length - 1)}…`;
}

const ENTITIES: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
};

/** Escapes text for element content and quoted attribute values of HTML and XML 1.0. */
export function escapeText(text: string): string {
  return sanitize(text).replace(/[&<>"']/g, (character) => ENTITIES[character] ?? '');
}

export type HtmlValue = Markup | string | number | undefined | false | readonly HtmlValue[];

function render(piece: HtmlValue): string {
  if (piece instanceof Markup) return piece.text;
  if (piece === undefined || piece === false) return '';
  if (typeof piece === 'number') return String(piece);
  if (typeof piece === 'string') return escapeText(piece);
  return piece.map(render).join('');
}

/** Template tag for HTML: the literal parts are trusted, and every value is escaped unless it is `Markup`. */
export function html(strings: TemplateStringsArray, ...values: readonly HtmlValue[]): Markup {
  let text = strings[0] ?? '';
  for (let i = 0; i < values.length; i++) text += render(values[i]) + (strings[i + 1] ?? '');
  return new Markup(text);
}

/** Joins each number and its unit with a non-breaking space. */
export function noBreakUnits(text: string): string {
  return text.replace(/(\d) (?=(?:µs|ms|s|min|h|%|B|kB|kB\/s|MB)(?![\w/]))/g, '$1\u00a0');
}

/** Marks text as safe HTML. Only for output that our own code has built and escaped, such as a rendered chart. */
export function trusted(text: string): Markup {
  return new Markup(text);
}

/** Escapes a long name and lets it wrap at its separators instead of mid-word: `during:loss/` and `operation_ms`. */
export function breakable(name: string): Markup {
  return new Markup(escapeText(name).replace(/[_/.:](?=\w)/g, '$&<wbr>'));
}

/**
 * Attributes for a box that scrolls sideways on narrow screens, making it focusable and labelled for screen readers.
 */
export const SCROLL_ATTRS = trusted('tabindex="0" role="group" aria-label="Table, may be scrolled sideways"');

/** A table around `body`, for rows that need markup of their own. */
export function tableFrame(columns: readonly Column[], body: HtmlValue, className?: string): Markup {
  const heads = columns.map((column) =>
    typeof column === 'string'
      ? html`<th scope="col" class="number">${column}</th>`
      : html`<th scope="col">${column.text}</th>`,
  );
  return html`<div class="scroll" ${SCROLL_ATTRS}><table${classAttribute(className)}><thead><tr>${heads}</tr></thead>${body}</table></div>`;
}

const classAttribute = (name: string | undefined) => name && html` class="${name}"`;

export const tableCells = (columns: readonly Column[], cells: readonly HtmlValue[]): Markup[] =>
  columns.map(
    (column, at) =>
      html`<td${classAttribute(typeof column === 'string' ? 'number' : column.className)}>${cells[at]}</td>`,
  );

/** Shows the title and cells of each row. Marks, keys and details must be part of them. */
export function htmlTable({ title, columns, rows }: Table<HtmlValue>, className?: string): Markup {
  const lines = rows.map((row) => html`<tr><th scope="row">${row.title}</th>${tableCells(columns, row.cells)}</tr>`);
  return tableFrame([{ text: title }, ...columns], html`<tbody>${lines}</tbody>`, className);
}

/** JSON that can stand in a script element. */
export const inertJson = (value: unknown): string => JSON.stringify(value).replace(/[<\u2028\u2029]/g, unicodeEscape);

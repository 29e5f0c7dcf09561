/** Lays out GitHub-flavoured Markdown. A block is a paragraph, list or table; an empty one is left out. */
import { markdownCode, markdownText } from '../../harness/util/markdown.ts';
import type { Result } from '../summary/model.ts';
import { printable, type Status } from '../terminal/layout.ts';

export const MARKS: Readonly<Record<Status | Result['word'], string>> = {
  valid: '✅',
  met: '✅',
  invalid: '❌',
  missed: '❌',
  failed: '❌',
  unknown: '❓',
  allowed: '⚠️',
  unchecked: '➖',
  'not-due': '➖',
};

const oneLine = (raw: string): string => printable(raw).replaceAll('\n', ' ');

/** Escapes arbitrary text, and keeps it on one line. */
export const text = (raw: string): string => markdownText(oneLine(raw));

export const code = (raw: string): string => markdownCode(oneLine(raw));

/** Code in a table, where a pipe would end the cell even between backticks. */
export const codeCell = (raw: string): string => code(raw).replaceAll('|', '\\|');

/** The cells are Markdown. The first `textColumns` are aligned left, the others right. */
export function table(heads: readonly string[], rows: readonly (readonly string[])[], textColumns = 1): string {
  if (rows.length === 0) return '';
  const line = (cells: readonly string[]): string => `| ${heads.map((_, at) => cells[at] ?? '').join(' | ')} |`;
  const alignments = heads.map((_, column) => (column < textColumns ? '---' : '--:'));
  return [heads, alignments, ...rows].map(line).join('\n');
}

export const list = (items: readonly string[]): string => items.map((item) => `- ${item}`).join('\n');

export function joinBlocks(blocks: readonly string[]): string {
  return blocks.filter((block) => block !== '').join('\n\n');
}

/** A section that the reader opens. `title` is HTML. */
export function folded(title: string, blocks: readonly string[]): string {
  const body = joinBlocks(blocks);
  return body === '' ? '' : joinBlocks([`<details><summary>${title}</summary>`, body, '</details>']);
}

/** A document whose heading is the result line. */
export function documentOf(
  { word, line, hasWarning }: Pick<Result, 'word' | 'line' | 'hasWarning'>,
  blocks: readonly string[],
): string {
  return `${joinBlocks([`## ${MARKS[hasWarning ? 'allowed' : word]} hearsay · ${text(line)}`, ...blocks])}\n`;
}

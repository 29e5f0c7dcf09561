/**
 * Lays out text and tables for a terminal. Colour is only added to marks and whole lines, so widths are those of the
 * plain text.
 */
import { MAX_COLUMNS } from '../summary/result.ts';
import type { Status, Table, TableRow } from '../table.ts';

export type Colour = 'green' | 'red' | 'yellow' | 'gray' | 'bold';

export interface Terminal {
  readonly paint: (colour: Colour, text: string) => string;
  readonly columns: number;
  /** Shows every property with its reason, and every row. */
  readonly isVerbose?: boolean | undefined;
}

/** Each status's mark, its colour, and the emoji that stands for both in Markdown. */
const MARKS = {
  valid: ['✓', 'green', '✅'],
  met: ['✓', 'green', '✅'],
  invalid: ['✗', 'red', '❌'],
  missed: ['✗', 'red', '❌'],
  unknown: ['?', 'yellow', '❓'],
  allowed: ['!', 'bold', '⚠️'],
  unchecked: ['-', 'gray', '➖'],
  'not-due': ['-', 'gray', '➖'],
} as const;

export const markOf = (status: Status): string => MARKS[status][0];
export const emojiOf = (status: Status): string => MARKS[status][2];

/** Colours the first mark of that status in a line. */
export function paintMark(line: string, status: Status, { paint }: Terminal): string {
  const [mark, colour] = MARKS[status];
  return line.replace(mark, () => paint(colour, mark));
}

export const widthOf = ({ columns }: Terminal): number => Math.min(columns, MAX_COLUMNS);

/** Replaces control characters: values from a history are arbitrary, and a terminal would interpret them. */
export function printable(text: string): string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are what is replaced
  return text.replace(/[\u0000-\u0009\u000b-\u001f\u007f-\u009f]/g, ' ');
}

/**
 * Wraps `text` at spaces. The first line starts with `prefix`, the others with `indent` spaces. A word is never split.
 */
export function wrap(prefix: string, text: string, terminal: Terminal, indent = prefix.length): string[] {
  const lines: string[] = [];
  for (const paragraph of printable(text).split('\n')) {
    // A percent sign stays with its number.
    const [first = '', ...words] = paragraph.split(/ (?!%)/);
    let line = (lines.length === 0 ? printable(prefix) : ' '.repeat(indent)) + first;
    for (const word of words) {
      if (line.length + 1 + word.length <= widthOf(terminal)) line += ` ${word}`;
      else {
        lines.push(line);
        line = ' '.repeat(indent) + word;
      }
    }
    lines.push(line);
  }
  return lines;
}

/** Wraps a shell command with backslashes before its flags, so that it can still be pasted. */
export function wrapCommand(prefix: string, command: string, terminal: Terminal): string[] {
  const parts: string[] = [];
  for (const word of command.match(/(?:'[^']*'|"[^"]*"|\\.|\S)+/g) ?? []) {
    if (parts.length === 0 || /^--\w/.test(word)) parts.push(word);
    else parts.push(`${parts.pop()} ${word}`);
  }
  const lines = [prefix + (parts.shift() ?? '')];
  for (const [index, part] of parts.entries()) {
    const last = lines.pop() ?? '';
    const room = widthOf(terminal) - (index === parts.length - 1 ? 0 : ' \\'.length);
    if (last.length + 1 + part.length <= room) lines.push(`${last} ${part}`);
    else lines.push(`${last} \\`, `${' '.repeat(prefix.length + 2)}${part}`);
  }
  return lines.map(printable);
}

const GAP = '  ';

/** A row with its full label, and the short one that is used if any full label is too long. */
type LabelledRow = readonly [full: string, short: string, cells: readonly string[]];

/**
 * Returns the lines of the head and of each row, with right-aligned cells. A label that is still too long gets a line
 * of its own.
 */
export function alignRows(head: LabelledRow, rows: readonly LabelledRow[], terminal: Terminal, indent = 0): string[][] {
  const all = [head, ...rows];
  const widths = head[2].map((_, column) => Math.max(...all.map(([, , cells]) => cells[column]?.length ?? 0)));
  const cellsText = (cells: readonly string[]): string =>
    widths.map((width, column) => GAP + (cells[column] ?? '').padStart(width)).join('');
  const room = Math.max(indent, widthOf(terminal) - cellsText([]).length);
  const isFull = rows.every(([full]) => full.length <= room);
  const labelWidth = Math.min(room, Math.max(...all.map(([full, short]) => (isFull ? full : short).length)));
  return all.map(([full, short, cells]) => {
    const label = isFull ? full : short;
    const isAlone = label.length > labelWidth;
    return [...(isAlone ? [label] : []), ((isAlone ? '' : label).padEnd(labelWidth) + cellsText(cells)).trimEnd()];
  });
}

export function tableLines({ title: heading, columns, rows }: Table, terminal: Terminal): string[] {
  const heads = columns.map((column) => (typeof column === 'string' ? column : column.text));
  const titleWidth = Math.max(...rows.map(({ title }) => title.length));
  const labelled = rows.map(({ status, title, key, cells }): LabelledRow => {
    const label = (text: string) => printable(`${GAP}${status === undefined ? '' : `${markOf(status)} `}${text}`);
    return [label(key === undefined ? title : title.padEnd(titleWidth) + GAP + key), label(key ?? title), cells];
  });
  const [head = [], ...body] = alignRows([printable(heading), printable(heading), heads], labelled, terminal);
  return [
    ...head.map((line) => terminal.paint('bold', line)),
    ...rows.flatMap(({ status, details = [] }, index) => {
      const [first = '', ...rest] = body[index] ?? [];
      const detailLines = details.flatMap((text) => wrap('      ', text, terminal));
      return [status === undefined ? first : paintMark(first, status, terminal), ...rest, ...detailLines];
    }),
  ];
}

/** Shorthand for a table that only the terminal shows. */
export const table = (title: string, columns: readonly string[], rows: readonly TableRow[], terminal: Terminal) =>
  tableLines({ title, columns, rows }, terminal);

/** Joins sections with blank lines, and ends with a newline. */
export function joinSections(sections: readonly (readonly string[])[]): string {
  const texts = sections.filter(({ length }) => length > 0).map((lines) => lines.join('\n'));
  return `${texts.join('\n\n')}\n`;
}

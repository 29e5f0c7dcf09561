/** The parts of the manual that are generated from the code. A test that runs with `-u` rewrites its blocks. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';

export const COLUMNS = 120;

export const code = (text: string): string => `\`${text}\``;

/** Wraps a paragraph or a list item, and breaks no code span. */
export function wrapped(text: string): string {
  const [bullet = ''] = /^ *- /.exec(text) ?? [];
  const lines: string[] = [];
  for (const word of text.slice(bullet.length).match(/(?:`[^`]*`|\S)+/g) ?? []) {
    const last = lines.pop();
    if (last === undefined) lines.push(bullet + word);
    else if (last.length + word.length < COLUMNS) lines.push(`${last} ${word}`);
    else lines.push(last, ' '.repeat(bullet.length) + word);
  }
  return lines.join('\n');
}

export const list = (items: readonly string[], indent = ''): string =>
  items.map((item) => wrapped(`${indent}- ${item}`)).join('\n');

export function table(header: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]) => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;
  return [line(header), `|${'---|'.repeat(header.length)}`, ...rows.map(line)].join('\n');
}

/** Expects a page to have exactly these blocks, each between `<!-- generated: NAME -->` and `<!-- end -->`. */
export async function expectGenerated(page: string, blocks: Readonly<Record<string, string>>): Promise<void> {
  const path = fileURLToPath(new URL(`../../../${page}`, import.meta.url));
  const text = readFileSync(path, 'utf8');
  expect(text.match(/(?<=<!-- generated: )\w+/g)).toEqual(Object.keys(blocks));
  const block = /(?<=<!-- generated: (\w+) -->).*?(?=<!-- end -->)/gs;
  await expect(text.replace(block, (_, name: string) => `\n\n${blocks[name]}\n\n`)).toMatchFileSnapshot(path);
}

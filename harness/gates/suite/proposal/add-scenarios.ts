/** Adds scenarios to an existing hearsay.yaml by inserting text, so that every other byte stays as it is. */
import { Document, isMap, isNode, parseDocument, type YAMLMap } from 'yaml';
import { layOut } from './lay-out.ts';
import { FORMAT } from './suite-text.ts';

/** Maps bytes to characters and back without loss. Latin-1 does that for UTF-8, whether or not it is valid. */
function codecOf(file: Buffer) {
  const mark = file.toString('hex', 0, 2);
  const encoding = mark === 'fffe' || mark === 'feff' ? 'utf16le' : 'latin1';
  const inOrder = (bytes: Buffer): Buffer => (mark === 'feff' ? Buffer.from(bytes).swap16() : bytes);
  const isWide = encoding === 'utf16le';
  const start = isWide ? 2 : file.toString('hex', 0, 3) === 'efbbbf' ? 3 : 0;
  return {
    text: inOrder(file.subarray(start, isWide ? file.length & ~1 : undefined)).toString(encoding),
    insert(index: number, text: string): Buffer {
      const at = start + (isWide ? 2 : 1) * index;
      const bytes = inOrder(Buffer.from(text, isWide ? encoding : 'utf8'));
      return Buffer.concat([file.subarray(0, at), bytes, file.subarray(at)]);
    },
  };
}

/** `added` maps names to scenarios. Returns undefined if the file's scenarios are an alias, or were merged in. */
export function withScenarios(file: Buffer, added: YAMLMap | Readonly<Record<string, unknown>>): Buffer | undefined {
  const { text, insert } = codecOf(file);
  const source = text.replace(/\r(?!\n)/g, '\n');
  const scenarios = parseDocument(source, { keepSourceTokens: true }).get('scenarios', true);
  const last = isMap(scenarios) ? scenarios.items.at(-1) : undefined;
  const [, end] = [last?.value, last?.key].find(isNode)?.range ?? [];
  if (!isMap(scenarios) || end === undefined) return undefined;
  const document = new Document(added, { aliasDuplicateObjects: false });
  if (scenarios.flow) return insert(end, `, ${JSON.stringify(document.toJS()).slice(1, -1)}`);

  if (!isMap(added)) layOut(document);
  const indent = scenarios.srcToken?.type === 'block-map' ? scenarios.srcToken.indent : 2;
  // The rest of the line belongs to the last scenario, and so do the comments that are indented under it.
  const from = source.slice(0, end).trimEnd().length;
  const [rest = ''] = new RegExp(`^.*(\\r?\\n {${indent + 1},}#.*)*`).exec(source.slice(from)) ?? [];
  const [newline = '\n'] = /\r\n?|\n/.exec(text) ?? [];
  const lines = document.toString(FORMAT).trimEnd().split('\n');
  return insert(from + rest.length, lines.map((line) => newline + (line && ' '.repeat(indent) + line)).join(''));
}

/** Returns these scenarios of a text, with their comments. */
export function scenariosIn(text: string, names: readonly string[]): YAMLMap {
  const scenarios = parseDocument(text).get('scenarios', true) as YAMLMap;
  const items = scenarios.items.filter(({ key }) => names.includes(String(key)));
  return Object.assign(scenarios, { items, anchor: undefined, comment: null, commentBefore: null, spaceBefore: false });
}

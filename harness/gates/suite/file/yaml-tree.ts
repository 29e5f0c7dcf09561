/** Parses YAML into a tree in which aliases and merge keys are resolved, and every value knows its line. */
import {
  type Document,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  type ParsedNode,
  parseDocument,
  visit,
  type YAMLError,
  type YAMLMap,
} from 'yaml';
import { unquotedError } from '../../../../domain/slo/slo-file.ts';
import { excerpt, UserError } from '../../../../util/errors.ts';

export type Tree =
  /** `text` is the value as written, without quotes: `007` for the number 7. */
  | { readonly type: 'scalar'; readonly value: unknown; readonly text: string }
  /** `lines` has the `FILE:LINE` of each item. */
  | { readonly type: 'list'; readonly items: readonly Tree[]; readonly lines: readonly string[] }
  | { readonly type: 'mapping'; readonly entries: readonly Entry[] };

export interface Entry {
  readonly key: string;
  /** `FILE:LINE` of the key. */
  readonly where: string;
  readonly value: Tree;
}

/** Counts an anchor's values again for each alias, so a few lines cannot expand to billions. */
const MAX_VALUES = 50_000;
/** The same for their text, so that a long one cannot be repeated to gigabytes. */
const MAX_CHARACTERS = 2_000_000;
const EMPTY: Tree = { type: 'scalar', value: null, text: '' };

/** Throws a UserError with the line. */
export function parseYaml(text: string, file: string): Tree {
  const lines = new LineCounter();
  const document = parseDocument(text, { lineCounter: lines, prettyErrors: false, uniqueKeys: false });
  const at = (offset: number): string => `${file}:${lines.linePos(offset).line}`;
  const [problem] = [...document.errors, ...document.warnings];
  if (problem !== undefined) {
    const offset = Math.min(unclosedAt(document, text) ?? problem.pos[0], problem.pos[0], text.trimEnd().length);
    throw syntaxError(problem, at(offset), text.split('\n')[lines.linePos(offset).line - 1] ?? '');
  }
  const anchors = new Map<string, { readonly tree: Tree; readonly size: number; readonly length: number }>();
  let count = 0;
  let characters = 0;

  function convert(node: ParsedNode | null): Tree {
    if (node === null) return EMPTY;
    if (isAlias(node)) {
      const where = at(node.range[0]);
      const anchored = anchors.get(node.source);
      if (anchored === undefined)
        throw new UserError(
          `${where}: unknown anchor`,
          `*${node.source}`,
          'define it earlier, and outside of this value',
        );
      count += anchored.size;
      characters += anchored.length;
      if (count <= MAX_VALUES && characters <= MAX_CHARACTERS) return anchored.tree;
      const limit = count > MAX_VALUES ? `${MAX_VALUES} values` : `${MAX_CHARACTERS} characters`;
      throw new UserError(`${where}: aliases expand to more than ${limit}`, undefined, 'use fewer aliases');
    }
    const before = { count: count++, characters };
    if (isScalar(node)) characters += node.source.length;
    const tree: Tree = isMap(node)
      ? { type: 'mapping', entries: entriesIn(node) }
      : isSeq(node)
        ? { type: 'list', items: node.items.map(convert), lines: node.items.map(({ range }) => at(range[0])) }
        : { type: 'scalar', value: node.value, text: node.source };
    if (node.anchor !== undefined)
      anchors.set(node.anchor, { tree, size: count - before.count, length: characters - before.characters });
    return tree;
  }

  function entriesIn({ items, flow }: YAMLMap.Parsed): Entry[] {
    const own = new Map<string, Entry>();
    for (const pair of items) {
      const where = at(pair.key.range[0]);
      if (!isScalar(pair.key)) throw new UserError(`${where}: a key must be a name`, undefined, 'write KEY: VALUE');
      const key = pair.key.source;
      characters += key.length;
      if (flow && pair.value === null) {
        const hint = 'write KEY: VALUE with a space, and quote a value that contains a comma';
        throw new UserError(`${where}: a key between { and } has no value`, key, hint);
      }
      const earlier = own.get(key);
      if (earlier !== undefined) throw duplicateError({ key, where }, earlier);
      own.set(key, { key, where, value: convert(pair.value) });
    }
    return withMerged(own);
  }

  return convert(document.contents);
}

/** Replaces the merge key. A mapping's own keys win, and then the earlier of its sources. */
function withMerged(entries: Map<string, Entry>): Entry[] {
  const merge = entries.get('<<');
  if (merge === undefined) return [...entries.values()];
  entries.delete(merge.key);
  for (const source of itemsOf(merge.value)) {
    if (source.type !== 'mapping') throw wrongType({ ...merge, value: source }, 'a mapping', '*ANCHOR');
    for (const entry of source.entries) if (!entries.has(entry.key)) entries.set(entry.key, entry);
  }
  return [...entries.values()];
}

const CLOSERS: Readonly<Record<string, string>> = { '"': '"', "'": "'", '{': '}', '[': ']' };

/**
 * Returns the offset of a quote or bracket that is never closed. The parser reports where it gave up, which can be many
 * lines later.
 */
function unclosedAt(document: Document, text: string): number | undefined {
  let offset: number | undefined;
  if (document.errors.some(({ code }) => code === 'RESOURCE_EXHAUSTION')) return undefined;
  visit(document, {
    Value(_, node) {
      const [start = 0, end = 0] = node.range ?? [];
      const closer = isScalar(node) || node.flow ? CLOSERS[text.charAt(start)] : undefined;
      // A quote also ends at the opening quote of a later line, where the error then is.
      const isCutShort = isScalar(node) && end === document.errors[0]?.pos[0];
      if (closer !== undefined && (text[end - 1] !== closer || isCutShort)) offset ??= start;
    },
  });
  return offset;
}

const SYNTAX_HINTS: Readonly<Partial<Record<YAMLError['code'], string>>> = {
  TAB_AS_INDENT: 'indent with spaces',
  BLOCK_AS_IMPLICIT_KEY: 'quote a value that contains ": ", and check the indentation of the next line',
  MULTILINE_IMPLICIT_KEY: 'write KEY: VALUE with a space after the colon',
  MULTIPLE_DOCS: 'remove the line ---',
};

function syntaxError({ code, message }: YAMLError, where: string, line: string): UserError {
  const [, key, threshold] = /([^\s{,]+):\s+(>=?\s*\d[^,}#]*)/.exec(line.slice(0, 1000)) ?? [];
  if (key !== undefined && threshold !== undefined) return unquotedError(where, key, threshold.trim());
  const hint = line.includes('\u00a0')
    ? 'replace the no-break space there with an ordinary one'
    : (SYNTAX_HINTS[code] ?? 'fix the syntax there');
  return new UserError(`${where}: invalid YAML: ${excerpt(message.split(/[\n;]/)[0] ?? '')}`, line, hint);
}

export const isNull = (tree: Tree): boolean => tree.type === 'scalar' && tree.value === null;

/** A key with nothing after its colon. */
export const isEmpty = (tree: Tree): boolean => tree.type === 'scalar' && tree.value === null && tree.text === '';

/** `false` and null switch an option off. */
export const isOff = (tree: Tree): boolean => tree.type === 'scalar' && (tree.value ?? false) === false;

/** A single value counts as a list of one. */
export const itemsOf = (tree: Tree): readonly Tree[] => (tree.type === 'list' ? tree.items : [tree]);

/** A key without a value counts as an empty mapping. */
export function entriesOf(entry: Entry, example: string): readonly Entry[] {
  if (entry.value.type === 'mapping') return entry.value.entries;
  if (isNull(entry.value)) return [];
  throw wrongType(entry, 'a mapping', example);
}

/** For keys that are names, and so have several spellings. Throws a UserError if two are the same name. */
export function withCanonicalKeys(entries: readonly Entry[], canonical: (key: string) => string): Entry[] {
  const byKey = new Map<string, Entry>();
  for (const entry of entries) {
    const key = canonical(entry.key);
    const earlier = byKey.get(key);
    if (earlier !== undefined) throw duplicateError(entry, earlier);
    byKey.set(key, { ...entry, key });
  }
  return [...byKey.values()];
}

const duplicateError = ({ key, where }: Omit<Entry, 'value'>, earlier: Entry): UserError =>
  new UserError(`${where}: already set at ${earlier.where}`, key, 'keep one of the two');

/** Returns a string, or a number as it was written. */
export function textOf(entry: Entry, example = 'VALUE'): string {
  const { value: tree } = entry;
  if (tree.type === 'scalar' && ['string', 'number'].includes(typeof tree.value) && tree.text.trim() !== '')
    return tree.text;
  throw wrongType(entry, 'a text or a number', example);
}

export function wrongType({ key, where, value }: Entry, wanted: string, example: string): UserError {
  const given =
    value.type !== 'scalar' ? `a ${value.type}` : typeof value.value === 'string' ? `"${value.text}"` : value.text;
  return new UserError(`${where}: ${excerpt(key)} must be ${wanted}`, given, `write ${excerpt(key)}: ${example}`);
}

export function plainValue(tree: Tree): unknown {
  if (tree.type === 'scalar') return tree.value;
  if (tree.type === 'list') return tree.items.map(plainValue);
  return Object.fromEntries(tree.entries.map(({ key, value }) => [key, plainValue(value)]));
}

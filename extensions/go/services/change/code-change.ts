/** What differs between two builds of a Go program, in terms of their coverage blocks. */
import { diffArrays } from 'diff';
import type { CoveredFile } from '../../../../domain/model/systems/code-coverage.ts';
import type { ProgramInputs, SourceFile } from '../build/program-inputs.ts';
import { BlockMap } from './block-map.ts';
import { type CodeLine, type Declaration, declarationsOf, isIdentifier, nestingOf } from './go-syntax.ts';

/** Beyond this many edits, a function counts as rewritten. */
const MAX_EDITS = 1000;
/** Limits the blocks that a search follows, besides the changed ones. */
const MAX_NEARBY_BLOCKS = 400;
const CONCURRENCY = /^(go|chan|select|close|atomic|sync|R?(Unl|L)ock|Wait|Done)$|<-/;

/** The old build's blocks are numbered from here. Only it can show that a run took a branch which is now deleted. */
export const FIRST_OLD_BLOCK = 2 ** 24;

export interface ChangedLine {
  /** The package's import path, and the file's name. */
  readonly file: string;
  /** For deleted code, the line that follows it. */
  readonly line: number;
  /**
   * It has run if one of these has. They are a declaration's users, and there are none if the program lacks the file.
   */
  readonly blocks: readonly number[];
}

export interface CodeChange {
  readonly lines: readonly ChangedLine[];
  /**
   * If none of these runs, the builds behave alike. Undefined if that cannot be told, as after a change of a type or a
   * dependency.
   */
  readonly guards: readonly number[] | undefined;
  /** The blocks that follow directly on changed ones. */
  readonly branches: readonly number[];
  /** The blocks that lead to each changed or nearby block. */
  readonly predecessors: ReadonlyMap<number, readonly number[]>;
  /** The words of the strings on changed lines. Undefined if code without source has changed too. */
  readonly words: readonly string[] | undefined;
  readonly isConcurrent: boolean;
  /** The files and modules that differ, but have no coverage counters. */
  readonly uncovered?: readonly string[];
}

interface FileLine extends CodeLine {
  readonly file: SourceFile;
  readonly declaration: Declaration;
  readonly source: CodeLine;
}

interface Hunk {
  readonly removed: readonly FileLine[];
  readonly added: readonly FileLine[];
  /** The new version's line after it. */
  readonly next: FileLine | undefined;
}

export const wordsOf = (text: string): string[] => text.match(/[A-Za-z]{3,}/g) ?? [];

const pathOf = (file: SourceFile): string => `${file.package}/${file.name}`;

export function changeBetween(
  old: ProgramInputs,
  next: ProgramInputs,
  covered: Readonly<Record<'old' | 'new', readonly CoveredFile[]>>,
): CodeChange {
  const [blocks, oldBlocks] = [new BlockMap(covered.new), new BlockMap(covered.old)];
  const parsed = new Map<string, Declaration[]>();
  const parse = ({ text }: SourceFile): Declaration[] => parsed.getOrInsertComputed(text, () => declarationsOf(text));
  for (const file of next.files) if (file.isBuilt) blocks.add(file, parse(file));
  for (const file of old.files) if (file.isBuilt) oldBlocks.add(file, parse(file));
  const [before, after] = [unitsOf(old, next, parse), unitsOf(next, old, parse)];
  const change = new ChangeBuilder(blocks, oldBlocks);
  for (const key of new Set([...before.keys(), ...after.keys()])) {
    for (const hunk of hunksOf(before.get(key) ?? [], after.get(key) ?? [])) change.add(hunk);
  }
  const uncovered = Object.keys({ ...old.others, ...next.others }).filter(
    (name) => old.others[name] !== next.others[name],
  );
  return { ...change.end(uncovered.length === 0), uncovered };
}

/**
 * Groups the lines of changed files into what is compared: each function, wherever it is in its package; a package's
 * other declarations; each unbuilt file.
 */
function unitsOf({ files }: ProgramInputs, other: ProgramInputs, parse: (file: SourceFile) => Declaration[]) {
  const units = new Map<string, FileLine[]>();
  const others = new Map(other.files.map((file) => [pathOf(file), file.text]));
  for (const file of files.filter((each) => others.get(pathOf(each)) !== each.text)) {
    for (const declaration of parse(file)) {
      const { isFunction, receiver, name, lines } = declaration;
      // Variables and init functions run in their order.
      const own = isFunction && name !== 'init' ? `${file.package} ${receiver}.${name}` : file.package;
      for (const source of lines)
        units
          .getOrInsertComputed(file.isBuilt ? own : pathOf(file), () => [])
          .push({ ...source, file, declaration, source });
    }
  }
  return units;
}

function hunksOf(old: readonly FileLine[], next: readonly FileLine[]): Hunk[] {
  const [from, to] = [old.map(({ text }) => text), next.map(({ text }) => text)];
  const parts = diffArrays(from, to, { maxEditLength: MAX_EDITS });
  if (parts === undefined) return [{ removed: old, added: next, next: undefined }];
  const edits: Edit[] = [];
  let [oldAt, newAt, oldFrom, newFrom] = [0, 0, 0, 0];
  for (const { added, removed, count } of [...parts, { added: false, removed: false, count: 0 }]) {
    if (!added && !removed && (oldAt > oldFrom || newAt > newFrom))
      addEdit(edits, { oldFrom, oldAt, newFrom, newAt }, from);
    if (!added) oldAt += count;
    if (!removed) newAt += count;
    if (!added && !removed) [oldFrom, newFrom] = [oldAt, newAt];
  }
  return edits.map((edit) => ({
    removed: old.slice(edit.oldFrom, edit.oldAt),
    added: next.slice(edit.newFrom, edit.newAt),
    next: next[edit.newAt],
  }));
}

type Edit = Readonly<Record<'oldFrom' | 'oldAt' | 'newFrom' | 'newAt', number>>;

/** A diff splits a deletion at lines that also follow it, such as a closing brace. This joins the parts again. */
function addEdit(edits: Edit[], edit: Edit, old: readonly string[]): void {
  const last = edits.at(-1);
  const between = old.slice(last?.oldAt, edit.oldFrom);
  const oldAt = edit.oldAt - between.length;
  if (last !== undefined && edit.newFrom === edit.newAt && between.every((text, at) => text === old[oldAt + at])) {
    edits.pop();
    addEdit(edits, { ...last, oldAt }, old);
  } else edits.push(edit);
}

const skeletonOf = ({ tokens }: CodeLine): string =>
  tokens.flatMap(({ text }) => (/^([{}]|case|default)$/.test(text) ? [text] : [])).join();

/** Whether these lines are whole statements. */
function isSelfContained(lines: readonly CodeLine[]): boolean {
  let depth = 0;
  for (const { text } of lines.flatMap(({ tokens }) => tokens)) {
    depth += nestingOf(text);
    if (depth < 0 || (depth === 0 && /^(case|default)$/.test(text))) return false;
  }
  return depth === 0;
}

/** Whether these lines do nothing unless one of their branches is taken. */
function isConditional(lines: readonly CodeLine[]): boolean {
  let [depth, isContinued] = [0, false];
  for (const { text, tokens } of lines) {
    if (depth === 0 && /^(case |default |} else )/.test(text)) return true;
    if (depth === 0 && !isContinued && !/^(if|switch) [^;]*$|^for /.test(text)) return false;
    for (const token of tokens) depth += nestingOf(token.text);
    isContinued = /(&&|\|\|)$/.test(text);
  }
  return true;
}

/** Otherwise the hunk moves unchanged statements into another branch. */
const keepsStructure = ({ removed, added }: Hunk): boolean =>
  (isSelfContained(removed) && isSelfContained(added)) ||
  (removed.length === added.length && removed.map(skeletonOf).join('\n') === added.map(skeletonOf).join('\n'));

class ChangeBuilder {
  readonly #blocks: BlockMap;
  readonly #oldBlocks: BlockMap;
  /** For each deleted branch, the new build's block at its place. */
  readonly #places = new Map<number, number[]>();
  readonly #lines = new Map<string, ChangedLine>();
  readonly #guards = new Set<number>();
  readonly #words = new Set<string>();
  #isLocal = true;
  #isConcurrent = false;

  constructor(blocks: BlockMap, oldBlocks: BlockMap) {
    this.#oldBlocks = oldBlocks;
    this.#blocks = blocks;
  }

  add(hunk: Hunk): void {
    const { removed, added, next } = hunk;
    const all = [...removed, ...added];
    if (all.some(({ file }) => !file.isBuilt)) {
      for (const line of added.length > 0 ? added : [next ?? (removed[0] as FileLine)]) this.#list(line, []);
      return;
    }
    this.#isConcurrent ||= all.some(({ tokens }) => tokens.some(({ text }) => CONCURRENCY.test(text)));
    // A method's signature decides which interfaces its type has, even if it never runs.
    const isGlobal = ({ declaration: { isFunction, name, receiver, lines }, source }: FileLine): boolean =>
      !isFunction || name === 'init' || (receiver !== undefined && source === lines[0]);
    if (all.some(isGlobal)) this.#isLocal = false;
    for (const line of added) this.#addLine(line);
    if (next?.declaration.isFunction) this.#addDeletions(hunk, next);
    // The callers of a deleted function now mean a built-in one, such as min.
    for (const { declaration, file } of added.length === 0 && next === undefined ? removed.slice(0, 1) : [])
      for (const block of this.#blocks.mentionsOf(declaration.name, file.package)) this.#guard(block);
    if (!keepsStructure(hunk))
      for (const { declaration } of next ? [...added, next] : added) this.#guard(this.#blocks.entryOf(declaration));
  }

  end(hasSameOthers: boolean): CodeChange {
    const lines = [...this.#lines.values()].sort((a, b) => a.file.localeCompare(b.file, 'en') || a.line - b.line);
    const changed = new Set(lines.flatMap(({ blocks }) => blocks));
    const branches = this.#blocks.successorsOf(changed).filter((block) => !changed.has(block));
    const predecessors = new Map<number, number[]>();
    const queue = new Set([...changed, ...branches.slice(0, MAX_NEARBY_BLOCKS)]);
    for (const block of queue) {
      predecessors.set(block, this.#places.get(block) ?? this.#blocks.predecessorsOf(block));
      for (const earlier of predecessors.get(block) ?? [])
        if (queue.size < changed.size + MAX_NEARBY_BLOCKS) queue.add(earlier);
    }
    return {
      lines,
      guards: hasSameOthers && this.#isLocal ? [...this.#guards] : undefined,
      branches: branches.filter((block) => queue.has(block)),
      predecessors,
      words: hasSameOthers ? [...this.#words] : undefined,
      isConcurrent: this.#isConcurrent,
    };
  }

  #addDeletions({ removed, added }: Hunk, next: FileLine): void {
    const { own, before } = this.#blocks.of(next.source);
    const place = (isSelfContained(removed) ? before : own) ?? this.#blocks.entryOf(next.declaration);
    const branches = this.#oldBlocks.branchesIn(removed.map(({ source }) => source));
    // Otherwise they were rewritten, and their new lines count.
    const areDeleted = branches.length > this.#blocks.branchesIn(added.map(({ source }) => source)).length;
    for (const block of areDeleted ? branches.map((each) => FIRST_OLD_BLOCK + each) : []) {
      this.#lines.set(String(block), { file: pathOf(next.file), line: next.number, blocks: [block] });
      this.#places.set(block, place === undefined ? [] : [place]);
    }
    if (added.length > 0) return;
    if (areDeleted && isConditional(removed)) this.#guard(place);
    else this.#addStatement(next, place);
  }

  #addLine(line: FileLine): void {
    const { tokens, declaration, file } = line;
    for (const { text } of tokens)
      if (/^["`]/.test(text)) for (const word of wordsOf(text.replace(/[%\\][a-z]/gi, ' '))) this.#words.add(word);
    const { own } = this.#blocks.of(line.source);
    // A closing brace is no statement. Its hunk has others, or changes the structure.
    if (tokens.every(({ text }) => nestingOf(text) < 0)) this.#guard(own);
    else if (declaration.isFunction || own !== undefined) this.#addStatement(line, own);
    else {
      const first = tokens.find(({ text }) => isIdentifier(text) && !/^(var|const|type)$/.test(text))?.text ?? '';
      const users = [first, declaration.name].flatMap((name) => this.#blocks.mentionsOf(name, file.package));
      if (users.length > 0) this.#list(line, [...new Set(users)]);
    }
  }

  #addStatement(line: FileLine, own: number | undefined): void {
    const block = own ?? this.#blocks.entryOf(line.declaration);
    this.#guard(block);
    if (block !== undefined) this.#list(line, [block]);
  }

  /** Without a block, the code has no counters. */
  #guard(block: number | undefined): void {
    if (block === undefined) this.#isLocal = false;
    else this.#guards.add(block);
  }

  #list({ file, number }: FileLine, blocks: readonly number[]): void {
    this.#lines.set(`${pathOf(file)}:${number}`, { file: pathOf(file), line: number, blocks });
  }
}

/**
 * Relates the lines of a Go program to its coverage blocks, which are numbered through all its files, and the blocks to
 * each other.
 */
import type { CoveredFile } from '../../../../domain/model/systems/code-coverage.ts';
import { type CodeLine, type Declaration, isIdentifier, type Token } from './go-syntax.ts';

/** A name that more functions have says little about who calls one of them. */
const MAX_NAMESAKES = 3;

/**
 * Each is the block of that code, or else the nearest one that must have run before it. Undefined outside of functions.
 */
export interface LineBlocks {
  /** For the line's own code. A `case` counts as a part of its `switch`. */
  readonly own: number | undefined;
  /** For a statement that was deleted just before the line. */
  readonly before: number | undefined;
  /** For its last statement, as in `if full { return }`. */
  readonly last?: number | undefined;
}

interface Span {
  readonly block: number;
  readonly from: number;
  readonly until: number;
}

const positionOf = (line: number, column: number): number => line * 2 ** 20 + column;
const isCase = ({ text }: Token): boolean => text === 'case' || text === 'default';

export class BlockMap {
  readonly #spans = new Map<string, Span[]>();
  readonly #lines = new Map<CodeLine, LineBlocks>();
  /** The block that must run before each, or for a function's first block, that function. */
  readonly #parents = new Map<number, number | { readonly name: string; readonly package: string }>();
  readonly #mentions = new Map<string, { readonly block: number; readonly package: string }[]>();
  readonly #namesakes = new Map<string, number>();
  readonly #entries = new Map<Declaration, number>();

  constructor(files: readonly CoveredFile[]) {
    let block = 0;
    for (const file of files) {
      const spans = file.blocks.map(([line, column, endLine, endColumn]) => ({
        block: block++,
        from: positionOf(line, column),
        until: positionOf(endLine, endColumn),
      }));
      this.#spans.set(
        `${file.package}/${file.name}`,
        spans.sort((a, b) => a.from - b.from),
      );
    }
  }

  /** `declarations` are all those of the file, in order. */
  add(file: Pick<CoveredFile, 'package' | 'name'>, declarations: readonly Declaration[]): void {
    const spans = this.#spans.get(`${file.package}/${file.name}`) ?? [];
    let next = 0;
    const blockAt = ({ line, column }: Token): number | undefined => {
      const position = positionOf(line, column);
      while ((spans[next]?.from ?? Infinity) <= position) next++;
      return position < (spans[next - 1]?.until ?? 0) ? spans[next - 1]?.block : undefined;
    };
    for (const declaration of declarations) this.#addDeclaration(file.package, declaration, blockAt);
  }

  of(line: CodeLine): LineBlocks {
    return this.#lines.get(line) ?? { own: undefined, before: undefined };
  }

  /** Returns the first block of each branch that these consecutive lines open, if they have a statement of it too. */
  branchesIn(lines: readonly CodeLine[]): number[] {
    return lines.flatMap((line, at) => {
      const [{ own, last }, next, end] = [this.of(line), lines[at + 1], line.tokens.at(-1)?.text];
      const inner = end === '{' || end === ':' ? next && this.of(next).own : last;
      return inner !== undefined && (inner !== own || line.text === '} else {') ? inner : [];
    });
  }

  entryOf(declaration: Declaration): number | undefined {
    return this.#entries.get(declaration);
  }

  /** Returns the blocks that have this identifier, and that could mean the one of this package by it. */
  mentionsOf(name: string, own: string): number[] {
    const visible = this.#mentions.get(name)?.filter((each) => each.package === own || /^[A-Z]/.test(name)) ?? [];
    return [...new Set(visible.map(({ block }) => block))];
  }

  /** Returns the blocks that lead to this one. Callers are matched by name, and so are a guess. */
  predecessorsOf(block: number): number[] {
    const parent = this.#parents.get(block);
    if (typeof parent !== 'object') return parent === undefined ? [] : [parent];
    return (this.#namesakes.get(parent.name) ?? 0) > MAX_NAMESAKES ? [] : this.mentionsOf(parent.name, parent.package);
  }

  /** Returns the blocks that follow directly on these, such as the branches of a condition. */
  successorsOf(blocks: ReadonlySet<number>): number[] {
    return [...this.#parents].flatMap(([block, parent]) => (blocks.has(parent as number) ? [block] : []));
  }

  #addDeclaration(own: string, declaration: Declaration, blockAt: (token: Token) => number | undefined): void {
    const { name, lines, isFunction } = declaration;
    if (isFunction) this.#namesakes.set(name, (this.#namesakes.get(name) ?? 0) + 1);
    /** For each open brace, the block of the latest statement in it. */
    const scopes: (number | undefined)[] = [undefined];
    const latest = (): number | undefined => scopes.findLast((block) => block !== undefined);
    for (const line of lines) {
      const atStart = latest();
      const blocks = line.tokens.map((token, index) => {
        if (token.text === '{') scopes.push(undefined);
        if (isCase(token)) scopes[scopes.length - 1] = undefined;
        const [block, earlier] = [blockAt(token), latest()];
        if (block !== undefined) {
          if (!this.#parents.has(block)) this.#parents.set(block, earlier ?? { name, package: own });
          if (!this.#entries.has(declaration)) this.#entries.set(declaration, block);
          // The condition of an `else if` does not precede what follows the statement.
          if (index === 0 || token.text === '{') scopes[scopes.length - 1] = block;
          if (isIdentifier(token.text))
            this.#mentions.getOrInsertComputed(token.text, () => []).push({ block, package: own });
        }
        if (token.text === '}' && scopes.length > 1) scopes.pop();
        return block ?? earlier;
      });
      const first = line.tokens.findIndex(({ text }) => !/^([}),]|else)$/.test(text));
      const before = isCase(line.tokens[0] as Token) ? atStart : blocks[0];
      const last = blocks[line.tokens.findLastIndex(({ text }) => text !== '}')];
      this.#lines.set(line, { own: blocks[Math.max(0, first)], before, last });
    }
  }
}

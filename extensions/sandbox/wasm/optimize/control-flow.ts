/**
 * Writes a control flow graph as nested blocks and loops, with direct branches. Go's single dispatcher costs an
 * indirect branch for each jump, and hides from V8 which locals are live. The selector is still needed to enter a loop
 * elsewhere than at its head, as a resumed goroutine does: such a loop begins with a dispatcher of its own, which is
 * skipped if the selector is 0.
 */
import type { CodeBuffer } from './code-buffer.ts';
import { type BasicBlock, SELECTOR } from './go-function.ts';
import { OPCODE, TYPE } from './instructions.ts';
import type { Element } from './loops.ts';

/** The code being written. */
export interface Output {
  readonly code: CodeBuffer;
  /** The number of enclosing labels. */
  depth: number;
}

/** A block, a loop, or the entire graph. */
interface Node {
  readonly parent: Node | undefined;
  /** The index of the block, or of the loop's head; -1 for the entire graph. */
  readonly head: number;
  /** Undefined for a block. */
  readonly children: Node[] | undefined;
  /** The positions of its first and last block in the output. */
  readonly first: number;
  last: number;
  /** The blocks besides its head that are entered from outside. */
  entries: Set<number> | undefined;
  /** The depth of the label that leads to it; while a loop is open, that of the loop itself. */
  label: number;
  isOpen: boolean;
}

export class ControlFlow {
  readonly #out: Output;
  readonly #blocks: readonly BasicBlock[];
  readonly #nodes: Node[];
  readonly #root: Node;
  #count = 0;

  /** `entries`: the blocks that the selector may name at the start, besides the first. */
  constructor(out: Output, blocks: readonly BasicBlock[], order: readonly Element[], entries: readonly number[]) {
    this.#out = out;
    this.#blocks = blocks;
    this.#nodes = new Array(blocks.length);
    this.#root = this.#nodeOf(order, undefined);
    for (const entry of entries) this.#addEdge(-1, entry);
    for (const [index, { successors }] of blocks.entries()) {
      const from = this.#nodes[index];
      if (from !== undefined) for (const next of successors) this.#addEdge(from.first, next);
    }
  }

  #nodeOf(element: Element, parent: Node | undefined): Node {
    const isBlock = typeof element === 'number';
    const head = isBlock ? element : parent === undefined ? -1 : (element[0] as number);
    const children = isBlock ? undefined : [];
    const first = this.#count;
    const node: Node = { parent, head, children, first, last: first, entries: undefined, label: 0, isOpen: false };
    if (isBlock) {
      this.#nodes[element] = node;
      this.#count++;
    } else for (const child of element) node.children?.push(this.#nodeOf(child, node));
    node.last = this.#count - 1;
    return node;
  }

  /** Notes an edge from a position in the output to a block, in each loop that it enters. */
  #addEdge(from: number, to: number): void {
    let loop = this.#nodes[to]?.parent;
    for (; loop !== undefined && (from < loop.first || from > loop.last); loop = loop.parent) {
      if (loop.head === to) continue;
      loop.entries ??= new Set();
      loop.entries.add(to);
    }
  }

  /** `writeBlock` writes the code of a block, with `jump` for each of its jumps. */
  write(writeBlock: (block: BasicBlock) => void): void {
    this.#writeChildren(this.#root, writeBlock);
  }

  /** Writes a branch to a block. */
  jump(to: number): void {
    const node = this.#prepareJump(to);
    this.#out.code.op(OPCODE.br, this.#out.depth - node.label);
  }

  /** Returns the node to branch to, and sets the selector if that node reads it. */
  #prepareJump(to: number): Node {
    const node = this.#towards(to);
    if (node.entries === undefined) return node;
    const { code } = this.#out;
    code.byte(OPCODE.i32Const);
    code.signed(node.head === to ? 0 : (this.#blocks[to] as BasicBlock).selector);
    code.op(OPCODE.localSet, SELECTOR);
    return node;
  }

  /** Returns the open loop that the block heads, or else the outermost node around it that is not open. */
  #towards(block: number): Node {
    let node = this.#nodes[block] as Node;
    if (node.parent?.head === block) node = node.parent;
    while (!node.isOpen && node.parent?.isOpen === false) node = node.parent;
    return node;
  }

  #writeChildren(parent: Node, writeBlock: (block: BasicBlock) => void): void {
    const out = this.#out;
    const { code } = out;
    const children = parent.children as Node[];
    parent.isOpen = true;
    for (let index = children.length - 1; index >= 0; index--) {
      code.op(OPCODE.block, TYPE.void);
      (children[index] as Node).label = ++out.depth;
    }
    this.#writeDispatcher(parent);
    for (let index = 0; index < children.length; index++) {
      const child = children[index] as Node;
      code.byte(OPCODE.end);
      out.depth--;
      if (child.children !== undefined) {
        code.op(OPCODE.loop, TYPE.void);
        child.label = ++out.depth;
        this.#writeChildren(child, writeBlock);
        code.byte(OPCODE.end);
        out.depth--;
        continue;
      }
      const block = this.#blocks[child.head] as BasicBlock;
      writeBlock(block);
      if (!block.fallsThrough) continue;
      const next = this.#prepareJump(child.head + 1);
      if (next !== children[index + 1]) code.op(OPCODE.br, out.depth - next.label);
    }
    parent.isOpen = false;
  }

  #writeDispatcher({ head, entries, children }: Node): void {
    const { code } = this.#out;
    if (entries === undefined) {
      if (head < 0) this.jump(0);
      return;
    }
    const first = Math.max(head, 0);
    const nodeOf = (block: number): Node => (block === head ? (children?.[0] as Node) : this.#towards(block));
    code.op(OPCODE.localGet, SELECTOR);
    code.byte(OPCODE.i32Eqz);
    code.op(OPCODE.brIf, this.#out.depth - nodeOf(first).label);
    const ranges: Range[] = [];
    for (const block of [first, ...entries].sort((a, b) => a - b)) {
      const { label } = nodeOf(block);
      if (ranges.at(-1)?.label !== label) ranges.push({ from: (this.#blocks[block] as BasicBlock).selector, label });
    }
    this.#writeSearch(ranges, 0, ranges.length, this.#out.depth);
  }

  /** Writes a binary search for the selector's range. V8 compiles a table much more slowly. */
  #writeSearch(ranges: readonly Range[], from: number, end: number, depth: number): void {
    const { code } = this.#out;
    const { label } = ranges[from] as Range;
    if (end - from === 1) {
      code.op(OPCODE.br, depth - label);
      return;
    }
    const middle = end - from <= LINEAR_RANGES ? from + 1 : (from + end) >> 1;
    code.op(OPCODE.localGet, SELECTOR);
    code.byte(OPCODE.i32Const);
    code.signed((ranges[middle] as Range).from);
    code.byte(OPCODE.i32LtU);
    if (middle === from + 1) code.op(OPCODE.brIf, depth - label);
    else {
      code.op(OPCODE.if, TYPE.void);
      this.#writeSearch(ranges, from, middle, depth + 1);
      code.byte(OPCODE.end);
    }
    this.#writeSearch(ranges, middle, end, depth);
  }
}

/** The values of the selector from `from` up to the next range lead to `label`. */
interface Range {
  readonly from: number;
  readonly label: number;
}

/** So few ranges are tested one by one. */
const LINEAR_RANGES = 4;

/**
 * Recovers the control flow graph of a function from Go's compiler. WebAssembly has no goto, and cannot switch stacks,
 * so Go emits
 *
 *     block loop block … block (local.get 0) (br_table …) end CODE end CODE … end unreachable end (i32.const 1)
 *
 * Local 0, the selector, names the basic block to run. A jump sets it and branches to the loop. A function returns 1 to
 * unwind the stack for a goroutine switch, and is later called again with the selector at which it resumes
 * (cmd/internal/obj/wasm/wasmobj.go).
 */
import { readLeb128 } from '../binary.ts';
import { firstInstruction, hasBytes, OPCODE, operandOf, skipInstruction, TYPE } from './instructions.ts';

export const SELECTOR = 0;
/** Go's stack pointer is a global, of which each function keeps a copy in a local. */
export const SP = { global: 0, local: 1 } as const;
/** Begins each function with Go's calling convention, and follows each of its calls. */
export const LOAD_SP = [OPCODE.globalGet, SP.global, OPCODE.localSet, SP.local];
/** Follows the constant of a jump. */
export const JUMP = [OPCODE.localSet, SELECTOR, OPCODE.br];
export const UNWIND_EXIT = [OPCODE.unreachable, OPCODE.end, OPCODE.i32Const, 1, OPCODE.end];
const PLAIN_EXIT = [OPCODE.unreachable, OPCODE.end];
/** Makes room for the return address: the start of a call without arguments. */
const PUSH = [OPCODE.localGet, SP.local, OPCODE.i32Const, 8, OPCODE.i32Sub];
const BLOCK = [OPCODE.block, TYPE.void];
const LOOP = [OPCODE.loop, TYPE.void];
const DISPATCH = [OPCODE.localGet, SELECTOR, OPCODE.brTable];

export interface BasicBlock {
  /** Its offsets in the function's body. */
  readonly start: number;
  readonly end: number;
  /** The lowest value of the selector that names it. */
  readonly selector: number;
  /** Indexes of the blocks that can follow it; the one that it falls through to is last. */
  readonly successors: readonly number[];
  readonly fallsThrough: boolean;
  /** Whether it ends in a call, after which a goroutine can be resumed. */
  readonly endsInCall: boolean;
}

export interface GoFunction {
  readonly body: Uint8Array;
  readonly blocks: readonly BasicBlock[];
  /** The index of a block by the selector's value; the last entry also stands for all greater values. */
  readonly blockOf: readonly number[];
  /** Indexes of the blocks at which the function can be called or resumed, in ascending order. */
  readonly entries: readonly number[];
}

/** Returns undefined for code of any other shape. */
export function parseGoFunction(body: Uint8Array): GoFunction | undefined {
  let at = firstInstruction(body);
  if (!hasBytes(body, at, LOAD_SP)) return undefined;
  at += LOAD_SP.length;
  const unwinds = hasBytes(body, at, BLOCK) && hasBytes(body, body.length - UNWIND_EXIT.length, UNWIND_EXIT);
  if (unwinds) at += BLOCK.length;
  else if (!hasBytes(body, body.length - PLAIN_EXIT.length, PLAIN_EXIT)) return undefined;
  const dispatcher = readDispatcher(body, at) ?? { hasLoop: false, count: 1, blockOf: [0], end: at };
  const { hasLoop, count, blockOf } = dispatcher;
  const end = body.length - (unwinds ? UNWIND_EXIT : PLAIN_EXIT).length - Number(hasLoop);
  const blocks: BasicBlock[] = [];
  for (let start = dispatcher.end, selector = 0; blocks.length < count;) {
    const index = blocks.length;
    while ((blockOf[selector] as number) < index) selector++;
    if (blockOf[selector] !== index) return undefined;
    const outer = count - 1 - index;
    const labels = { loop: hasLoop ? outer : -1, unwind: unwinds ? outer + Number(hasLoop) : -1 };
    const block = readBlock(body, start, end, { index, selector, blockOf, labels });
    if (block === undefined || (block.end === end) !== (outer === 0)) return undefined;
    blocks.push(block);
    start = block.end + 1;
  }
  return { body, blocks, blockOf, entries: entriesOf(body, blocks) };
}

/** Returns the index of the block that the jump at `at` goes to. */
export function jumpTarget(body: Uint8Array, at: number, blockOf: readonly number[]): number {
  return blockOf[Math.min(operandOf(body, at), blockOf.length - 1)] as number;
}

function readDispatcher(body: Uint8Array, from: number) {
  const hasLoop = hasBytes(body, from, LOOP);
  let at = hasLoop ? from + LOOP.length : from;
  let count = 0;
  for (; hasBytes(body, at, BLOCK); at += BLOCK.length) count++;
  if (!hasBytes(body, at, DISPATCH)) return undefined;
  const blockOf: number[] = [];
  let [labels, end] = readLeb128(body, at + DISPATCH.length);
  // The default label follows the counted ones.
  for (let previous = 0; labels >= 0; labels--) {
    const label = operandOf(body, end - 1);
    if (label < previous) return undefined;
    blockOf.push(label);
    previous = label;
    while ((body[end++] as number) > 127);
  }
  return body[end] === OPCODE.end && blockOf.at(-1) === count - 1
    ? { hasLoop, count, blockOf, end: end + 1 }
    : undefined;
}

interface Position {
  readonly index: number;
  readonly selector: number;
  readonly blockOf: readonly number[];
  /** The only labels outside the block that it may branch to; -1 if the function has none. */
  readonly labels: { readonly loop: number; readonly unwind: number };
}

/** Reads up to the `end` of the dispatcher's next block, or to `limit`. */
function readBlock(body: Uint8Array, start: number, limit: number, position: Position): BasicBlock | undefined {
  const { index, selector, blockOf, labels } = position;
  const successors: number[] = [];
  let depth = 0;
  let last: number | undefined;
  let at = start;
  while (at < limit && (depth > 0 || body[at] !== OPCODE.end)) {
    let opcode = body[at] as number;
    let next = skipInstruction(body, at);
    if (next === undefined || opcode === OPCODE.brTable) return undefined;
    if (opcode === OPCODE.i32Const && hasBytes(body, next, JUMP)) {
      const isNegative = ((body[next - 1] as number) & 0x40) !== 0;
      if (isNegative || labels.loop < 0 || operandOf(body, next + 2) - depth !== labels.loop) return undefined;
      successors.push(jumpTarget(body, at, blockOf));
      opcode = OPCODE.br;
      next = skipInstruction(body, next + 2) as number;
    } else if (opcode >= OPCODE.block && opcode <= OPCODE.if) depth++;
    else if (opcode === OPCODE.end) depth--;
    else if (opcode === OPCODE.br || opcode === OPCODE.brIf) {
      const label = operandOf(body, at) - depth;
      if (label >= 0 && label !== labels.unwind) return undefined;
    }
    last = opcode;
    at = next;
  }
  if (depth > 0) return undefined;
  const fallsThrough = at < limit && last !== OPCODE.br && last !== OPCODE.return && last !== OPCODE.unreachable;
  if (fallsThrough) successors.push(index + 1);
  return { start, end: at, selector, successors, fallsThrough, endsInCall: last === OPCODE.brIf };
}

/**
 * A function resumes at its start, after a call that can return, and at its call of `deferreturn` once it has recovered
 * from a panic.
 */
function entriesOf(body: Uint8Array, blocks: readonly BasicBlock[]): number[] {
  const entries = [0];
  for (let index = 1; index < blocks.length; index++) {
    const { start, endsInCall } = blocks[index] as BasicBlock;
    const followsCall = (blocks[index - 1] as BasicBlock).endsInCall && body[start] !== OPCODE.unreachable;
    const returns = endsInCall && body[blocks[index + 1]?.start ?? 0] !== OPCODE.unreachable;
    if (followsCall || (returns && hasBytes(body, start, PUSH))) entries.push(index);
  }
  return entries;
}

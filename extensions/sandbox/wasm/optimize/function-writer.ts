/**
 * Writes a Go function with structured control flow, small callees inlined, and the stack pointer stored only where
 * other code reads it.
 */
import { readLeb128 } from '../binary.ts';
import { CodeBuffer } from './code-buffer.ts';
import { ControlFlow, type Output } from './control-flow.ts';
import { type BasicBlock, type GoFunction, JUMP, jumpTarget, LOAD_SP, SP, UNWIND_EXIT } from './go-function.ts';
import { firstInstruction, hasBytes, localsOf, OPCODE, operandOf, skipInstruction, TYPE } from './instructions.ts';
import type { Element } from './loops.ts';

const MAX_INLINING_DEPTH = 2;
/** The selector and the stack pointer, which an inlined function shares with its caller. */
const SHARED_LOCALS = 2;
const STORE_SP = [OPCODE.localGet, SP.local, OPCODE.globalSet, SP.global];
const SET_SP = [OPCODE.localTee, SP.local, OPCODE.globalSet, SP.global];
const RETURN_NORMALLY = [OPCODE.i32Const, 0, OPCODE.return];
/** The depth of the block whose end unwinds the stack. */
const UNWIND_LABEL = 1;

export interface OrderedFunction extends GoFunction {
  readonly order: readonly Element[];
}

export interface Inlinable extends OrderedFunction {
  /** The number of its own locals, which are all of type i64. */
  readonly registers: number;
}

/**
 * Writes the conversion to 64 bits at `at`, or a shorter equivalent of it and what follows. Returns the offset after
 * what it replaced.
 */
function narrow(body: Uint8Array, at: number, code: CodeBuffer): number {
  const follower = body[at + 1];
  if (follower === OPCODE.i32Wrap) return at + 2;
  if (follower === OPCODE.i64Eqz) {
    code.byte(OPCODE.i32Eqz);
    return at + 2;
  }
  const add = follower === OPCODE.i64Const ? (skipInstruction(body, at + 1) as number) : at;
  // A constant of up to four bytes has the same encoding in both widths.
  if (body[add] === OPCODE.i64Add && body[add + 1] === OPCODE.i32Wrap && add - at <= 6) {
    code.byte(OPCODE.i32Const);
    code.copy(body, at + 2, add);
    code.byte(OPCODE.i32Add);
    return add + 2;
  }
  code.byte(OPCODE.i64ExtendU);
  return at + 1;
}

export class FunctionWriter implements Output {
  readonly code = new CodeBuffer(65_536);
  depth = 0;
  readonly #inlinable: (index: number) => Inlinable | undefined;
  /**
   * The index of the first local that inlined functions use, and their number. Go keeps nothing in locals across a
   * call.
   */
  #spare = 0;
  #spareCount = 0;
  #inliningDepth = 0;

  constructor(inlinable: (index: number) => Inlinable | undefined) {
    this.#inlinable = inlinable;
  }

  /** Returns the new body, which is valid until the next call. */
  write(parsed: OrderedFunction): Uint8Array {
    const { code } = this;
    const { body, entries } = parsed;
    const locals = localsOf(body);
    this.#spare = locals.reduce((sum, [count]) => sum + count, 1);
    this.#spareCount = 0;
    code.length = 0;
    code.unsigned(locals.length + 1);
    code.copy(body, readLeb128(body, 0)[1], firstInstruction(body));
    const spareCountAt = code.length;
    code.copy([0, TYPE.i64, ...LOAD_SP, OPCODE.block, TYPE.void]);
    this.depth = UNWIND_LABEL;
    this.#writeGraph(parsed, entries.slice(1), undefined);
    code.copy(UNWIND_EXIT);
    const { content } = code;
    content[spareCountAt] = this.#spareCount;
    return content;
  }

  /** `returnLabel` is set for an inlined function. */
  #writeGraph(parsed: OrderedFunction, entries: readonly number[], returnLabel: number | undefined): void {
    const flow = new ControlFlow(this, parsed.blocks, parsed.order, entries);
    flow.write((block) => {
      this.#writeBlock(parsed, block, flow, returnLabel);
      if (block === parsed.blocks.at(-1)) this.code.byte(OPCODE.unreachable);
    });
  }

  #writeBlock(
    parsed: GoFunction,
    { start, end }: BasicBlock,
    flow: ControlFlow,
    returnLabel: number | undefined,
  ): void {
    const { code } = this;
    const { body, blockOf } = parsed;
    const outerDepth = this.depth;
    /** The instructions from here on are still to be copied. */
    let pending = start;
    for (let at = start, next = start; at < end; at = next) {
      const opcode = body[at] as number;
      next = skipInstruction(body, at) as number;
      if (opcode > OPCODE.localTee && opcode !== OPCODE.i32Const && opcode !== OPCODE.i64ExtendU) continue;
      if (opcode === OPCODE.i32Const) {
        const follower = body[next];
        if (follower !== OPCODE.localSet && follower !== OPCODE.call && follower !== OPCODE.return) continue;
      } else if (opcode === OPCODE.localGet && returnLabel === undefined) continue;
      code.copy(body, pending, at);
      pending = at;
      switch (opcode) {
        case OPCODE.i64ExtendU:
          next = narrow(body, at, code);
          break;
        case OPCODE.if:
        case OPCODE.block:
        case OPCODE.loop:
          this.depth++;
          continue;
        case OPCODE.end:
          this.depth--;
          continue;
        case OPCODE.call:
        case OPCODE.callIndirect:
          code.copy(STORE_SP);
          continue;
        case OPCODE.br:
        case OPCODE.brIf:
          if (operandOf(body, at) < this.depth - outerDepth) continue;
          // The only calls inside an `if` are those of morestack and sigpanic, which always unwind. V8 then moves them
          // out of the way.
          code.op(this.depth > outerDepth ? OPCODE.br : opcode, this.depth - UNWIND_LABEL);
          break;
        case OPCODE.return:
          code.copy(STORE_SP);
          if (returnLabel === undefined) continue;
          code.op(OPCODE.brIf, this.depth - UNWIND_LABEL);
          code.op(OPCODE.br, this.depth - returnLabel);
          break;
        case OPCODE.localGet:
        case OPCODE.localSet:
        case OPCODE.localTee:
          if (hasBytes(body, at, SET_SP)) {
            code.op(OPCODE.localSet, SP.local);
            next = at + SET_SP.length;
          } else if (returnLabel === undefined || operandOf(body, at) < SHARED_LOCALS) continue;
          else code.op(opcode, operandOf(body, at) - SHARED_LOCALS + this.#spare);
          break;
        case OPCODE.i32Const:
          if (hasBytes(body, next, JUMP)) {
            flow.jump(jumpTarget(body, at, blockOf));
            next = skipInstruction(body, next + 2) as number;
          } else if (returnLabel !== undefined && hasBytes(body, at, RETURN_NORMALLY)) {
            code.op(OPCODE.br, this.depth - returnLabel);
            next = at + RETURN_NORMALLY.length;
          } else {
            const after = this.depth > outerDepth ? undefined : this.#inlineCall(body, at);
            if (after === undefined) continue;
            next = after;
          }
          break;
        default:
          continue;
      }
      pending = next;
    }
    code.copy(body, pending, end);
  }

  /**
   * Inlines a call at `at`, if there is one, and returns the offset after it. The callee's frame is on Go's stack as
   * usual, so if it unwinds, the original function resumes it.
   */
  #inlineCall(body: Uint8Array, at: number): number | undefined {
    if (body[at + 1] !== 0 || body[at + 2] !== OPCODE.call || this.#inliningDepth === MAX_INLINING_DEPTH)
      return undefined;
    const callee = this.#inlinable(operandOf(body, at + 2));
    if (callee === undefined) return undefined;
    const reload = skipInstruction(body, at + 2) as number;
    const after = reload + LOAD_SP.length;
    // In both cases the caller unwinds if the callee does.
    const isPassedOn = body[after] === OPCODE.brIf || body[after] === OPCODE.return;
    if (!isPassedOn || !hasBytes(body, reload, LOAD_SP)) return undefined;
    this.#spareCount = Math.max(this.#spareCount, callee.registers);
    this.code.op(OPCODE.block, TYPE.void);
    this.#inliningDepth++;
    this.#writeGraph(callee, [], ++this.depth);
    this.#inliningDepth--;
    this.depth--;
    this.code.byte(OPCODE.end);
    this.code.op(OPCODE.i32Const, 0);
    return after;
  }
}

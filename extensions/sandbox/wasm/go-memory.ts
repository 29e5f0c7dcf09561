/**
 * What it takes to reuse the memory of a Go program. Memory cannot shrink, so the size that the program sees is a
 * global, which can be reset. The memory itself grows in large steps: V8 counts all of it as newly allocated at each
 * step, and collects garbage.
 */
import { firstInstruction, OPCODE, skipInstruction, TYPE } from './optimize/instructions.ts';

/** Go's runtime has the two instructions in one small function each. */
const MAX_BODY_BYTES = 64;
/** 256 pages (16 MiB), less one and negated, as signed LEB128. */
const STEP = { less1: [0xff, 0x01], negated: [0x80, 0x7e] };
/** The function's parameter, which it does not use. */
const SCRATCH = 0;

/** Returns the body with `memory.size` and `memory.grow` working on the global with index `pages`. */
export function withVirtualSize(body: Uint8Array, pages: number): Uint8Array {
  if (body.length > MAX_BODY_BYTES) return body;
  let at: number | undefined = firstInstruction(body);
  for (; at !== undefined && at < body.length; at = skipInstruction(body, at)) {
    if (body[at] !== OPCODE.memorySize && body[at] !== OPCODE.memoryGrow) continue;
    const code = body[at] === OPCODE.memorySize ? [OPCODE.globalGet, pages] : grow(pages);
    return Uint8Array.from([...body.subarray(0, at), ...code, ...body.subarray(at + 2)]);
  }
  return body;
}

/** Takes a number of pages from the stack, and leaves the previous size or -1. */
function grow(pages: number): number[] {
  const [wanted, size] = [
    [OPCODE.localGet, SCRATCH],
    [OPCODE.memorySize, 0],
  ] as const;
  const isTooSmall = [...wanted, ...size, OPCODE.i32GtU];
  const roundUp = [OPCODE.i32Const, ...STEP.less1, OPCODE.i32Add, OPCODE.i32Const, ...STEP.negated, OPCODE.i32And];
  return [
    [OPCODE.globalGet, pages, OPCODE.i32Add, OPCODE.localSet, SCRATCH],
    [...isTooSmall, OPCODE.if, TYPE.void],
    [...wanted, ...roundUp, ...size, OPCODE.i32Sub, OPCODE.memoryGrow, 0, OPCODE.drop, OPCODE.end],
    [...isTooSmall, OPCODE.if, TYPE.i32, OPCODE.i32Const, 0x7f],
    [OPCODE.else, OPCODE.globalGet, pages, ...wanted, OPCODE.globalSet, pages, OPCODE.end],
  ].flat();
}

/**
 * The start of Go's table of functions: its magic number, the size of an instruction, and that of a pointer
 * (runtime/symtab.go).
 */
const PC_HEADER = Buffer.from([0xf1, 0xff, 0xff, 0xff, 0, 0, 1, 8]);
const WORD = 8;
/** In `runtime.moduledata`, the index of the word `noptrdata`. The bounds of four writable sections start there. */
const FIRST_BOUND = 24;
const BOUNDS = 8;

/**
 * Returns where a Go program's variables start, or 0 if its layout is unknown. Below are constants, types and tables,
 * which are most of a large program's memory. An operating system maps them read-only, so no program that works writes
 * there.
 */
export function writableFrom(memory: Buffer): number {
  const pointer = Buffer.alloc(WORD);
  for (let header = memory.indexOf(PC_HEADER); header >= 0; header = memory.indexOf(PC_HEADER, header + 1)) {
    // `runtime.moduledata` is a variable that starts with the table's address.
    pointer.writeUInt32LE(header);
    for (let at = memory.indexOf(pointer, header); at >= 0; at = memory.indexOf(pointer, at + 1)) {
      if (at + (FIRST_BOUND + BOUNDS) * WORD > memory.length) break;
      const word = (index: number): number => Number(memory.readBigUInt64LE(at + index * WORD));
      const bounds = Array.from({ length: BOUNDS }, (_, index) => word(FIRST_BOUND + index));
      // Its second word is the address of the functions' names, which follow the header.
      const addresses = [header, word(1), ...bounds, memory.length];
      if (addresses.every((address, index) => address >= (addresses[index - 1] ?? 0))) return Math.min(at, ...bounds);
    }
  }
  return 0;
}

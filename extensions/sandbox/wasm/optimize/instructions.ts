/** Decodes WebAssembly instructions: those of version 1.0 and the extensions that Go's compiler emits. */
import { readLeb128 } from '../binary.ts';

export const OPCODE = {
  unreachable: 0x00,
  block: 0x02,
  loop: 0x03,
  if: 0x04,
  else: 0x05,
  end: 0x0b,
  br: 0x0c,
  brIf: 0x0d,
  brTable: 0x0e,
  return: 0x0f,
  call: 0x10,
  callIndirect: 0x11,
  drop: 0x1a,
  localGet: 0x20,
  localSet: 0x21,
  localTee: 0x22,
  globalGet: 0x23,
  globalSet: 0x24,
  memorySize: 0x3f,
  memoryGrow: 0x40,
  i32Const: 0x41,
  i64Const: 0x42,
  i32Eqz: 0x45,
  i32LtU: 0x49,
  i32GtU: 0x4b,
  i64Eqz: 0x50,
  i32Add: 0x6a,
  i32Sub: 0x6b,
  i32And: 0x71,
  i64Add: 0x7c,
  i32Wrap: 0xa7,
  i64ExtendU: 0xad,
} as const;

export const TYPE = { void: 0x40, i64: 0x7e, i32: 0x7f } as const;

const F32_CONST = 0x43;
const F64_CONST = 0x44;
/** Prefix of the saturating conversions (0 to 7), `memory.copy` (10) and `memory.fill` (11). */
const PREFIX = 0xfc;

/** Inclusive ranges of opcodes whose operands are all LEB128 numbers. A block type counts as one. */
const OPERAND_RANGES: readonly (readonly [first: number, last: number, operands: number])[] = [
  [0x00, 0x01, 0], // unreachable, nop
  [0x02, 0x04, 1], // block, loop, if
  [0x05, 0x05, 0], // else
  [0x0b, 0x0b, 0], // end
  [0x0c, 0x0d, 1], // br, br_if
  [0x0f, 0x0f, 0], // return
  [0x10, 0x10, 1], // call
  [0x11, 0x11, 2], // call_indirect
  [0x1a, 0x1b, 0], // drop, select
  [0x20, 0x24, 1], // locals, globals
  [0x28, 0x3e, 2], // loads, stores
  [0x3f, 0x42, 1], // memory.size, memory.grow, integer constants
  [0x45, 0xc4, 0], // arithmetic, conversions
];

/** Number of operands by opcode; -1 outside the ranges. */
const OPERANDS = new Int8Array(256).fill(-1);
for (const [first, last, operands] of OPERAND_RANGES) OPERANDS.fill(operands, first, last + 1);

/**
 * Returns the offset after the instruction at `at`, or undefined for an unknown opcode. After the 0xfc prefix, 0 to 7
 * are saturating conversions, 10 is `memory.copy` and 11 is `memory.fill`.
 */
export function skipInstruction(code: Uint8Array, at: number): number | undefined {
  const opcode = code[at] as number;
  const operands = OPERANDS[opcode] as number;
  if (operands >= 0) return skipLeb128s(code, at + 1, operands);
  if (opcode === F32_CONST) return at + 5;
  if (opcode === F64_CONST) return at + 9;
  if (opcode === OPCODE.brTable) {
    const [count, labels] = readLeb128(code, at + 1);
    return skipLeb128s(code, labels, count + 1);
  }
  if (opcode !== PREFIX) return undefined;
  const [operation, next] = readLeb128(code, at + 1);
  if (operation <= 7) return next;
  if (operation === 10) return skipLeb128s(code, next, 2);
  return operation === 11 ? skipLeb128s(code, next, 1) : undefined;
}

/** Returns the offset of a function body's first instruction, after the declarations of its locals. */
export function firstInstruction(body: Uint8Array): number {
  const [groups, at] = readLeb128(body, 0);
  // Each group is a count and a type of one byte.
  return skipLeb128s(body, at, 2 * groups);
}

/** Returns the declarations of a function body's locals. */
export function localsOf(body: Uint8Array): (readonly [count: number, type: number])[] {
  let [groups, at] = readLeb128(body, 0);
  const locals: [number, number][] = [];
  for (; groups > 0; groups--) {
    const [count, typeAt] = readLeb128(body, at);
    locals.push([count, body[typeAt] as number]);
    at = typeAt + 1;
  }
  return locals;
}

/** Whether the code has these bytes at `at`. */
export function hasBytes(code: Uint8Array, at: number, bytes: readonly number[]): boolean {
  for (let index = 0; index < bytes.length; index++) if (code[at + index] !== bytes[index]) return false;
  return true;
}

/** Returns the first operand of the instruction at `at`, which must be an unsigned number below 2^31. */
export function operandOf(code: Uint8Array, at: number): number {
  let value = 0;
  for (let offset = at + 1, shift = 0; ; offset++, shift += 7) {
    const byte = code[offset] ?? 0;
    value |= (byte & 127) << shift;
    if (byte < 128) return value;
  }
}

function skipLeb128s(code: Uint8Array, from: number, count: number): number {
  let at = from;
  for (let left = count; left > 0 && at < code.length; at++) if ((code[at] as number) < 128) left--;
  return at;
}

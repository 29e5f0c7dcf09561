/**
 * Makes a Go program suspendable. On a goroutine switch each function returns 1 up the call chain, leaving all state in
 * Go's own stacks in memory and nothing on the WebAssembly stack. Only the wrapper of `poll_oneoff`, where Go blocks,
 * always returns 0. It is patched to return Go's PAUSE global, which the host sets when the program must block. Go's
 * main loop then exits, and the host calls it again when the program is runnable.
 */
import {
  encodeConstant,
  encodeLeb128,
  exportedFunction,
  functionBodies,
  importedFunctions,
  readLeb128,
  readText,
  SECTION,
  type Section,
  sectionsOf,
  withContents,
} from './binary.ts';
import { withVirtualSize } from './go-memory.ts';
import { firstInstruction, OPCODE, operandOf, skipInstruction, TYPE } from './optimize/instructions.ts';
import { optimizeCode } from './optimize/optimize.ts';

/** Export names for Go's registers, which its linker emits as the globals 0 to 7. */
const REGISTERS = ['sp', 'ctxt', 'g', 'ret0', 'ret1', 'ret2', 'ret3', 'pause'].map((name) => `go_${name}`);
/** Setting this register ends Go's main loop. */
const PAUSE = REGISTERS.indexOf('go_pause');
/** Size limit for recognizing a function as a system call wrapper. */
const MAX_WRAPPER_BYTES = 400;
/** The export name of the added global that holds the memory size as the program sees it (go-memory.ts). */
export const PAGES = 'go_pages';
/** The export names of all globals of a prepared module. */
export const GLOBALS = [...REGISTERS, PAGES];
/**
 * Extra initial memory (8 MiB). The program grows into it, and until then it costs nothing, not even when the instance
 * is reset.
 */
const EXTRA_PAGES = 128;
const MUTABLE = 1;
const EXPORT_KIND = { function: 0, global: 3 };

export function isGo(bytes: Uint8Array): boolean {
  return sectionsOf(bytes).some(({ id, start }) => id === SECTION.custom && readText(bytes, start)[0] === 'go:buildid');
}

/** Exports Go's main loop as `go_loop`, and its globals. Returns undefined for an unsupported version of Go. */
export function prepareGo(bytes: Uint8Array): Uint8Array | undefined {
  const sections = sectionsOf(bytes);
  const [imports, memory, globals, exported, code] = (['imports', 'memory', 'globals', 'exports', 'code'] as const).map(
    (name) => sections.find(({ id }) => id === SECTION[name]),
  );
  if (!imports || !memory || !globals || !exported || !code) return undefined;
  const functions = importedFunctions(bytes, imports);
  const start = exportedFunction(bytes, exported, '_start');
  if (functions === undefined || start === undefined) return undefined;
  if (readLeb128(bytes, globals.start)[0] !== REGISTERS.length) return undefined;
  const originals = functionBodies(bytes, code);
  const bodies = withPause(originals, functions)?.map((body) => withVirtualSize(body, GLOBALS.indexOf(PAGES)));
  const loop = lastCall(originals[start - functions.length]);
  if (bodies === undefined || loop === undefined) return undefined;
  // The section holds one memory: a count, flags, and the size in pages.
  const [ownPages, afterPages] = readLeb128(bytes, memory.start + 2);
  const pages = ownPages + EXTRA_PAGES;
  const limits = [...bytes.subarray(memory.start, memory.start + 2), ...encodeLeb128(pages)];
  const size = [TYPE.i32, MUTABLE, OPCODE.i32Const, ...encodeConstant(ownPages), OPCODE.end];
  const exportedGlobals = GLOBALS.map((name, index) => encodeExport(name, EXPORT_KIND.global, index));
  const contents = new Map<number, Uint8Array>([
    [SECTION.memory, Uint8Array.from([...limits, ...bytes.subarray(afterPages, memory.end)])],
    [SECTION.globals, withEntries(bytes, globals, [size])],
    [
      SECTION.exports,
      withEntries(bytes, exported, [encodeExport('go_loop', EXPORT_KIND.function, loop), ...exportedGlobals]),
    ],
    [SECTION.code, optimizeCode(bodies, functions.length)],
  ]);
  return withContents(bytes, contents);
}

/** Returns the bodies with the wrapper of `poll_oneoff` patched, or undefined unless there is exactly one. */
export function withPause(bodies: readonly Buffer[], imported: readonly string[]): readonly Uint8Array[] | undefined {
  const returnsZero = Buffer.from([OPCODE.i32Const, 0, OPCODE.return]);
  const [wrapper, ...others] = bodies.filter(
    (body) =>
      body.length <= MAX_WRAPPER_BYTES &&
      body.includes(returnsZero) &&
      calleesOf(body).some((index) => imported[index] === 'poll_oneoff'),
  );
  if (wrapper === undefined || others.length > 0) return undefined;
  const patched = Uint8Array.from(wrapper);
  patched.set([OPCODE.globalGet, PAUSE], wrapper.lastIndexOf(returnsZero));
  return bodies.map((body) => (body === wrapper ? patched : body));
}

/** Decodes the instructions, because an operand and the byte after it can look like a call. */
function calleesOf(body: Uint8Array): number[] {
  const callees: number[] = [];
  let at: number | undefined = firstInstruction(body);
  for (; at !== undefined && at < body.length; at = skipInstruction(body, at))
    if (body[at] === OPCODE.call) callees.push(operandOf(body, at));
  return callees;
}

/** Returns the index of the last function that `_start` calls; its body ends with `call N`, `return`, `end`. */
function lastCall(body: Buffer | undefined): number | undefined {
  if (body === undefined) return undefined;
  for (let at = body.length - 4; at > 0; at--) {
    if (body[at] !== OPCODE.call) continue;
    const [index, next] = readLeb128(body, at + 1);
    if (body[next] === OPCODE.return) return index;
  }
  return undefined;
}

function encodeExport(name: string, kind: number, index: number): number[] {
  return [name.length, ...Buffer.from(name), kind, ...encodeLeb128(index)];
}

/** Returns the content of a section with entries appended. */
function withEntries(bytes: Uint8Array, { start, end }: Section, added: readonly (readonly number[])[]): Uint8Array {
  const [count, rest] = readLeb128(bytes, start);
  return Uint8Array.from([...encodeLeb128(count + added.length), ...bytes.subarray(rest, end), ...added.flat()]);
}

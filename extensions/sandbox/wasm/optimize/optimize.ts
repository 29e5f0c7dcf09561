/**
 * Rewrites the functions of a Go program so that V8 runs them faster. They do the same to memory, so a program cannot
 * tell.
 */
import { createHash } from 'node:crypto';
import { cachedBuild } from '../../build-cache.ts';
import { CodeBuffer } from './code-buffer.ts';
import { FunctionWriter, type Inlinable, type OrderedFunction } from './function-writer.ts';
import { parseGoFunction } from './go-function.ts';
import { localsOf, OPCODE, TYPE } from './instructions.ts';
import { orderBlocks } from './loops.ts';

/** Part of the cache's key. Increase it with any change to the code that this directory produces. */
const REVISION = 1;
/** A smaller program takes a fraction of a second, and is not worth a place in the cache. */
const MIN_CACHED_BYTES = 4 * 2 ** 20;
/** Enough for atomic operations, which Go does not inline for WebAssembly. */
const MAX_INLINED_BYTES = 200;

/** Returns the content of a code section. The first body is that of the function with index `imported`. */
export function optimizeCode(bodies: readonly Uint8Array[], imported: number): Uint8Array {
  const size = bodies.reduce((sum, { length }) => sum + length, 0);
  const optimize = (): Uint8Array => {
    const inlinable = bodies.map(asInlinable);
    const writer = new FunctionWriter((index) => inlinable[index - imported]);
    const section = new CodeBuffer(size + (size >> 2));
    section.unsigned(bodies.length);
    for (const body of bodies) {
      const parsed = parse(body);
      const optimized = parsed === undefined ? body : writer.write(parsed);
      section.unsigned(optimized.length);
      section.copy(optimized);
    }
    return section.content;
  };
  if (size < MIN_CACHED_BYTES) return optimize();
  const hash = createHash('sha256').update(`optimized code ${REVISION} ${imported} ${bodies.length}`);
  for (const body of bodies) hash.update(body);
  return cachedBuild(hash.digest('hex'), optimize);
}

function parse(body: Uint8Array): OrderedFunction | undefined {
  const parsed = parseGoFunction(body);
  const order = parsed && orderBlocks(parsed.blocks, parsed.entries);
  return parsed && order && { body, blocks: parsed.blocks, blockOf: parsed.blockOf, entries: parsed.entries, order };
}

/** A function is worth inlining if it is small, can return, and is never resumed after a call. */
function asInlinable(body: Uint8Array): Inlinable | undefined {
  const parsed = body.length <= MAX_INLINED_BYTES ? parse(body) : undefined;
  if (parsed === undefined || parsed.entries.length > 1) return undefined;
  if (!parsed.blocks.some(({ end }) => body[end - 1] === OPCODE.return)) return undefined;
  const [stackPointer, [registers, type] = [0, TYPE.i64], ...others] = localsOf(body);
  return stackPointer?.[0] === 1 && type === TYPE.i64 && others.length === 0 ? { ...parsed, registers } : undefined;
}

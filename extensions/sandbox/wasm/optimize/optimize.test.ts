import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { assemble, I32, I64, name, sized } from '../assemble.testkit.ts';
import { encodeConstant, encodeLeb128, SECTION, withContents } from '../binary.ts';
import { instantiate, Module } from '../web-assembly.ts';
import { optimizeCode } from './optimize.ts';

/**
 * A basic block. It reports itself to the host, jumps to `target` if the host returns 1, and otherwise ends as `ending`
 * says.
 */
interface Block {
  readonly target: number;
  readonly ending: 'fall' | 'return' | { readonly jump: number } | { readonly call: number };
  /** Instructions before all that, which leave the stack as it is. */
  readonly filler: readonly number[];
}

const constant = (value: number): number[] => [0x41, ...encodeConstant(value)];
const LOAD_SP = [0x23, 0, 0x21, 1];
const addToSp = (value: number): number[] => [0x20, 1, ...constant(value), 0x6a, 0x22, 1, 0x24, 0];
/** The index of the host's function. It takes a block's number and the stack pointer. */
const VISIT = 0;

/** Lays the blocks out as Go's assembler does, with two values of the selector for each. */
function bodyOf(blocks: readonly Block[], id = 0): Uint8Array {
  const labels = blocks.flatMap((_, index) => [...encodeLeb128(index), ...encodeLeb128(index)]);
  const dispatcher = [0x02, 0x40, 0x03, 0x40, ...blocks.flatMap(() => [0x02, 0x40])];
  const table = [0x20, 0, 0x0e, ...encodeLeb128(2 * blocks.length - 1), ...labels];
  const code = blocks.flatMap(({ target, ending, filler }, index) => {
    const loop = blocks.length - 1 - index;
    const jump = (to: number, depth: number) => [...constant(2 * to), 0x21, 0, 0x0c, ...encodeLeb128(loop + depth)];
    // The block's number passes through a local, which an inlined function must not share with anything.
    const number = [0x42, ...encodeConstant(1000 * id + index), 0x21, 2, 0x20, 2, 0xa7];
    const visit = [...addToSp(index + 1), ...number, 0x20, 1, 0x10, VISIT, ...LOAD_SP];
    let end: number[] = [];
    if (ending === 'return') end = [...addToSp(3), 0x41, 0, 0x0f];
    else if (ending === 'fall') end = [];
    else if ('jump' in ending) end = jump(ending.jump, 0);
    else end = [...addToSp(5), 0x41, 0, 0x10, ending.call, ...LOAD_SP, 0x0d, ...encodeLeb128(loop + 1)];
    return [0x0b, ...filler, ...visit, 0x04, 0x40, ...jump(target, 1), 0x0b, ...end];
  });
  const locals = [2, 1, I32, 1, I64];
  return Uint8Array.from([...locals, ...LOAD_SP, ...dispatcher, ...table, ...code, 0x0b, 0x00, 0x0b, 0x41, 1, 0x0b]);
}

/** Unwinds the stack if the host returns 1. */
const YIELD = Uint8Array.from([1, 1, I32, ...LOAD_SP, 0x41, 0x7f, 0x20, 1, 0x10, VISIT, ...LOAD_SP, 0x0f, 0x00, 0x0b]);

function moduleOf(bodies: readonly Uint8Array[]): Uint8Array {
  return assemble({
    1: [
      [0x60, 2, I32, I32, 1, I32],
      [0x60, 1, I32, 1, I32],
    ],
    2: [[...name('env'), ...name('visit'), 0, 0]],
    3: bodies.map(() => [1]),
    5: [[0, 1]],
    6: [[I32, 1, 0x41, 0, 0x0b]],
    7: [
      [...name('run'), 0, 1],
      [...name('sp'), 3, 0],
    ],
    10: bodies.map(sized),
  });
}

const optimized = (bodies: readonly Uint8Array[]): Uint8Array =>
  withContents(moduleOf(bodies), new Map([[SECTION.code, optimizeCode(bodies, 1)]]));

/** Returns all that the host sees of a call of the first function. `decisions[i]` is its answer to the i-th visit. */
function trace(bytes: Uint8Array, selector: number, decisions: readonly boolean[]): unknown[] {
  const seen: unknown[] = [];
  const visit = (block: number, localSp: number): number => {
    if (seen.length > 200) throw new Error('endless');
    return Number(decisions[seen.push([block, localSp, sp.value]) - 1] ?? false);
  };
  const exports = instantiate(new Module(bytes), () => visit);
  const sp = exports.sp as { value: number };
  try {
    const result = (exports.run as (selector: number) => number)(selector);
    return [...seen, result, sp.value];
  } catch (error) {
    return [...seen, String(error)];
  }
}

const FILLERS = [
  [],
  // Operands that look like `end`, `block` and a jump.
  [0x41, 0x0b, 0x28, 2, 0x02, 0x1a],
  [0x43, 0x0b, 0x0b, 0x02, 0x40, 0x1a],
  [0x44, 0x41, 0x01, 0x21, 0x00, 0x0c, 0x01, 0x0b, 0x0b, 0xfc, 2, 0x1a],
  // memory.fill and memory.copy.
  [0x41, 0, 0x41, 0, 0x41, 0, 0xfc, 11, 0, 0x41, 0, 0x41, 0, 0x41, 0, 0xfc, 10, 0, 0],
  // A nested block with a branch.
  [0x02, 0x40, 0x41, 1, 0x0d, 0, 0x00, 0x0b],
  // The stack pointer makes detours through 64 bits: plain, with small, negative and large addends, and for a test.
  ...[
    [0xa7],
    [0x42, 9, 0x7c, 0xa7],
    [0x42, 0x7f, 0x7c, 0xa7],
    [0x42, 0x81, 0x80, 0x80, 0x80, 0x10, 0x7c, 0xa7],
    [0x50, 0x20, 1, 0x6a],
  ].map((detour) => [0x20, 1, 0xad, ...detour, 0x22, 1, 0x24, 0]),
];

/** Blocks with arbitrary jumps, and so with loops that overlap or have several entries. */
const blocksOf = (maxLength: number, callees: readonly number[]): fc.Arbitrary<Block[]> =>
  fc.integer({ min: 1, max: maxLength }).chain((length) => {
    const target = fc.nat(length - 1);
    const calls = callees.map((call) => ({ call }));
    const ending = fc.oneof(fc.constantFrom<Block['ending']>('fall', 'return', ...calls), fc.record({ jump: target }));
    const block = fc.record({ target, ending, filler: fc.constantFrom(...FILLERS) });
    return fc.array(block, { minLength: length, maxLength: length });
  });

it('preserves what a function does, from its start and from after each call', async () => {
  // Above 127 blocks, labels take two bytes.
  const callers = fc.oneof(blocksOf(12, [2, 3, 4]), blocksOf(150, [2, 3, 4]));
  const decisions = fc.array(fc.boolean(), { minLength: 60 });
  await fc.assert(
    fc.property(callers, blocksOf(3, []), blocksOf(6, [2, 4]), decisions, (caller, leaf, middle, decided) => {
      const bodies = [bodyOf(caller), bodyOf(leaf, 1), bodyOf(middle, 2), YIELD];
      const [before, after] = [moduleOf(bodies), optimized(bodies)];
      const resumed = caller.flatMap(({ ending }, index) =>
        typeof ending === 'object' && 'call' in ending && index + 1 < caller.length
          ? [2 * index + 2 + (index % 2)]
          : [],
      );
      for (const selector of [0, 1, ...resumed.slice(0, 4), ...resumed.slice(-2)])
        expect(trace(after, selector, decided)).toEqual(trace(before, selector, decided));
    }),
    { seed: 1, numRuns: 100 },
  );
});

const plain = (ending: Block['ending'], target = 0): Block => ({ target, ending, filler: [] });
const has = (bytes: Uint8Array, code: readonly number[]): boolean => Buffer.from(bytes).includes(Buffer.from(code));

it('removes the dispatcher and the call of a small function', () => {
  const bodies = [bodyOf([plain({ call: 2 }), plain('return')]), bodyOf([plain('return')], 1)];
  for (const code of [
    [0x20, 0, 0x0e],
    [0x10, 2, ...LOAD_SP],
  ])
    expect([has(moduleOf(bodies), code), has(optimized(bodies), code)]).toEqual([true, false]);
});

it('leaves a function as it is if it has an unknown instruction or branch', () => {
  const refNull = [0xd0, 0x70, 0x1a];
  const intoDispatcher = [0x41, 0, 0x0d, 0];
  for (const filler of [refNull, intoDispatcher]) {
    const bodies = [bodyOf([{ ...plain('fall'), filler }, plain('return')])];
    expect(Buffer.from(optimized(bodies))).toEqual(Buffer.from(moduleOf(bodies)));
  }
});

import { expect, it } from 'vitest';
import { assemble, I32, name, sized } from './assemble.testkit.ts';
import { withVirtualSize, writableFrom } from './go-memory.ts';
import { instantiate, Module } from './web-assembly.ts';

it('shows a program the size that it asked for, while the memory grows in large steps', () => {
  const bodies = [
    [0, 0x3f, 0, 0x0b],
    [0, 0x20, 0, 0x40, 0, 0x0b],
  ].map((body) => sized(withVirtualSize(Uint8Array.from(body), 0)));
  const bytes = assemble({
    1: [[0x60, 1, I32, 1, I32]],
    3: [[0], [0]],
    5: [[0, 2]],
    6: [[I32, 1, 0x41, 2, 0x0b]],
    7: [
      [...name('memory'), 2, 0],
      [...name('size'), 0, 0],
      [...name('grow'), 0, 1],
    ],
    10: bodies,
  });
  const exports = instantiate(new Module(bytes), () => () => 0);
  const { size, grow } = exports as unknown as { size(): number; grow(pages: number): number };
  const after = (pages: number) => [grow(pages), size(), exports.memory.buffer.byteLength / 65_536];
  expect([0, 3, 251, 1, 70_000].map(after)).toEqual([
    [2, 2, 2],
    [2, 5, 256],
    [5, 256, 256],
    [256, 257, 512],
    [-1, 257, 512],
  ]);
});

it("finds where a Go program's variables start, and assumes nothing of an unknown layout", () => {
  const memoryWith = (bounds: readonly number[]): Buffer => {
    const memory = Buffer.alloc(8192);
    for (const header of [500, 1000]) memory.set([0xf1, 0xff, 0xff, 0xff, 0, 0, 1, 8], header);
    const moduledata = [1000, 1072, ...Array.from({ length: 22 }, () => 0), ...bounds];
    for (const [index, word] of moduledata.entries()) memory.writeUInt32LE(word, 4000 + 8 * index);
    return memory;
  };
  const later = [5000, 5000, 6000, 6000, 7000, 7000, 8000];
  expect(writableFrom(memoryWith([3000, ...later]))).toBe(3000);
  expect(writableFrom(memoryWith([4500, ...later]))).toBe(4000);
  expect(writableFrom(memoryWith([...later, 3000]))).toBe(0);
  expect(writableFrom(Buffer.alloc(8192))).toBe(0);
});

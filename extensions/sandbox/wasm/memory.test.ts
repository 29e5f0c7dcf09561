import { expect, it } from 'vitest';
import { GuestMemory } from './memory.ts';
import { instantiate, Module } from './web-assembly.ts';

/** A module that exports only a one-page memory, as `m`. */
const MODULE = [0, 0x61, 0x73, 0x6d, 1, 0, 0, 0, 5, 3, 1, 0, 1, 7, 5, 1, 1, 0x6d, 2, 0];
const PAGE_BYTES = 65_536;

it('stays valid after the memory grows', () => {
  const exports = instantiate(new Module(Uint8Array.from(MODULE)), () => () => undefined);
  const wasmMemory = exports.m as { readonly buffer: ArrayBuffer; grow(pages: number): number };
  const memory = new GuestMemory(() => wasmMemory.buffer);
  memory.setU32(8, 7);
  wasmMemory.grow(1);
  expect(memory.view.getUint32(8, true)).toBe(7);
  memory.setU32(PAGE_BYTES, 9);
  expect([...memory.bytes(PAGE_BYTES, 2)]).toEqual([9, 0]);
  wasmMemory.grow(1);
  memory.clear(8, 4);
  expect(memory.view.getUint32(8, true)).toBe(0);
});

it('writes 64-bit integers, such as a wall-clock time in ns', () => {
  const memory = new GuestMemory(() => buffer);
  const buffer = new ArrayBuffer(16);
  for (const value of [0, 1, 2 ** 31, 2 ** 32 - 1, 2 ** 32, 2 ** 53 - 1, 2 ** 60 + 2 ** 40]) {
    memory.setU64(8, value);
    expect(memory.view.getBigUint64(8, true)).toBe(BigInt(value));
  }
});

import { expect, it } from 'vitest';
import { assemble, I32, I64, name, sized } from './assemble.testkit.ts';
import { InstancePool, type Lease } from './instance-pool.ts';
import { Module } from './web-assembly.ts';

interface Exports {
  readonly memory: { readonly buffer: ArrayBuffer; grow(pages: number): void };
  readonly small: { value: number };
  readonly large: { value: bigint };
  readonly pages: { value: number };
  /** Returns the result of the import `host`. */
  callHost(): number;
}

/**
 * A module with two pages of memory that start with `data`, two mutable globals initialized to 5 and 6, and one with
 * its size.
 */
const module = new Module(
  assemble({
    1: [[0x60, 0, 1, I32]],
    2: [[...name('env'), ...name('host'), 0, 0]],
    3: [[0]],
    5: [[0, 2]],
    6: [
      [I32, 1, 0x41, 5, 0x0b],
      [I64, 1, 0x42, 6, 0x0b],
      [I32, 1, 0x41, 2, 0x0b],
    ],
    7: [
      [...name('memory'), 2, 0],
      [...name('small'), 3, 0],
      [...name('large'), 3, 1],
      [...name('pages'), 3, 2],
      [...name('callHost'), 0, 1],
    ],
    10: [sized([0, 0x10, 0, 0x0b])],
    11: [[0, 0x41, 0, 0x0b, ...name('data')]],
  }),
);

const createPool = (): InstancePool =>
  new InstancePool(module, { globals: ['small', 'large', 'pages'], pages: 'pages', writableFrom: () => 0 });
const acquire = (pool: InstancePool, owner = 0): Lease => pool.acquire(() => () => owner);
const exportsOf = (lease: Lease): Exports => lease.exports as unknown as Exports;

function stateOf(lease: Lease) {
  const { memory, small, large } = exportsOf(lease);
  return { memory: Buffer.from(memory.buffer).toString('base64'), small: small.value, large: large.value };
}

it('resets the memory and globals of a reused instance', () => {
  const pool = createPool();
  const first = acquire(pool);
  const initial = stateOf(first);
  const { memory, small, large } = exportsOf(first);
  const bytes = new Uint8Array(memory.buffer);
  for (const at of [0, 65_535, 65_536, bytes.length - 1]) bytes[at] = 0xff;
  small.value = -1;
  large.value = -1n;
  first.release();
  const second = acquire(pool);
  expect(second.exports).toBe(first.exports);
  expect(stateOf(second)).toEqual(initial);
});

it('resets the size and the added pages of an instance that has grown', () => {
  const pool = createPool();
  const first = acquire(pool);
  const { memory, pages } = exportsOf(first);
  const initial = Buffer.concat([Buffer.from(memory.buffer), Buffer.alloc(65_536)]);
  memory.grow(1);
  pages.value = 3;
  new Uint8Array(memory.buffer).fill(0xff);
  first.release();
  expect(acquire(pool).exports).toBe(first.exports);
  expect(pages.value).toBe(2);
  expect(initial.equals(Buffer.from(memory.buffer))).toBe(true);
});

it('does not keep a very large instance', () => {
  const pool = createPool();
  const first = acquire(pool);
  exportsOf(first).memory.grow(4096);
  first.release();
  expect(acquire(pool).exports).not.toBe(first.exports);
});

it('routes imports to the current owner only', () => {
  const pool = createPool();
  const first = acquire(pool, 1);
  expect(exportsOf(first).callHost()).toBe(1);
  first.release();
  expect(() => exportsOf(first).callHost()).toThrow('released');
  const owners = [acquire(pool, 2), acquire(pool, 3)];
  expect(owners.map((lease) => exportsOf(lease).callHost())).toEqual([2, 3]);
});

it('ignores a second release, which would take the instance from its next owner', () => {
  const pool = createPool();
  const first = acquire(pool);
  first.release();
  const second = acquire(pool, 2);
  first.release();
  expect(acquire(pool, 3).exports).not.toBe(second.exports);
  expect(exportsOf(second).callHost()).toBe(2);
});

it('keeps a bounded number of idle instances', () => {
  const pool = createPool();
  const leases = Array.from({ length: 40 }, () => acquire(pool));
  for (const lease of leases) lease.release();
  const released = new Set(leases.map(({ exports }) => exports));
  expect(leases.filter(() => released.has(acquire(pool).exports))).toHaveLength(16);
});

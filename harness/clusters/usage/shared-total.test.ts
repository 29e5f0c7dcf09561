import { expect, it, vi } from 'vitest';
import type { Holder } from './holder.ts';
import { MEMORY } from './memory.ts';
import { SharedTotal } from './shared-total.ts';

const holder = (pid: number, bytes: number, isFork = false): Holder => ({
  pid,
  id: `${pid}`,
  parent: 1,
  isFork,
  pageFaults: 0,
  openFiles: 3,
  residentBytes: bytes,
  anonymousBytes: bytes,
  shmemBytes: 0,
});

/** Every scan finds 130 bytes, of which each process has 30 to itself. */
function totalWith(pauseMs: number) {
  const scan = vi.fn(async (all: readonly Holder[]) => ({
    total: 130,
    own: new Map(all.map((each) => [each, 30])),
    pauseMs,
  }));
  return { scan, total: new SharedTotal({ ...MEMORY, scan }) };
}

it('never scans a single process, and scans one with a wrapper only once', async () => {
  const { scan, total } = totalWith(0);
  expect(await total.read([holder(1, 8e9)])).toBe(8e9);
  expect(await total.read([holder(1, 30), holder(2, 100)])).toBe(130);
  expect(await total.read([holder(1, 30), holder(2, 500)])).toBe(530);
  expect(scan).toHaveBeenCalledOnce();
});

it('follows growth, new processes and exits while the next scan has to wait', async () => {
  const { scan, total } = totalWith(Number.POSITIVE_INFINITY);
  const [parent, fork] = [holder(1, 100), holder(2, 100, true)];
  expect(await total.read([parent, fork])).toBe(130);
  expect(await total.read([parent, holder(2, 150, true)])).toBe(180);
  expect(await total.read([parent, fork, holder(3, 100, true)])).toBe(130);
  expect(await total.read([parent, holder(4, 7)])).toBe(107);
  expect(scan).toHaveBeenCalledOnce();
});

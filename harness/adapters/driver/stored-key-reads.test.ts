import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { readBudgetMs } from '../../../domain/model/plans/stored-keys.ts';
import type { Data, Outcome } from '../../../impl/protocol.ts';
import { preloadKeys, writeOnce } from './preload.ts';
import { StoredKeyReads } from './stored-key-reads.ts';

afterEach(() => void vi.useRealTimers());

const COUNTS = { writeOnce: 12, preload: 30 };
let stored: Map<string, Data>;
let writers: number[];

function clientOf(member: number, refuses = (_key: string) => false) {
  const operate = async (f: string, argument: Data): Promise<Outcome> => {
    const { key, value } = argument as { key: string; value: string };
    if (f === 'read') return { type: 'ok', value: { value: stored.get(key) ?? null } };
    if (refuses(key)) return { type: 'fail', error: 'not the leader' };
    stored.set(key, value);
    writers.push(member);
    return { type: 'ok' };
  };
  return { operate };
}

beforeEach(() => {
  [stored, writers] = [new Map(), []];
});

it('writes through every member, and through the next where one refuses', async () => {
  expect(await writeOnce([clientOf(0), clientOf(1), clientOf(2, () => true)], 12, 'run-')).toBe(12);
  expect([0, 1, 2].map((member) => writers.filter((each) => each === member).length)).toEqual([8, 4, 0]);
});

it('counts only the keys before the first that no member accepts', async () => {
  expect(await writeOnce([clientOf(0, (key) => key === 'once7')], 12, '')).toBe(7);
});

async function filled(): Promise<StoredKeyReads> {
  await writeOnce([clientOf(0)], COUNTS.writeOnce, 'run-');
  await preloadKeys(clientOf(0), COUNTS.preload);
  return new StoredKeyReads(COUNTS, 'run-');
}
const readFrom = (table: ReadonlyMap<string, Data>) => async (key: string) => table.get(key) ?? null;

it('reports every key that is missing or altered, and reads none before the final reads', async () => {
  const reads = await filled();
  stored.delete('run-once3');
  stored.set('preload29', 'other');
  expect(reads.poll(1, false, readFrom(stored))).toBeUndefined();
  const results = await Promise.all([0, 1].map(() => reads.poll(2, true, readFrom(stored))));
  const expected = { differences: [], report: { ...COUNTS, wrong: { once3: null, preload29: 'other' }, unread: [] } };
  expect(results).toEqual([expected, expected]);
  expect(reads.poll(3, false, readFrom(stored))).toBeUndefined();
});

it('keeps members apart until an empty one has been refilled, with few reads', async () => {
  const reads = await filled();
  const restarted = new Map<string, Data>();
  const read = vi.fn(readFrom(restarted));
  const differ = async (round: number, isFull: boolean) => {
    await reads.poll(round, isFull, readFrom(stored));
    return (await reads.poll(round, isFull, read))?.differences.length;
  };
  expect([await differ(1, true), await differ(2, false), read.mock.calls.length]).toEqual([42, 10, 52]);
  for (const [key, value] of stored) restarted.set(key, value);
  expect([await differ(3, false), await differ(4, true)]).toEqual([0, 0]);
});

it('gives up on a member that does not respond', async () => {
  const reads = await filled();
  vi.useFakeTimers();
  const pending = reads.poll(1, true, () => new Promise(() => undefined));
  await vi.advanceTimersByTimeAsync(readBudgetMs(COUNTS) + 100);
  expect((await pending)?.report.unread).toHaveLength(42);
});

import { expect, it } from 'vitest';
import type { Data, Outcome } from '../../../impl/protocol.ts';
import { preloadKeys } from './preload.ts';

/** A store with room for `capacity` keys. Beyond that it rejects writes, or evicts the oldest key. */
function storeOf(capacity: number, whenFull: 'reject' | 'evict') {
  const stored = new Map<string, string>();
  const operate = async (f: string, argument: Data): Promise<Outcome> => {
    const { key, value } = argument as { key: string; value: string };
    if (f === 'read') return { type: 'ok', value: { value: stored.get(key) ?? null } };
    if (stored.size === capacity && whenFull === 'reject') return { type: 'fail', error: 'OOM' };
    if (stored.size === capacity) stored.delete([...stored.keys()][0] ?? '');
    stored.set(key, value);
    return { type: 'ok' };
  };
  return { stored, operate };
}

it('writes each key with a distinct value of 512 bytes', async () => {
  const store = storeOf(300, 'reject');
  expect(await preloadKeys(store, 300)).toEqual({ kind: 'preload', stored: 300 });
  const values = new Set(store.stored.values());
  expect([values.size, new Set([...values].map(({ length }) => length))]).toEqual([300, new Set([512])]);
});

it('reports how many keys fitted, and why no more did', async () => {
  expect(await preloadKeys(storeOf(200, 'reject'), 300)).toEqual({ kind: 'preload', stored: 200, refused: 'OOM' });
});

it('does not trust acknowledgements alone', async () => {
  const { refused } = await preloadKeys(storeOf(200, 'evict'), 300);
  expect(refused).toContain('preload0 was acknowledged, but cannot be read back');
});

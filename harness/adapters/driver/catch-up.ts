/** Finds when a member that has lost its state returns the preloaded keys again. Times are in ns. */

import { preloadKey } from '../../../domain/model/plans/stored-keys.ts';
import type { Data, Observation } from '../../../impl/protocol.ts';
import { preloadValueOf } from './preload.ts';

/** Reading many keys takes time of its own. So a few give the time, and many only postpone it if one is missing. */
const [TIMED_KEYS, CHECKED_KEYS] = [16, 1000];
const READERS = 4;
const RETRY_MS = 100;

interface Reader {
  /** Resolves to undefined if the key cannot be read. */
  read(key: string): Promise<Data | undefined>;
  now(): number;
  isStopped(): boolean;
}

/** Resolves to undefined if the member is stopped first. */
export async function awaitCatchUp(stored: number, { read, now, isStopped }: Reader): Promise<Observation | undefined> {
  let [after, by] = [0, 0];
  const awaitKeys = async (count: number): Promise<void> => {
    const keys = Array.from({ length: count }, (_, index) => preloadKey(Math.ceil(((index + 1) * stored) / count) - 1));
    const readRest = async (): Promise<void> => {
      for (let key = keys.pop(); key !== undefined; key = keys.pop()) {
        let wasMissing = false;
        for (let askedAt = now(); !isStopped() && (await read(key)) !== preloadValueOf(key); askedAt = now()) {
          wasMissing = true;
          after = Math.max(after, askedAt);
          await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
        }
        if (wasMissing || count <= TIMED_KEYS) by = now();
      }
    };
    await Promise.all(Array.from({ length: READERS }, readRest));
  };
  const keys = Math.min(stored, CHECKED_KEYS);
  if (keys > TIMED_KEYS) await awaitKeys(TIMED_KEYS);
  await awaitKeys(keys);
  return isStopped() ? undefined : { kind: 'caught-up', keys, after, by };
}

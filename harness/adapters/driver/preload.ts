/**
 * Fills a real system with keys before the run, as a client. No workload uses these keys; only the final reads look for
 * them.
 */
import { createHash } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { fieldsOf } from '../../../domain/facts/data-fields.ts';
import { preloadKey, type StoredKeyCounts, writeOnceKey } from '../../../domain/model/plans/stored-keys.ts';
import type { AnyClient } from '../../../domain/model/system.ts';
import { PROBE_VALUE } from '../../../impl/member/dry-run.ts';
import type { Data, Observation, Outcome } from '../../../impl/protocol.ts';
import { PRELOAD_VALUE_BYTES } from '../../../nemesis/contract/plan-limits.ts';
import { setStallAwareTimeout } from './timeouts.ts';

/** Requests these keys. The response follows when they have been written, or when that has failed. */
export interface PreloadCommand {
  readonly preload: StoredKeyCounts;
}

export interface PreloadResponse {
  readonly isPreloaded: true;
}

export type PreloadResult = Extract<Observation, { kind: 'preload' }>;

const WRITERS = 32;
const ATTEMPTS = 3;
const TIMEOUT_MS = 10_000;
const RETRY_MS = 200;
/** This many evenly spaced keys are read back, because a system may evict keys that it has acknowledged. */
const SAMPLE_SIZE = 100;

/** Values are pseudo-random, so that compression does not shrink the state much. */
export const preloadValueOf = (key: string): string =>
  createHash('shake128', { outputLength: (PRELOAD_VALUE_BYTES * 3) / 4 })
    .update(key)
    .digest('base64url');

/** Never rejects. Stops at the first write that keeps failing. */
export async function preloadKeys(client: Pick<AnyClient, 'operate'>, keys: number): Promise<PreloadResult> {
  /** Returns why the operation kept failing, or undefined once it succeeded with a result that `isRight`. */
  const problemOf = async (f: string, value: Data, isRight = (_?: Data) => true): Promise<string | undefined> => {
    for (let attempt = 1; ; attempt++) {
      const outcome = await operate(client, f, value);
      if (outcome.type === 'ok' && isRight(outcome.value)) return undefined;
      if (attempt === ATTEMPTS) return outcome.type === 'ok' ? 'it is missing or has another value' : outcome.error;
      await delay(RETRY_MS);
    }
  };
  let [next, stored] = [0, 0];
  let refused: string | undefined;
  const write = async (): Promise<void> => {
    while (next < keys && refused === undefined) {
      const index = next++;
      const problem = await problemOf('write', { key: preloadKey(index), value: preloadValueOf(preloadKey(index)) });
      if (problem === undefined) stored++;
      else refused ??= problem;
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, write));
  for (let index = 0; index < keys && refused === undefined; index += Math.ceil(keys / SAMPLE_SIZE)) {
    const isStored = (found?: Data): boolean =>
      (found as { readonly value?: Data } | null)?.value === preloadValueOf(preloadKey(index));
    const problem = await problemOf('read', { key: preloadKey(index) }, isStored);
    if (problem === undefined) continue;
    stored--;
    refused = `${preloadKey(index)} was acknowledged, but cannot be read back: ${problem}`;
  }
  return { kind: 'preload', stored, refused };
}

const WRITE_ONCE_BUDGET_MS = 10_000;
const SPREAD_ATTEMPTS = 10;

/**
 * Writes keys through all members in turn, and through the next ones where a member refuses. Resolves to the number of
 * the first key that was not acknowledged, once the last one has spread: its gossip would otherwise count as the run's
 * bandwidth. Never rejects.
 */
export async function writeOnce(
  clients: readonly Pick<AnyClient, 'operate'>[],
  keys: number,
  prefix: string,
): Promise<number> {
  let [next, written] = [0, keys];
  const cancel = setStallAwareTimeout(WRITE_ONCE_BUDGET_MS, () => (written = Math.min(written, next)));
  const write = async (index: number): Promise<void> => {
    for (const client of [...clients.slice(index % clients.length), ...clients.slice(0, index % clients.length)]) {
      if (index >= written) return;
      const { type } = await operate(client, 'write', { key: prefix + writeOnceKey(index), value: PROBE_VALUE });
      if (type === 'ok') return;
    }
    written = Math.min(written, index);
  };
  const awaitLast = async (client: Pick<AnyClient, 'operate'>): Promise<void> => {
    for (let attempt = 0; attempt < SPREAD_ATTEMPTS && written > 0; attempt++) {
      const outcome = await operate(client, 'read', { key: prefix + writeOnceKey(written - 1) });
      if (outcome.type !== 'ok' || fieldsOf(outcome.value).value === PROBE_VALUE) return;
      await delay(RETRY_MS);
    }
  };
  await Promise.all(
    clients.map(async () => {
      while (next < written) await write(next++);
    }),
  );
  cancel();
  await Promise.all(clients.map(awaitLast));
  return written;
}

/** Never rejects. */
export async function operate(client: Pick<AnyClient, 'operate'>, f: string, value: Data): Promise<Outcome> {
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<Outcome>((resolve) => {
    timer = setTimeout(() => resolve({ type: 'info', error: `no response within ${TIMEOUT_MS / 1000} s` }), TIMEOUT_MS);
  });
  try {
    return (
      (await Promise.race([client.operate?.(f, value), timeout])) ?? {
        type: 'fail',
        error: `the adapter has no operation ${f}`,
      }
    );
  } catch (error) {
    return { type: 'info', error: error instanceof Error ? error.message : String(error) };
  } finally {
    clearTimeout(timer);
  }
}

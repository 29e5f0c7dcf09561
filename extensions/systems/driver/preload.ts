/** Fills a real system with keys before the run, as a client. No workload uses these keys, so checkers and metrics never see them. */
import { createHash } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { PRELOAD_VALUE_BYTES } from '../../../harness/model/preload.ts';
import type { MemberClient } from '../../../harness/model/system.ts';
import type { Data, Observation, Outcome } from '../../../impl/protocol.ts';

/** Requests this many keys. The response follows when they have been written, or when that has failed. */
export interface PreloadCommand {
  readonly preload: number;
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

const keyOf = (index: number): string => `preload${index}`;

/** Values are pseudo-random, so that compression does not shrink the state much. */
const valueAt = (index: number): string =>
  createHash('shake128', { outputLength: (PRELOAD_VALUE_BYTES * 3) / 4 })
    .update(keyOf(index))
    .digest('base64url');

/** Never rejects. Stops at the first write that keeps failing. */
export async function preloadKeys(client: Pick<MemberClient, 'operate'>, keys: number): Promise<PreloadResult> {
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
      const problem = await problemOf('write', { key: keyOf(index), value: valueAt(index) });
      if (problem === undefined) stored++;
      else refused ??= problem;
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, write));
  for (let index = 0; index < keys && refused === undefined; index += Math.ceil(keys / SAMPLE_SIZE)) {
    const isStored = (found?: Data): boolean => (found as { readonly value?: Data } | null)?.value === valueAt(index);
    const problem = await problemOf('read', { key: keyOf(index) }, isStored);
    if (problem === undefined) continue;
    stored--;
    refused = `${keyOf(index)} was acknowledged, but cannot be read back: ${problem}`;
  }
  return { kind: 'preload', stored, refused };
}

async function operate(client: Pick<MemberClient, 'operate'>, f: string, value: Data): Promise<Outcome> {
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

/**
 * Reads the keys that the system got before the run. The final reads look for all of them at every member. If members
 * disagree, polls read some of those keys until they agree, and the final reads are repeated.
 */

import {
  isPreloadKey,
  readBudgetMs,
  type StoredKeyCounts,
  type StoredKeysReport,
  storedKeyNames,
} from '../../../domain/model/plans/stored-keys.ts';
import { PROBE_VALUE } from '../../../impl/member/dry-run.ts';
import type { Data } from '../../../impl/protocol.ts';
import { DataRound, MAX_RECHECKED } from './data-rounds.ts';
import { preloadValueOf } from './preload.ts';
import { setStallAwareTimeout } from './timeouts.ts';

/** Concurrent reads at one member. */
const [MIN_READERS, MAX_READERS, KEYS_PER_READER] = [4, 32, 100];
/** Members begin at different keys, so that slow ones together still cover all. */
const GOLDEN_RATIO = 0.618;

/** Resolves to a key's value, or to undefined if it cannot be read. */
type Read = (key: string) => Promise<Data | undefined>;

export interface StoredKeyResult {
  /** From what other members returned in the same round. */
  readonly differences: readonly [string, Data][];
  readonly report: StoredKeysReport;
}

export class StoredKeyReads {
  readonly #counts: StoredKeyCounts;
  readonly #prefix: string;
  #latest: { readonly number: number; readonly round: DataRound } | undefined;
  #lastFull: DataRound | undefined;
  #passes = 0;

  /** Only write-once keys have the run's prefix. */
  constructor(counts: StoredKeyCounts, prefix: string) {
    this.#counts = counts;
    this.#prefix = prefix;
  }

  get preloadedKeys(): number {
    return this.#counts.preload;
  }

  get names(): string[] {
    return storedKeyNames(this.#counts);
  }

  /** Returns undefined if this poll reads none of them. */
  poll(number: number, isFull: boolean, read: Read): Promise<StoredKeyResult> | undefined {
    if (number > (this.#latest?.number ?? -1)) {
      const keys = isFull ? this.names : [...(this.#lastFull?.differing ?? [])].slice(0, MAX_RECHECKED);
      this.#latest = { number, round: new DataRound(keys) };
      if (isFull) this.#lastFull = this.#latest.round;
    }
    const { round, number: latest } = this.#latest ?? {};
    return round === undefined || latest !== number || round.keys.length === 0 ? undefined : this.#readAll(round, read);
  }

  async #readAll(round: DataRound, read: Read): Promise<StoredKeyResult> {
    const { keys } = round;
    const offset = Math.floor(this.#passes++ * GOLDEN_RATIO * keys.length);
    /** True stands for the written value. */
    const found = new Map<string, Data>();
    const wrong: Record<string, Data> = {};
    let next = 0;
    const readRest = async (): Promise<void> => {
      while (next < keys.length) {
        const key = keys[(offset + next++) % keys.length] as string;
        const isPreloaded = isPreloadKey(key);
        const value = await read(isPreloaded ? key : this.#prefix + key);
        if (value === undefined) continue;
        const isRight = value === (isPreloaded ? preloadValueOf(key) : PROBE_VALUE);
        found.set(key, isRight || [value]);
        if (!isRight) wrong[key] = value;
      }
    };
    const readers = Math.min(MAX_READERS, Math.max(MIN_READERS, Math.ceil(keys.length / KEYS_PER_READER)));
    await new Promise<void>((resolve) => {
      const cancel = setStallAwareTimeout(readBudgetMs(this.#counts), resolve);
      void Promise.all(Array.from({ length: readers }, readRest))
        .then(cancel)
        .then(resolve);
    });
    next = keys.length;
    const unread = keys.filter((key) => !found.has(key));
    const differences = round.differences(found).toSorted(([a], [b]) => (a < b ? -1 : 1));
    return { differences, report: { ...this.#counts, wrong: { ...wrong }, unread } };
  }
}

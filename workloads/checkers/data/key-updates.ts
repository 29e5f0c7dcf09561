/** The updates of one unversioned key, ordered by real time. */
import type { CompletionLine, InvokeLine } from '../../../domain/model/history.ts';
import { countBefore } from '../../../impl/primitives/search-sorted.ts';
import type { Data } from '../../../impl/protocol.ts';
import type { DataExemptions } from './data-exemptions.ts';

/** A write, or a delete (a write of null). */
export interface KeyUpdate {
  readonly key: string;
  readonly value: Data;
  readonly invoked: InvokeLine;
  ended?: CompletionLine | undefined;
}

/** The updates of one key, indexed so that queries need no linear scan: a long run has many. */
export class KeyUpdates {
  /**
   * Sorted completion times of acknowledged updates. `#latest[i]` is the one invoked last among those up to index i.
   */
  readonly #ends: number[] = [];
  readonly #latest: KeyUpdate[] = [];
  /**
   * For each value, the latest time at which its update may have taken effect. Infinity if the update is indeterminate.
   */
  readonly #until = new Map<Data, number>();
  /** When each delete began, and that time for the empty value as of then. */
  readonly #deletes: (readonly [from: number, until: number])[] = [];

  /** `updates` must be in invocation order. */
  constructor(updates: readonly KeyUpdate[]) {
    const acknowledged: { readonly update: KeyUpdate; readonly at: number; readonly end: number }[] = [];
    for (const [at, update] of updates.entries()) {
      const end = update.ended?.type === 'ok' ? update.ended.time : Number.POSITIVE_INFINITY;
      this.#until.set(update.value, Math.max(end, this.#until.get(update.value) ?? 0));
      if (update.value === null) this.#deletes.push([update.invoked.time, this.#until.get(null) ?? end]);
      if (update.ended?.type === 'ok') acknowledged.push({ update, at, end });
    }
    acknowledged.sort((a, b) => a.end - b.end);
    let latest = acknowledged[0];
    for (const entry of acknowledged) {
      if (latest === undefined || entry.at > latest.at) latest = entry;
      this.#ends.push(entry.end);
      this.#latest.push(latest.update);
    }
  }

  /** Returns the most recently invoked update among those acknowledged before `time`. */
  lastAcknowledged(time = Number.POSITIVE_INFINITY): KeyUpdate | undefined {
    return this.#latest[countBefore(this.#ends.length, (index) => (this.#ends[index] as number) < time) - 1];
  }

  /** Like `lastAcknowledged`, but skips the updates that may have been lost by then. */
  lastRequired(exempt: DataExemptions, time = Number.POSITIVE_INFINITY): KeyUpdate | undefined {
    let last = this.lastAcknowledged(time);
    while (last?.ended !== undefined && exempt.coversWrite(last.key, last.invoked.time, last.ended.time, time))
      last = this.lastAcknowledged(last.invoked.time);
    return last;
  }

  /**
   * Returns whether `value` predates the update `last`: every update that wrote it had ended before `last` began. A
   * delete that began after `readUntil` does not explain an empty key.
   */
  isOlder(value: Data, last: KeyUpdate, readUntil = Number.POSITIVE_INFINITY): boolean {
    return !((this.writtenUntil(value, readUntil) ?? -1) >= last.invoked.time);
  }

  /** Returns the latest time at which a value that was read may have been written, or undefined if it never was. */
  writtenUntil(value: Data, readUntil: number): number | undefined {
    if (value !== null) return this.#until.get(value);
    const deletes = this.#deletes;
    return deletes[countBefore(deletes.length, (index) => (deletes[index]?.[0] ?? 0) <= readUntil) - 1]?.[1];
  }
}

export const updatesByKey = (updates: readonly KeyUpdate[]): ReadonlyMap<string, KeyUpdates> =>
  new Map([...Map.groupBy(updates, ({ key }) => key)].map(([key, ofKey]) => [key, new KeyUpdates(ofKey)]));

/**
 * Chooses the keys of the comparisons that steps make, and compares them as of a given time, so that writes after it
 * neither delay nor fake agreement. Times are in ns.
 */

import type { ComparedKeys } from '../../../domain/model/history.ts';
import type { Data } from '../../../impl/protocol.ts';
import { DataRound, KEPT_ROUNDS, MAX_RECHECKED } from './data-rounds.ts';
import { SET, type Write } from './write-tracker.ts';

/** So many of the keys that were stored before the run are compared after a member has started. */
const MAX_STORED_KEYS = 200;
/** Stands for any value that was written later. A member that has one has no need for the earlier ones. */
const NEWER = { newer: true };

/** Returns evenly spaced items, with the first and the last. */
function spread<T>(items: readonly T[], count: number): T[] {
  if (items.length <= count) return [...items];
  return Array.from({ length: count }, (_, at) => items[Math.round((at * (items.length - 1)) / (count - 1))] as T);
}

export interface KeysToCompare {
  /** The last written comes last. */
  readonly written: readonly string[];
  stored(): readonly string[];
}

export class ComparisonRounds {
  readonly #rounds = new Map<number, DataRound>();
  #latest: { readonly round: DataRound; readonly hasStoredKeys: boolean } | undefined;
  /** The writes that began after the time of the latest round, and have not failed. */
  #later: Write[] = [];
  /** The keys that differed when they were last read. */
  readonly #differing = new Set<string>();
  /** A member has started since all stored keys were equal. */
  #mayLackStoredKeys = false;

  begin(write: Write): void {
    if (this.#latest !== undefined) this.#later.push(write);
  }

  memberStarted(): void {
    this.#mayLackStoredKeys = true;
    if (this.#latest !== undefined) this.#latest = { ...this.#latest, hasStoredKeys: false };
  }

  /** Returns a round. The first member that is polled in it decides which keys all members read. */
  roundOf(number: number, { keys: scope, asOf }: ComparedKeys, { written, stored }: KeysToCompare): DataRound {
    const known = this.#rounds.get(number);
    if (known !== undefined) return known;
    this.#takeResults(asOf);
    const overwritten = new Set(this.#later.map(({ key }) => key));
    const unchanged = written.filter((key) => key === SET || !overwritten.has(key));
    const old = this.#mayLackStoredKeys ? spread(stored(), MAX_STORED_KEYS) : [];
    const differing = [...this.#differing];
    const sample =
      differing.length > 0
        ? spread(differing, MAX_RECHECKED)
        : [...unchanged.slice(-MAX_RECHECKED), ...spread(old, MAX_RECHECKED)];
    const round = new DataRound([...new Set(scope === 'all' ? [...differing, ...unchanged, ...old] : sample)]);
    this.#latest = { round, hasStoredKeys: scope === 'all' };
    this.#rounds.set(number, round).delete(number - KEPT_ROUNDS);
    return round;
  }

  #takeResults(asOf: number): void {
    const { round, hasStoredKeys } = this.#latest ?? {};
    for (const key of round?.keys ?? []) this.#differing[round?.differing.has(key) ? 'add' : 'delete'](key);
    if (hasStoredKeys && round?.differing.size === 0) this.#mayLackStoredKeys = false;
    this.#later = this.#later.filter(({ invokedAt, endedAt }) => invokedAt > asOf && endedAt !== -Infinity);
  }

  /** Takes one member's values, and returns those that differ. */
  differences(round: DataRound, values: ReadonlyMap<string, Data>): [string, Data][] {
    const asOfThen = [...values].flatMap(([key, value]): [string, Data][] => {
      const later = this.#later.filter((write) => write.key === key).map((write) => write.value);
      if (key === SET && Array.isArray(value)) return [[key, value.filter((number) => !later.includes(number))]];
      if (later.length === 0) return [[key, value]];
      return this.#differing.has(key) ? [[key, later.includes(value) ? NEWER : value]] : [];
    });
    return round.differences(new Map(asOfThen));
  }
}

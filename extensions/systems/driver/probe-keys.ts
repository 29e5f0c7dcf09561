/** Names the keys that availability probes use in a real system. No workload uses these names. */
import type { MemberClient } from '../../../harness/model/system.ts';

/** Enough to hit a shard that has a thousandth of the keys. */
const CANDIDATES = 10_000;

export class ProbeKeys {
  /** The keys that probes may have written, without the run's prefix. */
  readonly written = new Set<string>();
  readonly #prefix: string;
  /** One key in each shard. Chosen once, so that a probe stays with its key when the shard moves. */
  #byShard: readonly string[] = [];

  constructor(prefix: string) {
    this.#prefix = prefix;
  }

  /** Returns the key with this number, without the run's prefix. `client` must have read a view. */
  nameOf(key: number, client: MemberClient): string {
    if (this.#byShard.length === 0 && client.ownerOf !== undefined) this.#byShard = this.#choose(client);
    return this.#byShard[key % this.#byShard.length] ?? `probe${key}`;
  }

  #choose(client: MemberClient): string[] {
    const missing = new Set(Object.values(client.owners ?? {}));
    const keys: string[] = [];
    for (let n = 0; n < CANDIDATES && missing.size > 0; n++) {
      if (missing.delete(client.ownerOf?.(`${this.#prefix}probe${n}`) ?? '')) keys.push(`probe${n}`);
    }
    return keys;
  }
}

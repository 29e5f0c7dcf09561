/** Names the keys that availability probes use in a real system. They write no key that a workload uses. */

import { fieldsOf } from '../../../domain/facts/data-fields.ts';
import type { AnyClient, MemberObservation } from '../../../domain/model/system.ts';
import { operate } from './preload.ts';

/** Enough to hit a shard that has a thousandth of the keys. */
const CANDIDATES = 10_000;
const FIRST_KEY = 'probe0';
/** Enough that one of these writes falls between two rounds of gossip. */
export const TRIAL_VALUES = Array.from({ length: 8 }, (_, index) => `trial${index}`);

export class ProbeKeys {
  /**
   * Every member stores every key. One key then stands for all, and more would add to a state that is often gossiped
   * whole.
   */
  isReplicated = false;
  /** The keys that probes may have written, without the run's prefix. */
  readonly written = new Set<string>();
  /** Each member has only the key of its name, which belongs to the workload. Probes read it, and store nothing. */
  readonly hasKeyPerMember: boolean;
  readonly #prefix: string;
  /** One key in each shard. Chosen once, so that a probe stays with its key when the shard moves. */
  #byShard: readonly string[] = [];

  constructor(prefix: string, hasKeyPerMember = false) {
    this.hasKeyPerMember = hasKeyPerMember;
    this.#prefix = prefix;
  }

  /** Returns the key with this number, without the run's prefix. `owners` are those of the client's last view. */
  nameOf(key: number, member: string, client: AnyClient, owners: MemberObservation['owners']): string {
    if (this.hasKeyPerMember) return member;
    if (this.isReplicated) return FIRST_KEY;
    if (this.#byShard.length === 0 && client.ownerOf !== undefined) this.#byShard = this.#choose(client, owners);
    return this.#byShard[key % this.#byShard.length] ?? `probe${key}`;
  }

  /**
   * A write that at first only its own member returns spreads by gossip. In a sharded store, other members ask the
   * key's owner.
   */
  async detectReplication(clients: readonly AnyClient[]): Promise<void> {
    if (clients.length < 2 || clients.some(({ ownerOf }) => ownerOf !== undefined)) return;
    this.isReplicated = clients.every(({ holdsAllData }) => holdsAllData === true);
    const key = this.#prefix + FIRST_KEY;
    this.written.add(FIRST_KEY);
    for (const [index, value] of TRIAL_VALUES.entries()) {
      const writer = clients[index % clients.length] as AnyClient;
      if (this.isReplicated || (await operate(writer, 'write', { key, value })).type !== 'ok') return;
      const reads = await Promise.all(clients.map((client) => operate(client, 'read', { key })));
      const returned = reads.map((read) => read.type === 'ok' && fieldsOf(read.value).value === value);
      this.isReplicated = reads.every((read, at) => read.type === 'ok' && returned[at] === (clients[at] === writer));
    }
  }

  #choose(client: AnyClient, owners: MemberObservation['owners']): string[] {
    const missing = new Set(Object.values(owners ?? {}));
    const keys: string[] = [];
    for (let n = 0; n < CANDIDATES && missing.size > 0; n++) {
      if (missing.delete(client.ownerOf?.(`${this.#prefix}probe${n}`) ?? '')) keys.push(`probe${n}`);
    }
    return keys;
  }
}

/**
 * The broadcasts that a member has delivered. Payloads are retained so that any member, even one restarted without
 * state, can still pull them. They are stored as single-version entries of a versioned map, to reuse map
 * reconciliation, and also as sets of sequence numbers, which form the view.
 */
import { byKey } from '../primitives/by-key.ts';
import { parseVersion } from '../primitives/hybrid-clock.ts';
import { type MapEntry, VersionedMap } from '../primitives/versioned-map.ts';
import type { Data } from '../protocol.ts';
import { SequenceSet } from '../rumor/sequence-set.ts';

export interface HybridBroadcastId {
  readonly origin: string;
  readonly life: number;
  readonly sequence: number;
}

/** Number of distinct lives that a version can encode (hybrid-clock.ts). */
const VERSION_LIFE_LIMIT = 2 ** 24;
const KEY = /^([^/!]{1,64})\/([1-9]\d{0,9})\/([1-9]\d{0,9})$/;

export function keyOf({ origin, life, sequence }: HybridBroadcastId): string {
  return `${origin}/${life}/${sequence}`;
}

/** Parses an entry as a broadcast. Undefined unless its version was written by its origin and its value is a string. */
export function broadcastIdOf(entry: MapEntry): HybridBroadcastId | undefined {
  const [, origin = '', life, sequence] = KEY.exec(entry.key) ?? [];
  const version = parseVersion(entry.version);
  if (version === undefined || typeof entry.value !== 'string') return undefined;
  if (version.writer !== origin || version.life !== Number(life) % VERSION_LIFE_LIMIT) return undefined;
  return { origin, life: Number(life), sequence: Number(sequence) };
}

export class DeliveredBroadcasts {
  readonly entries = new VersionedMap();
  /** By `origin/life`. The number of gaps is unlimited, since every payload is retained anyway. */
  readonly #sequences = new Map<string, SequenceSet>();

  has({ origin, life, sequence }: HybridBroadcastId): boolean {
    return this.#sequences.get(`${origin}/${life}`)?.has(sequence) ?? false;
  }

  /** Adds a broadcast, which must not be present yet. */
  add(instance: HybridBroadcastId, entry: MapEntry): void {
    const source = `${instance.origin}/${instance.life}`;
    const sequences = this.#sequences.getOrInsertComputed(source, () => new SequenceSet(Number.POSITIVE_INFINITY));
    sequences.add(instance.sequence);
    this.entries.put(entry);
  }

  /** Returns the view sorted by origin, such as `{ "n1/1": "1-4,6" }`; undefined if empty. */
  view(): { readonly [source: string]: Data } | undefined {
    if (this.#sequences.size === 0) return undefined;
    const sources = [...this.#sequences].sort(byKey);
    return Object.fromEntries(sources.map(([source, sequences]) => [source, sequences.toString()]));
  }
}

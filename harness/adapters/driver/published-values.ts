/**
 * Maps the values that a run publishes through an adapter to the origins and sequences by which a history identifies
 * broadcasts.
 */

import { canonicalJson } from '../../../domain/model/canonical-json.ts';
import { UNKNOWN_ORIGIN } from '../../../domain/model/claims/broadcast-claims.ts';
import type { Data, Observation } from '../../../impl/protocol.ts';

export type Broadcast = Omit<Extract<Observation, { kind: 'deliver' }>, 'kind' | 'withinMs'>;

/** A value of the workload with the prefix of a run on a reused cluster (`keyPrefixOf`). */
const PREFIXED_VALUE = /^r[0-9a-f]{8}.+:\d+$/;

export class PublishedValues {
  readonly #prefix: string;
  readonly #isAttached: boolean;
  /** By the canonical JSON of the value that the system carries. */
  readonly #broadcasts = new Map<string, Broadcast>();
  /** Values that are no broadcasts, but that a member may list among them. `null` stands for a deleted key. */
  readonly #ignored = new Set(['null']);
  /** Both by member and life. */
  readonly #sequences = new Map<string, number>();
  readonly #reported = new Map<string, Map<string, number>>();

  /**
   * `prefix` keeps the values apart from those of other runs. An attached cluster also carries the messages of its own
   * clients.
   */
  constructor(prefix: string, isAttached: boolean) {
    this.#prefix = prefix;
    this.#isAttached = isAttached;
  }

  /** Registers a broadcast. Its `payload` is unique even if an edited plan repeats a value. */
  add(origin: string, originLife: number, value: Data): { readonly payload: string; readonly sequence: number } {
    const text = this.#prefix + (typeof value === 'string' ? value : canonicalJson(value));
    const payload = this.#broadcasts.has(canonicalJson(text)) ? `${text}:${this.#broadcasts.size}` : text;
    return { payload, sequence: this.#register(canonicalJson(payload), origin, originLife, value).sequence };
  }

  ignore(value: Data): void {
    this.#ignored.add(canonicalJson(value));
  }

  /**
   * Returns the broadcast that a delivered value belongs to, or undefined if it does not concern this run. `json` is
   * its canonical JSON.
   */
  identify(value: Data, json: string): Broadcast | undefined {
    const known = this.#broadcasts.get(json);
    if (known !== undefined) return known;
    if (this.#broadcasts.size === 0) this.#ignored.add(json);
    if (this.#ignored.has(json)) return undefined;
    const isForeign = !json.includes(this.#prefix) && (this.#isAttached || PREFIXED_VALUE.test(String(value)));
    return isForeign ? undefined : this.#register(json, UNKNOWN_ORIGIN, 1, value);
  }

  /**
   * Returns how often each value was reported as delivered in this life of a member. Its processes share and update the
   * map.
   */
  reportedBy(member: string, life: number): Map<string, number> {
    return this.#reported.getOrInsertComputed(`${member} ${life}`, () => new Map());
  }

  #register(json: string, origin: string, originLife: number, value: Data): Broadcast {
    const source = `${origin} ${originLife}`;
    const broadcast = { origin, originLife, sequence: (this.#sequences.get(source) ?? 0) + 1, value };
    this.#sequences.set(source, broadcast.sequence);
    this.#broadcasts.set(json, broadcast);
    return broadcast;
  }
}

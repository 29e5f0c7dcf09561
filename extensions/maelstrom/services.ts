/**
 * Maelstrom's services for nodes: key-value stores and a timestamp oracle. They are as weak as the originals, so a
 * program that assumes stronger consistency fails here too: `seq-kv` may respond from a stale state, and `lww-kv` from
 * either of two replicas.
 */

import { canonicalJson } from '../../domain/model/canonical-json.ts';
import type { Data, Random } from '../../impl/protocol.ts';
import { exactNumber, withLiterals, withPlainNumbers } from '../../util/exact-json.ts';
import type { MaelstromBody } from './messages.ts';

export const SERVICES = ['lin-kv', 'seq-kv', 'lww-kv', 'lin-tso'] as const;

/** Maelstrom's error codes. */
const NOT_SUPPORTED = 10;
export const NO_SUCH_KEY = 20;
export const PRECONDITION_FAILED = 22;

/** Number of recent states from which `seq-kv` may respond. */
const MAX_STATES = 32;

export interface ServiceRequest {
  readonly request: MaelstromBody;
  /** The requesting node. */
  readonly client: string;
  /**
   * The node is serving one of hearsay's polling reads. Maelstrom reads a node once at the end, hearsay ten times a
   * second. If each poll advanced the node to newer states, stale values would never be seen, so only a retried read
   * does.
   */
  readonly isReading: boolean;
}

interface Service {
  handle(request: ServiceRequest): MaelstromBody;
}

interface KvEntry {
  readonly value: Data;
  /** Logical timestamp of the write. */
  readonly at: number;
}

interface KvState {
  readonly clock: number;
  readonly entries: Map<string, KvEntry>;
}

type KvResult = readonly [next: KvState, response: MaelstromBody];

const empty = (): KvState => ({ clock: 0, entries: new Map() });
/** Equal for 1.5 and 1.50, and different for large integers that would be rounded to one number. */
const identityOf = (value: Data): string => withLiterals(canonicalJson(withPlainNumbers(value, exactNumber)));
const keyOf = ({ key }: MaelstromBody): string => identityOf(key ?? null);
const NO_KEY: MaelstromBody = { type: 'error', code: NO_SUCH_KEY, text: 'key does not exist' };

/** Applies a request. With `isImmutable`, the given state is not modified. */
function applyRequest(state: KvState, request: MaelstromBody, mayCreate: boolean, isImmutable = false): KvResult {
  const key = keyOf(request);
  const stored = state.entries.get(key);
  const write = (value: Data, type: string): KvResult => {
    const entries = isImmutable ? new Map(state.entries) : state.entries;
    entries.set(key, { value, at: state.clock });
    return [{ clock: state.clock + 1, entries }, { type }];
  };
  switch (request.type) {
    case 'read':
      return [state, stored === undefined ? NO_KEY : { type: 'read_ok', value: stored.value }];
    case 'write':
      return write(request.value ?? null, 'write_ok');
    case 'cas': {
      const creates = mayCreate && request.create_if_not_exists === true;
      if (stored === undefined) return creates ? write(request.to ?? null, 'cas_ok') : [state, NO_KEY];
      const [actual, from] = [identityOf(stored.value), identityOf(request.from ?? null)];
      if (actual === from) return write(request.to ?? null, 'cas_ok');
      return [state, { type: 'error', code: PRECONDITION_FAILED, text: `expected ${from}, but had ${actual}` }];
    }
    default:
      return [state, notSupported(request)];
  }
}

function hasSameValue(a: KvState, b: KvState, request: MaelstromBody): boolean {
  const [one, other] = [a, b].map(({ entries }) => entries.get(keyOf(request)));
  // A null value is different from a missing key.
  if (one === undefined || other === undefined) return one === other;
  return identityOf(one.value) === identityOf(other.value);
}

/** `lin-kv`: every response comes from the latest state. */
class Linearizable implements Service {
  #state = empty();

  handle({ request }: ServiceRequest): MaelstromBody {
    const [state, response] = applyRequest(this.#state, request, true);
    this.#state = state;
    return response;
  }
}

/**
 * `seq-kv`: nodes see updates in one order, possibly late. A node's reads are monotonic; its write brings it to the
 * latest state.
 */
class Sequential implements Service {
  readonly #random: Random;
  readonly #states = [empty()];
  /** Version of the latest state. */
  #newest = 0;
  /** The latest version that each node has seen. */
  readonly #seen = new Map<string, number>();

  constructor(random: Random) {
    this.#random = random;
  }

  handle({ request, client, isReading }: ServiceRequest): MaelstromBody {
    const oldest = this.#newest - this.#states.length + 1;
    const seen = Math.max(oldest, this.#seen.get(client) ?? 0);
    const chosen = isReading ? seen : seen + this.#random.int(this.#newest - seen + 1);
    const state = this.#states[chosen - oldest] ?? empty();
    const [changed, response] = applyRequest(state, request, true, true);
    this.#seen.set(client, chosen);
    if (hasSameValue(changed, state, request)) return response;
    const [next, latestResponse] = applyRequest(this.#states.at(-1) ?? empty(), request, true, true);
    this.#states.push(next);
    if (this.#states.length > MAX_STATES) this.#states.shift();
    this.#seen.set(client, ++this.#newest);
    return latestResponse;
  }
}

/** One of the two replicas of `lww-kv`. */
class LwwReplica {
  #state = empty();
  /** Keys written here that the other replica has not yet merged. */
  readonly #dirtyKeys = new Set<string>();

  handle(request: MaelstromBody): MaelstromBody {
    const [state, response] = applyRequest(this.#state, request, false);
    if (state !== this.#state) this.#dirtyKeys.add(keyOf(request));
    this.#state = state;
    return response;
  }

  /**
   * Merges the other replica's updates: last write wins, and ties go to the larger value so that both replicas agree.
   */
  mergeFrom(other: LwwReplica): void {
    const { entries } = this.#state;
    for (const key of other.#dirtyKeys) {
      const [ours, theirs] = [entries.get(key), other.#state.entries.get(key)];
      if (theirs !== undefined && (ours === undefined || isNewer(theirs, ours))) entries.set(key, theirs);
    }
    other.#dirtyKeys.clear();
    this.#state = { clock: Math.max(this.#state.clock, other.#state.clock), entries };
  }
}

function isNewer(a: KvEntry, b: KvEntry): boolean {
  if (a.at !== b.at) return a.at > b.at;
  if (typeof a.value === 'number' && typeof b.value === 'number') return a.value > b.value;
  return identityOf(a.value) > identityOf(b.value);
}

/** `lww-kv`: two replicas, either of which may respond. They merge at random times. */
class Eventual implements Service {
  readonly #random: Random;
  readonly #replicas = [new LwwReplica(), new LwwReplica()] as const;

  constructor(random: Random) {
    this.#random = random;
  }

  handle({ request }: ServiceRequest): MaelstromBody {
    const [from, to, chosen] = [this.#randomReplica(), this.#randomReplica(), this.#randomReplica()];
    if (from !== to) to.mergeFrom(from);
    return chosen.handle(request);
  }

  #randomReplica(): LwwReplica {
    return this.#replicas[this.#random.int(2) === 0 ? 0 : 1];
  }
}

class Timestamps implements Service {
  #next = 0;

  handle({ request }: ServiceRequest): MaelstromBody {
    return request.type === 'ts' ? { type: 'ts_ok', ts: this.#next++ } : notSupported(request);
  }
}

function notSupported({ type }: MaelstromBody): MaelstromBody {
  return { type: 'error', code: NOT_SUPPORTED, text: `this service has no operation ${type}` };
}

export function createServices(random: Random): ReadonlyMap<string, Service> {
  const services: Readonly<Record<(typeof SERVICES)[number], Service>> = {
    'lin-kv': new Linearizable(),
    'seq-kv': new Sequential(random),
    'lww-kv': new Eventual(random),
    'lin-tso': new Timestamps(),
  };
  return new Map(Object.entries(services));
}

/**
 * One member's replica of a versioned map: client operations, merging of remote entries, persistence and the view. The
 * protocol that owns the replica decides how entries are disseminated.
 */
import type { Context, Data, Signer } from '../protocol.ts';
import { encodeVersion, HybridClock, type HybridTime, parseVersion } from './hybrid-clock.ts';
import { applyObservation, isEntry, parseMapOperation } from './map-entry.ts';
import { fieldsOf } from './message-shape.ts';
import { isPreloaded, PRELOAD, PRELOADED } from './preload.ts';
import type { OperationEvent } from './steps.ts';
import { type MapEntry, type StoredValue, VersionedMap } from './versioned-map.ts';

export interface MapReplica {
  readonly map: VersionedMap;
  readonly clock: HybridClock;
  readonly writers: ReadonlySet<string>;
  /** Entries carry their writer's signature. */
  readonly isSigned: boolean;
  /** The last view and its entries, to avoid rebuilding it while the map is unchanged. */
  cachedView: { readonly entries: readonly MapEntry[]; readonly view: Data } | undefined;
}

export function createReplica(roster: readonly string[], isSigned = false): MapReplica {
  return {
    map: new VersionedMap(),
    clock: new HybridClock(),
    writers: new Set(roster),
    isSigned,
    cachedView: undefined,
  };
}

type ReplicaContext = Pick<Context<never>, 'self' | 'life' | 'now' | 'persist' | 'emit' | 'reply' | 'signer'>;

/**
 * Stores a remote entry if it is newer, its writer is in the roster and, in a signed map, has signed it. Returns
 * whether it was stored.
 */
export function mergeEntry(replica: MapReplica, entry: MapEntry, ctx: ReplicaContext): boolean {
  if (!replica.map.wins(entry)) return false;
  const time = parseVersion(entry.version);
  if (time === undefined || !replica.writers.has(time.writer)) return false;
  if (replica.isSigned && !isPreloadedEntry(replica, entry) && !isSignedByWriter(entry, ctx.signer)) return false;
  replica.clock.observe(time);
  storeEntry(replica, entry, ctx, undefined);
  return true;
}

/** Stores, persists and reports an entry unconditionally. `operation` is set for a local client's write. */
function storeEntry(replica: MapReplica, entry: MapEntry, ctx: ReplicaContext, operation: number | undefined): void {
  const stored = replica.isSigned && operation !== undefined ? signEntry(entry, ctx.signer) : entry;
  const { key, version, value, signature } = stored;
  replica.map.put(stored);
  ctx.persist(signature === undefined ? [key, version, value] : [key, version, value, signature]);
  if (!isPreloaded(entry.key)) ctx.emit(applyObservation(entry.key, entry.version, entry.value, operation));
}

/** Restores the replica from the records that `storeEntry` persisted in this life. */
export function restoreReplica(replica: MapReplica, records: readonly Data[]): void {
  for (const record of records) {
    if (!Array.isArray(record)) continue;
    const [key, version, value, signature] = record as readonly Data[];
    if (!isEntry(key, version, value)) continue;
    const time = parseVersion(version as string);
    if (time !== undefined) replica.clock.observe(time);
    const entry = { key: key as string, version: version as string, value: value as StoredValue | null };
    replica.map.put(typeof signature === 'string' ? { ...entry, signature } : entry);
  }
}

/** Serves `write`, `read` and `delete` immediately from the local replica. Returns whether a client changed the map. */
export function operateReplica(replica: MapReplica, { id, f, value }: OperationEvent, ctx: ReplicaContext): boolean {
  if (f === PRELOAD) {
    ctx.reply(id, { type: 'ok', value: preloadReplica(replica, value, ctx) });
    return false;
  }
  const operation = parseMapOperation(f, value);
  if (typeof operation === 'string') {
    ctx.reply(id, { type: 'fail', error: operation });
    return false;
  }
  const { key } = operation;
  if (operation.f !== 'read') {
    return writeEntry(replica, id, { key, value: operation.f === 'write' ? operation.value : null }, ctx);
  }
  const entry = replica.map.get(key);
  ctx.reply(id, { type: 'ok', value: { value: entry?.value ?? null, version: entry?.version ?? null } });
  return false;
}

function preloadVersion({ writers: [writer = ''] }: MapReplica): string {
  return encodeVersion({ wallMs: 0, counter: 0 }, writer, 1);
}

/** Every member creates the preloaded filler itself, so it has no writer who could sign it. */
function isPreloadedEntry(replica: MapReplica, { key, version, value }: MapEntry): boolean {
  return isPreloaded(key) && version === preloadVersion(replica) && /^x*$/.test(String(value));
}

/**
 * Stores the preloaded keys, with one version that is the same at all members. Returns how many of them the map has.
 */
function preloadReplica(replica: MapReplica, request: Data, ctx: ReplicaContext): number {
  const { keys, valueBytes } = fieldsOf(request);
  const version = preloadVersion(replica);
  const unsigned = replica.isSigned && { signature: '' };
  const value = 'x'.repeat(Number(valueBytes));
  for (let index = 0; index < Number(keys); index++)
    mergeEntry(replica, { key: PRELOADED + index, version, value, ...unsigned }, ctx);
  return replica.map.sorted().filter(({ key }) => isPreloaded(key)).length;
}

function writeEntry(replica: MapReplica, id: number, write: Omit<MapEntry, 'version'>, ctx: ReplicaContext): boolean {
  const { key, value } = write;
  const time = nextTime(replica, id, ctx);
  if (time === undefined) return false;
  const version = encodeVersion(time, ctx.self, ctx.life);
  storeEntry(replica, { key, version, value }, ctx, id);
  ctx.reply(id, { type: 'ok', value: { version } });
  return true;
}

/**
 * Returns the timestamp for a client's write. If the hybrid clock is exhausted, fails the operation and returns
 * undefined.
 */
export function nextTime(replica: MapReplica, operation: number, ctx: ReplicaContext): HybridTime | undefined {
  const time = replica.clock.tick(ctx.now());
  if (time === undefined) ctx.reply(operation, { type: 'fail', error: 'the hybrid clock has reached its limit' });
  return time;
}

/**
 * Returns key to [version, value], sorted by key. A deleted key has the value null. Preloaded keys are only counted.
 */
export function viewReplica(replica: MapReplica): Data {
  const entries = replica.map.sorted();
  if (replica.cachedView?.entries === entries) return replica.cachedView.view;
  const out: Record<string, Data> = {};
  for (const { key, version, value } of entries) {
    if (isPreloaded(key)) out[PRELOADED] = Number(out[PRELOADED] ?? 0) + 1;
    else out[key] = [version, value];
  }
  replica.cachedView = { entries, view: Object.freeze(out) };
  return out;
}

const payloadOf = ({ key, version, value }: MapEntry): string => JSON.stringify(['entry', key, version, value]);

/**
 * Signed entries of a replicated map. The writer signs key, version and value, and the signature travels with the
 * entry, so a member that relays it can neither alter it nor attribute another one to that writer. Every member may
 * still write any key in its own name.
 */
function signEntry(entry: MapEntry, signer: Signer | undefined): MapEntry {
  return { ...entry, signature: signer?.sign(payloadOf(entry)) };
}

/** Returns whether the entry has the signature of the writer that its version names. */
function isSignedByWriter(entry: MapEntry, signer: Signer | undefined): boolean {
  const writer = parseVersion(entry.version)?.writer;
  if (writer === undefined || entry.signature === undefined) return false;
  return signer?.verify(writer, payloadOf(entry), entry.signature) === true;
}

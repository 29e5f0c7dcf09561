/** Wire format, validation and size limits for the entries and client operations of a replicated map. */
import type { Data, Observation } from '../protocol.ts';
import { utf8Bytes } from '../wire/data.ts';
import { MAX_VALUE_BYTES } from './datagram-groups.ts';
import { isVersion } from './hybrid-clock.ts';
import { fieldsOf } from './message-shape.ts';
import { isWellFormed, packedTextBytes } from './text-size.ts';
import type { MapEntry, StoredValue } from './versioned-map.ts';

/** Maximum UTF-8 size of a key, chosen so that an entry always fits in a datagram. */
export const MAX_KEY_BYTES = 128;

/** Entries flattened for the wire: key, version, value, key, version, value, ... A null value is a tombstone. */
export type Items = readonly (StoredValue | null)[];

/** Rejects `__proto__` and integer-like keys, which a plain object would not store normally or in insertion order. */
export function isKey(key: unknown): key is string {
  if (typeof key !== 'string' || key.length === 0 || key.length > MAX_KEY_BYTES) return false;
  return utf8Bytes(key) <= MAX_KEY_BYTES && isWellFormed(key) && key !== '__proto__' && !/^\d+$/.test(key);
}

/** Rejects -0, which does not survive a JSON round trip. */
export function isStoredValue(value: unknown): value is StoredValue {
  if (typeof value === 'number') return Number.isFinite(value) && !Object.is(value, -0);
  if (typeof value !== 'string' || value.length > MAX_VALUE_BYTES) return false;
  return utf8Bytes(value) <= MAX_VALUE_BYTES && isWellFormed(value);
}

export function isEntry(key: unknown, version: unknown, value: unknown): boolean {
  return isKey(key) && typeof version === 'string' && isVersion(version) && (value === null || isStoredValue(value));
}

/** Returns whether `items` is a valid flattened list of at most `maxEntries` entries. */
export function areItems(items: unknown, maxEntries: number): items is Items {
  if (!Array.isArray(items) || items.length % 3 !== 0 || items.length > 3 * maxEntries) return false;
  for (let i = 0; i < items.length; i += 3) if (!isEntry(items[i], items[i + 1], items[i + 2])) return false;
  return true;
}

export function itemsOf(entries: readonly MapEntry[]): Items {
  const items: (StoredValue | null)[] = [];
  for (const { key, version, value } of entries) items.push(key, version, value);
  return items;
}

export function* entriesOf(items: Items, signatures?: readonly string[]): Generator<MapEntry> {
  for (let i = 0; i + 2 < items.length; i += 3) {
    const entry = {
      key: items[i] as string,
      version: items[i + 1] as string,
      value: items[i + 2] as StoredValue | null,
    };
    yield signatures === undefined ? entry : { ...entry, signature: signatures[i / 3] };
  }
}

/** Returns an upper bound on an entry's encoded size. A number takes at most 9 bytes. */
export function entryBytes(entry: MapEntry): number {
  const value = typeof entry.value === 'string' ? packedTextBytes(entry.value) : 9;
  const signature = entry.signature === undefined ? 0 : packedTextBytes(entry.signature);
  return packedTextBytes(entry.key) + packedTextBytes(entry.version) + value + signature;
}

export type MapOperation =
  | { readonly f: 'read' | 'delete'; readonly key: string }
  | { readonly f: 'write'; readonly key: string; readonly value: StoredValue };

/** Returns the validated operation, or an error message. */
export function parseMapOperation(f: string, raw: Data): MapOperation | string {
  const { key, value } = fieldsOf(raw);
  if (!isKey(key)) return `key must be a text of 1 to ${MAX_KEY_BYTES} bytes, not only digits`;
  if (f === 'read' || f === 'delete') return { f, key };
  if (f !== 'write') return `no operation ${f}`;
  if (isStoredValue(value)) return { f, key, value };
  return `value must be a number or a text of at most ${MAX_VALUE_BYTES} bytes`;
}

/**
 * Builds the `apply` observation for a stored version. `operation` is set only at the member that took the client's
 * write.
 */
export function applyObservation(
  key: string,
  version: string,
  value: StoredValue | null,
  operation: number | undefined,
): Observation {
  return {
    kind: 'apply',
    key,
    version,
    ...(value === null ? { deleted: true as const } : {}),
    ...(operation === undefined ? {} : { operation }),
  };
}

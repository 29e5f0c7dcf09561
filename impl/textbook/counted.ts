/** Entries versioned by a plain counter, as in naive replicated maps, and the client operations on them. */

import { byKey } from '../primitives/by-key.ts';
import { groupsThatFit } from '../primitives/datagram-groups.ts';
import { isKey, isStoredValue, parseMapOperation } from '../primitives/map-entry.ts';
import { isName } from '../primitives/membership-updates.ts';
import { isIntegerIn } from '../primitives/message-shape.ts';
import type { OperationEvent } from '../primitives/steps.ts';
import { packedTextBytes } from '../primitives/text-size.ts';
import type { StoredValue } from '../primitives/versioned-map.ts';
import type { Context, Data } from '../protocol.ts';

/**
 * Only `count` is compared as the version. `stamp` (the writer's wall clock, in ms), `writer` and `life` identify the
 * write in the history. A null value is a deletion.
 */
export type CountedEntry = readonly [
  key: string,
  count: number,
  stamp: number,
  writer: string,
  life: number,
  value: StoredValue | null,
];
export const KEY = 0;
export const COUNT = 1;
const VALUE = 5;

export interface CountedMap {
  readonly entries: Map<string, CountedEntry>;
}

export const COUNT_DIGITS = 12;
export const STAMP_DIGITS = 14;
const MAX_PAYLOAD_BYTES = 1100;

/** Returns a version string that sorts by count and is unique per write, so that the history is unambiguous. */
export function versionOf([, count, stamp, writer, life]: CountedEntry): string {
  return `${digits(count, COUNT_DIGITS)}@${digits(stamp, STAMP_DIGITS)}!${writer}!${life}`;
}

function digits(value: number, width: number): string {
  return String(value).padStart(width, '0');
}

export function isCountedEntry(item: unknown): item is CountedEntry {
  if (!Array.isArray(item) || item.length !== 6) return false;
  const [key, count, stamp, writer, life, value] = item as unknown[];
  if (!isKey(key) || !isCount(count, COUNT_DIGITS) || !isCount(stamp, STAMP_DIGITS) || !isCount(life, 9)) return false;
  return isName(writer) && (value === null || isStoredValue(value));
}

export function isCount(value: unknown, width: number): value is number {
  return isIntegerIn(value, 0, 10 ** width - 1);
}

/** Splits entries into datagram-sized groups. */
export function datagramsOf(entries: readonly CountedEntry[]): CountedEntry[][] {
  return groupsThatFit(entries, bytesOf, MAX_PAYLOAD_BYTES);
}

function bytesOf([key, , , writer, , value]: CountedEntry): number {
  const valueBytes = typeof value === 'string' ? packedTextBytes(value) : 9;
  return packedTextBytes(key) + packedTextBytes(writer) + 24 + valueBytes;
}

/**
 * Handles a client's `write`, `read` or `delete`. `countOf` derives the new version's count from the stored entry, and
 * `store` saves the new entry.
 */
export function handleMapOperation(
  entries: ReadonlyMap<string, CountedEntry>,
  { id, f, value }: OperationEvent,
  ctx: Pick<Context<never>, 'self' | 'life' | 'now' | 'reply'>,
  countOf: (stored: CountedEntry | undefined) => number,
  store: (entry: CountedEntry) => void,
): void {
  const operation = parseMapOperation(f, value);
  if (typeof operation === 'string') {
    ctx.reply(id, { type: 'fail', error: `no such operation, key or value: ${f}` });
    return;
  }
  const stored = entries.get(operation.key);
  if (operation.f === 'read') {
    const version = stored === undefined ? null : versionOf(stored);
    ctx.reply(id, { type: 'ok', value: { value: stored?.[VALUE] ?? null, version } });
    return;
  }
  const written = operation.f === 'write' ? operation.value : null;
  const stamp = Math.max(0, Math.floor(ctx.now()));
  const entry: CountedEntry = [operation.key, countOf(stored), stamp, ctx.self, ctx.life, written];
  store(entry);
  ctx.reply(id, { type: 'ok', value: { version: versionOf(entry) } });
}

/** Returns a map from key to [version, value], sorted by key. */
export function viewOf(entries: ReadonlyMap<string, CountedEntry>): Data {
  const out: Record<string, Data> = {};
  for (const [key, entry] of [...entries].sort(byKey)) out[key] = [versionOf(entry), entry[VALUE]];
  return out;
}

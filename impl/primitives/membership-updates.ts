/** Validation, encoded sizes and persistence of membership updates, shared by the SWIM-family protocols. */
import type { Data } from '../protocol.ts';
import { LEFT, supersedes, type Update } from './membership-order.ts';
import { fieldsOf, isIntegerIn } from './message-shape.ts';
import { BY, INCARNATION, LIFE, NAME, STATUS } from './update-fields.ts';

/** Higher than any honest run reaches. Keeps sums exact and encoded numbers within five bytes. */
export const MAX_NUMBER = 2 ** 31 - 1;
const MAX_NAME_LENGTH = 64;
const MAX_UPDATES = 10_000;

/** Maximum encoded size of a datagram of these protocols, excluding the wire frame. */
export const MAX_MESSAGE_BYTES = 1200;
/** Encoded size of everything except updates and names, rounded up. */
const HEADER_BYTES = 64;

/** Returns the bytes available for updates in a message that also names `target`. */
export function roomForUpdates(target = ''): number {
  return MAX_MESSAGE_BYTES - HEADER_BYTES - encodedNameBytes(target);
}

/** Returns an upper bound on a string's size in MessagePack. */
function encodedNameBytes(name: string): number {
  let bytes = 2;
  for (let i = 0; i < name.length; i++) {
    const unit = name.charCodeAt(i);
    bytes += unit < 0x80 ? 1 : unit < 0x800 ? 2 : 3;
  }
  return bytes;
}

/**
 * Returns an upper bound on an update's size in MessagePack: array header, name, life (5 bytes), incarnation (5),
 * status and suspecter.
 */
export function updateBytes(update: Update): number {
  const by = update[BY];
  return 1 + encodedNameBytes(update[NAME]) + 5 + 5 + 1 + (by === undefined ? 0 : encodedNameBytes(by));
}

/** Size of the smallest update, which has a one-letter name. */
export const MIN_UPDATE_BYTES = updateBytes(['n', 1, 0, 0]);

export function isNumber(value: unknown, max = MAX_NUMBER): value is number {
  return isIntegerIn(value, 0, max);
}

export function isName(value: unknown): value is string {
  return typeof value === 'string' && value.length > 0 && value.length <= MAX_NAME_LENGTH;
}

export function isUpdate(value: unknown): value is Update {
  if (!Array.isArray(value) || value.length < 4 || value.length > 5) return false;
  if (value.length === 5 && !isName(value[BY])) return false;
  return isName(value[NAME]) && isNumber(value[LIFE]) && isNumber(value[INCARNATION]) && isNumber(value[STATUS], LEFT);
}

export function isUpdateList(value: unknown): value is readonly Update[] {
  return Array.isArray(value) && value.length <= MAX_UPDATES && value.every(isUpdate);
}

export function isFlag(value: unknown): value is boolean {
  return typeof value === 'boolean';
}

/** The fields of every SWIM-family message. */
export interface UpdateEnvelope {
  /** The sender's incarnation. Every message implicitly states that the sender is alive at this incarnation. */
  readonly i: number;
  /** Piggybacked updates, or the full state. */
  readonly u: readonly Update[];
}

/** Validators for the message fields that all SWIM-family protocols share. */
export const SWIM_FIELD_CHECKS = {
  i: isNumber,
  u: isUpdateList,
  /** Sequence number, assigned by the initiator of the exchange. */
  s: isNumber,
  /** The ping target or the member that acked; `l` is its life and `j` its incarnation. */
  t: isName,
  l: isNumber,
  j: isNumber,
  /** Requests the receiver's state in return. */
  q: isFlag,
} as const;

/**
 * Merges a life's records of incarnation (`i`) and updates (`u`) into its highest incarnation and the winning update
 * about each member that passes `isKnown`. Malformed records are ignored.
 */
export function mergeRecords(
  records: readonly Data[],
  isKnown: (name: string) => boolean,
): { readonly incarnation: number; readonly latest: ReadonlyMap<string, Update> } {
  const latest = new Map<string, Update>();
  let incarnation = 0;
  for (const record of records) {
    const { i, u } = fieldsOf(record);
    if (typeof i === 'number' && Number.isInteger(i) && i > incarnation) incarnation = i;
    for (const update of Array.isArray(u) ? u : []) {
      if (!isUpdate(update) || !isKnown(update[NAME])) continue;
      const stored = latest.get(update[NAME]);
      if (stored === undefined || supersedes(update, stored)) latest.set(update[NAME], update);
    }
  }
  return { incarnation, latest };
}

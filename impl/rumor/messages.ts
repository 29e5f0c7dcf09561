import { MAX_VALUE_BYTES } from '../primitives/datagram-groups.ts';
import { isName } from '../primitives/membership-updates.ts';
import { fieldsOf, isIntegerIn } from '../primitives/message-shape.ts';
import { isWellFormed } from '../primitives/text-size.ts';
import { utf8Bytes } from '../wire/data.ts';

/** Maximum encoded size of a batch of rumors, so that the whole message fits in 1,200 bytes. */
export const DATAGRAM_BYTES = 1120;
const MAX_RUMORS = 200;

type UnsignedRumor = readonly [origin: string, life: number, sequence: number, value: string];

/** A broadcast on the wire. In signed mode it includes the origin's signature over the other four fields. */
export type Rumor = UnsignedRumor | readonly [...UnsignedRumor, signature: string];
export const ORIGIN = 0;

export function rumorOf(unsigned: UnsignedRumor, signature: string | undefined): Rumor {
  return signature === undefined ? unsigned : [...unsigned, signature];
}

/** 86 characters plus a two-byte header. */
const SIGNATURE_BYTES = 88;

/** Returns the text that the origin signs. */
export function signedText(origin: string, life: number, sequence: number, value: string): string {
  return JSON.stringify(['rumor', origin, life, sequence, value]);
}

/** Hot rumors. If `feedback` is set, the receiver sends feedback that refers to this message by its id, `contact`. */
interface RumorBatch {
  readonly contact: number;
  readonly feedback: boolean;
  readonly rumors: readonly Rumor[];
}

export type RumorMessage =
  /** `pull` also requests the receiver's hot rumors. */
  | (RumorBatch & { readonly type: 'push'; readonly pull: boolean })
  /** Requests the receiver's hot rumors, which it sends as `answer`. */
  | { readonly type: 'pull' }
  | (RumorBatch & { readonly type: 'answer' })
  /** One character per rumor of that contact, in order: `1` if it was already known, else `0`. */
  | { readonly type: 'feedback'; readonly contact: number; readonly known: string };

/** Returns an upper bound on a rumor's encoded size. */
export function rumorBytes([origin, , , value, signature]: Rumor): number {
  return entryBytes(utf8Bytes(origin), utf8Bytes(value), signature !== undefined);
}

/**
 * Returns an upper bound on a rumor's encoded size: array header, origin, life (5 bytes), sequence (9), value and
 * signature. Each string adds a three-byte header to its UTF-8 size.
 */
export function entryBytes(originBytes: number, valueBytes: number, signed: boolean): number {
  return 1 + (originBytes + 3) + 5 + 9 + (valueBytes + 3) + (signed ? SIGNATURE_BYTES : 0);
}

export function isBroadcastValue(value: unknown): value is string {
  if (typeof value !== 'string' || value.length > MAX_VALUE_BYTES) return false;
  return utf8Bytes(value) <= MAX_VALUE_BYTES && isWellFormed(value);
}

/** Returns undefined if the input is not a message of this protocol. */
export function decodeMessage(raw: unknown): RumorMessage | undefined {
  const { type, contact, feedback, pull, rumors, known } = fieldsOf(raw);
  if (type === 'pull') return { type };
  if (!isCount(contact, 0)) return undefined;
  if (type === 'feedback') {
    return typeof known === 'string' && /^[01]{1,200}$/.test(known) ? { type, contact, known } : undefined;
  }
  if (typeof feedback !== 'boolean' || !areRumors(rumors)) return undefined;
  if (type === 'push') return typeof pull === 'boolean' ? { type, contact, feedback, pull, rumors } : undefined;
  return type === 'answer' ? { type, contact, feedback, rumors } : undefined;
}

export function isRumor(item: unknown): item is Rumor {
  if (!Array.isArray(item) || item.length < 4 || item.length > 5) return false;
  const [origin, life, sequence, value, signature] = item as unknown[];
  // A truncated signature is accepted here and fails verification later.
  if (item.length === 5 && (typeof signature !== 'string' || !/^[\w-]{0,86}$/.test(signature))) return false;
  if (!isName(origin) || !isWellFormed(origin)) return false;
  return isCount(life, 1) && isCount(sequence, 1) && isBroadcastValue(value);
}

function areRumors(rumors: unknown): rumors is Rumor[] {
  return Array.isArray(rumors) && rumors.length > 0 && rumors.length <= MAX_RUMORS && rumors.every(isRumor);
}

function isCount(value: unknown, min: number): value is number {
  return isIntegerIn(value, min, 0xffffffff);
}

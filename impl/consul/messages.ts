/** Consul's messages and their validation. One-letter keys keep datagrams small. */

import { isFlag, SWIM_FIELD_CHECKS, type UpdateEnvelope } from '../primitives/membership-updates.ts';
import { exactMessage } from '../primitives/message-shape.ts';

/**
 * Padding in place of the network coordinates in Serf's and Consul's acks. Their values are unused here, but they are
 * two thirds of an ack: with the padding, an ack is 150 bytes, like a real one.
 */
export const COORDINATES = '0'.repeat(95);

/** Bytes that one member's update takes in a compressed sync. */
const UPDATE_BYTES = 8;
const SYNC_OVERHEAD_BYTES = 300;

/** Caches the last result of `syncPadding`, which is long with thousands of members and rarely changes. */
let cachedPadding = '';

/**
 * Returns padding in place of the rest of a Serf sync (addresses, tags, clocks), so that each member takes
 * `bytesPerMember`.
 */
export function syncPadding(members: number, bytesPerMember: number): string {
  const bytes = SYNC_OVERHEAD_BYTES + Math.max(0, Math.round(members * (bytesPerMember - UPDATE_BYTES)));
  if (cachedPadding.length !== bytes) cachedPadding = '0'.repeat(bytes);
  return cachedPadding;
}

/** `s` is the probe's sequence number at the member that started it. */
type ConsulPayload =
  | { readonly k: 'ping'; readonly s: number }
  | { readonly k: 'ack'; readonly s: number; readonly c: typeof COORDINATES }
  /** A ping-req for the target `t`; `n` requests a nack if the target does not ack. */
  | { readonly k: 'req'; readonly s: number; readonly t: string; readonly n: boolean }
  /** A forwarded ack: `t` responded in life `l` with incarnation `j`. */
  | { readonly k: 'iack'; readonly s: number; readonly t: string; readonly l: number; readonly j: number }
  /** The helper of an indirect probe is reachable, but got no ack from the target. */
  | { readonly k: 'nack'; readonly s: number }
  /** The fallback probe and its ack, both over a stream. */
  | { readonly k: 'sping'; readonly s: number }
  | { readonly k: 'sack'; readonly s: number }
  /** The full state, over a stream; `q` requests the receiver's in return. `d` is padding. */
  | { readonly k: 'sync'; readonly q: boolean; readonly d: string }
  | { readonly k: 'gossip' };

export type ConsulMessage = UpdateEnvelope & ConsulPayload;

const isText = (value: unknown): boolean => typeof value === 'string';
const CHECKS = { ...SWIM_FIELD_CHECKS, n: isFlag, c: (value: unknown) => value === COORDINATES, d: isText };
type ConsulField = keyof typeof CHECKS;

const FIELDS: Readonly<Record<ConsulMessage['k'], readonly ConsulField[]>> = {
  ping: ['i', 'u', 's'],
  ack: ['i', 'u', 's', 'c'],
  req: ['i', 'u', 's', 't', 'n'],
  iack: ['i', 'u', 's', 't', 'l', 'j'],
  nack: ['i', 'u', 's'],
  sping: ['i', 'u', 's'],
  sack: ['i', 'u', 's'],
  sync: ['i', 'u', 'q', 'd'],
  gossip: ['i', 'u'],
};

/** Returns the message if it has exactly the fields of its kind and all are in range, else undefined. Never throws. */
export function decode(raw: unknown): ConsulMessage | undefined {
  return exactMessage<ConsulMessage, ConsulField>(raw, FIELDS, CHECKS);
}

const KIND_NAMES: Readonly<Record<ConsulMessage['k'], string>> = {
  ping: 'ping',
  ack: 'ack',
  req: 'ping-req',
  iack: 'indirect-ack',
  nack: 'nack',
  sping: 'stream-ping',
  sack: 'stream-ack',
  sync: 'sync',
  gossip: 'gossip',
};

export function kindOf(message: ConsulMessage): string {
  return KIND_NAMES[message.k];
}

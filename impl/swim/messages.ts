/** SWIM's messages and their validation. One-letter keys keep datagrams small. */

import { SWIM_FIELD_CHECKS, type UpdateEnvelope } from '../primitives/membership-updates.ts';
import { exactMessage } from '../primitives/message-shape.ts';

/** `s` is the sequence number chosen by the sender of a `ping` or `req`; the `ack` or `iack` echoes it. */
type SwimPayload =
  | { readonly k: 'ping'; readonly s: number }
  /** A ping-req for the target `t`. */
  | { readonly k: 'req'; readonly s: number; readonly t: string }
  | { readonly k: 'ack'; readonly s: number }
  /** A forwarded ack: `t` responded in life `l` with incarnation `j`. */
  | { readonly k: 'iack'; readonly s: number; readonly t: string; readonly l: number; readonly j: number }
  /** The full state; `q` requests the receiver's in return. */
  | { readonly k: 'sync'; readonly q: boolean }
  /** Unsolicited updates: a refutation sent to the suspecting member, or a leave. */
  | { readonly k: 'news' };

/**
 * In signed mode, `g` has the sender's signature for `i`, then one per update in `u`, then in an `iack` the target's
 * for `j`.
 */
export type SwimMessage = UpdateEnvelope & SwimPayload & { readonly g?: readonly string[] | undefined };

type SwimField = keyof typeof SWIM_FIELD_CHECKS;

const FIELDS: Readonly<Record<SwimMessage['k'], readonly SwimField[]>> = {
  ping: ['i', 'u', 's'],
  req: ['i', 'u', 's', 't'],
  ack: ['i', 'u', 's'],
  iack: ['i', 'u', 's', 't', 'l', 'j'],
  sync: ['i', 'u', 'q'],
  news: ['i', 'u'],
};

/** Returns the message if it has exactly the fields of its kind and all are in range, else undefined. Never throws. */
export function decode(raw: unknown): SwimMessage | undefined {
  const message = exactMessage<SwimMessage, SwimField>(raw, FIELDS, SWIM_FIELD_CHECKS, 'g');
  if (message === undefined || !Object.hasOwn(message, 'g')) return message;
  return areSignatures(message.g, message.u.length + (message.k === 'iack' ? 2 : 1)) ? message : undefined;
}

/**
 * Checks only the count and format of the signatures (86 base64url characters). A truncated or empty one passes here
 * and fails verification later.
 */
function areSignatures(value: unknown, count: number): boolean {
  if (!Array.isArray(value) || value.length !== count) return false;
  return value.every((text: unknown) => typeof text === 'string' && /^[\w-]{0,86}$/.test(text));
}

export function kindOf({ k }: SwimMessage): string {
  if (k === 'req') return 'ping-req';
  return k === 'iack' ? 'indirect-ack' : k;
}

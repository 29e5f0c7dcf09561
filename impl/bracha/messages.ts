import { MAX_VALUE_BYTES as MAX_TEXT_BYTES } from '../primitives/datagram-groups.ts';
import { isIntegerIn, isRecord } from '../primitives/message-shape.ts';
import { isWellFormed } from '../primitives/text-size.ts';
import { messageBytes } from '../wire/data.ts';

/** Phases of an instance: the origin's SEND, then every member's ECHO and READY. */
export const SEND = 0;
export const ECHO = 1;
export const READY = 2;
export type BrachaPhase = typeof SEND | typeof ECHO | typeof READY;

/**
 * The sender's vote for `value` in the instance (origin, life, sequence); `origin` is a roster index. Votes carry the
 * value rather than a digest, so there are no collisions and a member that saw only READYs can deliver.
 */
export type Vote = readonly [phase: BrachaPhase, origin: number, life: number, sequence: number, value: string];
export const PHASE = 0;
export const ORIGIN = 1;
export const SEQUENCE = 3;
export const VALUE = 4;

/** Confirms that the sender has received and persisted this vote of the receiver. */
export type Ack = readonly [phase: BrachaPhase, origin: number, life: number, sequence: number];

export interface BrachaMessage {
  readonly votes: readonly Vote[];
  readonly acks: readonly Ack[];
  /** The life of the receiver that `acks` are addressed to. */
  readonly ackedLife: number;
}

/** Maximum encoded size of a value: the text, its header, and the marker of a forgery. */
export const MAX_VALUE_BYTES = MAX_TEXT_BYTES + 4;
/** Maximum encoded size of the votes and acks in one message. Leaves room in a datagram for the frame and auth tag. */
export const MAX_BATCH_BYTES = 1200;

/** Returns why a value cannot be broadcast, or undefined if it can. */
export function validateValue(value: unknown): string | undefined {
  if (typeof value !== 'string') return 'a broadcast takes a string';
  if (value.length > MAX_VALUE_BYTES || messageBytes(value) > MAX_VALUE_BYTES)
    return `a broadcast takes at most ${MAX_VALUE_BYTES} bytes`;
  // A lone surrogate has no UTF-8 encoding, so it would not survive the round trip.
  return isWellFormed(value) ? undefined : 'a broadcast takes well-formed text';
}

function hasVoteHeader(raw: unknown, length: number): boolean {
  if (!Array.isArray(raw) || raw.length !== length) return false;
  const [phase, origin, life, sequence] = raw as unknown[];
  if (phase !== SEND && phase !== ECHO && phase !== READY) return false;
  if (!isIntegerIn(origin, 0, 0xffff)) return false;
  return isIntegerIn(life, 1, 0xffffffff) && isIntegerIn(sequence, 1, Number.MAX_SAFE_INTEGER);
}

/** Returns undefined for a malformed message. The receiver must still check that origins are in the roster. */
export function decodeMessage(raw: unknown): BrachaMessage | undefined {
  if (!isRecord(raw) || Object.keys(raw).length !== 3) return undefined;
  const { votes, acks, ackedLife } = raw;
  if (!Array.isArray(votes) || !Array.isArray(acks) || !isIntegerIn(ackedLife, 0, 0xffffffff)) return undefined;
  if (!acks.every((ack) => hasVoteHeader(ack, 4))) return undefined;
  if (!votes.every((vote) => hasVoteHeader(vote, 5) && validateValue(vote[VALUE]) === undefined)) return undefined;
  return raw as unknown as BrachaMessage;
}

/** Returns the earliest phase among the votes (0 to 2), or `ack` (3) if there are none. */
export function kindOfMessage(message: BrachaMessage): string {
  let first = 3;
  for (const vote of message.votes) first = Math.min(first, vote[PHASE]);
  return ['send', 'echo', 'ready', 'ack'][first] ?? 'ack';
}

/** Consensus gossip messages and their validation. */
import { groupsThatFit } from '../primitives/datagram-groups.ts';
import { fieldsOf, isIntegerIn } from '../primitives/message-shape.ts';
import { isWellFormed } from '../primitives/text-size.ts';
import { messageBytes } from '../wire/data.ts';
import { type Ballot, compareBallots } from './ballot.ts';

export const BALLOT = 0;
export const VOTE = 1;
export const DECIDED = 2;

/**
 * The sender's highest known ballot. `candidate` is the value that its proposer wants; `proposal` is set once a quorum
 * has promised.
 */
export type BallotItem = readonly [
  kind: typeof BALLOT,
  instance: number,
  ballot: Ballot,
  candidate: string,
  proposal: string | null,
];
/** The latest state of one voter that the sender knows. `voter` is a roster index. */
export type VoteItem = readonly [
  kind: typeof VOTE,
  instance: number,
  voter: number,
  promised: Ballot,
  accepted: Ballot | null,
  value: string | null,
];
export const VOTER = 2;
export type DecidedItem = readonly [kind: typeof DECIDED, instance: number, value: string];
export type ConsensusItem = BallotItem | VoteItem | DecidedItem;
/** Field indexes that all items and persisted records share. */
export const KIND = 0;
export const INSTANCE = 1;

/** The sender's decided instances within [since, until], as a flat list of inclusive ranges: from, to, from, to, ... */
export interface DecisionDigest {
  readonly since: number;
  readonly until: number;
  readonly ranges: readonly number[];
}

export interface ConsensusMessage {
  readonly items: readonly ConsensusItem[];
  /** Requests the decisions that the digest does not list; null requests nothing. */
  readonly digest: DecisionDigest | null;
}

/** Maximum encoded size of a value. */
export const MAX_VALUE_BYTES = 128;
/** Instances are numbered from 1 to this. */
export const MAX_INSTANCE = 0x7fffffff;
/** Maximum number of ranges in one digest. */
export const MAX_RANGES = 40;
/** Maximum encoded size of one message's items. It leaves room in a datagram for the largest digest. */
export const MAX_BATCH_BYTES = 750;

/** Returns why a value cannot be proposed, or undefined if it is valid. */
export function validateValue(value: unknown): string | undefined {
  if (typeof value !== 'string') return 'the value must be a string';
  if (value.length > MAX_VALUE_BYTES || messageBytes(value) > MAX_VALUE_BYTES)
    return `a value takes at most ${MAX_VALUE_BYTES} bytes`;
  // A lone surrogate has no UTF-8 encoding, so it would be altered in transit.
  return isWellFormed(value) ? undefined : 'the value must be well-formed text';
}

export function isInstance(value: unknown): value is number {
  return isIntegerIn(value, 1, MAX_INSTANCE);
}

/** Validates a client operation, and returns the proposal or an error message. */
export function parseProposal(f: string, input: unknown): { instance: number; value: string } | string {
  const { instance, value } = fieldsOf(input);
  const error = f === 'propose' ? validateValue(value) : `no operation ${f}`;
  if (error !== undefined) return error;
  if (!isInstance(instance)) return 'instances are numbered from 1';
  return typeof value === 'string' ? { instance, value } : 'no text';
}

function isText(value: unknown): value is string {
  return validateValue(value) === undefined;
}

function isBallot(raw: unknown): raw is Ballot {
  if (!Array.isArray(raw) || raw.length !== 3) return false;
  const [round, proposer, life] = raw as unknown[];
  // The round's limit is far below the largest safe integer, so it can always be incremented.
  return isIntegerIn(round, 1, 0xffffffff) && isIntegerIn(proposer, 0, 0xffff) && isIntegerIn(life, 1, 0xffffffff);
}

function isItem(raw: unknown): raw is ConsensusItem {
  if (!Array.isArray(raw) || !isInstance(raw[INSTANCE])) return false;
  const [kind, , ...fields] = raw as unknown[];
  if (kind === DECIDED) return raw.length === 3 && fields.every(isText);
  if (kind === BALLOT) {
    const [ballot, candidate, proposal] = fields;
    return raw.length === 5 && isBallot(ballot) && isText(candidate) && (proposal === null || isText(proposal));
  }
  const [voter, promised, accepted, value] = fields;
  if (kind !== VOTE || raw.length !== 6 || !isIntegerIn(voter, 0, 0xffff) || !isBallot(promised)) return false;
  if (accepted === null) return value === null;
  return isBallot(accepted) && compareBallots(accepted, promised) <= 0 && isText(value);
}

function isDigest(raw: unknown): raw is DecisionDigest {
  if (typeof raw !== 'object' || raw === null || Object.keys(raw).length !== 3) return false;
  const { since, until, ranges } = raw as Record<string, unknown>;
  if (!isInstance(since) || !isInstance(until) || !Array.isArray(ranges)) return false;
  if (since > until || ranges.length % 2 !== 0 || ranges.length > 2 * MAX_RANGES) return false;
  let minFrom = since;
  for (let i = 0; i < ranges.length; i += 2) {
    const from: unknown = ranges[i];
    const to: unknown = ranges[i + 1];
    if (!isIntegerIn(from, minFrom, until) || !isIntegerIn(to, from, until)) return false;
    minFrom = to + 2;
  }
  return true;
}

/** Returns undefined if the input is not a valid message. The receiver checks that voters are in the roster. */
export function decodeMessage(raw: unknown): ConsensusMessage | undefined {
  if (typeof raw !== 'object' || raw === null || Object.keys(raw).length !== 2) return undefined;
  const { items, digest } = raw as Record<string, unknown>;
  if (!Array.isArray(items) || !items.every(isItem)) return undefined;
  if (digest !== null && !isDigest(digest)) return undefined;
  return raw as ConsensusMessage;
}

export function kindOfMessage(message: ConsensusMessage): string {
  if (message.items.length === 0) return 'digest';
  return message.items.some((item) => item[KIND] !== DECIDED) ? 'state' : 'decided';
}

/** An item with its encoded size, which is computed once and reused across rounds. */
export interface SizedItem {
  readonly item: ConsensusItem;
  readonly bytes: number;
}

export function sized(item: ConsensusItem): SizedItem {
  return { item, bytes: messageBytes(item) };
}

/** Splits items into datagram-sized batches. Always returns at least one batch, which may be empty. */
export function batchesOf(items: readonly SizedItem[]): ConsensusItem[][] {
  const batches = groupsThatFit(items, ({ bytes }) => bytes, MAX_BATCH_BYTES);
  return batches.length === 0 ? [[]] : batches.map((batch) => batch.map(({ item }) => item));
}

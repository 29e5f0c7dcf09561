/** Cassandra's gossip messages, their validation and their sizes. One-letter keys keep messages small. */
import { groupsThatFit } from '../primitives/datagram-groups.ts';
import { exactMessage, isIntegerIn } from '../primitives/message-shape.ts';
import { packedTextBytes } from '../primitives/text-size.ts';

/**
 * Summary of an endpoint's state. `version` is the highest among its heartbeat and application states. Version 0 of
 * generation 0 means that nothing is known.
 */
export type GossipDigest = readonly [name: string, life: number, generation: number, version: number];

/** One application state. Its version comes from the same counter as the heartbeat's. */
export type AppState = readonly [key: string, value: string, version: number];
export const KEY = 0;
export const VALUE = 1;
export const VERSION = 2;

/** An endpoint's heartbeat, and the application states that the receiver is missing. */
export type EndpointDelta = readonly [
  name: string,
  life: number,
  generation: number,
  heartbeat: number,
  states: readonly AppState[],
];

/** Field indexes of an `EndpointDelta`, for hot paths. `NAME` is also that of a `GossipDigest`. */
const NAME = 0;
export const HEARTBEAT = 3;
export const STATES = 4;

export interface GossipAck {
  readonly k: 'ack';
  /** Requests the states that are newer than these digests. */
  readonly w: readonly GossipDigest[];
  /** The states that are newer than the receiver's. */
  readonly s: readonly EndpointDelta[];
  /** Whether the sender is booting too. */
  readonly b: boolean;
}

export type CassandraMessage =
  /** Digests of all endpoints that the sender knows; empty in a shadow round. */
  | { readonly k: 'syn'; readonly d: readonly GossipDigest[] }
  | GossipAck
  | { readonly k: 'ack2'; readonly s: readonly EndpointDelta[] }
  /** Checks that the receiver is reachable in generation `g`; `here` is the reply. */
  | { readonly k: 'echo'; readonly g: number }
  | { readonly k: 'here'; readonly g: number }
  /** The sender is leaving permanently; `s` has its own state. */
  | { readonly k: 'bye'; readonly s: readonly EndpointDelta[] };

/** Upper limits for lives and versions, and for generations (seconds since 1970). */
export const MAX_NUMBER = 2 ** 31 - 1;
export const MAX_GENERATION = 2 ** 40;
const MAX_NAME_LENGTH = 64;
const MAX_KEY_LENGTH = 64;
export const MAX_VALUE_LENGTH = 256;
const MAX_ENDPOINTS = 10_000;
/** Maximum number of application states per endpoint. */
export const MAX_STATES = 64;

/** Larger messages are split into several datagrams, or sent over a stream. */
export const MAX_MESSAGE_BYTES = 1200;

function isText(value: unknown, min: number, max: number): value is string {
  return typeof value === 'string' && value.length >= min && value.length <= max;
}

function isDigest(value: unknown): value is GossipDigest {
  if (!Array.isArray(value) || value.length !== 4) return false;
  const [name, life, generation, version] = value as unknown[];
  if (!isText(name, 1, MAX_NAME_LENGTH) || !isIntegerIn(life, 0, MAX_NUMBER)) return false;
  return isIntegerIn(generation, 0, MAX_GENERATION) && isIntegerIn(version, 0, MAX_NUMBER);
}

export function isKey(value: unknown): value is string {
  return isText(value, 1, MAX_KEY_LENGTH);
}

export function isValue(value: unknown): value is string {
  return isText(value, 0, MAX_VALUE_LENGTH);
}

function isAppState(value: unknown): value is AppState {
  if (!Array.isArray(value) || value.length !== 3) return false;
  const [key, text, version] = value as unknown[];
  return isKey(key) && isValue(text) && isIntegerIn(version, 0, MAX_NUMBER);
}

function isDelta(value: unknown): value is EndpointDelta {
  if (!Array.isArray(value) || value.length !== 5) return false;
  const [name, life, generation, heartbeat, states] = value as unknown[];
  if (!isDigest([name, life, generation, heartbeat])) return false;
  return Array.isArray(states) && states.length <= MAX_STATES && states.every(isAppState);
}

function isListOf(value: unknown, isItem: (item: unknown) => boolean): boolean {
  return Array.isArray(value) && value.length <= MAX_ENDPOINTS && value.every(isItem);
}

type CassandraField = 'd' | 'w' | 's' | 'b' | 'g';

const FIELDS: Readonly<Record<CassandraMessage['k'], readonly CassandraField[]>> = {
  syn: ['d'],
  ack: ['w', 's', 'b'],
  ack2: ['s'],
  echo: ['g'],
  here: ['g'],
  bye: ['s'],
};

const CHECKS: Readonly<Record<CassandraField, (value: unknown) => boolean>> = {
  d: (value) => isListOf(value, isDigest),
  w: (value) => isListOf(value, isDigest),
  s: (value) => isListOf(value, isDelta),
  b: (value) => typeof value === 'boolean',
  g: (value) => isIntegerIn(value, 0, MAX_GENERATION),
};

/** Returns the message if it has exactly the fields of its kind and all are in range, else undefined. Never throws. */
export function decode(raw: unknown): CassandraMessage | undefined {
  return exactMessage<CassandraMessage, CassandraField>(raw, FIELDS, CHECKS);
}

const KIND_NAMES: Readonly<Record<CassandraMessage['k'], string>> = {
  syn: 'syn',
  ack: 'ack',
  ack2: 'ack2',
  echo: 'echo',
  here: 'echo-reply',
  bye: 'shutdown',
};

export function kindOf(message: CassandraMessage): string {
  return KIND_NAMES[message.k];
}

/** Encoded size of a message without its lists, rounded up. */
const HEADER_BYTES = 32;

function digestBytes(digest: GossipDigest): number {
  return packedTextBytes(digest[NAME]) + 20;
}

function deltaBytes(delta: EndpointDelta): number {
  let bytes = packedTextBytes(delta[NAME]) + 28;
  for (const [key, value] of delta[STATES]) bytes += packedTextBytes(key) + packedTextBytes(value) + 6;
  return bytes;
}

/** Returns an upper bound on the encoded size. */
export function messageBytes(message: CassandraMessage): number {
  let bytes = HEADER_BYTES;
  if (message.k === 'syn') for (const digest of message.d) bytes += digestBytes(digest);
  if (message.k === 'ack') for (const digest of message.w) bytes += digestBytes(digest);
  if (message.k === 'ack' || message.k === 'ack2' || message.k === 'bye') {
    for (const delta of message.s) bytes += deltaBytes(delta);
  }
  return bytes;
}

function chunksOf<T>(items: readonly T[], bytesOf: (item: T) => number): T[][] {
  return groupsThatFit(items, bytesOf, MAX_MESSAGE_BYTES - HEADER_BYTES);
}

/**
 * Splits a message into datagram-sized parts, which is safe because entries about different endpoints are independent.
 * A part is still too large only if a single endpoint has very many application states.
 */
export function splitMessage(message: CassandraMessage): readonly CassandraMessage[] {
  if (messageBytes(message) <= MAX_MESSAGE_BYTES) return [message];
  switch (message.k) {
    case 'syn':
      return chunksOf(message.d, digestBytes).map((d): CassandraMessage => ({ k: 'syn', d }));
    case 'ack': {
      const { k, b } = message;
      const wanted = chunksOf(message.w, digestBytes).map((w): CassandraMessage => ({ k, w, s: [], b }));
      return [...wanted, ...chunksOf(message.s, deltaBytes).map((s): CassandraMessage => ({ k, w: [], s, b }))];
    }
    case 'ack2':
    case 'bye': {
      const { k } = message;
      return chunksOf(message.s, deltaBytes).map((s): CassandraMessage => ({ k, s }));
    }
    default:
      return [message];
  }
}

/**
 * Akka's messages, their validation and their sizes. `k` is the kind, `f` the sender's unique address and `o` the
 * receiver's. `beat` is a heartbeat and `pulse` its reply.
 */
import { exactMessage, isIntegerIn, isRecord } from '../primitives/message-shape.ts';
import { packedTextBytes } from '../primitives/text-size.ts';
import { isVectorClock, type VectorClock } from '../primitives/vector-clock.ts';
import { DOWN, type Gossip } from './gossip.ts';

/** Only the vector clock and the number of tombstones, sent to a member that has seen the state. */
export type GossipStatus = Extract<AkkaMessage, { k: 'status' }>;

export type AkkaMessage =
  /** InitJoin: queries whether the receiver is in a cluster. `yes` and `no` are its ack and nack. */
  | { readonly k: 'init'; readonly f: string }
  | { readonly k: 'yes'; readonly f: string }
  | { readonly k: 'no'; readonly f: string }
  | { readonly k: 'join'; readonly f: string }
  | { readonly k: 'welcome'; readonly f: string; readonly o: string; readonly g: Gossip }
  | { readonly k: 'gossip'; readonly f: string; readonly o: string; readonly g: Gossip }
  | { readonly k: 'status'; readonly f: string; readonly o: string; readonly c: VectorClock; readonly t: number }
  | { readonly k: 'beat'; readonly f: string; readonly o: string }
  | { readonly k: 'pulse'; readonly f: string; readonly o: string };

export const MAX_UID = 2 ** 31 - 1;
const MAX_MEMBERS = 5000;
const MAX_VERSION = 2 ** 40;
/** Larger messages are sent over a stream instead of a datagram. */
export const MAX_MESSAGE_BYTES = 1200;

const ID = /^.{1,64}\/([1-9][0-9]{0,9}|0)\.([1-9][0-9]{0,9}|0)$/s;

export function isId(value: unknown): value is string {
  return typeof value === 'string' && value.length < 100 && ID.test(value);
}

/** Returns whether the value is a sorted list of distinct ids. */
function isIds(value: unknown): value is readonly string[] {
  if (!Array.isArray(value) || value.length > MAX_MEMBERS) return false;
  return value.every((id: unknown, i) => isId(id) && (i === 0 || (value[i - 1] as string) < id));
}

function isSortedBy(value: unknown, isItem: (item: readonly unknown[]) => boolean): boolean {
  if (!Array.isArray(value) || value.length > MAX_MEMBERS) return false;
  return value.every((item: unknown) => Array.isArray(item) && isItem(item)) && isIds(value.map(([id]) => id));
}

function isClock(value: unknown): boolean {
  return isVectorClock(value, MAX_MEMBERS) && value.every(([node, counter]) => isId(node) && counter <= MAX_VERSION);
}

function isGossip(value: unknown): value is Gossip {
  if (!isRecord(value) || Object.keys(value).length !== 5) return false;
  const { m, s, r, c, t } = value;
  const isEntry = ([, status, ...rest]: readonly unknown[]) => rest.length === 0 && isIntegerIn(status, 0, DOWN);
  const isRow = ([, version, ids, ...rest]: readonly unknown[]) =>
    rest.length === 0 && isIntegerIn(version, 0, MAX_VERSION) && isIds(ids);
  return isSortedBy(m, isEntry) && isSortedBy(r, isRow) && isIds(s) && isIds(t) && isClock(c);
}

type AkkaField = 'f' | 'o' | 'g' | 'c' | 't';

const FIELDS: Readonly<Record<AkkaMessage['k'], readonly AkkaField[]>> = {
  init: ['f'],
  yes: ['f'],
  no: ['f'],
  join: ['f'],
  welcome: ['f', 'o', 'g'],
  gossip: ['f', 'o', 'g'],
  status: ['f', 'o', 'c', 't'],
  beat: ['f', 'o'],
  pulse: ['f', 'o'],
};

const CHECKS: Readonly<Record<AkkaField, (value: unknown) => boolean>> = {
  f: isId,
  o: isId,
  g: isGossip,
  c: isClock,
  t: (value) => isIntegerIn(value, 0, MAX_MEMBERS),
};

/** Returns the message if it has exactly the fields of its kind and all are in range, else undefined. Never throws. */
export function decode(raw: unknown): AkkaMessage | undefined {
  return exactMessage<AkkaMessage, AkkaField>(raw, FIELDS, CHECKS);
}

const KIND_NAMES: Readonly<Record<AkkaMessage['k'], string>> = {
  init: 'init-join',
  yes: 'init-join-ack',
  no: 'init-join-nack',
  join: 'join',
  welcome: 'welcome',
  gossip: 'gossip',
  status: 'gossip-status',
  beat: 'heartbeat',
  pulse: 'heartbeat-reply',
};

export function kindOf(message: AkkaMessage): string {
  return KIND_NAMES[message.k];
}

const idsBytes = (ids: readonly string[]) => ids.reduce((sum, id) => sum + packedTextBytes(id), 0);
const clockBytes = (clock: VectorClock) => clock.reduce((sum, [node]) => sum + packedTextBytes(node) + 10, 0);

/** Returns an upper bound on the encoded size. The constants cover keys, numbers and MessagePack headers. */
export function messageBytes(message: AkkaMessage): number {
  let bytes = 40 + packedTextBytes(message.f) + ('o' in message ? packedTextBytes(message.o) : 0);
  if (message.k === 'status') bytes += clockBytes(message.c);
  if (message.k === 'gossip' || message.k === 'welcome') {
    const { m, s, r, c, t } = message.g;
    for (const [id] of m) bytes += packedTextBytes(id) + 2;
    for (const [observer, , subjects] of r) bytes += packedTextBytes(observer) + 13 + idsBytes(subjects);
    bytes += idsBytes(s) + idsBytes(t) + clockBytes(c);
  }
  return bytes;
}

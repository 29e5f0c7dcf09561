/**
 * Naive anti-entropy, with known flaws for the checkers to find. Selectable like any protocol, but not for real use.
 *
 * - A key's version is its write count. Entries with equal counts are treated as equal, whatever their values and
 *   timestamps, so concurrent writes to a key diverge permanently.
 * - There are no tombstones: any member that still has a deleted key resurrects it, and the next write restarts its
 *   count at 1.
 */
import { antiEntropyBounds, antiEntropyClaims } from '../anti-entropy/claims.ts';
import { type AntiEntropySettings, antiEntropySettings } from '../anti-entropy/settings.ts';
import { datagramLimit } from '../primitives/datagram-groups.ts';
import { applyObservation, isKey } from '../primitives/map-entry.ts';
import { fieldsOf } from '../primitives/message-shape.ts';
import { handlerOf } from '../primitives/steps.ts';
import { packedTextBytes } from '../primitives/text-size.ts';
import type { Context, Data, Protocol, SettingsSpec } from '../protocol.ts';
import { claimsLike } from './claims-like.ts';
import {
  COUNT,
  COUNT_DIGITS,
  type CountedEntry,
  type CountedMap,
  datagramsOf,
  handleMapOperation,
  isCount,
  isCountedEntry,
  KEY,
  STAMP_DIGITS,
  versionOf,
  viewOf,
} from './counted.ts';

interface NaiveAntiEntropySettings {
  readonly fanout: number;
  readonly intervalMs: number;
}

const settings: SettingsSpec<NaiveAntiEntropySettings> = {
  fanout: { ...antiEntropySettings.fanout, default: 3, source: 'hearsay' },
  intervalMs: antiEntropySettings.intervalMs,
};

/** Key, write count and timestamp of every entry that the sender has. */
type CountDigest = readonly (readonly [key: string, count: number, stamp: number])[];

type NaiveAntiEntropyMessage =
  | { readonly type: 'digest'; readonly digest: CountDigest }
  | { readonly type: 'want'; readonly keys: readonly string[] }
  | { readonly type: 'entries'; readonly entries: readonly CountedEntry[] };

/** Larger digests and requests are sent over a stream. */
const MAX_PAYLOAD_BYTES = 1100;

type NaiveAntiEntropyContext = Context<NaiveAntiEntropyMessage, NaiveAntiEntropySettings>;

function toRealSettings(naive: NaiveAntiEntropySettings): AntiEntropySettings {
  return { ...naive, mode: 'push-pull', tombstoneTtlMs: 0, signed: false };
}

export const textbookAntiEntropy: Protocol<CountedMap, NaiveAntiEntropyMessage, Data, NaiveAntiEntropySettings> = {
  name: 'textbook/anti-entropy',
  summary: 'naive anti-entropy: counts as versions, equal counts never merge, no tombstones',
  source: 'hearsay: the naive form of anti-entropy',
  role: 'map',
  workloads: ['register'],
  messageLimit: datagramLimit,
  probing: { answersLocally: true },
  settings,
  converges: true,
  claims: claimsLike(antiEntropyClaims, toRealSettings),
  bounds: (naive, conditions) => antiEntropyBounds(toRealSettings(naive), conditions),
  init: () => ({ entries: new Map() }),
  handle: handlerOf({
    start(state, restored, _, ctx) {
      for (const record of restored ?? []) {
        if (typeof record === 'string') state.entries.delete(record);
        if (!isCountedEntry(record)) continue;
        const [key] = record;
        state.entries.set(key, record);
      }
      ctx.setTimer(ctx.random.next() * ctx.settings.intervalMs, 'round');
    },
    timer(state, _, ctx) {
      sendDigests(state, ctx);
      ctx.setTimer(ctx.settings.intervalMs, 'round');
    },
    message: (state, from, _, message, ctx) => receive(state, from, message, ctx),
    operation(state, event, ctx) {
      const nextCount = (stored: CountedEntry | undefined) => (stored?.[COUNT] ?? 0) + 1;
      handleMapOperation(state.entries, event, ctx, nextCount, (entry) => store(state, entry, ctx, event.id));
    },
    leave: sendDigests,
  }),
  view: (state) => viewOf(state.entries),
  decode,
  kindOf: (message) => message.type,
};

function decode(raw: unknown): NaiveAntiEntropyMessage | undefined {
  const { type, digest, keys, entries } = fieldsOf(raw);
  if (type === 'digest') return Array.isArray(digest) && digest.every(isDigestItem) ? { type, digest } : undefined;
  if (type === 'want') return Array.isArray(keys) && keys.every(isKey) ? { type, keys } : undefined;
  return type === 'entries' && Array.isArray(entries) && entries.every(isCountedEntry) ? { type, entries } : undefined;
}

function isDigestItem(item: unknown): item is CountDigest[number] {
  if (!Array.isArray(item) || item.length !== 3) return false;
  const [key, count, stamp] = item as unknown[];
  return isKey(key) && isCount(count, COUNT_DIGITS) && isCount(stamp, STAMP_DIGITS);
}

function sendDigests(state: CountedMap, ctx: NaiveAntiEntropyContext): void {
  const digest = [...state.entries.values()].map(([key, count, stamp]) => [key, count, stamp] as const);
  const bytes = digest.reduce((sum, [key]) => sum + packedTextBytes(key) + 19, 0);
  for (const peer of ctx.peers.sample(ctx.settings.fanout)) transmit(peer, { type: 'digest', digest }, bytes, ctx);
}

function transmit(to: string, message: NaiveAntiEntropyMessage, bytes: number, ctx: NaiveAntiEntropyContext): void {
  if (bytes > MAX_PAYLOAD_BYTES) ctx.stream(to, message);
  else ctx.send(to, message);
}

function receive(
  state: CountedMap,
  from: string,
  message: NaiveAntiEntropyMessage,
  ctx: NaiveAntiEntropyContext,
): void {
  const isNewer = (key: string, count: number): boolean => count > (state.entries.get(key)?.[COUNT] ?? 0);
  switch (message.type) {
    case 'digest': {
      const remoteCounts = new Map(message.digest.map(([key, count]) => [key, count]));
      const newer = [...state.entries.values()].filter(([key, count]) => count > (remoteCounts.get(key) ?? 0));
      sendEntries(from, newer, ctx);
      const keys = [...remoteCounts].filter(([key, count]) => isNewer(key, count)).map(([key]) => key);
      const bytes = keys.reduce((sum, key) => sum + packedTextBytes(key), 0);
      if (keys.length > 0) transmit(from, { type: 'want', keys }, bytes, ctx);
      return;
    }
    case 'want': {
      const wanted = message.keys.map((key) => state.entries.get(key)).filter((entry) => entry !== undefined);
      sendEntries(from, wanted, ctx);
      return;
    }
    case 'entries':
      for (const entry of message.entries) if (isNewer(entry[KEY], entry[COUNT])) store(state, entry, ctx);
  }
}

function sendEntries(to: string, entries: readonly CountedEntry[], ctx: NaiveAntiEntropyContext): void {
  for (const group of datagramsOf(entries)) ctx.send(to, { type: 'entries', entries: group });
}

/** Stores an entry. A deletion leaves no tombstone, in memory or after a restart. */
function store(state: CountedMap, entry: CountedEntry, ctx: NaiveAntiEntropyContext, operation?: number): void {
  const [key, , , , , value] = entry;
  if (value === null) state.entries.delete(key);
  else state.entries.set(key, entry);
  ctx.persist(value === null ? key : entry);
  ctx.emit(applyObservation(key, versionOf(entry), value, operation));
}

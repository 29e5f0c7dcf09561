import { flood, markForged, replay, rewriting, withhold } from './byzantine.ts';
import { encodeVersion, parseVersion, WALL_LIMIT_MS } from './hybrid-clock.ts';
import { entriesOf, type Items } from './map-entry.ts';
import type { MapEntry } from './versioned-map.ts';

/** How far a forged version is ahead of the real one. */
const AHEAD_MS = 60_000;
const MAX_MARKED_LENGTH = 64;

type EntryValue = MapEntry['value'];

/** Returns a corrupted copy of a value, which no client wrote. */
export function corruptValue(value: EntryValue): EntryValue {
  if (typeof value === 'number') return value + 1_000_000;
  if (typeof value === 'string') return markForged(value, MAX_MARKED_LENGTH);
  return value;
}

type EntryRewrite = (version: string, value: EntryValue) => readonly [version: string, value: EntryValue];

/** Applies `change` to each entry. */
export function rewriteItems(items: Items, change: EntryRewrite): Items {
  const out: EntryValue[] = [];
  for (const { key, version, value } of entriesOf(items)) out.push(key, ...change(version, value));
  return out;
}

/** Byzantine behaviours common to all replicated maps. `rewrite` applies a change to the entries in a message. */
export function mapBehaviours<Message>(rewrite: (message: Message, change: (items: Items) => Items) => Message) {
  const behaviourOf = (change: EntryRewrite) => () =>
    rewriting<Message>((message) => rewrite(message, (items) => rewriteItems(items, change)));
  return {
    withhold,
    replay,
    flood,
    /** Sends corrupted values under the real versions. */
    corrupt: behaviourOf((version, value) => [version, corruptValue(value)]),
    /** Sends corrupted values under newer versions attributed to the original writer. */
    forge: behaviourOf((version, value) => [laterVersion(version), corruptValue(value)]),
  };
}

/** Returns a newer version attributed to the same writer. */
export function laterVersion(version: string): string {
  const parts = parseVersion(version);
  if (parts === undefined || parts.wallMs + AHEAD_MS >= WALL_LIMIT_MS) return version;
  return encodeVersion({ wallMs: parts.wallMs + AHEAD_MS, counter: parts.counter }, parts.writer, parts.life);
}

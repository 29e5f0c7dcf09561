/**
 * Naive versioned push gossip, with known flaws for the checkers to find. Selectable like any protocol, but not for
 * real use.
 *
 * - A version is the writer's count of its writes. Counts of different members are compared although they are
 *   unrelated, so an old write by a busy member beats a new one by a quiet member.
 * - Ties are never broken: two writes to a key with equal counts diverge permanently.
 * - A local write replaces the stored entry even if its count is lower, and the other members then restore the older
 *   entry.
 * - The full state is sent every round.
 */

import { datagramLimit } from '../primitives/datagram-groups.ts';
import { applyObservation } from '../primitives/map-entry.ts';
import { fieldsOf } from '../primitives/message-shape.ts';
import { handlerOf } from '../primitives/steps.ts';
import type { Context, Data, Protocol } from '../protocol.ts';
import { pushBounds, pushClaims } from '../push/claims.ts';
import { type PushSettings, pushSettings } from '../push/settings.ts';
import {
  COUNT,
  type CountedEntry,
  type CountedMap,
  datagramsOf,
  handleMapOperation,
  isCountedEntry,
  KEY,
  versionOf,
  viewOf,
} from './counted.ts';

interface NaivePushMessage {
  readonly type: 'state';
  readonly entries: readonly CountedEntry[];
}

interface NaivePushState extends CountedMap {
  /** Number of writes by this member so far. */
  count: number;
}

type NaivePushContext = Context<NaivePushMessage, PushSettings>;

export const textbookPush: Protocol<NaivePushState, NaivePushMessage, Data, PushSettings> = {
  name: 'textbook/push',
  summary: 'naive versioned push gossip: one write counter per member serves as version',
  source: 'hearsay: the naive form of simple push gossip',
  role: 'map',
  workloads: ['register'],
  messageLimit: datagramLimit,
  probing: { answersLocally: true },
  settings: pushSettings,
  converges: true,
  claims: pushClaims,
  bounds: pushBounds,
  init: () => ({ entries: new Map(), count: 0 }),
  handle: handlerOf({
    start(state, restored, _, ctx) {
      for (const record of restored ?? []) {
        if (!isCountedEntry(record)) continue;
        const [key, count, , writer, life] = record;
        state.entries.set(key, record);
        if (writer === ctx.self && life === ctx.life) state.count = Math.max(state.count, count);
      }
      ctx.setTimer(ctx.random.next() * ctx.settings.intervalMs, 'round');
    },
    timer(state, _, ctx) {
      pushState(state, ctx);
      ctx.setTimer(ctx.settings.intervalMs, 'round');
    },
    message(state, _, __, { entries }, ctx) {
      for (const entry of entries) {
        const stored = state.entries.get(entry[KEY]);
        if (stored === undefined || entry[COUNT] > stored[COUNT]) store(state, entry, ctx, undefined);
      }
    },
    operation(state, event, ctx) {
      const nextCount = () => ++state.count;
      handleMapOperation(state.entries, event, ctx, nextCount, (entry) => store(state, entry, ctx, event.id));
    },
    leave: pushState,
  }),
  view: (state) => viewOf(state.entries),
  decode,
  kindOf: (message) => message.type,
};

function decode(raw: unknown): NaivePushMessage | undefined {
  const { type, entries } = fieldsOf(raw);
  return type === 'state' && Array.isArray(entries) && entries.every(isCountedEntry) ? { type, entries } : undefined;
}

function pushState(state: NaivePushState, ctx: NaivePushContext): void {
  const groups = datagramsOf([...state.entries.values()]);
  for (const peer of ctx.peers.sample(ctx.settings.fanout)) {
    for (const entries of groups) ctx.send(peer, { type: 'state', entries });
  }
}

function store(state: NaivePushState, entry: CountedEntry, ctx: NaivePushContext, operation: number | undefined): void {
  const [key, , , , , value] = entry;
  state.entries.set(key, entry);
  ctx.persist(entry);
  ctx.emit(applyObservation(key, versionOf(entry), value, operation));
}

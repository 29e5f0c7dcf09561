/**
 * Anti-entropy, after Demers, Greene, Hauser, Irish, Larson, Shenker, Sturgis, Swinehart, Terry: "Epidemic Algorithms
 * for Replicated Database Maintenance", 1987, sections 1.3 (push, pull, push-pull) and 2 (death certificates).
 *
 * Every interval a member reconciles its versioned map with a few random peers, until both have the newer version of
 * each key. Writes, deletes and reads are served immediately from the local map.
 *
 * Any number of Byzantine members may withhold entries, replay messages or advertise versions they do not have, without
 * causing phantom values or version regressions. With `signed`, tampered and forged entries are rejected, and the
 * correct members converge.
 */

import { datagramLimit } from '../primitives/datagram-groups.ts';
import { parseVersion } from '../primitives/hybrid-clock.ts';
import { entriesOf } from '../primitives/map-entry.ts';
import {
  createReplica,
  type MapReplica,
  mergeEntry,
  operateReplica,
  restoreReplica,
  viewReplica,
} from '../primitives/replica.ts';
import { handlerOf } from '../primitives/steps.ts';
import type { MapEntry } from '../primitives/versioned-map.ts';
import type { Context, Data, Protocol } from '../protocol.ts';
import { antiEntropyBehaviours } from './byzantine.ts';
import { antiEntropyBounds, antiEntropyClaims, antiEntropyTolerates } from './claims.ts';
import { type Reply, respondTo, rootProbe } from './exchange.ts';
import { type AntiEntropyMessage, decodeMessage, type Flow, PULL, PUSH, PUSH_PULL } from './messages.ts';
import { type AntiEntropySettings, antiEntropySettings, checkAntiEntropySettings } from './settings.ts';

type AntiEntropyContext = Context<AntiEntropyMessage, AntiEntropySettings>;

const FLOWS: Readonly<Record<AntiEntropySettings['mode'], Flow>> = { push: PUSH, pull: PULL, 'push-pull': PUSH_PULL };

export const antiEntropy: Protocol<MapReplica, AntiEntropyMessage, Data, AntiEntropySettings> = {
  name: 'anti-entropy',
  summary: 'versioned map with tombstones, compared with random members every interval',
  source: 'Demers et al. 1987, sections 1.3 and 2',
  role: 'map',
  workloads: ['register'],
  messageLimit: datagramLimit,
  sharedState: {},
  probing: { answersLocally: true },
  settings: antiEntropySettings,
  converges: true,
  sparse: true,
  checkSettings: checkAntiEntropySettings,
  claims: antiEntropyClaims,
  bounds: antiEntropyBounds,
  init: (ctx) => createReplica(ctx.roster, ctx.settings.signed),
  handle: handlerOf({
    start(state, restored, _, ctx) {
      restoreReplica(state, restored ?? []);
      // Stagger the members' rounds.
      ctx.setTimer(ctx.random.next() * ctx.settings.intervalMs, 'round');
    },
    timer(state, _, ctx) {
      dropOldTombstones(state, ctx);
      startRound(state, ctx);
      ctx.setTimer(ctx.settings.intervalMs, 'round');
    },
    message: (state, from, _, message, ctx) => receive(state, from, message, ctx),
    operation: operateReplica,
    leave(state, ctx) {
      ctx.reach('exchange-upon-leave');
      // One last round hands off entries that no other member has yet.
      startRound(state, ctx);
    },
  }),
  view: viewReplica,
  decode: decodeMessage,
  kindOf: (message) => message.type,
  byzantineBehaviours: antiEntropyBehaviours,
  tolerates: antiEntropyTolerates,
  sometimes: {
    'exchange-upon-leave': { doc: 'a leaving member hands off its entries' },
    streamed: { doc: 'a response exceeds the datagram limit and goes over a stream' },
    'older-refused': { doc: 'an offered entry is older than the stored one' },
    'write-meets-tombstone': { doc: 'a value is offered for a key that has a tombstone' },
  },
};

function startRound(state: MapReplica, ctx: AntiEntropyContext): void {
  for (const peer of ctx.peers.sample(ctx.settings.fanout)) {
    ctx.send(peer, rootProbe(state.map, FLOWS[ctx.settings.mode]));
  }
}

function receive(state: MapReplica, from: string, message: AntiEntropyMessage, ctx: AntiEntropyContext): void {
  if (message.type === 'entries')
    for (const entry of entriesOf(message.items, message.signatures)) mergeOffered(state, entry, ctx);
  else sendReplies(from, respondTo(state.map, message), ctx);
}

function sendReplies(to: string, replies: readonly Reply[], ctx: AntiEntropyContext): void {
  for (const { message, stream } of replies) {
    if (stream) ctx.reach('streamed');
    if (stream) ctx.stream(to, message);
    else ctx.send(to, message);
  }
}

/** Merges a peer's entry into the map if it is newer. */
function mergeOffered(state: MapReplica, offered: MapEntry, ctx: AntiEntropyContext): void {
  const stored = state.map.get(offered.key);
  if (stored !== undefined && offered.version < stored.version) ctx.reach('older-refused');
  if (stored !== undefined && stored.value === null && offered.value !== null) ctx.reach('write-meets-tombstone');
  // An expired tombstone for an unknown key would only be dropped again.
  if (stored === undefined && offered.value === null && isExpired(offered, ctx)) return;
  mergeEntry(state, offered, ctx);
}

function isExpired(entry: MapEntry, ctx: AntiEntropyContext): boolean {
  const ttl = ctx.settings.tombstoneTtlMs;
  return ttl > 0 && (parseVersion(entry.version)?.wallMs ?? 0) < ctx.now() - ttl;
}

function dropOldTombstones(state: MapReplica, ctx: AntiEntropyContext): void {
  if (ctx.settings.tombstoneTtlMs === 0) return;
  for (const entry of state.map.sorted()) if (entry.value === null && isExpired(entry, ctx)) state.map.drop(entry.key);
}

/**
 * Plain push gossip, with no digests: Demers et al., "Epidemic Algorithms for Replicated Database Maintenance", 1987,
 * section 1.3.
 *
 * Every interval a member sends its full versioned map to a few random peers, which keep the newer version of each key.
 * There are no requests or responses. A round costs fanout times the state size even if all maps are equal, which
 * anti-entropy's digests avoid.
 *
 * Any number of Byzantine members may withhold, replay or flood. Forged and tampered messages are not detected.
 */

import { datagramLimit } from '../primitives/datagram-groups.ts';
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
import { pushBehaviours } from './byzantine.ts';
import { pushBounds, pushClaims, pushTolerates } from './claims.ts';
import { decodeMessage, type PushMessage, stateMessages } from './messages.ts';
import { type PushSettings, pushSettings } from './settings.ts';

type PushContext = Context<PushMessage, PushSettings>;

export const push: Protocol<MapReplica, PushMessage, Data, PushSettings> = {
  name: 'push',
  summary: 'versioned map, sent in full to random members every interval',
  source: 'Demers et al. 1987, section 1.3',
  role: 'map',
  workloads: ['register'],
  messageLimit: datagramLimit,
  // Every round sends the whole map in one burst of datagrams, which must fit into the receiver's socket buffer.
  sharedState: { maxBytes: 64 * 1024 },
  probing: { answersLocally: true },
  settings: pushSettings,
  converges: true,
  sparse: true,
  claims: pushClaims,
  bounds: pushBounds,
  init: (ctx) => createReplica(ctx.roster),
  handle: handlerOf({
    start(state, restored, _, ctx) {
      restoreReplica(state, restored ?? []);
      // Stagger the members' rounds.
      ctx.setTimer(ctx.random.next() * ctx.settings.intervalMs, 'round');
    },
    timer(state, _, ctx) {
      pushState(state, ctx);
      ctx.setTimer(ctx.settings.intervalMs, 'round');
    },
    message(state, _, __, { items }, ctx) {
      for (const entry of entriesOf(items)) if (!mergeEntry(state, entry, ctx)) reportStaleEntry(state, entry, ctx);
    },
    operation: operateReplica,
    // One last round hands off entries that no other member has yet.
    leave: pushState,
  }),
  view: viewReplica,
  decode: decodeMessage,
  kindOf: (message) => message.type,
  byzantineBehaviours: pushBehaviours,
  tolerates: pushTolerates,
  sometimes: {
    'older-refused': { doc: 'a pushed entry is older than the stored one' },
    'write-meets-tombstone': { doc: "a pushed value is older than its key's tombstone" },
    'told-in-parts': { doc: 'a state takes several datagrams, each of which may be lost independently' },
  },
};

/** Reports the `sometimes` conditions for a rejected entry that is older than the stored value or tombstone. */
function reportStaleEntry(state: MapReplica, entry: MapEntry, ctx: PushContext): void {
  const stored = state.map.get(entry.key);
  if (stored === undefined || stored.version <= entry.version) return;
  ctx.reach('older-refused');
  if (stored.value === null && entry.value !== null) ctx.reach('write-meets-tombstone');
}

function pushState(state: MapReplica, ctx: PushContext): void {
  const messages = stateMessages(state.map.sorted());
  if (messages.length > 1) ctx.reach('told-in-parts');
  for (const peer of ctx.peers.sample(ctx.settings.fanout)) for (const message of messages) ctx.send(peer, message);
}

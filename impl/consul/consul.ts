/**
 * Consul's membership: SWIM (Das, Gupta, Motivala, DSN 2002) as implemented by HashiCorp's memberlist, with Lifeguard
 * (Dadgar, Phillips, Currey, "Lifeguard: Local Health Awareness for More Accurate Failure Detection", arXiv 1707.00788)
 * and Serf's reconnect.
 *
 * Each interval, a member pings the next member in its shuffled list. On a timeout it tries indirect probes and a
 * stream, and without any ack it suspects the target. The suspicion timeout starts long and shrinks as others confirm
 * it. A member that misses nacks or is suspected assumes that it is unhealthy itself, and probes more slowly. Updates
 * are gossiped on a separate interval and piggybacked on probes. Full states are exchanged over streams (push-pull),
 * with dead members too.
 *
 * Precedence of updates: primitives/membership-order.ts. Messages: messages.ts. View, suspicions and refutation:
 * view.ts. Probes and local health: probing.ts. Timeouts and parameters: suspicion.ts, settings.ts, profiles.ts.
 *
 * Byzantine members: all but two may refuse to refute or replay messages, and refutation still holds for the others.
 * False suspicions, forged incarnations and invented lives are accepted, as in memberlist, where any holder of the key
 * may claim anything.
 */

import { byKey } from '../primitives/by-key.ts';
import {
  handleMembersOperation,
  knownSeeds,
  type MembershipView,
  refreshSeeds,
} from '../primitives/membership-protocol.ts';
import {
  acceptsSender,
  contactSeeds,
  currentView,
  persistChanges,
  selfUpdate,
  upCount,
} from '../primitives/membership-state.ts';
import { updateBytes } from '../primitives/membership-updates.ts';
import { probeTimeoutProblem } from '../primitives/probe-assumptions.ts';
import { pushPullScale } from '../primitives/push-pull-scale.ts';
import { handlerOf, type Restored } from '../primitives/steps.ts';
import type { Data, Protocol, ProtocolEvent } from '../protocol.ts';
import { consulBounds } from './bounds.ts';
import { consulBehaviours } from './byzantine.ts';
import { consulClaims, consulTolerates } from './claims.ts';
import { type ConsulMessage, decode, kindOf } from './messages.ts';
import { onProbeMessage, probeIndirectly, probeTick, reconnect, sendNack } from './probing.ts';
import { type ConsulGossipSettings, consulSettings, ignoredConsulSettings, pushPullPeriodMs } from './settings.ts';
import { type ConsulContext, type ConsulState, type ConsulTimer, initConsul } from './state.ts';
import {
  applyUpdate,
  endSuspicion,
  maxTransmissions,
  piggybackFor,
  restore,
  sendSync,
  stopGossipToDead,
} from './view.ts';

function start(state: ConsulState, restored: Restored, seeds: readonly string[], ctx: ConsulContext): void {
  const { settings, random } = ctx;
  if (restored !== undefined) restore(state, restored, ctx);
  state.seeds = knownSeeds(seeds, state.self, state.roster);
  if (restored !== undefined || ctx.hasFormed !== true) {
    const aliveUpdate = selfUpdate(state);
    state.queue.put(state.self, aliveUpdate, updateBytes(aliveUpdate));
  }
  // Random phases keep members that start together out of lockstep.
  ctx.setTimer(random.next() * settings.probeIntervalMs, { t: 'probe' } satisfies ConsulTimer);
  ctx.setTimer(random.next() * settings.gossipIntervalMs, { t: 'gossip' } satisfies ConsulTimer);
  // A cluster that starts formed is already in its push-pull cycle, whose period grows with the cluster size.
  const exchangeMs = ctx.hasFormed ? pushPullPeriodMs(settings, ctx.roster.length) : settings.pushPullIntervalMs;
  ctx.setTimer(random.next() * exchangeMs, { t: 'push-pull' } satisfies ConsulTimer);
  ctx.setTimer(random.next() * settings.reconnectIntervalMs, { t: 'reconnect' } satisfies ConsulTimer);
  join(state, ctx);
}

function join(state: ConsulState, ctx: ConsulContext): void {
  if (!contactSeeds(state, ctx, (peer) => sendSync(state, peer, true, ctx))) return;
  ctx.setTimer(ctx.settings.joinRetryMs, { t: 'join' } satisfies ConsulTimer);
}

function gossipTick(state: ConsulState, ctx: ConsulContext): void {
  if (state.left) return;
  ctx.setTimer(ctx.settings.gossipIntervalMs, { t: 'gossip' } satisfies ConsulTimer);
  if (state.queue.size === 0) return;
  for (const peer of state.gossipPeers.sample(ctx.settings.gossipNodes)) gossipTo(state, peer, ctx);
}

/** Sends the queued updates (`u`) to `to`, if there are any. */
function gossipTo(state: ConsulState, to: string, ctx: ConsulContext): void {
  const u = piggybackFor(state, ctx);
  if (u.length > 0) ctx.send(to, { k: 'gossip', i: state.incarnation, u });
}

function pushPullTick(state: ConsulState, ctx: ConsulContext): void {
  if (state.left) return;
  ctx.setTimer(pushPullPeriodMs(ctx.settings, upCount(state)), { t: 'push-pull' } satisfies ConsulTimer);
  for (const peer of state.up.sample(1)) sendSync(state, peer, true, ctx);
  // Members that joined through outdated seeds may be a cluster of their own.
  if (refreshSeeds(state, ctx)) join(state, ctx);
}

/** Leaves gracefully: notifies enough members directly that normal gossip reaches the rest. */
function leave(state: ConsulState, ctx: ConsulContext): void {
  if (state.left) return;
  state.left = true;
  state.fullState = undefined;
  for (const peer of state.up.sample(maxTransmissions(state, ctx))) gossipTo(state, peer, ctx);
}

function receive(state: ConsulState, from: string, fromLife: number, message: ConsulMessage, ctx: ConsulContext): void {
  if (!acceptsSender(state, from, fromLife)) return;
  const incarnation = state.incarnation;
  const isSync = message.k === 'sync';
  applyUpdate(state, state.alive(from, fromLife, message.i), false, ctx);
  for (const update of isSync ? state.table.filterUnknown(message.u) : message.u)
    applyUpdate(state, update, isSync, ctx);
  if (message.k === 'sync') {
    state.joined = true;
    // Reply if requested (`q`). A refutation also goes straight back to the sender, which may mark this member dead and
    // so exchange no gossip with it.
    if (message.q || state.incarnation !== incarnation) sendSync(state, from, false, ctx);
  } else if (message.k !== 'gossip') {
    onProbeMessage(state, from, fromLife, message, ctx);
  }
}

function onTimer(state: ConsulState, timer: ConsulTimer, ctx: ConsulContext): void {
  switch (timer.t) {
    case 'probe':
      probeTick(state, ctx);
      break;
    case 'indirect':
      probeIndirectly(state, timer.s, ctx);
      break;
    case 'nack':
      sendNack(state, timer.s, ctx);
      break;
    case 'suspicion':
      endSuspicion(state, timer, ctx);
      break;
    case 'silence':
      stopGossipToDead(state, timer);
      break;
    case 'gossip':
      gossipTick(state, ctx);
      break;
    case 'push-pull':
      pushPullTick(state, ctx);
      break;
    case 'reconnect':
      reconnect(state, ctx);
      break;
    case 'join':
      join(state, ctx);
      break;
  }
}

/** Returns the view plus local-only data: this member's health score and the round-trip times that it measured. */
function members(state: ConsulState): Data {
  const times = [...state.roundTripsMs].sort(byKey);
  const roundTripsMs = times.map(([name, ms]) => [name, Math.round(ms * 1000) / 1000]);
  return { ...currentView(state), health: state.health, roundTripsMs };
}

const step = handlerOf<ConsulState, ConsulMessage, ConsulTimer, ConsulGossipSettings>({
  start,
  message: receive,
  timer: onTimer,
  operation: (state, event, ctx) => handleMembersOperation('consul', event, () => members(state), ctx),
  leave,
});

function handle(state: ConsulState, event: ProtocolEvent<ConsulMessage>, ctx: ConsulContext): void {
  step(state, event, ctx);
  persistChanges(state, ctx);
}

export const consul: Protocol<ConsulState, ConsulMessage, MembershipView, ConsulGossipSettings> = {
  name: 'consul',
  summary:
    "SWIM as Consul's memberlist runs it, with Lifeguard's local health, dynamic suspicion timeouts and buddy system",
  source: 'HashiCorp memberlist and Serf; Dadgar, Phillips, Currey, "Lifeguard", arXiv 1707.00788',
  role: 'membership',
  workloads: ['membership'],
  settings: consulSettings,
  converges: true,
  startsFormed: true,
  syncIntervalScale: pushPullScale,
  checkSettings: probeTimeoutProblem,
  ignoredSettings: ignoredConsulSettings,
  claims: consulClaims,
  bounds: consulBounds,
  init: initConsul,
  handle,
  view: currentView,
  decode,
  kindOf,
  byzantineBehaviours: consulBehaviours,
  tolerates: consulTolerates,
  sometimes: {
    'suspicion-confirmed': { doc: 'a second member confirms a suspicion and shortens it' },
    refuted: { doc: 'a member refutes a suspicion' },
  },
};

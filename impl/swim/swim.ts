/**
 * SWIM: A. Das, I. Gupta, A. Motivala, "SWIM: Scalable Weakly-consistent Infection-style Process Group Membership
 * Protocol", DSN 2002; with memberlist's revival of dead members and full-state sync, and Lifeguard's buddy system.
 *
 * Each period, a member pings the next member in its shuffled list. On a timeout it has k others probe indirectly, and
 * without any ack by the end of the period it suspects the target. A suspect that does not refute in time is declared
 * dead. All updates are piggybacked on these messages, and a periodic full-state sync repairs what they miss. Dead
 * members are pinged occasionally, so that the sides of a healed partition merge.
 *
 * Byzantine members: all but two may refuse to refute, replay or flood. Withholding and flapping are not tolerated,
 * since a silent member is rightly suspected. With `signed`, an incarnation needs its owner's signature, and all but
 * two may also accuse, forge, truncate signatures or invent members. Without it, any suspicion is accepted (signing.ts,
 * claims.ts).
 *
 * Precedence of updates: primitives/membership-order.ts. Messages: messages.ts. View and refutation: view.ts. Probes:
 * probing.ts.
 */

import { isUp, SUSPECT } from '../primitives/membership-order.ts';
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
import { pushPullScale } from '../primitives/push-pull-scale.ts';
import { handlerOf, type Restored } from '../primitives/steps.ts';
import { STATUS } from '../primitives/update-fields.ts';
import type { Protocol, ProtocolEvent } from '../protocol.ts';
import { swimBounds } from './bounds.ts';
import { swimBehaviours } from './byzantine.ts';
import { swimClaims, swimTolerates } from './claims.ts';
import { decode, kindOf, type SwimMessage } from './messages.ts';
import { contactDead, onProbeMessage, pingNow, probeIndirectly, probePeriod } from './probing.ts';
import { checkSwimSettings, type SwimSettings, swimSettings, syncPeriodMs } from './settings.ts';
import { signMessage, verifyMessage } from './signing.ts';
import { initSwim, type SwimContext, type SwimState, type SwimTimer } from './state.ts';
import {
  applySenderAlive,
  applyUpdate,
  endSuspicion,
  restore,
  retransmitLimit,
  sendSync,
  sendUpdates,
  sizeOf,
} from './view.ts';

function start(state: SwimState, restored: Restored, seeds: readonly string[], ctx: SwimContext): void {
  const { settings, random } = ctx;
  if (restored !== undefined) restore(state, restored, ctx);
  state.seeds = knownSeeds(seeds, state.self, state.roster);
  if (restored !== undefined || ctx.hasFormed !== true) {
    const aliveUpdate = selfUpdate(state);
    state.queue.put(state.self, aliveUpdate, sizeOf(aliveUpdate, ctx));
  }
  // Random phases keep members that start together out of lockstep.
  ctx.setTimer(random.next() * settings.probeIntervalMs, { t: 'probe' } satisfies SwimTimer);
  // A cluster that starts formed is already in its sync cycle, whose period grows with the cluster size.
  const syncMs = ctx.hasFormed ? syncPeriodMs(settings, ctx.roster.length) : settings.syncIntervalMs;
  ctx.setTimer(random.next() * syncMs, { t: 'sync' } satisfies SwimTimer);
  ctx.setTimer(random.next() * settings.deadContactIntervalMs, { t: 'contact' } satisfies SwimTimer);
  join(state, ctx);
}

function join(state: SwimState, ctx: SwimContext): void {
  if (!contactSeeds(state, ctx, (peer) => sendSync(state, peer, true, ctx))) return;
  ctx.setTimer(ctx.settings.joinRetryMs, { t: 'join' } satisfies SwimTimer);
}

function syncPeriod(state: SwimState, ctx: SwimContext): void {
  if (state.left) return;
  ctx.setTimer(syncPeriodMs(ctx.settings, upCount(state)), { t: 'sync' } satisfies SwimTimer);
  for (const peer of state.up.sample(1)) sendSync(state, peer, true, ctx);
  // Members that joined through outdated seeds may be a cluster of their own.
  if (refreshSeeds(state, ctx)) join(state, ctx);
}

/** Leaves gracefully: notifies enough members directly that normal gossip reaches the rest. */
function leave(state: SwimState, ctx: SwimContext): void {
  if (state.left) return;
  state.left = true;
  state.fullState = undefined;
  for (const peer of state.up.sample(retransmitLimit(state, ctx))) sendUpdates(state, peer, ctx);
}

function onMessage(state: SwimState, from: string, fromLife: number, received: SwimMessage, ctx: SwimContext): void {
  if (!acceptsSender(state, from, fromLife)) return;
  const before = state.table.get(from);
  const message = ctx.settings.signed ? verifyMessage(state, from, fromLife, received, ctx) : received;
  if (message === undefined) {
    state.ignored++;
    return;
  }
  const incarnation = state.incarnation;
  const { k: kind, u: updates } = message;
  const isSync = kind === 'sync';
  applySenderAlive(state, from, fromLife, message.i, ctx);
  for (const update of isSync ? state.table.filterUnknown(updates) : updates) applyUpdate(state, update, isSync, ctx);
  if (isSync) {
    if (state.left) ctx.reach('sync-races-leave');
    state.joined = true;
    if (message.q) sendSync(state, from, false, ctx);
  } else if (kind !== 'news') {
    onProbeMessage(state, from, fromLife, message, ctx);
  }
  // The reply to a ping or a sync request (`q`) already carries the new incarnation.
  const hasReplied = kind === 'ping' || (isSync && message.q);
  if (state.incarnation !== incarnation && !hasReplied) sendUpdates(state, from, ctx);
  if (before !== undefined && !isUp(before) && isUp(state.table.get(from)) && !isSync)
    syncWithRevived(state, from, ctx);
  if (ctx.settings.signed) pingNewSuspects(state, ctx);
}

/** Signed mode: pings each member that the current message made a suspect, so that it can refute immediately. */
function pingNewSuspects(state: SwimState, ctx: SwimContext): void {
  for (const name of state.changed) if (state.table.get(name)?.[STATUS] === SUSPECT) pingNow(state, name, ctx);
}

/** Starts a full-state sync with a member that was marked dead and has reappeared, at most once per protocol period. */
function syncWithRevived(state: SwimState, name: string, ctx: SwimContext): void {
  const now = ctx.monotonic();
  if (now - state.lastRevivalSync < ctx.settings.probeIntervalMs) return;
  state.lastRevivalSync = now;
  sendSync(state, name, true, ctx);
}

function onTimer(state: SwimState, timer: SwimTimer, ctx: SwimContext): void {
  switch (timer.t) {
    case 'probe':
      probePeriod(state, ctx);
      break;
    case 'indirect':
      probeIndirectly(state, timer.s, ctx);
      break;
    case 'suspicion':
      endSuspicion(state, timer, ctx);
      break;
    case 'join':
      join(state, ctx);
      break;
    case 'sync':
      syncPeriod(state, ctx);
      break;
    case 'contact':
      contactDead(state, ctx);
      break;
  }
}

/** Wraps the context so that all outgoing messages are signed. */
function withSigning(state: SwimState, ctx: SwimContext): SwimContext {
  return {
    ...ctx,
    send: (to, message) => ctx.send(to, signMessage(state, message, ctx)),
    stream: (to, message) => ctx.stream(to, signMessage(state, message, ctx)),
  };
}

function isRateLimited(state: SwimState, event: ProtocolEvent<SwimMessage>, ctx: SwimContext): boolean {
  if (event.type !== 'message') return false;
  if (state.limiter.admits(event.from, ctx.settings.peerMessagesPerSecond, ctx)) return false;
  ctx.reach('limited');
  return true;
}

const step = handlerOf<SwimState, SwimMessage, SwimTimer, SwimSettings>({
  start,
  message: onMessage,
  timer: onTimer,
  operation: (state, event, ctx) => handleMembersOperation('swim', event, () => currentView(state), ctx),
  leave,
});

function handle(state: SwimState, event: ProtocolEvent<SwimMessage>, baseCtx: SwimContext): void {
  if (isRateLimited(state, event, baseCtx)) return;
  const ctx = baseCtx.settings.signed ? withSigning(state, baseCtx) : baseCtx;
  step(state, event, ctx);
  persistChanges(state, ctx);
}

export const swim: Protocol<SwimState, SwimMessage, MembershipView, SwimSettings> = {
  name: 'swim',
  summary: 'membership by probes, suspicion, refutation and piggybacked gossip',
  source: 'Das, Gupta, Motivala, "SWIM", DSN 2002; memberlist; Lifeguard (arXiv 1707.00788)',
  role: 'membership',
  workloads: ['membership'],
  settings: swimSettings,
  converges: true,
  startsFormed: true,
  syncIntervalScale: pushPullScale,
  checkSettings: checkSwimSettings,
  claims: swimClaims,
  bounds: swimBounds,
  init: initSwim,
  handle,
  view: currentView,
  decode,
  kindOf,
  byzantineBehaviours: swimBehaviours,
  tolerates: swimTolerates,
  sometimes: {
    'suspicion-refuted': { doc: 'a suspect is found alive at a higher incarnation' },
    'refuted-while-partitioned': { doc: 'a suspicion is refuted while members are partitioned', during: ['partition'] },
    'dead-revived': { doc: 'a member that was marked dead is found alive, in the same life' },
    'suspicion-prolonged': { doc: 'a suspicion is extended because the observer itself was paused' },
    'saved-by-another': { doc: 'the direct probe is lost, and the ack arrives through another member' },
    'sync-races-leave': { doc: 'a full-state sync (push-pull) reaches a member that is leaving' },
    limited: { doc: 'a message is dropped because its sender has sent more than `peerMessagesPerSecond`, where set' },
  },
};

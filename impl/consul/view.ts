/** A Consul member's view: applies updates, runs suspicion timers, and refutes suspicions of itself. */

import { DEAD, isUp, SUSPECT, supersedes, type Update } from '../primitives/membership-order.ts';
import {
  fullState,
  hasUpdates,
  markChanged,
  NO_UPDATES,
  piggybackUpdates,
  refute,
  reportStatusChange,
  restoreMembership,
  storeUpdate,
  upCount,
} from '../primitives/membership-state.ts';
import { roomForUpdates, updateBytes } from '../primitives/membership-updates.ts';
import { INCARNATION, LIFE, NAME, STATUS } from '../primitives/update-fields.ts';
import type { Data } from '../protocol.ts';
import { syncPadding } from './messages.ts';
import { type ConsulContext, type ConsulState, type ConsulTimer, changeHealth } from './state.ts';
import {
  confirm,
  confirmationsOf,
  expectedConfirmations,
  remainingOf,
  retransmitLimit,
  type Suspicion,
  suspicionTimeoutMs,
} from './suspicion.ts';

/** Returns how many times an update is transmitted at the currently known cluster size. */
export function maxTransmissions(state: ConsulState, ctx: ConsulContext): number {
  return retransmitLimit(ctx.settings.retransmitMultiplier, upCount(state));
}

/**
 * Applies one membership update. In a push-pull sync, `dead` about a member that is up locally is downgraded to
 * `suspect`, as in memberlist's mergeState: it may be the other side's view of a partition, and the member can still
 * refute it.
 */
export function applyUpdate(state: ConsulState, update: Update, isSync: boolean, ctx: ConsulContext): void {
  const name = update[NAME];
  if (name === state.self) {
    onUpdateAboutSelf(state, update, ctx);
    return;
  }
  if (!state.roster.has(name)) {
    state.ignored++;
    return;
  }
  const stored = state.table.get(name);
  if (stored === undefined) {
    acceptUpdate(state, update, ctx);
    return;
  }
  const isDowngraded = isSync && update[STATUS] === DEAD && isUp(stored) && stored[LIFE] === update[LIFE];
  const incoming: Update = isDowngraded ? [name, update[LIFE], update[INCARNATION], SUSPECT, state.self] : update;
  if (supersedes(incoming, stored)) acceptUpdate(state, incoming, ctx);
  // Updates are totally ordered: if neither supersedes the other, they have the same life, incarnation and status.
  else if (incoming[STATUS] === SUSPECT && !supersedes(stored, incoming)) confirmSuspicion(state, incoming, ctx);
}

/** Stores `update`, which overrides the current view entry, then queues it for gossip and reports it. */
function acceptUpdate(state: ConsulState, update: Update, ctx: ConsulContext): void {
  const [name] = update;
  const before = state.table.get(name);
  storeEntry(state, update, ctx);
  markChanged(state, name);
  state.queue.put(name, update, updateBytes(update));
  reportStatusChange(before, update, ctx);
}

/** Stores a view entry. Starts the timer of a suspicion, or the period in which a dead member still gets gossip. */
function storeEntry(state: ConsulState, update: Update, ctx: ConsulContext): void {
  const [name, life, incarnation, status] = update;
  const before = state.table.get(name);
  storeUpdate(state, update, ctx);
  if (before !== undefined && before[LIFE] !== life) state.roundTripsMs.delete(name);
  if (isUp(update)) state.gossipPeers.add(name);
  if (status === DEAD && state.gossipPeers.has(name)) {
    const timer: ConsulTimer = { t: 'silence', n: name, l: life, i: incarnation };
    ctx.setTimer(ctx.settings.gossipToTheDeadMs, timer);
  } else if (!isUp(update)) {
    state.gossipPeers.remove(name);
  }
  if (status === SUSPECT) startSuspicion(state, update, ctx);
  else state.suspicions.delete(name);
}

/**
 * Stops gossiping to a member that has been dead for `gossipToTheDeadMs`. The timer has its name (`n`), life (`l`) and
 * incarnation (`i`).
 */
export function stopGossipToDead(state: ConsulState, timer: Extract<ConsulTimer, { t: 'silence' }>): void {
  const stored = state.table.get(timer.n);
  if (stored !== undefined && stored[STATUS] === DEAD && stored[LIFE] === timer.l && stored[INCARNATION] === timer.i) {
    state.gossipPeers.remove(timer.n);
  }
}

function startSuspicion(state: ConsulState, update: Update, ctx: ConsulContext): void {
  const [name, life, incarnation, , by = ''] = update;
  const { settings } = ctx;
  const n = upCount(state);
  const minMs = suspicionTimeoutMs(settings.suspicionMultiplier, n, settings.probeIntervalMs);
  const suspicion: Suspicion = {
    life,
    incarnation,
    startedAt: ctx.monotonic(),
    minMs,
    maxMs: minMs * settings.suspicionMaxMultiplier,
    k: settings.lhaSuspicion ? expectedConfirmations(settings.confirmations, n) : 0,
    suspecters: new Set([by]),
  };
  state.suspicions.set(name, suspicion);
  setSuspicionTimer(name, suspicion, ctx);
}

/**
 * Sets a suspicion's timer. Timers cannot be cancelled, so each carries the confirmation count to identify the current
 * one.
 */
function setSuspicionTimer(name: string, suspicion: Suspicion, ctx: ConsulContext): void {
  const { life, incarnation } = suspicion;
  const timer: ConsulTimer = { t: 'suspicion', n: name, l: life, i: incarnation, c: confirmationsOf(suspicion) };
  ctx.setTimer(Math.max(0, remainingOf(suspicion, ctx.monotonic())), timer);
}

/**
 * Handles an independent confirmation of a suspicion. The first K are regossiped and shorten the timeout (Lifeguard).
 */
function confirmSuspicion(state: ConsulState, update: Update, ctx: ConsulContext): void {
  const [name, , , , by] = update;
  const suspicion = state.suspicions.get(name);
  if (suspicion === undefined || by === undefined) return;
  if (!confirm(suspicion, by)) return;
  ctx.reach('suspicion-confirmed');
  state.queue.put(name, update, updateBytes(update));
  setSuspicionTimer(name, suspicion, ctx);
}

type SuspicionTimer = Extract<ConsulTimer, { t: 'suspicion' }>;

/**
 * Declares a suspect dead when its suspicion times out unrefuted. The timer is stale unless its life (`l`), incarnation
 * (`i`) and confirmation count (`c`) still match.
 */
export function endSuspicion(state: ConsulState, timer: SuspicionTimer, ctx: ConsulContext): void {
  const suspicion = state.suspicions.get(timer.n);
  if (suspicion === undefined || suspicion.life !== timer.l || suspicion.incarnation !== timer.i) return;
  if (confirmationsOf(suspicion) !== timer.c || state.left) return;
  acceptUpdate(state, [timer.n, timer.l, timer.i, DEAD, state.self], ctx);
}

/** Refutes a suspicion of this member, and worsens its local health score, since it may be the one that is slow. */
function onUpdateAboutSelf(state: ConsulState, update: Update, ctx: ConsulContext): void {
  if (!refute(state, update, updateBytes, ctx)) return;
  ctx.reach('refuted');
  changeHealth(state, 1, ctx);
}

/**
 * Returns the updates to piggyback on a message, leaving room for `extraText`. `first` precedes the queued updates: a
 * suspicion that its subject must hear about (Lifeguard's buddy system).
 */
export function piggybackFor(
  state: ConsulState,
  ctx: ConsulContext,
  extraText?: string,
  first?: Update,
): readonly Update[] {
  if (!hasUpdates(state, first)) return NO_UPDATES;
  const entries = ctx.settings.piggybackEntries;
  const budget = { entries, bytes: roomForUpdates(extraText), times: maxTransmissions(state, ctx) };
  return piggybackUpdates(state, first, budget, updateBytes);
}

/** Sends the full state, including this member, over a stream (push-pull). */
export function sendSync(state: ConsulState, to: string, wantsReply: boolean, ctx: ConsulContext): void {
  const u = fullState(state);
  const padding = syncPadding(u.length, ctx.settings.stateBytes);
  ctx.stream(to, { k: 'sync', q: wantsReply, i: state.incarnation, u, d: padding });
}

/** Restores the view from the records that this life persisted. */
export function restore(state: ConsulState, records: readonly Data[], ctx: ConsulContext): void {
  restoreMembership(state, records, (update) => storeEntry(state, update, ctx), ctx);
}

/** A SWIM member's view: applies updates, runs suspicion timers, and refutes suspicions of itself. */

import { ALIVE, DEAD, isUp, SUSPECT, supersedes, type Update } from '../primitives/membership-order.ts';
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
import { MIN_UPDATE_BYTES, roomForUpdates, updateBytes } from '../primitives/membership-updates.ts';
import { logarithmicLimit } from '../primitives/suspicion.ts';
import { INCARNATION, LIFE, NAME, STATUS } from '../primitives/update-fields.ts';
import type { Data } from '../protocol.ts';
import type { SwimMessage } from './messages.ts';
import { suspicionMs } from './settings.ts';
import { restoreProofs, SIGNATURE_BYTES } from './signing.ts';
import type { SwimContext, SwimState, SwimTimer } from './state.ts';

/** Returns how many times an update is piggybacked at the currently known cluster size. */
export function retransmitLimit(state: SwimState, ctx: SwimContext): number {
  return logarithmicLimit(ctx.settings.retransmitMultiplier, upCount(state));
}

const signedBytes = (update: Update): number => updateBytes(update) + SIGNATURE_BYTES;

/** Returns the function that bounds an update's encoded size, with its signature in signed mode. */
function sizer({ settings }: SwimContext): (update: Update) => number {
  return settings.signed ? signedBytes : updateBytes;
}

/** Returns an upper bound on an update's encoded size, in bytes. */
export function sizeOf(update: Update, ctx: SwimContext): number {
  return sizer(ctx)(update);
}

/** Returns the bytes available for piggybacked updates, after any signatures of the sender and of `target`. */
function roomFor(ctx: SwimContext, target?: string): number {
  return roomForUpdates(target) - (ctx.settings.signed ? 2 * SIGNATURE_BYTES : 0);
}

/**
 * Applies one membership update. In a full-state sync, `dead` about a member that is up locally is downgraded to
 * `suspect`, as in memberlist's mergeState: it may be the other side's view of a partition, and the member can still
 * refute it. Signed mode downgrades every such report, since it may be forged.
 */
export function applyUpdate(state: SwimState, update: Update, isSync: boolean, ctx: SwimContext): void {
  const name = update[NAME];
  const stored = state.table.get(name);
  if (stored === undefined) {
    if (name === state.self) refute(state, update, sizer(ctx), ctx);
    else if (state.roster.has(name)) acceptUpdate(state, update, ctx);
    else state.ignored++;
    return;
  }
  if (!supersedes(update, stored)) return;
  const isUntrusted = isSync || ctx.settings.signed;
  if (isUntrusted && update[STATUS] === DEAD && isUp(stored) && stored[LIFE] === update[LIFE]) {
    const suspicion: Update = [name, update[LIFE], update[INCARNATION], SUSPECT, state.self];
    if (supersedes(suspicion, stored)) acceptUpdate(state, suspicion, ctx);
    return;
  }
  acceptUpdate(state, update, ctx);
}

/** Applies the implicit `alive` that every message carries for its sender. Usually the view already has it. */
export function applySenderAlive(
  state: SwimState,
  from: string,
  life: number,
  incarnation: number,
  ctx: SwimContext,
): void {
  const stored = state.table.get(from);
  if (stored !== undefined && stored[LIFE] === life && stored[INCARNATION] >= incarnation) return;
  applyUpdate(state, state.alive(from, life, incarnation), false, ctx);
}

/** Stores `update`, which overrides the current view entry, then queues it for dissemination and reports it. */
export function acceptUpdate(state: SwimState, update: Update, ctx: SwimContext): void {
  const { [NAME]: name, [LIFE]: life, [STATUS]: status } = update;
  const before = state.table.get(name);
  if (status === ALIVE && before?.[LIFE] === life && before[STATUS] !== ALIVE) {
    ctx.reach(before[STATUS] === SUSPECT ? 'suspicion-refuted' : 'dead-revived');
    if (before[STATUS] === SUSPECT) ctx.reach('refuted-while-partitioned');
  }
  storeEntry(state, update, ctx);
  markChanged(state, name);
  state.queue.put(name, update, sizeOf(update, ctx));
  reportStatusChange(before, update, ctx);
}

/** Stores a view entry, and starts the suspicion timer if it is a suspicion. */
function storeEntry(state: SwimState, update: Update, ctx: SwimContext): void {
  storeUpdate(state, update, ctx);
  if (update[STATUS] !== SUSPECT) return;
  const { [NAME]: n, [LIFE]: l, [INCARNATION]: i } = update;
  const delayMs = suspicionMs(ctx.settings, upCount(state));
  ctx.setTimer(delayMs, { t: 'suspicion', n, l, i, due: ctx.monotonic() + delayMs } satisfies SwimTimer);
}

/**
 * Declares a suspect dead when its suspicion times out unrefuted. The timer has its name (`n`), life (`l`) and
 * incarnation (`i`).
 */
export function endSuspicion(state: SwimState, timer: Extract<SwimTimer, { t: 'suspicion' }>, ctx: SwimContext): void {
  const stored = state.table.get(timer.n);
  if (stored === undefined || state.left) return;
  if (stored[LIFE] !== timer.l || stored[INCARNATION] !== timer.i || stored[STATUS] !== SUSPECT) return;
  const now = ctx.monotonic();
  if (now - timer.due > ctx.settings.probeIntervalMs) {
    // This member was paused and could not have received a refutation, so restart the timeout (as in Lifeguard).
    ctx.reach('suspicion-prolonged');
    const delayMs = suspicionMs(ctx.settings, upCount(state));
    ctx.setTimer(delayMs, { ...timer, due: now + delayMs } satisfies SwimTimer);
    return;
  }
  acceptUpdate(state, [timer.n, timer.l, timer.i, DEAD, state.self], ctx);
}

/**
 * Returns the updates to piggyback on a message to `to`. If `to` is marked suspect or dead, that entry goes first so
 * that it can refute (Lifeguard's buddy system, extended to dead members). Queued updates follow.
 */
export function piggybackFor(state: SwimState, to: string, ctx: SwimContext, target?: string): readonly Update[] {
  const stored = state.table.get(to);
  const suspicion = stored !== undefined && stored[STATUS] !== ALIVE ? stored : undefined;
  if (!hasUpdates(state, suspicion)) return NO_UPDATES;
  const entries = ctx.settings.piggybackEntries;
  const budget = { entries, bytes: roomFor(ctx, target), times: retransmitLimit(state, ctx) };
  return piggybackUpdates(state, suspicion, budget, sizer(ctx));
}

/** Sends the queued updates to `to` in a message of their own (`news`), without requesting a reply. */
export function sendUpdates(state: SwimState, to: string, ctx: SwimContext): void {
  ctx.send(to, { k: 'news', i: state.incarnation, u: piggybackFor(state, to, ctx) });
}

/** Returns the encoded size of a full state. The result for the last list is cached. */
function bytesOf(state: SwimState, updates: readonly Update[], ctx: SwimContext): number {
  if (state.syncSize?.updates === updates) return state.syncSize.bytes;
  const bytes = updates.reduce((sum, update) => sum + sizeOf(update, ctx), 0);
  state.syncSize = { updates, bytes };
  return bytes;
}

/** Sends the full state: in a datagram if it fits, otherwise over a stream. */
export function sendSync(state: SwimState, to: string, wantsReply: boolean, ctx: SwimContext): void {
  const updates = fullState(state);
  const message: SwimMessage = { k: 'sync', q: wantsReply, i: state.incarnation, u: updates };
  const room = roomFor(ctx);
  // Skip measuring if this many updates cannot fit even with the shortest names.
  const isLong = updates.length * MIN_UPDATE_BYTES > room;
  if (!isLong && bytesOf(state, updates, ctx) <= room) ctx.send(to, message);
  else ctx.stream(to, message);
}

/** Restores the view from the records that this life persisted. */
export function restore(state: SwimState, records: readonly Data[], ctx: SwimContext): void {
  restoreProofs(state, records);
  restoreMembership(state, records, (update) => storeEntry(state, update, ctx), ctx);
}

/**
 * Failure detection (SWIM, sections 3.1 and 4.2): direct and indirect probes, and suspicion of unresponsive members.
 */

import { ALIVE, SUSPECT } from '../primitives/membership-order.ts';
import { INCARNATION, LIFE, NAME, STATUS } from '../primitives/update-fields.ts';
import type { SwimMessage } from './messages.ts';
import type { SwimContext, SwimState, SwimTimer } from './state.ts';
import { acceptUpdate, applyUpdate, piggybackFor } from './view.ts';

function nextSequence(state: SwimState): number {
  state.sequence = (state.sequence + 1) & 0x7fffffff;
  return state.sequence;
}

function sendPing(state: SwimState, to: string, sequence: number, ctx: SwimContext): void {
  ctx.send(to, { k: 'ping', s: sequence, i: state.incarnation, u: piggybackFor(state, to, ctx) });
}

/** Sends a ping outside the probe schedule, only for the updates in its ack. A missing ack has no effect. */
export function pingNow(state: SwimState, to: string, ctx: SwimContext): void {
  sendPing(state, to, nextSequence(state), ctx);
}

/** Ends one protocol period and starts the next. */
export function probePeriod(state: SwimState, ctx: SwimContext): void {
  if (state.left) return;
  const intervalMs = ctx.settings.probeIntervalMs;
  const now = ctx.monotonic();
  // After a local pause, a missing ack says nothing about the target.
  const wasPaused = state.probeDue !== undefined && now - state.probeDue > intervalMs;
  if (!wasPaused) suspectIfUnacked(state, ctx);
  state.oldRelays = state.relays;
  // An empty map can be shared, which saves an allocation.
  if (state.relays.size > 0) state.relays = new Map();
  state.probeDue = now + intervalMs;
  ctx.setTimer(intervalMs, { t: 'probe' } satisfies SwimTimer);
  const target = state.probeOrder.next(ctx.random);
  if (target === undefined) {
    state.probe = undefined;
    return;
  }
  const sequence = nextSequence(state);
  state.probe = { target, sequence, entry: state.table.get(target), acked: false };
  sendPing(state, target, sequence, ctx);
  ctx.setTimer(ctx.settings.probeTimeoutMs, { t: 'indirect', s: sequence } satisfies SwimTimer);
}

function suspectIfUnacked(state: SwimState, ctx: SwimContext): void {
  const probe = state.probe;
  if (probe === undefined || probe.acked) return;
  const entry = state.table.get(probe.target);
  // Do not suspect a target that has raised its incarnation since the probe began, or is already suspected.
  if (entry === undefined || entry !== probe.entry || entry[STATUS] !== ALIVE) return;
  acceptUpdate(state, [entry[NAME], entry[LIFE], entry[INCARNATION], SUSPECT, state.self], ctx);
}

export function probeIndirectly(state: SwimState, sequence: number, ctx: SwimContext): void {
  const probe = state.probe;
  if (probe === undefined || probe.sequence !== sequence || probe.acked || state.left) return;
  const { target } = probe;
  for (const helper of state.up.sample(ctx.settings.indirectProbes, target)) {
    const updates = piggybackFor(state, helper, ctx, target);
    ctx.send(helper, { k: 'req', s: sequence, t: target, i: state.incarnation, u: updates });
  }
}

/** Replies to and forwards probe messages. The caller has already applied their piggybacked updates. */
export function onProbeMessage(
  state: SwimState,
  from: string,
  fromLife: number,
  message: Exclude<SwimMessage, { k: 'sync' | 'news' }>,
  ctx: SwimContext,
): void {
  switch (message.k) {
    case 'ping':
      ctx.send(from, { k: 'ack', s: message.s, i: state.incarnation, u: piggybackFor(state, from, ctx) });
      return;
    case 'req': {
      if (message.t === state.self || !state.roster.has(message.t)) return;
      const sequence = nextSequence(state);
      state.relays.set(sequence, { requester: from, sequence: message.s });
      sendPing(state, message.t, sequence, ctx);
      return;
    }
    case 'ack': {
      recordAck(state, from, message.s);
      const relay = state.relays.get(message.s) ?? state.oldRelays.get(message.s);
      if (relay === undefined) return;
      const updates = piggybackFor(state, relay.requester, ctx, from);
      ctx.send(relay.requester, {
        k: 'iack',
        s: relay.sequence,
        t: from,
        l: fromLife,
        j: message.i,
        i: state.incarnation,
        u: updates,
      });
      return;
    }
    case 'iack':
      applyUpdate(state, state.alive(message.t, message.l, message.j), false, ctx);
      if (state.probe?.acked === false && state.probe.sequence === message.s) ctx.reach('saved-by-another');
      recordAck(state, message.t, message.s);
      return;
  }
}

function recordAck(state: SwimState, target: string, sequence: number): void {
  const probe = state.probe;
  if (probe !== undefined && probe.sequence === sequence && probe.target === target) probe.acked = true;
}

/**
 * Pings a dead member with its `dead` entry, so that it refutes if it is alive. Not in the paper; memberlist gossips
 * instead.
 */
export function contactDead(state: SwimState, ctx: SwimContext): void {
  if (state.left) return;
  ctx.setTimer(ctx.settings.deadContactIntervalMs, { t: 'contact' } satisfies SwimTimer);
  const name = state.deadOrder.next(ctx.random);
  if (name !== undefined) sendPing(state, name, nextSequence(state), ctx);
}

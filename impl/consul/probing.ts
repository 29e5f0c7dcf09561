/**
 * Failure detection: direct, indirect and fallback probes, slowed down by the local health score (Lifeguard LHA-Probe).
 */
import { SUSPECT, type Update } from '../primitives/membership-order.ts';
import { upCount } from '../primitives/membership-state.ts';
import { STATUS } from '../primitives/update-fields.ts';
import { COORDINATES, type ConsulMessage } from './messages.ts';
import { nackDelayMs } from './settings.ts';
import { type ConsulContext, type ConsulState, type ConsulTimer, changeHealth } from './state.ts';
import { applyUpdate, piggybackFor, sendSync } from './view.ts';

/** Weight of a new sample in the smoothed round-trip time (RFC 6298, section 2). */
const ROUND_TRIP_WEIGHT = 1 / 8;

const NO_MEMBERS: readonly string[] = [];

function nextSequence(state: ConsulState): number {
  state.sequence = (state.sequence + 1) % 2 ** 31;
  return state.sequence;
}

/**
 * Handles one probe interval. An unacked probe fails once its intervals are used up, and no other starts until then, as
 * in memberlist, where a probe that outlasts its tick displaces the following ones.
 */
export function probeTick(state: ConsulState, ctx: ConsulContext): void {
  if (state.left) return;
  ctx.setTimer(ctx.settings.probeIntervalMs, { t: 'probe' } satisfies ConsulTimer);
  state.oldRelays = state.relays;
  // An empty map can be shared, which saves an allocation.
  if (state.relays.size > 0) state.relays = new Map();
  const inProgress = state.probe;
  if (inProgress !== undefined && !inProgress.acked) {
    inProgress.intervalsLeft--;
    if (inProgress.intervalsLeft > 0) return;
    failProbe(state, ctx);
  }
  state.probe = undefined;
  const target = state.probeOrder.next(ctx.random);
  const entry = target === undefined ? undefined : state.table.get(target);
  if (target !== undefined && entry !== undefined) startProbe(state, target, entry, ctx);
}

function startProbe(state: ConsulState, target: string, entry: Update, ctx: ConsulContext): void {
  const { settings } = ctx;
  const sequence = nextSequence(state);
  const scale = state.health + 1;
  state.probe = {
    target,
    sequence,
    entry,
    sentAt: ctx.monotonic(),
    intervalsLeft: scale,
    helpers: NO_MEMBERS,
    nacks: NO_MEMBERS,
    acked: false,
  };
  const suspicion = settings.buddy && entry[STATUS] === SUSPECT ? entry : undefined;
  ctx.send(target, { k: 'ping', s: sequence, i: state.incarnation, u: piggybackFor(state, ctx, undefined, suspicion) });
  const timeoutMs = settings.probeTimeoutMs * (settings.scaleProbeTimeout ? scale : 1);
  ctx.setTimer(timeoutMs, { t: 'indirect', s: sequence } satisfies ConsulTimer);
}

/**
 * Suspects the target of a failed probe. As in memberlist, local health worsens by one per missing nack, or by one
 * without helpers.
 */
function failProbe(state: ConsulState, ctx: ConsulContext): void {
  const probe = state.probe;
  if (probe === undefined) return;
  changeHealth(state, probe.helpers.length > 0 ? probe.helpers.length - probe.nacks.length : 1, ctx);
  const [name, life, incarnation] = probe.entry;
  // Uses the incarnation from the start of the probe, so a target that has refuted since is not suspected.
  applyUpdate(state, [name, life, incarnation, SUSPECT, state.self], false, ctx);
}

export function probeIndirectly(state: ConsulState, sequence: number, ctx: ConsulContext): void {
  const probe = state.probe;
  if (probe === undefined || probe.sequence !== sequence || probe.acked || state.left) return;
  const { settings } = ctx;
  const { target } = probe;
  probe.helpers = state.up.sample(settings.indirectProbes, target);
  for (const helper of probe.helpers) {
    const u = piggybackFor(state, ctx, target);
    ctx.send(helper, { k: 'req', s: sequence, t: target, n: settings.lhaProbe, i: state.incarnation, u });
  }
  if (settings.fallbackProbe) ctx.stream(target, { k: 'sping', s: sequence, i: state.incarnation, u: [] });
}

/** Replies to and forwards probe messages. The caller has already applied their piggybacked updates. */
export function onProbeMessage(
  state: ConsulState,
  from: string,
  fromLife: number,
  message: Exclude<ConsulMessage, { k: 'sync' | 'gossip' }>,
  ctx: ConsulContext,
): void {
  switch (message.k) {
    case 'ping':
      sendAck(state, from, message.s, ctx);
      return;
    case 'sping':
      ctx.stream(from, { k: 'sack', s: message.s, i: state.incarnation, u: [] });
      return;
    case 'req':
      onPingReq(state, from, message, ctx);
      return;
    case 'ack':
      recordRoundTrip(state, from, message.s, ctx);
      recordAck(state, from, message.s, ctx);
      forwardAck(state, from, fromLife, message, ctx);
      return;
    case 'sack':
      recordAck(state, from, message.s, ctx);
      return;
    case 'iack':
      applyUpdate(state, state.alive(message.t, message.l, message.j), false, ctx);
      recordAck(state, message.t, message.s, ctx);
      return;
    case 'nack':
      recordNack(state, from, message.s);
      return;
  }
}

function sendAck(state: ConsulState, to: string, s: number, ctx: ConsulContext): void {
  ctx.send(to, { k: 'ack', s, c: COORDINATES, i: state.incarnation, u: piggybackFor(state, ctx, COORDINATES) });
}

function recordAck(state: ConsulState, target: string, sequence: number, ctx: ConsulContext): void {
  const probe = state.probe;
  if (probe === undefined || probe.sequence !== sequence || probe.target !== target || probe.acked) return;
  probe.acked = true;
  changeHealth(state, -1, ctx);
}

function recordNack({ probe }: ConsulState, helper: string, sequence: number): void {
  if (probe?.sequence !== sequence || !probe.helpers.includes(helper) || probe.nacks.includes(helper)) return;
  probe.nacks = [...probe.nacks, helper];
}

function recordRoundTrip(state: ConsulState, target: string, sequence: number, ctx: ConsulContext): void {
  const probe = state.probe;
  if (probe === undefined || probe.sequence !== sequence || probe.target !== target || probe.acked) return;
  const sampleMs = ctx.monotonic() - probe.sentAt;
  const beforeMs = state.roundTripsMs.get(target) ?? sampleMs;
  state.roundTripsMs.set(target, beforeMs + ROUND_TRIP_WEIGHT * (sampleMs - beforeMs));
}

type PingReq = Extract<ConsulMessage, { k: 'req' }>;
type PingAck = Extract<ConsulMessage, { k: 'ack' }>;

function onPingReq(state: ConsulState, requester: string, request: PingReq, ctx: ConsulContext): void {
  if (request.t === state.self || !state.roster.has(request.t)) return;
  const sequence = nextSequence(state);
  state.relays.set(sequence, { requester, sequence: request.s, wantsNack: request.n, acked: false });
  ctx.send(request.t, { k: 'ping', s: sequence, i: state.incarnation, u: piggybackFor(state, ctx) });
  if (request.n) ctx.setTimer(nackDelayMs(ctx.settings), { t: 'nack', s: sequence } satisfies ConsulTimer);
}

function forwardAck(state: ConsulState, target: string, life: number, ack: PingAck, ctx: ConsulContext): void {
  const relay = state.relays.get(ack.s) ?? state.oldRelays.get(ack.s);
  if (relay === undefined || relay.acked) return;
  relay.acked = true;
  const targetAlive = { t: target, l: life, j: ack.i };
  const u = piggybackFor(state, ctx, target);
  ctx.send(relay.requester, { k: 'iack', s: relay.sequence, ...targetAlive, i: state.incarnation, u });
}

/** Notifies the requester of an indirect probe that the target has not acked yet. A later ack is still forwarded. */
export function sendNack(state: ConsulState, sequence: number, ctx: ConsulContext): void {
  const relay = state.relays.get(sequence) ?? state.oldRelays.get(sequence);
  if (relay === undefined || relay.acked || !relay.wantsNack || state.left) return;
  ctx.send(relay.requester, { k: 'nack', s: relay.sequence, i: state.incarnation, u: piggybackFor(state, ctx) });
}

/**
 * Attempts a push-pull with a dead member (Serf's reconnect). The state marks that member dead, so it refutes if it is
 * alive. Serf makes an attempt with probability dead / alive, so a dead member gets about one per interval from the
 * whole cluster.
 */
export function reconnect(state: ConsulState, ctx: ConsulContext): void {
  if (state.left) return;
  ctx.setTimer(ctx.settings.reconnectIntervalMs, { t: 'reconnect' } satisfies ConsulTimer);
  const dead = state.deadOrder;
  const name =
    ctx.settings.throttleReconnect && dead.size > 0
      ? dead.at(ctx.random.int(Math.max(dead.size, upCount(state))))
      : dead.next(ctx.random);
  if (name !== undefined) sendSync(state, name, true, ctx);
}

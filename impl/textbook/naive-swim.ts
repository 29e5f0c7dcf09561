/**
 * The core of the naive SWIM variants: probes of random members, indirect probes, suspicion timeouts, and a short queue
 * of piggybacked updates. Each variant supplies the rules that differ, including its flaws. None ever contacts a dead
 * member again.
 */

import { byKey } from '../primitives/by-key.ts';
import {
  ALIVE,
  DEAD,
  isUp,
  LEFT,
  STATUS_NAMES,
  type StatusCode,
  SUSPECT,
  type Update,
} from '../primitives/membership-order.ts';
import { knownSeeds, type MembershipView } from '../primitives/membership-protocol.ts';
import { membershipView, reportStatusChange } from '../primitives/membership-state.ts';
import { MAX_NUMBER, mergeRecords } from '../primitives/membership-updates.ts';
import { handlerOf } from '../primitives/steps.ts';
import { INCARNATION, LIFE, NAME, STATUS } from '../primitives/update-fields.ts';
import type { Context, Data, Declaration, Protocol } from '../protocol.ts';
import { handleMembersOperation } from './naive-membership.ts';
import { decode, type NaiveSwimMessage, type NaiveSwimPayload } from './swim-messages.ts';
import type { ProbeSettings } from './swim-settings.ts';

/** Maximum number of pings pending on behalf of other members. At the limit, all are forgotten. */
const MAX_RELAYS = 64;

type NaiveSwimTimer =
  | { readonly t: 'period' }
  | { readonly t: 'indirect'; readonly s: number }
  | { readonly t: 'suspicion'; readonly n: string; readonly l: number; readonly i: number };

/** The rules in which the naive SWIM variants differ. */
interface NaiveSwimRules {
  readonly shouldProbe: (status: StatusCode) => boolean;
  /** Whether `update` replaces the stored view entry. */
  readonly overrides: (update: Update, stored: Update) => boolean;
  /** Whether an ack marks a suspect alive without a new incarnation. */
  readonly ackClearsSuspicion: boolean;
  /**
   * Whether a member raises its incarnation on receiving this status about itself, at its current incarnation or a
   * higher one.
   */
  readonly raisesIncarnationOn: (status: StatusCode) => boolean;
  /** Whether the `members` operation also returns round-trip times. */
  readonly reportsRoundTrips: boolean;
}

interface NaiveSwimState {
  readonly rules: NaiveSwimRules;
  readonly suspicionMs: (memberCount: number) => number;
  readonly self: string;
  readonly life: number;
  readonly roster: ReadonlySet<string>;
  incarnation: number;
  left: boolean;
  joined: boolean;
  seeds: readonly string[];
  readonly table: Map<string, Update>;
  readonly queue: Update[];
  /** Starts at random, so that acks meant for an earlier boot match no probe. */
  sequence: number;
  probe: { readonly target: string; readonly sequence: number; readonly sentAt: number; acked: boolean } | undefined;
  /** Indirect probes on behalf of other members, by local sequence number. */
  readonly relays: Map<number, { readonly requester: string; readonly sequence: number; readonly target: string }>;
  /** The latest round-trip time of each member. */
  readonly roundTripsMs: Map<string, number>;
}

type NaiveSwimContext = Context<NaiveSwimMessage, ProbeSettings>;

type NaiveSwim<S> = Protocol<NaiveSwimState, NaiveSwimMessage, MembershipView, S>;

interface NaiveSwimVariant<S> extends Omit<Declaration<S>, 'role' | 'workloads' | 'converges' | 'byzantineBehaviours'> {
  /** Returns the suspicion timeout when `memberCount` members are known to be up. */
  readonly suspicionMs: (settings: S, memberCount: number) => number;
  readonly rules: NaiveSwimRules;
}

export function createNaiveSwim<S extends ProbeSettings>(variant: NaiveSwimVariant<S>): NaiveSwim<S> {
  const { suspicionMs, rules, ...declaration } = variant;
  return {
    ...declaration,
    role: 'membership',
    workloads: ['membership'],
    converges: true,
    init: (ctx) => ({
      rules,
      suspicionMs: (memberCount) => suspicionMs(ctx.settings, memberCount),
      self: ctx.self,
      life: ctx.life,
      roster: new Set(ctx.roster),
      incarnation: 0,
      left: false,
      joined: false,
      seeds: [],
      table: new Map(),
      queue: [],
      sequence: ctx.random.int(2 ** 30),
      probe: undefined,
      relays: new Map(),
      roundTripsMs: new Map(),
    }),
    handle: handlerOf({
      start: (state, restored, seeds, ctx) => start(state, restored ?? [], seeds, ctx),
      message: receive,
      timer: onTimer,
      operation: (state, event, ctx) => handleMembersOperation(event, () => members(state), ctx),
      leave(state, ctx) {
        state.left = true;
        for (const [name, stored] of state.table) if (isUp(stored)) send(state, name, { k: 'leave' }, ctx);
      },
    }),
    view: membershipView,
    decode,
    kindOf: (message) => message.k,
  };
}

function start(state: NaiveSwimState, records: readonly Data[], seeds: readonly string[], ctx: NaiveSwimContext): void {
  const { incarnation, latest } = mergeRecords(records, (name) => name !== state.self && state.roster.has(name));
  state.incarnation = incarnation;
  for (const [name, update] of latest) {
    state.table.set(name, update);
    const [, life, incarnation, status] = update;
    ctx.emit({ kind: 'recall', subject: name, subjectLife: life, status: STATUS_NAMES[status], incarnation });
    if (isUp(update)) ctx.announce(name, life, true);
    if (status === SUSPECT) startSuspicionTimer(state, update, ctx);
  }
  state.seeds = knownSeeds(seeds, state.self, state.roster);
  enqueue(state, [state.self, state.life, state.incarnation, ALIVE], ctx);
  join(state, ctx);
  ctx.setTimer(ctx.random.next() * ctx.settings.probeIntervalMs, { t: 'period' } satisfies NaiveSwimTimer);
}

function join(state: NaiveSwimState, ctx: NaiveSwimContext): void {
  for (const seed of state.seeds) send(state, seed, { k: 'join' }, ctx);
}

/** Sends a message with a few piggybacked updates, which then move to the back of the queue. */
function send(state: NaiveSwimState, to: string, payload: NaiveSwimPayload, ctx: NaiveSwimContext): void {
  const u = state.queue.splice(0, ctx.settings.piggybackEntries);
  state.queue.push(...u);
  ctx.send(to, { ...payload, i: state.incarnation, u });
}

function enqueue(state: NaiveSwimState, update: Update, ctx: NaiveSwimContext): void {
  state.queue.unshift(update);
  state.queue.splice(ctx.settings.queueEntries);
}

function onTimer(state: NaiveSwimState, timer: NaiveSwimTimer, ctx: NaiveSwimContext): void {
  if (state.left) return;
  if (timer.t === 'period') {
    ctx.setTimer(ctx.settings.probeIntervalMs, { t: 'period' } satisfies NaiveSwimTimer);
    if (!state.joined) join(state, ctx);
    probePeriod(state, ctx);
  } else if (timer.t === 'indirect') {
    if (state.probe?.sequence !== timer.s || state.probe.acked) return;
    const { target, sequence } = state.probe;
    const alive = membersWith(state, (status) => status === ALIVE);
    const helpers = ctx.random.sample(alive, ctx.settings.indirectProbes + 1).filter((name) => name !== target);
    for (const helper of helpers.slice(0, ctx.settings.indirectProbes)) {
      send(state, helper, { k: 'req', s: sequence, t: target }, ctx);
    }
  } else {
    const stored = state.table.get(timer.n);
    if (stored?.[STATUS] !== SUSPECT || stored[LIFE] !== timer.l || stored[INCARNATION] !== timer.i) return;
    acceptUpdate(state, [timer.n, timer.l, timer.i, DEAD, state.self], ctx);
  }
}

function probePeriod(state: NaiveSwimState, ctx: NaiveSwimContext): void {
  const { probe } = state;
  const stored = probe === undefined ? undefined : state.table.get(probe.target);
  if (probe !== undefined && !probe.acked && stored !== undefined && stored[STATUS] === ALIVE) {
    acceptUpdate(state, [stored[NAME], stored[LIFE], stored[INCARNATION], SUSPECT, state.self], ctx);
  }
  state.probe = undefined;
  const [target] = ctx.random.sample(membersWith(state, state.rules.shouldProbe), 1);
  if (target === undefined) return;
  const sequence = nextSequence(state);
  state.probe = { target, sequence, sentAt: ctx.monotonic(), acked: false };
  send(state, target, { k: 'ping', s: sequence }, ctx);
  ctx.setTimer(ctx.settings.probeTimeoutMs, { t: 'indirect', s: sequence } satisfies NaiveSwimTimer);
}

function nextSequence(state: NaiveSwimState): number {
  state.sequence = (state.sequence + 1) % 2 ** 30;
  return state.sequence;
}

function membersWith(state: NaiveSwimState, matches: (status: StatusCode) => boolean): string[] {
  return [...state.table.values()].filter((update) => matches(update[STATUS])).map((update) => update[NAME]);
}

function receive(
  state: NaiveSwimState,
  from: string,
  fromLife: number,
  message: NaiveSwimMessage,
  ctx: NaiveSwimContext,
): void {
  if (from === state.self || !state.roster.has(from) || (state.table.get(from)?.[LIFE] ?? 0) > fromLife) return;
  applyUpdate(state, [from, fromLife, message.i, ALIVE], ctx);
  for (const update of message.u) applyUpdate(state, update, ctx);
  switch (message.k) {
    case 'ping':
      send(state, from, { k: 'ack', s: message.s }, ctx);
      return;
    case 'req': {
      if (message.t === state.self || !state.roster.has(message.t)) return;
      const sequence = nextSequence(state);
      if (state.relays.size >= MAX_RELAYS) state.relays.clear();
      state.relays.set(sequence, { requester: from, sequence: message.s, target: message.t });
      send(state, message.t, { k: 'ping', s: sequence }, ctx);
      return;
    }
    case 'ack': {
      if (state.probe?.sequence === message.s) state.roundTripsMs.set(from, ctx.monotonic() - state.probe.sentAt);
      onAck(state, from, message.s, ctx);
      const relay = state.relays.get(message.s);
      if (relay?.target !== from) return;
      state.relays.delete(message.s);
      send(state, relay.requester, { k: 'iack', s: relay.sequence, t: from }, ctx);
      return;
    }
    case 'iack':
      onAck(state, message.t, message.s, ctx);
      return;
    case 'join': {
      const selfUpdate: Update = [state.self, state.life, state.incarnation, ALIVE];
      ctx.stream(from, { k: 'members', i: state.incarnation, u: [selfUpdate, ...state.table.values()] });
      return;
    }
    case 'members':
      state.joined = true;
      return;
    case 'leave':
      acceptUpdate(state, [from, fromLife, message.i, LEFT], ctx);
      return;
  }
}

/** Handles a direct or indirect ack, even a late one. */
function onAck(state: NaiveSwimState, target: string, sequence: number, ctx: NaiveSwimContext): void {
  if (state.probe?.target === target && state.probe.sequence === sequence) state.probe.acked = true;
  const stored = state.table.get(target);
  if (!state.rules.ackClearsSuspicion || stored?.[STATUS] !== SUSPECT) return;
  acceptUpdate(state, [stored[NAME], stored[LIFE], stored[INCARNATION], ALIVE], ctx);
}

function applyUpdate(state: NaiveSwimState, update: Update, ctx: NaiveSwimContext): void {
  const [name] = update;
  if (name === state.self) {
    onUpdateAboutSelf(state, update, ctx);
    return;
  }
  if (!state.roster.has(name)) return;
  const stored = state.table.get(name);
  if (stored === undefined || state.rules.overrides(update, stored)) acceptUpdate(state, update, ctx);
}

function onUpdateAboutSelf(state: NaiveSwimState, update: Update, ctx: NaiveSwimContext): void {
  const [name, life, incarnation, status] = update;
  if (state.left || life !== state.life || !state.rules.raisesIncarnationOn(status)) return;
  if (incarnation < state.incarnation || incarnation >= MAX_NUMBER) return;
  state.incarnation = incarnation + 1;
  ctx.persist({ i: state.incarnation, u: [] });
  if (status === ALIVE) {
    // Nothing was refuted, so only report the new incarnation.
    ctx.emit({ kind: 'status', subject: name, subjectLife: life, status: 'alive', incarnation: state.incarnation });
  } else {
    const against = STATUS_NAMES[status] as 'suspect' | 'dead' | 'left';
    ctx.emit({ kind: 'refute', incarnation: state.incarnation, against });
  }
  enqueue(state, [state.self, state.life, state.incarnation, ALIVE], ctx);
}

function acceptUpdate(state: NaiveSwimState, update: Update, ctx: NaiveSwimContext): void {
  const [name, , , status] = update;
  const before = state.table.get(name);
  state.table.set(name, update);
  ctx.persist({ i: state.incarnation, u: [update] });
  enqueue(state, update, ctx);
  reportStatusChange(before, update, ctx);
  if (status === SUSPECT) startSuspicionTimer(state, update, ctx);
}

function startSuspicionTimer(state: NaiveSwimState, [n, l, i]: Update, ctx: NaiveSwimContext): void {
  const memberCount = 1 + [...state.table.values()].filter(isUp).length;
  ctx.setTimer(state.suspicionMs(memberCount), { t: 'suspicion', n, l, i } satisfies NaiveSwimTimer);
}

function members(state: NaiveSwimState): Data {
  const view = membershipView(state);
  if (!state.rules.reportsRoundTrips) return view;
  return { ...view, roundTripsMs: [...state.roundTripsMs].sort(byKey) };
}

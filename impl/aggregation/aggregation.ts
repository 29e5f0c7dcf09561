/**
 * Gossip aggregation of the members' inputs (average, sum, count, max, min). See Jelasity, Montresor, Babaoglu:
 * "Gossip-Based Aggregation in Large Dynamic Networks", 2005 (push-pull averaging, counting instances, epochs), and
 * Kempe, Dobra, Gehrke: "Gossip-Based Computation of Aggregate Information", 2003 (push-sum).
 *
 * Both papers assume atomic exchanges. To survive loss, each exchange here is a numbered transfer: the initiator
 * retries until it gets a response, and the responder applies its side once and caches the response. Transfers are
 * additive, so neither side locks. A member has at most one pending exchange per peer, so one record per peer suffices.
 * If two offers cross, one member transfers nothing; otherwise they would only swap values, in every cycle if their
 * cycles are synchronized.
 *
 * After a fixed number of cycles the epoch ends and all members restart from their inputs, so the next epoch reflects
 * crashes, joins and changed inputs. A member that crashes sits out the rest of the epoch.
 *
 * Mass is conserved if Byzantine members only withhold messages. One that invents or absorbs mass changes every
 * estimate.
 */
import { handlerOf, type Restored } from '../primitives/steps.ts';
import type { Context, Data, Protocol } from '../protocol.ts';
import { aggregationBehaviours } from './byzantine.ts';
import { aggregationBounds, aggregationClaims, aggregationTolerates } from './claims.ts';
import { operate, restoreInput } from './input.ts';
import {
  add,
  estimateClusterSize,
  halfDifference,
  type Mass,
  type PackedMass,
  pack,
  packedCountingMass,
  totalCountingMass,
  ZERO_MASS,
} from './mass.ts';
import { type AggregationMessage, decodeMessage, type ExchangeId } from './messages.ts';
import { type AggregationSettings, aggregationSettings, checkAggregationSettings, WAIT_CYCLES } from './settings.ts';

interface CachedResponse {
  readonly life: number;
  readonly exchange: number;
  readonly transfer: PackedMass | undefined;
}

type EpochResult = {
  readonly epoch: number;
  readonly average: number;
  readonly sum: number | null;
  readonly count: number | null;
  readonly max: number;
  readonly min: number;
};

/**
 * Each life has its own range of exchange numbers, so a late response to an earlier life cannot settle a current
 * exchange.
 */
const EXCHANGES_PER_LIFE = 1_000_000;

interface AggregationState {
  input: number;
  epoch: number;
  /** Monotonic time at which the epoch began, derived from the age that its announcer reported. */
  epochStartMs: number;
  /** Whether this member participates in the current epoch; otherwise it waits for the next. */
  active: boolean;
  mass: Mass;
  max: number;
  min: number;
  cycles: number;
  exchanges: number;
  /** Unsettled exchanges, by peer. `moved` is the mass already subtracted (push-sum only). */
  readonly pending: Map<string, { readonly exchange: number; readonly moved: PackedMass | undefined }>;
  /** The last response to each initiator, so that a duplicate request is answered without being applied again. */
  readonly responses: Map<string, CachedResponse>;
  /**
   * Push-sum: peers known to participate in this epoch. Mass is pushed only to them, to avoid losing it to dead
   * members.
   */
  readonly participants: Set<string>;
  /**
   * Push-sum: peers sent a participation check (`call`) in this epoch. `awaited` gets this cycle's push if it responds
   * in time.
   */
  readonly queried: Set<string>;
  awaited: string | undefined;
  result: EpochResult | undefined;
}

type AggregationContext = Context<AggregationMessage, AggregationSettings>;

/** Number of peers to which a member announces the start of an epoch. */
const ANNOUNCE_FANOUT = 3;
/** Peers sampled per cycle. Several, because those with a pending exchange are skipped. */
const PARTNER_CANDIDATES = 4;

export type AggregationProtocol = Protocol<AggregationState, AggregationMessage, Data, AggregationSettings>;

export const aggregation: AggregationProtocol = {
  name: 'aggregation',
  summary: 'average, sum, count, maximum and minimum by acknowledged exchanges, restarted every epoch',
  source: 'Jelasity, Montresor, Babaoglu 2005; Kempe, Dobra, Gehrke 2003',
  role: 'aggregation',
  workloads: ['aggregate'],
  settings: aggregationSettings,
  converges: false,
  sparse: true,
  checkSettings: checkAggregationSettings,
  claims: aggregationClaims,
  bounds: aggregationBounds,
  init: () => ({
    input: 0,
    epoch: 0,
    epochStartMs: 0,
    active: false,
    mass: { value: 0, weight: 0, instances: new Map() },
    max: 0,
    min: 0,
    cycles: 0,
    exchanges: 0,
    pending: new Map(),
    responses: new Map(),
    participants: new Set(),
    queried: new Set(),
    awaited: undefined,
    result: undefined,
  }),
  handle: handlerOf({
    start,
    timer,
    message: receive,
    operation: operate,
    // No `leave` handler: a leaving member's mass is lost, as in a crash, and the next epoch runs without it.
  }),
  view: (state) => (state.result === undefined ? null : { ...state.result }),
  decode: decodeMessage,
  kindOf: (message) => message.type,
  byzantineBehaviours: aggregationBehaviours,
  tolerates: aggregationTolerates,
  sometimes: {
    'exchange-retried': { doc: 'an exchange is retried because its response is late' },
    'answered-again': { doc: 'a duplicate offer gets the same response again' },
    'epoch-missed': { doc: 'a member learns of an epoch too late to take part in it' },
  },
};

function start(state: AggregationState, restored: Restored, seeds: readonly string[], ctx: AggregationContext): void {
  restoreInput(state, restored);
  state.epochStartMs = ctx.monotonic();
  // Seeds that are already in an epoch respond well before this member would start one itself.
  for (const seed of seeds.slice(0, ANNOUNCE_FANOUT)) ctx.send(seed, { type: 'epoch', epoch: state.epoch, ageMs: 0 });
  ctx.setTimer(ctx.random.next() * ctx.settings.intervalMs, ['cycle']);
  const isFresh = state.epoch === 0;
  const waitMs = isFresh ? WAIT_CYCLES * ctx.settings.intervalMs : epochMs(ctx) + WAIT_CYCLES * ctx.settings.intervalMs;
  ctx.setTimer(waitMs, ['end', state.epoch]);
}

function epochMs(ctx: AggregationContext): number {
  return ctx.settings.cyclesPerEpoch * ctx.settings.intervalMs;
}

function ageMs(state: AggregationState, ctx: AggregationContext): number {
  return Math.max(0, ctx.monotonic() - state.epochStartMs);
}

function timer(state: AggregationState, data: Data, ctx: AggregationContext): void {
  const [tag, epoch, peer, exchange] = data as readonly Data[];
  if (tag === 'cycle') {
    ctx.setTimer(ctx.settings.intervalMs, ['cycle']);
    if (state.active) startCycle(state, ctx);
  } else if (epoch !== state.epoch) return;
  else if (tag === 'end') enterEpoch(state, state.epoch + 1, 0, ctx);
  else if (typeof peer === 'string' && state.pending.get(peer)?.exchange === exchange && state.active) {
    ctx.reach('exchange-retried');
    sendRequest(state, peer, ctx);
  }
}

/**
 * Ends the current epoch and joins `epoch`, which began `age` ms ago. May start a counting instance, to estimate the
 * cluster size.
 */
function enterEpoch(state: AggregationState, epoch: number, age: number, ctx: AggregationContext): void {
  endEpoch(state, ctx);
  state.epoch = epoch;
  state.epochStartMs = ctx.monotonic() - age;
  state.active = true;
  state.cycles = 0;
  state.exchanges = (ctx.life - 1) * EXCHANGES_PER_LIFE;
  state.mass = { value: state.input, weight: 1, instances: new Map() };
  if (ctx.random.next() * (ctx.peers.count + 1) < ctx.settings.leaders) {
    state.mass.instances.set(`${ctx.roster.indexOf(ctx.self)}/${ctx.life}`, 1);
  }
  state.max = state.input;
  state.min = state.input;
  ctx.persist(['epoch', epoch]);
  ctx.emit({ kind: 'epoch', epoch, input: state.input, part: totalCountingMass(state.mass) });
  ctx.setTimer(Math.max(0, epochMs(ctx) - age), ['end', epoch]);
  for (const peer of ctx.peers.sample(ANNOUNCE_FANOUT)) ctx.send(peer, { type: 'epoch', epoch, ageMs: age });
}

/** Sits out an epoch that is too old to join. Starts the next one if no other member does. */
function skipEpoch(state: AggregationState, epoch: number, age: number, ctx: AggregationContext): void {
  ctx.reach('epoch-missed');
  endEpoch(state, ctx);
  state.epoch = epoch;
  state.epochStartMs = ctx.monotonic() - age;
  ctx.persist(['epoch', epoch]);
  waitForNext(state, ctx);
}

/** Relearns the epoch's age, which is lost in a restart. Otherwise the member would start the next epoch late. */
function learnAge(state: AggregationState, age: number, ctx: AggregationContext): void {
  if (state.active || age <= ageMs(state, ctx) + ctx.settings.intervalMs) return;
  state.epochStartMs = ctx.monotonic() - age;
  waitForNext(state, ctx);
}

/** Schedules the next epoch. If several `end` timers are set for one epoch, the earliest wins. */
function waitForNext(state: AggregationState, ctx: AggregationContext): void {
  const remainingMs = Math.max(0, epochMs(ctx) - ageMs(state, ctx));
  ctx.setTimer(remainingMs + WAIT_CYCLES * ctx.settings.intervalMs, ['end', state.epoch]);
}

function endEpoch(state: AggregationState, ctx: AggregationContext): void {
  if (state.active) {
    const { value, weight } = state.mass;
    // The weight is 1 in push-pull. Push-sum does not halve it often enough to reach 0.
    const average = weight > 0 ? value / weight : state.input;
    const count = estimateClusterSize(state.mass);
    const sum = count === null ? null : average * count;
    state.result = { epoch: state.epoch, average, sum, count, max: state.max, min: state.min };
    const part = totalCountingMass(state.mass);
    const pending = state.pending.size;
    ctx.emit({ kind: 'estimate', ...state.result, cycles: state.cycles, pending, value, weight, part });
  }
  state.active = false;
  state.pending.clear();
  state.responses.clear();
  state.participants.clear();
  state.queried.clear();
  state.awaited = undefined;
}

function startCycle(state: AggregationState, ctx: AggregationContext): void {
  state.cycles++;
  state.awaited = undefined;
  for (const peer of ctx.peers.sample(PARTNER_CANDIDATES)) {
    if (state.pending.has(peer)) continue;
    if (ctx.settings.method === 'push-pull' || state.participants.has(peer)) {
      startExchange(state, peer, ctx);
      return;
    }
    // Mass pushed to a dead peer is lost for the rest of the epoch, so first check (`call`) that the peer participates.
    ctx.send(peer, { type: 'call', epoch: state.epoch, ageMs: ageMs(state, ctx) });
    if (state.queried.has(peer)) continue;
    state.queried.add(peer);
    state.awaited = peer;
    return;
  }
}

function startExchange(state: AggregationState, peer: string, ctx: AggregationContext): void {
  const exchange = ++state.exchanges;
  const moved = ctx.settings.method === 'push-sum' ? pack(state.mass, 0.5) : undefined;
  state.pending.set(peer, { exchange, moved });
  if (moved !== undefined) applyTransfer(state, moved, -1, [ctx.self, ctx.life, peer, exchange], ctx);
  sendRequest(state, peer, ctx);
}

/** Sends the request of a pending exchange (`offer` in push-pull, `push` in push-sum) and schedules a retry. */
function sendRequest(state: AggregationState, peer: string, ctx: AggregationContext): void {
  const pending = state.pending.get(peer);
  if (pending === undefined) return;
  const { exchange, moved } = pending;
  const type = moved === undefined ? 'offer' : 'push';
  // A retried offer carries the current mass, which is more accurate if the responder missed the first.
  const { epoch, max, min } = state;
  const age = ageMs(state, ctx);
  ctx.send(peer, { type, epoch, ageMs: age, exchange, max, min, mass: moved ?? pack(state.mass) });
  ctx.setTimer(ctx.settings.retryMs, ['retry', state.epoch, peer, exchange]);
}

function receive(
  state: AggregationState,
  from: string,
  fromLife: number,
  message: AggregationMessage,
  ctx: AggregationContext,
): void {
  if (message.epoch > state.epoch) {
    const entryMs = ctx.settings.entryCycles * ctx.settings.intervalMs;
    if (message.ageMs <= entryMs) enterEpoch(state, message.epoch, message.ageMs, ctx);
    else skipEpoch(state, message.epoch, message.ageMs, ctx);
  } else if (message.epoch === state.epoch) {
    learnAge(state, message.ageMs, ctx);
  } else {
    ctx.send(from, { type: 'epoch', epoch: state.epoch, ageMs: ageMs(state, ctx) });
    return;
  }
  // A restarted member stays inactive, because it may already have participated in this epoch.
  if (!state.active || message.type === 'epoch') return;
  state.participants.add(from);
  if (message.type === 'here') {
    if (state.awaited !== from || state.pending.has(from)) return;
    state.awaited = undefined;
    startExchange(state, from, ctx);
  } else if (message.type === 'call') ctx.send(from, { type: 'here', epoch: state.epoch, ageMs: ageMs(state, ctx) });
  else if (message.type === 'offer' || message.type === 'push') respond(state, from, fromLife, message, ctx);
  else completeExchange(state, from, message, ctx);
}

function respond(
  state: AggregationState,
  from: string,
  fromLife: number,
  message: AggregationMessage & { type: 'offer' | 'push' },
  ctx: AggregationContext,
): void {
  const { exchange } = message;
  const cached = state.responses.get(from);
  const isNewer = cached === undefined || fromLife > cached.life || exchange > cached.exchange;
  if (cached !== undefined && fromLife < cached.life) return;
  if (!isNewer && exchange < cached.exchange) return;
  if (!isNewer) ctx.reach('answered-again');
  let response = cached;
  if (response === undefined || isNewer) {
    const outgoing = message.type === 'offer' ? transferFor(state, from, message.mass, ctx) : undefined;
    const id: ExchangeId = [from, fromLife, ctx.self, exchange];
    applyTransfer(state, outgoing ?? message.mass, outgoing === undefined ? 1 : -1, id, ctx);
    response = { life: fromLife, exchange, transfer: outgoing };
    state.responses.set(from, response);
  }
  // Merge the request's max and min first, so that the response includes them.
  mergeExtremes(state, message);
  const { epoch, max, min } = state;
  const age = ageMs(state, ctx);
  const mass = response.transfer;
  if (mass === undefined) ctx.send(from, { type: 'taken', epoch, ageMs: age, exchange, max, min });
  else ctx.send(from, { type: 'answer', epoch, ageMs: age, exchange, max, min, mass });
}

/**
 * Returns the transfer that equalizes both sides. If two offers crossed, the member with the smaller name transfers
 * nothing.
 */
function transferFor(state: AggregationState, from: string, theirs: PackedMass, ctx: AggregationContext): PackedMass {
  return state.pending.has(from) && ctx.self < from ? ZERO_MASS : halfDifference(state.mass, theirs);
}

function completeExchange(
  state: AggregationState,
  from: string,
  message: AggregationMessage & { type: 'answer' | 'taken' },
  ctx: AggregationContext,
): void {
  const pending = state.pending.get(from);
  if (pending?.exchange !== message.exchange) return;
  // The response must match the request: `taken` acks a push (its mass is already subtracted), and `answer` responds to
  // an offer.
  if ((message.type === 'taken') !== (pending.moved !== undefined)) return;
  state.pending.delete(from);
  mergeExtremes(state, message);
  if (message.type === 'answer') {
    applyTransfer(state, message.mass, 1, [ctx.self, ctx.life, from, message.exchange], ctx);
  }
}

/**
 * Applies and records a transfer. `factor` is 1 for incoming mass, -1 for outgoing mass. `part` is the counting mass.
 */
function applyTransfer(
  state: AggregationState,
  moved: PackedMass,
  factor: 1 | -1,
  [initiator, initiatorLife, responder, exchange]: ExchangeId,
  ctx: AggregationContext,
): void {
  add(state.mass, moved, factor);
  const value = factor * moved.value;
  const weight = factor * moved.weight;
  const part = factor * packedCountingMass(moved);
  const { epoch } = state;
  ctx.emit({ kind: 'transfer', epoch, initiator, initiatorLife, responder, exchange, value, weight, part });
}

function mergeExtremes(state: AggregationState, message: { readonly max: number; readonly min: number }): void {
  state.max = Math.max(state.max, message.max);
  state.min = Math.min(state.min, message.min);
}

/**
 * Rumor mongering: Demers et al., "Epidemic Algorithms for Replicated Database Maintenance", 1987, section 1.4.
 *
 * At each member a rumor is unknown (susceptible), hot (infective), or known but no longer spread (removed). Every
 * round a member contacts a few random peers to push its hot rumors, pull theirs, or both, and loses interest by the
 * rules in stopping.ts. The residue is not repaired here; that takes anti-entropy.
 *
 * Any number of Byzantine members may withhold, replay, flood, send false feedback or equivocate on their own rumors
 * without affecting the integrity of other members' rumors. Forgery and tampering are tolerated only with the `signed`
 * setting.
 */

import { byKey } from '../primitives/by-key.ts';
import { datagramLimit, MAX_VALUE_BYTES } from '../primitives/datagram-groups.ts';
import { PeerLimiter } from '../primitives/rate-limit.ts';
import { handlerOf } from '../primitives/steps.ts';
import type { Context, Data, Protocol } from '../protocol.ts';
import { rumorBehaviours } from './byzantine.ts';
import { rumorBounds, rumorClaims, rumorTolerates } from './claims.ts';
import { PendingFeedback } from './contacts.ts';
import { findHot, type HotRumor, type HotRumors, markHot, nextBatches } from './hot-rumors.ts';
import {
  decodeMessage,
  isBroadcastValue,
  isRumor,
  type Rumor,
  type RumorMessage,
  rumorOf,
  signedText,
} from './messages.ts';
import { SequenceSet } from './sequence-set.ts';
import { checkRumorSettings, type RumorSettings, rumorSettings } from './settings.ts';
import { afterPullRound, afterPush, outOfRounds, REMOVED } from './stopping.ts';

/**
 * Contacts awaiting feedback are capped at the larger of this count and PENDING_ROUNDS rounds' worth; the oldest are
 * evicted.
 */
const MAX_PENDING_CONTACTS = 512;
const PENDING_ROUNDS = 4;

export interface RumorState {
  readonly members: ReadonlySet<string>;
  /** Sequence numbers delivered in this life, by origin and the origin's life. */
  readonly known: Map<string, Map<number, SequenceSet>>;
  readonly hot: HotRumors;
  readonly contacts: PendingFeedback;
  nextSequence: number;
  timerArmed: boolean;
  readonly limiter: PeerLimiter;
}

type RumorContext = Context<RumorMessage, RumorSettings>;

export const rumor: Protocol<RumorState, RumorMessage, Data, RumorSettings> = {
  name: 'rumor',
  summary: 'rumor mongering: hot rumors spread until members lose interest',
  source: 'Demers et al. 1987, section 1.4',
  role: 'dissemination',
  workloads: ['broadcast'],
  messageLimit: datagramLimit,
  settings: rumorSettings,
  converges: false,
  sparse: true,
  checkSettings: checkRumorSettings,
  claims: rumorClaims,
  bounds: rumorBounds,
  init: (ctx) => ({
    members: new Set(ctx.roster),
    known: new Map(),
    hot: new Map(),
    contacts: new PendingFeedback(ctx.random.int(2 ** 31)),
    nextSequence: 1,
    timerArmed: false,
    limiter: new PeerLimiter(),
  }),
  handle: handlerOf({
    start(state, restored, _, ctx) {
      for (const record of restored ?? []) restore(state, record, ctx);
      armTimer(state, ctx, ctx.random.next() * ctx.settings.intervalMs);
    },
    timer(state, _, ctx) {
      state.timerArmed = false;
      closeRound(state, ctx);
      startRound(state, ctx);
      armTimer(state, ctx, ctx.settings.intervalMs);
    },
    message(state, from, fromLife, message, ctx) {
      if (!isRateLimited(state, from, ctx)) receive(state, from, fromLife, message, ctx);
    },
    operation(state, { id, f, value }, ctx) {
      if (f === 'broadcast') broadcast(state, id, value, ctx);
      else ctx.reply(id, { type: 'fail', error: `no operation ${f}` });
    },
    leave: startRound,
  }),
  view,
  decode: decodeMessage,
  kindOf: (message) => message.type,
  byzantineBehaviours: rumorBehaviours,
  tolerates: rumorTolerates,
  sometimes: {
    'restarted-with-rumors': { doc: 'a member restarts with hot rumors from its records' },
    'feedback-repeated': { doc: 'feedback arrives for a contact that no longer waits for it' },
    'more-than-a-round-carries': { doc: 'more rumors are hot than the datagrams of one round can hold' },
    limited: { doc: 'a message is dropped because its sender has sent more than `peerMessagesPerSecond`, where set' },
  },
};

function isRateLimited(state: RumorState, from: string, ctx: RumorContext): boolean {
  if (state.limiter.admits(from, ctx.settings.peerMessagesPerSecond, ctx)) return false;
  ctx.reach('limited');
  return true;
}

/** Schedules the next round. In push mode no rounds are needed while nothing is hot. */
function armTimer(state: RumorState, ctx: RumorContext, delayMs: number): void {
  if (state.timerArmed || (ctx.settings.mode === 'push' && state.hot.size === 0)) return;
  state.timerArmed = true;
  ctx.setTimer(delayMs, 'round');
}

function broadcast(state: RumorState, id: number, value: Data, ctx: RumorContext): void {
  if (!isBroadcastValue(value)) {
    ctx.reply(id, { type: 'fail', error: `value must be a text of at most ${MAX_VALUE_BYTES} bytes` });
    return;
  }
  const sequence = state.nextSequence++;
  ctx.emit({ kind: 'broadcast', operation: id, sequence });
  const signature = ctx.settings.signed ? ctx.signer?.sign(signedText(ctx.self, ctx.life, sequence, value)) : undefined;
  learn(state, rumorOf([ctx.self, ctx.life, sequence, value], signature), ctx);
  ctx.reply(id, { type: 'ok', value: { origin: ctx.self, life: ctx.life, sequence } });
}

/** Delivers a new rumor and makes it hot. */
function learn(state: RumorState, rumor: Rumor, ctx: RumorContext): void {
  const [origin, originLife, sequence, value] = rumor;
  knownOf(state, origin, originLife).add(sequence);
  ctx.persist(rumor);
  ctx.emit({ kind: 'deliver', origin, originLife, sequence, value });
  markHot(state.hot, rumor);
  armTimer(state, ctx, ctx.random.next() * ctx.settings.intervalMs);
}

/** Replays one persisted record: a rumor, which becomes known and hot, or the id of a rumor that was removed. */
function restore(state: RumorState, record: Data, ctx: RumorContext): void {
  if (typeof record === 'string') {
    state.hot.delete(record);
    return;
  }
  if (!isRumor(record)) return;
  const [origin, life, sequence] = record;
  knownOf(state, origin, life).add(sequence);
  ctx.reach('restarted-with-rumors');
  if (origin === ctx.self && life === ctx.life) state.nextSequence = Math.max(state.nextSequence, sequence + 1);
  markHot(state.hot, record);
}

function knownOf(state: RumorState, origin: string, life: number): SequenceSet {
  const lives = state.known.getOrInsertComputed(origin, () => new Map());
  return lives.getOrInsertComputed(life, () => new SequenceSet());
}

/** In pull mode, applies the stopping rule once per round, based on all pulls served in that round. */
function closeRound(state: RumorState, ctx: RumorContext): void {
  if (ctx.settings.mode !== 'pull') return;
  for (const [id, hot] of state.hot) {
    hot.rounds++;
    const counter = afterPullRound(ctx.settings, hot.counter, hot.pulled, hot.needed, ctx.random.next);
    hot.pulled = 0;
    hot.needed = 0;
    applyCounter(state, hot, counter, ctx);
    if (outOfRounds(hot.rounds, ctx.settings.maxRounds)) remove(state, id, ctx);
  }
}

function startRound(state: RumorState, ctx: RumorContext): void {
  const { mode, fanout, feedback, maxRounds } = ctx.settings;
  const batches = mode === 'pull' ? [] : batchesFor(state, undefined, ctx);
  for (const peer of ctx.peers.sample(fanout)) {
    if (batches.length === 0 && mode !== 'push') ctx.send(peer, { type: 'pull' });
    batches.forEach((batch, i) => {
      ctx.send(peer, {
        type: 'push',
        contact: beginContact(state, batch, feedback === 'feedback', ctx),
        feedback: feedback === 'feedback',
        // Pull only once, on the last datagram, when the peer knows which rumors it need not send back.
        pull: mode === 'push-pull' && i === batches.length - 1,
        rumors: batch.map((hot) => hot.rumor),
      });
      if (feedback === 'blind') for (const hot of batch) recordPush(state, hot.id, false, ctx);
    });
  }
  if (mode === 'pull') return;
  for (const hot of state.hot.values()) {
    hot.rounds++;
    if (outOfRounds(hot.rounds, maxRounds)) remove(state, hot.id, ctx);
  }
}

/** Returns the batches of hot rumors for one round, omitting those received from `to` (`name/life`). */
function batchesFor(state: RumorState, to: string | undefined, ctx: RumorContext): readonly (readonly HotRumor[])[] {
  const { batches, waiting } = nextBatches(state.hot, to, ctx.settings.maxDatagramsPerRound);
  if (waiting) ctx.reach('more-than-a-round-carries');
  return batches;
}

/** Returns a new contact number, and tracks its rumors if feedback is wanted. */
function beginContact(state: RumorState, batch: readonly HotRumor[], feedback: boolean, ctx: RumorContext): number {
  if (!feedback) return state.contacts.next();
  const { fanout, maxDatagramsPerRound } = ctx.settings;
  const ids = batch.map((hot) => hot.id);
  const maxPending = Math.max(MAX_PENDING_CONTACTS, PENDING_ROUNDS * fanout * maxDatagramsPerRound);
  return state.contacts.awaitFeedback(ids, maxPending);
}

/** Applies the stopping rule to a hot rumor after one push. */
function recordPush(state: RumorState, id: string, useful: boolean, ctx: RumorContext): void {
  const hot = state.hot.get(id);
  if (hot !== undefined) applyCounter(state, hot, afterPush(ctx.settings, hot.counter, useful, ctx.random.next), ctx);
}

function applyCounter(state: RumorState, hot: HotRumor, counter: number, ctx: RumorContext): void {
  if (counter === REMOVED) remove(state, hot.id, ctx);
  else hot.counter = counter;
}

/** Idempotent, because several contacts may remove the same rumor in one step. */
function remove(state: RumorState, id: string, ctx: RumorContext): void {
  if (state.hot.delete(id)) ctx.persist(id);
}

function receive(state: RumorState, from: string, fromLife: number, message: RumorMessage, ctx: RumorContext): void {
  // Senders are not tracked in pull mode, where the stopping rule depends on members pulling rumors that they already
  // know.
  const sender = ctx.settings.mode === 'push-pull' ? `${from}/${fromLife}` : undefined;
  switch (message.type) {
    case 'push':
      receiveRumors(state, from, sender, message, ctx);
      if (message.pull) respondToPull(state, from, sender, ctx);
      return;
    case 'pull':
      respondToPull(state, from, sender, ctx);
      return;
    case 'answer':
      receiveRumors(state, from, sender, message, ctx);
      return;
    case 'feedback':
      receiveFeedback(state, message, ctx);
  }
}

function receiveRumors(
  state: RumorState,
  from: string,
  sender: string | undefined,
  message: RumorMessage & { type: 'push' | 'answer' },
  ctx: RumorContext,
): void {
  let known = '';
  for (const rumor of message.rumors) {
    const [origin, life, sequence] = rumor;
    // An unknown rumor from outside the roster, or attributed to this member's current life, must be forged.
    const isForged = !state.members.has(origin) || (origin === ctx.self && life === ctx.life);
    const knew = isForged || knownOf(state, origin, life).has(sequence) || !isAuthentic(rumor, ctx);
    known += knew ? '1' : '0';
    if (!knew) learn(state, rumor, ctx);
    if (sender !== undefined) findHot(state.hot, rumor)?.senders.add(sender);
  }
  if (message.feedback) ctx.send(from, { type: 'feedback', contact: message.contact, known });
}

/** Verifies the origin's signature. Always true if signing is off. */
function isAuthentic([origin, life, sequence, value, signature]: Rumor, ctx: RumorContext): boolean {
  if (!ctx.settings.signed) return true;
  const text = signedText(origin, life, sequence, value);
  return signature !== undefined && ctx.signer?.verify(origin, text, signature) === true;
}

function respondToPull(state: RumorState, to: string, sender: string | undefined, ctx: RumorContext): void {
  // In push-pull mode, only pushes count toward the stopping rule.
  const pullsCount = ctx.settings.mode === 'pull';
  const feedback = pullsCount && ctx.settings.feedback === 'feedback';
  for (const batch of batchesFor(state, sender, ctx)) {
    const contact = beginContact(state, batch, feedback, ctx);
    ctx.send(to, { type: 'answer', contact, feedback, rumors: batch.map((hot) => hot.rumor) });
    if (pullsCount && !feedback) for (const hot of batch) hot.pulled++;
  }
}

function receiveFeedback(state: RumorState, message: RumorMessage & { type: 'feedback' }, ctx: RumorContext): void {
  const batch = state.contacts.rumorIdsOf(message.contact);
  if (batch === undefined) ctx.reach('feedback-repeated');
  if (batch === undefined || batch.length !== message.known.length) return;
  // Ignore any further feedback for this contact, which a duplicated datagram would cause.
  state.contacts.end(message.contact);
  batch.forEach((id, index) => {
    const useful = message.known[index] === '0';
    if (ctx.settings.mode !== 'pull') {
      recordPush(state, id, useful, ctx);
      return;
    }
    const hot = state.hot.get(id);
    if (hot === undefined) return;
    hot.pulled++;
    if (useful) hot.needed++;
  });
}

/** Returns the delivered sequence numbers by `origin/life`, sorted. */
function view(state: RumorState): Data {
  const out: Record<string, Data> = {};
  for (const [origin, lives] of [...state.known].sort(byKey)) {
    for (const [life, sequences] of [...lives].sort(([a], [b]) => a - b)) {
      if (sequences.size > 0) out[`${origin}/${life}`] = sequences.toString();
    }
  }
  return out;
}

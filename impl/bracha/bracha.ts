/**
 * Byzantine reliable broadcast among n > 3f members. G. Bracha, "Asynchronous Byzantine agreement protocols",
 * Information and Computation 75 (1987), in the form of Cachin, Guerraoui and Rodrigues, "Introduction to Reliable and
 * Secure Distributed Programming" (2011), algorithm 3.18 (authenticated double-echo broadcast). Each broadcast is one
 * instance:
 *
 *     SEND   the origin proposes a value to all
 *     ECHO   once, for the first value received from the origin
 *     READY  once, for a value with more than (n + f) / 2 ECHOs, or with f + 1 READYs
 *     deliver a value with 2f + 1 READYs
 *
 * n and f come from the plan's roster. Membership is ignored, because quorums over a failure detector's view need not
 * intersect.
 *
 * The proof assumes reliable links, so votes are retransmitted until acknowledged (outbox.ts). An ack implies
 * durability: each vote is persisted in the step that receives or casts it. A member that restarts with state is
 * therefore merely slow: it keeps its votes, delivers nothing twice and resumes retransmitting. Once a member delivers,
 * f + 1 correct members have cast READYs that will reach everyone, so it stops retransmitting its SEND and ECHO, but
 * not its READY.
 *
 * A member that restarts without state may contradict its previous life, so it counts as one of the f. It still votes,
 * which is safe because votes are counted by name: its lives are one voter that may equivocate. If it abstained, f + 1
 * individually harmless restarts over a long run would block all delivery. Its own broadcasts are instances of its new
 * life.
 *
 * Tolerates f Byzantine members with arbitrary behaviour. Links must be authenticated, so that no member can vote as
 * another.
 */

import { datagramLimit } from '../primitives/datagram-groups.ts';
import type { Context, Data, Protocol, ProtocolEvent } from '../protocol.ts';
import { brachaBehaviours } from './byzantine.ts';
import {
  type BrachaInstance,
  countVote,
  createInstance,
  recordLocalVote,
  releaseVotes,
  valueWithQuorum,
} from './instance.ts';
import { InstanceNumbers } from './instance-numbers.ts';
import {
  type BrachaMessage,
  type BrachaPhase,
  decodeMessage,
  ECHO,
  kindOfMessage,
  PHASE,
  READY,
  SEND,
  SEQUENCE,
  VALUE,
  type Vote,
  validateValue,
} from './messages.ts';
import { Outbox, voteKey } from './outbox.ts';
import {
  type BrachaSettings,
  brachaBounds,
  brachaClaims,
  brachaSettings,
  brachaTolerates,
  checkBrachaSettings,
  faultsTolerated,
} from './settings.ts';

/** Persisted records. `own`: a vote cast here. `got`: counted votes from the member at roster index `voter`. */
type BrachaRecord =
  | readonly [kind: 'own', vote: Vote]
  | readonly [kind: 'got', voter: number, votes: readonly Vote[]]
  | readonly [kind: 'delivered', origin: number, life: number, sequence: number, value: string]
  /** Delivered, and all members have this member's READY: nothing is left to send. */
  | readonly [kind: 'done', origin: number, life: number, sequence: number];
const KIND = 0;

interface BrachaState {
  readonly indexOf: ReadonlyMap<string, number>;
  readonly self: number;
  readonly roster: readonly string[];
  readonly echoQuorum: number;
  readonly amplifyQuorum: number;
  readonly deliverQuorum: number;
  readonly numbers: InstanceNumbers;
  /** Keyed by instance number. */
  readonly instances: Map<number, BrachaInstance>;
  readonly outbox: Outbox;
  /** Ids of the client operations that await local delivery, by instance number. */
  readonly pendingOperations: Map<number, number>;
  nextSequence: number;
  /** Undefined after a delivery, until the view is next built. */
  cachedView: BrachaView | undefined;
}

type BrachaContext = Context<BrachaMessage, BrachaSettings>;
type BrachaView = readonly (readonly [origin: string, life: number, sequence: number, value: string])[];
export type BrachaProtocol = Protocol<BrachaState, BrachaMessage, BrachaView, BrachaSettings>;

function init(ctx: BrachaContext): BrachaState {
  const n = ctx.roster.length;
  const f = faultsTolerated(ctx.settings, n);
  const peers = ctx.roster.filter((name) => name !== ctx.self);
  return {
    indexOf: new Map(ctx.roster.map((name, index) => [name, index])),
    self: ctx.roster.indexOf(ctx.self),
    roster: ctx.roster,
    // The smallest integer greater than (n + f) / 2.
    echoQuorum: Math.floor((n + f) / 2) + 1,
    amplifyQuorum: f + 1,
    deliverQuorum: 2 * f + 1,
    numbers: new InstanceNumbers(),
    instances: new Map(),
    outbox: new Outbox(peers, ctx.settings),
    pendingOperations: new Map(),
    nextSequence: 1,
    cachedView: undefined,
  };
}

function handle(state: BrachaState, event: ProtocolEvent<BrachaMessage>, ctx: BrachaContext): void {
  switch (event.type) {
    case 'start':
      if (event.restored !== undefined) restore(state, event.restored as readonly unknown[], ctx);
      break;
    case 'message':
      receive(state, event.from, event.fromLife, event.message, ctx);
      break;
    case 'timer':
      state.outbox.onTimer(event.timer);
      break;
    case 'operation':
      operate(state, event.id, event.f, event.value, ctx);
      break;
    case 'membership':
    case 'leave':
      return;
  }
  state.outbox.flush(ctx);
}

function operate(state: BrachaState, operation: number, f: string, value: Data, ctx: BrachaContext): void {
  const error = f === 'broadcast' ? validateValue(value) : `no operation ${f}`;
  if (error !== undefined || typeof value !== 'string') {
    ctx.reply(operation, { type: 'fail', error: error ?? 'no text' });
    return;
  }
  const sequence = state.nextSequence++;
  const instance = openInstance(state, [SEND, state.self, ctx.life, sequence, value]);
  ctx.emit({ kind: 'broadcast', operation, sequence });
  state.pendingOperations.set(state.numbers.of(state.self, ctx.life, sequence), operation);
  castVote(state, instance, [SEND, state.self, ctx.life, sequence, value], ctx);
  advance(state, instance, ctx);
}

function receive(state: BrachaState, from: string, fromLife: number, message: BrachaMessage, ctx: BrachaContext): void {
  const voter = state.indexOf.get(from);
  if (voter === undefined) return;
  if (message.ackedLife === ctx.life) {
    for (const [phase, origin, life, sequence] of message.acks) {
      const number = state.numbers.find(origin, life, sequence);
      if (number === undefined) continue;
      if (!state.outbox.onAck(from, fromLife, voteKey(phase, number), ctx)) continue;
      const instance = state.instances.get(number);
      if (instance !== undefined) releasePending(instance, 1, ctx);
    }
  }
  const counted: Vote[] = [];
  const touched: BrachaInstance[] = [];
  for (const vote of message.votes) {
    const [phase, origin, life, sequence, value] = vote;
    if (origin >= state.roster.length) continue;
    // Only the origin may SEND, and only from the life that the vote names.
    if (phase === SEND && (origin !== voter || life !== fromLife)) continue;
    state.outbox.queueAck(from, fromLife, [phase, origin, life, sequence], ctx);
    const instance = openInstance(state, vote);
    if (!countVote(instance, phase, voter, value)) continue;
    counted.push(vote);
    touched.push(instance);
  }
  if (counted.length === 0) return;
  persist(['got', voter, counted], ctx);
  for (const instance of touched) advance(state, instance, ctx);
}

function openInstance(state: BrachaState, [, origin, life, sequence]: Vote): BrachaInstance {
  const number = state.numbers.of(origin, life, sequence);
  return state.instances.getOrInsertComputed(number, () => createInstance(origin, life, sequence, state.roster.length));
}

/** Casts a vote: persists it, counts it locally and queues it for all peers. */
function castVote(state: BrachaState, instance: BrachaInstance, vote: Vote, ctx: BrachaContext): void {
  persist(['own', vote], ctx);
  applyLocalVote(state, instance, vote);
  enqueueVote(state, instance, vote);
}

function applyLocalVote(state: BrachaState, instance: BrachaInstance, vote: Vote): void {
  recordLocalVote(instance, vote[PHASE], vote[VALUE]);
  countVote(instance, vote[PHASE], state.self, vote[VALUE]);
}

function enqueueVote(state: BrachaState, instance: BrachaInstance, vote: Vote): void {
  const [phase, origin, life, sequence] = vote;
  state.outbox.enqueue(voteKey(phase, state.numbers.of(origin, life, sequence)), vote);
  instance.unacknowledged += state.outbox.peerCount;
}

/**
 * Performs each of ECHO, READY and deliver that the votes so far enable. One pass suffices: a step only enables the
 * next.
 */
function advance(state: BrachaState, instance: BrachaInstance, ctx: BrachaContext): void {
  const { origin, life, sequence } = instance;
  if (instance.delivered !== undefined) return;
  const vote = (phase: BrachaPhase, value: string) =>
    castVote(state, instance, [phase, origin, life, sequence, value], ctx);
  if (instance.echoed === undefined && instance.proposal !== undefined) vote(ECHO, instance.proposal);
  if (instance.readied === undefined) {
    const echoed = valueWithQuorum(instance.echoes, state.echoQuorum);
    const ready = echoed ?? valueWithQuorum(instance.readies, state.amplifyQuorum);
    if (ready !== undefined && echoed === undefined) ctx.reach('ready-amplified');
    if (ready !== undefined) vote(READY, ready);
  }
  const value = valueWithQuorum(instance.readies, state.deliverQuorum);
  if (value !== undefined) deliver(state, instance, value, ctx);
}

function deliver(state: BrachaState, instance: BrachaInstance, value: string, ctx: BrachaContext): void {
  const { origin, life, sequence } = instance;
  instance.delivered = value;
  state.cachedView = undefined;
  persist(['delivered', origin, life, sequence, value], ctx);
  const name = state.roster[origin] ?? '';
  ctx.emit({ kind: 'deliver', origin: name, originLife: life, sequence, value });
  releaseVotes(instance);
  const number = state.numbers.of(origin, life, sequence);
  const withdrawn = state.outbox.withdraw(voteKey(SEND, number)) + state.outbox.withdraw(voteKey(ECHO, number));
  releasePending(instance, withdrawn, ctx);
  const operation = state.pendingOperations.get(number);
  if (operation === undefined) return;
  state.pendingOperations.delete(number);
  ctx.reply(operation, { type: 'ok', value: { origin: name, life, sequence } });
}

/**
 * Marks `pairs` (vote, peer) pairs as needing no retransmission, and persists a `done` record once a delivered instance
 * has none left.
 */
function releasePending(instance: BrachaInstance, pairs: number, ctx: BrachaContext): void {
  instance.unacknowledged -= pairs;
  if (instance.unacknowledged > 0 || instance.delivered === undefined) return;
  persist(['done', instance.origin, instance.life, instance.sequence], ctx);
}

function persist(record: BrachaRecord, ctx: BrachaContext): void {
  ctx.persist(record);
}

function restore(state: BrachaState, records: readonly unknown[], ctx: BrachaContext): void {
  /** This member's votes that may need retransmitting, by instance. */
  const unacknowledged = new Map<BrachaInstance, Vote[]>();
  for (const record of records as readonly BrachaRecord[]) {
    switch (record[KIND]) {
      case 'own': {
        const [, vote] = record;
        const instance = openInstance(state, vote);
        applyLocalVote(state, instance, vote);
        unacknowledged.getOrInsertComputed(instance, () => []).push(vote);
        if (vote[PHASE] === SEND) state.nextSequence = Math.max(state.nextSequence, vote[SEQUENCE] + 1);
        break;
      }
      case 'got': {
        const [, voter, votes] = record;
        for (const vote of votes) countVote(openInstance(state, vote), vote[PHASE], voter, vote[VALUE]);
        break;
      }
      case 'delivered': {
        const [, origin, life, sequence, value] = record;
        const instance = openInstance(state, [READY, origin, life, sequence, value]);
        instance.delivered = value;
        state.cachedView = undefined;
        releaseVotes(instance);
        break;
      }
      case 'done': {
        const [, origin, life, sequence] = record;
        unacknowledged.delete(openInstance(state, [READY, origin, life, sequence, '']));
        break;
      }
    }
  }
  if (unacknowledged.size > 0) ctx.reach('restarted-amid-broadcast');
  for (const [instance, votes] of unacknowledged) {
    for (const vote of votes) {
      if (instance.delivered === undefined || vote[PHASE] === READY) enqueueVote(state, instance, vote);
    }
  }
  // The crash may have happened between two records of one step, so perform any steps that are already enabled.
  for (const instance of state.instances.values()) advance(state, instance, ctx);
}

function view(state: BrachaState): BrachaView {
  state.cachedView ??= Object.freeze(viewOf(state));
  return state.cachedView;
}

function viewOf(state: BrachaState): BrachaView {
  const delivered = [...state.instances.values()].filter((instance) => instance.delivered !== undefined);
  delivered.sort((a, b) => a.origin - b.origin || a.life - b.life || a.sequence - b.sequence);
  return delivered.map((one) => [state.roster[one.origin] ?? '', one.life, one.sequence, one.delivered ?? ''] as const);
}

export const bracha: BrachaProtocol = {
  name: 'bracha',
  summary: 'reliable broadcast: all correct members deliver the same values, with up to f of n > 3f Byzantine members',
  source: 'Bracha 1987; Cachin, Guerraoui, Rodrigues 2011, algorithm 3.18',
  role: 'reliable-broadcast',
  workloads: ['reliable-broadcast'],
  messageLimit: datagramLimit,
  settings: brachaSettings,
  authenticated: true,
  // A member restarted without state never learns of earlier deliveries.
  converges: false,
  checkSettings: checkBrachaSettings,
  claims: brachaClaims,
  bounds: brachaBounds,
  init,
  handle,
  view,
  decode: decodeMessage,
  kindOf: kindOfMessage,
  byzantineBehaviours: brachaBehaviours,
  tolerates: brachaTolerates,
  sometimes: {
    'ready-amplified': { doc: 'a member sends READY for f + 1 READYs, without a quorum of ECHOs' },
    'restarted-amid-broadcast': { doc: 'a member restarts with votes that some members have not acknowledged' },
  },
};

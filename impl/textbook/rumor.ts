/**
 * Naive rumor mongering, with known flaws for the checkers to find. Selectable like any protocol, but not for real use.
 *
 * - Susceptible, infected and removed are tracked per member, not per rumor. Losing interest in one rumor stops all of
 *   them, a newly received rumor revives the others, and a rumor started by a removed member gets only the remaining
 *   rounds.
 * - If the coin flip and the round limit end a rumor in the same round, it is removed twice, which throws and crashes
 *   the member.
 * - A rumor gets at most ten rounds with one contact each, and the residue is never repaired.
 */

import { byKey } from '../primitives/by-key.ts';
import { datagramLimit } from '../primitives/datagram-groups.ts';
import { fieldsOf } from '../primitives/message-shape.ts';
import { handlerOf } from '../primitives/steps.ts';
import type { Context, Data, Protocol, SettingsSpec } from '../protocol.ts';
import { rumorBounds, rumorClaims } from '../rumor/claims.ts';
import { isBroadcastValue, isRumor, type Rumor } from '../rumor/messages.ts';
import { SequenceSet } from '../rumor/sequence-set.ts';
import { type RumorSettings, rumorSettings } from '../rumor/settings.ts';
import { claimsLike } from './claims-like.ts';

interface NaiveRumorSettings {
  readonly lossProbability: number;
  readonly maxRounds: number;
  readonly intervalMs: number;
}

const SOURCE = 'hearsay: the naive form of rumor mongering';

const settings: SettingsSpec<NaiveRumorSettings> = {
  lossProbability: {
    default: 0.1,
    unit: 'probability',
    doc: 'Probability of losing interest after contacting a peer that knew the rumor.',
    source: SOURCE,
    min: 0.001,
    max: 1,
  },
  maxRounds: {
    default: 10,
    unit: 'rounds',
    doc: 'Maximum number of rounds for which a member is infected.',
    source: SOURCE,
    min: 1,
    max: 100_000,
    integer: true,
  },
  intervalMs: rumorSettings.intervalMs,
};

type NaiveRumorMessage =
  | { readonly type: 'rumor'; readonly rumor: Rumor }
  /** Feedback: the sender already knew this rumor. */
  | { readonly type: 'known'; readonly origin: string; readonly life: number; readonly sequence: number };

interface NaiveRumorState {
  status: 'susceptible' | 'infected' | 'removed';
  rounds: number;
  nextSequence: number;
  readonly hot: Map<string, Rumor>;
  /** Hot rumors in which the member has lost interest, by coin flip, since the last round. */
  readonly lostInterest: Set<string>;
  /** Delivered sequence numbers, by `origin/life`. */
  readonly known: Map<string, SequenceSet>;
}

type NaiveRumorContext = Context<NaiveRumorMessage, NaiveRumorSettings>;

/**
 * Returns the variant that the textbook intends: push with fanout 1, feedback, a 1/k coin, and effectively no round
 * limit.
 */
function toRealSettings({ lossProbability, intervalMs }: NaiveRumorSettings): RumorSettings {
  const k = Math.max(1, Math.round(1 / lossProbability));
  return {
    mode: 'push',
    stop: 'coin',
    feedback: 'feedback',
    k,
    fanout: 1,
    maxRounds: 100_000,
    maxDatagramsPerRound: 1,
    signed: false,
    peerMessagesPerSecond: 0,
    intervalMs,
  };
}

export const textbookRumor: Protocol<NaiveRumorState, NaiveRumorMessage, Data, NaiveRumorSettings> = {
  name: 'textbook/rumor',
  summary: 'naive rumor mongering: members lose interest in all rumors together, not per rumor',
  source: SOURCE,
  role: 'dissemination',
  workloads: ['broadcast'],
  messageLimit: datagramLimit,
  settings,
  converges: false,
  claims: claimsLike(rumorClaims, toRealSettings),
  bounds: (naive, conditions) => rumorBounds(toRealSettings(naive), conditions),
  init: () => ({
    status: 'susceptible',
    rounds: 0,
    nextSequence: 1,
    hot: new Map(),
    lostInterest: new Set(),
    known: new Map(),
  }),
  handle: handlerOf({
    start(state, restored, _, ctx) {
      for (const record of restored ?? []) {
        if (!isRumor(record)) continue;
        const [origin, life, sequence] = record;
        knownOf(state, record).add(sequence);
        if (origin === ctx.self && life === ctx.life) state.nextSequence = Math.max(state.nextSequence, sequence + 1);
      }
      ctx.setTimer(ctx.random.next() * ctx.settings.intervalMs, 'round');
    },
    timer(state, _, ctx) {
      ctx.setTimer(ctx.settings.intervalMs, 'round');
      if (state.status === 'infected') round(state, ctx);
    },
    message: (state, from, _, message, ctx) => receive(state, from, message, ctx),
    operation: (state, { id, f, value }, ctx) => broadcast(state, id, f, value, ctx),
  }),
  view,
  decode,
  kindOf: (message) => message.type,
};

function decode(raw: unknown): NaiveRumorMessage | undefined {
  const { type, rumor, origin, life, sequence } = fieldsOf(raw);
  if (type === 'rumor') return isRumor(rumor) ? { type, rumor } : undefined;
  if (type !== 'known' || !isRumor([origin, life, sequence, ''])) return undefined;
  return { type, origin: origin as string, life: life as number, sequence: sequence as number };
}

function round(state: NaiveRumorState, ctx: NaiveRumorContext): void {
  for (const rumor of state.hot.values()) {
    for (const peer of ctx.peers.sample(1)) ctx.send(peer, { type: 'rumor', rumor });
  }
  state.rounds++;
  const finished = [...state.lostInterest];
  state.lostInterest.clear();
  if (state.rounds >= ctx.settings.maxRounds) finished.push(...state.hot.keys());
  for (const id of finished) {
    // An id is listed twice if the coin flip and the round limit ended the rumor in the same round.
    if (!state.hot.delete(id)) throw new RangeError(`rumour ${id} is not among the hot ones`);
    state.status = 'removed';
  }
}

function receive(state: NaiveRumorState, from: string, message: NaiveRumorMessage, ctx: NaiveRumorContext): void {
  if (message.type === 'known') {
    const id = `${message.origin}/${message.life}/${message.sequence}`;
    if (state.hot.has(id) && ctx.random.next() < ctx.settings.lossProbability) state.lostInterest.add(id);
    return;
  }
  const { rumor } = message;
  const [origin, life, sequence] = rumor;
  if (knownOf(state, rumor).has(sequence)) {
    ctx.send(from, { type: 'known', origin, life, sequence });
    return;
  }
  deliver(state, rumor, ctx);
  if (state.status !== 'infected') state.rounds = 0;
  state.status = 'infected';
}

function broadcast(state: NaiveRumorState, id: number, f: string, value: Data, ctx: NaiveRumorContext): void {
  if (f !== 'broadcast' || !isBroadcastValue(value)) {
    ctx.reply(id, { type: 'fail', error: `no operation ${f} with such a value` });
    return;
  }
  const sequence = state.nextSequence++;
  ctx.emit({ kind: 'broadcast', operation: id, sequence });
  deliver(state, [ctx.self, ctx.life, sequence, value], ctx);
  state.status = 'infected';
  ctx.reply(id, { type: 'ok', value: { origin: ctx.self, life: ctx.life, sequence } });
}

function deliver(state: NaiveRumorState, rumor: Rumor, ctx: NaiveRumorContext): void {
  const [origin, originLife, sequence, value] = rumor;
  knownOf(state, rumor).add(sequence);
  ctx.persist(rumor);
  ctx.emit({ kind: 'deliver', origin, originLife, sequence, value });
  state.hot.set(`${origin}/${originLife}/${sequence}`, rumor);
}

function knownOf(state: NaiveRumorState, [origin, life]: Rumor): SequenceSet {
  return state.known.getOrInsertComputed(`${origin}/${life}`, () => new SequenceSet());
}

/** Returns the delivered sequence numbers by origin and life. */
function view(state: NaiveRumorState): Data {
  return Object.fromEntries([...state.known].sort(byKey).map(([key, sequences]) => [key, sequences.toString()]));
}

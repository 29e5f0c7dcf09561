/**
 * Naive Cassandra gossip, with known flaws for the checkers to find. Selectable like any protocol, but not for real
 * use.
 *
 * - Heartbeats do not raise the version, so digests stay equal and only the first heartbeat ever reaches other members.
 * - There is no ACK2: the states that an ACK requests are never sent, so gossip is pull-only.
 * - There is no failure detector: every known endpoint stays live permanently, even after it leaves. None is ever
 *   unreachable, so the 10% of rounds meant for unreachable endpoints never happen.
 */
import { cassandraBounds } from '../cassandra/bounds.ts';
import { cassandraClaims } from '../cassandra/claims.ts';
import {
  type AppState,
  type CassandraMessage,
  decode as decodeReal,
  type EndpointDelta,
  type GossipDigest,
  kindOf,
  MAX_GENERATION,
  splitMessage,
} from '../cassandra/messages.ts';
import { type CassandraGossipSettings, cassandraSettings } from '../cassandra/settings.ts';
import { knownSeeds, type MembershipView } from '../primitives/membership-protocol.ts';
import { handlerOf, type Restored } from '../primitives/steps.ts';
import type { Context, Protocol } from '../protocol.ts';
import { claimsLike } from './claims-like.ts';
import { handleMembersOperation, maxPersisted } from './naive-membership.ts';
import { scaleQuickProfile } from './pace.ts';

type NaiveCassandraSettings = Pick<CassandraGossipSettings, 'gossipIntervalMs'>;

interface NaiveEndpoint {
  readonly life: number;
  /** Boot time, in seconds. */
  readonly generation: number;
  /** The highest version of its application states. Heartbeats do not count. */
  readonly version: number;
  heartbeat: number;
  readonly states: readonly AppState[];
}

interface NaiveGossiper {
  readonly self: string;
  readonly roster: ReadonlySet<string>;
  local: NaiveEndpoint;
  /** The value is undefined if only the name is known, from the seeds or a digest. */
  readonly endpoints: Map<string, NaiveEndpoint | undefined>;
}

type NaiveCassandraContext = Context<CassandraMessage, NaiveCassandraSettings>;

/** The fixed application states of every member. */
const STATES: readonly AppState[] = [
  ['STATUS', 'NORMAL', 1],
  ['LOAD', '0', 2],
  ['SCHEMA', '1', 3],
  ['DC', 'dc1', 4],
  ['RACK', 'r1', 5],
];

function toRealSettings(naive: NaiveCassandraSettings): CassandraGossipSettings {
  return scaleQuickProfile(cassandraSettings, 'gossipIntervalMs', naive.gossipIntervalMs);
}

export const textbookCassandra: Protocol<NaiveGossiper, CassandraMessage, MembershipView, NaiveCassandraSettings> = {
  name: 'textbook/cassandra',
  summary: 'naive Cassandra gossip: versions without heartbeats, no ACK2, no failure detector',
  source: 'hearsay: the naive form of Cassandra',
  role: 'membership',
  workloads: ['membership'],
  settings: { gossipIntervalMs: cassandraSettings.gossipIntervalMs },
  converges: true,
  claims: claimsLike(cassandraClaims, toRealSettings),
  bounds: (naive, conditions) => cassandraBounds(toRealSettings(naive), conditions),
  init: (ctx) => ({
    self: ctx.self,
    roster: new Set(ctx.roster),
    local: { life: ctx.life, generation: 0, version: STATES.length, heartbeat: 0, states: STATES },
    endpoints: new Map(),
  }),
  handle: handlerOf({
    start,
    timer(state, _, ctx) {
      ctx.setTimer(ctx.settings.gossipIntervalMs, 'round');
      gossip(state, ctx);
    },
    message: (state, from, _, message, ctx) => receive(state, from, message, ctx),
    operation: (state, event, ctx) => handleMembersOperation(event, () => view(state), ctx),
  }),
  view,
  decode: (raw) => {
    const message = decodeReal(raw);
    return message?.k === 'syn' || message?.k === 'ack' ? message : undefined;
  },
  kindOf,
};

/** `restored` has the generations of earlier boots. */
function start(state: NaiveGossiper, restored: Restored, seeds: readonly string[], ctx: NaiveCassandraContext): void {
  const seconds = Math.min(Math.max(1, Math.floor(ctx.now() / 1000)), MAX_GENERATION);
  const generation = Math.max(maxPersisted(restored ?? []) + 1, seconds);
  ctx.persist(generation);
  state.local = { ...state.local, generation };
  for (const seed of knownSeeds(seeds, state.self, state.roster)) state.endpoints.set(seed, undefined);
  emitAlive(state.self, state.local, ctx);
  ctx.setTimer(ctx.random.next() * ctx.settings.gossipIntervalMs, 'round');
}

function emitAlive(subject: string, { life, generation }: NaiveEndpoint, ctx: NaiveCassandraContext): void {
  ctx.emit({ kind: 'status', subject, subjectLife: life, status: 'alive', incarnation: generation });
}

function gossip(state: NaiveGossiper, ctx: NaiveCassandraContext): void {
  state.local.heartbeat++;
  const digests: GossipDigest[] = [digestOf(state.self, state.local)];
  for (const [name, endpoint] of state.endpoints) if (endpoint !== undefined) digests.push(digestOf(name, endpoint));
  for (const peer of ctx.random.sample([...state.endpoints.keys()], 1)) transmit(peer, { k: 'syn', d: digests }, ctx);
}

function digestOf(name: string, { life, generation, version }: NaiveEndpoint): GossipDigest {
  return [name, life, generation, version];
}

function deltaOf(name: string, { life, generation, heartbeat, states }: NaiveEndpoint): EndpointDelta {
  return [name, life, generation, heartbeat, states];
}

function transmit(to: string, message: CassandraMessage, ctx: NaiveCassandraContext): void {
  for (const part of splitMessage(message)) ctx.send(to, part);
}

function receive(state: NaiveGossiper, from: string, message: CassandraMessage, ctx: NaiveCassandraContext): void {
  if (from === state.self || !state.roster.has(from)) return;
  if (message.k === 'syn') onSyn(state, from, message.d, ctx);
  else if (message.k === 'ack') for (const delta of message.s) applyDelta(state, delta, ctx);
}

function onSyn(state: NaiveGossiper, from: string, digests: readonly GossipDigest[], ctx: NaiveCassandraContext): void {
  const wanted: GossipDigest[] = [];
  const newer: EndpointDelta[] = [];
  const listed = new Set(digests.map(([name]) => name));
  for (const [name, life, generation, version] of digests) {
    if (!state.roster.has(name)) continue;
    const stored = name === state.self ? state.local : state.endpoints.get(name);
    const order = stored === undefined ? 1 : compareStates([life, generation, version], stored);
    if (order < 0 && stored !== undefined) newer.push(deltaOf(name, stored));
    else if (order > 0 && name !== state.self) {
      if (!state.endpoints.has(name)) state.endpoints.set(name, undefined);
      wanted.push([name, life, generation, stored?.version ?? 0]);
    }
  }
  if (!listed.has(state.self)) newer.push(deltaOf(state.self, state.local));
  for (const [name, stored] of state.endpoints) {
    if (stored !== undefined && !listed.has(name)) newer.push(deltaOf(name, stored));
  }
  if (wanted.length > 0 || newer.length > 0) transmit(from, { k: 'ack', w: wanted, s: newer, b: false }, ctx);
}

type StateVersion = readonly [life: number, generation: number, version: number];

/** Compares by life, generation and version, as in the real protocol. Positive if the tuple is newer than `stored`. */
function compareStates([life, generation, version]: StateVersion, stored: NaiveEndpoint): number {
  return life - stored.life || generation - stored.generation || version - stored.version;
}

function applyDelta(state: NaiveGossiper, delta: EndpointDelta, ctx: NaiveCassandraContext): void {
  const [name, life, generation, heartbeat, states] = delta;
  if (name === state.self || !state.roster.has(name) || life === 0) return;
  const stored = state.endpoints.get(name);
  const version = states.reduce((max, [, , stateVersion]) => Math.max(max, stateVersion), 0);
  if (stored !== undefined && compareStates([life, generation, version], stored) <= 0) return;
  const next = { life, generation, version, heartbeat, states };
  state.endpoints.set(name, next);
  emitAlive(name, next, ctx);
  if (stored?.life === life) return;
  if (stored !== undefined) ctx.announce(name, stored.life, false);
  ctx.announce(name, life, true);
}

function view(state: NaiveGossiper): MembershipView {
  const alive = [`${state.self}/${state.local.life}`];
  for (const [name, endpoint] of state.endpoints) if (endpoint !== undefined) alive.push(`${name}/${endpoint.life}`);
  return { alive: alive.sort(), suspect: [] };
}

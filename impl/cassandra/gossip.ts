/** Gossip rounds and their three messages: SYN, ACK, ACK2 (Gossiper.GossipTask, GossipDigest*VerbHandler). */

import { refreshSeeds } from '../primitives/membership-protocol.ts';
import { compareGenerations, deltaAbove, digestOf, isPlaceholder, LOAD } from './endpoint.ts';
import { applyDelta, checkStatus, onEchoReply } from './liveness.ts';
import {
  type CassandraMessage,
  type EndpointDelta,
  type GossipAck,
  type GossipDigest,
  MAX_MESSAGE_BYTES,
  messageBytes,
  splitMessage,
} from './messages.ts';
import type { CassandraContext, CassandraState, CassandraTimer } from './state.ts';

/**
 * Sends a message as datagrams, split if necessary, and streams any part that is still too large. Cassandra always uses
 * TCP.
 */
function transmit(to: readonly string[], message: CassandraMessage, ctx: CassandraContext): void {
  for (const part of splitMessage(message)) {
    const fits = messageBytes(part) <= MAX_MESSAGE_BYTES;
    for (const peer of to) {
      if (fits) ctx.send(peer, part);
      else ctx.stream(peer, part);
    }
  }
}

/** Increments and returns the local endpoint's version counter, and invalidates its cached digest and delta. */
export function nextVersion(state: CassandraState): number {
  state.local.version++;
  state.local.digest = undefined;
  state.local.heartbeatDelta = undefined;
  return state.local.version;
}

export function setLocalState(state: CassandraState, key: string, value: string): void {
  state.local.states.set(key, [key, value, nextVersion(state)]);
}

export function gossipRound(state: CassandraState, ctx: CassandraContext): void {
  const { gossipIntervalMs, localPauseMs, loadIntervalMs } = ctx.settings;
  const now = ctx.monotonic();
  if (state.roundDue !== undefined && now - state.roundDue > localPauseMs) state.lastPause = now;
  state.roundDue = now + gossipIntervalMs;
  ctx.setTimer(gossipIntervalMs, { t: 'gossip' } satisfies CassandraTimer);
  state.local.heartbeat = nextVersion(state);
  if (now >= state.loadDue) {
    state.loadDue = now + loadIntervalMs;
    setLocalState(state, LOAD, String(state.handled));
  }
  refreshSeeds(state, ctx);
  const targets = chooseTargets(state, ctx);
  if (targets.length > 0) transmit(targets, { k: 'syn', d: allDigests(state) }, ctx);
  checkStatus(state, ctx);
}

/**
 * Picks this round's gossip targets: a live member, sometimes an unreachable one, and sometimes a seed to prevent
 * partitions.
 */
function chooseTargets(state: CassandraState, ctx: CassandraContext): string[] {
  const { live, unreachable, seeds } = state;
  const targets = live.sample(1);
  if (unreachable.count > 0 && ctx.random.next() < unreachable.count / (live.count + 1)) {
    targets.push(...unreachable.sample(1));
  }
  const reachedSeed = targets[0] !== undefined && seeds.includes(targets[0]);
  if (seeds.length > 0 && (!reachedSeed || live.count < seeds.length)) {
    const probability = live.count === 0 ? 1 : seeds.length / (live.count + unreachable.count);
    if (ctx.random.next() < probability) {
      const seed = seeds[ctx.random.int(seeds.length)];
      if (seed !== undefined && !targets.includes(seed)) targets.push(seed);
    }
  }
  return targets;
}

function allDigests(state: CassandraState): GossipDigest[] {
  const digests = [digestOf(state.local)];
  for (const endpoint of state.endpoints.values()) digests.push(digestOf(endpoint));
  return digests;
}

/** Runs one step of the shadow round: requests all states from every seed before this member gossips about itself. */
export function shadowRound(state: CassandraState, ctx: CassandraContext): void {
  const { shadow } = state;
  if (shadow === undefined) return;
  if (ctx.monotonic() >= shadow.untilMs || state.seeds.length === 0) {
    endShadowRound(state, ctx);
    return;
  }
  transmit(state.seeds, { k: 'syn', d: [] }, ctx);
  ctx.setTimer(ctx.settings.gossipIntervalMs, { t: 'shadow' } satisfies CassandraTimer);
}

function endShadowRound(state: CassandraState, ctx: CassandraContext): void {
  state.shadow = undefined;
  gossipRound(state, ctx);
}

/**
 * Determines for each digest which side has the newer state (Gossiper.examineGossiper). A member always sends its full
 * local state, because the peer may have restarted, and lost what it had, since it sent the digest.
 */
function examineDigests(
  state: CassandraState,
  digests: readonly GossipDigest[],
): { wanted: GossipDigest[]; newer: EndpointDelta[] } {
  const wanted: GossipDigest[] = [];
  const newer: EndpointDelta[] = [];
  for (const digest of digests) {
    const [name, life, generation, version] = digest;
    const stored = name === state.self ? state.local : state.endpoints.get(name);
    if (stored === undefined) {
      if (state.roster.has(name) && life > 0) wanted.push([name, life, generation, 0]);
      continue;
    }
    const order = compareGenerations(life, generation, stored);
    if (order > 0) {
      // A member is the authority on itself, so it never requests a later generation of its own state.
      if (name !== state.self) wanted.push([name, life, generation, 0]);
    } else if (order < 0) {
      if (!isPlaceholder(stored)) newer.push(deltaAbove(stored, 0));
    } else if (version > stored.version) {
      if (name !== state.self) wanted.push([name, life, generation, stored.version]);
    } else if (version < stored.version) newer.push(deltaAbove(stored, name === state.self ? 0 : version));
  }
  return { wanted, newer };
}

/** Returns all known states, for the reply to a shadow round. */
function allDeltas(state: CassandraState): EndpointDelta[] {
  const deltas = [deltaAbove(state.local, 0)];
  for (const endpoint of state.endpoints.values()) if (!isPlaceholder(endpoint)) deltas.push(deltaAbove(endpoint, 0));
  return deltas;
}

function onSyn(state: CassandraState, from: string, digests: readonly GossipDigest[], ctx: CassandraContext): void {
  if (state.shadow !== undefined) {
    if (digests.length === 0) ctx.send(from, { k: 'ack', w: [], s: [], b: true });
    return;
  }
  if (digests.length === 0) {
    transmit([from], { k: 'ack', w: [], s: allDeltas(state), b: false }, ctx);
    return;
  }
  const { wanted, newer } = examineDigests(state, digests);
  if (wanted.length > 0 || newer.length > 0) transmit([from], { k: 'ack', w: wanted, s: newer, b: false }, ctx);
}

function onAck(state: CassandraState, from: string, message: GossipAck, ctx: CassandraContext): void {
  const { shadow } = state;
  for (const delta of message.s) applyDelta(state, delta, ctx);
  if (shadow !== undefined) {
    if (message.b) shadow.booting.add(from);
    // `b` means that the sender is booting. If all seeds are, waiting longer is pointless
    // (Gossiper.maybeFinishShadowRound).
    if (!message.b || state.seeds.every((seed) => shadow.booting.has(seed))) endShadowRound(state, ctx);
    return;
  }
  const requested: EndpointDelta[] = [];
  for (const [name, life, generation, version] of message.w) {
    const stored = name === state.self ? state.local : state.endpoints.get(name);
    if (stored === undefined || isPlaceholder(stored)) continue;
    const isPartial = name !== state.self && stored.life === life && stored.generation === generation;
    requested.push(deltaAbove(stored, isPartial ? version : 0));
  }
  if (requested.length > 0) transmit([from], { k: 'ack2', s: requested }, ctx);
}

export function onMessage(
  state: CassandraState,
  from: string,
  fromLife: number,
  message: CassandraMessage,
  ctx: CassandraContext,
): void {
  if (from === state.self || !state.roster.has(from)) {
    state.ignored++;
    return;
  }
  state.handled++;
  switch (message.k) {
    case 'syn':
      onSyn(state, from, message.d, ctx);
      break;
    case 'ack':
      onAck(state, from, message, ctx);
      break;
    case 'ack2':
    case 'bye':
      if (state.shadow === undefined) for (const delta of message.s) applyDelta(state, delta, ctx);
      break;
    case 'echo':
      if (!state.left) ctx.send(from, { k: 'here', g: state.local.generation });
      break;
    case 'here':
      onEchoReply(state, from, fromLife, message.g, ctx);
      break;
  }
}

/**
 * Notifies every live member immediately that this one is leaving, since the process exits before more rounds can run.
 */
export function announceLeave(state: CassandraState, ctx: CassandraContext): void {
  const peers = state.live.sample(state.live.count);
  transmit(peers, { k: 'bye', s: [deltaAbove(state.local, 0)] }, ctx);
}

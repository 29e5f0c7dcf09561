/**
 * A member's liveness view: applies endpoint states, convicts silent endpoints, reinstates them, and removes those that
 * left.
 */
import type { MemberStatus } from '../protocol.ts';
import { compareGenerations, createEndpoint, deltaVersion, leftExpiry, updateEndpoint } from './endpoint.ts';
import { type EndpointDelta, HEARTBEAT, STATES } from './messages.ts';
import type { CassandraContext, CassandraState, EndpointState } from './state.ts';

/**
 * A generation more than this many seconds ahead of the local wall clock is rejected
 * (Gossiper.MAX_GENERATION_DIFFERENCE).
 */
export const MAX_GENERATION_AHEAD = 365 * 86_400;

function emitStatus(endpoint: EndpointState, status: MemberStatus, ctx: CassandraContext, by?: string): void {
  const { name: subject, life: subjectLife, generation: incarnation } = endpoint;
  ctx.emit({ kind: 'status', subject, subjectLife, status, incarnation, ...(by === undefined ? {} : { by }) });
}

/**
 * Whether this member was paused within the last `localPauseMs`. If so, gaps and bursts of heartbeats have a local
 * cause.
 */
function wasRecentlyPaused(state: CassandraState, ctx: CassandraContext): boolean {
  return ctx.monotonic() - state.lastPause < ctx.settings.localPauseMs;
}

/** Applies gossip about one endpoint (Gossiper.notifyFailureDetector and applyStateLocally). */
export function applyDelta(state: CassandraState, delta: EndpointDelta, ctx: CassandraContext): void {
  const [name, life, generation] = delta;
  const now = ctx.monotonic();
  const blocked =
    name === state.self ||
    !state.roster.has(name) ||
    life === 0 ||
    (state.quarantine.get(name) ?? now) > now ||
    (state.evicted.get(name) ?? 0) >= life ||
    generation > ctx.now() / 1000 + MAX_GENERATION_AHEAD;
  if (blocked) {
    if (name !== state.self) state.ignored++;
    return;
  }
  const stored = state.endpoints.get(name);
  const order = stored === undefined ? 1 : compareGenerations(life, generation, stored);
  if (stored === undefined) {
    ctx.persist({ n: name });
    replaceEndpoint(state, stored, delta, ctx);
  } else if (order > 0) replaceEndpoint(state, stored, delta, ctx);
  else if (order === 0 && deltaVersion(delta) > stored.version) {
    if (delta[HEARTBEAT] > stored.version) stored.phi.heartbeat(now, !wasRecentlyPaused(state, ctx));
    const hadLeft = !stored.alive && leftExpiry(stored) !== undefined;
    updateEndpoint(stored, delta);
    if (stored.alive && delta[STATES].length === 0) return;
    if (leftExpiry(stored) === undefined) requestEcho(state, stored, ctx);
    else if (!hadLeft) removeEndpoint(state, stored, ctx);
  }
}

/**
 * Stores a new endpoint, or a later generation that replaces the old state completely
 * (Gossiper.handleMajorStateChange).
 */
function replaceEndpoint(
  state: CassandraState,
  before: EndpointState | undefined,
  delta: EndpointDelta,
  ctx: CassandraContext,
): void {
  const [name, life, generation] = delta;
  const next = createEndpoint(name, life, generation, ctx.settings);
  if (before !== undefined && before.life === next.life) ctx.reach('generation-replaced');
  updateEndpoint(next, delta);
  next.phi.heartbeat(ctx.monotonic());
  state.endpoints.set(next.name, next);
  const hasLeft = leftExpiry(next) !== undefined;
  if (before?.alive && (before.life !== next.life || hasLeft))
    markNotAlive(state, before, hasLeft ? undefined : 'dead', ctx);
  // The new state has no status until its echo is answered.
  if (!hasLeft && before !== undefined && leftExpiry(before) !== undefined) ctx.emit({ kind: 'forget', subject: name });
  if (hasLeft) removeEndpoint(state, next, ctx);
  else if (before?.alive && before.life === next.life) {
    // The member restarted before it was convicted, so it stays alive.
    next.alive = true;
    emitStatus(next, 'alive', ctx);
  } else {
    state.unreachable.add(next.name);
    requestEcho(state, next, ctx);
  }
}

/** Sends an echo request to check that an endpoint not marked alive is reachable (Gossiper.markAlive, ECHO_REQ). */
function requestEcho(state: CassandraState, endpoint: EndpointState, ctx: CassandraContext): void {
  const now = ctx.monotonic();
  if (endpoint.alive || state.left || now - endpoint.echoAt < ctx.settings.gossipIntervalMs) return;
  endpoint.echoAt = now;
  ctx.send(endpoint.name, { k: 'echo', g: endpoint.generation });
}

/** Marks an endpoint alive on its echo reply, if life and generation match the stored ones (Gossiper.realMarkAlive). */
export function onEchoReply(
  state: CassandraState,
  from: string,
  fromLife: number,
  generation: number,
  ctx: CassandraContext,
): void {
  const endpoint = state.endpoints.get(from);
  if (endpoint === undefined || endpoint.alive || leftExpiry(endpoint) !== undefined) return;
  if (endpoint.life !== fromLife || endpoint.generation !== generation) return;
  endpoint.alive = true;
  ctx.reach('found-alive');
  state.unreachable.remove(from);
  state.live.add(from);
  emitStatus(endpoint, 'alive', ctx);
  ctx.announce(from, endpoint.life, true);
}

/** Removes an endpoint from the live set and reports `status`. Pass undefined if the caller reports a status itself. */
function markNotAlive(
  state: CassandraState,
  endpoint: EndpointState,
  status: MemberStatus | undefined,
  ctx: CassandraContext,
): void {
  endpoint.alive = false;
  state.live.remove(endpoint.name);
  if (status !== undefined) emitStatus(endpoint, status, ctx, status === 'dead' ? state.self : undefined);
  ctx.announce(endpoint.name, endpoint.life, false);
}

/**
 * Handles an endpoint that has left: it is neither live nor unreachable, and its state is kept until it expires
 * (Gossiper.removeEndpoint).
 */
function removeEndpoint(state: CassandraState, endpoint: EndpointState, ctx: CassandraContext): void {
  if (endpoint.alive) markNotAlive(state, endpoint, undefined, ctx);
  emitStatus(endpoint, 'left', ctx);
  state.unreachable.remove(endpoint.name);
  state.quarantine.set(endpoint.name, ctx.monotonic() + ctx.settings.quarantineMs);
}

/**
 * Convicts silent endpoints, and evicts those that left and have expired (Gossiper.doStatusCheck,
 * FailureDetector.interpret).
 */
export function checkStatus(state: CassandraState, ctx: CassandraContext): void {
  const now = ctx.monotonic();
  const wall = ctx.now();
  const wasPaused = wasRecentlyPaused(state, ctx);
  for (const endpoint of state.endpoints.values()) {
    if (endpoint.alive) {
      if (wasPaused) ctx.reach('judged-nobody-after-a-pause');
      if (wasPaused || !endpoint.phi.isConvicted(now, ctx.settings.phiThreshold)) continue;
      markNotAlive(state, endpoint, 'dead', ctx);
      state.unreachable.add(endpoint.name);
    } else if (wall > (leftExpiry(endpoint) ?? Number.POSITIVE_INFINITY)) {
      // Cassandra forgets the endpoint completely. Here its life is remembered, so that stale gossip cannot resurrect
      // it.
      state.endpoints.delete(endpoint.name);
      ctx.emit({ kind: 'forget', subject: endpoint.name });
      state.evicted.set(endpoint.name, endpoint.life);
      state.quarantine.set(endpoint.name, now + ctx.settings.quarantineMs);
    }
  }
}

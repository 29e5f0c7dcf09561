/** The versioned state of one endpoint: creation, ordering, digests and deltas. */
import { ExponentialPhi } from '../primitives/phi-accrual.ts';
import {
  type AppState,
  type EndpointDelta,
  type GossipDigest,
  HEARTBEAT,
  KEY,
  STATES,
  VALUE,
  VERSION,
} from './messages.ts';
import type { CassandraGossipSettings } from './settings.ts';
import type { EndpointState } from './state.ts';

/** Application states that the protocol sets itself. Clients set all others. */
export const STATUS = 'STATUS';
export const LOAD = 'LOAD';
export const NORMAL = 'NORMAL';
const LEFT_PREFIX = 'LEFT,';

const NO_STATES: readonly AppState[] = [];

export function createEndpoint(
  name: string,
  life: number,
  generation: number,
  settings: CassandraGossipSettings,
): EndpointState {
  return {
    name,
    life,
    generation,
    heartbeat: 0,
    version: 0,
    states: new Map(),
    alive: false,
    phi: new ExponentialPhi({
      samples: settings.phiSamples,
      initialMs: settings.phiFirstIntervalMs,
      maxIntervalMs: settings.phiMaxIntervalMs,
      // At most one heartbeat is produced per interval, so a lower mean only shows that messages had queued up.
      minMeanMs: settings.gossipIntervalMs,
    }),
    echoAt: Number.NEGATIVE_INFINITY,
    digest: undefined,
    heartbeatDelta: undefined,
  };
}

/**
 * Returns the STATUS value of a member that has left. `expiryMs` is the wall-clock time after which its state may be
 * evicted.
 */
export function leftStatus(expiryMs: number): string {
  return `${LEFT_PREFIX}${expiryMs}`;
}

/** Returns when the state of a departed member expires, in wall-clock ms. Undefined if it has not left. */
export function leftExpiry(endpoint: EndpointState): number | undefined {
  const status = endpoint.states.get(STATUS)?.[VALUE];
  if (status === undefined || !status.startsWith(LEFT_PREFIX)) return undefined;
  const expiryMs = Number(status.slice(LEFT_PREFIX.length));
  return Number.isFinite(expiryMs) ? expiryMs : 0;
}

/**
 * Compares by life, then by generation; positive if the given pair is newer than `other`. Cassandra has only
 * clock-based generations, so it ignores a member that lost its disk while its clock was set back.
 */
export function compareGenerations(life: number, generation: number, other: EndpointState): number {
  return life !== other.life ? life - other.life : generation - other.generation;
}

/** Whether the endpoint is a placeholder (life 0) restored from an earlier boot, of which only the name is known. */
export function isPlaceholder(endpoint: EndpointState): boolean {
  return endpoint.life === 0;
}

/** Merges a delta of the same generation into the endpoint. The higher version of each state wins. */
export function updateEndpoint(endpoint: EndpointState, delta: EndpointDelta): void {
  if (delta[HEARTBEAT] > endpoint.heartbeat) endpoint.heartbeat = delta[HEARTBEAT];
  for (const state of delta[STATES]) {
    const stored = endpoint.states.get(state[KEY]);
    if (stored === undefined || stored[VERSION] < state[VERSION]) endpoint.states.set(state[KEY], state);
  }
  endpoint.version = Math.max(endpoint.version, deltaVersion(delta));
  endpoint.digest = undefined;
  endpoint.heartbeatDelta = undefined;
}

export function deltaVersion(delta: EndpointDelta): number {
  let version = delta[HEARTBEAT];
  for (const state of delta[STATES]) if (state[VERSION] > version) version = state[VERSION];
  return version;
}

export function digestOf(endpoint: EndpointState): GossipDigest {
  endpoint.digest ??= [endpoint.name, endpoint.life, endpoint.generation, endpoint.version];
  return endpoint.digest;
}

/** Returns the heartbeat, and the application states newer than `version`. */
export function deltaAbove(endpoint: EndpointState, version: number): EndpointDelta {
  let states: AppState[] | undefined;
  for (const state of endpoint.states.values()) {
    if (state[VERSION] <= version) continue;
    states ??= [];
    states.push(state);
  }
  const { name, life, generation, heartbeat } = endpoint;
  if (states !== undefined) return [name, life, generation, heartbeat, states];
  endpoint.heartbeatDelta ??= [name, life, generation, heartbeat, NO_STATES];
  return endpoint.heartbeatDelta;
}

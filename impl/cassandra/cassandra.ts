/**
 * Cassandra's gossip: A. Lakshman, P. Malik, "Cassandra: a decentralized structured storage system", 2010, section 5.2,
 * as in Apache Cassandra 4.1 (org.apache.cassandra.gms: Gossiper, EndpointState, FailureDetector), with the exponential
 * form of the phi accrual failure detector (Hayashibara et al. 2004).
 *
 * Each round, a member increments its heartbeat and exchanges digests (SYN, ACK, ACK2) with a live member, and
 * sometimes with an unreachable one or a seed. A newer heartbeat, from any source, feeds that endpoint's failure
 * detector, which convicts it after enough silence. A conviction is local: it is not gossiped and needs no refutation.
 * A newer heartbeat and an echo reply end it.
 *
 * Differences from Cassandra: generations are ordered by the member's life first (endpoint.ts); the mean interval is
 * never below the gossip interval, and the burst of messages after a local pause is not sampled; an endpoint that was
 * never alive is unreachable immediately; evicted lives are remembered; messages are datagrams, split if necessary.
 *
 * Byzantine members: all but two may corrupt relayed application states or flood, and detection and reinstatement still
 * hold for the others. Forged heartbeats and false reports that a member has left are accepted.
 */
import { handleMembersOperation, knownSeeds, type MembershipView } from '../primitives/membership-protocol.ts';
import { fieldsOf, isRecord } from '../primitives/message-shape.ts';
import { handlerOf, type Restored } from '../primitives/steps.ts';
import { isWellFormed } from '../primitives/text-size.ts';
import type { Data, Protocol } from '../protocol.ts';
import { cassandraBounds } from './bounds.ts';
import { cassandraBehaviours } from './byzantine.ts';
import { cassandraClaims, cassandraGhosts, cassandraRetentionMs, cassandraTolerates } from './claims.ts';
import { createEndpoint, LOAD, leftStatus, NORMAL, STATUS } from './endpoint.ts';
import { announceLeave, gossipRound, onMessage, setLocalState, shadowRound } from './gossip.ts';
import { type CassandraMessage, decode, isKey, isValue, kindOf, MAX_GENERATION, MAX_STATES } from './messages.ts';
import { type CassandraGossipSettings, cassandraSettings, checkCassandraSettings } from './settings.ts';
import {
  type CassandraContext,
  type CassandraState,
  type CassandraTimer,
  type EndpointState,
  initCassandra,
} from './state.ts';

/**
 * `alive`: the members marked alive, as sorted `name/life`, including self. Convicted and departed members are omitted,
 * and `suspect` is always empty. `states`: the application states that clients set on those members, as
 * `name/life key=value`.
 */
export type CassandraView = MembershipView & { readonly states: readonly string[] };

export type CassandraProtocol = Protocol<CassandraState, CassandraMessage, CassandraView, CassandraGossipSettings>;

function start(state: CassandraState, restored: Restored, seeds: readonly string[], ctx: CassandraContext): void {
  const { settings, random } = ctx;
  const records = readRecords(restored ?? []);
  // Wall-clock seconds, but above the last boot's even if the clock was set back
  // (SystemKeyspace.incrementAndGetGeneration).
  const seconds = Math.min(Math.max(1, Math.floor(ctx.now() / 1000)), MAX_GENERATION);
  const generation = Math.max(records.generation + 1, seconds);
  ctx.persist({ g: generation });
  state.local = createEndpoint(state.self, state.life, generation, settings);
  setLocalState(state, STATUS, NORMAL);
  for (const [key, value] of records.states) setLocalState(state, key, value);
  for (const name of records.names) {
    if (name === state.self || !state.roster.has(name)) continue;
    state.endpoints.set(name, createEndpoint(name, 0, 0, settings));
    state.unreachable.add(name);
  }
  ctx.emit({ kind: 'status', subject: state.self, subjectLife: state.life, status: 'alive', incarnation: generation });
  state.seeds = knownSeeds(seeds, state.self, state.roster);
  const now = ctx.monotonic();
  state.shadow = { untilMs: now + settings.shadowRoundMs, booting: new Set() };
  // A random phase keeps members that start together out of lockstep.
  ctx.setTimer(random.next() * settings.gossipIntervalMs, { t: 'shadow' } satisfies CassandraTimer);
}

/**
 * Reads what earlier boots of this life persisted: the generation (`g`), endpoint names (`n`), and application states
 * set by clients (`a`).
 */
function readRecords(records: readonly Data[]) {
  let generation = 0;
  const names = new Set<string>();
  const states = new Map<string, string>();
  for (const record of records) {
    const { g, n, a } = fieldsOf(record);
    if (typeof g === 'number' && Number.isInteger(g) && g > generation && g < MAX_GENERATION) generation = g;
    if (typeof n === 'string') names.add(n);
    const [key, value] = Array.isArray(a) ? a : [];
    if (isKey(key) && isValue(value)) states.set(key, value);
  }
  return { generation, names, states };
}

/** Decommissions this member: sets STATUS to LEFT and notifies all live members. */
function leave(state: CassandraState, ctx: CassandraContext): void {
  if (state.left) return;
  state.left = true;
  setLocalState(state, STATUS, leftStatus(ctx.now() + ctx.settings.leftExpiryMs));
  announceLeave(state, ctx);
}

/** Sets one of this member's application states. Returns an error message if the value is rejected, else undefined. */
function setState(state: CassandraState, value: Data, ctx: CassandraContext): string | undefined {
  if (!isRecord(value)) return 'set wants { key, value }';
  const { key, value: text } = value;
  if (!isKey(key) || !isValue(text)) return 'set wants a key of 1 to 64 and a value of at most 256 characters';
  if (!isWellFormed(key) || !isWellFormed(text)) return 'set wants texts that can be encoded';
  if (key === STATUS || key === LOAD) return `${key} is set by the protocol itself`;
  const { states } = state.local;
  if (!states.has(key) && states.size >= MAX_STATES - 1) return `no more than ${MAX_STATES} states`;
  ctx.persist({ a: [key, text] });
  setLocalState(state, key, text);
  return undefined;
}

function members(state: CassandraState): MembershipView {
  const { alive, suspect } = view(state);
  return { alive, suspect };
}

const handle = handlerOf<CassandraState, CassandraMessage, CassandraTimer, CassandraGossipSettings>({
  start,
  message: onMessage,
  timer: (state, timer, ctx) => {
    if (timer.t === 'shadow') shadowRound(state, ctx);
    else gossipRound(state, ctx);
  },
  operation: (state, event, ctx) => {
    const { id, f, value } = event;
    if (f === 'set') {
      const error = setState(state, value, ctx);
      ctx.reply(id, error === undefined ? { type: 'ok' } : { type: 'fail', error });
    } else handleMembersOperation('cassandra', event, () => members(state), ctx);
  },
  leave,
});

function view(state: CassandraState): CassandraView {
  const alive: string[] = [];
  const states: string[] = [];
  const list = (endpoint: EndpointState): void => {
    const name = `${endpoint.name}/${endpoint.life}`;
    alive.push(name);
    for (const [key, value] of endpoint.states.values()) {
      if (key !== STATUS && key !== LOAD) states.push(`${name} ${key}=${value}`);
    }
  };
  if (!state.left) list(state.local);
  for (const endpoint of state.endpoints.values()) if (endpoint.alive) list(endpoint);
  return { alive: alive.sort(), suspect: [], states: states.sort() };
}

export const cassandra: CassandraProtocol = {
  name: 'cassandra',
  summary: 'membership by gossiped heartbeats in generations and phi accrual conviction, without refutation',
  source: 'Lakshman, Malik, "Cassandra", 2010; Apache Cassandra 4.1 gms; Hayashibara et al., SRDS 2004',
  role: 'membership',
  workloads: ['membership', 'application-states'],
  settings: cassandraSettings,
  converges: true,
  timers: ['gossipIntervalMs', 'loadIntervalMs'],
  checkSettings: checkCassandraSettings,
  claims: [...cassandraClaims, cassandraGhosts],
  retentionMs: cassandraRetentionMs,
  bounds: cassandraBounds,
  init: (ctx) => initCassandra(ctx, createEndpoint(ctx.self, ctx.life, 0, ctx.settings)),
  handle,
  view,
  decode,
  kindOf,
  byzantineBehaviours: cassandraBehaviours,
  tolerates: cassandraTolerates,
  sometimes: {
    'found-alive': { doc: 'an unlisted member is marked alive' },
    'generation-replaced': { doc: 'a later generation of a life replaces an earlier one' },
    'judged-nobody-after-a-pause': { doc: 'a member that was paused convicts no peer' },
  },
};

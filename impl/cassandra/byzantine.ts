/**
 * Byzantine behaviours for Cassandra's gossip. It has no suspicion messages to forge: each member convicts based on the
 * heartbeats that it sees.
 */
import {
  type Behaviours,
  flap,
  flood,
  injecting,
  othersOf,
  replay,
  rewriting,
  withhold,
} from '../primitives/byzantine.ts';
import type { ActiveBehaviour, BehaviourContext, OutgoingMessage } from '../protocol.ts';
import { leftStatus, STATUS } from './endpoint.ts';
import { type AppState, type CassandraMessage, type EndpointDelta, MAX_NUMBER, MAX_VALUE_LENGTH } from './messages.ts';
import type { CassandraGossipSettings } from './settings.ts';

const SEND_INTERVAL_MS = 500;
/** How far a forged version exceeds the real one. */
const VERSION_LEAD = 100_000;

/**
 * Periodically sends forged deltas about each other member in turn, derived from the newest state received for that
 * member.
 */
function forgeDeltas(
  context: BehaviourContext,
  deltaAbout: (newest: EndpointDelta, turn: number) => EndpointDelta,
): ActiveBehaviour<CassandraMessage> {
  const others = othersOf(context);
  const newest = new Map<string, EndpointDelta>();
  let turn = 0;
  return {
    ...injecting<CassandraMessage>(SEND_INTERVAL_MS, () => {
      const victim = newest.get(others[turn++ % Math.max(1, others.length)] ?? '');
      if (victim === undefined) return [];
      const message: CassandraMessage = { k: 'ack2', s: [deltaAbout(victim, turn)] };
      return others.map((to): OutgoingMessage<CassandraMessage> => ({ to, message }));
    }),
    hear(_from, _life, message) {
      if (!('s' in message)) return;
      for (const delta of message.s) {
        const [name, life, , heartbeat] = delta;
        const [, newestLife, , newestHeartbeat] = newest.get(name) ?? delta;
        if (life > newestLife || (life === newestLife && heartbeat >= newestHeartbeat)) newest.set(name, delta);
      }
    },
  };
}

function inflate(version: number): number {
  return Math.min(MAX_NUMBER, version + VERSION_LEAD);
}

export const cassandraBehaviours: Behaviours<CassandraMessage, CassandraGossipSettings> = {
  withhold,
  replay,
  flood,
  flap,
  /** Falsely reports that live members have left. */
  accuse: (context) =>
    forgeDeltas(context, ([name, life, generation, heartbeat]) => {
      const status: AppState = [STATUS, leftStatus(0), inflate(heartbeat)];
      return [name, life, generation, inflate(heartbeat), [status]];
    }),
  /** Forges heartbeats of other members, far ahead of the real ones. */
  forge: (context) =>
    forgeDeltas(context, ([name, life, generation, heartbeat]) => [name, life, generation, inflate(heartbeat), []]),
  /** Reports endpoints that do not exist, and lives that other members never started. */
  sybil: (context) =>
    forgeDeltas(context, ([name, life, generation], turn) =>
      turn % 2 === 0
        ? [`${context.self}-sybil-${turn}`, 1, generation, 1, []]
        : [name, Math.min(MAX_NUMBER, life + 1), generation + 1, 1, []],
    ),
  /** Inflates all versions in its digests, so that peers send it nothing and request data that does not exist. */
  'false-digest': () =>
    rewriting((message) => {
      if (message.k !== 'syn') return message;
      const d = message.d.map(
        ([name, life, generation, version]) => [name, life, generation, inflate(version)] as const,
      );
      return { ...message, d };
    }),
  /** Corrupts the application states that it relays for other members. */
  corrupt: ({ self }) =>
    rewriting((message) => {
      if (!('s' in message)) return message;
      const s = message.s.map((delta): EndpointDelta => {
        const [name, life, generation, heartbeat, states] = delta;
        if (name === self) return delta;
        const changed = states.map(
          ([key, value, version]): AppState =>
            value.length < MAX_VALUE_LENGTH / 2 && key !== STATUS ? [key, `${value}~`, version] : [key, value, version],
        );
        return [name, life, generation, heartbeat, changed];
      });
      return { ...message, s };
    }),
};

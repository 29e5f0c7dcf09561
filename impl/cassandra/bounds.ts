/**
 * Time bounds for Cassandra's gossip, derived from its settings and gossip theory. Each applies once no fault affects
 * the members involved. Correct code exceeds one with probability far below 1e-9 per run. They sum worst cases, so they
 * are several times the typical duration.
 */
import { stretchForDrift } from '../primitives/timer-drift.ts';
import type { Bounds, Conditions } from '../protocol.ts';
import { roundsToAll } from '../theory/dissemination.ts';
import { type CassandraGossipSettings, convictionRangeMs } from './settings.ts';

/** Probability that one update exceeds its bound. Only a few updates matter in a run; the rest is margin. */
const MISS_PROBABILITY = 1e-11;
/** Number of seeds per member. */
const SEEDS = 3;

/**
 * Returns the rounds until every group that marks all others dead has exchanged states with another group, except with
 * probability `miss`. `crashed` of the n members are down permanently. A group of size a, no larger than the remaining
 * b, has b + crashed unreachable members, at least as many as live ones (self included). So each of its members
 * contacts an unreachable member every round, and picks one of the b with probability b / (b + crashed).
 */
export function reconnectRounds(n: number, crashed: number, miss: number): number {
  const running = n - crashed;
  let worst = 0;
  for (let a = 1; 2 * a <= running; a++) worst = Math.max(worst, (crashed / (crashed + running - a)) ** a);
  return worst === 0 ? 1 : Math.ceil(Math.log(miss) / Math.log(worst));
}

/**
 * Returns the rounds until groups that have never heard of each other meet, except with probability `miss`. They meet
 * only through the s = 3 seeds, which each member of a group of size a contacts with probability s / (a - 1). If the
 * seeds are split, a member picks a live non-seed with probability at least 1/3, then the other side's seed with 1/3,
 * so both sides fail with at most e^(-2s/9). A group without seeds fails with e^-s, or with 2/3 if it has one member
 * and some seeds are down permanently.
 */
export function discoveryRounds(n: number, crashed: number, miss: number): number {
  if (n < 2) return 0;
  const roundMissProbability = crashed > 0 ? 2 / 3 : Math.exp((-2 * SEEDS) / 9);
  return Math.ceil(Math.log(miss) / Math.log(roundMissProbability));
}

/**
 * Returns the rounds until every pair of members has exchanged states directly, except with probability `miss`. In each
 * round, both members of a pair pick one random peer.
 */
export function directRounds(n: number, miss: number): number {
  return n < 3 ? 1 : Math.ceil(Math.log(miss / n ** 2) / (2 * Math.log(1 - 1 / (n - 1))));
}

export function cassandraBounds(settings: CassandraGossipSettings, conditions: Conditions): Bounds {
  const n = Math.max(2, conditions.n);
  const crashed = Math.min(conditions.livesLost.length, n - 2);
  const noiseMs = conditions.schedulingMs;
  // One hop is link latency plus the receiver's scheduling delay; a stream takes up to three hops.
  const hopMs = conditions.linkLatencyMs + noiseMs;
  // SYN, ACK and ACK2 may each need a stream if an endpoint has very many states.
  const roundMs = settings.gossipIntervalMs + noiseMs + 9 * hopMs;
  // An echo request lost at the very end of a fault is retried on the first update that arrives an interval later.
  const echoMs = 2 * (settings.gossipIntervalMs + noiseMs) + 2 * hopMs;
  const disseminationRounds = roundsToAll('push-pull', n, 1, MISS_PROBABILITY / n, crashed);
  const disseminationMs = disseminationRounds * roundMs + echoMs;
  // The number of groups at least halves in each phase, in which every group contacts another and disseminates the
  // result.
  const phases = Math.ceil(Math.log2(n - crashed));
  const mergeMs =
    phases * (reconnectRounds(n, crashed, MISS_PROBABILITY / n) * roundMs + disseminationMs) + disseminationMs;

  const reinstatedMs = mergeMs + echoMs;

  // The last heartbeat reaches every failure detector, then silence leads to conviction. Members check once per round,
  // but not shortly after a local pause.
  const convictionMs = convictionRangeMs(settings).max + settings.localPauseMs + roundMs;
  const detectionMs = mergeMs + convictionMs;

  // A member that restarts at the heal first runs a shadow round, and is unknown to groups that must meet through
  // seeds.
  const bootMs = settings.shadowRoundMs + roundMs;
  const discoveryMs =
    discoveryRounds(n, crashed, MISS_PROBABILITY) * roundMs +
    roundsToAll('push', n, 1, MISS_PROBABILITY / n, crashed) * roundMs;
  // A member that left and rejoined is ignored while its former life is quarantined: once on leaving, and possibly
  // again on eviction.
  const quarantineMs = conditions.effects.some(({ process }) => process === 'leave') ? 2 * settings.quarantineMs : 0;
  const settleMs = crashed > 0 ? convictionMs : 0;
  // A delayed response omits the states that the requester had before its restart. Only a state's owner sends it again.
  const mayMissStates =
    conditions.effects.some(({ delayMs, stallMs }) => (delayMs ?? stallMs) !== undefined) &&
    conditions.absences?.some((absence) => absence.restarts);
  const directMs = mayMissStates === true ? bootMs + directRounds(n, MISS_PROBABILITY) * roundMs : 0;
  const convergenceMs = Math.max(bootMs + discoveryMs + mergeMs + quarantineMs + settleMs + echoMs, directMs);

  return stretchForDrift({ convergenceMs, detectionMs, refutationMs: reinstatedMs }, conditions);
}

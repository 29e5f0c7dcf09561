/**
 * Time bounds for Akka membership, derived from its settings and gossip theory. Each applies once no fault affects the
 * members involved. Correct code exceeds one with probability far below 1e-9 per run. They sum worst cases, so they are
 * several times the typical duration.
 */

import { endsProcess } from '../primitives/effects.ts';
import { stretchForDrift } from '../primitives/timer-drift.ts';
import type { Bounds, Conditions } from '../protocol.ts';
import { roundsToAll } from '../theory/dissemination.ts';
import { type AkkaSettings, longestSilenceMs } from './settings.ts';

/** Probability that one update exceeds its bound. Only a few updates matter in a run; the rest is margin. */
const MISS_PROBABILITY = 1e-11;

/** Estimates the longest typical bootstrap: the first member forms a cluster, and all others join and are up. */
export function formationMs(settings: AkkaSettings, { linkLatencyMs, schedulingMs }: Conditions): number {
  const { seedTimeoutMs, joinRetryMs, leaderActionsIntervalMs, gossipIntervalMs } = settings;
  const roundMs = gossipIntervalMs + linkLatencyMs + schedulingMs;
  return seedTimeoutMs + 2 * joinRetryMs + leaderActionsIntervalMs + 10 * roundMs;
}

export function akkaBounds(settings: AkkaSettings, conditions: Conditions): Bounds {
  const n = Math.max(2, conditions.n);
  const noiseMs = conditions.schedulingMs;
  // One hop is link latency plus the receiver's scheduling delay; a stream takes up to three hops.
  const hopMs = conditions.linkLatencyMs + noiseMs;
  const roundMs = settings.gossipIntervalMs + noiseMs + 9 * hopMs;
  // Per round, a member that has a state picks each member that lacks it with probability at least 1/(n-1), since
  // members outside the seen set are always candidates. The seen set propagates back in the same way.
  const disseminationMs = roundsToAll('push', n, 1, MISS_PROBABILITY / n) * roundMs;
  const heartbeatMs = settings.heartbeatIntervalMs + noiseMs + 2 * hopMs;
  // Time to converge after one leader action.
  const leaderActionMs = 2 * disseminationMs + settings.leaderActionsIntervalMs + noiseMs;

  // Monitors get a heartbeat reply and gossip it on their side, then the two sides merge states. Counted three times,
  // because the last member to become reachable may be the only path to the others.
  const reachableMs = 3 * (2 * heartbeatMs + disseminationMs);
  const unreachableMs = longestSilenceMs(settings) + 2 * heartbeatMs + disseminationMs;

  // A new incarnation requests to join, its predecessor is downed and removed, it retries, is admitted and goes up. It
  // may have joined a group that the others have lost track of. Then either group's leader finds the other, which takes
  // the same steps: request, removal of old incarnations, retry, and merge of the two states.
  const hasNewIncarnations = conditions.effects.some(endsProcess) || settings.downing !== 'off';
  const joinRequestMs = settings.seedTimeoutMs + settings.joinRetryMs + noiseMs + 6 * hopMs;
  const joinMs = (hasNewIncarnations ? 5 : 1) * joinRequestMs + (hasNewIncarnations ? 7 : 1) * leaderActionMs;
  const downingMs = settings.downing === 'off' ? 0 : settings.stableAfterMs + 2 * leaderActionMs;
  const convergenceMs = unreachableMs + reachableMs + downingMs + settings.weaklyUpAfterMs + joinMs + leaderActionMs;
  const detectionMs = unreachableMs + reachableMs + settings.stableAfterMs + 3 * leaderActionMs;

  const refutationMs = settings.downing === 'off' ? reachableMs + unreachableMs : convergenceMs;
  return stretchForDrift({ convergenceMs, detectionMs, refutationMs }, conditions);
}

import { guaranteed, MONOTONIC_VERSIONS, NO_PHANTOM_VALUES } from '../primitives/common-claims.ts';
import { slowTimerMs } from '../primitives/timer-drift.ts';
import { allButOne, MAPS_IGNORE_REPEATS } from '../primitives/tolerance.ts';
import type { Bounds, Claim, Conditions, Tolerance } from '../protocol.ts';
import { disseminationRounds, overlayProblem } from '../theory/overlay.ts';
import type { PushSettings } from './settings.ts';

const DEMERS = 'Demers et al. 1987, section 1.3';

/** Probability that a run exceeds the bound. */
const FAILURE_PROBABILITY = 1e-9;

export const pushClaims: readonly Claim<PushSettings>[] = [
  guaranteed('convergence', {
    statement:
      'After the heal, the maps of all running members converge, after any loss, partition, delay or duplication, under any clocks: members never stop sending their full state.',
    source: DEMERS,
    beyond: (_settings, conditions) => overlayProblem(conditions),
  }),
  guaranteed('lost-writes', {
    statement:
      'The final map has every acknowledged write, or a later one of its key, ordered by hybrid time and writer. Only one member acknowledges a write, so it is exempt if its only replica loses its state before its next push.',
    source: DEMERS,
    beyond: (_settings, conditions) => overlayProblem(conditions),
  }),
  NO_PHANTOM_VALUES,
  MONOTONIC_VERSIONS,
  guaranteed('stale-reads', {
    statement:
      "Within a life, a member's reads are monotonic and include its own writes. Members cannot pull, so a read may miss writes that have not been pushed to it yet: this is measured, but not guaranteed.",
    source: DEMERS,
  }),
];

/**
 * Time until every member has everything that any member had at the heal. One member's entries disseminate like one
 * rumor that is never dropped, so the failure probability is split over n rumors. A round is long enough for every
 * member to complete a push. Peer lists must be complete from the heal on. Without pulls the last members take about ln
 * n more rounds, which the Markov chain includes.
 */
export function pushBounds(settings: PushSettings, conditions: Conditions): Bounds {
  const { n, linkLatencyMs, schedulingMs } = conditions;
  const rounds = disseminationRounds('push', conditions, settings.fanout, FAILURE_PROBABILITY / n);
  if (rounds === undefined) return {};
  // Both the sender's timer and the receiver may be delayed by scheduling.
  const roundMs = settings.intervalMs + linkLatencyMs + 2 * schedulingMs;
  return { convergenceMs: Math.ceil(slowTimerMs(settings.intervalMs, conditions) + rounds * roundMs + schedulingMs) };
}

export const pushTolerates: readonly Tolerance<PushSettings>[] = [
  {
    behaviours: ['withhold', 'replay', 'flood'],
    byzantineMembers: allButOne,
    properties: ['phantom-values', 'version-order', 'stale-reads'],
    statement:
      'any number may withhold entries or replay old messages; nothing is signed, so tampered entries are accepted',
  },
  MAPS_IGNORE_REPEATS,
];

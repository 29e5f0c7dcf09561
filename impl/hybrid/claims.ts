/** Guarantees and time bounds of adaptive push-pull. They hold even at its minimum probability and fanout. */
import { DELIVERED_ONCE, guaranteed, MONOTONIC_VERSIONS, NO_PHANTOM_VALUES } from '../primitives/common-claims.ts';
import { slowTimerMs } from '../primitives/timer-drift.ts';
import { allButOne, MAPS_IGNORE_REPEATS } from '../primitives/tolerance.ts';
import type { Bounds, Claim, Conditions, Tolerance } from '../protocol.ts';
import { roundsToAll } from '../theory/dissemination.ts';
import { maxAbsent } from '../theory/overlay.ts';
import type { HybridSettings } from './settings.ts';

const DEMERS = 'Demers et al. 1987, section 1.3';

/** Probability that a run exceeds a bound. */
const FAILURE_PROBABILITY = 1e-9;
/** Broadcasts per run over which the failure probability is split. Concurrent ones mostly succeed or fail together. */
const BROADCASTS = 10_000;
/**
 * Sequential messages in the longest pull: four hash tree probes, a digest, a key request, the entries, and two to open
 * streams.
 */
const PULL_HOPS = 9;

export const hybridClaims: readonly Claim<HybridSettings>[] = [
  guaranteed('convergence', {
    statement:
      'After the heal, the maps and delivered broadcasts of all running members converge, after any loss, partition, delay or duplication, under any clocks: members never stop pulling.',
    source: DEMERS,
  }),
  guaranteed('lost-writes', {
    statement:
      'The final map has every acknowledged write, or a later one of its key, ordered by hybrid time and writer. Only one member acknowledges a write, so it is exempt if its only replica loses its state before it propagates.',
    source: DEMERS,
  }),
  NO_PHANTOM_VALUES,
  MONOTONIC_VERSIONS,
  guaranteed('stale-reads', {
    statement:
      "Within a life, a member's reads are monotonic and include its own writes. A read may miss writes from other members that have not propagated yet: this is measured, but not guaranteed.",
    source: DEMERS,
  }),
  DELIVERED_ONCE,
  guaranteed('coverage', {
    statement:
      'Every member delivers every broadcast, even those from before it was up, because broadcasts are kept forever and pulls repair what pushes missed: there is no residue. A broadcast is exempt if its only replica loses its state before it propagates.',
    source: DEMERS,
  }),
];

/**
 * Counts only pulls, at their minimum probability and fanout: the adaptation is unpredictable, and old items are no
 * longer pushed. A round is long enough for every member to complete a pull. Peer lists must be complete from the heal
 * on.
 *
 * For convergence, one member's items disseminate like one rumor, so the failure probability is split over n rumors.
 * For delivery it is split over the broadcasts, and only one host stall is allowed for, because a late broadcast still
 * counts as delivered.
 */
export function hybridBounds(settings: HybridSettings, conditions: Conditions): Bounds {
  const { n, linkLatencyMs, schedulingMs } = conditions;
  const firstRoundMs = slowTimerMs(settings.intervalMs, conditions);
  const boundMs = (failure: number, roundMs: number): number =>
    Math.ceil(firstRoundMs + pullRounds(settings, conditions, failure) * roundMs + schedulingMs);
  return {
    convergenceMs: boundMs(FAILURE_PROBABILITY / n, settings.intervalMs + PULL_HOPS * (linkLatencyMs + schedulingMs)),
    deliveryMs: boundMs(FAILURE_PROBABILITY / BROADCASTS, settings.intervalMs + PULL_HOPS * linkLatencyMs),
  };
}

function pullRounds(settings: HybridSettings, { n, livesLost }: Conditions, failure: number): number {
  // Members that lost a life may be down. Without a membership protocol this goes undetected, and contacting them is
  // wasted.
  const absent = maxAbsent(n, livesLost);
  return roundsToAll('pull', n, settings.minFanout, failure, absent, settings.minProbability);
}

export const hybridTolerates: readonly Tolerance<HybridSettings>[] = [
  {
    behaviours: ['withhold', 'replay', 'flood'],
    byzantineMembers: allButOne,
    properties: ['phantom-values', 'version-order', 'stale-reads', 'delivery'],
    statement:
      'any number may withhold items or replay old messages; nothing is signed, so tampered items are accepted',
  },
  { ...MAPS_IGNORE_REPEATS, properties: [...MAPS_IGNORE_REPEATS.properties, 'coverage'] },
];

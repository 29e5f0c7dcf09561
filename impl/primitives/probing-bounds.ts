/**
 * Time bounds of SWIM-family protocols, derived from settings and theory. They apply once no fault affects the members
 * concerned, and correct code exceeds them with probability far below 1e-9 per run. They sum worst cases, so they are
 * several times the typical duration. Only full state exchanges are counted, because piggybacked gossip may stop before
 * it reaches every member.
 */
import type { Bounds, Conditions } from '../protocol.ts';
import { syncRounds } from '../theory/sync-rounds.ts';
import { stretchForDrift } from './timer-drift.ts';

/** Probability that one update is late. Few updates matter in a run; the rest of the gap to 1e-9 is margin. */
const FAILURE_PROBABILITY = 1e-11;

export interface ProbingTimes {
  readonly probeIntervalMs: number;
  /** Maximum number of probe intervals that a failing probe takes. */
  readonly probeIntervals: number;
  /** Maximum suspicion timeout. */
  readonly suspicionMs: number;
  /** Interval between the full state exchanges that a member initiates. */
  readonly syncMs: number;
  /** Interval between attempts to contact members marked dead. */
  readonly deadContactMs: number;
  /** A member picks a dead one at random, and may skip an attempt. By default it contacts them round-robin. */
  readonly isContactThrottled?: boolean | undefined;
  readonly joinRetryMs: number;
}

/**
 * `lost` counts the members that may never return. `timesFor` gives the protocol's timings for a cluster of n members.
 */
export function probingBounds(timesFor: (n: number) => ProbingTimes, lost: number, conditions: Conditions): Bounds {
  const n = Math.max(2, conditions.n);
  const times = timesFor(n);
  const noiseMs = conditions.schedulingMs;
  // A message waits for the link and for its receiver to be scheduled; a timer only for its member to be scheduled.
  const hopMs = conditions.linkLatencyMs + noiseMs;
  const probeMs = times.probeIntervals * (times.probeIntervalMs + noiseMs);
  const suspicionMs = times.suspicionMs + noiseMs;
  // Time for an update to reach all members. Opening a stream adds up to two hops each way.
  const roundMs = times.syncMs + noiseMs + 6 * hopMs;
  const disseminationMs = syncRounds(n, FAILURE_PROBABILITY / n) * roundMs;
  const tripleDisseminationMs = syncRounds(n, FAILURE_PROBABILITY / n, 3) * roundMs;

  // Direct detection: a member's next probe of the crashed member comes at most 2(n-1)-1 probes after the last, which
  // may just have been acked. Every probe in between may go to another crashed member and take the maximum time.
  const directProbeMs = 2 * (n - 1) * probeMs;
  // Indirect detection: the first detector informs the others. In r rounds none of n-1 members probes the crashed one
  // with probability (1-r/(n-1))^(n-1) <= e^-r. The suspect and dead updates then disseminate like any other.
  const firstProbeMs = (Math.ceil(Math.log(n / FAILURE_PROBABILITY)) + 1) * probeMs + disseminationMs;
  const markedDeadMs = Math.min(directProbeMs, firstProbeMs) + probeMs + suspicionMs;
  // Before that, the crashed member's last alive update may still be spreading, and may cancel an earlier suspicion.
  const detectionMs = disseminationMs + markedDeadMs;

  // After a partition each member contacts its dead members round-robin. Each side finds another once it has tried the
  // members that are really gone or Byzantine, so the number of sides at least halves. A full pass never takes more
  // than 2(n-1) contacts.
  const goneCount = Math.min(lost, n - 2);
  const roundRobinContacts = Math.min(2 * (n - 1), Math.ceil(Math.log2(n)) * (2 * goneCount + 2));
  // If throttled, a member picks a given dead one with probability at least 1/(n-1) per interval. The slowest side to
  // be found is a single member that knows nobody: k others miss it r times with probability at most e^(-rk/(n-1)).
  const throttledContacts = Math.ceil((Math.log(n / FAILURE_PROBABILITY) * (n - 1)) / (n - 1 - goneCount));
  const contacts = times.isContactThrottled ? throttledContacts : roundRobinContacts;
  const contactMs = contacts * (times.deadContactMs + noiseMs) + 8 * hopMs;
  // Then three disseminations: one side's dead updates reach their subjects, whose refutations cross their own side and
  // then, from the point of contact, the other side.
  const mergeMs = contactMs + tripleDisseminationMs;

  // The suspecting member tells the suspect directly, with its next probe or, after the timeout, its next contact with
  // dead members. Alternatively the suspicion and the refutation disseminate. All pending probes get time to fail.
  const directRefutationMs = suspicionMs + 2 * (n - 1) * (times.deadContactMs + noiseMs);
  const refutedMs = times.isContactThrottled ? mergeMs : Math.min(directRefutationMs, mergeMs);
  const refutationMs = probeMs + refutedMs + 4 * hopMs;

  // A member that restarts at the heal contacts its seeds first, and retries those it has never heard of.
  const joinMs = times.joinRetryMs + noiseMs + 6 * hopMs;
  const settleMs = goneCount > 0 ? detectionMs : 0;
  const convergenceMs = joinMs + 2 * probeMs + mergeMs + settleMs;

  return stretchForDrift({ convergenceMs, detectionMs, refutationMs }, conditions);
}

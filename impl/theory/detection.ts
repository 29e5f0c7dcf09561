/** Analysis of probe-based failure detection: Das, Gupta, Motivala, "SWIM", 2002, sections 3.1 and 4.3. */
import { closedFormRounds } from './rounds.ts';

/**
 * Returns the probability that a member is probed at least once in a period, if a fraction `alive` (q_f) of the others
 * is up.
 */
export function probeProbability(n: number, alive = 1): number {
  return n <= 1 ? 0 : 1 - (1 - 1 / (n - 1)) ** (alive * (n - 1));
}

/**
 * Returns the mean number of periods from a crash until its first probe, with random targets: the mean of a geometric
 * distribution, which tends to e / (e - 1) = 1.582. That value is often quoted for any n and any target selection, but
 * it is only a limit; shuffled round-robin (`firstProbePeriodsRoundRobin`) approaches it from below.
 */
export function firstProbePeriods(n: number): number {
  return n <= 1 ? Number.POSITIVE_INFINITY : 1 / probeProbability(n);
}

/**
 * Returns the mean number of periods from a crash until its first probe, with shuffled round-robin (section 4.3) and a
 * crash at a random point of each list. If g(t) is the probability that t steps of one list miss the member, the n-1
 * independent lists give a mean of Σ g(t)^(n-1). For a list of length L = n-1, g(t) = 1 - t/L + (t/L)² / 2 - ...,
 * summed exactly over the positions here.
 */
export function firstProbePeriodsRoundRobin(n: number): number {
  if (n <= 1) return Number.POSITIVE_INFINITY;
  const length = n - 1;
  let mean = 0;
  for (let t = 0; t <= 2 * length; t++) {
    const term = missProbability(length, t) ** length;
    mean += term;
    if (term < 1e-15) break;
  }
  return mean;
}

/** Returns the probability that t steps from a random position in a repeatedly shuffled list miss a given name. */
function missProbability(length: number, t: number): number {
  let probability = 0;
  for (let remaining = 1; remaining <= length; remaining++) {
    // The current pass has `remaining` steps left, and the name is equally likely at each position.
    const inThisPass = Math.min(t, remaining);
    const inNextPass = Math.min(t - inThisPass, length);
    if (t - inThisPass > length) continue;
    probability += ((length - inThisPass) / length) * ((length - inNextPass) / length);
  }
  return probability / length;
}

/**
 * Returns the maximum number of periods between two probes of one target by one member, with round-robin over n - 1
 * peers.
 */
export function longestProbeGap(n: number): number {
  return Math.max(1, 2 * (n - 1) - 1);
}

export interface ProbeConditions {
  /** q_ml: probability that a message arrives. */
  readonly arrives: number;
  /** q_f: fraction of members that are alive. */
  readonly alive: number;
  /** k: number of members asked for an indirect probe. */
  readonly indirect: number;
}

/**
 * Returns the probability that a probe of a live member fails: (1 - q_ml²)(1 - q_f q_ml⁴)^k, with message delivery
 * probability q_ml, live fraction q_f and k indirect probes.
 */
export function falseSuspicionPerProbe({ arrives, alive, indirect }: ProbeConditions): number {
  return (1 - arrives ** 2) * (1 - alive * arrives ** 4) ** indirect;
}

/**
 * Returns the paper's PM(F): q_f (1 - q_ml²)(1 - q_f q_ml⁴)^k e^{q_f} / (e^{q_f} - 1). It is usually quoted as false
 * suspicions per member and period, but the last factor conditions on the member being probed in that period, and every
 * prober is counted. `falseSuspicionsPerPeriod` returns the unconditional mean.
 */
export function falseSuspicionWhenProbed(conditions: ProbeConditions): number {
  const { alive } = conditions;
  return (falseSuspicionsPerPeriod(conditions) * Math.exp(alive)) / Math.expm1(alive);
}

/** Returns the mean number of members that start to suspect a live one in a period. */
export function falseSuspicionsPerPeriod(conditions: ProbeConditions): number {
  return conditions.alive * falseSuspicionPerProbe(conditions);
}

/**
 * Returns the suspicion timeout in periods, which is also an update's piggyback limit: 3⌈ln(n+1)⌉ in the paper (section
 * 5).
 */
export function suspicionPeriods(n: number, multiplier = 3): number {
  return multiplier * Math.max(1, Math.ceil(Math.log(n + 1)));
}

/**
 * Returns the mean number of periods from a crash until the first member, and all members, mark it dead: the first
 * probe, the suspicion timeout, then dissemination. Updates ride on pings and acks, which amounts to push-pull with
 * fanout 1. Measured values are slightly lower, because several members probe and suspect concurrently.
 */
export function detectionPeriods(n: number, loss = 0, multiplier = 3): { first: number; all: number } {
  const first = firstProbePeriodsRoundRobin(n) + suspicionPeriods(n, multiplier);
  return { first, all: first + closedFormRounds('push-pull', n, 1, loss).rounds };
}

/**
 * Returns the mean messages per member and period, independent of n: a ping, an ack, and the indirect probes after a
 * failure.
 */
export function probeMessagesPerPeriod({ arrives, alive, indirect }: ProbeConditions): number {
  const acks = arrives * alive;
  const directFails = 1 - alive * arrives ** 2;
  // Per helper: the ping-req, its ping, the ack and the forwarded ack, each sent only if the previous one arrived.
  const perHelper = 1 + arrives * alive * (1 + arrives * alive * (1 + arrives));
  return 1 + acks + directFails * indirect * perHelper;
}

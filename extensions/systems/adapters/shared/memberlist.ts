/** Time bounds of systems that are built on HashiCorp's memberlist. */
import { type ConsulGossipSettings, longestSuspicionMs, pushPullPeriodMs } from '../../../../impl/consul/settings.ts';
import { retransmitLimit } from '../../../../impl/consul/suspicion.ts';
import { combinedDelayMs, combinedLossRate } from '../../../../impl/primitives/effects.ts';
import type { Bounds, Conditions } from '../../../../impl/protocol.ts';
import { syncRounds } from '../../../../impl/theory/sync-rounds.ts';
import { maxUnavailable } from './max-unavailable.ts';

/** Accepted probability that an update misses the bound if only push-pull syncs carry it. Gossip is much faster. */
const MISS_PROBABILITY = 1e-6;

/**
 * Returns a bound on how long Serf takes to reach the other side of a partition. Each member of the smaller side tries
 * to reconnect once per interval; an attempt is wasted if it picks a member that is permanently down.
 */
export function serfReconnectMs(retryIntervalMs: number, reconnectIntervalMs: number): (downCount: number) => number {
  return (downCount) => {
    const attempts =
      downCount === 0 ? 1 : Math.ceil(Math.log(MISS_PROBABILITY) / Math.log(downCount / (downCount + 1)));
    return Math.max(retryIntervalMs, attempts * reconnectIntervalMs);
  };
}

/** The loss at which a member's local health is taken to reach its worst score. */
const SATURATING_LOSS = 0.1;
/** The consecutive messages of an indirect probe. */
const PROBE_HOPS = 4;

/**
 * Returns the factor by which Lifeguard may lengthen a failed probe. Local health degrades only if a member misses
 * nacks or has to refute (`probeNode` and `refute` in state.go), so only lost and late messages count, in proportion to
 * their rate and their delay.
 */
function healthMultiplier({ awarenessMax, probeTimeoutMs }: ConsulGossipSettings, conditions: Conditions): number {
  const { n, effects, addedLatencyMs = 0 } = conditions;
  // Crashed members send no nacks either. While half run, acks restore health and confirmations shorten the suspicion.
  if (2 * maxUnavailable(conditions) > n) return awarenessMax;
  const delayMs = addedLatencyMs + combinedDelayMs(effects);
  const lateMs = effects.reduce((sum, { stallMs = 0 }) => sum + stallMs, PROBE_HOPS * delayMs);
  const severity = combinedLossRate(effects) / SATURATING_LOSS + lateMs / probeTimeoutMs;
  return 1 + (awarenessMax - 1) * Math.min(1, severity);
}

/**
 * `reconnectMs` bounds the time to reach the other side of a partition, given the number of permanently down members.
 */
export function memberlistBounds(
  memberlist: ConsulGossipSettings,
  reconnectMs: (downCount: number) => number,
  conditions: Conditions,
): Bounds {
  const { n, livesLost, stayDown = livesLost, absences = [], schedulingMs } = conditions;
  const probeMs = memberlist.probeIntervalMs + schedulingMs;
  const slowdownMs = (healthMultiplier(memberlist, conditions) - 1) * memberlist.probeIntervalMs;
  // Worst case: each member detects the crash alone, by round-robin probing that is reshuffled each pass, with no
  // confirmations.
  const probes = 2 * (n - 1) + 1;
  // A probe ends with its ack, so poor health slows only those of absent members, once in each of the two passes.
  const failedProbes = Math.min(probes, 2 * Math.max(1, new Set(absences.flatMap(({ places }) => places)).size));
  const detectionMs = probes * probeMs + failedProbes * slowdownMs + longestSuspicionMs(memberlist, n) + schedulingMs;
  const downCount = Math.max(0, Math.min(stayDown.length, n - 2));
  const contactMs = reconnectMs(downCount) + schedulingMs;
  const disseminationMs = syncRounds(n, MISS_PROBABILITY / n) * (pushPullPeriodMs(memberlist, n) + schedulingMs);
  const convergenceMs = contactMs + disseminationMs + (downCount > 0 ? detectionMs : 0);
  // A suspicion raised during a fault ends in a refutation or a dead message, and gossip disseminates either.
  // Views show only the latter, which may last until a reconnect and a sync, so `refutation` has the bound above.
  const refutationMs = longestSuspicionMs(memberlist, n) + probeMs + slowdownMs + schedulingMs;
  // A member that gossip missed gets a user event in its next full state sync.
  const deliveryMs =
    retransmitLimit(memberlist.retransmitMultiplier, n) * memberlist.gossipIntervalMs +
    pushPullPeriodMs(memberlist, n) +
    schedulingMs;
  return {
    ...(conditions.load.has('broadcast') && { deliveryMs }),
    detectionMs: Math.ceil(detectionMs),
    convergenceMs: Math.ceil(convergenceMs),
    refutationMs: Math.ceil(refutationMs),
  };
}

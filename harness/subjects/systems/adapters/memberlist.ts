/** Time bounds of systems that are built on HashiCorp's memberlist. */
import { type ConsulGossipSettings, longestSuspicionMs, pushPullPeriodMs } from '../../../../impl/consul/settings.ts';
import type { Bounds, Conditions } from '../../../../impl/protocol.ts';
import { syncRounds } from '../../../../impl/theory/sync-rounds.ts';

/** Accepted probability that an update misses the bound if only push-pull syncs carry it. Gossip is much faster. */
const MISS_PROBABILITY = 1e-6;

/**
 * Returns a bound on how long Serf takes to reach the other side of a partition. Each member of the smaller side tries to reconnect once
 * per interval; an attempt is wasted if it picks a member that is permanently down.
 */
export function serfReconnectMs(retryIntervalMs: number, reconnectIntervalMs: number): (downCount: number) => number {
  return (downCount) => {
    const attempts =
      downCount === 0 ? 1 : Math.ceil(Math.log(MISS_PROBABILITY) / Math.log(downCount / (downCount + 1)));
    return Math.max(retryIntervalMs, attempts * reconnectIntervalMs);
  };
}

/**
 * Whether any member restarts without its state: more members lose it (`livesLost`) than stay down. Views list only names or addresses, so
 * the restarted member looks like the old one.
 */
export const hasStatelessRestarts = ({ livesLost, stayDown = [] }: Conditions): boolean =>
  livesLost.length > stayDown.length;

/** `reconnectMs` bounds the time to reach the other side of a partition, given the number of permanently down members. */
export function memberlistBounds(
  memberlist: ConsulGossipSettings,
  reconnectMs: (downCount: number) => number,
  { n, kinds, livesLost, stayDown = livesLost, schedulingMs }: Conditions,
): Bounds {
  // Lifeguard: faults other than starts and stops can degrade a member's local health, which slows its probes.
  const healthMultiplier = kinds.every((kind) => ['kill', 'leave', 'add'].includes(kind)) ? 1 : memberlist.awarenessMax;
  const probeMs = healthMultiplier * memberlist.probeIntervalMs + schedulingMs;
  // Worst case: each member detects the crash alone, by round-robin probing that is reshuffled each pass, with no confirmations.
  const detectionMs = (2 * (n - 1) + 1) * probeMs + longestSuspicionMs(memberlist, n) + schedulingMs;
  const downCount = Math.max(0, Math.min(stayDown.length, n - 2));
  const contactMs = reconnectMs(downCount) + schedulingMs;
  const disseminationMs = syncRounds(n, MISS_PROBABILITY / n) * (pushPullPeriodMs(memberlist, n) + schedulingMs);
  const convergenceMs = contactMs + disseminationMs + (downCount > 0 ? detectionMs : 0);
  // A suspicion raised during a fault ends in a refutation or a dead message, and gossip disseminates either.
  const refutationMs = longestSuspicionMs(memberlist, n) + probeMs + schedulingMs;
  return {
    detectionMs: Math.ceil(detectionMs),
    convergenceMs: Math.ceil(convergenceMs),
    refutationMs: Math.ceil(refutationMs),
  };
}

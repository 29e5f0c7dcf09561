/**
 * Returns time bounds for the worst case: members have the worst health score when faults end, and no suspicion is
 * confirmed.
 */
import { probingBounds } from '../primitives/probing-bounds.ts';
import type { Bounds, Conditions } from '../protocol.ts';
import { type ConsulGossipSettings, longestSuspicionMs, maxProbeIntervals, pushPullPeriodMs } from './settings.ts';

export function consulBounds(settings: ConsulGossipSettings, conditions: Conditions): Bounds {
  const { probeIntervalMs, joinRetryMs, reconnectIntervalMs: deadContactMs } = settings;
  const timesFor = (n: number) => ({
    probeIntervalMs,
    probeIntervals: maxProbeIntervals(settings),
    deadContactMs,
    isContactThrottled: settings.throttleReconnect,
    joinRetryMs,
    suspicionMs: longestSuspicionMs(settings, n),
    syncMs: pushPullPeriodMs(settings, n),
  });
  return probingBounds(timesFor, conditions.livesLost.length, conditions);
}

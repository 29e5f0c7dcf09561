/** How long Serf, and the systems that embed it, keep members that are gone (`handleReap` in serf.go). */

import { combinedLossRate } from '../../../../impl/primitives/effects.ts';
import type { Conditions, DepartedEntry, Exemption, RunEvidence } from '../../../../impl/protocol.ts';
import { formatDuration } from '../../../../util/format.ts';
import { mayDisconnect } from './disruptions.ts';
import { forgottenMembers } from './forgotten-members.ts';
import { isAnotherMemberAway } from './max-unavailable.ts';
import { serfReconnectMs } from './memberlist.ts';

/** The default of both `ReconnectTimeout` and `TombstoneTimeout`. */
export const SERF_RETENTION_MS = 86_400_000;
/** The interval at which expired members are removed (`ReapInterval`). Agents cannot configure it. */
const REAP_INTERVAL_MS = 15_000;
/**
 * memberlist's `TCPTimeout`, by profile. An attempt to reconnect that began during a fault holds up the next for this
 * long.
 */
const TCP_TIMEOUT_MS = { local: 1000, lan: 10_000, wan: 30_000 };

export interface SerfTimeouts {
  readonly reconnectTimeoutMs?: number | undefined;
  readonly tombstoneTimeoutMs?: number | undefined;
}

export function serfRetentionMs(
  timeouts: SerfTimeouts,
  { status, step }: DepartedEntry,
  conditions: Conditions,
): number {
  const { reconnectTimeoutMs = SERF_RETENTION_MS, tombstoneTimeoutMs = SERF_RETENTION_MS } = timeouts;
  // A prune is only gossiped, and not part of the full state, so a member that misses it keeps its entry.
  const onLinks = conditions.effects.filter(({ process }) => process === undefined);
  const mayMissGossip = combinedLossRate(onLinks) > 0 || mayDisconnect(onLinks) || isAnotherMemberAway(conditions);
  if (step === 'prune' && !mayMissGossip) return 0;
  return (status === 'left' ? tombstoneTimeoutMs : reconnectTimeoutMs) + REAP_INTERVAL_MS;
}

interface ReconnectSettings {
  readonly reconnectTimeoutMs: number;
  readonly reconnectIntervalMs: number;
  readonly profile?: keyof typeof TCP_TIMEOUT_MS;
}

/** Exempts the members that others had marked failed for the reconnect timeout, and so no longer contact. */
export function reapedMembers(
  { reconnectTimeoutMs, reconnectIntervalMs, profile = 'lan' }: ReconnectSettings,
  conditions: Conditions,
  run: RunEvidence,
): Exemption[] {
  const why = `members were marked failed for the reconnect timeout of ${formatDuration(reconnectTimeoutMs)}, after which they are forgotten`;
  const reconnectMs =
    serfReconnectMs(0, reconnectIntervalMs)(conditions.stayDown?.length ?? 0) + TCP_TIMEOUT_MS[profile];
  return forgottenMembers({ why, timeoutMs: reconnectTimeoutMs, reconnectMs }, conditions, run);
}

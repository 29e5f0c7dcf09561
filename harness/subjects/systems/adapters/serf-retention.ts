/** How long Serf, and the systems that embed it, keep members that are gone (`handleReap` in serf.go). */
import type { Conditions, DepartedEntry } from '../../../../impl/protocol.ts';
import { isAnotherMemberAway } from './max-unavailable.ts';

/** The default of both `ReconnectTimeout` and `TombstoneTimeout`. */
export const SERF_RETENTION_MS = 86_400_000;
/** The interval at which expired members are removed (`ReapInterval`). Agents cannot configure it. */
const REAP_INTERVAL_MS = 15_000;

/** Faults that make no running member look failed. */
const MEMBER_CHANGES = ['kill', 'leave', 'add', 'operator'];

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
  const mayMissGossip = conditions.longestLinkFaultMs !== 0 || isAnotherMemberAway(conditions);
  if (step === 'prune' && !mayMissGossip) return 0;
  return (status === 'left' ? tombstoneTimeoutMs : reconnectTimeoutMs) + REAP_INTERVAL_MS;
}

/** Returns why the sides of a partition may never merge, if `reconnectTimeoutMs` is below `minMs`. */
export function whyForgottenEarly(timeouts: SerfTimeouts, { kinds }: Conditions, minMs: number): string | undefined {
  const { reconnectTimeoutMs = Number.POSITIVE_INFINITY } = timeouts;
  return reconnectTimeoutMs < minMs && kinds.some((kind) => !MEMBER_CHANGES.includes(kind))
    ? `failed members are forgotten after ${reconnectTimeoutMs} ms, and are then not contacted again`
    : undefined;
}

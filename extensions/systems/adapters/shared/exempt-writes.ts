/** Exemptions of single writes, for systems in which the last write to a key wins. */
import type { Exemption, ObservedWrite, PlannedEffect, RunEvidence } from '../../../../impl/protocol.ts';
import { activeIn } from './disruptions.ts';

/** Timestamps are compared in whole milliseconds. */
const RESOLUTION_MS = 1;

/** Returns why an acknowledged write may be lost. `ofKey` has all writes of its key that may have taken effect. */
type WhyLost = (write: ObservedWrite, ofKey: readonly ObservedWrite[]) => string | undefined;

/** Exempts each key's last writes, back to the first one that must survive. */
export function exemptWrites(run: RunEvidence, whyLost: WhyLost): Exemption[] {
  const byKey = new Map<string, ObservedWrite[]>();
  for (const write of run.writes())
    if (write.outcome !== 'fail') byKey.getOrInsertComputed(write.key, () => []).push(write);
  const exempt: Exemption[] = [];
  for (const [key, ofKey] of byKey) {
    let sinceMs = Infinity;
    for (const write of ofKey.filter(({ outcome }) => outcome === 'ok').reverse()) {
      const why = whyLost(write, ofKey);
      // A write that overlaps an exempt one is skipped with it, so the search goes on.
      if (why === undefined && write.untilMs < sinceMs) break;
      sinceMs = write.fromMs;
      if (why === undefined) continue;
      const { member, fromMs, untilMs } = write;
      const writes = { key, sinceMs: fromMs };
      exempt.push({ why, members: [member], fromMs, untilMs: untilMs + RESOLUTION_MS, writes });
    }
  }
  return exempt;
}

/** Returns the largest error that these faults give a member's wall clock. */
export const clockErrorMs = (faults: readonly PlannedEffect[], member: string): number =>
  faults.reduce((sum, { targets, wallErrorMs = 0 }) => sum + (targets.includes(member) ? wallErrorMs : 0), 0);

/**
 * Returns the highest timestamp that a write may have. Cassandra's never decrease, so they stay ahead after a clock is
 * corrected.
 */
export function latestTimestampMs(faults: readonly PlannedEffect[], { member, untilMs }: ObservedWrite): number {
  const readings = activeIn(faults, -Infinity, untilMs).map((fault) => {
    const atMs = Math.min(untilMs, fault.untilMs);
    return fault.wallErrorMs === undefined ? atMs : atMs + clockErrorMs(activeIn(faults, fault.atMs, atMs), member);
  });
  return Math.max(untilMs, ...readings);
}

/** Whether clock errors may have given an earlier write of the key a timestamp that is no lower than this one's. */
export function mayBeReordered(
  faults: readonly PlannedEffect[],
  { member, fromMs, untilMs }: ObservedWrite,
  ofKey: readonly ObservedWrite[],
): boolean {
  if (faults.every(({ wallErrorMs }) => wallErrorMs === undefined)) return false;
  const earliestMs = fromMs - clockErrorMs(activeIn(faults, fromMs, untilMs), member);
  return ofKey.some((other) => {
    if (other.untilMs >= fromMs) return false;
    const latestMs = latestTimestampMs(faults, other);
    return (earliestMs < fromMs || latestMs > other.untilMs) && latestMs + RESOLUTION_MS >= earliestMs;
  });
}

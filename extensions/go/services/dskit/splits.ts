/**
 * When dskit's members lose contact. memberlist stops contacting those that it has declared dead, so only a rejoin
 * merges a split cluster.
 */

import { MAX_TOLERATED_LOSS } from '../../../../domain/model/claims/conditions.ts';
import { combinedLossRate, maySilenceFor } from '../../../../impl/primitives/effects.ts';
import type { Conditions, Exemption, PlannedEffect, RunEvidence } from '../../../../impl/protocol.ts';
import type { DskitSettings } from './settings.ts';

/**
 * A probe times out after 2 s (`buildMemberlistConfig`), and takes two round trips, because each packet opens a TCP
 * connection.
 */
const MAX_ROUND_TRIP_MS = 1000;

export const NEVER_REJOIN = 'members that lost each other never rejoin (setting: rejoinMs)';

/** Returns the faults under which running members may fail to find or probe each other. TCP makes up for mild loss. */
export function separating(faults: readonly PlannedEffect[]): PlannedEffect[] {
  // Gossip does not wait for the disk.
  const impairing = faults.filter(
    ({ lossRate, delayMs, stallMs, disturbsSeeds, limit }) =>
      (lossRate ?? delayMs ?? stallMs ?? disturbsSeeds) !== undefined && limit?.resource !== 'disk',
  );
  return impairing.filter((fault) => {
    const active = impairing.filter(({ atMs, untilMs }) => atMs <= fault.atMs && fault.atMs < untilMs);
    const effects = active.map((effect) => ({ ...effect, lossRate: undefined }));
    return (
      fault.disturbsSeeds === true ||
      combinedLossRate(active) > MAX_TOLERATED_LOSS ||
      maySilenceFor({ effects }, MAX_ROUND_TRIP_MS, 0)
    );
  });
}

/** Exempts the members that a fault split from the largest side, for as long as the rings show the split. */
export function splitMembers({ rejoinMs }: DskitSettings, _: Conditions, run: RunEvidence): Exemption[] {
  const [cause] = rejoinMs === 0 ? separating(run.faults()) : [];
  if (cause === undefined) return [];
  const processes = run.processes();
  const marks = run
    .suspicions()
    .filter(
      ({ subject, deadAtMs = -Infinity, untilMs }) =>
        deadAtMs >= cause.atMs &&
        processes.some((one) => one.member === subject && one.fromMs < untilMs && one.untilMs > deadAtMs),
    );
  const lostPeers = (name: string): number =>
    new Set(marks.flatMap(({ observer, subject }) => (observer === name ? subject : subject === name ? observer : [])))
      .size;
  const marked = marks.map(({ observer, subject, untilMs }) => ({
    members: [observer, subject].filter((name) => lostPeers(name) >= Math.max(lostPeers(observer), lostPeers(subject))),
    untilMs: untilMs >= run.endMs ? undefined : untilMs,
  }));
  const strangers = { members: run.groups().slice(1).flat() };
  return [...marked, strangers].map((scope) => ({ why: NEVER_REJOIN, fromMs: cause.atMs, ...scope }));
}

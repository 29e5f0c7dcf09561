/** The failovers of a run, from the owners of slots that the members reported. */
import type { RunEvidence } from '../../../../impl/protocol.ts';

export interface Failover {
  readonly shard: string;
  readonly deposed: string;
  readonly promoted: string;
  /** When the first member reported it. */
  readonly atMs: number;
  /** When the deposed master reported it; Infinity if it never did. */
  readonly knownAtMs: number;
}

export function failoversOf(run: RunEvidence): Failover[] {
  const reports = run.owners();
  const owners = new Map<string, string>();
  const views = new Map<string, string>();
  const failovers: Failover[] = [];
  for (const { observer, shard, owner, atMs } of reports) {
    const before = views.get(`${observer} ${shard}`);
    views.set(`${observer} ${shard}`, owner);
    // A restarted member repeats what it knew, which may be out of date.
    if (owners.has(shard) && (before ?? owner) === owner) continue;
    const deposed = owners.get(shard) ?? owner;
    owners.set(shard, owner);
    if (deposed === owner) continue;
    const known = reports.find(
      (one) => one.observer === deposed && one.shard === shard && one.owner !== deposed && one.atMs >= atMs,
    );
    failovers.push({ shard, deposed, promoted: owner, atMs, knownAtMs: known?.atMs ?? Infinity });
  }
  return failovers;
}

/** Whether a member had slots which no other had taken over by `atMs`. */
export function keepsSlots(run: RunEvidence, member: string, atMs: number): boolean {
  const isMaster = run.owners().some((report) => report.owner === member && report.atMs <= atMs);
  const last = failoversOf(run).findLast((one) => one.atMs <= atMs && [one.deposed, one.promoted].includes(member));
  return isMaster && last?.deposed !== member;
}

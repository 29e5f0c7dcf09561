/** The versions that the members of a replicated map have at the end. */
import type { CheckContext } from '../../harness/facts/checker.ts';
import { upAtEnd } from '../../harness/facts/timeline.ts';
import type { RegisterHistory } from '../../harness/facts/writes.ts';
import type { Exemptions } from './exemptions.ts';

/** The correct members that are up and not exempt at the end, split by whether the history has their final view. */
export interface FinalViews {
  /** Roster indexes. */
  readonly present: readonly number[];
  readonly missing: readonly string[];
  /** Time of the earliest final view, ns. */
  readonly earliest: number;
}

export function finalViewsOf(context: CheckContext, history: RegisterHistory, exemptions: Exemptions): FinalViews {
  const present: number[] = [];
  const missing: string[] = [];
  let earliest = Number.POSITIVE_INFINITY;
  for (const [name, life] of upAtEnd(context.timeline)) {
    const member = history.log.memberIndex.get(name);
    const replica = member === undefined ? undefined : history.log.replicas[member];
    if (member === undefined || replica === undefined || history.byzantineMembers.has(name)) continue;
    if (exemptions.covers([name], context.timeline.finalAt ?? context.timeline.lastTime)) continue;
    if (replica.finalRound < 0 || replica.finalLife !== life) missing.push(name);
    else {
      present.push(member);
      earliest = Math.min(earliest, replica.finalAt);
    }
  }
  return { present, missing, earliest };
}

/** Returns a member's final version of a key, or -1. A delete that it applied still counts after its tombstone was collected. */
export function finalVersion(history: RegisterHistory, member: number, key: number): number {
  const replica = history.log.replicas[member];
  const version = replica?.final.get(key) ?? -1;
  if (version >= 0 || replica === undefined) return version;
  const last = replica.applied.get(key);
  return last >= 0 && history.isDeletion(last) ? last : -1;
}

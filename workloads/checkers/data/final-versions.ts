/** The versions that the members of a replicated map have at the end, and the failures that are counted from them. */
import type { CheckContext, CountedAmount } from '../../../domain/facts/checker.ts';
import { OK } from '../../../domain/facts/operations.ts';
import { upAtEnd } from '../../../domain/facts/timeline/uptimes.ts';
import { READ } from '../../../domain/facts/write-log.ts';
import type { RegisterHistory } from '../../../domain/facts/writes.ts';
import { whyIncomplete, whyNotPlanned } from '../common/claims.ts';
import type { Exemptions } from '../common/exemptions.ts';
import { NO_EXEMPTIONS } from '../common/exemptions.ts';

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

/**
 * Returns a member's final version of a key, or -1. A delete that it applied still counts after its tombstone was
 * collected.
 */
export function finalVersion(history: RegisterHistory, member: number, key: number): number {
  const replica = history.log.replicas[member];
  const version = replica?.final.get(key) ?? -1;
  if (version >= 0 || replica === undefined) return version;
  const last = replica.applied.get(key);
  return last >= 0 && history.isDeletion(last) ? last : -1;
}

export function registerAmounts(context: CheckContext, history: RegisterHistory): CountedAmount[] {
  const isPlanned = (what: 'reads' | 'writes'): boolean =>
    whyNotPlanned(what, context, history.channel.name) === undefined;
  return [
    ...(isPlanned('writes') ? keyAmounts(context, history) : []),
    ...(isPlanned('reads') ? [['stale_reads', history.laggingReads, history.readsCompleted] as const] : []),
  ];
}

function keyAmounts(context: CheckContext, history: RegisterHistory): CountedAmount[] {
  const { log } = history;
  const { present } = finalViewsOf(context, history, NO_EXEMPTIONS);
  /** The newest acknowledged version of each key. */
  const acknowledged = new Map<number, number>();
  const isRead = present.length > 0 && whyIncomplete(context) === undefined;
  for (let slot = 0; isRead && slot < log.operations; slot++) {
    const [key, version] = [log.opKey.get(slot), log.opVersion.get(slot)];
    if (log.opKind.get(slot) === READ || log.opOutcome.get(slot) !== OK) continue;
    if (history.byzantineMembers.has(log.member(log.opMember.get(slot)))) continue;
    if (log.isOlder(acknowledged.get(key) ?? -1, version)) acknowledged.set(key, version);
  }
  let [lost, diverged] = [0, 0];
  for (const [key, version] of acknowledged) {
    const finals = present.map((member) => finalVersion(history, member, key));
    if (finals.every((final) => log.isOlder(final, version))) lost++;
    if (finals.some((final) => final !== finals[0])) diverged++;
  }
  const { size } = acknowledged;
  return [['lost_keys', lost, size], ...(present.length === 1 ? [] : [['diverged_keys', diverged, size] as const])];
}

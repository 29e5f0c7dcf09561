/** Counts the lost keys, diverged keys and stale reads of a replicated map. */
import type { CheckContext, CountedAmount } from '../../harness/facts/checker.ts';
import { OK } from '../../harness/facts/operations.ts';
import { READ } from '../../harness/facts/write-log.ts';
import type { RegisterHistory } from '../../harness/facts/writes.ts';
import { whyIncomplete, whyNotPlanned } from './claims.ts';
import { NO_EXEMPTIONS } from './exemptions.ts';
import { finalVersion, finalViewsOf } from './final-versions.ts';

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

/**
 * Which entries of departed members and old incarnations remain in views, and by when each must be gone. Times are in
 * ns.
 */

import type { DepartedEntry } from '../../../impl/protocol.ts';
import { drainMs, operatorStepOf } from '../../../nemesis/registry.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { type CheckedChannel, MAX_RETENTION_MS } from '../../model/claims/channel-claims.ts';
import { copiedMembers } from '../../model/plans/copied-members.ts';
import type { CheckContext } from '../checker.ts';
import { endOf, upAtEnd, uptimeAt } from '../timeline/uptimes.ts';
import type { Ghost } from './entries.ts';
import type { EntryHistory } from './entry-history.ts';

export interface RetainedGhost extends Ghost, DepartedEntry {
  /** How long the system keeps such an entry. Infinity if forever, or if it does not say. */
  readonly retentionMs: number;
  /**
   * The time allowed after `quietSince`: for all views to agree that the member is gone, and for the retention.
   * Infinity if too long to wait.
   */
  readonly boundMs: number;
}

/** Whether the run records the removal of entries, and waits for it. */
export function tracksGhosts({ facts }: CheckContext, channel: CheckedChannel): boolean {
  const entries = facts.entries.get(channel.name);
  if (entries?.source === undefined) return false;
  const forgets = channel.isSystem !== true && channel.retentionMs !== undefined;
  return !entries.reported.isEmpty || (forgets && entries.areRemovalsRecorded);
}

/**
 * Returns the ghosts in the views of the correct, running members. `time` must not be before the last start or exit of
 * a member.
 */
export function* ghostsAt(context: CheckContext, channel: CheckedChannel, time: number): Iterable<RetainedGhost> {
  const entries = context.facts.entries.get(channel.name);
  if (entries?.source === undefined) return;
  const { convergenceMs = 0, detectionMs = 0 } = channel.bounds;
  const observers = [...context.facts.correctAtEnd(channel.name).keys()];
  const retentions = new Map<string, Pick<RetainedGhost, 'step' | 'hasLeft' | 'retentionMs' | 'boundMs'>>();
  const byzantine = copiedMembers(context.plan);
  for (const ghost of entries.source.ghostsAt(time, observers, upAtEnd(context.timeline))) {
    const { id, status, subject = '' } = ghost;
    if (byzantine.has(subject)) continue;
    const retention = retentions.getOrInsertComputed(`${status} ${id}`, () => {
      const step = lastStepOn(ghost, entries, context);
      const hasLeft = isKnownToHaveLeft(ghost, observers, channel, context);
      const retentionMs = channel.retentionMs?.({ status, step, hasLeft }) ?? Infinity;
      const boundMs = retentionMs > MAX_RETENTION_MS ? Infinity : Math.max(convergenceMs, detectionMs) + retentionMs;
      return { step, hasLeft, retentionMs, boundMs };
    });
    yield { ...ghost, ...retention };
  }
}

/**
 * Whether the last process of the entry's member left gracefully, and the current process of an observer saw that. If
 * none did, the cluster cannot tell the leave from a crash.
 */
function isKnownToHaveLeft(
  { subject = '' }: Ghost,
  observers: readonly string[],
  channel: CheckedChannel,
  { facts, timeline }: CheckContext,
): boolean {
  const leftAt = timeline.uptimes.get(subject)?.at(-1)?.leftAt;
  const views = facts.views.get(channel.name);
  if (leftAt === undefined || views === undefined) return false;
  return observers.some((observer) => {
    const log = views.of(observer, subject, (timeline.uptimes.get(observer)?.length ?? 0) - 1);
    return log?.entries.some(({ time, status }) => status === 'left' && time >= leftAt);
  });
}

/**
 * Returns the last operator step that was applied to the entry's member while it was down, unless the member has used
 * that id since.
 */
function lastStepOn({ id, subject = '' }: Ghost, entries: EntryHistory, { plan, timeline }: CheckContext) {
  const { reported, steps } = entries;
  const wasNewest = (time: number): boolean => reported.isEmpty || reported.newestIdAt(subject, time) === id;
  const lastStart = timeline.uptimes.get(subject)?.at(-1)?.from ?? 0;
  const applied = steps.findLast(
    ({ subject: target, time }) =>
      target === subject &&
      uptimeAt(timeline, subject, time) === undefined &&
      wasNewest(time) &&
      (!wasNewest(Infinity) || lastStart < time),
  );
  const fault = plan.faults.find((planned) => planned.id === applied?.fault);
  return fault && operatorStepOf(fault);
}

/**
 * Returns when the clock of retention starts: at the heal, or when a member last started or exited. Infinity before the
 * heal.
 */
export function quietSince({ plan, timeline, conditions }: CheckContext): number {
  const drainedMs = plan.faults.reduce((max, fault) => Math.max(max, drainMs(fault)), 0);
  let since = (timeline.healedAt ?? Infinity) + drainedMs * NS_PER_MS;
  for (const uptimes of timeline.uptimes.values()) {
    const last = uptimes.at(-1);
    if (last === undefined) continue;
    // A member that left but kept running is stopped only after the final reads.
    const hasExited = endOf(last) < Infinity && last.until <= (timeline.finalAt ?? Infinity);
    since = Math.max(since, last.from, hasExited ? last.until : 0);
  }
  return since + conditions.schedulingMs * NS_PER_MS;
}

/** Whether a view has a ghost that the protocol guarantees to remove, and still has time to. */
export function isGhostPending(context: CheckContext, channel: CheckedChannel, time: number): boolean {
  const claim = channel.claims.find(({ property }) => property === 'ghosts');
  if (claim === undefined || claim.strength === 'none' || !tracksGhosts(context, channel)) return false;
  if (claim.beyond?.(channel.plan.settings, context.conditions) !== undefined) return false;
  const elapsedMs = (time - quietSince(context)) / NS_PER_MS;
  for (const { boundMs } of ghostsAt(context, channel, time))
    if (elapsedMs <= boundMs && boundMs < Infinity) return true;
  return false;
}

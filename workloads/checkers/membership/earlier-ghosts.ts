/**
 * Finds the members that had departed permanently, and were still listed after the bound when a later fault began. That
 * fault, such as a restart of the observer, may clear the entry before the final check. Times are in ns.
 */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import type { RetainedGhost } from '../../../domain/facts/membership/ghosts.ts';
import { upAtEnd, uptimeAt } from '../../../domain/facts/timeline/uptimes.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { Exemptions } from '../common/exemptions.ts';
import { recoveryIntervals } from '../common/recovery-intervals.ts';
import { recoveryWidening } from '../common/recovery-widening.ts';

export interface EarlierGhosts {
  readonly overdue: readonly RetainedGhost[];
  readonly time: number;
  readonly elapsedMs: number;
}

/** Returns those of the first interval that has any. */
export function earlierGhosts(
  context: CheckContext,
  channel: CheckedChannel,
  exemptions: Exemptions,
): EarlierGhosts | undefined {
  const { facts, timeline, conditions } = context;
  const { convergenceMs = 0, detectionMs = 0 } = channel.bounds;
  const source = facts.entries.get(channel.name)?.source;
  const up = upAtEnd(timeline);
  if (source === undefined || channel.retentionMs === undefined || up.size === timeline.uptimes.size) return undefined;
  const widening = recoveryWidening(context, channel, 'ghosts', 'convergenceMs');
  const { groups } = recoveryIntervals(context, () => Math.max(convergenceMs, detectionMs), exemptions, widening);
  for (const { intervals, boundMs: agreedMs, exempt } of groups) {
    for (const [from, until] of intervals) {
      const [time, elapsedMs] = [until - 1, (until - from) / NS_PER_MS];
      const running = new Map(
        [...timeline.uptimes.keys()].flatMap((name) => {
          const life = uptimeAt(timeline, name, time)?.life;
          return life === undefined ? [] : [[name, life] as const];
        }),
      );
      const isChecked = (name: string): boolean => !exempt.includes(name) && !conditions.byzantine.includes(name);
      const observers = [...running.keys()].filter(
        (name) => isChecked(name) && timeline.upThroughout(name, from, time),
      );
      const overdue = [...source.ghostsAt(time, observers, running)].flatMap((ghost) => {
        const { subject, status } = ghost;
        if (subject === undefined || up.has(subject) || running.has(subject) || !isChecked(subject)) return [];
        // Only the final check knows whether the cluster saw a leave.
        const retentionMs = Math.max(
          ...[true, false].map((hasLeft) => channel.retentionMs?.({ status, hasLeft }) ?? Infinity),
        );
        return elapsedMs > agreedMs + retentionMs ? { ...ghost, retentionMs, boundMs: agreedMs + retentionMs } : [];
      });
      if (overdue.length > 0) return { overdue, time, elapsedMs };
    }
  }
  return undefined;
}

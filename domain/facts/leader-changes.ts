/** Counts the changes of leader in each recovery. */
import type { ObservedRole } from '../../impl/protocol.ts';
import { median } from '../../util/statistics.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import type { Recovery } from '../model/results/recoveries.ts';
import type { CheckContext } from './checker.ts';

const holdersAt = (periods: readonly ObservedRole[], atMs: number): string[] =>
  periods.flatMap(({ member, fromMs, untilMs }) => (fromMs <= atMs && atMs <= untilMs ? member : []));

/** Adapters name their own roles, so a leader's is any that some members usually hold, but at most half. */
export function withLeaderChanges<Window extends Readonly<Record<'from' | 'until', number>>>(
  windows: readonly Window[],
  { facts, timeline }: Pick<CheckContext, 'facts' | 'timeline'>,
): (Window & Pick<Recovery, 'leaders'>)[] {
  const all = [...facts.roleChanges.values()].flatMap((changes) => changes.periods(timeline));
  const roles = [...Map.groupBy(all, ({ role }) => role)].filter(([, periods]) => {
    const holders = median(windows.map(({ from }) => holdersAt(periods, from / NS_PER_MS).length));
    return holders > 0 && 2 * holders <= timeline.actualUptimes.size;
  });
  if (roles.length === 0) return [...windows];
  return windows.map((window) => {
    const [startMs, endMs] = [window.from / NS_PER_MS, window.until / NS_PER_MS];
    const leaders = roles.map(([role, periods]) => {
      const earlier = holdersAt(periods, startMs);
      return {
        role,
        elections: periods.filter(({ fromMs }) => startMs < fromMs && fromMs <= endMs).length,
        hasChanged: holdersAt(periods, endMs).some((member) => !earlier.includes(member)),
      };
    });
    return { ...window, leaders };
  });
}

/** How much of the members' views had recovered when the run ended, and when. Times are in ns. */
import { upAtEnd } from '../timeline/uptimes.ts';
import type { MembershipSource } from './source.ts';

export interface FinalViews {
  /** One for each ordered pair of members that run at the end, of which the first must list the second. */
  readonly entries: number;
  /** The entries that list the member as alive. */
  readonly alive: number;
  /** Time from the end of the last fault until the last of those became alive and stayed so; 0 if all were by then. */
  readonly lastAliveNs: number;
  /** Time from the end of the last fault until the end of the run. */
  readonly watchedNs: number;
}

export function finalViewsOf({ views, timeline }: MembershipSource): FinalViews {
  const members = [...upAtEnd(timeline).keys()];
  const faultsEnd = Math.min(timeline.lastTime, Math.max(0, ...timeline.faults.map(({ until }) => until)));
  let [count, alive, lastAlive] = [0, 0, faultsEnd];
  for (const observer of members) {
    const boot = (timeline.uptimes.get(observer)?.length ?? 0) - 1;
    for (const subject of members.filter((member) => member !== observer && views.lists(observer, member))) {
      count++;
      const { entries = [], recalled } = views.of(observer, subject, boot) ?? {};
      const known = recalled === undefined ? entries : [recalled, ...entries];
      const since = known[known.findLastIndex(({ status }) => status !== 'alive') + 1];
      if (since === undefined) continue;
      alive++;
      lastAlive = Math.max(lastAlive, since.time);
    }
  }
  return {
    entries: count,
    alive,
    lastAliveNs: lastAlive - faultsEnd,
    watchedNs: timeline.lastTime - faultsEnd,
  };
}

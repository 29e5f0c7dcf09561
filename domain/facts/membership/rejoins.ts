/** How long a restarted member took to respond, and to be listed as alive by each observer. Times are in ns. */
import { elapsed } from '../metrics/sink.ts';
import { type UptimeInterval, upAtEnd } from '../timeline/uptimes.ts';
import { entryAt, type ViewEntry } from '../views.ts';
import { DurationLog, type Durations, downAt, endOfWait, maxOf } from './durations.ts';
import type { Change } from './reported-entries.ts';
import type { MembershipSource } from './source.ts';

export interface Rejoins extends Durations {
  /**
   * For each boot after a member's first: when the last observer listed it as alive, at any address, or stopped
   * waiting.
   */
  readonly rejoinedAt: ReadonlyMap<UptimeInterval, number>;
}

export function rejoinsOf(source: MembershipSource): Rejoins {
  const { views, entries, timeline, separations, byzantine } = source;
  const durations = new DurationLog();
  const rejoinedAt = new Map<UptimeInterval, number>();
  for (const [member, uptimes] of timeline.uptimes) {
    if (byzantine.has(member)) continue;
    const changesAt = (observer: string, boot: number) =>
      entries?.changesOf(timeline.actualUptimes.get(observer)?.[boot], member) ?? [];
    const own = uptimes.map((_, boot) =>
      changesAt(member, boot)
        .flat()
        .filter(({ status }) => status === 'alive'),
    );
    for (const [boot, uptime] of uptimes.entries()) {
      if (boot === 0) continue;
      const isStale = stalenessOf(own[boot] ?? [], own.slice(0, boot).flat());
      const { from, life } = uptime;
      const isBack = (entry: ViewEntry | undefined): boolean =>
        entry?.status === 'alive' && (!views.reportsLives || entry.life >= life);
      let last = from;
      for (const [observer, observerUptimes] of timeline.uptimes) {
        if (observer === member || byzantine.has(observer)) continue;
        const index = observerUptimes.findIndex((other) => other.from <= from && downAt(other) > from);
        const observerUptime = observerUptimes[index];
        const log = observerUptime && views.of(observer, member, index);
        if (observerUptime === undefined || log === undefined) continue;
        const wasListed = isBack(entryAt(log.entries, from) ?? log.recalled);
        const at = wasListed ? from : log.entries.find((entry) => entry.time > from && isBack(entry))?.time;
        last = Math.max(last, endOfWait(observerUptime, uptime, at, timeline.lastTime).until);
        const currentAt = at === undefined ? undefined : firstCurrent(changesAt(observer, index), at, isStale);
        const { until, outcome } = endOfWait(observerUptime, uptime, currentAt, timeline.lastTime);
        const { after } = separations.connected(observer, member, from, until);
        const launchedAt = uptimes[boot - 1]?.relaunchedAt ?? from;
        const start = after === from ? startupFrom(source, observer, member, launchedAt, from) : after;
        if (start !== undefined) durations.add(outcome, elapsed(source, start, until));
      }
      rejoinedAt.set(uptime, last);
    }
  }
  for (const ns of unfinishedStartups(source)) durations.add('never', ns);
  return { ...durations.end(), rejoinedAt };
}

/** Returns from when a startup counts. A process may need its peers before it responds, so a blocked link delays that. */
function startupFrom(
  { separations }: MembershipSource,
  a: string,
  b: string,
  launchedAt: number,
  upAt: number,
): number {
  const ends = separations.onLink(a, b, launchedAt, upAt).map(({ until }) => until);
  return maxOf(ends, launchedAt);
}

/** Yields for how long each observer waited for each restarted process that never responded. */
function* unfinishedStartups(source: MembershipSource): Generator<number> {
  const { timeline, byzantine, views } = source;
  for (const [member, uptimes] of timeline.uptimes) {
    const launchedAt = uptimes.at(-1)?.relaunchedAt;
    if (launchedAt === undefined || byzantine.has(member)) continue;
    for (const observer of upAtEnd(timeline).keys()) {
      const start = startupFrom(source, observer, member, launchedAt, timeline.lastTime);
      if (start < timeline.lastTime && !byzantine.has(observer) && views.lists(observer, member))
        yield elapsed(source, start, timeline.lastTime);
    }
  }
}

/**
 * Returns a test for entries with an id or an address that a member has given up, from its own entries in this boot and
 * in earlier ones.
 */
function stalenessOf(current: readonly Change[], earlier: readonly Change[]): (entry: Change) => boolean {
  const givenUp = (keyOf: (own: Change) => string | undefined): ReadonlySet<string | undefined> => {
    const kept = current.flatMap((own) => keyOf(own) ?? []);
    return new Set(
      kept.length === 0 ? [] : earlier.flatMap((own) => keyOf(own) ?? []).filter((key) => !kept.includes(key)),
    );
  };
  const [ids, addresses] = [givenUp(({ id }) => id), givenUp(({ host, address }) => host ?? address)];
  return ({ id, address }) => ids.has(id) || addresses.has(address);
}

/** Returns `from`, unless the live entries were all stale then. In that case, returns when one was current, if ever. */
function firstCurrent(
  entries: readonly (readonly Change[])[],
  from: number,
  isStale: (entry: Change) => boolean,
): number | undefined {
  const listed = entries
    .flatMap((changes) => changes.findLast(({ time }) => time <= from) ?? [])
    .filter(({ status }) => status === 'alive');
  if (listed.length === 0 || !listed.every(isStale)) return from;
  const later = entries.flat().filter((entry) => entry.time > from && entry.status === 'alive' && !isStale(entry));
  return later.sort((a, b) => a.time - b.time)[0]?.time;
}

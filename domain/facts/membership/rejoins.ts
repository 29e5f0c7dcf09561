/** How long a restarted member took to respond, and to be listed as alive by each observer. Times are in ns. */
import { elapsed } from '../metrics/sink.ts';
import { type UptimeInterval, upAtEnd } from '../timeline/uptimes.ts';
import { DurationLog, type Durations, downAt, endOfWait, maxOf } from './durations.ts';
import type { Change } from './reported-entries.ts';
import type { MembershipSource } from './source.ts';
import { viewPeriods, type WrongView } from './view-periods.ts';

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
  const [rejoinedAt, waits] = [new Map<UptimeInterval, number>(), waitsOf(source)];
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
      const { from } = uptime;
      let last = from;
      for (const [observer, observerUptimes] of timeline.uptimes) {
        if (observer === member || byzantine.has(observer)) continue;
        const index = observerUptimes.findIndex((other) => other.from <= from && downAt(other) > from);
        const observerUptime = observerUptimes[index];
        if (observerUptime === undefined || views.of(observer, member, index) === undefined) continue;
        const wait = waits.get(uptime)?.get(observer);
        const at = wait === undefined ? from : wait.end?.time;
        last = Math.max(last, endOfWait(observerUptime, uptime, at, timeline.lastTime).until);
        const currentAt = at === undefined ? undefined : firstCurrent(changesAt(observer, index), at, isStale);
        const { until, outcome } = endOfWait(observerUptime, uptime, currentAt, timeline.lastTime);
        const { after } = separations.connected(observer, member, from, until);
        const launchedAt = uptimes[boot - 1]?.relaunchedAt ?? from;
        const start = after === from ? startupFrom(source, observer, member, launchedAt, from) : after;
        if (start !== undefined) durations.add(outcome, elapsed(source, start, until), from);
      }
      rejoinedAt.set(uptime, last);
    }
  }
  for (const [ns, at] of unfinishedStartups(source)) durations.add('never', ns, at);
  return { ...durations.end(), rejoinedAt };
}

/** Returns, by restarted process and observer, the views that were wrong when the process came up. */
function waitsOf(source: MembershipSource): Map<UptimeInterval, Map<string, WrongView>> {
  const waits = new Map<UptimeInterval, Map<string, WrongView>>();
  const since = Math.min(...source.timeline.uptimes.values().map((uptimes) => uptimes[1]?.from ?? Infinity));
  for (const periods of viewPeriods({ ...source, separations: undefined }, ['reachable'], { since, asOf: Infinity })) {
    for (const { observer, truth, wrong } of periods)
      if (wrong[0]?.from === truth.from)
        waits.getOrInsertComputed(truth.uptime, () => new Map()).set(observer, wrong[0]);
  }
  return waits;
}

/** Returns from when a startup counts. A process may need its peers before it responds, so a blocked link delays that. */
function startupFrom(source: MembershipSource, a: string, b: string, launchedAt: number, upAt: number): number {
  const ends = source.separations.onLink(a, b, launchedAt, upAt).map(({ until }) => until);
  return maxOf(ends, launchedAt);
}

/** Yields for how long each observer waited for each restarted process that never responded, and its launch. */
function* unfinishedStartups(source: MembershipSource): Generator<[ns: number, at: number]> {
  const { timeline, byzantine, views } = source;
  for (const [member, uptimes] of timeline.uptimes) {
    const launchedAt = uptimes.at(-1)?.relaunchedAt;
    if (launchedAt === undefined || byzantine.has(member)) continue;
    for (const observer of upAtEnd(timeline).keys()) {
      const start = startupFrom(source, observer, member, launchedAt, timeline.lastTime);
      if (start < timeline.lastTime && !byzantine.has(observer) && views.lists(observer, member))
        yield [elapsed(source, start, timeline.lastTime), launchedAt];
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

/** How long observers took to mark dead the members that a partition made unreachable. Times are in ns. */
import type { LinkBlock } from '../../../nemesis/contract/fault.ts';
import { elapsed } from '../metrics/sink.ts';
import type { FaultWindow } from '../timeline/fault-windows.ts';
import { entryAt, type ViewEntry } from '../views.ts';
import { downAt } from './durations.ts';
import { overlaps } from './separations.ts';
import type { MembershipSource } from './source.ts';

export interface PartitionDetections {
  readonly detected: number[];
  /** How many observers never marked a member dead, by how long they were watched. */
  readonly missed: Map<number, number>;
  /** By the start of each partition: the bounds of its slowest detection. */
  readonly slowest: Map<number, readonly [low: number, high: number]>;
}

export function partitionDetectionsOf(source: MembershipSource): PartitionDetections {
  const { separations, timeline, byzantine } = source;
  const found: PartitionDetections = { detected: [], missed: new Map(), slowest: new Map() };
  const members = [...timeline.uptimes.keys()];
  for (const { window, cuts } of separations.partitions) {
    if (window.appliedAt === Number.POSITIVE_INFINITY) continue;
    const blocks = matcherOf(cuts, members);
    const sides = sidesOf(members, blocks).map((side) => side.filter((name) => !byzantine.has(name)));
    const victims = source.victims?.get(window.id) ?? [];
    for (const side of sides) {
      const others = sides.flatMap((other) => (other === side ? [] : other)).filter((name) => !victims.includes(name));
      for (const subject of side) {
        const observers = others.filter((observer) => blocks(subject, observer));
        addSamples(found, source, window, subject, observers);
      }
    }
  }
  return found;
}

type Blocks = (from: string, to: string) => boolean;

/** Unlike `linkMatcher`, its cost does not grow with the number of blocks, of which a ring has one per member. */
function matcherOf(cuts: readonly LinkBlock[], members: readonly string[]): Blocks {
  const receivers = new Map(members.map((name) => [name, [] as Set<string>[]]));
  for (const { from, to } of cuts) {
    const blocked = new Set(to);
    for (const name of from) receivers.get(name)?.push(blocked);
  }
  return (from, to) => receivers.get(from)?.some((blocked) => blocked.has(to)) === true;
}

/** Returns the connected components of the links that are open in both directions. */
function sidesOf(members: readonly string[], blocks: Blocks): string[][] {
  const sides: string[][] = [];
  const remaining = new Set(members);
  for (const first of remaining) {
    remaining.delete(first);
    const side = [first];
    for (const a of side) {
      for (const b of remaining) {
        if (blocks(a, b) || blocks(b, a)) continue;
        remaining.delete(b);
        side.push(b);
      }
    }
    sides.push(side);
  }
  return sides;
}

const isListed = (entry: ViewEntry | undefined): boolean => entry?.status === 'alive' || entry?.status === 'suspect';

function addSamples(
  { detected, missed, slowest }: PartitionDetections,
  { views, timeline, separations, stalls }: MembershipSource,
  window: FaultWindow,
  subject: string,
  observers: readonly string[],
): void {
  const boot = timeline.actualUptimes.get(subject)?.findLast(({ from }) => from <= window.from);
  if (boot === undefined) return;
  const since = Math.min(window.from, downAt(boot));
  const end = Math.min(window.until, timeline.lastTime);
  for (const observer of observers) {
    const uptimes = timeline.uptimes.get(observer) ?? [];
    const index = uptimes.findLastIndex(({ from }) => from <= since);
    const uptime = uptimes[index];
    const log = uptime && views.of(observer, subject, index);
    if (uptime === undefined || log === undefined) continue;
    if (!isListed(entryAt(log.entries, window.from) ?? log.recalled)) continue;
    const cutOffBy = [...separations.onLink(observer, subject, since, window.from), ...boot.pauses];
    if (cutOffBy.some(({ from, until }) => from < window.from && until > since)) continue;
    const mark = log.entries.find((entry) => entry.time > window.from && entry.time <= end && !isListed(entry));
    const until = mark?.time ?? end;
    if (downAt(uptime) < until || uptime.pauses.some((pause) => overlaps(pause, since, until - 1))) continue;
    const silentAt = since < window.from ? since : Math.min(until, window.appliedAt ?? since);
    const ns = elapsed({ stalls }, silentAt, until);
    if (mark === undefined) missed.set(ns, (missed.get(ns) ?? 0) + 1);
    else detected.push(ns);
    const [low, high] = slowest.get(window.from) ?? [0, 0];
    slowest.set(window.from, [Math.max(low, ns), mark === undefined ? Infinity : Math.max(high, ns)]);
  }
}

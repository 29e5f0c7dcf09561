/**
 * How long observers listed a member that had crashed or was cut off. A detection lasts until the view stops listing it
 * permanently (Chen, Toueg and Aguilera, "On the Quality of Service of Failure Detectors", 2002). Times are in ns.
 */
import { elapsed } from '../metrics/sink.ts';
import type { FaultWindow } from '../timeline/fault-windows.ts';
import type { Crash } from '../timeline/uptimes.ts';
import { entryAt } from '../views.ts';
import { downAt } from './durations.ts';
import { GRACE_NS, overlaps } from './separations.ts';
import type { MembershipSource } from './source.ts';
import { type ViewPeriod, viewPeriods } from './view-periods.ts';

export interface CrashDetection {
  readonly crash: Crash;
  /** The time that each observer took, of those that detected the crash. */
  readonly detected: number[];
  /** The observers that listed the member when it restarted or the run ended, and how many of them suspected it. */
  readonly missedBy: string[];
  suspecting: number;
  /** From the crash until that restart or end. */
  readonly watchedNs: number;
  readonly hasRestarted: boolean;
  /** Detections that are left out, because a blocked link would have caused them without the crash. */
  acrossPartition: number;
}

export function detectionsOf(source: MembershipSource): CrashDetection[] {
  const { views, separations, copied } = source;
  const keyOf = (crash: Crash | undefined): string => `${crash?.member} ${crash?.at}`;
  const crashes = views.crashes().filter(({ member }) => !copied?.has(member));
  const byCrash = new Map(crashes.map((crash) => [keyOf(crash), watchOf(source, crash)]));
  for (const periods of viewPeriods(source, ['down'])) {
    for (const period of periods) {
      const { found, end = 0, restartAt = 0 } = byCrash.get(keyOf(period.truth.crash)) ?? {};
      const wait = found && waitOf(period, found.crash.since, end, restartAt);
      if (found === undefined || wait === undefined) continue;
      const { since } = found.crash;
      if (separations.onLink(period.observer, period.subject, since, wait.until).length > 0)
        found.acrossPartition += Number(wait.status === 'gone');
      else if (!wait.hasRun) continue;
      else if (wait.status === 'gone') found.detected.push(elapsed(source, since, wait.until));
      else {
        found.missedBy.push(period.observer);
        found.suspecting += Number(wait.status === 'suspect');
      }
    }
  }
  return [...byCrash.values()].map(({ found }) => found);
}

function watchOf(source: MembershipSource, crash: Crash) {
  const { uptimes, lastTime } = source.timeline;
  const restartAt = uptimes.get(crash.member)?.find(({ from }) => from >= crash.at)?.from ?? crash.until;
  const end = Math.min(restartAt, lastTime, crash.hostBackAt ?? Infinity);
  const watched = { watchedNs: elapsed(source, crash.since, end), hasRestarted: restartAt < Infinity };
  const found: CrashDetection = { crash, detected: [], missedBy: [], suspecting: 0, acrossPartition: 0, ...watched };
  return { found, end, restartAt };
}

export interface PartitionDetection {
  readonly window: FaultWindow;
  readonly detected: number[];
  /** How many observers still listed a member at its end, by how long they were watched. */
  readonly missed: Map<number, number>;
  /** How many of those did not even suspect the member, and the first of them. */
  unaware: number;
  example?: ViewPeriod;
}

export function partitionDetectionsOf(source: MembershipSource): PartitionDetection[] {
  const { timeline, separations, victims } = source;
  const all = new Map<FaultWindow, PartitionDetection>();
  for (const periods of viewPeriods(source, ['cut-off'])) {
    for (const period of periods) {
      const { observer, subject, uptime, truth } = period;
      const window = truth.partition?.window as FaultWindow;
      const since = Math.min(window.from, downAt(truth.uptime));
      if (uptime.from > since || victims?.get(window.id)?.includes(observer)) continue;
      const earlier = [...separations.onLink(observer, subject, since, window.from), ...truth.uptime.pauses];
      if (earlier.some(({ from, until }) => from < window.from && until > since)) continue;
      const wait = waitOf(period, since, Math.min(window.until, timeline.lastTime), window.until);
      if (!wait?.hasRun) continue;
      const found = all.getOrInsertComputed(window, () => ({ window, detected: [], missed: new Map(), unaware: 0 }));
      const silentAt = since < window.from ? since : Math.min(wait.until, window.appliedAt ?? since);
      const ns = elapsed(source, silentAt, wait.until);
      if (wait.status === 'gone') found.detected.push(ns);
      else found.missed.set(ns, (found.missed.get(ns) ?? 0) + 1);
      if (wait.status === 'alive' && found.unaware++ === 0) found.example = period;
    }
  }
  return [...all.values()];
}

/**
 * Returns until when a view listed a member that is silent from `since` and watched until `end`, what it said then, and
 * whether the observer ran all that time. Undefined if it did not list the member at first.
 */
function waitOf({ wrong, uptime, log, truth }: ViewPeriod, since: number, end: number, returnsAt: number) {
  const start = Math.max(since, truth.from);
  if (!wrong.some(({ from, until }) => from <= start && start < until)) return undefined;
  // A view may see the member return before the history does.
  const relapsesUntil = Math.min(end, returnsAt - GRACE_NS, truth.mayEndAt ?? Infinity);
  const mark = wrong.findLast(({ from }) => from <= start || from < relapsesUntil)?.end;
  const isGone = mark !== undefined && mark.time <= end && (mark.status === 'dead' || mark.status === 'left');
  const until = isGone ? mark.time : end;
  const status = isGone ? 'gone' : entryAt(log?.entries ?? [], end - 1)?.status === 'suspect' ? 'suspect' : 'alive';
  const hasRun = downAt(uptime) >= until && !uptime.pauses.some((pause) => overlaps(pause, since, until - 1));
  return { until, status, hasRun } as const;
}

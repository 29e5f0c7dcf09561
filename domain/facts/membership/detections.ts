/** How long the observers of each crash took to mark the member dead. Times are in ns. */
import { elapsed } from '../metrics/sink.ts';
import type { Crash } from '../timeline/uptimes.ts';
import { entryAt, showsCrash } from '../views.ts';
import { downAt } from './durations.ts';
import { overlaps } from './separations.ts';
import type { MembershipSource } from './source.ts';

export interface CrashDetection {
  readonly crash: Crash;
  /** The time that each observer took, of those that detected the crash. */
  readonly detected: readonly number[];
  /** The observers that had not detected it when the member restarted or the run ended. */
  readonly missedBy: readonly string[];
  /** From the crash until that restart or end. */
  readonly watchedNs: number;
  readonly hasRestarted: boolean;
  /**
   * Detections that are left out because the link was blocked: the observer would have marked the member dead without
   * the crash.
   */
  readonly acrossPartition: number;
}

export function detectionsOf(source: MembershipSource): CrashDetection[] {
  return source.views
    .crashes()
    .filter(({ member }) => !source.copied?.has(member))
    .map((crash) => detectionOf(source, crash));
}

function detectionOf(source: MembershipSource, crash: Crash): CrashDetection {
  const { views, timeline, separations, byzantine } = source;
  const restartAt = timeline.uptimes.get(crash.member)?.find(({ from }) => from >= crash.at)?.from;
  const watchedUntil = Math.min(restartAt ?? timeline.lastTime, crash.hostBackAt ?? Infinity);
  const detected: number[] = [];
  const missedBy: string[] = [];
  let acrossPartition = 0;
  for (const [observer, uptimes] of timeline.uptimes) {
    if (observer === crash.member || byzantine.has(observer)) continue;
    const index = uptimes.findIndex(({ from, until }) => from <= crash.since && until > crash.since);
    const uptime = uptimes[index];
    const log = uptime && views.of(observer, crash.member, index);
    if (uptime === undefined || log === undefined) continue;
    const known = entryAt(log.entries, crash.since) ?? log.recalled;
    if (known?.life !== crash.life || showsCrash(known, crash)) continue;
    const detection = log.entries.find(
      (entry) => entry.time >= crash.since && entry.life === crash.life && showsCrash(entry, crash),
    );
    const isDetected = detection !== undefined && detection.time <= watchedUntil;
    const until = isDetected ? detection.time : watchedUntil;
    if (separations.onLink(observer, crash.member, crash.since, until).length > 0)
      acrossPartition += isDetected ? 1 : 0;
    else if (downAt(uptime) < until || uptime.pauses.some((pause) => overlaps(pause, crash.since, until))) continue;
    else if (isDetected) detected.push(elapsed(source, crash.since, until));
    else missedBy.push(observer);
  }
  const watchedNs = elapsed(source, crash.since, watchedUntil);
  return { crash, detected, missedBy, watchedNs, hasRestarted: restartAt !== undefined, acrossPartition };
}

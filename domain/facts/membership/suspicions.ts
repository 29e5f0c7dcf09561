/**
 * Finds the cause of each suspicion of a member that was up. A suspicion that no separation of observer and subject
 * explains is a mistake of the failure detector (Chen, Toueg and Aguilera, "On the Quality of Service of Failure
 * Detectors", 2002), even if the observer learned it by gossip. Times are in ns.
 */
import { type UptimeInterval, uptimeAt } from '../timeline/uptimes.ts';
import type { SuspicionPeriod, ViewEntry } from '../views.ts';
import { downAt, endOfWait, type Outcome } from './durations.ts';
import type { Rejoins } from './rejoins.ts';
import { GRACE_NS, type Separation } from './separations.ts';
import type { MembershipSource } from './source.ts';

/** The start of a suspicion period, or its first `dead` entry. One entry can be both. */
export interface Mark {
  readonly period: SuspicionPeriod;
  readonly entry: ViewEntry;
  /** When and how the period ended. */
  readonly until: number;
  readonly outcome: Outcome;
  /** The separations of the two that explain the mark. Empty for a mistake. */
  readonly causes: readonly Separation[];
}

/** Yields the marks of one subject at a time, in time order, so that a large cluster never stores all of them. */
export function* marksBySubject(source: MembershipSource, rejoins: Rejoins): Generator<readonly Mark[]> {
  const bySubject = new Map<string, SuspicionPeriod[]>();
  for (const period of source.views.suspicionPeriods()) {
    const { observer, subject } = period.log;
    if (!source.byzantine.has(observer) && !source.byzantine.has(subject))
      bySubject.getOrInsertComputed(subject, () => []).push(period);
  }
  for (const periods of bySubject.values()) {
    const marks: Mark[] = [];
    for (const period of periods) addMarks(marks, source, rejoins, period);
    yield marks.sort((a, b) => a.entry.time - b.entry.time);
  }
}

/**
 * Adds no marks for a period that is about a crash or a leave. Updates about a crash circulate until the member has
 * rejoined.
 */
function addMarks(marks: Mark[], source: MembershipSource, { rejoinedAt }: Rejoins, period: SuspicionPeriod): void {
  const { timeline, separations } = source;
  const { log, first, dead, end } = period;
  const subject = uptimeAt(timeline, log.subject, first.time);
  const observer = timeline.uptimes.get(log.observer)?.[log.uptimeIndex];
  if (subject?.life !== first.life || observer === undefined || first.status === 'left') return;
  if (first.time < (rejoinedAt.get(subject) ?? Number.NEGATIVE_INFINITY) + GRACE_NS) return;
  const bothUpUntil = Math.min(upUntil(subject), upUntil(observer));
  if (first.time >= bothUpUntil) return;
  const { until, outcome } = endOfWait(observer, subject, end?.time, timeline.lastTime);
  for (const entry of dead !== undefined && dead !== first && dead.time < bothUpUntil ? [first, dead] : [first]) {
    const causes = separations.between(log.observer, log.subject, first.time - GRACE_NS, entry.time);
    marks.push({ period, entry, until, outcome, causes });
  }
}

const upUntil = (uptime: UptimeInterval): number => Math.min(uptime.until, downAt(uptime));

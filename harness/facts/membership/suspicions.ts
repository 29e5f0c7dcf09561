/**
 * Finds the cause of each suspicion of a member that was up. A suspicion that no separation explains is a mistake of
 * the failure detector (Chen, Toueg and Aguilera, "On the Quality of Service of Failure Detectors", 2002). Times are in
 * ns.
 */
import { addTo, entryOf } from '../../../impl/primitives/entries.ts';
import { type UptimeInterval, uptimeAt } from '../timeline/uptimes.ts';
import type { SuspicionPeriod, ViewEntry, ViewLog } from '../views.ts';
import { downAt, endOfWait, type Outcome } from './durations.ts';
import type { Rejoins } from './rejoins.ts';
import { GRACE_NS, type Separation, type Separations } from './separations.ts';
import type { MembershipSource } from './source.ts';

/** The start of a suspicion period, or its first `dead` entry. One entry can be both. */
export interface Mark {
  readonly period: SuspicionPeriod;
  readonly entry: ViewEntry;
  /** When and how the period ended. */
  readonly until: number;
  readonly outcome: Outcome;
  /** The separations that explain the mark. Empty for a mistake. */
  readonly causes: readonly Separation[];
}

/** Yields the marks of one subject at a time, in time order, so that a large cluster never stores all of them. */
export function* marksBySubject(source: MembershipSource, rejoins: Rejoins): Generator<readonly Mark[]> {
  const bySubject = new Map<string, SuspicionPeriod[]>();
  for (const period of source.views.suspicionPeriods()) {
    const { observer, subject } = period.log;
    if (!source.byzantine.has(observer) && !source.byzantine.has(subject)) addTo(bySubject, subject, period);
  }
  for (const periods of bySubject.values()) {
    const marks: OpenMark[] = [];
    for (const period of periods) addMarks(marks, source, rejoins, period);
    marks.sort((a, b) => a.entry.time - b.entry.time);
    addCauses(source, marks);
    yield marks;
  }
}

type OpenMark = Mark & { causes: Separation[] };

/**
 * Adds no marks for a period that is about a crash or a leave. Updates about a crash circulate until the member has
 * rejoined.
 */
function addMarks(marks: OpenMark[], { timeline }: MembershipSource, { rejoinedAt }: Rejoins, period: SuspicionPeriod) {
  const { log, first, dead, end } = period;
  const subject = uptimeAt(timeline, log.subject, first.time);
  const observer = timeline.uptimes.get(log.observer)?.[log.uptimeIndex];
  if (subject?.life !== first.life || observer === undefined || first.status === 'left') return;
  if (first.time < (rejoinedAt.get(subject) ?? Number.NEGATIVE_INFINITY) + GRACE_NS) return;
  const bothUpUntil = Math.min(upUntil(subject), upUntil(observer));
  if (first.time >= bothUpUntil) return;
  const { until, outcome } = endOfWait(observer, subject, end?.time, timeline.lastTime);
  marks.push({ period, entry: first, until, outcome, causes: [] });
  if (dead !== undefined && dead !== first && dead.time < bothUpUntil)
    marks.push({ period, entry: dead, until, outcome, causes: [] });
}

const upUntil = (uptime: UptimeInterval): number => Math.min(uptime.until, downAt(uptime));

/**
 * A separation explains a mark if it separated observer and subject, or if the observer may have learned the mark by
 * gossip from a member whose own mark it explains.
 */
function addCauses({ separations }: MembershipSource, marks: readonly OpenMark[]): void {
  const explained = new Map<Separation, MarksByGroup>();
  for (const mark of marks) {
    const { log, first } = mark.period;
    const { time } = mark.entry;
    mark.causes = separations.between(log.observer, log.subject, first.time - GRACE_NS, time);
    for (const { 0: cause, 1: earlier } of explained) {
      if (mark.causes.includes(cause)) continue;
      if (mayHaveLearned(separations, log, time, earlier)) mark.causes = [...mark.causes, cause];
      if (earlier.size === 0) explained.delete(cause);
    }
    for (const cause of mark.causes) {
      const groups = entryOf(explained, cause, () => new Map());
      entryOf(groups, separations.groupOf(log.observer), () => new Set()).add(mark);
    }
  }
}

/** By the group of their observers (`Separations.groupOf`). */
type MarksByGroup = Map<string, Set<Mark>>;

/**
 * Whether the observer can hear a member that has one of the earlier marks. Removes the expired marks that it finds.
 */
function mayHaveLearned(separations: Separations, log: ViewLog, time: number, earlier: MarksByGroup): boolean {
  for (const { 0: group, 1: marks } of earlier) {
    for (const other of marks) {
      if (other.until + GRACE_NS <= time) marks.delete(other);
      else if (other.entry.time < time) {
        if (canHear(separations, log, other.period.log.observer, time)) return true;
        // The rest of the group cannot be heard either, except for the observer itself.
        if (group !== separations.groupOf(log.observer)) break;
      }
    }
    if (marks.size === 0) earlier.delete(group);
  }
  return false;
}

/** Any other member that relays an update has a mark of its own, but the subject does not mark itself. */
function canHear(separations: Separations, { observer, subject }: ViewLog, sender: string, time: number): boolean {
  if (separations.isLinkOpen(sender, observer, time)) return true;
  return separations.isLinkOpen(sender, subject, time) && separations.isLinkOpen(subject, observer, time);
}

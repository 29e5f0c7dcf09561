/**
 * Evaluates false positives for the checkers of protocols that correct them: SWIM refutes a suspicion, other protocols
 * reinstate the member. Faults widen or restart the time bound (bound-clock.ts).
 */

import { downAt } from '../../../domain/facts/membership/durations.ts';
import type { UptimeInterval } from '../../../domain/facts/timeline/uptimes.ts';
import type { Timeline } from '../../../domain/facts/timeline.ts';
import type { ViewEntry, ViewLog } from '../../../domain/facts/views.ts';
import { Violations } from '../../../domain/facts/violations.ts';
import { formatTimestamp } from '../../../util/format.ts';
import type { BoundClock, BoundWindow } from '../common/bound-clock.ts';
import { type BoundBefore, boundUntilDeadline } from '../common/earlier-bounds.ts';

/** Counts the checked cases and the violations of one sub-property. */
export class CheckTally extends Violations {
  checked = 0;
}

/**
 * The outcome of a member being marked suspect or dead:
 * - `accurate`: no false positive; the subject was not up in that life while the mark lasted.
 * - `corrected`: retracted within the bound, or while faults were still active.
 * - `late`: not retracted within the bound, which began at `start`. The mark was false from `falseAt` on. `stall` can
 *   explain the delay.
 * - `pending`: not retracted, but the bound has not expired. `atEnd`: both members were up at the end, and the mark
 *   predates the heal.
 */
export type Correction =
  | { readonly type: 'accurate' }
  | { readonly type: 'corrected' }
  | LateCorrection
  | { readonly type: 'pending'; readonly atEnd: boolean };

interface LateCorrection extends BoundWindow {
  readonly type: 'late';
  readonly falseAt: number;
  readonly stall?: string;
}

/**
 * Classifies a view entry that marks a member suspect or dead. `retractedAt` is when the observer retracted it, if
 * ever.
 */
export function correctionOf(
  timeline: Timeline,
  { observer, subject, uptimeIndex: index }: ViewLog,
  entry: ViewEntry,
  retractedAt: number | undefined,
  clock: BoundClock,
  before: BoundBefore,
): Correction {
  const observerUptime = timeline.uptimes.get(observer)?.[index];
  if (observerUptime === undefined) return { type: 'accurate' };
  const observerEnd = Math.min(downAt(observerUptime), timeline.lastTime);
  let wasLive = false;
  for (const uptime of timeline.uptimes.get(subject) ?? []) {
    const subjectEnd = Math.min(uptime.until, timeline.lastTime, uptime.leftAt ?? Number.POSITIVE_INFINITY);
    const from = Math.max(entry.time, uptime.from);
    // Skip if the entry is about another life, was true for this whole uptime interval, or was retracted before it
    // began.
    if (uptime.life !== entry.life || subjectEnd <= from || (retractedAt ?? from) < from) continue;
    wasLive = true;
    const boundMs = boundUntilDeadline(before, (ms) => clock.windowFrom(from, ms).deadline);
    const { start, deadline } = clock.windowFrom(from, boundMs);
    if (deadline > Math.min(subjectEnd, observerEnd)) continue;
    if (retractedAt !== undefined && retractedAt <= deadline) break;
    const stall = clock.explainMiss(
      timeline.delays,
      from,
      Math.min(retractedAt ?? Infinity, subjectEnd, observerEnd),
      boundMs,
    );
    return { type: 'late', falseAt: from, start, deadline, ...(stall && { stall }) };
  }
  if (!wasLive) return { type: 'accurate' };
  if (retractedAt !== undefined) return { type: 'corrected' };
  const healed = timeline.healedAt ?? Number.POSITIVE_INFINITY;
  const areUp =
    finalUptime(timeline, subject)?.life === entry.life && finalUptime(timeline, observer) === observerUptime;
  return { type: 'pending', atEnd: areUp && entry.time <= healed };
}

/**
 * Describes a false positive that was retracted too late or never. `start` is when the bound began; all times are in
 * ns.
 */
export function describeLateCorrection(
  { observer, subject }: ViewLog,
  { status, time }: ViewEntry,
  retractedAt: number | undefined,
  { falseAt, start, deadline }: LateCorrection,
): string {
  const marked = status === 'suspect' ? `suspected ${subject}` : `marked ${subject} ${status}`;
  const outcome = retractedAt === undefined ? 'never did' : `did so only at ${formatTimestamp(retractedAt)}`;
  const truth = falseAt > time ? `and ${subject} came up at ${formatTimestamp(falseAt)}` : `but ${subject} was up`;
  const since = start > falseAt ? ` The bound started at ${formatTimestamp(start)}, after the faults had ended.` : '';
  return (
    `${observer} ${marked} at ${formatTimestamp(time)}, ${truth}; by ${formatTimestamp(deadline)} ${observer} had to ` +
    `correct this, and ${outcome}.${since}`
  );
}

/**
 * Returns the uptime interval of a member that is up at the end of the run. Undefined if it is down or was told to
 * leave.
 */
export function finalUptime(timeline: Timeline, member: string): UptimeInterval | undefined {
  const last = timeline.uptimes.get(member)?.at(-1);
  const isUp =
    last !== undefined && last.leftAt === undefined && (last.endedBy === 'running' || last.endedBy === 'end');
  return isUp ? last : undefined;
}

/** Two members that are up at the end of the run, so the observer must know the subject. */
interface ObserverPair {
  readonly observer: string;
  /** The observer's last uptime interval, and its index. */
  readonly uptime: UptimeInterval;
  readonly index: number;
  readonly subject: string;
  readonly subjectUptime: UptimeInterval;
}

/** Selects an observer's subjects from the members that are `up` at the end. */
export type SubjectFilter = (observer: string, uptime: UptimeInterval, up: readonly string[]) => readonly string[];

/** Yields all (observer, subject) pairs of members that are up at the end. */
export function* pairsAtEnd(
  timeline: Timeline,
  excluded: ReadonlySet<string>,
  subjectsOf?: SubjectFilter,
): Generator<ObserverPair> {
  const members = [...timeline.uptimes.keys()].filter(
    (name) => !excluded.has(name) && finalUptime(timeline, name) !== undefined,
  );
  for (const observer of members) {
    const uptime = finalUptime(timeline, observer);
    if (uptime === undefined) continue;
    const index = (timeline.uptimes.get(observer)?.length ?? 0) - 1;
    for (const subject of subjectsOf?.(observer, uptime, members) ?? members) {
      const subjectUptime = subject === observer ? undefined : finalUptime(timeline, subject);
      if (subjectUptime !== undefined) yield { observer, uptime, index, subject, subjectUptime };
    }
  }
}

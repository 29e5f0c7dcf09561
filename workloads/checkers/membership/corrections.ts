/**
 * Evaluates false positives for the checkers of protocols that correct them: SWIM refutes a suspicion, other protocols
 * reinstate the member. Faults widen or restart the time bound (bound-clock.ts).
 */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import {
  entriesOf,
  type ViewPeriod,
  viewPeriods,
  type WrongView,
} from '../../../domain/facts/membership/view-periods.ts';
import type { Timeline } from '../../../domain/facts/timeline.ts';
import type { ViewEntry, ViewLog } from '../../../domain/facts/views.ts';
import { Violations } from '../../../domain/facts/violations.ts';
import { byzantineOn } from '../../../nemesis/registry.ts';
import { formatTimestamp } from '../../../util/format.ts';
import type { BoundClock, BoundWindow } from '../common/bound-clock.ts';
import { type BoundBefore, boundUntilDeadline } from '../common/earlier-bounds.ts';

/** Counts the checked cases and the violations of one sub-property. */
export class CheckTally extends Violations {
  checked = 0;
}

/** An observer suspected a running member, or marked it dead or left. */
export interface FalseMark {
  readonly period: ViewPeriod;
  readonly log: ViewLog;
  readonly wrong: WrongView;
  /** The marks of the subject's current life, in order. */
  readonly entries: readonly [ViewEntry, ...ViewEntry[]];
}

/** Includes the marks that a partition or a pause caused. */
export function* falseMarksOf({ facts }: CheckContext, channel: string): Generator<FalseMark> {
  const source = facts.detectors.get(channel)?.source;
  if (source === undefined) return;
  for (const periods of viewPeriods({ ...source, separations: undefined }, ['reachable'])) {
    for (const period of periods) {
      const { log, truth } = period;
      const isMark = (entry: ViewEntry): boolean =>
        entry.status !== 'alive' && entry.life === truth.uptime.life && entry !== log?.recalled;
      for (const wrong of period.wrong) {
        const [first, ...later] = entriesOf(period, wrong).filter(isMark);
        if (log !== undefined && first !== undefined) yield { period, log, wrong, entries: [first, ...later] };
      }
    }
  }
}

/**
 * - `corrected`: retracted within the bound, or while faults were still active.
 * - `late`: not retracted within the bound, which began at `start`. The mark was false from `falseAt` on. `stall` can
 *   explain the delay.
 * - `pending`: not retracted, but the bound has not expired. `atEnd`: both members were up at the end, and the mark
 *   predates the heal.
 */
export type Correction =
  { readonly type: 'corrected' } | LateCorrection | { readonly type: 'pending'; readonly atEnd: boolean };

interface LateCorrection extends BoundWindow {
  readonly type: 'late';
  readonly falseAt: number;
  readonly stall?: string;
}

export function correctionOf(
  timeline: Timeline,
  { period, wrong, entries: [entry] }: FalseMark,
  clock: BoundClock,
  before: BoundBefore,
): Correction {
  const falseAt = Math.max(entry.time, period.from);
  const until = Math.min(wrong.until, period.truth.uptime.until, timeline.lastTime);
  const boundMs = boundUntilDeadline(before, (ms) => clock.windowFrom(falseAt, ms).deadline);
  const { start, deadline } = clock.windowFrom(falseAt, boundMs);
  if (wrong.end ? deadline < until : deadline <= until) {
    const stall = clock.explainMiss(timeline.delays, falseAt, until, boundMs);
    return { type: 'late', falseAt, start, deadline, ...(stall && { stall }) };
  }
  if (wrong.end !== undefined) return { type: 'corrected' };
  return { type: 'pending', atEnd: wrong.until === Infinity && entry.time <= (timeline.healedAt ?? Infinity) };
}

/** Describes a false positive that was retracted too late or never. */
export function describeLateCorrection(
  { log: { observer, subject }, wrong, entries: [{ status, time }] }: FalseMark,
  { falseAt, start, deadline }: LateCorrection,
): string {
  const marked = status === 'suspect' ? `suspected ${subject}` : `marked ${subject} ${status}`;
  const outcome = wrong.end === undefined ? 'never did' : `did so only at ${formatTimestamp(wrong.until)}`;
  const truth = falseAt > time ? `and ${subject} came up at ${formatTimestamp(falseAt)}` : `but ${subject} was up`;
  const since = start > falseAt ? ` The bound started at ${formatTimestamp(start)}, after the faults had ended.` : '';
  return (
    `${observer} ${marked} at ${formatTimestamp(time)}, ${truth}; by ${formatTimestamp(deadline)} ${observer} had to ` +
    `correct this, and ${outcome}.${since}`
  );
}

/** Yields the views that are wrong about a running member at the end of the history so far, with what they say. */
export function* wrongAtEnd(
  { facts, timeline, plan }: CheckContext,
  channel: string,
): Generator<readonly [ViewPeriod, last: ViewEntry | undefined]> {
  const views = facts.views.get(channel);
  if (views === undefined) return;
  const source = { views, timeline, byzantine: byzantineOn(plan.faults, channel) };
  for (const periods of viewPeriods(source, ['reachable'], { since: timeline.lastTime, asOf: Infinity }))
    for (const period of periods) {
      const wrong = period.wrong.at(-1);
      if (wrong?.until === Infinity) yield [period, entriesOf(period, wrong).at(-1)];
    }
}

/**
 * The intervals before the heal in which a cluster must recover: from its start or one severe fault until the next.
 * The final checks do not see them, and a later fault, such as a restart, may repair what was wrong in them.
 *
 * A mild fault widens the bound, and an exemption of some members leaves the others. The parts of an interval without
 * that fault or exemption are intervals too, so adding one never weakens the check of the rest.
 */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import { type Intervals, mergeIntervals, overlaps } from '../../../domain/facts/timeline/intervals.ts';
import { observedEffect } from '../../../nemesis/contract/effects.ts';
import { isCopyFault } from '../../../nemesis/copies.ts';
import { byzantineBehaviourOf, drainMs, effectOf } from '../../../nemesis/registry.ts';
import { formatDuration } from '../../../util/format.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { Widening } from './bound-clock.ts';
import type { BoundBefore } from './earlier-bounds.ts';
import type { Exemptions } from './exemptions.ts';
import { type Impairment, timingMarginMs } from './fault-free-intervals.ts';
import { spansOf } from './mild-faults.ts';

/** Intervals that are checked alike. In them no member starts, stops or waits for its restart. */
export interface RecoveryGroup {
  /** In ns, in order and disjoint. Those of different groups may overlap. */
  readonly intervals: Intervals;
  /** The subject's bound, and what mild faults make of it. */
  readonly statedMs: number;
  readonly boundMs: number;
  readonly isFaultFree: boolean;
  /** The faults of other members were left out. */
  readonly isOfBystanders?: boolean;
  /** The members of which nothing is required. */
  readonly exempt: readonly string[];
}

export interface RecoveryIntervals {
  /** The intervals that outlast their bound. */
  readonly groups: readonly RecoveryGroup[];
  /** The intervals between two severe faults that do not, in ns. */
  readonly tooShort: Intervals;
}

export interface RecoveryScope {
  /** Also covers the time from the heal until the final read, and a run without faults. */
  readonly isWholeRun?: boolean;
  /** Leaves out a fault, by its id, or the downtime of a member, by its name, that begins and ends at these times. */
  readonly ignores?: (cause: string, from: number, until: number) => boolean;
}

/** Stands for the factor of a time without any fault. */
const FAULT_FREE = 0;

export function recoveryIntervals(
  context: CheckContext,
  boundBefore: BoundBefore,
  exemptions: Exemptions,
  widening: Widening,
  scope: RecoveryScope = {},
): RecoveryIntervals {
  const { plan, timeline } = context;
  if (plan.mayOverload || timeline.healedAt === undefined || (timeline.faults.length === 0 && !scope.isWholeRun))
    return { groups: [], tooShort: [] };
  const spans = spansOf(faultsOf(context, scope)).map((span) => ({ ...span, factor: widening(span.effects) }));
  const mild = spans.map(({ factor }) => factor).filter(Number.isFinite);
  const factors = [...new Set([FAULT_FREE, ...mild])].sort((a, b) => a - b);
  const changes = changesOf(context, scope);
  const gapsUpTo = (factor: number, exempted: Intervals): Intervals => {
    const worse = spans.filter((span) => span.factor > factor).map(({ from, until }) => [from, until] as const);
    return gapsBetween(context, [...changes, ...exempted, ...worse]);
  };
  const named = plan.members.map(({ name }) => name).filter((name) => exemptions.of(name) !== exemptions.of());
  const groups = new Map<string, RecoveryGroup & { intervals: Intervals[number][] }>();
  const seen = new Set<string>();
  for (const exempted of new Set([exemptions.ofAny, exemptions.of()])) {
    for (const factor of factors) {
      for (const [from, until] of gapsUpTo(factor, exempted)) {
        if (seen.has(`${from} ${until}`)) continue;
        seen.add(`${from} ${until}`);
        const [statedMs, isFaultFree] = [boundBefore(from), factor === FAULT_FREE];
        const boundMs = statedMs * Math.max(1, factor);
        if (until - from <= boundMs * NS_PER_MS) continue;
        const exempt = named.filter((name) => exemptions.covers([name], from - marginOf(context), until - 1));
        const group = { statedMs, boundMs, isFaultFree, exempt: exempted === exemptions.ofAny ? [] : exempt };
        groups
          .getOrInsertComputed(JSON.stringify([factor, group]), () => ({ ...group, intervals: [] }))
          .intervals.push([from, until]);
      }
    }
  }
  const checked = mergeIntervals([...groups.values()].flatMap(({ intervals }) => intervals));
  const tooShort = gapsUpTo(Number.MAX_VALUE, exemptions.ofAny).filter(
    ([from, until]) => until < (timeline.healedAt ?? 0) && !overlaps(checked, from, until - 1),
  );
  return { groups: [...groups.values()], tooShort };
}

/** Completes a sentence about a missed bound. */
export function describeBound({ statedMs, boundMs, isFaultFree, isOfBystanders }: RecoveryGroup): string {
  if (isOfBystanders)
    return `while severe faults hit only other members; bound, widened for them: ${formatDuration(boundMs)}`;
  const widened = boundMs > statedMs ? `, widened to ${formatDuration(boundMs)}` : '';
  return `while ${isFaultFree ? 'no fault was' : 'only mild faults were'} active; bound: ${formatDuration(statedMs)}${widened}`;
}

function faultsOf({ plan, timeline, facts }: CheckContext, { ignores }: RecoveryScope): Impairment[] {
  const planned = new Map(plan.faults.map((fault) => [fault.id, fault]));
  return timeline.faults.flatMap((window) => {
    const [fault, extent] = [planned.get(window.id), timeline.extentOf(window.id)];
    if (fault === undefined || ignores?.(window.id, window.from, window.until)) return [];
    const from = Math.max(window.from, extent.from);
    // A fault without a duration still interrupts.
    const until = Math.min(Math.max(window.from + 1, window.until + drainMs(fault) * NS_PER_MS), extent.until);
    if (from >= until) return [];
    const effect = observedEffect(effectOf(fault), facts.effects);
    if (byzantineBehaviourOf(fault) === undefined || isCopyFault(fault)) return { from, until, effect };
    // A claim either tolerates the behaviour or is exempt. At its end, the member may reveal what it kept to itself.
    return [
      { from, until, effect: { ...effect, isByzantine: undefined } },
      ...(until < Infinity ? [{ from: until - 1, until, effect }] : []),
    ];
  });
}

/** Returns the times outside the load, and those at which members came or went. */
function changesOf(context: CheckContext, { isWholeRun, ignores }: RecoveryScope): Intervals {
  const { plan, timeline } = context;
  const { healedAt = Infinity } = timeline;
  const firstFaultAt = timeline.faults.reduce((first, { from }) => Math.min(first, from), healedAt);
  return [
    // Bounds do not allow for the spread of preloaded keys.
    [0, plan.preload === undefined ? 0 : firstFaultAt],
    ...plan.members.flatMap(({ name, startAtMs }) =>
      absencesOf(context, name, startAtMs * NS_PER_MS).filter((absence) => !ignores?.(name, ...absence)),
    ),
    ...plan.members.flatMap(({ name }) => maintenanceOf(context, name)),
    [isWholeRun ? (timeline.finalAt ?? healedAt) : healedAt, Infinity],
  ];
}

const marginOf = (context: CheckContext): number =>
  Math.max(context.conditions.schedulingMs, timingMarginMs(context)) * NS_PER_MS;

function gapsBetween(context: CheckContext, disturbed: Intervals): Intervals {
  const marginNs = marginOf(context);
  const merged = mergeIntervals(disturbed.map(([from, until]) => [from, until + marginNs]));
  return merged.slice(1).map(([until], index) => [merged[index]?.[1] ?? until, until]);
}

/** A member that never returns disturbs the others only until it has exited. */
function absencesOf({ timeline }: CheckContext, member: string, launchedAt: number): Intervals {
  const uptimes = timeline.uptimes.get(member) ?? [];
  const upAt = uptimes[0]?.from ?? Infinity;
  return [
    [Math.min(launchedAt, upAt), upAt],
    ...uptimes.map(({ until, leftAt = until }, boot) => [leftAt, uptimes[boot + 1]?.from ?? until] as const),
  ];
}

/** An operator step, such as an eviction, may be meant to last until a later one undoes it. */
function maintenanceOf({ plan }: CheckContext, member: string): Intervals {
  const steps = plan.faults.filter((fault) => fault.type === 'operator' && fault.targets.includes(member));
  const times = steps.map(({ atMs }) => atMs * NS_PER_MS);
  return times.length === 0 ? [] : [[Math.min(...times), Math.max(...times)]];
}

/**
 * Tells mild faults, under which a property is still checked, from severe ones. Faults that are active together count
 * together.
 */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import { overlaps } from '../../../domain/facts/timeline/intervals.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { MAX_TOLERATED_LOSS } from '../../../domain/model/claims/conditions.ts';
import { combinedDelayMs, combinedLossRate } from '../../../impl/primitives/effects.ts';
import type { FaultEffect } from '../../../impl/protocol.ts';
import { observedEffect } from '../../../nemesis/contract/effects.ts';
import { excessImpairments } from './excess-copies.ts';
import {
  type Impairment,
  type Intervals,
  impairments,
  mergeIntervals,
  timingMarginMs,
} from './fault-free-intervals.ts';

/** Timeouts are a part of a bound, so latency and clock errors are mild up to a fraction of the bound. */
const MAX_DELAY_FRACTION = 0.02;
const MAX_WALL_ERROR_FRACTION = 0.1;
/** Connection and request timeouts do not grow with the bound. */
const MAX_DELAY_MS = 250;
/** Members exchange few messages on each link, so a longer burst is an outage of that link. */
const MAX_LOSS_BURST = 10;
const MAX_TIMER_DRIFT = 0.1;
/**
 * The loss that is mild where no bound allows for it and no claim names a rate. Five losses in a row have a probability
 * of 1e-10.
 */
export const MAX_UNCLAIMED_LOSS = 0.01;
const ROUNDING = 1e-9;

/** An interval (ns) in which the same faults are active. */
export interface FaultSpan {
  readonly from: number;
  readonly until: number;
  readonly effects: readonly FaultEffect[];
}

/** Returns the run's faults on members other than `except`, each with the effect that its counts show. */
export function observedImpairments(
  context: CheckContext,
  except?: string,
  marginMs = timingMarginMs(context),
): Impairment[] {
  const { plan, timeline, facts } = context;
  const observed = impairments(plan, timeline, marginMs, except).map((one) => ({
    ...one,
    effect: observedEffect(one.effect, facts.effects),
  }));
  return [...observed, ...excessImpairments(context)];
}

/** Wall-clock faults block no link and slow no timer, so they excuse no late detection or failover. */
export const withoutWallClocks = (all: readonly Impairment[]): Impairment[] =>
  all.filter(({ effect }) => effect.wallErrorMs === undefined);

/** Splits the time in which any fault is active into spans, in order. */
export function spansOf(all: readonly Impairment[]): FaultSpan[] {
  const waiting = all.toSorted((a, b) => b.from - a.from);
  const times = [...new Set(all.flatMap(({ from, until }) => [from, until]))].sort((a, b) => a - b);
  let active: Impairment[] = [];
  return times.flatMap((from, index) => {
    while (waiting.at(-1)?.from === from) active.push(waiting.pop() as Impairment);
    active = active.filter(({ until }) => until > from);
    return active.length === 0
      ? []
      : { from, until: times[index + 1] ?? from, effects: active.map(({ effect }) => effect) };
  });
}

/** Whether members stay connected and responsive under these faults, on the time scale of a bound. */
export function isMild(effects: readonly FaultEffect[], boundMs: number, maxLossRate = MAX_TOLERATED_LOSS): boolean {
  const sum = (key: 'wallErrorMs' | 'timerDrift'): number =>
    effects.reduce((total, effect) => total + (effect[key] ?? 0), 0);
  return (
    effects.every(
      ({ stallMs, process, disturbsSeeds, operatorStep, isByzantine }) =>
        (stallMs ?? process ?? disturbsSeeds ?? operatorStep ?? isByzantine) === undefined,
    ) &&
    effects.every(({ lossBurst = 1 }) => lossBurst <= MAX_LOSS_BURST) &&
    combinedLossRate(effects) <= maxLossRate + ROUNDING &&
    combinedDelayMs(effects) <= Math.min(MAX_DELAY_MS, MAX_DELAY_FRACTION * boundMs) &&
    sum('wallErrorMs') <= MAX_WALL_ERROR_FRACTION * boundMs &&
    sum('timerDrift') <= MAX_TIMER_DRIFT + ROUNDING
  );
}

/**
 * Returns the bound by which to tell the faults that cannot cause a false positive. A bound sums the longest timeouts,
 * but a false positive takes only the shortest, so a mild round trip must also fit into each setting that is named as a
 * timeout.
 */
export function falsePositiveScaleMs({ plan }: CheckedChannel, boundMs: number): number {
  const settings = [plan.settings, plan.upgrade?.settings ?? {}].flatMap((side) => Object.entries(side));
  const timeouts = settings.flatMap(([key, ms]) => (/timeoutMs$/i.test(key) && Number(ms) > 0 ? Number(ms) : []));
  return Math.min(boundMs, Math.min(...timeouts) / 2 / MAX_DELAY_FRACTION);
}

/** Returns the intervals (ns) in which the faults are not mild. */
export function severeIntervals(all: readonly Impairment[], boundMs: number, maxLossRate?: number): Intervals {
  const severe = spansOf(all).filter(({ effects }) => !isMild(effects, boundMs, maxLossRate));
  return mergeIntervals(severe.map(({ from, until }) => [from, until]));
}

/** Returns a test like `Timeline.reachableThroughout`, by which mild faults separate nobody. */
export function connectivityOf(
  context: CheckContext,
  boundMs: number,
): CheckContext['timeline']['reachableThroughout'] {
  const { timeline } = context;
  const severe = severeIntervals(withoutWallClocks(observedImpairments(context)), boundMs, MAX_UNCLAIMED_LOSS);
  return (a, b, from, until) =>
    timeline.reachableThroughout(a, b, from, until) ||
    ([a, b].every((member) => timeline.ranThroughout(member, from, until)) && !overlaps(severe, from, until));
}

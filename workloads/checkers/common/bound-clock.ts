/**
 * Decides when a time bound expires. Subjects state their bounds for a cluster without faults. A severe fault or an
 * exemption restarts the bound when it ends. A mild fault (mild-faults.ts) widens the part of the bound that it
 * overlaps.
 */

import type { Stalls } from '../../../domain/facts/timeline/stalls.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { MIN_HOPS } from '../../../domain/model/claims/network-bounds.ts';
import type { PropertyName } from '../../../domain/model/properties/catalogue.ts';
import { attemptsNeeded, combinedDelayMs, combinedLossRate } from '../../../impl/primitives/effects.ts';
import { countBefore } from '../../../impl/primitives/search-sorted.ts';
import type { Bounds, Conditions, FaultEffect } from '../../../impl/protocol.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { Exemptions } from './exemptions.ts';
import { firstEndingAfter, type Impairment, type Intervals, mergeIntervals } from './fault-free-intervals.ts';
import { isMild, spansOf } from './mild-faults.ts';

/** The messages of an indirect probe, all of which must arrive. */
const PROBE_MESSAGES = 4;

/** Returns the factor by which faults widen a bound: Infinity if they are severe. */
export type Widening = (effects: readonly FaultEffect[]) => number;

/** Returns how faults widen a protocol's bound for a property. */
export function wideningOf(
  conditions: Conditions,
  channel: CheckedChannel,
  property: PropertyName,
  bound: keyof Bounds,
): Widening {
  const boundMs = channel.bounds[bound] ?? 0;
  const claim = channel.claims.find((one) => one.property === property);
  const isInModel = (under: Conditions): boolean => claim?.beyond?.(channel.plan.settings, under) === undefined;
  const delayFactors = new Map<number, number>([[0, 1]]);
  const delayFactor = (delayMs: number): number => {
    const delayed = { ...conditions, linkLatencyMs: conditions.linkLatencyMs + delayMs };
    if (isInModel(conditions) && !isInModel(delayed)) return Number.POSITIVE_INFINITY;
    return Math.max(channel.boundsUnder?.(delayed)[bound] ?? 0, boundMs + MIN_HOPS * delayMs) / boundMs;
  };
  return (effects) => {
    if (!isMild(effects, boundMs)) return Number.POSITIVE_INFINITY;
    // A crashed member is silent under any loss, which only slows the exchanges about it. Any other bound may rest on
    // one message.
    const lossFactor =
      bound === 'detectionMs' || bound === 'failoverMs'
        ? (1 - combinedLossRate(effects)) ** -PROBE_MESSAGES
        : attemptsNeeded(effects);
    const timerSpeed = effects.reduce((speed, { timerDrift = 0 }) => speed * (1 - timerDrift), 1);
    const delayMs = combinedDelayMs(effects);
    return (lossFactor * delayFactors.getOrInsertComputed(delayMs, () => delayFactor(delayMs))) / timerSpeed;
  };
}

/** When a bound last began, and when it expires, in ns. Both are Infinity if a severe fault never ends. */
export interface BoundWindow {
  readonly start: number;
  readonly deadline: number;
}

interface WidenedSpan {
  readonly from: number;
  readonly until: number;
  readonly factor: number;
}

export class BoundClock {
  readonly #restarts: Intervals;
  readonly #widened: readonly WidenedSpan[];
  /** By bound and index of a restart: where the next whole window starts. Thousands of restarts may precede it. */
  readonly #starts = new Map<number, Map<number, number>>();

  /** The bound also restarts after each interval (ns) of `restarts`. */
  constructor(impairments: readonly Impairment[], widening: Widening, restarts: Intervals = []) {
    const spans = spansOf(impairments).map(({ from, until, effects }) => ({ from, until, factor: widening(effects) }));
    const severe = spans.filter(({ factor }) => factor === Infinity).map(({ from, until }) => [from, until] as const);
    this.#restarts = mergeIntervals([...severe, ...restarts]);
    this.#widened = spans.filter(({ factor }) => factor > 1 && factor < Infinity);
  }

  /** Returns the first window from `from` (ns) on in which the whole bound passes. */
  windowFrom(from: number, boundMs: number): BoundWindow {
    const known = this.#starts.getOrInsertComputed(boundMs, () => new Map());
    const passed: number[] = [];
    let start = from;
    for (let index = firstEndingAfter(this.#restarts, from); index < this.#restarts.length; index++) {
      const { 0: restartFrom, 1: restartUntil } = this.#restarts[index] as Intervals[number];
      if (start + boundMs * NS_PER_MS <= restartFrom && this.#expiry(start, boundMs) <= restartFrom) break;
      start = known.get(index) ?? restartUntil;
      if (known.has(index)) break;
      passed.push(index);
    }
    for (const index of passed) known.set(index, start);
    return { start, deadline: this.#expiry(start, boundMs) };
  }

  /** Returns the stall that can explain why no window from `from` on was met by `until` (ns), if there is one. */
  explainMiss(stalls: Stalls, from: number, until: number, boundMs: number): string | undefined {
    let stall: string | undefined;
    for (let window = this.windowFrom(from, boundMs); window.deadline <= until;) {
      const { start, deadline } = window;
      const [end = Infinity, next = Infinity] = this.#restarts.find(([restartFrom]) => restartFrom >= deadline) ?? [];
      stall = stalls.explainDelay(start, Math.min(until, end), (deadline - start) / NS_PER_MS);
      if (stall === undefined || next === Infinity) break;
      window = this.windowFrom(next, boundMs);
    }
    return stall;
  }

  #expiry(start: number, boundMs: number): number {
    let deadline = start + boundMs * NS_PER_MS;
    const spans = this.#widened;
    for (
      let index = countBefore(spans.length, (at) => (spans[at]?.until ?? 0) <= start);
      index < spans.length;
      index++
    ) {
      const { from, until, factor } = spans[index] as WidenedSpan;
      if (from >= deadline) break;
      const entered = Math.max(from, start);
      const spentNs = Math.min(until - entered, (deadline - entered) * factor);
      deadline += Math.ceil(spentNs * (1 - 1 / factor));
    }
    return deadline;
  }
}

/**
 * Returns the stall that can explain why a state was wrong at `until`, if its bound began at `since` (ns). None can if
 * it stayed wrong for a whole bound without one, from `wrongSince` on.
 */
export function explainWrongState(
  stalls: Stalls,
  { since, wrongSince, until }: { readonly since: number; readonly wrongSince: number; readonly until: number },
  boundMs: number,
): string | undefined {
  const hasLasted = stalls.usable(Math.max(since, wrongSince), until) > boundMs * NS_PER_MS;
  return hasLasted ? undefined : stalls.explainState(since, until, boundMs);
}

export type ClockOf = (...members: readonly string[]) => BoundClock;

/** Returns the clock of a bound that involves some members. It restarts after each of their exemptions. */
export function clocksOf(impairments: readonly Impairment[], widening: Widening, exemptions: Exemptions): ClockOf {
  const clocks = new Map<Intervals, BoundClock>();
  return (...members) => {
    const restarts = exemptions.of(...members);
    return (
      clocks.get(restarts) ??
      clocks.getOrInsertComputed(restarts, () => new BoundClock(impairments, widening, restarts))
    );
  };
}

/** A plan's bounds allow for all its faults. A fault must not lengthen a bound that expired before it began. */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { conditionsWithin } from '../../../domain/model/claims/conditions.ts';
import { countBefore } from '../../../impl/primitives/search-sorted.ts';
import type { Bounds } from '../../../impl/protocol.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';

/** Returns a bound (ms) under the faults that began before a time (ns). It is Infinity if there is none. */
export type BoundBefore = (time: number) => number;

/** Each evaluation reads all earlier faults. After this many, consecutive faults share the bound of the last. */
const MAX_EVALUATIONS = 128;

/** Adds up the bounds of the channels. */
export function boundBefore(
  { plan, conditions }: CheckContext,
  channels: readonly CheckedChannel[],
  key: keyof Bounds,
): BoundBefore {
  const sum = (boundsOf: (channel: CheckedChannel) => Bounds): number =>
    channels.reduce((ms, channel) => ms + (boundsOf(channel)[key] ?? Infinity), 0);
  const overallMs = sum(({ bounds }) => bounds);
  const faults = plan.faults.toSorted((a, b) => a.atMs - b.atMs);
  const known = new Map([[faults.length, overallMs]]);
  const under = (count: number): number =>
    known.getOrInsertComputed(count, () => {
      const within = conditionsWithin(conditions, { ...plan, faults: faults.slice(0, count) });
      return Math.min(
        overallMs,
        sum(({ bounds, boundsUnder }) => boundsUnder?.(within) ?? bounds),
      );
    });
  return (time) => {
    const count = countBefore(faults.length, (index) => (faults[index]?.atMs ?? 0) * NS_PER_MS < time);
    // Bounds grow with the faults, and mostly in a few steps, which bisection finds.
    let [low, high] = [0, faults.length];
    while (low < count && count < high && under(low) !== under(high)) {
      const middle = (low + high) >> 1;
      if (known.size > MAX_EVALUATIONS && !known.has(middle)) break;
      if (count <= middle) high = middle;
      else low = middle;
    }
    return under(count === low ? low : high);
  };
}

/** Returns the shortest bound (ms) that allows for all faults before its own deadline (ns). */
export function boundUntilDeadline(before: BoundBefore, deadlineOf: (boundMs: number) => number): number {
  let boundMs = before(0);
  for (let next = before(deadlineOf(boundMs)); next > boundMs; next = before(deadlineOf(boundMs))) boundMs = next;
  return boundMs;
}

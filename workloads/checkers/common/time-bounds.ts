/**
 * Computes time bounds per fault episode, from the faults that are active or were active last. One severe episode
 * therefore does not lengthen the bounds for the rest of the run.
 */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { conditionsWithin } from '../../../domain/model/claims/conditions.ts';
import { countBefore } from '../../../impl/primitives/search-sorted.ts';
import type { Bounds } from '../../../impl/protocol.ts';
import { kindOf } from '../../../nemesis/registry.ts';
import { Sweep } from '../../../util/sweep.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { activeWindows } from './active-windows.ts';
import { mergeIntervals } from './fault-free-intervals.ts';

/** An interval (ns) of overlapping faults, and the time bounds that apply under them. */
interface FaultEpisode {
  readonly from: number;
  readonly until: number;
  readonly bounds: Bounds;
}

export class FaultEpisodes {
  readonly #planBounds: Bounds;
  readonly #episodes: readonly FaultEpisode[];

  constructor(context: CheckContext, { bounds, boundsUnder }: CheckedChannel) {
    this.#planBounds = bounds;
    const { plan, conditions } = context;
    const windows = activeWindows(context);
    // Wall-clock faults and permanent crashes may last to the end of the run, so they do not delimit episodes.
    const transient = windows.filter(
      ({ fault, until }) => until < Infinity && kindOf(fault).clock?.wallErrorMs === undefined,
    );
    const spans = boundsUnder === undefined ? [] : mergeIntervals(transient.map(({ from, until }) => [from, until]));
    const sweep = new Sweep(windows);
    this.#episodes = spans.map(([from, until], index) => {
      const active = sweep
        .inOrder([...sweep.active, ...sweep.advance(until)])
        .filter((window) => window.from < until && window.until > from);
      const faults = active.map((window) => ({ ...window.fault, atMs: window.from, untilMs: window.until }));
      const episodeConditions = {
        ...conditionsWithin(conditions, { ...plan, faults }),
        ...(index > 0 ? { isLater: true as const } : {}),
      };
      return { from: from * NS_PER_MS, until: until * NS_PER_MS, bounds: boundsUnder?.(episodeConditions) ?? bounds };
    });
  }

  /**
   * Returns the bounds of the latest episode that began by `time` (ns), or the whole plan's bounds if there is none.
   */
  boundsAt(time: number): Bounds {
    const begun = countBefore(this.#episodes.length, (index) => (this.#episodes[index]?.from ?? 0) <= time);
    return this.#episodes[begun - 1]?.bounds ?? this.#planBounds;
  }

  /**
   * Returns the earliest time (ns) of a possible cause of an event at `time`. `boundMsOf` selects the maximum delay
   * from cause to effect.
   */
  earliestCause(time: number, boundMsOf: (bounds: Bounds) => number): number {
    const open = this.#episodes.filter(
      ({ from, until, bounds }) => from <= time && until + boundMsOf(bounds) * NS_PER_MS > time,
    );
    return Math.min(time - boundMsOf(this.boundsAt(time)) * NS_PER_MS, ...open.map(({ from }) => from));
  }
}

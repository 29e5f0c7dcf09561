/** The recoveries of a finished run: one from each end of a fault and of the load, and one for each check. */
import { countBefore } from '../../../impl/primitives/search-sorted.ts';
import { isPartitionFault } from '../../../nemesis/registry.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { CheckedChannel } from '../../model/claims/channel-claims.ts';
import { RECOVERY_PARTS } from '../../model/results/recoveries.ts';
import type { Facts } from '../facts.ts';
import type { StepRun } from '../steps.ts';
import type { FaultWindow } from '../timeline/fault-windows.ts';
import { mergeIntervals } from '../timeline/intervals.ts';
import type { Stalls } from '../timeline/stalls.ts';
import { endedFaults } from './episodes.ts';
import { awaitedParts, promisesDelivery } from './guarantees.ts';
import { indirectTimesOf, type Source } from './indirect-times.ts';
import {
  type Between,
  type IndirectTimes,
  isTimed,
  type Parts,
  type PartTime,
  slowestOf,
  type Window,
} from './parts.ts';

export interface Clock {
  /** Undefined for the end of the load. */
  readonly fault: FaultWindow | undefined;
  readonly window: Window;
}

export interface Timed {
  readonly parts: Parts;
  /** The slowest of them. */
  readonly time: PartTime;
}

/** The recovery of the views from a partition that has healed. */
export interface Merge {
  readonly partition: FaultWindow;
  readonly window: Window;
  readonly time: Between;
  /** How long after the heal it ended at most, in ns. Undefined if the views did not recover. */
  readonly after: number | undefined;
  /** How much of that time later partitions were active, under which no views can be right. */
  readonly partitionedNs: number;
}

export class Recoveries {
  /** In the order of their starts. No clock starts while a blocking fault is active. */
  readonly clocks: readonly Clock[];
  readonly #context: Source;
  /** What all its windows have in common. */
  readonly #ofRun: Pick<Window, 'stalls' | 'watchedUntil'>;
  readonly #indirect = new Map<string, IndirectTimes>();
  readonly #checks = new Map<StepRun, Timed>();

  /** With `stalls`, views that they can have made wrong count as right. */
  constructor(facts: Facts, stalls?: Stalls) {
    const { timeline } = facts;
    const context = { ...facts.recovery.context, facts, timeline };
    const [ended, watchedUntil] = [endedFaults(context), watchedUntilOf(context)];
    const ofRun = { stalls, watchedUntil };
    const blocked = mergeIntervals(
      ended.filter(({ isBlocking }) => isBlocking).map(({ from, until }) => [from, until]),
    );
    const clockAt = (fault: FaultWindow | undefined, end: number): Clock => {
      const last = blocked[countBefore(blocked.length, (index) => (blocked[index]?.[0] ?? 0) <= end) - 1];
      const start = Math.max(end, last?.[1] ?? 0);
      return {
        fault,
        window: { ...facts.recovery.schedule.windowFrom(start, Math.max(start, watchedUntil)), ...ofRun },
      };
    };
    const afterLoad = timeline.healedAt === undefined ? [] : [clockAt(undefined, timeline.healedAt)];
    this.clocks = [...ended.map((fault) => clockAt(fault, fault.until)), ...afterLoad].sort(
      (a, b) => a.window.start - b.window.start,
    );
    this.#context = context;
    this.#ofRun = ofRun;
  }

  /** The protocols that have a time of convergence. */
  get channels(): CheckedChannel[] {
    const { plan, channels, conditions } = this.#context;
    return plan.members.length < 2 ? [] : channels.filter((one) => one.converges || promisesDelivery(one, conditions));
  }

  convergenceOf(channel: CheckedChannel, { window }: Clock): Timed {
    return timedBy(this.#partsOf(channel, window), window);
  }

  /** Returns the recovery from the start of a check that has ended, over all protocols. */
  ofCheck(run: StepRun): { readonly time: Between; readonly parts: Parts } {
    const { from, end: { time: end = from, event = 'abort' } = {} } = run;
    const { time, parts } = this.#checks.getOrInsertComputed(run, () => {
      const { channels, facts } = this.#context;
      const window = { ...facts.recovery.schedule.windowUntil(from, end, event === 'end'), ...this.#ofRun };
      const all = channels.map((channel) => awaitedParts(channel, this.#partsOf(channel, window)));
      return timedBy(mergeParts(all), window);
    });
    // Without any part, a check waits only for the members to be up.
    return { parts, time: isTimed(time) ? time : [from, end] };
  }

  /** Of a check that passed, this is the time of its recovery. */
  durationMs(run: StepRun): number {
    const { from, step, end } = run;
    const until = end?.time ?? from;
    return ((step.type === 'check' ? Math.min(until, this.ofCheck(run).time[1]) : until) - from) / NS_PER_MS;
  }

  slowestOf(runs: readonly StepRun[]): StepRun | undefined {
    return runs[0] && runs.reduce((slowest, run) => (this.durationMs(run) > this.durationMs(slowest) ? run : slowest));
  }

  /** Empty unless the members report their statuses. */
  mergesOf(channel: string): Merge[] {
    const { facts, timeline } = this.#context;
    if (facts.detectors.get(channel)?.isObserved !== true) return [];
    const partitions = mergeIntervals(
      timeline.faults.filter(({ kind }) => isPartitionFault({ type: kind })).map(({ from, until }) => [from, until]),
    );
    const partitionedNs = (from: number, until: number): number => {
      let [ns, index] = [0, countBefore(partitions.length, (at) => (partitions[at]?.[0] ?? 0) < from)];
      for (let next = partitions[index]; next !== undefined && next[1] <= until; next = partitions[++index])
        ns += next[1] - next[0];
      return ns;
    };
    return this.clocks.flatMap(({ fault, window }): Merge | [] => {
      if (fault === undefined || !isPartitionFault({ type: fault.kind }) || fault.until >= timeline.lastTime) return [];
      const time = facts.recovery.viewsOf(channel, window);
      if (!isTimed(time)) return [];
      const merge = { partition: fault, window, time, after: undefined, partitionedNs: 0 };
      if (time[1] === Infinity) return merge;
      return { ...merge, after: time[1] - window.start, partitionedNs: partitionedNs(window.start, time[1]) };
    });
  }

  #partsOf(channel: CheckedChannel, window: Window): Parts {
    const indirect = this.#indirect.getOrInsertComputed(channel.name, () => indirectTimesOf(this.#context, channel));
    return this.#context.facts.recovery.partsOf(channel.name, window, indirect);
  }
}

const known = new WeakMap<Facts, { readonly lastTime: number; readonly recoveries: Recoveries }>();

/** Metrics, checkers and reports all read them here. */
export function recoveriesOf(facts: Facts): Recoveries {
  const { lastTime } = facts.timeline;
  if (known.get(facts)?.lastTime !== lastTime) known.delete(facts);
  return known.getOrInsertComputed(facts, () => ({ lastTime, recoveries: new Recoveries(facts) })).recoveries;
}

const timedBy = (parts: Parts, { check, end }: Window): Timed => ({
  parts,
  time: check === 'failed' ? [end, Infinity] : slowestOf(Object.values(parts)),
});

const mergeParts = (all: readonly Parts[]): Parts =>
  Object.fromEntries(RECOVERY_PARTS.map((part) => [part, slowestOf(all.map((parts) => parts[part]))]));

/** Returns when the final probes began, or else when the first member was stopped at the end of the run. */
function watchedUntilOf({ timeline }: Source): number {
  let until = timeline.finalProbesAt ?? timeline.lastTime;
  for (const uptimes of timeline.actualUptimes.values()) {
    const last = uptimes.at(-1);
    if (last?.endedBy === 'end') until = Math.min(until, last.until);
  }
  return until;
}

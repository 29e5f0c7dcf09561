/**
 * When two members could not hear each other, so that even a perfect failure detector would suspect one of them. Times
 * are in ns.
 */
import { countBefore } from '../../../impl/primitives/search-sorted.ts';
import { type LinkBlock, type Links, linkMatcher, linksOf, targetsOf } from '../../../nemesis/contract/fault.ts';
import { isFullPartition, isPartitionFault, lossRateOf, type PlannedFault } from '../../../nemesis/registry.ts';
import type { PlanWithoutOps } from '../../model/plan.ts';
import { isEmptyExtent } from '../timeline/fault-extents.ts';
import type { FaultWindow } from '../timeline/fault-windows.ts';
import type { Timeline } from '../timeline.ts';

/** Up to this rate, packet loss is what a failure detector must tolerate. A link that loses more counts as blocked. */
const MAX_CONNECTED_LOSS = 0.5;

/**
 * How long a separation can still cause suspicions after its end: a probe that it dropped times out, or an update is in
 * flight.
 */
export const GRACE_NS = 1e9;

/** The window of a link fault, a pause, or the downtime before a restart. Compared by identity. */
export interface Separation {
  readonly from: number;
  readonly until: number;
}

const NONE: readonly Separation[] = [];

export const blocksLinks = (fault: PlannedFault): boolean =>
  isPartitionFault(fault) || lossRateOf(fault) > MAX_CONNECTED_LOSS;

/** Narrows a list that is roughly in time order to the items that may overlap an interval. */
type Candidates<Item> = (from: number, until: number) => readonly Item[];

/** A shorter list is faster to scan than to search. */
const MIN_SEARCHED = 16;

function candidatesOf<Item>(items: readonly Item[], windowOf: (item: Item) => Separation): Candidates<Item> {
  if (items.length < MIN_SEARCHED) return () => items;
  const [latestEnds, earliestStarts]: [number[], number[]] = [[], []];
  for (const item of items) latestEnds.push(Math.max(latestEnds.at(-1) ?? 0, windowOf(item).until));
  for (const item of items.toReversed())
    earliestStarts.push(Math.min(earliestStarts.at(-1) ?? Infinity, windowOf(item).from));
  earliestStarts.reverse();
  const countUpTo = (times: number[], time: number) => countBefore(times.length, (at) => (times[at] ?? 0) <= time);
  return (from, until) => items.slice(countUpTo(latestEnds, from), countUpTo(earliestStarts, until));
}

export class Separations {
  /** Those of all traffic. Members need not detect a partition of some, but it explains their suspicions. */
  readonly partitions: readonly { window: FaultWindow; cuts: readonly LinkBlock[] }[];
  readonly #linkFaults: Candidates<{ window: FaultWindow; blocks: (from: string, to: string) => boolean }>;
  readonly #absences = new Map<string, Candidates<Separation>>();

  constructor({ faults, members }: PlanWithoutOps, timeline: Timeline) {
    const cutsByFault = new Map(faults.filter(isFullPartition).map(({ id, cuts }) => [id, cuts]));
    this.partitions = timeline.faults.flatMap((window) => {
      const cuts = cutsByFault.get(window.id);
      return cuts === undefined ? [] : [{ window, cuts }];
    });
    const everyone = members.map(({ name }) => name);
    // A member that has lost a dependency may hear of nobody, and nobody of it.
    const linksCutBy = (fault: PlannedFault): Links | undefined =>
      fault.server === undefined ? linksOf(fault) : [{ from: targetsOf(fault), to: everyone }];
    const linksByFault = new Map(faults.filter(blocksLinks).map((fault) => [fault.id, linksCutBy(fault)]));
    const linkFaults = timeline.faults.flatMap((window) => {
      const links = linksByFault.get(window.id);
      return links === undefined || isEmptyExtent(timeline.extentOf(window.id))
        ? []
        : [{ window, blocks: linkMatcher(links) }];
    });
    this.#linkFaults = candidatesOf(linkFaults, ({ window }) => window);
    for (const [member, uptimes] of timeline.uptimes) {
      const absences = uptimes.flatMap(({ from, pauses }, index) => {
        const previous = uptimes[index - 1];
        return previous === undefined ? pauses : [{ from: previous.until, until: from }, ...pauses];
      });
      if (absences.length > 0)
        this.#absences.set(
          member,
          candidatesOf(absences, (absence) => absence),
        );
    }
  }

  /** Returns a member's pauses, and the downtime before each of its restarts: at least those in [from, until]. */
  absencesOf(member: string, from = -Infinity, until = Infinity): readonly Separation[] {
    return this.#absences.get(member)?.(from, until) ?? NONE;
  }

  /** Returns the faults that blocked the link in either direction at some time in [from, until]. */
  onLink(a: string, b: string, from: number, until: number): Separation[] {
    let found: Separation[] | undefined;
    for (const { window, blocks } of this.#linkFaults(from, until)) {
      if (!overlaps(window, from, until) || !(blocks(a, b) || blocks(b, a))) continue;
      // Most pairs have one, and the first `push` would reserve 17 slots.
      if (found === undefined) found = [window];
      else found.push(window);
    }
    return found ?? [];
  }

  /** Returns all that separated the two members at some time in [from, until]. */
  between(a: string, b: string, from: number, until: number): Separation[] {
    const found = this.onLink(a, b, from, until);
    if (this.#absences.size === 0) return found;
    for (const absence of this.absencesOf(a, from, until)) if (overlaps(absence, from, until)) found.push(absence);
    for (const absence of this.absencesOf(b, from, until)) if (overlaps(absence, from, until)) found.push(absence);
    return found;
  }

  /**
   * Returns the parts of [from, until] in which the two were not separated. `after` starts the last one, and is
   * undefined if they were still separated at `until`.
   */
  connected(a: string, b: string, from: number, until: number): { lengths: number[]; after: number | undefined } {
    const all = this.between(a, b, from, until);
    if (all.length === 0 && from <= until) return { lengths: [until - from], after: from };
    const lengths: number[] = [];
    let after = from;
    for (const each of all.length > 1 ? all.sort((x, y) => x.from - y.from) : all) {
      if (each.from >= until && each.from > from) break;
      if (each.from > after) lengths.push(each.from - after);
      after = Math.max(after, each.until);
    }
    return after > until ? { lengths, after: undefined } : { lengths: [...lengths, until - after], after };
  }
}

/** Whether the half-open separation overlaps [from, until]. */
export const overlaps = (separation: Separation, from: number, until: number): boolean =>
  separation.from <= until && separation.until > from;

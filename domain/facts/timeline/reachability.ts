/** Which pairs of members could communicate, given their uptimes and the fault windows. */

import { type LinkBlock, linksOf } from '../../../nemesis/contract/fault.ts';
import type { PlanWithoutOps } from '../../model/plan.ts';
import type { FaultWindow, FaultWindows } from './fault-windows.ts';
import { type Intervals, mergeIntervals, overlaps } from './intervals.ts';
import { endOf, type UptimesByMember } from './uptimes.ts';

/** Directed links as pairs of sender and receiver masks, by member index, so that queries need not search names. */
type LinkMasks = readonly { from: Uint8Array; to: Uint8Array }[];

export class Reachability {
  readonly #uptimes: UptimesByMember;
  readonly #faults: FaultWindows;
  readonly #marginNs: number;
  readonly #index: ReadonlyMap<string, number>;
  /** The links that each link fault affects, by the fault's id. */
  readonly #links = new Map<string, 'all' | LinkMasks | undefined>();
  /** Cached results store the generation at which they were computed. */
  #generation = 0;
  #linksGeneration = -1;
  /** Windows of the faults on all links, and of the other link faults, as of generation `#linksGeneration`. */
  #allLinkWindows: Intervals = [];
  #partialLinkWindows: { blocks: LinkMasks; from: number; until: number }[] = [];
  readonly #pairs = new Map<number, Intervals>();
  readonly #absences = new Map<string, { at: number; intervals: Intervals }>();

  constructor(plan: PlanWithoutOps, uptimes: UptimesByMember, faults: FaultWindows, marginNs: number) {
    this.#uptimes = uptimes;
    this.#faults = faults;
    this.#marginNs = marginNs;
    this.#index = new Map(plan.members.map((member, i) => [member.name, i]));
    for (const fault of plan.faults) {
      const links = linksOf(fault);
      this.#links.set(fault.id, links === 'all' ? 'all' : this.#masksOf(links));
    }
  }

  /** Discards cached results. Call it for every line that may change uptimes or fault windows. */
  invalidate(): void {
    this.#generation++;
  }

  throughout(a: string, b: string, from: number, until: number): boolean {
    if (overlaps(this.#absencesOf(a), from, until)) return false;
    if (a === b) return true;
    if (overlaps(this.#absencesOf(b), from, until)) return false;
    if (this.#linksGeneration !== this.#generation) this.#indexLinks();
    return !overlaps(this.#allLinkWindows, from, until) && !overlaps(this.#pairOf(a, b), from, until);
  }

  /** Returns when a member was down, had left, or was paused or blocked. Cached until the next relevant line. */
  #absencesOf(member: string): Intervals {
    const cached = this.#absences.get(member);
    if (cached !== undefined && cached.at === this.#generation) return cached.intervals;
    const found: [from: number, until: number][] = [];
    let downFrom = Number.NEGATIVE_INFINITY;
    for (const uptime of this.#uptimes.get(member) ?? []) {
      if (uptime.from > downFrom) found.push([downFrom, uptime.from]);
      for (const pause of uptime.pauses) found.push([pause.from, pause.until]);
      downFrom = Math.min(endOf(uptime), uptime.leftAt ?? Number.POSITIVE_INFINITY);
    }
    if (downFrom < Number.POSITIVE_INFINITY) found.push([downFrom, Number.POSITIVE_INFINITY]);
    for (const window of this.#faults.windows) {
      if (this.#faults.impacts.get(window.id)?.targets?.has(member)) found.push(this.#padded(window));
    }
    const intervals = mergeIntervals(found);
    this.#absences.set(member, { at: this.#generation, intervals });
    return intervals;
  }

  #masksOf(links: readonly LinkBlock[] | undefined): LinkMasks | undefined {
    const mask = (names: readonly string[]): Uint8Array => {
      const bits = new Uint8Array(this.#index.size);
      for (const name of names) {
        const i = this.#index.get(name);
        if (i !== undefined) bits[i] = 1;
      }
      return bits;
    };
    return links?.map(({ from, to }) => ({ from: mask(from), to: mask(to) }));
  }

  #indexLinks(): void {
    this.#linksGeneration = this.#generation;
    this.#pairs.clear();
    const everywhere: [from: number, until: number][] = [];
    this.#partialLinkWindows = [];
    for (const window of this.#faults.windows) {
      const extent = this.#faults.extents.get(window.id);
      const links = this.#masksOf(extent?.links) ?? this.#links.get(window.id);
      if (links === undefined) continue;
      const drainedAt = window.until + (this.#faults.impacts.get(window.id)?.aftermathNs ?? 0);
      const [from, until] = this.#padded(
        extent ? { from: Math.max(window.from, extent.from), until: Math.min(drainedAt, extent.until) } : window,
      );
      if (links === 'all') everywhere.push([from, until]);
      else this.#partialLinkWindows.push({ blocks: links, from, until });
    }
    this.#allLinkWindows = mergeIntervals(everywhere);
  }

  #pairOf(a: string, b: string): Intervals {
    const i = this.#index.get(a);
    const j = this.#index.get(b);
    // A member that is not in the plan has no known links; its absences already cover it.
    if (i === undefined || j === undefined || this.#partialLinkWindows.length === 0) return [];
    const key = i < j ? i * this.#index.size + j : j * this.#index.size + i;
    const cached = this.#pairs.get(key);
    if (cached !== undefined) return cached;
    const found: [from: number, until: number][] = [];
    for (const { blocks, from, until } of this.#partialLinkWindows) {
      const touched = blocks.some((block) => (block.from[i] && block.to[j]) || (block.from[j] && block.to[i]));
      if (touched) found.push([from, until]);
    }
    const intervals = mergeIntervals(found);
    this.#pairs.set(key, intervals);
    return intervals;
  }

  #padded(window: Pick<FaultWindow, 'from' | 'until'>): [from: number, until: number] {
    return [window.from - this.#marginNs, window.until + this.#marginNs];
  }
}

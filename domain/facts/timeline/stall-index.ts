/** Stalls in the order of their starts. A busy host has several each second, so no query scans them all. */
import { countBefore } from '../../../impl/primitives/search-sorted.ts';

/** Times are in ns, unless their names say otherwise. */
export interface Stall {
  /** A member's name, or the controller or the driver. */
  readonly who: string;
  /** It lies within this interval. */
  readonly from: number;
  readonly until: number;
  readonly lostMs: number;
  /** Set if it is a step of the wall clock. */
  readonly stepMs?: number;
  /** The controller saw the member's process stopped. The member may report the same stall itself. */
  readonly isStop?: true;
  /** It delayed the controller beside a driver, which neither the members nor their views wait for. */
  readonly sparesMembers?: true;
  /** Set if the members sent more than the injector could carry: what became of their packets. */
  readonly injector?: 'late' | 'dropped';
  /** Set if a fault started or ended late. It says which, and how late. */
  readonly lateFault?: string;
}

/** Returns for how long a stall has an effect after its end. */
export type Aftermath = (stall: Stall) => number;

export class StallIndex {
  readonly all: Stall[] = [];
  readonly #maxAftermath: Aftermath;
  /** How far after its start a stall or its aftermath can reach. */
  #reach = 0;
  /** Prefix sums of the lost time, extended on demand. */
  readonly #sums = [0];

  constructor(maxAftermath: Aftermath = () => 0) {
    this.#maxAftermath = maxAftermath;
  }

  add(stall: Stall): void {
    const index = this.#countUntil(stall.from);
    this.all.splice(index, 0, stall);
    this.#sums.splice(index + 1);
    this.#reach = Math.max(this.#reach, stall.until - stall.from + this.#maxAftermath(stall));
  }

  /** Returns the stalls that touch the interval, or whose aftermath does. */
  during(from: number, until: number, aftermath: Aftermath = () => 0): Stall[] {
    const near = this.all.slice(this.#countUntil(from - this.#reach - 1), this.#countUntil(until));
    return near.filter((one) => one.until + aftermath(one) >= from);
  }

  firstAfter(time: number): Stall | undefined {
    return this.all[this.#countUntil(time)];
  }

  /** Returns the sum of the time that each stall took from the interval, at most. */
  lost(from: number, until: number): number {
    // Those from `first` to before `last` lie entirely within the interval.
    const first = this.#countUntil(from);
    const last = Math.max(first, this.#countUntil(until - this.#reach));
    let sum = this.#sumOfFirst(last) - this.#sumOfFirst(first);
    for (const one of this.all.slice(this.#countUntil(from - this.#reach), first)) sum += lostIn(one, from, until);
    for (const one of this.all.slice(last, this.#countUntil(until))) sum += lostIn(one, from, until);
    return sum;
  }

  #sumOfFirst(count: number): number {
    const sums = this.#sums;
    for (const one of this.all.slice(sums.length - 1, count))
      sums.push((sums.at(-1) ?? 0) + lostIn(one, one.from, one.until));
    return sums[count] ?? 0;
  }

  #countUntil(time: number): number {
    return countBefore(this.all.length, (index) => (this.all[index]?.from ?? 0) <= time);
  }
}

const lostIn = (stall: Stall, from: number, until: number): number =>
  Math.max(0, Math.min(stall.lostMs * 1e6, Math.min(until, stall.until) - Math.max(from, stall.from)));

/**
 * The raw entries of membership views, whatever their status: how many each view had, and which belong to no running
 * member. Times are in ns.
 */
import { countBefore } from '../../../impl/primitives/search-sorted.ts';
import type { MemberStatus } from '../../../impl/protocol.ts';
import type { UptimeInterval } from '../timeline/uptimes.ts';

export interface Entry {
  /** What the system identifies the entry by, such as a node id. */
  readonly id: string;
  /** The member that it is, or was, about. Undefined if it matches none. */
  readonly subject?: string | undefined;
  readonly status: MemberStatus;
  readonly address?: string | undefined;
  /** When the entry last changed. */
  readonly time: number;
}

/**
 * An entry that belongs to no running member: that of a departed member or an old incarnation, or one that matches no
 * member.
 */
export interface Ghost extends Entry {
  readonly observer: string;
}

/** The life of each member that counts as running, by name. */
export type Lives = ReadonlyMap<string, number>;

export interface EntrySource {
  /** Returns the size over time of the view of each process. */
  sizes(): ViewSize[];
  /** Returns the ghosts in the views of the `observers`' latest processes at that time. */
  ghostsAt(time: number, observers: Iterable<string>, running: Lives): Iterable<Ghost>;
  /** Returns how many departed members and old incarnations some view ever had. */
  countDeparted(time: number, running: Lives): number;
}

/** The number of entries in the view of one process. */
export class ViewSize {
  readonly observer: string;
  readonly uptime: UptimeInterval;
  readonly #initial: number;
  readonly #added: Float64Array;
  readonly #removed: Float64Array;

  /** `added` and `removed` are the times at which an entry was. */
  constructor(observer: string, uptime: UptimeInterval, initial: number, added: number[], removed: number[]) {
    this.observer = observer;
    this.uptime = uptime;
    this.#initial = initial;
    this.#added = Float64Array.from(added).sort();
    this.#removed = Float64Array.from(removed).sort();
  }

  at(time: number): number {
    const countUntil = (times: Float64Array): number => countBefore(times.length, (at) => (times[at] ?? 0) <= time);
    return this.#initial + countUntil(this.#added) - countUntil(this.#removed);
  }

  get lastChangeAt(): number {
    return Math.max(this.#added.at(-1) ?? 0, this.#removed.at(-1) ?? 0);
  }

  get max(): number {
    if (this.#removed.length === 0) return this.#initial + this.#added.length;
    return this.#added.reduce((max, time) => Math.max(max, this.at(time)), this.#initial);
  }
}

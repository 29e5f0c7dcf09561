/** Thins out the read-back of a run with steps, and skips reads that are almost certain to miss. Times are in ns. */

import type { LinkBlock } from '../../../nemesis/contract/fault.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { median } from '../../../util/statistics.ts';
import type { Replica } from './write-tracker.ts';

/** Across a partition, reads only keep the lower bound of the arrival close to the heal. */
const PARTITIONED_MS = 1000;
const MAX_INTERVAL_MS = 50;
const [MIN_ARRIVALS, MAX_ARRIVALS] = [5, 31];
/** Repeated checks compare all keys and time convergence, so read-back needs only a sample of a long run's writes. */
const TIMED_ONE_IN = 5;

export class ReadPacing {
  /** A quarter of the time that a write usually takes. */
  minIntervalMs = 0;
  readonly #arrivalsMs: number[] = [];
  #partitions = { ids: '', since: 0, cuts: [] as readonly LinkBlock[] };
  /** By writer, the members to which a path leads. */
  readonly #reachable = new Map<string, ReadonlySet<string>>();
  readonly #timedOneIn: number;
  #writes = 0;

  constructor(isRepeated = false) {
    this.#timedOneIn = isRepeated ? TIMED_ONE_IN : 1;
  }

  /** Call once for each write. */
  timesNextWrite(): boolean {
    return this.#writes++ % this.#timedOneIn === 0;
  }

  /** Takes the age at which a write was found that an earlier read had missed. */
  arrived(ageMs: number): void {
    if (this.#arrivalsMs.push(ageMs) > MAX_ARRIVALS) this.#arrivalsMs.shift();
    if (this.#arrivalsMs.length >= MIN_ARRIVALS)
      this.minIntervalMs = Math.min(MAX_INTERVAL_MS, median(this.#arrivalsMs) / 4);
  }

  /** Takes the faults that are in effect, and returns whether the partitions have changed. */
  setFaults(active: readonly PlannedFault[], now: number): boolean {
    const partitions = active.filter((fault) => fault.type === 'partition');
    const ids = partitions.map(({ id }) => id).join();
    this.#reachable.clear();
    if (ids === this.#partitions.ids) return false;
    this.#partitions = { ids, since: now, cuts: partitions.flatMap(({ cuts }) => cuts) };
    return true;
  }

  /** Returns the least time between two reads. Any of `members` may relay a write. */
  intervalMsOf({ member, awaited }: Replica, members: ReadonlySet<string>): number {
    const { since, cuts } = this.#partitions;
    const isPartitioned =
      cuts.length > 0 &&
      awaited.every(({ write }) => write.invokedAt >= since && !this.#reachableFrom(write.member, members).has(member));
    return isPartitioned ? PARTITIONED_MS : this.minIntervalMs;
  }

  #reachableFrom(writer: string, members: ReadonlySet<string>): ReadonlySet<string> {
    return this.#reachable.getOrInsertComputed(writer, () => {
      const reached = new Set([writer]);
      for (const sender of reached) {
        const blocked = new Set(this.#partitions.cuts.flatMap(({ from, to }) => (from.includes(sender) ? to : [])));
        for (const member of members) if (!blocked.has(member)) reached.add(member);
      }
      return reached;
    });
  }
}

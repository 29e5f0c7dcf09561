/** The rounds in which steps compared the members of one protocol. Times are in ns. */
import { countBefore } from '../../../impl/primitives/search-sorted.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { ComparisonLine } from '../../model/history.ts';
import type { PartTime, Window } from './parts.ts';

/** A comparison that is as of this much after the load went on still sees none of its new writes. */
const SLACK_NS = 100 * NS_PER_MS;

export type Comparison = Omit<ComparisonLine, 'type' | 'channel'>;

export class Comparisons {
  readonly #all: Comparison[] = [];

  add(comparison: Comparison): void {
    this.#all.push(comparison);
  }

  *within({ start, end }: Pick<Window, 'start' | 'end'>): Generator<Comparison> {
    for (let at = this.#countBefore(start); (this.#all[at]?.time ?? Infinity) <= end; at++)
      yield this.#all[at] as Comparison;
  }

  lastWithin({ start, end }: Window): Comparison | undefined {
    const last = this.#all[countBefore(this.#all.length, (at) => (this.#all[at]?.time ?? 0) <= end) - 1];
    return last !== undefined && last.since >= start ? last : undefined;
  }

  #countBefore(time: number): number {
    return countBefore(this.#all.length, (at) => (this.#all[at]?.since ?? 0) < time);
  }

  /** Whether the first round compared the data that was written by the start, and no more. */
  areTimely(window: Window): boolean {
    const [first] = this.within(window);
    return first !== undefined && first.asOf <= window.loadedFrom + SLACK_NS;
  }

  /**
   * Returns when the data became equal: after the last unequal round, and by the next one, if that or a later round has
   * confirmed it for all keys. An equal round proves nothing before `readableAt`, because it omits the reads that fail.
   */
  dataTime(window: Window, readableAt = window.start): PartTime {
    const last = this.lastWithin(window);
    if (window.check === 'failed' && last?.differs.includes('data')) return [last.since, Infinity];
    const isTimely = this.areTimely(window);
    let [differedAt, asOf, isConfirmed, hasEvidence] = [window.start, 0, false, false];
    let equalAt: number | undefined;
    for (const round of this.within(window)) {
      // Rounds as of a later time also wait for later writes.
      if (round.asOf !== asOf && isConfirmed) break;
      asOf = round.asOf;
      if (round.differs.includes('data')) {
        [equalAt, isConfirmed, hasEvidence] = [undefined, false, true];
        if (isTimely) differedAt = round.since;
      } else if (round.isUnread !== true && round.time >= readableAt) {
        equalAt ??= round.time;
        isConfirmed ||= round.keys === 'all';
        hasEvidence = true;
      }
    }
    if (!hasEvidence) return 'unobserved';
    return [differedAt, isConfirmed ? (equalAt ?? Infinity) : Infinity];
  }
}

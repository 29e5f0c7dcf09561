/** A member's decided values, and the digests that two members exchange to find missing ones. */
import { countBefore } from '../primitives/search-sorted.ts';
import type { Random } from '../protocol.ts';
import { type DecisionDigest, MAX_INSTANCE, MAX_RANGES } from './messages.ts';

export class Decisions {
  readonly #values = new Map<number, string>();
  /** The decided instances, as inclusive ranges in ascending order. Adjacent ranges are merged. */
  readonly #ranges: { from: number; to: number }[] = [];
  /** Cached digest of all decisions, which is sent every round; undefined after an addition. */
  #fullDigest: DecisionDigest | undefined;

  get(instance: number): string | undefined {
    return this.#values.get(instance);
  }

  add(instance: number, value: string): void {
    if (this.#values.has(instance)) return;
    this.#values.set(instance, value);
    this.#fullDigest = undefined;
    const ranges = this.#ranges;
    const at = this.#firstAfter(instance);
    const before = ranges[at - 1];
    const after = ranges[at];
    const joinsBefore = before !== undefined && before.to === instance - 1;
    const joinsAfter = after !== undefined && after.from === instance + 1;
    if (joinsBefore && joinsAfter) {
      before.to = after.to;
      ranges.splice(at, 1);
    } else if (joinsBefore) before.to = instance;
    else if (joinsAfter) after.from = instance;
    else ranges.splice(at, 0, { from: instance, to: instance });
  }

  /** Returns the index of the first range that starts above the instance. */
  #firstAfter(instance: number): number {
    return countBefore(this.#ranges.length, (index) => (this.#ranges[index]?.from ?? 0) <= instance);
  }

  /** Returns the digest of all decisions, or of a random window of them if there are more than MAX_RANGES ranges. */
  digest(random: Random): DecisionDigest {
    const ranges = this.#ranges;
    if (ranges.length <= MAX_RANGES) {
      this.#fullDigest ??= { since: 1, until: MAX_INSTANCE, ranges: ranges.flatMap(({ from, to }) => [from, to]) };
      return this.#fullDigest;
    }
    // The window may overhang either end, so that every range is equally likely to be included.
    const start = random.int(ranges.length + MAX_RANGES - 1) - MAX_RANGES + 1;
    const first = Math.max(0, start);
    const end = Math.min(ranges.length, start + MAX_RANGES);
    const since = first === 0 ? 1 : (ranges[first - 1]?.to ?? 0) + 1;
    const until = end === ranges.length ? MAX_INSTANCE : (ranges[end]?.from ?? 0) - 1;
    return { since, until, ranges: ranges.slice(first, end).flatMap(({ from, to }) => [from, to]) };
  }

  /** Whether the digest lists an instance that is not decided here. */
  isBehind(digest: DecisionDigest): boolean {
    for (let i = 0; i < digest.ranges.length; i += 2) {
      const from = digest.ranges[i] ?? 0;
      const localRange = this.#ranges[this.#firstAfter(from) - 1];
      if (localRange === undefined || localRange.to < (digest.ranges[i + 1] ?? 0)) return true;
    }
    return false;
  }

  /**
   * Returns up to `maxCount` local decisions that are within the digest's window but not listed in it, in ascending
   * order.
   */
  missingIn(digest: DecisionDigest, maxCount: number): [instance: number, value: string][] {
    const found: [instance: number, value: string][] = [];
    let next = 0;
    for (const { from, to } of this.#ranges) {
      let instance = Math.max(from, digest.since);
      while (instance <= Math.min(to, digest.until)) {
        while (next < digest.ranges.length && (digest.ranges[next + 1] ?? 0) < instance) next += 2;
        const remoteFrom = digest.ranges[next];
        if (remoteFrom !== undefined && remoteFrom <= instance) {
          instance = (digest.ranges[next + 1] ?? instance) + 1;
          continue;
        }
        const value = this.#values.get(instance);
        if (value !== undefined) found.push([instance, value]);
        if (found.length >= maxCount) return found;
        instance++;
      }
    }
    return found;
  }

  /** Returns all decisions, sorted by instance. */
  entries(): [instance: number, value: string][] {
    return [...this.#values].sort(([a], [b]) => a - b);
  }
}

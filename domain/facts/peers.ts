/**
 * When members had each other as peers. Only then do protocols that pick peers from membership know all members. A
 * suspected member is still a peer.
 */

import { sumOf } from '../../util/statistics.ts';
import { LISTS_ALL, type Listing } from '../model/plans/groups.ts';
import type { Timeline } from './timeline.ts';
import type { ViewHistory } from './views.ts';

/** An observer gained or lost a peer. */
interface PeerChange {
  readonly time: number;
  readonly pair: number;
  readonly isUp: boolean;
}

export class PeerHistory {
  /** Whether any member reported a status. */
  readonly isKnown: boolean;
  readonly #index: ReadonlyMap<string, number>;
  /** Half-open intervals in which some member did not have every other as a peer, in ns. */
  readonly #gaps: { from: number; until: number }[] = [{ from: Number.NEGATIVE_INFINITY, until: Infinity }];
  /** By pair: when the peer was gained or lost, in ns. The first change is a gain, then they alternate. */
  readonly #changes = new Map<number, number[]>();
  #lists: Listing = LISTS_ALL;

  constructor(timeline: Timeline, channels: Iterable<ViewHistory>) {
    this.#index = new Map([...timeline.uptimes.keys()].map((name, i) => [name, i]));
    const changes: PeerChange[] = [];
    for (const { logs, lists } of channels) {
      this.#lists = lists;
      for (const { observer, subject, uptimeIndex, recalled, entries } of logs) {
        const pair = this.#pairOf(observer, subject);
        if (pair === undefined) continue;
        let wasUp: boolean | undefined;
        for (const { time, status } of recalled === undefined ? entries : [recalled, ...entries]) {
          const isUp = status === 'alive' || status === 'suspect';
          if (isUp !== wasUp) changes.push({ time, pair, isUp });
          wasUp = isUp;
        }
        // After a restart a member must rediscover all others.
        const next = timeline.uptimes.get(observer)?.[uptimeIndex + 1];
        if (next !== undefined) changes.push({ time: next.from, pair, isUp: false });
      }
    }
    this.isKnown = changes.length > 0;
    // The sort is stable, so simultaneous changes keep their order.
    this.#applyChanges(changes.sort((a, b) => a.time - b.time));
  }

  #pairOf(observer: string, subject: string): number | undefined {
    const i = this.#index.get(observer);
    const j = this.#index.get(subject);
    return i === undefined || j === undefined || i === j ? undefined : i * this.#index.size + j;
  }

  #applyChanges(changes: readonly PeerChange[]): void {
    const names = [...this.#index.keys()];
    const listedBy = (observer: string): number =>
      this.#lists === LISTS_ALL
        ? names.length - 1
        : names.filter((one) => one !== observer && this.#lists(observer, one)).length;
    const all = sumOf(names.map(listedBy));
    let pairsUp = 0;
    if (all === 0) this.#gaps.length = 0;
    for (const { time, pair, isUp } of changes) {
      const times = this.#changes.getOrInsertComputed(pair, () => []);
      const wasUp = times.length % 2 === 1;
      if (wasUp === isUp) continue;
      const wasComplete = pairsUp === all;
      pairsUp += isUp ? 1 : -1;
      times.push(time);
      const last = this.#gaps.at(-1);
      if (pairsUp === all && last !== undefined) last.until = time;
      else if (wasComplete) this.#gaps.push({ from: time, until: Infinity });
    }
  }

  /** When every member first had every other as a peer, in ns. Undefined if that never happened. */
  get formedAt(): number | undefined {
    const until = this.#gaps[0]?.until ?? 0;
    return until === Infinity ? undefined : until;
  }

  /** Whether all members had all others as peers throughout [from, until]. */
  completeThroughout(from: number, until: number): boolean {
    return this.#gaps.every((gap) => gap.from > until || gap.until <= from);
  }

  /** Whether these members had each other as peers throughout [from, until]. */
  completeAmong(members: readonly string[], from: number, until: number): boolean {
    if (this.completeThroughout(from, until)) return true;
    return members.every((observer) =>
      members.every(
        (subject) =>
          observer === subject ||
          !this.#lists(observer, subject) ||
          this.#knownThroughout(observer, subject, from, until),
      ),
    );
  }

  #knownThroughout(observer: string, subject: string, from: number, until: number): boolean {
    const changes = this.#changes.get(this.#pairOf(observer, subject) ?? -1) ?? [];
    return changes.some((time, at) => at % 2 === 0 && time <= from && (changes[at + 1] ?? Infinity) > until);
  }
}

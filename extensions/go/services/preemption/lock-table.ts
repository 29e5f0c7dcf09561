/** Which goroutines of a process hold and await which locks. */
import type { CallSite } from './call-sites.ts';

export interface LockUse {
  readonly goroutine: number;
  /** The lock's address. */
  readonly lock: number;
  readonly site: CallSite;
}

/**
 * An edge of the wait-for graph. A blocked reader waits for other readers too, because a writer is queued between them.
 */
export interface LockWait {
  readonly request: LockUse;
  readonly holder: LockUse;
}

export class LockTable {
  readonly #order = new LockOrder();
  readonly #requests = new Map<number, LockUse>();
  /** Few locks are held at a time. */
  #held: LockUse[] = [];
  /** By goroutine, a lock that has its next holder already. A starved waiter runs before Unlock returns. */
  readonly #handedOff = new Map<number, number>();

  record(goroutine: number, lock: number, site: CallSite): void {
    const { operation } = site;
    if (operation === 'lock' || operation === 'read-lock') {
      this.#requests.set(goroutine, { goroutine, lock, site });
      if (site.isIndirect) return;
      for (const held of this.#held) if (held.goroutine === goroutine) this.#order.add(held.lock, lock, site);
    } else if (operation === 'locked' || operation === 'read-locked') {
      this.#requests.delete(goroutine);
      const isOver = (held: LockUse) =>
        held.lock === lock && (operation === 'locked' || held.site.operation === 'locked');
      if (this.#held.some(isOver)) {
        for (const held of this.#held.filter(isOver)) this.#handedOff.set(held.goroutine, lock);
        this.#held = this.#held.filter((held) => !isOver(held));
      }
      this.#held.push({ goroutine, lock, site });
    } else if (operation === 'unlocked' || operation === 'read-unlocked') this.#release(goroutine, lock);
  }

  holdsAny(goroutine: number): boolean {
    return this.#held.some((held) => held.goroutine === goroutine && !held.site.isIndirect);
  }

  isCurrent({ request, holder }: LockWait): boolean {
    return this.#requests.get(request.goroutine) === request && this.#held.includes(holder);
  }

  /**
   * Returns a cycle of waits. Call it only while no goroutine is runnable or descheduled, so that every request is
   * blocked.
   */
  findCycle(): readonly LockWait[] | undefined {
    if (this.#requests.size === 0) return undefined;
    const visited = new Set<number>();
    const search = (goroutine: number, path: readonly LockWait[]): readonly LockWait[] | undefined => {
      const start = path.findIndex(({ request }) => request.goroutine === goroutine);
      if (start >= 0) return path.slice(start);
      const request = this.#requests.get(goroutine);
      if (request === undefined || visited.has(goroutine)) return undefined;
      visited.add(goroutine);
      for (const holder of this.#held) {
        if (holder.lock !== request.lock || holder.site.releasedBy === 'other') continue;
        const cycle = search(holder.goroutine, [...path, { request, holder }]);
        if (cycle !== undefined) return cycle;
      }
      return undefined;
    };
    return this.#held.map(({ goroutine }) => search(goroutine, [])).find((cycle) => cycle !== undefined);
  }

  #release(goroutine: number, lock: number): void {
    const index = this.#held.findLastIndex((held) => held.lock === lock && held.goroutine === goroutine);
    if (index >= 0) {
      for (const { site } of this.#held.splice(index, 1)) site.releasedBy ??= 'holder';
      return;
    }
    if (this.#handedOff.get(goroutine) === lock) {
      this.#handedOff.delete(goroutine);
      return;
    }
    // Go lets any goroutine unlock. It is unknown for which reader it did, so none counts as a holder any longer.
    for (const held of this.#held) if (held.lock === lock) held.site.releasedBy = 'other';
    this.#held = this.#held.filter((held) => held.lock !== lock);
  }
}

/** Limits a search, because short-lived locks make the graph large. */
const MAX_CYCLE_LOCKS = 3;

/**
 * A process's lock-order graph. As in DeadlockFuzzer (Joshi, Park, Sen and Naik, PLDI 2009), a cycle is no failure: it
 * only marks the sites at which a delay may cause a deadlock.
 */
class LockOrder {
  /** By held lock and requested lock, the sites of the requests. */
  readonly #edges = new Map<number, Map<number, Set<CallSite>>>();

  /** A recursive read lock is a cycle of one lock. */
  add(held: number, requested: number, site: CallSite): void {
    const edges = this.#edges.get(held) ?? new Map<number, Set<CallSite>>();
    const sites = edges.get(requested) ?? new Set();
    if (sites.has(site)) return;
    this.#edges.set(held, edges.set(requested, sites.add(site)));
    if (this.#markPaths(requested, held, MAX_CYCLE_LOCKS - 1)) site.lockCycle.isSeen = true;
  }

  #markPaths(from: number, to: number, maxEdges: number): boolean {
    if (from === to || maxEdges === 0) return from === to;
    let hasPath = false;
    for (const [next, sites] of this.#edges.get(from) ?? []) {
      if (!this.#markPaths(next, to, maxEdges - 1)) continue;
      hasPath = true;
      for (const site of sites) site.lockCycle.isSeen = true;
    }
    return hasPath;
  }
}

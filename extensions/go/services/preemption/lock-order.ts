/**
 * A process's lock-order graph. As in DeadlockFuzzer (Joshi, Park, Sen and Naik, PLDI 2009), a cycle is no failure: it only marks the sites
 * at which a delay may cause a deadlock.
 */
import type { CallSite } from './call-sites.ts';

/** Limits a search, because short-lived locks make the graph large. */
const MAX_CYCLE_LOCKS = 3;

export class LockOrder {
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

/**
 * Totals a resource that processes can share. Their counters are cheap, but count what is shared in each of them. A
 * scan counts it once, but its cost grows with the processes, so between scans the total follows the counters.
 */
import { sumOf } from '../../../util/statistics.ts';
import type { Holder } from './holder.ts';

export interface Scan {
  readonly total: number;
  /** What each process shares with no other. */
  readonly own: ReadonlyMap<Holder, number>;
  /** How long the next scan has to wait. */
  readonly pauseMs: number;
}

export interface Resource {
  /** Returns the total if it needs no scan. */
  exact(holders: readonly Holder[]): number | undefined;
  /** While this and the processes stay the same, a scan would find nothing new. */
  signature(holders: readonly Holder[]): string;
  scan(holders: readonly Holder[]): Promise<Scan>;
  /** The counter whose changes are the process's own. */
  counter(holder: Holder): number;
  /** What a process adds that is newer than the last scan. */
  initial(holder: Holder): number;
  /** The total is at least this. */
  floor(holder: Holder): number;
}

export class SharedTotal {
  readonly #resource: Resource;
  #last: (Scan & { readonly signature?: string }) | undefined;
  #nextAtMs = 0;

  constructor(resource: Resource) {
    this.#resource = resource;
  }

  async read(holders: readonly Holder[]): Promise<number> {
    const resource = this.#resource;
    const exact = resource.exact(holders);
    if (exact !== undefined) {
      this.#last = { total: exact, own: new Map(holders.map((holder) => [holder, exact])), pauseMs: 0 };
      return exact;
    }
    const signature = `${holders.map(({ id }) => id)} ${resource.signature(holders)}`;
    if (this.#last === undefined || (signature !== this.#last.signature && performance.now() >= this.#nextAtMs)) {
      this.#last = { ...(await resource.scan(holders)), signature };
      this.#nextAtMs = performance.now() + this.#last.pauseMs;
    }
    let { total } = this.#last;
    const unscanned = new Map(holders.map((holder) => [holder.id, holder]));
    for (const [then, own] of this.#last.own) {
      const now = unscanned.get(then.id);
      total += now === undefined ? -own : resource.counter(now) - resource.counter(then);
      unscanned.delete(then.id);
    }
    total += sumOf([...unscanned.values()].map(resource.initial));
    return Math.round(Math.max(total, ...holders.map(resource.floor)));
  }
}

/** What concurrent experiments share, so that together they load the host no more than one would. */

import { plural } from '../../util/format.ts';
import { Admission } from './admission.ts';

export class Host {
  readonly admission = new Admission();
  /** The runs under way, each with the most runs that it tolerates at once. */
  readonly running = new Map<object, number>();
  /** Additive increase, multiplicative decrease. A run that began before the last decrease does not cause another. */
  limit = Number.POSITIVE_INFINITY;
  decreases = 0;
  /** For each schedule, how many of its runs have no result yet. */
  readonly remaining = new Map<object, number>();
  /** The schedules with rounds that have yet to start, and the length of their runs. */
  readonly waiting = new Map<object, number>();
  #hasWarned = false;
  readonly #schedules = new Set<Promise<unknown>>();

  /** Returns what to say about an overloaded run that took `runMs`. Undefined after the first. */
  overloadWarning(why: string, runMs: number, concurrency: number): string | undefined {
    if (this.#hasWarned) return undefined;
    this.#hasWarned = true;
    const runs = [...this.remaining.values()].reduce((sum, each) => sum + each, 0);
    const atOnce = Math.floor(Math.min(this.limit, concurrency));
    const minutes = Math.ceil((Math.ceil(runs / atOnce) * runMs) / 60_000);
    return `${why}; runs that this leaves undecided are repeated; the remaining ${plural(runs, 'run')} will take about ${minutes} min, ${atOnce} at a time`;
  }

  /**
   * Settles like `schedule`, but only when no other is under way: what follows, such as rendering, would stall their
   * clients.
   */
  async afterAll<T>(schedule: Promise<T>): Promise<T> {
    const tracked = schedule.finally(() => this.#schedules.delete(tracked));
    this.#schedules.add(tracked);
    while (this.#schedules.size > 0) await Promise.allSettled(this.#schedules);
    return tracked;
  }
}

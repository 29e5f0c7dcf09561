/** What concurrent experiments share, so that together they load the host no more than one would. */
import { Admission } from './admission.ts';

export class Host {
  readonly admission = new Admission();
  /** The runs under way, each with the most runs that it tolerates at once. */
  readonly running = new Map<object, number>();
  /** Additive increase, multiplicative decrease. A run that began before the last decrease does not cause another. */
  limit = Number.POSITIVE_INFINITY;
  decreases = 0;
  readonly #schedules = new Set<Promise<unknown>>();

  /** Settles like `schedule`, but only when no other is under way: what follows, such as rendering, would stall their clients. */
  async afterAll<T>(schedule: Promise<T>): Promise<T> {
    const tracked = schedule.finally(() => this.#schedules.delete(tracked));
    this.#schedules.add(tracked);
    while (this.#schedules.size > 0) await Promise.allSettled(this.#schedules);
    return tracked;
  }
}

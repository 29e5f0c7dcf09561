/** What concurrent experiments share, so that together they load the host no more than one would. */

import { plural } from '../../../util/format.ts';
import { sumOf } from '../../../util/statistics.ts';
import { ReactionTimes } from '../../run/reaction-times.ts';
import { Admission } from './admission.ts';

/** While the host has spare CPU time, a limit that holds runs back rises by one at this interval. */
const RISE_EVERY_MS = 3000;

export class Host {
  readonly admission: Admission;
  readonly reactionTimes = new ReactionTimes();
  /** The runs under way, each with the most runs that it tolerates at once. */
  readonly running = new Map<object, number>();
  /** Additive increase, multiplicative decrease. A run that began before the last decrease does not cause another. */
  limit = Number.POSITIVE_INFINITY;
  decreases = 0;
  /** For each schedule, how many of its runs have no result yet. */
  readonly remaining = new Map<object, number>();
  /** How many runs still need their pages. */
  unreported = 0;
  #hasWarned = false;
  #roseAtMs = 0;

  constructor(admission = new Admission()) {
    this.admission = admission;
  }

  /** Returns the limit for a start of so many runs. The load that lowered it may have passed long before a run ends. */
  limitFor(runs: number): number {
    const isDue = this.running.size + runs > this.limit && performance.now() - this.#roseAtMs >= RISE_EVERY_MS;
    if (isDue && this.admission.hasSpareCpu) [this.limit, this.#roseAtMs] = [this.limit + 1, performance.now()];
    return this.limit;
  }

  /** Returns what to say about an overloaded run that took `runMs`. Undefined after the first. */
  overloadWarning(why: string, runMs: number, concurrency: number): string | undefined {
    if (this.#hasWarned) return undefined;
    this.#hasWarned = true;
    const runs = sumOf([...this.remaining.values()]);
    const atOnce = Math.floor(Math.min(this.limit, concurrency));
    const minutes = Math.ceil((Math.ceil(runs / atOnce) * runMs) / 60_000);
    return `${why}; runs that this leaves undecided are repeated; the remaining ${plural(runs, 'run')} will take about ${minutes} min, ${atOnce} at a time`;
  }

  /** Whether so many runs may start together, if each tolerates `concurrency` at once. Repetitions go first. */
  admits(runs: number, concurrency: number): boolean {
    const { size } = this.running;
    if (sumOf([...this.remaining.values()]) > size) return false;
    return (
      size === 0 ||
      (size + runs <= Math.min(this.limitFor(runs), concurrency, ...this.running.values()) && this.admission.hasRoom())
    );
  }
}

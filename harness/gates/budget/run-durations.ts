/** How long the runs of a track take. */
import { quantile } from '../../../util/statistics.ts';

/** A run is expected to take as long as this fraction of the earlier ones did not exceed. */
const EXPECTED_QUANTILE = 0.8;
const OVERDUE_FACTOR = 2;

export class RunDurations {
  /** Ascending. */
  readonly #finishedMs: number[] = [];
  #longestCutOffMs = 0;

  addFinished(ms: number): void {
    this.#finishedMs.splice(this.#finishedMs.filter((each) => each < ms).length, 0, ms);
  }

  /** For a run of the new build that the time limit ended. */
  addCutOff(ms: number): void {
    this.#longestCutOffMs = Math.max(this.#longestCutOffMs, ms);
  }

  /** `leastMs` serves until a run has finished. */
  expectedMs(leastMs: number): number {
    if (this.#finishedMs.length === 0) return Math.max(leastMs, this.#longestCutOffMs);
    return quantile(this.#finishedMs, EXPECTED_QUANTILE);
  }

  /** A run that was cut off had already taken far longer than any other, so leaving it out may hide a slow cluster. */
  get isOverdue(): boolean {
    return this.#longestCutOffMs > OVERDUE_FACTOR * (this.#finishedMs.at(-1) ?? Infinity);
  }
}

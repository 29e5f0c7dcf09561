/**
 * Run-length encodes the answers on one path (a member or a key, and a type of request) as streaks of successes and of
 * failures.
 */

/**
 * A request counts as failed if its path has no success for this long after it was sent. Longer gaps also separate
 * streaks.
 */
export const RESPONSE_TIMEOUT_NS = 250e6;

/** Times are in ns. */
export interface Streak {
  readonly served: boolean;
  /** Of successes: the first and the last answer. Of failures: when the first was sent, and when the last ended. */
  readonly from: number;
  readonly until: number;
  /** The longest time between two of its successes. 0 for failures. */
  readonly gap: number;
}

export class StreakEncoder {
  readonly #emit: (streak: Streak) => void;
  readonly #joinsWithinNs: number;
  #open: { served: boolean; from: number; until: number; gap: number } | undefined;
  #lastSuccess = 0;

  /**
   * Failures that are more than `joinsWithinNs` apart are separate streaks. Add requests in the order in which they
   * ended.
   */
  constructor(emit: (streak: Streak) => void, joinsWithinNs: number) {
    this.#emit = emit;
    this.#joinsWithinNs = joinsWithinNs;
  }

  get lastSuccess(): number {
    return this.#lastSuccess;
  }

  succeeded(sentAt: number, at: number): void {
    this.waited(sentAt, at);
    const open = this.#open;
    const time = Math.max(at, this.#lastSuccess);
    this.#lastSuccess = time;
    if (open?.served === true && time - open.until <= RESPONSE_TIMEOUT_NS) {
      open.gap = Math.max(open.gap, time - open.until);
      open.until = time;
      return;
    }
    this.flush();
    this.#open = { served: true, from: time, until: time, gap: 0 };
  }

  /** Adds a request that had no answer until `until`. */
  waited(sentAt: number, until: number): void {
    if (until - Math.max(sentAt, this.#lastSuccess) > RESPONSE_TIMEOUT_NS) this.failed(sentAt, until);
  }

  failed(sentAt: number, at: number): void {
    const from = Math.max(sentAt, this.#lastSuccess);
    const until = Math.max(from, at);
    const open = this.#open;
    if (open?.served === false && from - open.until <= this.#joinsWithinNs) {
      open.from = Math.min(open.from, from);
      open.until = Math.max(open.until, until);
      return;
    }
    this.flush();
    this.#open = { served: false, from, until, gap: 0 };
  }

  /** Ends the current streak. */
  flush(): void {
    if (this.#open !== undefined) this.#emit(this.#open);
    this.#open = undefined;
  }
}

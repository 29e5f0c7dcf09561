/** How many segments a TCP sender may have in flight. Times are in ns. */

const INITIAL_WINDOW = 10;
/** The constants of RFC 9438. */
const [C, BETA] = [0.4, 0.7];
const ALPHA = (3 * (1 - BETA)) / (1 + BETA);

export interface Loss {
  readonly isTimeout: boolean;
  /** When the newest of the lost segments was sent. */
  readonly sentAt: number;
  readonly inFlight: number;
}

/** Linux's default. */
export class Cubic {
  window = INITIAL_WINDOW;
  #threshold = Number.POSITIVE_INFINITY;
  #windowAtLoss = 0;
  #reducedAt = Number.NEGATIVE_INFINITY;

  acknowledged(now: number, sentAt: number, inFlight: number): void {
    // The window grows neither during recovery, nor while the sender does not use it.
    if ((sentAt <= this.#reducedAt && this.window >= this.#threshold) || 2 * inFlight < this.window) return;
    if (this.window < this.#threshold) this.window++;
    else {
      const plateauSeconds = Math.cbrt((this.#windowAtLoss * (1 - BETA)) / C);
      const target = C * ((now - this.#reducedAt) / 1e9 - plateauSeconds) ** 3 + this.#windowAtLoss;
      this.window += Math.min(0.5, Math.max(ALPHA, target - this.window) / this.window);
    }
  }

  lost(now: number, { isTimeout, sentAt }: Loss): void {
    // All losses of one window count as one.
    if (sentAt > this.#reducedAt && this.window > 1) {
      this.#reducedAt = now;
      this.#windowAtLoss = this.window;
      this.#threshold = Math.max(2, Math.floor(BETA * Math.floor(this.window)));
      this.window = this.#threshold;
    }
    if (isTimeout) this.window = 1;
  }
}

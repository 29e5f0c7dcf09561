/** The clock of a run. Node code gets it injected, so that the same code runs in real and in virtual time. */

import type { Cluster } from '../../domain/model/cluster.ts';
import { TimerQueue } from '../../harness/clusters/common/timer-queue.ts';

/** Times are in ns since the run's start, as in a Cluster. */
export type Clock = Pick<Cluster, 'now' | 'at'>;

/** The host's monotonic clock. Until `start` is called, it counts from its creation. */
export class RealClock implements Clock {
  readonly #openedNs = process.hrtime.bigint();
  readonly #timers = new TimerQueue(() => this.#sinceOpened());
  #startNs = 0;

  /**
   * Sets time 0 to `originNs`, a value of process.hrtime.bigint(). Callbacks already scheduled keep their real time.
   */
  start(originNs: bigint): void {
    this.#startNs = Number(originNs - this.#openedNs);
  }

  now(): number {
    return this.#sinceOpened() - this.#startNs;
  }

  at(time: number, callback: () => void): void {
    this.#timers.at(time + this.#startNs, callback);
  }

  /** Cancels all callbacks. */
  close(): void {
    this.#timers.close();
  }

  #sinceOpened(): number {
    return Number(process.hrtime.bigint() - this.#openedNs);
  }
}

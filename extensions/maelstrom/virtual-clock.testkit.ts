/** Test support: a clock that advances only when the test calls `advance`. */
import { EventQueue } from '../../util/event-queue.ts';
import type { Clock } from './clock.ts';

export class VirtualClock implements Clock {
  readonly #queue = new EventQueue<() => void>();
  #now = 0;

  now(): number {
    return this.#now;
  }

  at(time: number, callback: () => void): void {
    this.#queue.push(Math.max(time, this.#now), callback);
  }

  advance(ms: number): void {
    const until = this.#now + ms * 1e6;
    while (this.#queue.nextTime <= until) {
      this.#now = this.#queue.nextTime;
      this.#queue.pop()?.();
    }
    this.#now = until;
  }
}

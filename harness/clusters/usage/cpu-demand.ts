/** Estimates from samples whether a starting member needs a CPU, and how long it has waited for one. */
import type { ReadUsage } from './usage-reader.ts';

/** A member that used this much is busy, even if a sample finds it asleep. */
const BUSY_CORES = 0.25;

export class CpuDemand {
  isBusy = true;
  /** What it got between the last two samples, up to one core. */
  cores = 0;
  /** The time in which it was runnable, less the time in which it ran. */
  waitedMs = 0;
  #waitSinceMs = 0;
  readonly #read: ReadUsage;
  #last = { atMs: performance.now(), cpuMs: 0 };
  #isReading = false;

  constructor(read: ReadUsage) {
    this.#read = read;
  }

  resetWait(): void {
    this.waitedMs = 0;
    this.#waitSinceMs = performance.now();
  }

  async sample(): Promise<void> {
    if (this.#isReading) return;
    this.#isReading = true;
    const { cpuMs, isRunnable = false } = (await this.#read('demand').catch(() => undefined)) ?? {};
    this.#isReading = false;
    const atMs = performance.now();
    if (cpuMs === undefined) return;
    const spanMs = Math.max(1, atMs - this.#last.atMs);
    this.cores = Math.min(1, (cpuMs - this.#last.cpuMs) / spanMs);
    this.isBusy = isRunnable || this.cores > BUSY_CORES;
    this.waitedMs += Math.min(spanMs, atMs - this.#waitSinceMs) * (Number(isRunnable) - this.cores);
    this.#last = { atMs, cpuMs };
  }
}

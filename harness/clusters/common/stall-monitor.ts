/**
 * Measures scheduling delay, the time that a process was runnable but not running: how late its ticks fire, minus the
 * CPU time that it used meanwhile. Delays caused by a fault are included.
 */
const TICK_MS = 100;
/** Timers are 1 to 2 ms late even on an idle machine, so delays below this threshold are ignored. */
const MIN_LATE_MS = 10;

export interface StallClocks {
  /** Monotonic time, in ns. */
  now(): number;
  /** CPU time used so far. Defaults to that of this process. */
  usedMs?(): number;
}

export class StallMonitor {
  readonly #now: () => number;
  readonly #usedMs: () => number;
  readonly #tick: NodeJS.Timeout;
  #last: number;
  #used: number;
  #lateMs = 0;

  constructor({ now, usedMs = processCpuMs }: StallClocks) {
    this.#now = now;
    this.#usedMs = usedMs;
    this.#last = now();
    this.#used = usedMs();
    this.#tick = setInterval(() => this.sample(), TICK_MS);
  }

  /** Returns the scheduling delay since the last call, in ms. */
  take(): number {
    // Attribute a stall that has just ended to this interval, although its tick fires later in this event loop turn.
    if (this.#now() - this.#last > TICK_MS * 1e6) this.sample();
    const lateMs = this.#lateMs;
    this.#lateMs = 0;
    return lateMs;
  }

  close(): void {
    clearInterval(this.#tick);
  }

  /** Records how much later than scheduled this tick ran. */
  sample(): void {
    const now = this.#now();
    const used = this.#usedMs();
    const lateMs = (now - this.#last) / 1e6 - TICK_MS - (used - this.#used);
    this.#last = now;
    this.#used = used;
    if (lateMs >= MIN_LATE_MS) this.#lateMs += lateMs;
  }
}

/** Returns the CPU time of all threads of this process. */
function processCpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

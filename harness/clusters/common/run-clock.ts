/** The clock and timers of a run in real time. Times are in ns since the run's start; until then, the clock reads 0. */
import { TimerQueue } from './timer-queue.ts';

export class RunClock {
  readonly #guarded: (callback: () => void) => void;
  readonly #timers = new TimerQueue(() => this.now());
  #origin: { readonly monotonicNs: bigint; readonly wallMs: number } | undefined;
  /** Actions requested before the run started, in order. */
  #pending: (() => void)[] = [];
  #cachedNowNs: number | undefined;

  /** `guarded` runs each timer's callback, and handles what it throws. */
  constructor(guarded: (callback: () => void) => void) {
    this.#guarded = guarded;
  }

  /** The run's start on this machine's clocks. Undefined until `start`. */
  get origin() {
    return this.#origin;
  }

  /** Sets time zero. Actions requested earlier still wait for `runPending`. */
  start(): void {
    this.#origin = { monotonicNs: process.hrtime.bigint(), wallMs: Date.now() };
  }

  runPending(): void {
    const pending = this.#pending;
    this.#pending = [];
    for (const action of pending) action();
  }

  now(): number {
    return this.#origin === undefined ? 0 : Number(process.hrtime.bigint() - this.#origin.monotonicNs);
  }

  /**
   * Returns the current time, cached for one turn of the event loop. Members started together thus share a start time,
   * and none drops messages from a member that was started a moment earlier.
   */
  cachedNow(): number {
    if (this.#cachedNowNs === undefined) {
      this.#cachedNowNs = this.now();
      setImmediate(() => (this.#cachedNowNs = undefined));
    }
    return this.#cachedNowNs;
  }

  at(time: number, callback: () => void): void {
    this.whenRunning(() => this.#timers.at(time, () => this.#guarded(callback)));
  }

  whenRunning(action: () => void): void {
    if (this.#origin === undefined) this.#pending.push(action);
    else action();
  }

  /** Cancels all timers and ignores any added later. */
  close(): void {
    this.#timers.close();
  }
}

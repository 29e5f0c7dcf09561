/**
 * Decides when the members' views are read in a real run with steps. Times are measured from a change of the faults, so
 * the interval grows with the time since then, and the error stays relative. Members take turns, so a change that all
 * of them make still shows within one tick.
 */
import { VIEW_EVERY_MS } from '../../../domain/model/plan.ts';
import { sharedInterval } from '../../host/shared-interval.ts';

/** The interval is at most this fraction of the time since the faults changed, and at most this many ticks. */
const [FRACTION, MAX_TICKS] = [1 / 12, 5];
/** One change is often followed by others, and may be undone soon. */
const AFTER_CHANGE_MS = 600;
/** What makes a cluster unsettled may be seen one interval late. */
const BEFORE_BOUND_MS = 2 * MAX_TICKS * VIEW_EVERY_MS;

export class ViewPace {
  /** The members that wait for their next read, each with the tick at which it began to, the earliest first. */
  readonly #waiting = new Map<() => void, number>();
  readonly #boundMs: number;
  readonly #isSettled: () => boolean;
  #tick = 0;
  #disturbedAtMs = Infinity;
  #changedAtMs = -Infinity;
  #settledAtMs = performance.now();
  readonly stop = sharedInterval(VIEW_EVERY_MS, () => this.#wakeDue());

  /**
   * `boundMs` is the subject's shortest bound. A late read must not make it look missed, so every tick reads all views
   * once it may expire. It cannot while `isSettled`.
   */
  constructor(boundMs: number, isSettled: () => boolean) {
    this.#boundMs = boundMs;
    this.#isSettled = isSettled;
  }

  /** Calls back when a member's next read is due. Returns a function that cancels that. */
  wait(wake: () => void): () => void {
    this.#waiting.set(wake, this.#tick);
    return () => void this.#waiting.delete(wake);
  }

  /** Call when the faults change, and when a member starts or stops. */
  disturbed(): void {
    this.changed();
    this.#disturbedAtMs = performance.now();
  }

  /** Call when a read fails, or shows something new. */
  changed(): void {
    const wasSlow = this.#ticksBetweenReads() > 1;
    this.#changedAtMs = performance.now();
    if (wasSlow) this.#wake([...this.#waiting.keys()]);
  }

  #ticksBetweenReads(): number {
    const nowMs = performance.now();
    if (nowMs - this.#changedAtMs < AFTER_CHANGE_MS) return 1;
    if (nowMs - this.#settledAtMs > this.#boundMs - BEFORE_BOUND_MS) return 1;
    return Math.max(1, Math.min(MAX_TICKS, Math.floor((FRACTION * (nowMs - this.#disturbedAtMs)) / VIEW_EVERY_MS)));
  }

  #wakeDue(): void {
    if (this.#isSettled()) this.#settledAtMs = performance.now();
    const [tick, ticks] = [++this.#tick, this.#ticksBetweenReads()];
    const inTurn = Math.floor(this.#waiting.size / ticks);
    this.#wake([...this.#waiting].flatMap(([wake, since], at) => (at < inTurn || tick - since >= ticks ? wake : [])));
  }

  #wake(due: readonly (() => void)[]): void {
    for (const wake of due) {
      this.#waiting.delete(wake);
      wake();
    }
  }
}

/**
 * Measures scheduling delay, the time that a process was runnable but not running: how late its ticks fire, minus the
 * CPU time that it used meanwhile. Delays caused by a fault are included.
 */
import { readFileSync } from 'node:fs';
import { attempt } from '../../../util/attempt.ts';
import { sharedInterval } from '../../host/shared-interval.ts';

/** For a process that runs no code under test, and so need not tell its blocking from a wait for a CPU. */
export const WITHOUT_SUBJECT = { queuedMs: () => undefined } as const;

const TICK_MS = 100;
/** Timers are 1 to 2 ms late even on an idle machine, so delays below this threshold are ignored. */
const MIN_LATE_MS = 10;

export interface StallClocks {
  /** Monotonic time, in ns. */
  now(): number;
  /** CPU time used so far. Defaults to that of this process. */
  usedMs?(): number;
  /** Time spent in the run queue so far, or undefined if unknown. Defaults to that of the main thread. */
  queuedMs?(): number | undefined;
  /** Time spent in the code under test so far, for a caller that cannot report each call with `ranSubject`. */
  subjectMs?(): number;
}

export class StallMonitor {
  readonly #now: () => number;
  readonly #usedMs: () => number;
  readonly #queuedMs: () => number | undefined;
  readonly #subjectMs: () => number;
  readonly close = sharedInterval(TICK_MS, () => this.sample());
  #last: number;
  #used: number;
  #queued: number | undefined;
  #subject: number;
  #inSubjectMs = 0;
  #lateMs = 0;

  constructor({ now, usedMs = processCpuMs, queuedMs = runQueueMs, subjectMs = () => 0 }: StallClocks) {
    this.#now = now;
    this.#usedMs = usedMs;
    this.#queuedMs = queuedMs;
    this.#queued = queuedMs();
    this.#subjectMs = subjectMs;
    this.#subject = subjectMs();
    this.#last = now();
    this.#used = usedMs();
  }

  /** Returns the scheduling delay since the last call, in ms. */
  take(): number {
    // Attribute a stall that has just ended to this interval, although its tick fires later in this event loop turn.
    if (this.#now() - this.#last > TICK_MS * 1e6) this.sample();
    const lateMs = this.#lateMs;
    this.#lateMs = 0;
    return lateMs;
  }

  /** Adds time spent in the code under test. If that blocks, the delay is its own, and not the host's. */
  ranSubject(ms: number): void {
    this.#inSubjectMs += ms;
  }

  /** Records how much later than scheduled this tick ran. */
  sample(): void {
    const now = this.#now();
    const used = this.#usedMs();
    const queued = this.#queuedMs();
    const subject = this.#subjectMs();
    this.ranSubject(subject - this.#subject);
    this.#subject = subject;
    // Without the run queue's count, blocking cannot be told from being preempted.
    const blockedMs = queued === undefined ? 0 : this.#inSubjectMs - (queued - (this.#queued ?? queued));
    const lateMs = (now - this.#last) / 1e6 - TICK_MS - Math.max(used - this.#used, blockedMs);
    this.#queued = queued;
    this.#inSubjectMs = 0;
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

export function runQueueMs(): number | undefined {
  return attempt(() => Number(readFileSync('/proc/self/schedstat', 'utf8').split(' ')[1]) / 1e6);
}

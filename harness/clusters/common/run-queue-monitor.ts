/**
 * Measures how long a program was runnable but waiting for a CPU, from Linux's per-thread schedstat. The thread with
 * the longest wait counts. On other platforms, only the controller's own timer lag reveals an overloaded machine.
 */
import { readdirSync, readFileSync } from 'node:fs';

/** Relative tolerance, because the two clocks are not read at the same instant. */
const CLOCK_TOLERANCE = 0.1;

export class RunQueueMonitor {
  readonly #pid: number | undefined;
  /** Cumulative wait by thread id, in ns. */
  #waited: ReadonlyMap<string, number> = new Map();
  #sampledAt = performance.now();

  constructor(pid: number | undefined) {
    this.#pid = pid;
  }

  /**
   * Returns the run queue wait within the last `spanMs`, in ms, or undefined if unknown. If the previous call was
   * longer ago, as when a cluster waits for other members to start, the total wait is prorated to `spanMs`.
   */
  take(spanMs: number): number | undefined {
    const before = this.#waited;
    const now = performance.now();
    const elapsedMs = now - this.#sampledAt;
    const fraction = Math.min(1, spanMs / elapsedMs);
    this.#sampledAt = now;
    this.#waited = new Map(this.#pid === undefined ? [] : waitsOf(String(this.#pid)));
    if (this.#waited.size === 0) return undefined;
    // Ignore what a thread waited before it was first seen: Linux occasionally omits threads from its lists.
    const waits = [...this.#waited].map(([thread, waited]) => (waited - (before.get(thread) ?? waited)) / 1e6);
    // A wait longer than the elapsed time means that the thread id was reused.
    const possible = waits.filter((waitedMs) => waitedMs <= elapsedMs * (1 + CLOCK_TOLERANCE));
    return possible.length === 0 ? undefined : fraction * Math.max(...possible);
  }
}

/**
 * Returns the cumulative wait of each thread of a process and its descendants, since the command may be a wrapper
 * shell.
 */
function waitsOf(pid: string): [string, number][] {
  return readOrEmpty(() => readdirSync(`/proc/${pid}/task`)).flatMap((thread) =>
    readOrEmpty(() => {
      const dir = `/proc/${pid}/task/${thread}`;
      const [, waited = ''] = readFileSync(`${dir}/schedstat`, 'utf8').split(' ');
      const children = readFileSync(`${dir}/children`, 'utf8').split(' ').filter(Boolean);
      return [[thread, Number(waited)] as [string, number], ...children.flatMap(waitsOf)];
    }),
  );
}

/** Returns [] if the read fails: a thread or process may exit at any moment, and /proc exists only on Linux. */
function readOrEmpty<T>(read: () => T[]): T[] {
  try {
    return read();
  } catch {
    return [];
  }
}

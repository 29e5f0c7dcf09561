/**
 * Measures how long a program was runnable but waiting for a CPU, from Linux's per-thread schedstat. The thread with
 * the longest wait counts. On other platforms, only the controller's own timer lag reveals an overloaded machine.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { attempt } from '../../../util/attempt.ts';

export class RunQueueMonitor {
  readonly #pid: number | undefined;
  readonly #proc: string;
  /** Cumulative wait by thread, in ns. */
  #waited: ReadonlyMap<string, number> = new Map();
  #sampledAt = performance.now();

  /** `proc` is the procfs mount point. */
  constructor(pid: number | undefined, proc = '/proc') {
    this.#pid = pid;
    this.#proc = proc;
  }

  /**
   * Returns the run queue wait within the last `spanMs`, in ms, or undefined if unknown. If the previous call was
   * longer ago, as when a cluster waits for other members to start, the total wait is prorated to `spanMs`. Linux
   * counts a wait when it ends, so the result can exceed `spanMs`.
   */
  take(spanMs: number): number | undefined {
    const before = this.#waited;
    const now = performance.now();
    const fraction = Math.min(1, spanMs / (now - this.#sampledAt));
    this.#sampledAt = now;
    this.#waited = new Map(this.#pid === undefined ? [] : waitsOf(this.#pid, this.#proc));
    if (this.#waited.size === 0) return undefined;
    // Ignore what a thread waited before it was first seen: Linux occasionally omits threads from its lists.
    const waits = [...this.#waited].map(([thread, waited]) => (waited - (before.get(thread) ?? waited)) / 1e6);
    // A negative difference means that the thread id was reused.
    return fraction * Math.max(0, ...waits);
  }
}

/** Returns the threads of a process and of its descendants, since the command may be a wrapper shell. */
export function threadsOf(pid: number, proc = '/proc'): { readonly pid: number; readonly directory: string }[] {
  return readOrEmpty(() => readdirSync(`${proc}/${pid}/task`)).flatMap((thread) => {
    const directory = `${proc}/${pid}/task/${thread}`;
    const children = readOrEmpty(() => readFileSync(`${directory}/children`, 'utf8').split(' ').filter(Boolean));
    return [{ pid, directory }, ...children.flatMap((child) => threadsOf(Number(child), proc))];
  });
}

/** Returns the cumulative wait of each thread. */
function waitsOf(pid: number, proc: string): [string, number][] {
  return threadsOf(pid, proc).flatMap(({ directory }) =>
    readOrEmpty((): [string, number][] => [
      [directory, Number(readFileSync(`${directory}/schedstat`, 'utf8').split(' ')[1])],
    ]),
  );
}

/** Returns [] if the read fails: a thread or process may exit at any moment, and /proc exists only on Linux. */
function readOrEmpty<T>(read: () => T[]): T[] {
  return attempt(read) ?? [];
}

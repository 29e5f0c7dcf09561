/**
 * Terminates a program that never yields. It runs in the simulator's thread, so only V8 can interrupt it, and the only
 * recoverable interrupt is the wall-clock timeout of `node:vm`. The limit is one of CPU time, so a timeout has two
 * outcomes:
 *
 * - The event has used the limit. It is an endless loop: the event is dropped and the simulation continues.
 * - It has not, because the process was stopped or starved. V8 has terminated healthy code at an arbitrary point, so
 *   the run is lost. Simulations are deterministic, so `rerunIfStalled` starts it again, with a longer timeout.
 */

import { performance } from 'node:perf_hooks';
import { createContext, Script } from 'node:vm';
import { UnavailableError } from '../../../util/errors.ts';

/** The CPU time after which one event counts as an endless loop. */
const FIRST_LIMIT_MS = 10_000;
/**
 * The CPU time limit once this thread has caught an endless loop: shrinking a failing plan runs the same program many
 * times.
 */
const REPEAT_LIMIT_MS = 2000;
/** The same text for both CPU limits, because it is recorded in the history, which must be deterministic. */
export const ENDLESS_LOOP_ERROR = `it computed for more than ${REPEAT_LIMIT_MS / 1000} s without a wait, as in an endless loop`;
/** Arming a timeout starts a thread, so one timeout covers a batch of events: all that begin within this time. */
const BATCH_MS = 100;
/** Wall time allowed per unit of CPU time: enough for a thread that gets 80% of a core. */
const DEFAULT_TIMEOUT_FACTOR = 1.25;
/**
 * Bounds of the factor by which a stall lengthens the timeout. The upper bound limits the delay in catching a later,
 * real loop.
 */
const [MIN_BACKOFF, MAX_BACKOFF] = [2, 4];

/** The timeout expired before the event had used its CPU time. The simulation's state is undefined. */
export class StalledError extends UnavailableError {
  constructor() {
    super('this process stalled during a simulation', undefined, 'run it again');
  }
}

const batchScript = new Script('turn()');
const context = createContext({});
let threadLimitMs = FIRST_LIMIT_MS;
let timeoutFactor = DEFAULT_TIMEOUT_FACTOR;

/**
 * Calls `next` until it returns false. A call that exceeds the CPU time limit is terminated, `onStuck` is called, and
 * the loop continues. Throws StalledError, so the entire run must be inside `rerunIfStalled`.
 */
export function runWithWatchdog(next: () => boolean, onStuck: () => void, initialLimitMs = threadLimitMs): void {
  let hasNext = true;
  let limitMs = initialLimitMs;
  context.turn = () => {
    const until = performance.now() + BATCH_MS;
    while (hasNext && performance.now() < until) hasNext = next();
  };
  while (hasNext) {
    // The earlier events of a batch have used at most BATCH_MS.
    const budgetMs = limitMs + BATCH_MS;
    const startMs = threadCpuMs();
    try {
      batchScript.runInContext(context, { timeout: Math.ceil(budgetMs * timeoutFactor) });
    } catch (error) {
      if ((error as { readonly code?: string }).code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error;
      const usedMs = threadCpuMs() - startMs;
      if (usedMs < budgetMs) {
        timeoutFactor *= Math.min(Math.max((DEFAULT_TIMEOUT_FACTOR * budgetMs) / usedMs, MIN_BACKOFF), MAX_BACKOFF);
        throw new StalledError();
      }
      threadLimitMs = REPEAT_LIMIT_MS;
      limitMs = Math.min(limitMs, threadLimitMs);
      onStuck();
    }
  }
}

/**
 * Calls `run` until it ends without a stall. The timeout grows with each attempt, so this terminates on any machine
 * that makes progress. `run` must create everything that the simulation writes to: a stall may leave it half updated.
 */
export function rerunIfStalled<T>(run: () => T): T {
  const recovery = new StallRecovery();
  try {
    for (;;) {
      try {
        return run();
      } catch (error) {
        recovery.recover(error);
      }
    }
  } finally {
    recovery.end();
  }
}

/** Like `rerunIfStalled`, for an asynchronous run. */
export async function rerunIfStalledAsync<T>(run: () => Promise<T>): Promise<T> {
  const recovery = new StallRecovery();
  try {
    for (;;) {
      try {
        return await run();
      } catch (error) {
        recovery.recover(error);
      }
    }
  } finally {
    recovery.end();
  }
}

/**
 * Resets the watchdog's state around reruns, so that the attempts of a run affect neither each other nor later runs.
 */
class StallRecovery {
  readonly #limitMs = threadLimitMs;
  #hasStalled = false;

  /** Rethrows any error but a stall. */
  recover(error: unknown): void {
    if (!(error instanceof StalledError)) throw error;
    this.#hasStalled = true;
    // A loop caught in the aborted attempt must not lower the limit for the events that precede it in the rerun.
    threadLimitMs = this.#limitMs;
  }

  end(): void {
    if (this.#hasStalled) timeoutFactor = DEFAULT_TIMEOUT_FACTOR;
  }
}

/** Returns this thread's CPU time; only differences are meaningful. */
export function threadCpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

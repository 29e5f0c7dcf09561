/**
 * Notices when something other than the plan stops a member's process, as a debugger or a job scheduler does. A stopped
 * process waits for no CPU, and a real system cannot report it. One that never continues has hung, and is not reported.
 */
import { readProcessStat } from '../../host/process-stat.ts';
import { threadsOf } from './run-queue-monitor.ts';

export const STOP_CHECK_EVERY_NS = 1e8;
/** The command may be a wrapper, and listing its descendants costs far more than checking them. */
const CHECKS_PER_LISTING = 50;

export class StopMonitor {
  readonly #pid: number;
  #processes: readonly number[] = [];
  #checks = 0;
  /** When the process was first seen stopped, in ns. */
  #since: number | undefined;

  constructor(pid: number) {
    this.#pid = pid;
  }

  /** Returns when a stop began, if it has just ended. With `isLast`, a fault takes over, which ends it too. */
  check(now: number, isLast = false): number | undefined {
    if (this.#checks++ % CHECKS_PER_LISTING === 0)
      this.#processes = [...new Set(threadsOf(this.#pid).map(({ pid }) => pid))];
    const since = this.#since;
    const isStopped = !isLast && this.#processes.some((pid) => readProcessStat(pid)?.state === 'stopped');
    this.#since = isStopped ? (since ?? now) : undefined;
    return isStopped ? undefined : since;
  }
}

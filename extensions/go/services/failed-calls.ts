/** The system calls of one process that failed, by which a busy loop and an exit on a disk error are recognized. */
import { formatExitReason } from '../../../domain/model/recorded/exit-reason.ts';
import { WasiExit } from '../../sandbox/wasm/wasi.ts';

/** Far more than a burst of messages to one peer, and a fraction of a second of CPU time. */
const [MAX_FAILURES, WINDOW_MS] = [10_000, 100];
/** How long a shutdown may take and still be attributed to a disk error. */
const SHUTDOWN_MS = 10_000;

export class FailedCalls {
  readonly #nowMs: () => number;
  /** In the current window, by call and peer. */
  readonly #counts = new Map<string, number>();
  #windowEndMs = Number.NEGATIVE_INFINITY;
  #diskErrorAtMs = Number.NEGATIVE_INFINITY;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** Counts a failure. Ends the program if it is in a busy loop, in which virtual time would hardly advance. */
  add(call: string, error: string, peerIp = 0): void {
    if (this.#nowMs() >= this.#windowEndMs) {
      this.#counts.clear();
      this.#windowEndMs = this.#nowMs() + WINDOW_MS;
    }
    const key = `${call} ${peerIp}`;
    const count = (this.#counts.get(key) ?? 0) + 1;
    this.#counts.set(key, count);
    if (count <= MAX_FAILURES) return;
    const detail = `${call} returned ${error} ${MAX_FAILURES} times within ${WINDOW_MS} ms`;
    throw new WasiExit(formatExitReason({ cause: 'busy-loop', detail }));
  }

  addDiskError(call: string, error: string): void {
    this.#diskErrorAtMs = this.#nowMs();
    this.add(call, error);
  }

  get hasRecentDiskError(): boolean {
    return this.#nowMs() - this.#diskErrorAtMs <= SHUTDOWN_MS;
  }
}

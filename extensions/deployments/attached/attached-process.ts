/** Handle for a member that belongs to the user. It can be paused, killed and restarted, but is never removed. */
import { createWriteStream, type WriteStream } from 'node:fs';
import type { MemberEvents, MemberHandle, Signal } from '../../../harness/clusters/common/deployment.ts';
import { UserError } from '../../../util/errors.ts';
import type { Platform, ProcessHandle, Server } from './platform.ts';

/** Exit reason for a member that hearsay detached from and left running. */
export const DETACHED = 'let go';

export class AttachedProcess implements MemberHandle {
  /** The stopped process might not be the one that serves clients, so a pause is confirmed with a probe. */
  readonly needsPauseProbe = true;
  /** Undefined, so that nothing kills the user's process if the run aborts. */
  readonly pid = undefined;
  readonly ended: Promise<void>;
  /** Resolves once the member is running and its process is watched for exit. Stays pending on failure. */
  readonly acquired: Promise<void>;
  readonly #platform: Platform;
  readonly #log: WriteStream;
  readonly #logAbort = new AbortController();
  /** Undefined while the process is not running. */
  #handle: ProcessHandle | undefined;
  /** Resolves to the reason for the exit. */
  readonly #exit = Promise.withResolvers<string>();
  #killedAtMs: number | undefined;
  /** Serializes signals, and delays them until the process is running. */
  #signalQueue: Promise<void>;

  /**
   * Appends the container's output to the file `log`. `acquire` resolves once the member is running and ready for
   * faults.
   */
  constructor(
    platform: Platform,
    server: Server,
    log: string,
    events: MemberEvents,
    acquire: () => Promise<ProcessHandle>,
  ) {
    this.#platform = platform;
    this.#log = createWriteStream(log, { flags: 'a' }).on('error', () => undefined);
    let infraError: UserError | undefined;
    this.ended = this.#exit.promise.then(async (exitReason) => {
      this.#logAbort.abort();
      await this.#handle?.release().catch(() => undefined);
      this.#handle = undefined;
      await new Promise<void>((resolve) => this.#log.end(resolve));
      const agoMs = this.#killedAtMs === undefined ? undefined : performance.now() - this.#killedAtMs;
      events.ended(exitReason, { infraError, agoMs });
    });
    const acquiring = acquire().then(async (handle) => {
      this.#handle = handle;
      if (handle.readUsage !== undefined) events.measurable?.(handle.readUsage);
      await platform.followLogs(server, this.#log, this.#logAbort.signal);
      void this.#handle.exited.then(this.#exit.resolve);
    });
    this.#signalQueue = acquiring.catch((error: unknown) => {
      if (error instanceof UserError) infraError = error;
      this.#exit.resolve(`its container: ${platform.reasonOf(error)}`);
    });
    this.acquired = new Promise((resolve) => acquiring.then(resolve, () => undefined));
  }

  /** No-op: only the driver communicates with a real system. */
  send(): void {}

  signal(signal: Signal): void {
    this.#signalQueue = this.#signalQueue.then(() => this.#deliver(signal));
  }

  /** Runs `action` after the queued signals, if the process is running then. */
  whileRunning(action: () => void): void {
    this.#signalQueue = this.#signalQueue.then(() => (this.#handle === undefined ? undefined : action()));
  }

  /** Detaches from the member, leaving it running, once all queued signals are delivered. */
  release(): void {
    this.#signalQueue = this.#signalQueue.then(() => this.#exit.resolve(DETACHED));
  }

  async isStopped(): Promise<boolean> {
    return (await this.#handle?.isStopped().catch(() => false)) === true;
  }

  async #deliver(signal: Signal): Promise<void> {
    const handle = this.#handle;
    if (handle === undefined) return;
    try {
      // Record the time now: the platform may respond long after the process has died.
      if (signal === 'SIGKILL') this.#killedAtMs = performance.now();
      await handle.signal(signal);
    } catch (error) {
      this.#log.write(`hearsay: ${signal} was refused: ${this.#platform.reasonOf(error)}\n`);
    }
  }
}

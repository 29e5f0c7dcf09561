/**
 * Reads a node continuously, to observe when each value arrives and to detect a hung node. A single read without a
 * response proves nothing, because it may depend on a lost message, so reads are retried until one succeeds.
 */

import { formatExitReason } from '../../domain/model/recorded/exit-reason.ts';
import { quoteOutput } from '../../util/mask.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import type { ResponseHandler } from './clients.ts';
import type { Clock } from './clock.ts';
import type { MaelstromBody } from './messages.ts';
import type { NodeRead } from './node-workload.ts';

const READ_INTERVAL_MS = 100;
const RETRY_MS = 1000;
/** A node counts as hung if no retry of a read succeeds for this long. */
const HANG_TIMEOUT_MS = 8000;

export interface ReaderOptions {
  readonly clock: Clock;
  sendRead(timeoutMs: number, onResponse: ResponseHandler): void;
  /** Parses the response to a read; undefined if it is malformed. */
  readOf(response: MaelstromBody): NodeRead | undefined;
  /** Whether a fault is active. A silent node may then be waiting for others, and does not count as hung. */
  isFaultActive(): boolean;
  onRead(view: NodeRead): void;
  failed(reason: string): void;
}

export class NodeReader {
  readonly #options: ReaderOptions;
  #polls: ((view: NodeRead) => void)[] = [];
  /** Generation counter, incremented by each read and pause so that stale callbacks are ignored. */
  #generation = 0;
  #isIdle = false;
  #isClosed = false;
  /** Whether the first attempt of a read is awaiting its response. */
  isReading = false;
  /** The result of the last read; undefined while the next one is in flight. */
  latest: NodeRead | undefined;

  constructor(options: ReaderOptions) {
    this.#options = options;
  }

  start(): void {
    this.#read();
  }

  /** Calls back with the result of the next read to start. */
  poll(callback: (view: NodeRead) => void): void {
    this.#polls.push(callback);
    if (this.#isIdle) this.#read();
  }

  /** Notes that the node has responded to the read, so its later messages are not part of serving it. */
  markResponded(): void {
    this.isReading = false;
  }

  close(): void {
    this.#isClosed = true;
    this.#generation++;
  }

  /** Starts a read, and retries it until it succeeds or the node counts as hung. */
  #read(): void {
    if (this.#isClosed) return;
    const { sendRead, readOf, isFaultActive, failed } = this.#options;
    const generation = ++this.#generation;
    const polls = this.#polls;
    this.#polls = [];
    this.#isIdle = false;
    this.isReading = true;
    this.latest = undefined;
    let silentMs = 0;
    let malformed: string | undefined;
    const send = (): void =>
      sendRead(HANG_TIMEOUT_MS, (response) => {
        if (response === undefined || generation !== this.#generation) return;
        const view = response.type === 'read_ok' ? readOf(response) : undefined;
        if (view === undefined) malformed = quoteOutput(JSON.stringify(response), 200);
        else this.#end(view, polls);
      });
    const retry = (): void => {
      silentMs = isFaultActive() ? 0 : silentMs + RETRY_MS;
      if (silentMs < HANG_TIMEOUT_MS) {
        this.#after(RETRY_MS, retry);
        // The retry no longer counts as a polling read, so seq-kv may serve it a newer state, which the node may be
        // waiting for.
        this.isReading = false;
        send();
        return;
      }
      const timeout = `${HANG_TIMEOUT_MS / 1000} s`;
      if (malformed === undefined) failed(formatExitReason({ cause: 'timeout', detail: `a read for ${timeout}` }));
      else failed(`it answered read with ${malformed}, for ${timeout}`);
    };
    this.#after(RETRY_MS, retry);
    send();
  }

  #end(view: NodeRead, polls: readonly ((view: NodeRead) => void)[]): void {
    this.isReading = false;
    this.latest = view;
    this.#generation++;
    for (const callback of polls) callback(view);
    this.#options.onRead(view);
    if (this.#polls.length > 0) this.#read();
    else {
      this.#isIdle = true;
      this.#after(READ_INTERVAL_MS, () => this.#read());
    }
  }

  /** Schedules an action, which is skipped if another read or pause has begun by then. */
  #after(delayMs: number, action: () => void): void {
    const { clock } = this.#options;
    const generation = this.#generation;
    clock.at(clock.now() + delayMs * NS_PER_MS, () => {
      if (generation === this.#generation) action();
    });
  }
}

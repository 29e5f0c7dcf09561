/**
 * The final read of the `kafka` workload. After the heal, a new consumer polls each log from its start, until it has
 * reached the last acknowledged message. Without it, a message that no poll returned could be either lost or just not
 * requested yet.
 */

import { storedOffset } from '../../domain/model/recorded/log-offsets.ts';
import type { Observation } from '../../impl/protocol.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import type { NodeClients } from './clients.ts';
import type { Clock } from './clock.ts';
import { kafka, offsetToSend, type PolledMessages, positionAfter } from './kafka.ts';
import type { Positions } from './node-workload.ts';
import type { SharedNodeContext } from './shared-context.ts';

/** Pause after a poll that made no progress. */
const RETRY_MS = 200;
/** A poll may depend on a message that was lost just before the heal, so the next one does not wait for its timeout. */
const RESEND_MS = 1000;

export interface FinalConsumerOptions {
  readonly shared: SharedNodeContext;
  readonly clock: Clock;
  readonly clients: NodeClients;
  observe(observation: Observation): void;
}

export class FinalConsumer {
  readonly #options: FinalConsumerOptions;
  readonly #positions: Positions = new Map();
  /** By log, when to poll it again unless a response comes first, ns. */
  readonly #nextPollAt = new Map<string, number>();
  #waiting: (() => void)[] = [];
  /** Until this time the run waits for the consumer, ns. */
  #deadline = Number.NEGATIVE_INFINITY;
  #isClosed = false;

  constructor(options: FinalConsumerOptions) {
    this.#options = options;
  }

  /** Whether the run must go on, because the consumer has yet to reach a message and still has time to. */
  get isPending(): boolean {
    return this.#options.clock.now() <= this.#deadline && this.#unfinishedLogs().length > 0;
  }

  start(): void {
    const { clock, shared } = this.#options;
    clock.at(Math.max(clock.now(), shared.plan.closing.healAtMs * NS_PER_MS), () => {
      this.#deadline = clock.now() + shared.settings.patienceMs * NS_PER_MS;
      this.#tick();
    });
  }

  /** Calls back once the consumer is not pending. */
  whenDone(callback: () => void): void {
    if (this.isPending) this.#waiting.push(callback);
    else callback();
  }

  close(): void {
    this.#isClosed = true;
  }

  #unfinishedLogs(): string[] {
    const { lastOffsets } = this.#options.shared;
    return [...lastOffsets].filter(([key, last]) => (this.#positions.get(key) ?? 0n) <= last).map(([key]) => key);
  }

  #tick(): void {
    if (this.#isClosed) return;
    const { clock } = this.#options;
    for (const key of this.#unfinishedLogs()) if ((this.#nextPollAt.get(key) ?? 0) <= clock.now()) this.#poll(key);
    if (!this.isPending) for (const callback of this.#waiting.splice(0)) callback();
    clock.at(clock.now() + RETRY_MS * NS_PER_MS, () => this.#tick());
  }

  #poll(key: string): void {
    const { clock, clients, shared, observe } = this.#options;
    const from = this.#positions.get(key) ?? 0n;
    const request = { type: 'poll', offsets: { [key]: offsetToSend(from) } };
    this.#nextPollAt.set(key, clock.now() + RESEND_MS * NS_PER_MS);
    clients.request(request, shared.plan.operationTimeoutMs, (response) => {
      if (this.#isClosed || response === undefined || (this.#positions.get(key) ?? 0n) !== from) return;
      this.#nextPollAt.delete(key);
      if (response.type !== 'poll_ok' || kafka.isWellFormed?.(response) !== true) return;
      const messages = (response.msgs as PolledMessages | undefined)?.[key] ?? [];
      if (messages.length > 0) observe({ kind: 'poll', key, from: storedOffset(from), messages });
      const next = positionAfter(messages, from);
      this.#positions.set(key, next);
      // Through the clock, because a simulated node responds within the call to `request`.
      if (next > from) clock.at(clock.now(), () => this.#continue(key));
    });
  }

  #continue(key: string): void {
    if (!this.#isClosed && !this.#nextPollAt.has(key) && this.#unfinishedLogs().includes(key)) this.#poll(key);
  }
}

/**
 * Publishes through one process of a member, and reports what that process delivers, by the adapter's callback or its
 * polled list.
 */

import { canonicalJson } from '../../../domain/model/canonical-json.ts';
import type { AnyClient } from '../../../domain/model/system.ts';
import type { Data, Observation, Outcome } from '../../../impl/protocol.ts';
import { type AdapterProblem, adapterProblemOf } from '../adapter-errors.ts';
import { toData } from '../adapter-rpc-client.ts';
import { ListedOrder } from './listed-order.ts';
import type { PublishedValues } from './published-values.ts';
import { setStallAwareTimeout } from './timeouts.ts';

const POLL_EVERY_MS = 25;
/** A slow list is polled less often, so that polls keep a member busy for at most half of the time. */
const MAX_PAUSE_MS = 500;
const POLL_TIMEOUT_MS = 2000;

export interface DeliveryReporterOptions {
  readonly member: string;
  /** The member in whose name a twin or clone publishes. Defaults to `member`. */
  readonly origin?: string;
  readonly life: number;
  readonly client: AnyClient;
  readonly published: PublishedValues;
  readonly pollEveryMs?: number | undefined;
  /** The system claims `total-order`, so the order of what a member replays or rewrites is reported too. */
  readonly isOrdered?: boolean | undefined;
  readonly onAdapterProblem: (problem: AdapterProblem) => void;
}

/** Records observations, with times of the run's clock. */
export interface DeliveryRecorder {
  now(): number;
  observe(time: number, observation: Observation): void;
}

const nowMs = (): number => Number(process.hrtime.bigint()) / 1e6;

interface Delivered {
  readonly value: Data;
  /** Its canonical JSON. */
  readonly json: string;
}

function deliveredOf(given: Data): Delivered {
  const value = toData(given);
  return { value, json: canonicalJson(value) };
}

export class DeliveryReporter {
  /** Whether the client holds a subscription, which closing it would end. */
  isSubscribed = false;
  readonly #options: DeliveryReporterOptions;
  /** How often this process has delivered each value, by its canonical JSON. */
  #counts = new Map<string, number>();
  readonly #order = new ListedOrder();
  /** Deliveries that came before the member was up. */
  readonly #early: ((recorder: DeliveryRecorder) => void)[] = [];
  #recorder: DeliveryRecorder | undefined;
  /** When the last successful poll was sent: what it did not list was delivered later. */
  #polledAtMs = nowMs();
  #isPolling = false;
  #isClosed = false;

  constructor(options: DeliveryReporterOptions) {
    this.#options = options;
  }

  /** Subscribes or starts to poll, unless that is done. Rejects if the member does not respond. */
  async open(): Promise<void> {
    const { client } = this.#options;
    if (this.isSubscribed || this.#isPolling || this.#isClosed) return;
    if (client.onDelivery !== undefined) {
      await client.onDelivery((value) => this.#count(deliveredOf(value), this.#options.isOrdered === true));
      this.isSubscribed = true;
    } else if (client.deliveries !== undefined) {
      await this.#poll();
      this.#isPolling = true;
      void this.#keepPolling();
    }
  }

  /** Call when the member is up. */
  start(recorder: DeliveryRecorder): void {
    this.#recorder = recorder;
    for (const report of this.#early.splice(0)) this.#report(report);
  }

  close(): void {
    this.#isClosed = true;
  }

  hasDelivered(value: Data): boolean {
    return this.#counts.has(canonicalJson(value));
  }

  ignore(value: Data): void {
    this.#options.published.ignore(value);
  }

  /** Runs a client's broadcast. `send` hands a payload to the adapter. */
  async publish(operation: number, value: Data, send: (payload: string) => Promise<Outcome>): Promise<Outcome> {
    const { member, origin = member, life, published } = this.#options;
    const { payload, sequence } = published.add(origin, life, value);
    const outcome = await send(payload);
    if (outcome.type !== 'ok') return outcome;
    this.#recorder?.observe(this.#recorder.now(), { kind: 'broadcast', operation, sequence });
    return { type: 'ok', value: { origin, life, sequence } };
  }

  /** Publishes a value that is no part of the workload. Rejects unless the member accepts it. */
  async publishUnchecked(value: string): Promise<void> {
    this.ignore(value);
    const outcome = await this.#options.client.operate?.('broadcast', value);
    if (outcome?.type === 'fail' || outcome?.type === 'info') throw new Error(outcome.error);
  }

  /** After a failure, the next `open` resumes. */
  async #keepPolling(): Promise<void> {
    const { client, pollEveryMs = POLL_EVERY_MS, onAdapterProblem } = this.#options;
    while (this.#isPolling) {
      const pauseMs = Math.max(pollEveryMs, Math.min(MAX_PAUSE_MS, nowMs() - this.#polledAtMs));
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
      if (this.#isClosed) return;
      const cancelTimeout = setStallAwareTimeout(POLL_TIMEOUT_MS, () => client.close());
      try {
        await this.#poll();
      } catch (error) {
        if (error instanceof ReferenceError) onAdapterProblem(adapterProblemOf('deliveries()', error));
        this.#isPolling = false;
      }
      cancelTimeout();
    }
  }

  async #poll(): Promise<void> {
    const { client, onAdapterProblem } = this.#options;
    const sentAtMs = nowMs();
    const values = await client.deliveries?.();
    if (!Array.isArray(values)) {
      const what = "the adapter's deliveries() did not return an array";
      onAdapterProblem({ what, hint: 'return all values that the member has delivered, or throw' });
      throw new Error(what);
    }
    this.#countList(values.map(deliveredOf));
    this.#polledAtMs = sentAtMs;
  }

  #countList(list: readonly Delivered[]): void {
    const { published, isOrdered } = this.#options;
    const broadcasts = () => list.flatMap(({ value, json }) => (published.identify(value, json) ? json : []));
    const order = isOrdered ? this.#order.update([...new Set(broadcasts())]) : undefined;
    const relist = () => this.#report((recorder) => recorder.observe(recorder.now(), { kind: 'relist' }));
    if (order !== undefined && order.change !== 'extended') relist();
    const before = this.#counts;
    this.#counts = new Map();
    for (const delivered of list) {
      this.#count(delivered, order?.added.has(delivered.json) === true, this.#polledAtMs);
      // The values between the new ones are not reported, which must not look like a gap.
      if (order?.change === 'unstable' && !before.has(delivered.json)) relist();
    }
  }

  /**
   * A restarted member may list or replay what it had before, so only a repeat within one process is a duplicate. With
   * `needsPosition`, such a replay is reported as well.
   */
  #count({ value, json }: Delivered, needsPosition: boolean, notBeforeMs?: number): void {
    const { member, life, published } = this.#options;
    const count = (this.#counts.get(json) ?? 0) + 1;
    this.#counts.set(json, count);
    const broadcast = published.identify(value, json);
    if (broadcast === undefined) return;
    this.#report((recorder) => {
      const reported = published.reportedBy(member, life);
      if (count <= (reported.get(json) ?? 0)) {
        if (needsPosition) recorder.observe(recorder.now(), { kind: 'redeliver', ...broadcast });
        return;
      }
      reported.set(json, count);
      // In this order, a stall between the two clock readings widens the bounds instead of shifting them.
      const time = recorder.now();
      const bound = notBeforeMs !== undefined && { withinMs: Math.ceil(nowMs() - notBeforeMs) };
      recorder.observe(time, { kind: 'deliver', ...broadcast, ...bound });
    });
  }

  #report(report: (recorder: DeliveryRecorder) => void): void {
    if (this.#recorder === undefined) this.#early.push(report);
    else if (!this.#isClosed) report(this.#recorder);
  }
}

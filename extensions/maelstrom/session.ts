/**
 * hearsay's session with one node: sends Maelstrom's init, topology and client requests, and interprets the responses.
 */

import { NOTHING_TO_REQUEST } from '../../domain/model/history.ts';
import { formatExitReason } from '../../domain/model/recorded/exit-reason.ts';
import { higher, isOffset } from '../../domain/model/recorded/log-offsets.ts';
import type { Data, Observation, Outcome } from '../../impl/protocol.ts';
import { endsProcesses } from '../../nemesis/registry.ts';
import { quoteOutput } from '../../util/mask.ts';
import { elementOf } from '../../workloads/node-workloads.ts';
import { type ClientDirectory, NodeClients, type Request } from './clients.ts';
import type { Clock } from './clock.ts';
import { FinalConsumer } from './final-consumer.ts';
import type { MaelstromBody, MaelstromMessage } from './messages.ts';
import type { NodeRead, Positions } from './node-workload.ts';
import { NodeReader } from './reader.ts';
import { NO_SUCH_KEY, PRECONDITION_FAILED } from './services.ts';
import type { SharedNodeContext } from './shared-context.ts';

/** Timeout for the response to `init`. It is long because some programs compile themselves first. */
const INIT_TIMEOUT_MS = 25_000;
/** Maelstrom's definite error codes: the operation did not happen and never will. Any other code is indeterminate. */
const DEFINITE_ERRORS: readonly unknown[] = [1, 10, 11, 12, 14, 20, 21, 22, 30];
/** Hint for a failed `topology` request, which programs for other workloads do not handle. */
const WORKLOAD_HINT = '; a program of another workload needs its name, such as --workload g-set';

export interface SessionOptions {
  readonly shared: SharedNodeContext;
  readonly clock: Clock;
  readonly directory: ClientDirectory;
  readonly member: string;
  readonly life: number;
  write(message: MaelstromMessage): void;
  /** Called once the program has acknowledged `init` and, if the workload has one, `topology`. */
  ready(): void;
  reply(operation: number, outcome: Outcome): void;
  observe(observation: Observation): void;
  /** Called if the program violated the protocol or hangs; it must then be terminated. */
  failed(reason: string): void;
}

export class Session {
  readonly #options: SessionOptions;
  readonly #clients: NodeClients;
  readonly #reader: NodeReader | undefined;
  readonly #finalConsumer: FinalConsumer | undefined;
  /** The last message to a client that lacked `in_reply_to`, for error messages. */
  #unsolicited: MaelstromBody | undefined;
  readonly #positions: Positions = new Map();
  /** Elements that reads have returned so far. */
  readonly #seenElements = new Set<number>();
  #isClosed = false;
  /** Appended to the failure reason if the program exits now. */
  hint = '';

  constructor(options: SessionOptions) {
    this.#options = options;
    const { shared, clock, directory, member, write, failed, observe } = options;
    const { settings, workload } = shared;
    this.#clients = new NodeClients({ clock, directory, node: member, maxConcurrent: settings.clients, write });
    if (shared.plan.workloads[0]?.hasFinalRead === true)
      this.#finalConsumer = new FinalConsumer({ shared, clock, clients: this.#clients, observe });
    const { readOf } = workload;
    if (readOf === undefined) return;
    this.#reader = new NodeReader({
      clock,
      readOf,
      failed,
      sendRead: (timeoutMs, onResponse) => this.#clients.request({ type: 'read' }, timeoutMs, onResponse),
      isFaultActive: () => this.#isFaultActive(),
      onRead: (view) => this.#onRead(view),
    });
  }

  /** Whether the node is currently serving a polling read. */
  get isReading(): boolean {
    return this.#reader?.isReading === true;
  }

  /** The result of the last read; undefined while a read is pending. Empty if the workload has no reads. */
  get view(): NodeRead | Record<string, never> | undefined {
    if (this.#finalConsumer?.isPending === true) return undefined;
    return this.#reader === undefined ? {} : this.#reader.latest;
  }

  /** Sends `init` and `topology`, as Maelstrom does, and then reports the node as ready. */
  handshake(): void {
    const { shared, member, ready } = this.#options;
    const { roster, topology, workload } = shared;
    const sendTopology = (): void => this.#handshakeStep({ type: 'topology', topology }, ready, WORKLOAD_HINT);
    const next = workload.hasTopology === true ? sendTopology : ready;
    this.#handshakeStep({ type: 'init', node_id: member, node_ids: roster }, next);
  }

  /** Starts reading the node continuously. */
  start(): void {
    this.#reader?.start();
    this.#finalConsumer?.start();
  }

  /** Calls back with the result of a new read; with an empty view if the workload has no reads. */
  poll(callback: (view: NodeRead | Record<string, never>) => void): void {
    if (this.#finalConsumer !== undefined) this.#finalConsumer.whenDone(() => callback({}));
    else if (this.#reader === undefined) callback({});
    else this.#reader.poll(callback);
  }

  /** Inspects a message from the node to a client. */
  onClientMessage(body: MaelstromBody): void {
    if (body.in_reply_to === undefined) this.#unsolicited = body;
    else if (body.type === 'read_ok') this.#reader?.markResponded();
  }

  operate(id: number, f: string, value: Data): void {
    const { shared, member, life, reply } = this.#options;
    const { workload, workloadName, sent, plan } = shared;
    // Wait for a free client for at most half the timeout, which leaves the other half for the response.
    this.#clients.acquire(plan.operationTimeoutMs / 2, (isAcquired) => {
      if (this.#isClosed) return;
      if (!isAcquired) {
        reply(id, { type: 'fail', error: 'not sent: its client still waited for an earlier answer' });
        return;
      }
      const element = elementOf(workloadName, id, value);
      if (element !== undefined) sent.set(element, { origin: member, originLife: life, value });
      const request = workload.request(element, value, { f, positions: this.#positions });
      if (request === undefined) {
        this.#clients.release();
        reply(id, { type: 'fail', error: NOTHING_TO_REQUEST, nothingToDo: true });
        return;
      }
      this.#clients.request(request, plan.operationTimeoutMs, (response) => {
        this.#clients.release();
        // Without a response (timeout, or the member exited), the code that issued the operation decides its outcome.
        if (response !== undefined) this.#complete(id, element, this.#outcomeOf(request, response, element));
      });
    });
  }

  /** Cancels all pending requests. Nothing is reported afterwards. */
  close(): void {
    this.#isClosed = true;
    this.#reader?.close();
    this.#finalConsumer?.close();
    this.#clients.close();
  }

  /** Sends one handshake request, and fails the node unless it responds with the matching `_ok` type. */
  #handshakeStep(step: Request, next: () => void, hint = ''): void {
    this.hint = hint;
    this.#clients.request(step, INIT_TIMEOUT_MS, (response) => {
      if (this.#isClosed) return;
      const expected = `${step.type}_ok`;
      if (response?.type === expected) {
        this.hint = '';
        next();
        return;
      }
      const received = JSON.stringify(response ?? this.#unsolicited)?.slice(0, 200);
      const cause = received === undefined ? 'does it flush its stdout?' : `without in_reply_to it sent ${received}`;
      const detail = `${step.type} with ${expected} within ${INIT_TIMEOUT_MS / 1000} s (${cause})${hint}`;
      if (response === undefined) this.#options.failed(formatExitReason({ cause: 'timeout', detail }));
      else this.#options.failed(`it must answer ${step.type} with ${expected}, and answered ${received}${hint}`);
    });
  }

  #complete(id: number, element: number | undefined, outcome: Outcome): void {
    const { observe, reply } = this.#options;
    if (outcome.type === 'ok' && element !== undefined)
      observe({ kind: 'broadcast', operation: id, sequence: element });
    reply(id, outcome);
  }

  #outcomeOf(request: Request, response: MaelstromBody, element: number | undefined): Outcome {
    if (request.type === 'read' && response.code === NO_SUCH_KEY) return { type: 'ok', value: { value: null } };
    if (response.type === 'error') {
      const error = `error ${response.code}: ${quoteOutput(String(response.text ?? ''), 200)}`;
      // A compare-and-set that found a different value is a no-op, not an availability failure.
      if (request.type === 'cas' && [NO_SUCH_KEY, PRECONDITION_FAILED].includes(response.code as number))
        return { type: 'fail', error: 'the key held another value', nothingToDo: true };
      return { type: DEFINITE_ERRORS.includes(response.code) ? 'fail' : 'info', error };
    }
    if (response.type !== `${request.type}_ok`) {
      return { type: 'info', error: `it answered ${request.type} with ${response.type}` };
    }
    const { workload, lastOffsets } = this.#options.shared;
    if (workload.isWellFormed?.(response) === false) {
      return { type: 'info', error: `it answered ${request.type} with ${quoteOutput(JSON.stringify(response), 200)}` };
    }
    if (request.type === 'send' && isOffset(response.offset)) {
      const key = String(request.key);
      lastOffsets.set(key, higher(BigInt(response.offset), lastOffsets.get(key) ?? 0n));
    }
    if (element !== undefined) {
      return { type: 'ok', value: { origin: this.#options.member, life: this.#options.life, sequence: element } };
    }
    const requestFields = workload.onResponse?.(request, response, this.#positions);
    const { type: _, in_reply_to: __, msg_id: ___, ...value } = { ...response, ...requestFields };
    return Object.keys(value).length === 0 ? { type: 'ok' } : { type: 'ok', value };
  }

  #onRead(view: NodeRead): void {
    if (!('values' in view)) return;
    const { shared, observe } = this.#options;
    for (const element of view.values) {
      if (this.#seenElements.has(element)) continue;
      this.#seenElements.add(element);
      const sent = shared.sent.get(element);
      // An element that no client sent is a phantom, which the check of the final views reports.
      if (sent !== undefined) observe({ kind: 'deliver', ...sent, sequence: element });
    }
  }

  #isFaultActive(): boolean {
    const nowMs = this.#options.clock.now() / 1e6;
    return this.#options.shared.plan.faults.some((fault) => {
      // A killed node only starts to boot when its fault ends, so allow for the init timeout.
      const untilMs = fault.untilMs + (endsProcesses(fault) ? INIT_TIMEOUT_MS : 0);
      return fault.atMs <= nowMs && nowMs < untilMs;
    });
  }
}

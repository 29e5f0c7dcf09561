/** Invokes the plan's operations on schedule and records each completion as `ok`, `fail` or `info`, as in Jepsen. */

import type { Cluster } from '../../domain/model/cluster.ts';
import {
  type CompletionLine,
  type HistorySink,
  type InvokeLine,
  MEMBER_DOWN,
  NOTHING_TO_REQUEST,
  TIMEOUT_ERROR,
} from '../../domain/model/history.ts';
import type { Plan, PlannedOperation } from '../../domain/model/plan.ts';
import { isApiOperation } from '../../domain/model/systems/api.ts';
import type { Outcome } from '../../impl/protocol.ts';
import { PLAN_LIMITS } from '../../nemesis/contract/plan-limits.ts';
import { quoteOutput } from '../../util/mask.ts';
import { NS_PER_MS } from '../../util/time-units.ts';

const RUN_ENDED = 'run ended';
/** Checkers read these, so they are never masked. */
const OWN_ERRORS = [MEMBER_DOWN, TIMEOUT_ERROR, NOTHING_TO_REQUEST, RUN_ENDED];
/** How early a cluster with `schedule` gets an operation: longer than the controller pauses under a heavy load. */
const LEAD_MS = 500;
/** It gets the operations of this much time at once. */
const BATCH_MS = 100;
/** A member counts as up until its exit is reported, so an operation that comes back must not be retried at once. */
const RETRY_MS = 10;

type Operation = PlannedOperation & Pick<InvokeLine, 'isCheck'>;
export type UnplannedOperation = Omit<Operation, 'id'> & { readonly id?: number };

interface Request {
  readonly operation: Operation;
  readonly onRejected?: (() => void) | undefined;
  readonly onEnd?: ((outcome: Outcome) => void) | undefined;
  /** The member's twin or clone, if the request goes there. */
  readonly copy?: string | undefined;
}

interface PendingOperation extends Request {
  readonly process: number;
  readonly sentAt: number;
  readonly deadline: number;
}

export class ClientPool {
  readonly #plan: Plan;
  readonly #cluster: Cluster;
  readonly #record: HistorySink;
  readonly #isUp: (member: string) => boolean;
  readonly #route: (member: string) => string | undefined;
  readonly #operations: readonly PlannedOperation[];
  #next = 0;
  #stopped = false;
  #hasEnded = false;
  /** Those that the cluster was given to send, and has not confirmed. */
  readonly #scheduled = new Map<number, Request>();
  /** Insertion order is deadline order, because all operations have the same timeout. */
  readonly #pending = new Map<number, PendingOperation>();
  /** Idle client processes, by member. */
  readonly #idle = new Map<string, number[]>();
  #processes = 0;
  #done = 0;
  #hasTimer = false;
  #nextId: number | undefined;

  /** `route` returns the copy that gets a member's next request, if any does. */
  constructor(
    plan: Plan,
    cluster: Cluster,
    record: HistorySink,
    isUp: (member: string) => boolean,
    route: (member: string) => string | undefined = () => undefined,
  ) {
    this.#route = route;
    this.#plan = plan;
    this.#cluster = cluster;
    this.#record = record;
    this.#isUp = isUp;
    this.#operations = plan.operations
      .filter((operation) => !isApiOperation(operation))
      .sort((a, b) => a.atMs - b.atMs || a.id - b.id);
  }

  get done(): number {
    return this.#done;
  }

  get pending(): number {
    return this.#pending.size + this.#scheduled.size;
  }

  begin(): void {
    this.#schedule();
  }

  #schedule(): void {
    const next = this.#operations[this.#next];
    if (next === undefined || this.#stopped) return;
    const { atMs } = next;
    // Whether a later operation is sent at all depends on when the heal comes.
    if (this.#cluster.schedule === undefined || atMs >= this.#plan.closing.healAtMs)
      this.#cluster.at(atMs * NS_PER_MS, () => this.#takeDue(atMs, (due) => this.#invokeAll(due)));
    else {
      const untilMs = Math.min(atMs + BATCH_MS, this.#plan.closing.healAtMs);
      this.#cluster.at((atMs - LEAD_MS) * NS_PER_MS, () => this.#takeDue(untilMs, (due) => this.#sendAhead(due)));
    }
  }

  #takeDue(untilMs: number, send: (due: readonly PlannedOperation[]) => void): void {
    const first = this.#next;
    while ((this.#operations[this.#next]?.atMs ?? Number.POSITIVE_INFINITY) <= untilMs) this.#next++;
    if (!this.#stopped) send(this.#operations.slice(first, this.#next));
    this.#schedule();
  }

  #invokeAll(operations: readonly PlannedOperation[]): void {
    for (const operation of operations) if (!this.#stopped) this.#invoke({ operation });
  }

  #sendAhead(operations: readonly PlannedOperation[]): void {
    const byMember = new Map<string, Request[]>();
    for (const operation of operations) {
      const copy = this.#route(operation.member);
      if (copy !== undefined || this.#isUp(operation.member))
        byMember.getOrInsertComputed(copy ?? operation.member, () => []).push({ operation, copy });
      else this.#invokeWhenDue({ operation });
    }
    for (const [member, requests] of byMember) this.#handOver(member, requests);
  }

  /** The member may be up by then. */
  #invokeWhenDue(request: Request, notBefore = 0): void {
    this.#cluster.at(Math.max(request.operation.atMs * NS_PER_MS, notBefore), () => {
      if (!this.#stopped || request.onRejected !== undefined) this.#invoke(request);
    });
  }

  #handOver(member: string, requests: readonly Request[]): void {
    const timed = requests.map((request) => {
      const { id, atMs, channel, f, value } = request.operation;
      this.#scheduled.set(id, request);
      return { id, at: atMs * NS_PER_MS, channel, f, value };
    });
    this.#cluster.schedule?.(member, timed);
  }

  /** Invokes a broadcast that is not in the plan, and returns its unique value. */
  broadcast(member: string, channel: string, onRejected: () => void): string {
    const [id, atMs] = [this.#takeId(), this.#cluster.now() / NS_PER_MS];
    const value = `${member}:${id}`;
    const operation = { id, atMs, member, workload: 'broadcast', channel, f: 'broadcast', value };
    this.#invoke({ operation, onRejected });
    return value;
  }

  /** Invokes an operation now. Without an ID it gets the next free one. */
  send(operation: UnplannedOperation, onEnd?: Request['onEnd']): void {
    const request = { operation: { ...operation, id: operation.id ?? this.#takeId() }, onEnd };
    const copy = this.#cluster.schedule && this.#route(operation.member);
    if (copy === undefined) this.#invoke(request);
    else this.#handOver(copy, [{ ...request, copy }]);
  }

  /** Whether the history is about to have more operations than can be read back. */
  get isFull(): boolean {
    return (this.#nextId ?? 0) > 0.99 * PLAN_LIMITS.operations;
  }

  #takeId(): number {
    this.#nextId ??= this.#plan.operations.reduce((next, { id }) => Math.max(next, id + 1), 0);
    return this.#nextId++;
  }

  #invoke(request: Request): void {
    const { id, member, channel, f, value } = request.operation;
    if (!this.#isUp(member)) {
      // Nothing was sent, so the operation certainly did not take effect.
      const time = this.#cluster.now();
      this.#open(request, time);
      this.#complete(id, { type: 'fail', error: MEMBER_DOWN }, time);
    } else if (this.#cluster.schedule !== undefined) this.#handOver(member, [request]);
    else {
      this.#open(request, this.#cluster.now());
      this.#cluster.invoke(member, id, channel, f, value);
      this.#watchDeadlines();
    }
  }

  sent(op: number, time: number): void {
    const request = this.#scheduled.get(op);
    if (request === undefined) return;
    this.#scheduled.delete(op);
    this.#open(request, time);
    if (this.#hasEnded) this.#complete(op, { type: 'info', error: RUN_ENDED }, time);
    else this.#watchDeadlines();
  }

  unsent(op: number): void {
    const request = this.#scheduled.get(op);
    if (request === undefined) return;
    this.#scheduled.delete(op);
    this.#invokeWhenDue({ ...request, copy: undefined }, this.#cluster.now() + RETRY_MS * NS_PER_MS);
  }

  #open({ operation, onRejected, onEnd, copy }: Request, time: number): void {
    const { id: op, member, workload, channel, f, value, isCheck } = operation;
    const process = this.#idle.get(member)?.pop() ?? this.#processes++;
    const planned = operation.atMs * NS_PER_MS;
    const line: InvokeLine = { type: 'invoke', time, process, op, member, workload, channel, f, value, planned };
    this.#write(isCheck ? { ...line, isCheck } : line, copy);
    // If the news that it was sent came late, so does the response.
    const deadline = this.#cluster.now() + this.#plan.operationTimeoutMs * NS_PER_MS;
    this.#pending.set(op, { operation, process, sentAt: time, deadline, onRejected, onEnd, copy });
  }

  #write(line: InvokeLine | CompletionLine, copy: string | undefined): void {
    this.#record(copy === undefined ? line : { ...line, copy });
  }

  /** Keeps a single timer, for the oldest pending operation, which is the next to time out. */
  #watchDeadlines(): void {
    if (this.#hasTimer) return;
    const oldest = this.#pending.values().next().value;
    if (oldest === undefined) return;
    this.#hasTimer = true;
    this.#cluster.at(oldest.deadline, () => {
      this.#hasTimer = false;
      const now = this.#cluster.now();
      for (const [op, pending] of this.#pending) {
        if (pending.deadline > now) break;
        this.#complete(op, { type: 'info', error: TIMEOUT_ERROR }, now);
      }
      this.#watchDeadlines();
    });
  }

  reply(_member: string, op: number, outcome: Outcome, time: number): void {
    this.#complete(op, outcome, time);
  }

  /** Completes the operations of a member or a copy as `info`: after a crash they may or may not have taken effect. */
  memberDown(member: string, time: number): void {
    this.#giveUp('member went down', time, ({ operation, copy }) => (copy ?? operation.member) === member);
  }

  stopInvoking(): void {
    this.#stopped = true;
  }

  /** Completes all operations as `info` at the end of the run, also those that turn out to be sent after it. */
  abandon(time: number): void {
    this.#stopped = true;
    this.#giveUp(
      RUN_ENDED,
      time,
      ({ operation: { id, atMs } }) => !this.#scheduled.has(id) || atMs * NS_PER_MS <= time,
    );
    this.#hasEnded = true;
  }

  #giveUp(error: string, time: number, isConcerned: (request: Request) => boolean): void {
    // Without a confirmation, nothing shows that an operation was not sent.
    for (const [op, request] of this.#scheduled)
      if (isConcerned(request)) this.sent(op, Math.min(request.operation.atMs * NS_PER_MS, this.#cluster.now()));
    // Crashes are often reported late, so the operation may have been sent after the crash time.
    for (const [op, pending] of this.#pending)
      if (isConcerned(pending)) this.#complete(op, { type: 'info', error }, Math.max(time, pending.sentAt));
  }

  #complete(op: number, outcome: Outcome, time: number): void {
    const pending = this.#pending.get(op);
    if (pending === undefined) return;
    this.#pending.delete(op);
    const { operation, process, onRejected, copy } = pending;
    if (onRejected === undefined) this.#done++;
    else if (outcome.type === 'fail') this.#cluster.at(this.#cluster.now(), onRejected);
    const { member, f } = operation;
    if (outcome.type === 'ok') {
      const { type, value } = outcome;
      this.#write(
        value === undefined ? { type, time, process, op, member, f } : { type, time, process, op, member, f, value },
        copy,
      );
    } else {
      const noOp = outcome.type === 'fail' && outcome.nothingToDo === true ? { value: { nothingToDo: true } } : {};
      const error = OWN_ERRORS.includes(outcome.error)
        ? outcome.error
        : outcome.error && quoteOutput(`${outcome.error}`);
      this.#write({ type: outcome.type, time, process, op, member, f, ...noOp, error }, copy);
    }
    // As in Jepsen, a process is retired after an `info`.
    if (outcome.type !== 'info') this.#idle.getOrInsertComputed(member, () => []).push(process);
    pending.onEnd?.(outcome);
  }
}

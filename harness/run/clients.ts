/** Invokes the plan's operations on schedule and records each completion as `ok`, `fail` or `info`, as in Jepsen. */

import { addTo } from '../../impl/primitives/entries.ts';
import type { Outcome } from '../../impl/protocol.ts';
import type { Cluster } from '../model/cluster.ts';
import { type HistorySink, MEMBER_DOWN, TIMEOUT_ERROR } from '../model/history.ts';
import type { Plan, PlannedOperation } from '../model/plan.ts';
import { isApiOperation } from '../model/systems/api.ts';

const NS_PER_MS = 1e6;

interface PendingOperation {
  readonly operation: PlannedOperation;
  readonly process: number;
  readonly deadline: number;
  readonly onRejected: (() => void) | undefined;
}

export class ClientPool {
  readonly #plan: Plan;
  readonly #cluster: Cluster;
  readonly #record: HistorySink;
  readonly #isUp: (member: string) => boolean;
  readonly #operations: readonly PlannedOperation[];
  #next = 0;
  #stopped = false;
  /** Insertion order is deadline order, because all operations have the same timeout. */
  readonly #pending = new Map<number, PendingOperation>();
  /** Idle client processes, by member. */
  readonly #idle = new Map<string, number[]>();
  #processes = 0;
  #done = 0;
  #hasTimer = false;
  #nextId: number | undefined;

  constructor(plan: Plan, cluster: Cluster, record: HistorySink, isUp: (member: string) => boolean) {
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
    return this.#pending.size;
  }

  begin(): void {
    this.#schedule();
  }

  #schedule(): void {
    const next = this.#operations[this.#next];
    if (next !== undefined && !this.#stopped) this.#cluster.at(next.atMs * NS_PER_MS, () => this.#issueDue(next.atMs));
  }

  #issueDue(atMs: number): void {
    for (;;) {
      const operation = this.#operations[this.#next];
      if (operation === undefined || operation.atMs > atMs || this.#stopped) break;
      this.#next++;
      this.#invoke(operation);
    }
    this.#schedule();
  }

  /** Invokes a broadcast that is not in the plan, and returns its unique value. */
  broadcast(member: string, channel: string, onRejected: () => void): string {
    this.#nextId ??= this.#plan.operations.reduce((next, { id }) => Math.max(next, id + 1), 0);
    const [id, atMs] = [this.#nextId++, this.#cluster.now() / NS_PER_MS];
    const value = `${member}:${id}`;
    this.#invoke({ id, atMs, member, workload: 'broadcast', channel, f: 'broadcast', value }, onRejected);
    return value;
  }

  #invoke(operation: PlannedOperation, onRejected?: () => void): void {
    const { id: op, member, workload, channel, f, value } = operation;
    const process = this.#idle.get(member)?.pop() ?? this.#processes++;
    const time = this.#cluster.now();
    const planned = operation.atMs * NS_PER_MS;
    this.#record({ type: 'invoke', time, process, op, member, workload, channel, f, value, planned });
    const deadline = time + this.#plan.operationTimeoutMs * NS_PER_MS;
    this.#pending.set(op, { operation, process, deadline, onRejected });
    if (!this.#isUp(member)) {
      // Nothing was sent, so the operation certainly did not take effect.
      this.#complete(op, { type: 'fail', error: MEMBER_DOWN }, time);
      return;
    }
    this.#cluster.invoke(member, op, channel, f, value);
    this.#watchDeadlines();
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

  /** Completes the member's pending operations as `info`: after a crash they may or may not have taken effect. */
  memberDown(member: string, time: number): void {
    for (const [op, { operation, deadline }] of this.#pending) {
      if (operation.member !== member) continue;
      // Crashes are often reported late, so the operation may have been sent after the crash time.
      const sentAt = deadline - this.#plan.operationTimeoutMs * NS_PER_MS;
      this.#complete(op, { type: 'info', error: 'member went down' }, Math.max(time, sentAt));
    }
  }

  stopInvoking(): void {
    this.#stopped = true;
  }

  /** Completes all pending operations as `info` at the end of the run. */
  abandon(time: number): void {
    this.#stopped = true;
    for (const op of [...this.#pending.keys()]) this.#complete(op, { type: 'info', error: 'run ended' }, time);
  }

  #complete(op: number, outcome: Outcome, time: number): void {
    const pending = this.#pending.get(op);
    if (pending === undefined) return;
    this.#pending.delete(op);
    const { operation, process, onRejected } = pending;
    if (onRejected === undefined) this.#done++;
    else if (outcome.type === 'fail') this.#cluster.at(this.#cluster.now(), onRejected);
    const line = { time, process, op, member: operation.member, f: operation.f };
    if (outcome.type === 'ok') {
      const { value } = outcome;
      this.#record(value === undefined ? { type: 'ok', ...line } : { type: 'ok', ...line, value });
    } else {
      const noOp = outcome.type === 'fail' && outcome.nothingToDo === true ? { value: { nothingToDo: true } } : {};
      this.#record({ type: outcome.type, ...line, ...noOp, error: outcome.error });
    }
    // As in Jepsen, a process is retired after an `info`.
    if (outcome.type !== 'info') addTo(this.#idle, operation.member, process);
  }
}

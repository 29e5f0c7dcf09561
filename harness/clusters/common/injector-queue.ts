/** Passes changes of the active faults to one injector, one at a time, and reports when each took effect. */
import { isDeepStrictEqual } from 'node:util';
import type { AppliedLine } from '../../../domain/model/history.ts';
import { FAULT_MARGIN_MS } from '../../../domain/model/recorded/applied-faults.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { FaultInjector } from './deployment.ts';

type Faults = readonly PlannedFault[];

export interface InjectorEvents {
  /** Returns the time since the start of the run, in ns. */
  now(): number;
  applied(line: AppliedLine): void;
  failed(error: Error): void;
}

interface Change {
  readonly since: number;
  readonly active: Faults;
  readonly events: readonly Pick<AppliedLine, 'fault' | 'event'>[];
}

const has = (faults: Faults, id: string): boolean => faults.some((fault) => fault.id === id);

export class InjectorQueue {
  readonly injector: FaultInjector;
  readonly #events: InjectorEvents;
  /** The changes that have not taken effect, oldest first. */
  readonly #pending: Change[] = [];
  #applied: Faults = [];
  #settled: Promise<void> = Promise.resolve();
  #isClosed = false;

  constructor(injector: FaultInjector, events: InjectorEvents) {
    this.injector = injector;
    this.#events = events;
  }

  /** Resolves once all that is queued is done. Never rejects. */
  get settled(): Promise<void> {
    return this.#settled;
  }

  change(active: Faults): void {
    const before = this.#pending.at(-1)?.active ?? this.#applied;
    if (isDeepStrictEqual(active, before)) return;
    const events = [
      ...before.filter(({ id }) => !has(active, id)).map(({ id }) => ({ fault: id, event: 'end' as const })),
      ...active.filter(({ id }) => !has(before, id)).map(({ id }) => ({ fault: id, event: 'start' as const })),
    ];
    const change = { since: this.#events.now(), active, events };
    this.#pending.push(change);
    this.#enqueue(() => this.#apply(change));
  }

  restarted(member: string): void {
    this.#enqueue(() => this.injector.restarted(member, this.#applied));
  }

  /** Reports the oldest changes that are overdue, at most `count`. */
  reportOverdue(count: number): void {
    for (const { since, events } of this.#pending.slice(0, count).filter((change) => this.#isOverdue(change))) {
      for (const event of events)
        this.#events.applied({ type: 'applied', time: this.#events.now(), since, ...event, status: 'pending' });
    }
  }

  /** Drops all that has not begun. */
  close(): void {
    this.#isClosed = true;
  }

  /**
   * An injector that has fallen behind goes straight to the latest change. A fault that is over by then is skipped,
   * since it would act outside its interval and delay all later ones.
   */
  async #apply(oldest: Change): Promise<void> {
    if (this.#pending[0] !== oldest) return;
    const changes = this.#isOverdue(oldest) ? [...this.#pending] : [oldest];
    const [before, { active }] = [this.#applied, changes.at(-1) ?? oldest];
    const firstStart = changes.find(({ events }) => events.some(({ fault }) => has(active, fault))) ?? oldest;
    await this.injector.apply(active, (this.#events.now() - firstStart.since) / NS_PER_MS);
    this.#applied = active;
    const time = this.#events.now();
    for (const { since, events } of this.#pending.splice(0, changes.length)) {
      for (const { fault, event } of events) {
        const line = { type: 'applied', time, since, fault, event } as const;
        if (has(before, fault) || has(active, fault)) this.#events.applied(line);
        else if (event === 'start') this.#events.applied({ ...line, status: 'skipped' });
      }
    }
  }

  #isOverdue({ since }: Change): boolean {
    return this.#events.now() - since > FAULT_MARGIN_MS * NS_PER_MS;
  }

  #enqueue(action: () => Promise<void>): void {
    this.#settled = this.#settled
      .then(() => (this.#isClosed ? undefined : action()))
      .catch((error) => this.#events.failed(error instanceof Error ? error : new Error(String(error))));
  }
}

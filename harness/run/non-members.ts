/**
 * Starts and stops the processes outside the roster (model/plans/non-members.ts), and records that. Their events never
 * become lines of members, so the rest of the run and its analysis do not see them.
 */

import type { Cluster, StartOptions } from '../../domain/model/cluster.ts';
import type { HistorySink, NonMemberLine } from '../../domain/model/history.ts';
import { type NonMember, nonMembersOf, type PlanOfNonMembers } from '../../domain/model/plans/non-members.ts';
import { serverActionOf } from '../../nemesis/dependency.ts';
import { invariant } from '../../util/errors.ts';
import type { LifecycleState } from './members/member.ts';

interface Process extends NonMember {
  state: LifecycleState;
  boot: number;
  /** A start that waits for the previous process to exit. */
  next?: (() => void) | undefined;
}

export class NonMembers {
  readonly #processes: ReadonlyMap<string, Process>;
  readonly #record: HistorySink;
  /** Undefined before the run, and once it is being stopped. */
  #cluster: Cluster | undefined;

  constructor(plan: PlanOfNonMembers, record: HistorySink) {
    const servers = plan.faults.filter(serverActionOf).map(({ server = '' }) => ({ name: server }));
    const all = nonMembersOf(plan, servers);
    this.#processes = new Map(all.map((one) => [one.name, { ...one, state: 'down', boot: 0 }]));
    this.#record = record;
  }

  /** A dependency runs already. If a fault is to stop it, its process becomes one of the run. */
  begin(cluster: Cluster): void {
    this.#cluster = cluster;
    for (const { name, kind } of this.#processes.values()) if (kind === 'dependency') this.start(name);
  }

  has(name: string): boolean {
    return this.#processes.has(name);
  }

  isUp(name: string): boolean {
    return this.#get(name).state === 'up';
  }

  originalOf(name: string): string | undefined {
    return this.#processes.get(name)?.original;
  }

  start(name: string, options: Partial<StartOptions> = {}, life = 1): void {
    const process = this.#get(name);
    if (process.state === 'stopping') process.next = () => this.start(name, options, life);
    if (process.state !== 'down' || this.#cluster === undefined) return;
    process.state = 'starting';
    this.#write(process, this.#cluster.now(), 'start');
    const hasState = process.kind === 'dependency' && process.boot > 0;
    this.#cluster.start(name, life, ++process.boot, hasState, { seeds: [], version: 'old', ...options });
  }

  stop(name: string): void {
    const process = this.#get(name);
    process.next = undefined;
    if (process.state === 'down' || process.state === 'stopping') return;
    process.state = 'stopping';
    this.#cluster?.kill(name);
  }

  /** Dependencies outlive the members, which could fail without them. */
  stopAll(): void {
    for (const { name, kind } of this.#processes.values()) if (kind !== 'dependency') this.stop(name);
    this.#cluster = undefined;
  }

  up(name: string, time: number): void {
    const process = this.#get(name);
    if (process.state === 'starting') process.state = 'up';
    this.#write(process, time, 'up', { address: this.#cluster?.addressOf?.(name) });
  }

  down(name: string, time: number, reason: string): void {
    const process = this.#get(name);
    const { state, next } = process;
    process.state = 'down';
    process.next = undefined;
    if (state === 'stopping') this.#write(process, time, 'stop');
    else this.#write(process, time, 'crash', { reason });
    next?.();
  }

  #get(name: string): Process {
    const process = this.#processes.get(name);
    invariant(process !== undefined, `unknown process ${name}`);
    return process;
  }

  /** A foreign member has lines of its own, which histories of every version can hold. */
  #write(
    { name, kind }: NonMember,
    time: number,
    event: NonMemberLine['event'],
    details: Pick<NonMemberLine, 'address' | 'reason'> = {},
  ): void {
    if (kind !== 'foreign') this.#record({ type: 'non-member', time, name, event, ...details });
    else if (event === 'up' || event === 'crash')
      this.#record({ type: 'foreign', time, member: name, event, ...details });
  }
}

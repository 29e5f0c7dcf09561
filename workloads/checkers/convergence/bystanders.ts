/**
 * Tells the faults that leave two members alone: the crash, pause or isolation of others, while a majority stays
 * connected. Times are in ns.
 */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import { downAt } from '../../../domain/facts/membership/durations.ts';
import { type Partition, partitionsOf } from '../../../domain/facts/membership/truth.ts';
import type { ViewSource } from '../../../domain/facts/membership/view-periods.ts';
import { entryAt, type ViewHistory } from '../../../domain/facts/views.ts';
import { whyTooFewRun } from '../../../domain/model/plans/groups.ts';
import { seedsOf } from '../../../domain/model/plans/seeds.ts';
import { targetsOf } from '../../../nemesis/contract/fault.ts';
import { processOf } from '../../../nemesis/registry.ts';
import type { RecoveryScope } from '../common/recovery-intervals.ts';

export class Bystanders {
  readonly #context: CheckContext;
  readonly #members: readonly string[];
  /** The members that each fault takes from the others, by its id. A fault that is not here affects everyone. */
  readonly #away = new Map<string, readonly string[]>();
  readonly #hasMajority = new Map<string, boolean>();
  /** By member: each time at which a fault or an exit took it away. */
  readonly #leftAt = new Map<string, number[]>();
  readonly #accusers = new Map<string, string[]>();
  readonly #views: ViewHistory;

  constructor(context: CheckContext, { views, separations }: ViewSource) {
    const { plan, timeline } = context;
    this.#context = context;
    this.#views = views;
    this.#members = [...timeline.uptimes.keys()];
    for (const fault of plan.faults) if (processOf(fault)) this.#away.set(fault.id, targetsOf(fault));
    for (const partition of separations ? partitionsOf(separations, this.#members) : []) {
      const minority = minorityOf(partition, this.#members);
      if (minority !== undefined) this.#away.set(partition.window.id, minority);
    }
    const add = (name: string, time: number) => this.#leftAt.getOrInsertComputed(name, () => []).push(time);
    for (const { id, from } of timeline.faults) for (const name of this.#away.get(id) ?? []) add(name, from);
    for (const [name, uptimes] of timeline.uptimes)
      for (const time of uptimes.map(downAt)) if (time < Infinity) add(name, time);
  }

  /**
   * Returns the members whose faults affect a view. Besides the two, a member that was evicted may need its first seed
   * to join again, and an accusation may stand until the accuser is back.
   */
  involvedIn(observer: string, subject: string): string[] {
    const seeds = [observer, subject].flatMap((name) => seedsOf(name, this.#members, new Set()).slice(0, 1));
    const accusers = this.#accusers.getOrInsertComputed(subject, () =>
      [...this.#leftAt].flatMap(([name, times]) =>
        times.some((time) => this.#accuses(name, subject, time)) ? name : [],
      ),
    );
    return [...new Set([observer, subject, ...seeds, ...accusers])].filter((name) => this.#leftAt.has(name)).sort();
  }

  #accuses(member: string, subject: string, time: number): boolean {
    const boot = this.#context.timeline.uptimes.get(member)?.findLastIndex(({ from }) => from < time) ?? -1;
    const entry = entryAt(this.#views.of(member, subject, boot)?.entries ?? [], time);
    return entry !== undefined && entry.status !== 'alive';
  }

  ignoredBy(involved: readonly string[]): NonNullable<RecoveryScope['ignores']> {
    return (cause, from, until) => {
      // A member's first start affects everyone.
      if (this.#context.timeline.uptimes.get(cause)?.[0]?.from === until) return false;
      const away = this.#context.timeline.uptimes.has(cause) ? [cause] : this.#away.get(cause);
      return away !== undefined && !away.some((name) => involved.includes(name)) && this.#keepsMajority(from, until);
    };
  }

  #keepsMajority(from: number, until: number): boolean {
    const { plan, timeline } = this.#context;
    return this.#hasMajority.getOrInsertComputed(`${from} ${until}`, () => {
      const end = Math.min(until, timeline.finalAt ?? timeline.lastTime);
      const active = timeline.faults.filter((fault) => fault.from <= end && fault.until >= from);
      const away = new Set(active.flatMap(({ id }) => this.#away.get(id) ?? []));
      const running = this.#members.filter((name) => !away.has(name) && timeline.upThroughout(name, from, end));
      return whyTooFewRun(plan, this.#members, running) === undefined;
    });
  }
}

/** Returns undefined unless a majority keeps all its links, and hears nothing from the rest. */
function minorityOf(partition: Partition, members: readonly string[]): string[] | undefined {
  const side = members.map((name) => partition.sideOf(name).members).find(({ size }) => 2 * size > members.length);
  if (side === undefined || partition.blocksAnyAmong(side)) return undefined;
  const rest = members.filter((name) => !side.has(name));
  const [anyone = ''] = side;
  return rest.some((name) => partition.sideOf(name).reaches.has(anyone)) ? undefined : rest;
}

/**
 * Tells the faults that leave two members alone: the crash, pause or isolation of others, while a majority stays
 * connected. Times are in ns.
 */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import { type Partition, partitionsOf } from '../../../domain/facts/membership/truth.ts';
import type { ViewSource } from '../../../domain/facts/membership/view-periods.ts';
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

  constructor(context: CheckContext, { separations }: ViewSource) {
    this.#context = context;
    this.#members = [...context.timeline.uptimes.keys()];
    for (const fault of context.plan.faults) if (processOf(fault)) this.#away.set(fault.id, targetsOf(fault));
    for (const partition of separations ? partitionsOf(separations, this.#members) : []) {
      const minority = minorityOf(partition, this.#members);
      if (minority !== undefined) this.#away.set(partition.window.id, minority);
    }
  }

  /** Returns the two and their first seeds, since a member that was evicted may have to join again. */
  involvedIn(...pair: readonly string[]): string[] {
    const seeds = pair.flatMap((name) => seedsOf(name, this.#members, new Set()).slice(0, 1));
    return [...new Set([...pair, ...seeds])].sort();
  }

  ignoredBy(involved: readonly string[]): NonNullable<RecoveryScope['ignores']> {
    return (cause, from, until) => {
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
  const majority = [...(side ?? [])];
  const rest = members.filter((name) => !side?.has(name));
  const isHeard = rest.some((name) => partition.sideOf(name).reaches.has(majority[0] ?? name));
  return isHeard || majority.some((a) => majority.some((b) => a !== b && partition.blocks(a, b))) ? undefined : rest;
}

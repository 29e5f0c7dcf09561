/**
 * Finds the broadcasts or decisions that were overdue when a fault began. The final check misses them if that fault
 * repairs them, or makes their members faulty. A member is correct here until it loses its state. Times are in ns.
 */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import type { ObserveLine } from '../../../domain/model/history.ts';
import { servingMembers } from '../../../domain/model/plans/groups.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { type BoundBefore, boundBefore } from '../common/earlier-bounds.ts';
import type { Exemptions } from '../common/exemptions.ts';
import { type RecoveryGroup, recoveryIntervals } from '../common/recovery-intervals.ts';
import { recoveryWidening } from '../common/recovery-widening.ts';

interface Progress {
  /** The lines by which members accepted or delivered it. Each obliges all others while its member is correct. */
  readonly lines: ObserveLine[];
  readonly deliveredAt: Map<string, number>;
}

export interface OverdueDelivery {
  readonly dueLine: ObserveLine;
  /** Those that lacked it at `time`, the last moment of an interval between severe faults. */
  readonly members: readonly string[];
  readonly time: number;
  readonly isPartial: boolean;
  readonly stall: string | undefined;
}

export class OverdueDeliveries {
  readonly #context: CheckContext;
  readonly #channel: CheckedChannel;
  readonly #boundBefore: BoundBefore;
  readonly #honest: ReadonlySet<string>;
  /** By instance. It is null once all members have delivered it in time. */
  readonly #instances = new Map<number, Progress | null>();

  constructor(context: CheckContext, channel: CheckedChannel) {
    const { plan, conditions } = context;
    this.#context = context;
    this.#channel = channel;
    this.#boundBefore = boundBefore(context, [channel], 'deliveryMs');
    const members = plan.faults.length > 0 ? servingMembers(plan) : [];
    this.#honest = new Set(members.map(({ name }) => name).filter((name) => !conditions.byzantine.includes(name)));
  }

  add(instance: number, line: ObserveLine, isDelivery: boolean): void {
    if (line.life > 1 || !this.#honest.has(line.member) || this.#instances.get(instance) === null) return;
    const create = (): Progress => ({ lines: [], deliveredAt: new Map() });
    const { lines, deliveredAt } = this.#instances.getOrInsertComputed(instance, create) as Progress;
    lines.push(line);
    if (isDelivery && !deliveredAt.has(line.member)) deliveredAt.set(line.member, line.time);
    if (deliveredAt.size < this.#honest.size) return;
    if (line.time - (lines[0]?.time ?? 0) <= this.#boundBefore(0) * NS_PER_MS) this.#instances.set(instance, null);
  }

  /** Returns the first miss of each instance. */
  find(exemptions: Exemptions): Map<number, OverdueDelivery> {
    const found = new Map<number, OverdueDelivery>();
    const property = this.#channel.role === 'consensus' ? 'consensus-termination' : 'broadcast-safety';
    const widening = recoveryWidening(this.#context, this.#channel, property, 'deliveryMs');
    // The others may need an exempt member for a quorum.
    for (const group of recoveryIntervals(this.#context, this.#boundBefore, exemptions, widening).groups)
      if (group.exempt.length === 0) this.#addMisses(found, group);
    return found;
  }

  #addMisses(found: Map<number, OverdueDelivery>, { intervals, boundMs, isFaultFree }: RecoveryGroup): void {
    const { timeline } = this.#context;
    const waiting = [...this.#instances].flatMap(([instance, one]) => (one ? { instance, ...one } : [])).reverse();
    let open: typeof waiting = [];
    for (const [from, until] of intervals) {
      // The bound of the final check begins after the last fault, however mild.
      if (until === timeline.healedAt && isFaultFree) break;
      const time = until - 1;
      const dueBy = time - boundMs * NS_PER_MS;
      const correct = [...this.#honest].filter(
        (name) => timeline.ranThroughout(name, from, from) && (timeline.lifeEndedAt(name, 1) ?? Infinity) > time,
      );
      while ((waiting.at(-1)?.lines[0]?.time ?? Infinity) < dueBy) open.push(...waiting.splice(-1));
      open = open.filter(({ instance, lines, deliveredAt }) => {
        const members = correct.filter((name) => (deliveredAt.get(name) ?? Infinity) > time);
        if (members.length === 0 || (found.has(instance) && found.get(instance)?.stall === undefined)) return false;
        const dueLine = lines.find((line) => line.time < dueBy && correct.includes(line.member));
        if (dueLine === undefined) return true;
        const stall = timeline.delays.explainDelay(Math.max(from, dueLine.time), time, boundMs);
        found.set(instance, { dueLine, members, time, isPartial: members.length < correct.length, stall });
        return stall !== undefined;
      });
    }
  }
}

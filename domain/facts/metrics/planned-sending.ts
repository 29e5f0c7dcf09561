/**
 * Counts latencies from the planned sending. A client that waits for a slow response sends its next requests once the
 * service is fast again, so their own latencies hide the wait (coordinated omission).
 */

import { countBefore } from '../../../impl/primitives/search-sorted.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { Lag } from '../../model/results/lag.ts';
import type { CheckContext } from '../checker.ts';
import { TIMER_RESOLUTION_MS } from './declarations/load.ts';
import type { Sending } from './sink.ts';

export class PlannedSending implements Sending {
  readonly #context: CheckContext;
  readonly #scopeLists = new Map<string, readonly string[]>();

  constructor(context: CheckContext) {
    this.#context = context;
  }

  delayOf(op: number): number {
    const { invokedAt, plannedAt } = this.#context.facts.operations;
    const delay = invokedAt.get(op) - plannedAt.get(op);
    return delay > TIMER_RESOLUTION_MS * NS_PER_MS ? delay : 0;
  }

  /** A request that was planned during a fault may have been sent only after it. */
  scopes(op: number, channel: number): readonly string[] {
    const { facts, timeline, channels } = this.#context;
    const { operations } = facts;
    if (this.delayOf(op) === 0) return operations.scopes(op, channel);
    const time = operations.plannedAt.get(op);
    const faults = timeline.faults.filter(({ from, until }) => from <= time && time < until);
    const own = [channels[channel]?.name ?? [], operations.workload(op), faults.map(({ kind }) => `during:${kind}`)];
    const scopes = this.#scopeLists.getOrInsertComputed(own.join(), () => own.flat());
    return operations.withPhase(scopes, time);
  }

  /** Returns what caused most of the delay, or undefined if every request was sent on time. */
  lag(): Lag | undefined {
    const { facts, timeline } = this.#context;
    const blocks = timeline.stalls.blocking.besides(timeline.stalls);
    const causeOf = (planned: number, delay: number): Lag => {
      const middle = planned + delay / 2;
      const block = blocks[countBefore(blocks.length, (index) => (blocks[index]?.until ?? 0) < middle)];
      const stalled = timeline.stalls.lost(planned, planned + delay);
      if (block !== undefined && block.since <= middle && block.ms * NS_PER_MS > stalled)
        return { by: 'adapter', ...(block.call !== undefined && { call: block.call }) };
      return { by: 2 * stalled >= delay ? 'host' : 'hearsay' };
    };
    const causes = new Map<string, { readonly lag: Lag; weight: number }>();
    for (let op = 0; op < facts.operations.size; op++) {
      const delay = this.delayOf(op);
      if (delay === 0) continue;
      const lag = causeOf(facts.operations.plannedAt.get(op), delay);
      // A few long delays change a percentile more than many short ones.
      causes.getOrInsertComputed(lag.call ?? lag.by, () => ({ lag, weight: 0 })).weight += delay ** 2;
    }
    return [...causes.values()].sort((a, b) => b.weight - a.weight)[0]?.lag;
  }
}

/**
 * The load of a store whose cost is measured. In the workload `register`, the number of writes in a short window is
 * left to chance, and the state grows with the length of the run. Both would look like an effect of the cluster's size.
 */

import { fieldsOf } from '../../domain/facts/data-fields.ts';
import type { Plan, PlannedOperation } from '../../domain/model/plan.ts';
import { MAX_KEYS } from '../../domain/model/workload.ts';

/** These are the workload's own proportions, with its conflicting writes. */
const CYCLE = ['write', 'read', 'write', 'read', 'write', 'delete', 'write', 'read', 'write', 'read', 'write'];
export const SHORT_WARM_UP_MS = 10_000;

/** Returns the number of keys, which is what the shortest warm-up can write. */
const keysAt = (ratePerSecond: number): number =>
  Math.min(MAX_KEYS, Math.ceil((ratePerSecond * SHORT_WARM_UP_MS) / 1000));

/** Writes every key once, and then repeats `CYCLE` over the keys in turn. Times and members stay as they are. */
export function withFixedMix(plan: Plan, hasKeyPerMember = false): Plan {
  const keys = keysAt(plan.workloads.find(({ name }) => name === 'register')?.ratePerSecond ?? 0);
  let [sent, writes] = [0, 0];
  const operations = plan.operations.map((operation): PlannedOperation => {
    if (operation.workload !== 'register') return operation;
    const { member } = operation;
    const f = (sent >= keys && CYCLE[(sent - keys) % CYCLE.length]) || 'write';
    sent++;
    // Reads and deletes keep their distance from the writes, whose propagation is timed.
    const key = hasKeyPerMember ? member : `k${(writes + (f === 'write' ? 0 : keys >> 1)) % keys}`;
    return f === 'write'
      ? { ...operation, f, value: { key, value: `${member}#${writes++}` } }
      : { ...operation, f: hasKeyPerMember ? 'read' : f, value: { key } };
  });
  return { ...plan, operations };
}

export const writtenKeysOf = ({ operations }: Plan): number =>
  new Set(operations.filter(({ f }) => f === 'write').map(({ value }) => fieldsOf(value).key)).size;

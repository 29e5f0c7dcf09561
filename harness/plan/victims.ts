import type { Plan } from '../../domain/model/plan.ts';
import { linksOf, targetsOf } from '../../nemesis/contract/fault.ts';

/**
 * Returns the targets of the first fault that has any; of a partition, its smaller side. A role is resolved only in the
 * run.
 */
export function victimsOf({ faults, members }: Plan): readonly string[] {
  const sets = faults.map((fault) => {
    const links = linksOf(fault);
    if (fault.role !== undefined || links === 'all') return [];
    const [block] = links ?? [];
    return block === undefined ? targetsOf(fault) : block.from.length <= block.to.length ? block.from : block.to;
  });
  return sets.find(({ length }) => length > 0 && length < members.length) ?? [];
}

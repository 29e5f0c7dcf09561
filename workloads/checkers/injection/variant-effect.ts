/**
 * A variant may cut links that a correct system does not use: followers send nothing to each other, so a bridge at the
 * leader blocks no message. The first variant has the partition as it was requested, and must show that it works.
 */
import type { CheckContext } from '../../../domain/facts/checker.ts';
import { isSecondFault } from '../../../nemesis/contract/fault.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';

/** Returns the partitions that were injected, and that need not have seen a message. */
export function variedPartitions({ plan, timeline }: CheckContext): PlannedFault[] {
  if ((plan.variant?.number ?? 1) === 1) return [];
  return plan.faults.filter(
    (fault) =>
      fault.type === 'partition' &&
      // The first variant may have another kind of second fault.
      !isSecondFault(fault) &&
      fault.found?.members.length !== 0 &&
      timeline.faults.some(({ id }) => id === fault.id),
  );
}

/**
 * Keeps a sparse load from missing the running members altogether, which would leave its properties without evidence.
 */

import type { WorkloadContext, WorkloadOperation } from '../../domain/model/workload.ts';
import { targetsOf } from '../../nemesis/contract/fault.ts';
import { effectOf, type PlannedFault } from '../../nemesis/registry.ts';
import { startedBy } from '../../workloads/open-loop.ts';

/**
 * If every operation goes to a member that the plan has taken down at its time, sends them to running members instead.
 */
export function withRunningMembers(
  operations: readonly WorkloadOperation[],
  context: WorkloadContext,
  faults: readonly PlannedFault[],
): readonly WorkloadOperation[] {
  const outages = faults.filter((fault) => effectOf(fault).process !== undefined);
  const isDown = (member: string, atMs: number): boolean =>
    outages.some((fault) => fault.atMs <= atMs && atMs <= fault.untilMs && targetsOf(fault).includes(member));
  if (!operations.every(({ member, atMs }) => isDown(member, atMs))) return operations;
  return operations.map((operation) => {
    const running = startedBy(context, operation.atMs).find((member) => !isDown(member, operation.atMs));
    return { ...operation, member: running ?? operation.member };
  });
}

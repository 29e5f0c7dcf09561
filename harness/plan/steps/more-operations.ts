/** Plans the operations that a run with steps needs beyond those of its plan. */

import type { Declarations } from '../../../domain/model/claims/channel-claims.ts';
import { declarationOf } from '../../../domain/model/claims/declarations.ts';
import type { Plan, PlannedOperation } from '../../../domain/model/plan.ts';
import type { WorkloadContext } from '../../../domain/model/workload.ts';
import { withKeyPerMember } from '../../../workloads/register.ts';
import { workloads } from '../../../workloads/registry.ts';

export function moreOperations(
  { channels }: Plan,
  protocols: Declarations,
  workload: string,
  context: WorkloadContext,
): Omit<PlannedOperation, 'id'>[] {
  const { channel } = context;
  const drawn = workloads.get(workload)?.plan(context) ?? [];
  const planned = channels.find(({ name }) => name === channel);
  const { hasKeyPerMember } = (planned && declarationOf(planned, protocols.values())) ?? {};
  const operations = workload === 'register' && hasKeyPerMember ? withKeyPerMember(drawn, context) : drawn;
  return operations.map((one) => ({ ...one, workload, channel }));
}

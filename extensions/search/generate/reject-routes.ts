/**
 * Reject routes matter only beside a crash or a partition, and excuse nothing, so a search adds them to some plans that
 * have one.
 */

import { isGoService } from '../../../domain/model/claims/declarations.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { faultId } from '../../../nemesis/arguments.ts';
import { endsProcesses, isPartitionFault, processEndOf } from '../../../nemesis/registry.ts';
import { rejectRoutes } from '../../../nemesis/reject-routes.ts';
import { split } from '../../../util/rng.ts';
import { withFaults } from '../shrink/smaller-plan.ts';
import type { Target } from './target.ts';

const REJECTING_FRACTION = 0.25;

export function withRejectRoutes(plan: Plan, { isSimulated, subjects, kinds, excluded }: Target): Plan {
  const { type } = rejectRoutes;
  const { faults, members, closing, seed } = plan;
  if (!isSimulated || !subjects.some(isGoService) || kinds?.includes(type) === false || excluded?.includes(type))
    return plan;
  // A host failure is there to test a silent peer.
  if (faults.some((fault) => fault.type === type || processEndOf(fault)?.isSilent)) return plan;
  if (!faults.some((fault) => endsProcesses(fault) || isPartitionFault(fault))) return plan;
  if (split(seed, type).next() >= REJECTING_FRACTION) return plan;
  const targets = members.map(({ name }) => name);
  return withFaults(plan, [{ id: faultId(type, 0), type, targets, atMs: 0, untilMs: closing.healAtMs }, ...faults]);
}

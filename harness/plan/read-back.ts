/** Decides whether a real system's writes are read back at every member, which is how their propagation is timed. */

import { isBlocking } from '../../domain/facts/recovery/schedule.ts';
import { declarationOf } from '../../domain/model/claims/declarations.ts';
import type { Plan } from '../../domain/model/plan.ts';
import type { AnyDeclaration } from '../../impl/protocol.ts';

/** About a fifth of a core for a driver that reads over HTTP. */
const READS_PER_SECOND = 300;

/** Returns the plan with read-back, if it has data of a real system. */
export function withReadBack(plan: Plan): Plan {
  if (plan.systemData === undefined) return plan;
  return { ...plan, systemData: { readsPerSecond: READS_PER_SECOND, ...plan.systemData } };
}

/** Like `withReadBack`, except where the reads would only add load, or the adapter wants none. */
export function withDefaultReadBack(plan: Plan, protocols: readonly AnyDeclaration[]): Plan {
  const [system] = plan.channels.map((channel) => declarationOf(channel, protocols));
  if (system === undefined || plan.systemData?.isCompared !== true) return plan;
  const { probing, claims } = system;
  // A leader or a shard's owner answers such reads, so they do not show when a write reaches the member that is asked.
  const isForwarded =
    claims.some(({ property, strength }) => property === 'linearizability' && strength !== 'none') ||
    (probing !== false && probing?.shards !== undefined);
  if (plan.systemData.hasLocalReads !== true && (probing === false || isForwarded)) return plan;
  // A system that wants no probes, or has a key for each member, gets no more keys.
  const hasKeys =
    probing !== false && !system.hasKeyPerMember && plan.workloads.some(({ name }) => name === 'register');
  const testsReadRepair = hasKeys && plan.faults.some(isBlocking);
  return withReadBack(testsReadRepair ? { ...plan, systemData: { ...plan.systemData, testsReadRepair } } : plan);
}

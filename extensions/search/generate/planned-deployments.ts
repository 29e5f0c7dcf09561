/** Plans the deployments of a search of a real system. */

import type { Plan } from '../../../domain/model/plan.ts';
import { deploymentTimeMs } from '../../../harness/plan/deployment-time.ts';
import type { RequestedFault } from '../../../harness/plan/plan-request.ts';
import type { AnyDeclaration } from '../../../impl/protocol.ts';
import { targetsOf } from '../../../nemesis/contract/fault.ts';
import { isFounding } from '../../../nemesis/discovery.ts';
import { changesAddress, isPermanent, type PlannedFault, processEndOf } from '../../../nemesis/registry.ts';
import { rollout } from '../../../nemesis/rollout.ts';
import { UserError } from '../../../util/errors.ts';
import { sampleDeployments } from './deployment.ts';
import type { FaultChoice } from './weighted-faults.ts';

/** How often deployments are sampled again if they do not fit the system, its backend or each other. */
const MAX_ATTEMPTS = 20;

/**
 * In the simulator a process starts at once, so a step is given this fraction of the system's `restartMs`. Later steps
 * still wait for it.
 */
const SIMULATED_STEP_FRACTION = 1 / 3;

export interface DeploymentChoice extends FaultChoice {
  readonly system: AnyDeclaration;
  /**
   * Plans are for the simulator, where each virtual second costs CPU time, and are kept short. Real processes accept
   * them too.
   */
  readonly isSimulated?: boolean | undefined;
  /** Every plan has a rollout to a new version. */
  readonly isUpgrade?: boolean | undefined;
}

/** Returns the faults of the deployments, if any, and the length of the fault phase, which is at least `minTimeMs`. */
export function planDeployments(
  seed: string,
  { system, kinds: chosen, excluded, supports, isSimulated, isUpgrade }: DeploymentChoice,
  members: readonly string[],
  minTimeMs: number,
  planOf: (faults: readonly RequestedFault[], timeMs: number) => Plan,
): { readonly faults: readonly PlannedFault[]; readonly timeMs: number } {
  const kinds = isUpgrade === true ? [...(chosen ?? []), rollout.type] : chosen;
  const fraction = isSimulated === true ? SIMULATED_STEP_FRACTION : 1;
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    const requested = sampleDeployments(seed, { members, subjects: [system], excluded }, kinds, attempt);
    if (requested.length === 0) break;
    if (isUpgrade === true && !requested.some(({ nemesis }) => nemesis.type === rollout.type)) continue;
    const timeMs = Math.max(minTimeMs, Math.ceil(fraction * deploymentTimeMs(requested, members.length, system)));
    try {
      const { faults } = planOf(requested, timeMs);
      if (faults.every(supports) && !targetsRemovedMember(faults)) return { faults, timeMs };
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
    }
  }
  return { faults: [], timeMs: minTimeMs };
}

/** Whether a member that one fault removes is also stopped by another, so that one of the two may have no effect. */
function targetsRemovedMember(faults: readonly PlannedFault[]): boolean {
  const stops = faults.filter((fault) => processEndOf(fault) !== undefined && fault.role === undefined);
  return stops
    .filter(isPermanent)
    .some((removal) =>
      stops.some((other) => other !== removal && targetsOf(other).some((name) => targetsOf(removal).includes(name))),
    );
}

/**
 * Drops the fault `founder` if that member leaves, may be removed by an operator, or loses its state or address:
 * without seeds it is then alone by design.
 */
export function withoutLostFounder(faults: readonly PlannedFault[]): readonly PlannedFault[] {
  const isLost = (name: string): boolean =>
    faults.some((fault) => {
      const end = processEndOf(fault);
      const losesIdentity = end !== undefined && (end.back === 'without-state' || changesAddress(fault));
      return (losesIdentity || fault.type === 'operator') && targetsOf(fault).includes(name);
    });
  return faults.filter((fault) => !(isFounding(fault) && targetsOf(fault).some(isLost)));
}

/** The search space for a user's program. */

import type { Plan } from '../../../domain/model/plan.ts';
import type { PlanRequest, SettingOverride } from '../../../harness/plan/plan-request.ts';
import type { Capability } from '../../../nemesis/contract/capabilities.ts';
import type { Nemesis } from '../../../nemesis/contract/nemesis.ts';

export interface ProgramSpace {
  readonly workload: string;
  /** Fault kinds. Defaults to those that every program must survive. */
  readonly faults?: readonly string[] | undefined;
  readonly overrides?: readonly SettingOverride[] | undefined;
}

/**
 * Programs have no disk in the simulator, and tolerate Byzantine members only if the user says so. Maelstrom's
 * challenges kill no nodes, so many programs never resend old values to a restarted node.
 */
const NOT_FOR_PROGRAMS: readonly Capability[] = ['disk', 'system-calls', 'byzantine', 'kill'];

/** Whether plans may also lose nodes permanently. */
export const mayLoseNodes = ({ faults }: ProgramSpace): boolean => faults?.includes('kill') === true;

/** Returns the nemeses for a search of the program, with their program-specific intensities where they define any. */
export function nemesesFor({ faults }: ProgramSpace, nemeses: readonly Nemesis[]): readonly Nemesis[] {
  return nemeses
    .filter(({ type, needs }) => faults?.includes(type) ?? !needs.some((need) => NOT_FOR_PROGRAMS.includes(need)))
    .map((nemesis) =>
      nemesis.sampleForProgram === undefined ? nemesis : { ...nemesis, sample: nemesis.sampleForProgram },
    );
}

/** Returns the fields of a plan request that differ for a user's program. */
export function programRequest(
  program: ProgramSpace | undefined,
): Pick<PlanRequest, 'firstNumber' | 'workloads' | 'overrides'> {
  if (program === undefined) return { workloads: undefined, overrides: [] };
  return { firstNumber: 0, workloads: [program.workload], overrides: program.overrides ?? [] };
}

/**
 * In liveness mode, makes the topology a full mesh: a program may send only to its neighbours, and some stay isolated.
 */
export function withAllNeighbours(plan: Plan): Plan {
  if (plan.closing.core === undefined) return plan;
  const channels = plan.channels.map((channel) => ({
    ...channel,
    settings: { ...channel.settings, topology: 'total' },
  }));
  return { ...plan, channels };
}

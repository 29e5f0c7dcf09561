/** Which faults have `applied` lines, and how late they may be. */
import { serverActionOf } from '../../../nemesis/dependency.ts';
import { isDiscovery } from '../../../nemesis/discovery.ts';
import { byzantineBehaviourOf, operatorStepOf, type PlannedFault, processOf } from '../../../nemesis/registry.ts';
import type { Plan } from '../plan.ts';

/** Checkers allow a fault's times on a real cluster to be off by this much. */
export const FAULT_MARGIN_MS = 200;

/** Whether it is a fault of links, clocks or resources. */
export const isTimedFault = (fault: PlannedFault): boolean =>
  (processOf(fault) ?? serverActionOf(fault) ?? operatorStepOf(fault) ?? byzantineBehaviourOf(fault)) === undefined &&
  !isDiscovery(fault);

/** Whether a run records when its faults took effect. On `local` a fault is late only if a process stalls. */
export const timesFaults = ({ faults }: Pick<Plan, 'faults'>, cluster: string): boolean =>
  cluster !== 'sim' && cluster !== 'local' && faults.some(isTimedFault);

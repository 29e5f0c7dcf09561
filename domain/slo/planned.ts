/** Whether a plan has the scope and the operations of an SLO. */

import { WRITE_METRICS } from '../facts/metrics/dissemination.ts';
import type { Plan } from '../model/plan.ts';
import { nameOf, singleSteps } from '../model/plans/steps.ts';
import { parseScope, stepOf } from './scope.ts';
import type { Slo } from './slo-file.ts';

/** Why an SLO has no value. */
export interface Gap {
  readonly reason: string;
  readonly fix: string;
  /** A run would leave the SLO unknown, or the SLO is about other steps. Otherwise it would only be not due. */
  readonly isUnknown?: true;
}

export const unnamedStep = (name: string): Gap => ({
  reason: `no step is named ${name}`,
  fix: `give a step the key as: ${name}`,
  isUnknown: true,
});

/** With `isExact`, a scope `during:` also needs an operation within its faults, which depends on the seed. */
export function unplanned(slo: Slo, plan: Plan, isExact = false): Gap | undefined {
  const { name: metric, operations } = slo.spec;
  const step = stepOf(slo);
  if (step !== undefined && !singleSteps(plan.steps).some((each) => nameOf(each) === step)) return unnamedStep(step);
  const scope = slo.scope === undefined || step !== undefined ? undefined : parseScope(slo.scope);
  const faultType = scope?.kind === 'during' || scope?.kind === 'after' ? scope.fault : undefined;
  const windows = plan.faults.filter((fault) => fault.type === faultType);
  if (faultType !== undefined && windows.length === 0)
    return { reason: `no ${faultType} is planned`, fix: 'add that fault' };
  if (scope?.kind === 'group' && plan.groups?.some(({ name }) => name === scope.name) !== true)
    return { reason: `no group is named ${scope.name}`, fix: "use a name from the adapter's groups", isUnknown: true };
  const part = scope?.kind === 'part' ? scope : undefined;
  if (operations === undefined) {
    const isRunning = [...plan.channels, ...plan.workloads].some(({ name }) => name === part?.name);
    return part === undefined || isRunning ? undefined : { reason: `no ${part.name} runs`, fix: 'add it' };
  }
  // A real system's additions to a set are timed like writes.
  const includesAdd = plan.systemData !== undefined && WRITE_METRICS.includes(metric);
  const isPlanned = plan.operations.some(
    ({ workload, channel, f, atMs }) =>
      (part === undefined || workload === part.name || channel === part.name) &&
      (operations === 'any' || operations.includes(f) || (includesAdd && f === 'add')) &&
      (scope?.kind !== 'during' ||
        !isExact ||
        plan.steps !== undefined ||
        windows.some((window) => atMs >= window.atMs && atMs < window.untilMs)),
  );
  const wanted = operations === 'any' ? '' : ` with the operation ${operations[0]}`;
  return isPlanned ? undefined : { reason: 'no such operation is planned', fix: `add a workload${wanted}` };
}

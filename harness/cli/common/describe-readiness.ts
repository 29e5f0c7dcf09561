/** Says what the steps of a deployment wait for, because a real deployment with a weaker probe is harsher. */

import type { Plan } from '../../../domain/model/plan.ts';
import type { SystemWith } from '../../../domain/model/systems/system-capabilities.ts';
import { isDeploymentStep } from '../../../nemesis/registry.ts';
import { builtinSystems } from '../../app/subjects/builtin-systems.ts';
import type { Subject } from '../../app/subjects/subject.ts';

const LISTS_A_PEER = 'it lists a peer as alive';
const BY_ADAPTER = `its adapter sets isReady, or else when ${LISTS_A_PEER} and serves clients`;

/** Returns undefined unless the subject is a real system, and a step waits for its readiness. */
export function describeReadiness(
  { faults }: Pick<Plan, 'faults'>,
  { only, attached }: Pick<Subject, 'only' | 'attached'>,
): string | undefined {
  const waits = faults.some(
    (fault) => isDeploymentStep(fault) && fault.after !== undefined && fault.gate !== 'started',
  );
  if (!waits || only === undefined || !('connect' in only)) return undefined;
  const { readyWhen = builtinSystems().has(only.name) ? LISTS_A_PEER : BY_ADAPTER } = only as SystemWith<'reporting'>;
  return attached === undefined
    ? `assumed readiness: a member is ready when ${readyWhen}`
    : `readiness: a member's health check or Ready condition decides; without one, it is ready when ${readyWhen}`;
}

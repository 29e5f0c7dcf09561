/** The length of a run that leaves a rollout or scaling enough time to finish. */
import type { AnyDeclaration } from '../../impl/protocol.ts';
import type { RolloutDefaults } from '../../nemesis/contract/nemesis.ts';
import { defaultWindowOf } from './fault-windows.ts';
import type { RequestedFault } from './plan-request.ts';

/** The time allowed for one member to stop, start and become ready. */
const STEP_MS = { protocol: 3000, system: 8000 } as const;

/** Returns 0 without a deployment. `only` is the system or program under test, and `startMs` its time to start. */
export function deploymentTimeMs(
  faults: readonly RequestedFault[],
  members: number,
  only: Pick<AnyDeclaration, 'restartMs'> | undefined,
  startMs = 0,
  platform?: RolloutDefaults,
): number {
  const stepMs = only?.restartMs ?? STEP_MS[only !== undefined && 'connect' in only ? 'system' : 'protocol'] + startMs;
  const times = faults.map(({ nemesis, argument }) => {
    const [from, until] = defaultWindowOf(nemesis);
    const steps = nemesis.deployment?.steps(argument, members) ?? 0;
    const waitMs = (nemesis.deployment?.waitMs?.(argument) || platform?.minReadyMs) ?? 0;
    return (steps * (stepMs + waitMs + (platform?.overheadMs ?? 0))) / (until - from);
  });
  return Math.ceil(Math.max(0, ...times) / 1000) * 1000;
}

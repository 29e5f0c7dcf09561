/** How the keys and sets of a real system are read and checked. */
import type { AnyDeclaration } from '../../../impl/protocol.ts';
import { isSystem } from '../claims/declarations.ts';
import type { Plan, PlannedChannel } from '../plan.ts';
import { dataModelOf } from './system-capabilities.ts';

export const isDataWorkload = (name: string): boolean => name === 'register' || name === 'g-set';

/** Returns the plan's `systemData`, if it runs a data workload on a real system. */
export function planSystemData(
  { channels: [channel], workloads }: Pick<Plan, 'channels' | 'workloads'>,
  [declaration]: readonly AnyDeclaration[],
): Pick<Plan, 'systemData'> {
  if (declaration === undefined || !isSystem(declaration) || !workloads.some(({ name }) => isDataWorkload(name)))
    return {};
  const { skippedChecks, hasLocalReads } = dataModelOf(declaration);
  const isCompared = skippedChecks(channel?.settings).convergence === undefined;
  return { systemData: { isCompared, ...(hasLocalReads && { hasLocalReads }) } };
}

/** Returns what a report must say about the checks of a system's data that were left out. */
export function dataCaveats({ systemData }: Plan, channel: PlannedChannel, declaration: AnyDeclaration): string[] {
  if (systemData === undefined) return [];
  const skipped = dataModelOf(declaration).skippedChecks(channel.settings);
  const isClaimed =
    declaration.claims.length === 0 ||
    declaration.claims.some(({ property, strength }) => property === 'convergence' && strength !== 'none');
  const unclaimed = declaration.converges && isClaimed ? undefined : 'the adapter does not claim convergence';
  const phantoms = declaration.claims.find(
    ({ property, strength }) => property === 'phantom-values' && strength === 'none',
  );
  return Object.entries({
    'members may return different data': skipped.convergence ?? unclaimed,
    'members may return values that no client wrote': skipped['phantom-values'] ?? phantoms?.statement,
  }).flatMap(([what, why]) => (why === undefined ? [] : `${what}: ${why}`));
}

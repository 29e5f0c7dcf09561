/**
 * Foreign members: each is the only member of another cluster, and starts at an address that one of the plan's members
 * gave up.
 */

import { targetsOf } from '../../../nemesis/contract/fault.ts';
import { type PlannedFault, processEndOf, processOf } from '../../../nemesis/registry.ts';
import type { Plan } from '../plan.ts';

type Faults = Pick<Plan, 'faults'>;

export const MAX_FOREIGN_MEMBERS = 100;

export const startsForeignMember = (fault: PlannedFault): boolean => processEndOf(fault)?.foreignMember === true;

/** Returns a name for each foreign member that the plan may start. They are used in this order. */
export function foreignNamesOf({ faults }: Faults): string[] {
  return faults
    .filter(startsForeignMember)
    .flatMap(targetsOf)
    .map((_, index) => `foreign-${index + 1}`);
}

/** Returns, by target, the members whose given-up addresses the fault's targets get. */
export function donorsOf(fault: PlannedFault): ReadonlyMap<string, string> {
  const effect = processOf(fault);
  return new Map(Object.entries((effect?.action === 'pause' ? undefined : effect?.addressOf) ?? {}));
}

/** Whether the fault's targets give up their addresses: they move, or their processes end permanently. */
export function freesAddresses(fault: PlannedFault): boolean {
  const effect = processEndOf(fault);
  return effect?.moves === true || (effect?.back === 'never' && effect.runsOn !== true);
}

/** Whether an address goes from one member to another, or to a foreign member. */
export function reusesAddresses({ faults }: Faults): boolean {
  return faults.some((fault) => startsForeignMember(fault) || donorsOf(fault).size > 0);
}

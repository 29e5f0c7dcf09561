/**
 * The processes that a run starts outside its roster. Each has a name, an address, a directory and a log as a member
 * does, but no fault targets it and no claim covers it.
 */

import { linksOf, withLinks } from '../../../nemesis/contract/fault.ts';
import { copyNameOf, runsCopies } from '../../../nemesis/copies.ts';
import { kindOf, type PlannedFault } from '../../../nemesis/registry.ts';
import type { Plan } from '../plan.ts';
import { foreignNamesOf } from './foreign-members.ts';

export interface NonMember {
  readonly name: string;
  readonly kind: 'foreign' | 'twin' | 'clone' | 'dependency';
  /** For a twin or a clone: the member that it is a copy of. */
  readonly original?: string;
}

export type PlanOfNonMembers = Pick<Plan, 'faults'>;

/** They come from the adapter, so a plan does not list them. */
export type Dependencies = readonly { readonly name: string }[];

export function nonMembersOf(plan: PlanOfNonMembers, dependencies: Dependencies = []): NonMember[] {
  const foreign = foreignNamesOf(plan).map((name): NonMember => ({ name, kind: 'foreign' }));
  const copies = plan.faults
    .filter(runsCopies)
    .flatMap((fault) =>
      fault.targets.map((original) => ({ name: copyNameOf(fault, original), kind: fault.type, original })),
    );
  const servers = dependencies.map(({ name }): NonMember => ({ name, kind: 'dependency' }));
  // A copy has the same name in every window.
  return [...new Map([...foreign, ...copies, ...servers].map((one) => [one.name, one])).values()];
}

export const nonMemberNamesOf = (plan: PlanOfNonMembers, dependencies?: Dependencies): string[] =>
  nonMembersOf(plan, dependencies).map(({ name }) => name);

/**
 * Extends the active faults to the copies that run. A partition treats a copy as it treats the copy's first peer. Other
 * link faults and clock faults treat it as its original.
 */
export function withRunningCopies(active: readonly PlannedFault[]): readonly PlannedFault[] {
  const copying = active.find(runsCopies);
  if (copying === undefined) return active;
  return active.map((fault) => {
    const extend = (names: readonly string[]): string[] => [
      ...names,
      ...copying.targets
        .filter((original) => names.includes((fault.cuts && copying.peers[0]) ?? original))
        .map((original) => copyNameOf(copying, original)),
    ];
    if (kindOf(fault).clock !== undefined) return { ...fault, targets: extend(fault.targets ?? []) };
    const links = linksOf(fault);
    if (links === undefined || links === 'all') return fault;
    return withLinks(
      fault,
      links.map(({ from, to }) => ({ from: extend(from), to: extend(to) })),
    );
  });
}

/** The members through which a starting member joins. */
import type { DiscoveryFault } from '../../../nemesis/discovery.ts';
import { SEEDS } from '../claims/conditions.ts';
import type { PlannedMember } from '../plan.ts';

/**
 * Returns the first members of the plan other than `member`. `absent` has those that were removed, or have not been
 * added yet.
 */
export function seedsOf(
  member: string,
  members: readonly (PlannedMember | string)[],
  absent: ReadonlySet<string>,
): string[] {
  const seeds: string[] = [];
  for (const candidate of members) {
    const name = typeof candidate === 'string' ? candidate : candidate.name;
    if (name !== member && !absent.has(name) && seeds.push(name) === SEEDS) break;
  }
  return seeds;
}

/** Everything that decides the answer to a lookup of seeds. */
export interface Discovery {
  /** The faults in force, in the order in which they began. */
  readonly faults: readonly DiscoveryFault[];
  /** Members that were removed, or have not been added yet. */
  readonly absent: readonly string[];
  /** Members that have run and are down now. Empty without a `stale` fault. */
  readonly gone: readonly string[];
}

export const HEALTHY_DISCOVERY: Discovery = { faults: [], absent: [], gone: [] };

/** Returns the fault that decides the member's lookups: a founder's, or else the latest to begin. */
export function discoveryFaultOn({ faults }: Discovery, member: string): DiscoveryFault | undefined {
  const own = faults.filter(({ targets }) => targets.includes(member));
  return own.find(({ mode }) => mode === 'founder') ?? own.at(-1);
}

export const staleSeedsOf = (member: string, { gone }: Discovery): string[] => seedsOf(member, gone, new Set());

/** The regions and uplinks of a plan's network. base-links.ts has the latency of a pair. */
import { regionOf } from '../../../util/member-names.ts';
import type { Plan, PlannedRegion } from '../plan.ts';

type Networked = Pick<Plan, 'network'>;

/** Returns whether the plan adds latency to a link or caps an uplink. */
export const isShaped = ({ network }: Networked): boolean => (network.links ?? network.uplinks) !== undefined;

/** Returns the regions with their members, including those that faults add. Empty if the plan has no regions. */
export function regionsOf({ network }: Networked): readonly PlannedRegion[] {
  if (network.regions !== undefined) return network.regions;
  // Members that are named after their regions, such as eu-3, have one block of links for each pair of regions.
  const regions = new Map<string, readonly string[]>();
  for (const { from, to } of network.links ?? []) {
    const name = regionOf(from[0] ?? '');
    if (name === undefined || from.some((member) => regionOf(member) !== name)) return [];
    if (regionOf(to[0] ?? '') !== name) regions.set(name, from);
  }
  return regions.size < 2 ? [] : [...regions].map(([name, members]) => ({ name, members }));
}

/** Returns each member's region. A twin or a clone is in the region of its original. */
export function regionByMember(plan: Networked): ReadonlyMap<string, string> {
  return new Map(regionsOf(plan).flatMap(({ name, members }) => members.map((member) => [member, name] as const)));
}

/** Returns the uplink of each member that has a cap, in bit/s. A twin or a clone has its own, of its original's rate. */
export function uplinkByMember({ network: { uplinks = [] } }: Networked): ReadonlyMap<string, number> {
  return new Map(
    uplinks.flatMap(({ members, bitsPerSecond }) => members.map((name) => [name, bitsPerSecond] as const)),
  );
}

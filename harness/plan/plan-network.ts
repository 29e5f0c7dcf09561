/** Plans the network that holds for the whole run: regions, round trips and uplinks. */

import type { BaseLink, Plan, PlannedNetwork, PlannedRegion } from '../../domain/model/plan.ts';
import { addedMembers } from '../../domain/model/plans/added-members.ts';
import { regionByMember, regionsOf } from '../../domain/model/plans/network.ts';
import type { AddedMember } from '../../impl/protocol.ts';
import { CONGESTION_CONTROL_NAME } from '../../nemesis/contract/plan-limits.ts';
import { UserError } from '../../util/errors.ts';
import { regionOf } from '../../util/member-names.ts';
import { split } from '../../util/rng.ts';
import type { PlanRequest } from './plan-request.ts';
import { linksBetween, membersIn } from './regions.ts';
import { planUplinks } from './uplinks.ts';

/** The latency of an idle LAN. */
const LAN = { latencyMs: 0.5, jitterMs: 0.5 } as const;

export function planNetwork(request: PlanRequest, roster: Pick<Plan, 'members' | 'faults'>): PlannedNetwork {
  const { uplinks = [], congestionControl, seed } = request;
  const all = roster.members.map(({ name }) => name);
  const added = addedMembers(roster);
  const initial = all.slice(0, all.length - added.length);
  const regions = placeMembers(request, initial, added);
  const links = planLinks(request, regions, all);
  const network = { ...LAN, ...(links && { links }), ...(regions && !namesByRegion(request) && { regions }) };
  const placed = { initial, added, regions: regionsOf({ network }) };
  return {
    ...network,
    ...(uplinks.length > 0 && { uplinks: planUplinks(uplinks, placed, split(seed, 'uplinks')) }),
    ...(congestionControl !== undefined && { congestionControl }),
  };
}

/** Returns the regions of the initial members and of those that these faults add, for the targets of other faults. */
export function regionsFor(
  request: PlanRequest,
  initial: readonly string[],
  faults: Plan['faults'],
): ReadonlyMap<string, string> | undefined {
  if (request.regions === undefined) return undefined;
  const regions = placeMembers(request, initial, addedMembers({ members: [], faults }));
  return regionByMember({ network: { ...LAN, regions } });
}

/** Returns whether members are named after their regions, as in `eu-3`. */
export const namesByRegion = ({ keepsNames, names, scenario }: PlanRequest): boolean =>
  (keepsNames ?? names ?? scenario) === undefined;

/**
 * Fills the regions with the members in order. A replacement is in the region of the member that it replaces, and any
 * other added member in the region that has grown least.
 */
function placeMembers(
  request: PlanRequest,
  initial: readonly string[],
  added: readonly AddedMember[],
): PlannedRegion[] | undefined {
  if (request.regions === undefined) return undefined;
  const places = membersIn(request.regions, initial.length).map(regionOf);
  const regions = request.regions.map(({ name }) => {
    if (initial.includes(name)) throw new UserError("--regions has a member's name", name, 'rename the region');
    const members = initial.filter((_, index) => places[index] === name);
    return { name, members, size: members.length, growth: 0 };
  });
  for (const { name, replaces } of added) {
    const inherited = regions.find((region) =>
      namesByRegion(request) ? region.name === regionOf(name) : region.members.includes(replaces?.name ?? ''),
    );
    const region = inherited ?? regions.reduce((least, next) => (next.growth < least.growth ? next : least));
    region.members.push(name);
    if (inherited === undefined) region.growth += 1 / region.size;
  }
  return regions.map(({ name, members }) => ({ name, members }));
}

function planLinks(
  { scenario, between }: PlanRequest,
  regions: readonly PlannedRegion[] | undefined,
  members: readonly string[],
): readonly BaseLink[] | undefined {
  if (regions !== undefined) return linksBetween(regions, between);
  if (typeof between !== 'number' || between === 0) return scenario?.links?.(members);
  return [{ from: members, to: members, latencyMs: between / 2, jitterMs: 0 }];
}

export function parseCongestionControl(text: string): string {
  if (CONGESTION_CONTROL_NAME.test(text)) return text;
  throw new UserError('--congestion-control needs the name of an algorithm', text, 'write cubic, bbr or reno');
}

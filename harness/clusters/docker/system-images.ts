/** Prepares a real system's image on each of a run's engines. */

import type { Plan } from '../../../domain/model/plan.ts';
import { nonMembersOf } from '../../../domain/model/plans/non-members.ts';
import type { Version } from '../../../nemesis/contract/nemesis.ts';
import { UserError } from '../../../util/errors.ts';
import type { RunHost } from './hosts/run-hosts.ts';
import type { ImageResolver } from './image/image-ids.ts';
import { ensureSystemImage, type SystemImage, type SystemImageRequest } from './image/system-image.ts';

/** Offset from a member's address to the spare one that it gets when replaced. */
export const SPARE_ADDRESS_OFFSET = 100;
/** Low enough for the spare addresses to fit on an overlay network. */
const MAX_SYSTEM_MEMBERS = 90;

/** By group, or under undefined if the plan has none. */
type MemberImages = ReadonlyMap<string | undefined, SystemImage>;

/** The images of an upgrade's two sides. They are the same unless it has a new build. */
export type SystemImages = Readonly<Record<Version, MemberImages>> & {
  readonly dependencies: ReadonlyMap<string, SystemImage>;
};

/** Returns the system's images for each host. On failure, the caller must remove the objects with the run's label. */
export async function prepareSystemImages(
  request: SystemImageRequest,
  { plan, run, hosts }: { plan: Plan; run: string; hosts: readonly RunHost[] },
  idOf: ImageResolver,
): Promise<ReadonlyMap<RunHost, SystemImages>> {
  const maxMembers = MAX_SYSTEM_MEMBERS - nonMembersOf(plan, request.system.dependencies).length;
  if (plan.members.length > maxMembers) {
    const hint = `use at most ${maxMembers}`;
    throw new UserError('too many members for a real system in Docker', String(plan.members.length), hint);
  }
  const { system } = request;
  const { upgrade } = system;
  const images = new Map<RunHost, SystemImages>();
  for (const host of hosts) {
    const ensure = async (each: SystemImageRequest, ownPlan = plan): Promise<SystemImage> => {
      const id = each.image && (await idOf({ name: each.image, host: host.host }));
      return ensureSystemImage(host.engine, { ...each, id }, { plan: ownPlan, run });
    };
    const ensureAll = async (each: SystemImageRequest, ownPlan = plan): Promise<MemberImages> => {
      const byGroup = new Map<string | undefined, SystemImage>();
      if (each.system.groups === undefined) return byGroup.set(undefined, await ensure(each, ownPlan));
      for (const [group, own] of each.system.groups)
        byGroup.set(group, await ensure({ system: own, image: each.image && (own.image ?? each.image) }, ownPlan));
      return byGroup;
    };
    const old = await ensureAll(request);
    const dependencies = new Map<string, SystemImage>();
    for (const each of system.dependencies ?? [])
      dependencies.set(
        each.name,
        await ensure({ system: each, image: each.image, option: `dependsOn.${each.name}.image` }),
      );
    images.set(host, { dependencies, old, new: upgrade === undefined ? old : await ensureAll(upgrade, upgrade.plan) });
  }
  return images;
}

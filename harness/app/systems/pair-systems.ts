/** The subject of an upgrade in which each version of a real system has its own adapter. */

import { newVersionPlan } from '../../../domain/model/plans/upgrade.ts';
import { UserError } from '../../../util/errors.ts';
import type { NewBuild } from '../../clusters/common/backend.ts';
import type { Image } from '../../clusters/docker/image/image-ids.ts';
import { GO_SERVICES } from '../extension-points.ts';
import { builtinSystems } from '../subjects/builtin-systems.ts';
import { settingsText } from '../subjects/settings-text.ts';
import type { SystemSubject } from '../subjects/subject.ts';
import { pairAdapters } from './pair-adapters.ts';
import { describeVersions, managedSystem } from './real-system.ts';

export type PairOptions = Pick<NewBuild, 'loadsTwice'>;

/** Throws a UserError. */
export function pairSystems(old: SystemSubject, next: SystemSubject, options: PairOptions): SystemSubject {
  const [from, to] = [old.origin, next.origin];
  if (from === undefined || to === undefined)
    throw new UserError('an upgrade needs members that hearsay starts', undefined, 'use --cluster netns or docker');
  const system = pairAdapters(old.only, next.only);
  const { image } = to.location ?? {};
  const location = from.location && {
    ...from.location,
    // Each side has pinned its own tag.
    idOf: (named: Image) => (named.name === image ? to : from).location?.idOf(named) ?? Promise.resolve(undefined),
  };
  const hasBinary = [old, next].some(({ flags }) => flags.includes('--binary'));
  const build = image ?? (hasBinary && old.builds === undefined ? next.only.program : []);
  const parts = [builtinSystems().has(to.spec) ? [] : to.spec, build].flat();
  const flags = [...old.flags, ...parts.flatMap((part) => ['--upgrade-to', part])];
  const paired = managedSystem(system, from.spec, flags, location, { ...options, image, systemSpec: to.spec });
  if (old.builds !== undefined && next.builds !== undefined) return GO_SERVICES.one.pair(paired, old, next);
  const version = async (): Promise<string | undefined> => {
    const [before, after] = [await old.identity.version(), await next.identity.version()];
    return describeVersions(before, after) ?? before;
  };
  return {
    ...paired,
    defaults: next.defaults,
    simulation: { ...paired.simulation, counterpart: undefined },
    config: old.config,
    identity: {
      version,
      inputs: (plan) => [...next.identity.inputs(newVersionPlan(plan, next.only)), ...old.identity.inputs(plan)],
    },
    describe: async (plan) => settingsText(plan, system, await version()),
  };
}

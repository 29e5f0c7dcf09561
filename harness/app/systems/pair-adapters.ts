/** The declaration by which a cluster of two versions is planned and checked. */

import { ownSettings, type Upgradable } from '../../../domain/model/plans/upgrade.ts';
import type { AnySystem } from '../../../domain/model/system.ts';
import { dataModelOf } from '../../../domain/model/systems/system-capabilities.ts';
import { UserError } from '../../../util/errors.ts';
import { withOverrides } from '../../adapters/flat-adapter.ts';
import { plannedGroups } from '../../plan/plan-groups.ts';
import { sharedWorkloads } from '../subjects/shared-workloads.ts';

/** A renamed adapter runs under its old name. Throws a UserError if one history cannot describe both. */
export function pairAdapters(old: AnySystem, next: AnySystem): Upgradable<AnySystem> {
  const hint = 'use one adapter for both, or make them agree';
  if (old.role !== next.role)
    throw new UserError(`only one version of the adapter ${old.name} has a view()`, undefined, hint);
  if (Boolean(old.hasKeyPerMember) !== Boolean(next.hasKeyPerMember))
    throw new UserError(`only one version of the adapter ${old.name} sets hasKeyPerMember`, undefined, hint);
  if (JSON.stringify(plannedGroups([old])) !== JSON.stringify(plannedGroups([next])))
    throw new UserError(`the versions of the adapter ${old.name} have different groups`, undefined, hint);
  const longer = (field: 'startMs' | 'restartMs') => (next[field] ?? 0) > (old[field] ?? 0) && { [field]: next[field] };
  const overrides = {
    ...sharedWorkloads(old, next),
    ...longer('startMs'),
    ...longer('restartMs'),
    hasLocalReads: old.hasLocalReads && next.hasLocalReads,
    ...(next.dependsOn && { dependsOn: { ...old.dependsOn, ...next.dependsOn, ...old.dependsOn } }),
    ...(next.operatorSteps && { operatorSteps: { ...next.operatorSteps, ...old.operatorSteps } }),
    ...(next.skipDataChecks && {
      skipDataChecks: (settings: unknown) => ({
        ...dataModelOf(next).skippedChecks(ownSettings(next, Object(settings))),
        ...dataModelOf(old).skippedChecks(settings),
      }),
    }),
    newVersion: next.name === old.name ? next : withOverrides(next, { name: old.name }),
  };
  return withOverrides(old, overrides as Partial<AnySystem>);
}

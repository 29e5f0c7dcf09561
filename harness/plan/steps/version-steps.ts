/** Follows how many members the steps have upgraded, which gives each `upgrade` and `rollback` its phase. */

import type { Selection, Selector } from '../../../domain/model/plans/steps.ts';
import type { Phase } from '../../../domain/model/plans/upgrade-phases.ts';
import type { Version } from '../../../nemesis/contract/nemesis.ts';
import { victimCountOf } from '../../../nemesis/targets.ts';
import { UserError } from '../../../util/errors.ts';
import { type ClusterState, type Group, hasId, isDrawn, type Versions } from './cluster-state.ts';
import type { VersionChange } from './requested-steps.ts';

export function changeVersions(
  state: ClusterState,
  { version, atOnce }: VersionChange,
  targets: Selector,
  group: Group,
): { readonly phase: Phase; readonly versions: Versions } {
  const before = state.versions;
  const versions = withVersion(state, version, group, countOf(targets, state.size));
  if (version === 'new') {
    const phase = !versions.hasFinished ? 'mixed' : atOnce && before.upgraded === 0 ? 'full-stop' : 'completion';
    return { phase, versions };
  }
  if (versions.upgraded === before.upgraded)
    throw new UserError('there is no member to roll back', undefined, 'put an upgrade before it');
  return { phase: before.hasFinished ? 'rollback' : 'mixed-rollback', versions };
}

/** `estimate` is the number of members, for a group that only the run knows. */
export function withVersion(
  { versions, size }: ClusterState,
  version: Version,
  group: Group,
  estimate = group.count,
): Versions {
  const count = group.ids.some(isDrawn) ? estimate : group.ids.length;
  const known = group.ids.filter((id) => hasId(versions, id));
  if (version === 'new') {
    const upgraded = Math.min(size, versions.upgraded + (known.length === group.ids.length ? 0 : count - known.length));
    return { upgraded, ids: [...new Set([...versions.ids, ...group.ids])], hasFinished: upgraded === size };
  }
  const isExact = ![...versions.ids, ...group.ids].some(isDrawn) && versions.ids.length === versions.upgraded;
  const upgraded = Math.max(0, versions.upgraded - (isExact ? known.length : count));
  const kept = versions.ids.filter((id) => !known.includes(id));
  return { ...versions, upgraded, ids: isExact ? kept : [] };
}

export function mostTargets(select: Selection | undefined, size: number): number {
  const howMany = select && 'members' in select ? select.members.howMany : undefined;
  return howMany === undefined ? size : victimCountOf(howMany, size);
}

/** Only the run knows who has a role. Without an amount, a role or the name of an earlier step counts as one member. */
function countOf({ names, victimsOf, role, howMany, except }: Selector, size: number): number {
  if (howMany !== undefined) return victimCountOf(howMany, size);
  if ((names ?? victimsOf ?? role) === undefined) return size - (except ? countOf(except, size) : 0);
  return (names?.length ?? 0) + (victimsOf?.length ?? 0) + Number(role !== undefined);
}

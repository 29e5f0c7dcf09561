/** Refuses targets that no member can match when their step starts. */

import type { Selection, Selector } from '../../../domain/model/plans/steps.ts';
import { type PartitionShape, supportsShape } from '../../../nemesis/partition.ts';
import { victimCountOf } from '../../../nemesis/targets.ts';
import { UserError } from '../../../util/errors.ts';
import { plural } from '../../../util/format.ts';
import { type ClusterState, groupOf, hasId, type OpenFault } from './cluster-state.ts';
import type { RequestedSelection, RequestedTargets } from './requested-steps.ts';

const ADD = 'add members before it';

export function checkSelection(state: ClusterState, select: Selection, requested: RequestedSelection): void {
  if ('shape' in select || 'shape' in requested) {
    if (!('shape' in select) || supportsShape(select.shape as PartitionShape, state.size)) return;
    const what = `this partition needs more than the ${plural(state.size, 'member')} left`;
    throw new UserError(what, select.shape, `choose another shape, or ${ADD}`);
  }
  checkPresent(state, select.members, requested.members);
  if (select.peers && requested.peers) checkPresent(state, select.peers, requested.peers);
}

export function checkPresent(state: ClusterState, selector: Selector, { targets }: RequestedTargets): void {
  const isRemoved = (id: string): boolean => hasId({ ids: state.removed }, id);
  const idsOf = (word: string): readonly string[] => state.labels[word]?.ids ?? [word];
  const words = targets.type === 'names' ? targets.names : [];
  const removed = words.find((word) => idsOf(word).every(isRemoved));
  if (removed !== undefined)
    throw new UserError(
      'an earlier step has removed this member',
      removed,
      'name another, or move this step before it',
    );
  const { howMany, role, except } = selector;
  const spared = except ? groupOf(state, except, '') : { ids: [], count: 0 };
  const left = state.size - (state.removed.length === 0 ? spared.count : 0);
  const count = role === undefined && howMany !== undefined ? victimCountOf(howMany, state.size) : 1;
  if (count < 1 || count > left || groupOf(state, selector, '').ids.every(isRemoved))
    throw new UserError(
      `the targets cannot be chosen among the ${plural(state.size, 'member')} of that moment`,
      howMany,
      `write other targets, or ${ADD}`,
    );
}

export const heldError = (what: string, { text }: OpenFault): UserError =>
  new UserError(`${what}, but an earlier fault keeps one from running`, text, 'add heal before this step');

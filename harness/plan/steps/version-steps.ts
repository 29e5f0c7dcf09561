/** Follows how many members the steps have upgraded, which gives each `upgrade` and `rollback` its phase. */
import { victimCountOf } from '../../../nemesis/targets.ts';
import { UserError } from '../../model/errors.ts';
import type { Selection, Selector } from '../../model/plans/steps.ts';
import type { Phase } from '../../model/plans/upgrade-phases.ts';
import type { VersionChange } from './requested-steps.ts';

export class UpgradeProgress {
  #upgraded = 0;
  #hasFinished = false;

  /** `size` is the number of members. */
  phaseOf({ version, atOnce }: VersionChange, targets: Selector, size: number): Phase {
    const [before, count] = [this.#upgraded, countOf(targets, size)];
    if (version === 'old') {
      if (before === 0) throw new UserError('there is no member to roll back', undefined, 'put an upgrade before it');
      this.#upgraded = Math.max(0, before - count);
      return this.#hasFinished ? 'rollback' : 'mixed-rollback';
    }
    this.#upgraded = Math.min(size, before + count);
    this.#hasFinished = this.#upgraded === size;
    if (!this.#hasFinished) return 'mixed';
    return atOnce && before === 0 ? 'full-stop' : 'completion';
  }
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

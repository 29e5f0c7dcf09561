/** Refuses steps that cannot run beside each other. */
import { UserError } from '../../../util/errors.ts';
import { atStep, changesVersions, isFault, leavesOf, type RequestedStep } from './requested-steps.ts';

export function checkTogether(branches: readonly RequestedStep[]): void {
  const leaves = branches.map(leavesOf);
  const alone = leaves.flat().find((one) => one.type === 'checkpoint' || changesVersions([one]));
  if (alone !== undefined) {
    const hint = 'for an upgrade under a fault, inject that before it, and heal after it';
    throw new UserError('upgrade, rollback and checkpoint cannot run within together', alone.text, hint);
  }
  const deploys = (one: RequestedStep): boolean => isFault(one) && one.fault?.nemesis.deployment !== undefined;
  const [, second] = leaves.flatMap((own) => own.find(deploys) ?? []);
  if (second !== undefined)
    throw new UserError('add, scale and rollout cannot run beside each other', second.text, 'put them in sequence');
  const faults = leaves.map((own) => own.find(isFault));
  for (const [index, own] of leaves.entries()) {
    const check = own.find(({ type }) => type === 'check');
    const other = check && faults.find((fault, at) => fault !== undefined && at !== index);
    if (check === undefined || other === undefined) continue;
    atStep(check, () => {
      throw activeError(check, other, 'move it behind together');
    });
  }
}

export const activeError = ({ type }: RequestedStep, { text }: { readonly text: string }, fix: string): UserError =>
  new UserError(
    `${type} needs a cluster without faults, but one may be active`,
    text,
    `${fix}, or write until: converged`,
  );

/** Refuses steps that make no sense after the ones before them, whichever choices the seed makes. */
import { UserError, unknownName } from '../../model/errors.ts';
import { atStep, changesVersions, isChoice, leavesOf, type RequestedStep } from './requested-steps.ts';

type Injection = Extract<RequestedStep, { type: 'inject' }>;

const isFault = (one: RequestedStep): one is Injection => one.type === 'inject' && one.fault !== undefined;

export function checkOrder(steps: readonly RequestedStep[]): void {
  const leaves = steps.flatMap(leavesOf);
  const healable = leaves.filter(isFault).flatMap(({ as, length }) => (length === undefined && as) || []);
  let hasVictims = false;

  /** `active` are the faults that may be waiting for a heal. Returns those after the step. */
  const visit = (active: readonly Injection[], one: RequestedStep): readonly Injection[] =>
    atStep(one, () => {
      switch (one.type) {
        case 'inject':
          hasVictims ||= one.fault !== undefined;
          return isFault(one) && one.length === undefined && !active.includes(one) ? [...active, one] : active;
        case 'heal':
          if (one.name === undefined) return [];
          if (healable.includes(one.name)) return active.filter(({ as }) => as !== one.name);
          throw unknownName(
            'heal names no fault',
            one.name,
            healable,
            `give a fault without for the key as: ${one.name}`,
          );
        case 'check':
        case 'checkpoint':
          if (active[0] !== undefined) throw activeError(one, active[0], 'add heal before it');
          return active;
        case 'wait':
          if (one.until !== 'detected' || one.of !== undefined || hasVictims) return active;
          throw new UserError('there is no victim to detect', one.text, 'put a fault before it, such as kill: one');
        case 'sleep':
          return active;
        case 'sequence':
          return one.steps.reduce(visit, active);
        case 'repeat':
          return [...one.steps, ...(one.count > 1 ? one.steps : [])].reduce(visit, active);
        default: {
          const ends = one.steps.map((branch) => visit(active, branch));
          if (isChoice(one.type)) return [...new Set(ends.flat())];
          checkConcurrent(one.steps);
          const isHealed = (fault: Injection) => active.includes(fault) && ends.some((end) => !end.includes(fault));
          return [...new Set(ends.flat())].filter((fault) => !isHealed(fault));
        }
      }
    });
  steps.reduce(visit, []);
}

function checkConcurrent(branches: readonly RequestedStep[]): void {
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

const activeError = ({ type }: RequestedStep, { text }: Injection, fix: string): UserError =>
  new UserError(
    `${type} needs a cluster without faults, but one may be active`,
    text,
    `${fix}, or write until: converged`,
  );

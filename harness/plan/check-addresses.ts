/** Validates who gets the addresses that members give up. */

import type { Plan } from '../../domain/model/plan.ts';
import {
  donorsOf,
  foreignNamesOf,
  freesAddresses,
  MAX_FOREIGN_MEMBERS,
  startsForeignMember,
} from '../../domain/model/plans/foreign-members.ts';
import type { AnyDeclaration } from '../../impl/protocol.ts';
import { targetsOf } from '../../nemesis/contract/fault.ts';
import type { FaultProblem } from '../../nemesis/contract/nemesis.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';

type PlanPart = Pick<Plan, 'faults' | 'members'>;

export function reuseProblem(plan: PlanPart, declarations: readonly AnyDeclaration[]): FaultProblem | undefined {
  for (const [index, fault] of plan.faults.entries()) {
    const problem = donorProblem(fault, plan);
    if (problem !== undefined) return { ...problem, at: `faults[${index}].${problem.at}` };
  }
  const problem = foreignMemberProblem(plan, declarations);
  return problem && { ...problem, at: `faults[${plan.faults.findIndex(startsForeignMember)}].foreignMember` };
}

function donorProblem(fault: PlannedFault, { faults }: PlanPart): FaultProblem | undefined {
  const taken = new Set<string>();
  const problem = (what: string, given: string, hint: string) => ({ at: 'addressOf', what, given, hint });
  for (const [target, donor] of donorsOf(fault)) {
    if (!targetsOf(fault).includes(target))
      return problem('has a key that is not a target', target, 'write { "TARGET": "MEMBER" }');
    if (donor === target) return problem("names the target's own address", target, 'name another member');
    if (taken.has(donor)) return problem('gives one address to two members', donor, 'name each member once');
    taken.add(donor);
    const frees = (other: PlannedFault): boolean =>
      other.atMs < fault.untilMs && freesAddresses(other) && !startsForeignMember(other);
    if (!faults.some((other) => targetsOf(other).includes(donor) && frees(other)))
      return problem('names a member whose address is not free by then', donor, 'move or remove that member first');
  }
  return undefined;
}

export function foreignMemberProblem(
  plan: PlanPart,
  declarations: readonly AnyDeclaration[],
): Omit<FaultProblem, 'at'> | undefined {
  const names = foreignNamesOf(plan);
  if (names.length === 0) return undefined;
  if (names.length > MAX_FOREIGN_MEMBERS) {
    const hint = `target at most ${MAX_FOREIGN_MEMBERS} members in all`;
    return { what: 'starts too many foreign members', given: String(names.length), hint };
  }
  const clash = plan.members.find(({ name }) => names.includes(name));
  if (clash !== undefined) return { what: "needs a member's name", given: clash.name, hint: 'rename that member' };
  if (declarations.some(({ role }) => role === 'membership')) return undefined;
  const given = declarations.map(({ name }) => name).join(', ');
  return { what: 'needs a protocol that lists members', given, hint: 'use one, such as swim or memberlist' };
}

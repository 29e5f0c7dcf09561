/** Divides a system's members among the groups of its adapter. */

import { groupsOf } from '../../domain/model/claims/declarations.ts';
import type { Plan, PlannedGroup, PlannedMember } from '../../domain/model/plan.ts';
import { addedMembers } from '../../domain/model/plans/added-members.ts';
import { type GroupSizes, groupByMember, groupSizesText, nonServingOf } from '../../domain/model/plans/groups.ts';
import { systemAmong } from '../../domain/model/support/subject-support.ts';
import type { AnyDeclaration } from '../../impl/protocol.ts';
import type { FaultProblem } from '../../nemesis/contract/nemesis.ts';
import { PLAN_LIMITS } from '../../nemesis/contract/plan-limits.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { UserError, unknownName } from '../../util/errors.ts';
import { sumOf } from '../../util/statistics.ts';
import { parseInteger } from '../../util/units.ts';

export function parseGroupSizes(text: string): GroupSizes {
  const sizes = text.split(',').map((part) => {
    const [, name, count] = /^\s*([^\s:=]+)\s*[:=]\s*(\S+)\s*$/.exec(part) ?? [];
    if (name === undefined || count === undefined)
      throw new UserError('--groups is malformed', text, 'write server:3,worker:10');
    return [name.toLowerCase(), parseInteger(count, `--groups ${name}`, 1, PLAN_LIMITS.members)] as const;
  });
  if (new Map(sizes).size < sizes.length) throw new UserError('--groups names a group twice', text, 'name each once');
  return sizes;
}

/** Returns the adapter's numbers, with those that the user has given. Throws a UserError. */
function sizesOf(system: AnyDeclaration | undefined, given: GroupSizes): Map<string, number> {
  const declared = new Map(groupsOf(system).map(([name, { members }]) => [name, members]));
  const [names, [unknown] = []] = [[...declared.keys()], given.find(([name]) => !declared.has(name))];
  if (unknown === undefined) return new Map([...declared, ...given]);
  if (names.length > 0) throw unknownName('--groups names an unknown group', unknown, names, `use ${names.join(', ')}`);
  throw new UserError('--groups needs an adapter that has groups', groupSizesText(given), 'use --members');
}

/** Returns the number of members of all groups, or undefined if there are none. Throws a UserError. */
export const sizeOfGroups = (system: AnyDeclaration | undefined, given: GroupSizes = []): number | undefined =>
  sumOf([...sizesOf(system, given).values()]) || undefined;

export function plannedGroups(protocols: readonly AnyDeclaration[]): PlannedGroup[] | undefined {
  const groups = groupsOf(systemAmong(protocols));
  const names = groups.map(([name]) => name);
  if (groups.length === 0) return undefined;
  return groups.map(([name, { lists = names, servesClients = true }]) => ({
    name,
    lists: names.filter((listed) => lists.includes(listed)),
    servesClients,
  }));
}

/** The last group whose size is not given gets the members that remain. Throws a UserError. */
export function withGroups(
  members: readonly PlannedMember[],
  protocols: readonly AnyDeclaration[],
  given: GroupSizes = [],
): readonly PlannedMember[] {
  const sizes = sizesOf(systemAmong(protocols), given);
  if (sizes.size === 0) return members;
  const open = [...sizes.keys()].findLast((name) => given.every(([fixed]) => fixed !== name));
  const fixed = [...sizes].filter(([name]) => name !== open);
  const rest = members.length - sumOf(fixed.map(([, size]) => size));
  if (open === undefined ? rest !== 0 : rest < 1) {
    const [what, needed] = [`--members does not fit the groups ${groupSizesText(fixed)}`, members.length - rest];
    const hint =
      open === undefined
        ? 'leave --members out, or one group out of --groups'
        : `use at least ${needed + 1}, or lower those with --groups`;
    throw new UserError(what, String(members.length), hint);
  }
  if (open !== undefined) sizes.set(open, rest);
  const groups = [...sizes].flatMap(([name, size]) => Array.from({ length: size }, () => name));
  return members.map((member, index) => ({ ...member, group: groups[index] }));
}

/** An added member joins the group that its fault names, or that of the member it replaces, or else the last one. */
export function groupsAfter(initial: readonly PlannedMember[], faults: readonly PlannedFault[]): Map<string, string> {
  const groupOf = groupByMember({ members: initial });
  const last = initial.at(-1)?.group;
  if (last === undefined) return groupOf;
  const named = new Map(
    faults.flatMap((fault) => (fault.type === 'add' ? fault.targets.map((name) => [name, fault.joins]) : [])),
  );
  for (const { name, replaces } of addedMembers({ members: initial, faults }))
    groupOf.set(name, named.get(name) ?? groupOf.get(replaces?.name ?? '') ?? last);
  return groupOf;
}

/** Checks the groups of a plan file against each other, and against the adapter. */
export function groupsProblem(plan: Plan, protocols: readonly AnyDeclaration[]): FaultProblem | undefined {
  const namesOf = (groups: readonly PlannedGroup[] = []): string[] => groups.map(({ name }) => name);
  const [names, declared] = [namesOf(plan.groups), namesOf(plannedGroups(protocols))];
  const hint = 'create the plan again with this adapter';
  if (names.join() !== declared.join())
    return { at: 'groups', what: "are not those of the subject's adapter", given: names.join() || 'none', hint };
  const wrong = plan.members.findIndex(({ group }) =>
    group === undefined ? names.length > 0 : !names.includes(group),
  );
  if (wrong >= 0)
    return {
      at: `members[${wrong}].group`,
      what: 'is no group of the plan',
      given: plan.members[wrong]?.group ?? 'none',
      hint,
    };
  const unknown = plan.groups?.flatMap(({ lists }) => lists).find((name) => !names.includes(name));
  if (unknown !== undefined) return { at: 'groups', what: 'list an unknown group', given: unknown, hint };
  const idle = nonServingOf(plan);
  const index = idle.size === 0 ? -1 : plan.operations.findIndex(({ member }) => idle.has(member));
  if (index < 0) return undefined;
  const given = plan.operations[index]?.member;
  return { at: `operations[${index}].member`, what: 'serves no clients', given, hint: 'use a member of another group' };
}

/**
 * Faults that target a role. The plan stores only the role; it is resolved when the fault starts, and the history
 * records the members.
 */

import { type FaultBase, type LinkBlock, linksOf, withLinks } from '../../../nemesis/contract/fault.ts';
import { nameList } from '../../../util/member-names.ts';
import type { Plan } from '../plan.ts';

/**
 * Retargets a role's fault to the members that hold the role, or to the links between them and the rest. Other faults
 * are unchanged.
 */
export function retargetFault<Fault extends FaultBase>(
  fault: Fault,
  holders: readonly string[],
  { members }: Pick<Plan, 'members'>,
): Fault {
  const { role, howMany: _, ...rest } = fault;
  if (role === undefined) return fault;
  const resolved = { ...rest, found: { role, members: holders } } as unknown as Fault;
  const links = linksOf(fault);
  if (links === undefined) return { ...resolved, targets: holders };
  const all = members.map(({ name }) => name);
  const blocks = links === 'all' ? [{ from: all, to: all }] : links;
  const crossing = blocks.flatMap((block) => crossingLinks(block, new Set(holders)));
  return withLinks(resolved, crossing);
}

/** Returns the links of the block that cross between the role's holders and the rest, in either direction. */
function crossingLinks({ from, to }: LinkBlock, holders: ReadonlySet<string>): LinkBlock[] {
  const isHolder = (name: string): boolean => holders.has(name);
  const isOther = (name: string): boolean => !holders.has(name);
  return [
    { from: from.filter(isHolder), to: to.filter(isOther) },
    { from: from.filter(isOther), to: to.filter(isHolder) },
  ].filter((block) => block.from.length > 0 && block.to.length > 0);
}

/**
 * Describes a fault's role targets: `n2 (leader)` once resolved (`found`), or `one leader` before. Undefined if it
 * targets no role.
 */
export function describeRoleTargets({ role, howMany = 'all', found }: FaultBase): string | undefined {
  if (found === undefined) return role === undefined ? undefined : `${howMany} ${role}`;
  return found.members.length === 0 ? `no ${found.role}` : `${nameList(found.members)} (${found.role})`;
}

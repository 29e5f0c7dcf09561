/** Shrinking of members that can only be removed from a plan together. */

import { targetsOf } from '../../../harness/model/fault.ts';
import type { Plan } from '../../../harness/model/plan.ts';
import { byzantineBehaviourOf } from '../../../nemesis/registry.ts';

/**
 * Returns all pairs, and the triples that include a Byzantine member, last members first. Quorums depend on ratios: a plan that fails with
 * 7 members (2 Byzantine) may pass with 6 and fail again with 5 (1 Byzantine).
 */
export function groupsToDrop(plan: Plan): readonly (readonly string[])[] {
  const names = plan.members.map(({ name }) => name).reverse();
  const byzantineMembers = new Set(
    plan.faults.flatMap((fault) => (byzantineBehaviourOf(fault) === undefined ? [] : targetsOf(fault))),
  );
  const pairs = names.flatMap((one, at) => names.slice(at + 1).map((other) => [one, other]));
  const triples = pairs.flatMap(([one = '', other = '']) =>
    names.slice(names.indexOf(other) + 1).map((third) => [one, other, third]),
  );
  return [...pairs, ...triples.filter((group) => group.some((name) => byzantineMembers.has(name)))];
}

/** Returns the member of `names` with the most operations; on a tie, the first. */
export function busiestMember({ members, operations }: Plan, names: ReadonlySet<string>): string | undefined {
  const counts = new Map(members.filter(({ name }) => names.has(name)).map(({ name }) => [name, 0]));
  for (const { member } of operations) {
    const count = counts.get(member);
    if (count !== undefined) counts.set(member, count + 1);
  }
  const max = Math.max(...counts.values());
  return [...counts].find(([, count]) => count === max)?.[0];
}

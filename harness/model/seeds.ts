/** The members through which a starting member joins. */
import { SEEDS } from './conditions.ts';
import type { PlannedMember } from './plan.ts';

/** Returns the first members of the plan other than `member`. `absent` has those that were removed, or have not been added yet. */
export function seedsOf(member: string, members: readonly PlannedMember[], absent: ReadonlySet<string>): string[] {
  const seeds: string[] = [];
  for (const { name } of members) {
    if (name !== member && !absent.has(name) && seeds.push(name) === SEEDS) break;
  }
  return seeds;
}

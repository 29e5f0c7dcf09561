/** The Byzantine members of a real system: those with a twin, a clone or a stale restart. */
import { isCopyFault } from '../../../nemesis/copies.ts';
import type { Plan } from '../plan.ts';

/** Unlike a protocol's Byzantine member, such a member may also exit, hang or refuse clients. */
export const copiedMembers = ({ faults }: Pick<Plan, 'faults'>): ReadonlySet<string> =>
  new Set(faults.filter(isCopyFault).flatMap(({ targets }) => targets));

export function withoutCopied(plan: Pick<Plan, 'faults'>, members: Iterable<string>): string[] {
  const copied = copiedMembers(plan);
  return [...members].filter((name) => !copied.has(name));
}

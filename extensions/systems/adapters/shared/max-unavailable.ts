import type { Conditions } from '../../../../impl/protocol.ts';

/**
 * Returns the maximum number of members that a plan makes unavailable at the same time: down or paused together (each
 * list in `away`), or permanently lost to an earlier fault (`stayDown`). `isCounted` selects, by index in the plan, the
 * members to count.
 */
export function maxUnavailable(
  { away = [], stayDown = [] }: Pick<Conditions, 'away' | 'stayDown'>,
  isCounted: (index: number) => boolean = () => true,
): number {
  const simultaneous = Math.max(0, ...away.map((down) => down.filter(isCounted).length));
  return simultaneous + (away.length > 1 ? stayDown.length : 0);
}

/**
 * Whether a member that later runs again is down or paused together with another, so that it may miss the other's
 * removal.
 */
export function isAnotherMemberAway({ absences = [], away = [] }: Conditions): boolean {
  const returning = new Set(absences.flatMap(({ places, isForGood }) => (isForGood === true ? [] : places)));
  return away.some((down) => down.length > 1 && down.some((member) => returning.has(member)));
}

/**
 * The precedence order of member statuses (SWIM, section 4.2): by life, then incarnation, then alive < suspect < dead <
 * left. As in memberlist, a higher incarnation overrides dead. Deliberately independent of the protocol implementations
 * under test.
 */
import type { MemberStatus } from '../../../impl/protocol.ts';

export interface VersionedStatus {
  readonly life: number;
  readonly status: MemberStatus;
  readonly incarnation: number;
}

const RANK: Readonly<Record<MemberStatus, number>> = { alive: 0, suspect: 1, dead: 2, left: 3 };

/**
 * Returns why the transition from `before` to `after` violates SWIM's precedence order, or undefined if it is legal.
 */
export function whyIllegalTransition(before: VersionedStatus, after: VersionedStatus): string | undefined {
  if (after.life !== before.life) return after.life > before.life ? undefined : 'an earlier life must not return';
  if (after.incarnation !== before.incarnation) {
    return after.incarnation > before.incarnation ? undefined : 'a lower incarnation overrides nothing';
  }
  if (RANK[after.status] > RANK[before.status]) return undefined;
  return `${after.status} overrides ${before.status} only with a higher incarnation`;
}

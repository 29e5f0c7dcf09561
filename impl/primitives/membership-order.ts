/**
 * Precedence of membership updates (SWIM, section 4.2), extended with lives: by life, then incarnation, then status in
 * the order alive < suspect < dead < left. Only a member itself may announce `left`. As in memberlist, and unlike in
 * the paper, alive at a higher incarnation revives a dead member. The order is total, so reordered or duplicated
 * updates give the same result.
 */
import type { MemberStatus } from '../protocol.ts';
import { INCARNATION, LIFE, STATUS } from './update-fields.ts';

export const ALIVE = 0;
export const SUSPECT = 1;
export const DEAD = 2;
export const LEFT = 3;
/** A status on the wire; also its precedence within one incarnation. */
export type StatusCode = typeof ALIVE | typeof SUSPECT | typeof DEAD | typeof LEFT;

export const STATUS_NAMES: Readonly<Record<StatusCode, MemberStatus>> = ['alive', 'suspect', 'dead', 'left'] as const;

/** An immutable statement of a member's status. `by` is the member that suspected it or declared it dead. */
export type Update =
  | readonly [name: string, life: number, incarnation: number, status: StatusCode]
  | readonly [name: string, life: number, incarnation: number, status: StatusCode, by: string];

/** Returns whether `update` takes precedence over `stored`. Both must be about the same member. */
export function supersedes(update: Update, stored: Update): boolean {
  // Fast path: most updates are duplicates, and simulated members pass the same object.
  if (update === stored) return false;
  if (update[LIFE] !== stored[LIFE]) return update[LIFE] > stored[LIFE];
  if (update[INCARNATION] !== stored[INCARNATION]) return update[INCARNATION] > stored[INCARNATION];
  return update[STATUS] > stored[STATUS];
}

/** Returns whether a member is alive or suspect, and so may still be contacted. */
export function isUp(update: Update | undefined): boolean {
  return update !== undefined && update[STATUS] <= SUSPECT;
}

/** How graceful stops and scaling enter the claims of real systems. */

import { concurrentAbsences } from '../../../../domain/model/claims/conditions.ts';
import type { Absence, Conditions, ObservedProcess } from '../../../../impl/protocol.ts';

/** Whether the members get SIGTERM, and more than `shutdownMs` until SIGKILL. */
export const stopsCleanly = ({ graceMs = 0 }: Absence, shutdownMs: number): boolean => graceMs > shutdownMs;

/** Whether a process got SIGTERM and completed its shutdown, which takes up to `shutdownMs`. */
export function hasShutDown(
  { member, leftAtMs, untilMs }: ObservedProcess,
  { roster = [], absences = [] }: Conditions,
  shutdownMs: number,
): boolean {
  if (leftAtMs === undefined) return false;
  const own = absences.filter(({ places, atMs }) => places.includes(roster.indexOf(member)) && atMs <= untilMs);
  const stop = own.toSorted((a, b) => a.atMs - b.atMs).findLast(({ restarts }) => restarts);
  return stop !== undefined && stopsCleanly(stop, Math.max(shutdownMs, untilMs - leftAtMs));
}

/** Returns the processes that started without the state of their member's previous one. */
export const statelessRestarts = (processes: readonly ObservedProcess[]): ObservedProcess[] =>
  processes.filter(
    (one) => one.life > 1 && one === processes.find(({ member, life }) => member === one.member && life === one.life),
  );

/** Returns the number of members that the cluster starts with. */
export const initialMembers = ({ n, added = [] }: Conditions): number => n - added.length;

/** Returns the roster index whose role a member has: its own, or that of the member that it replaces. */
export const rolePlace = ({ added = [] }: Conditions, place: number): number =>
  added.find((member) => member.place === place)?.replaces?.place ?? place;

/** Returns the conditions as if the permanent removals that `isHarmless` selects were not planned. */
export function withoutRemovals(
  conditions: Conditions,
  isHarmless: (removal: Absence, place: number) => boolean,
): Conditions {
  const { absences = [], livesLost, stayDown = [] } = conditions;
  const isIgnored = (absence: Absence, place: number): boolean =>
    absence.isForGood === true && absence.isGraceful === true && isHarmless(absence, place);
  const ignored = new Set(absences.flatMap((absence) => absence.places.filter((place) => isIgnored(absence, place))));
  if (ignored.size === 0) return conditions;
  const kept = absences
    .map((absence) => ({ ...absence, places: absence.places.filter((place) => !isIgnored(absence, place)) }))
    .filter(({ places }) => places.length > 0);
  const names = new Set([...ignored].map((place) => conditions.roster?.[place]));
  const remaining = (lost: readonly string[]): string[] => lost.filter((name) => !names.has(name));
  return {
    ...conditions,
    absences: kept,
    away: concurrentAbsences(kept),
    livesLost: remaining(livesLost),
    stayDown: remaining(stayDown),
  };
}

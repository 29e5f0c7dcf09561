/** Helpers for `Tolerance.byzantineMembers`: how many Byzantine members a protocol tolerates. */
import type { Tolerance } from '../protocol.ts';

/** Tolerates n - 1: only the member being checked must be correct. */
export function allButOne(_settings: unknown, n: number): number {
  return n - 1;
}

/**
 * Tolerates n - 2: only an observer and its subject must be correct. For properties of one member's view of another,
 * which rely on direct probes rather than on votes.
 */
export function allButTwo(_settings: unknown, n: number): number {
  return Math.max(0, n - 2);
}

/** Applies a tolerance only if the `signed` setting is on; otherwise tolerates none. */
export function whereSigned<S extends { readonly signed: boolean }>(
  byzantineMembers: (settings: S, n: number) => number,
): (settings: S, n: number) => number {
  return (settings, n) => (settings.signed ? byzantineMembers(settings, n) : 0);
}

/** For replicated maps. A member that repeats messages also sends all that a correct one would. */
export const MAPS_IGNORE_REPEATS: Tolerance = {
  behaviours: ['replay', 'flood'],
  byzantineMembers: allButTwo,
  properties: ['convergence', 'lost-writes'],
  statement: 'all but two may replay old messages or flood, and maps still converge: merging is idempotent',
};

/** For protocols of the SWIM family. */
export const VIEWS_IGNORE_REPLAYS: Tolerance = {
  behaviours: ['replay'],
  byzantineMembers: allButTwo,
  properties: ['convergence'],
  statement: 'views converge although all but two replay old messages: an old update never overrides a newer one',
};

/** The seeds in the forms that the built-in adapters need. */

import { MAX_TOLERATED_LOSS, SEEDS } from '../../../../domain/model/claims/conditions.ts';
import type { Member } from '../../../../domain/model/system.ts';
import type { Conditions, Exemption } from '../../../../impl/protocol.ts';

type Seeded = Pick<Member, 'others' | 'seeds' | 'seedName'>;

export const seedAddressesOf = ({ others, seeds = others.slice(0, SEEDS) }: Seeded): string[] =>
  seeds.map(({ address }) => address);

/** For a system that resolves names: the DNS name of the seeds if the run has one, or else their addresses. */
export const seedHostsOf = (member: Seeded): string[] =>
  member.seedName === undefined ? seedAddressesOf(member) : [member.seedName];

/**
 * For a system that uses `seedHostsOf` and forgets its peers at a restart: exempts a member that has no way into the
 * cluster. All its seeds move while it runs, it is nobody's seed, and the one member that leads to it restarts or may
 * never have met it.
 */
export function membersWithoutSeeds({ roster = [], effects, absences = [], added = [] }: Conditions): Exemption[] {
  // Seeds are then given by name.
  if (effects.some(({ disturbsSeeds }) => disturbsSeeds)) return [];
  const restartsOf = (place: number) => absences.filter(({ places, restarts }) => restarts && places.includes(place));
  // In a rollout each seed stops only after the member before has rejoined, and so learned of all others again.
  const isRollout = absences.every(
    ({ places, isGated }) => isGated === true || places.every((place) => place >= SEEDS),
  );
  if (isRollout && !effects.some(({ lossRate = 0, stallMs }) => lossRate > MAX_TOLERATED_LOSS || stallMs)) return [];
  const mayBeLost = (place: number): boolean => {
    const restarts = restartsOf(place);
    if (restarts.some(({ isForGood }) => isForGood)) return false;
    const startMs = Math.max(0, ...restarts.map(({ untilMs }) => untilMs));
    const hasMoved = (seed: number) => restartsOf(seed).some(({ moves, untilMs }) => moves && untilMs > startMs);
    const mayBeUnknown = added.some((member) => member.place === place) || restartsOf(SEEDS).length > 0;
    return mayBeUnknown && Array.from({ length: SEEDS }).every((_, seed) => hasMoved(seed));
  };
  const members = roster.filter((_, place) => place > SEEDS && mayBeLost(place));
  const firstMoves = Array.from({ length: SEEDS }, (_, seed) => restartsOf(seed).find(({ moves }) => moves)?.atMs ?? 0);
  const why = 'all seeds moved to new addresses, and a running member knows them only by address';
  return members.length === 0 ? [] : [{ why, members, fromMs: Math.max(...firstMoves) }];
}

/** Whether one of the first members, which are everybody's seeds, keeps its address and runs at the end. */
export const hasStableSeed = ({ absences = [] }: Conditions): boolean =>
  Array.from({ length: SEEDS }).some((_, seed) =>
    absences.every(({ places, moves, isForGood }) => !places.includes(seed) || !(moves ?? isForGood)),
  );

/**
 * For a system whose members share one list, which includes the seeds themselves. A member that is given no seeds is
 * its own.
 */
export function sharedSeedsOf(member: Seeded & Pick<Member, 'address' | 'place'>): string[] {
  const { address, place, others } = member;
  const seeds = seedAddressesOf(member);
  if (seeds.length === 0) return [address];
  const isCurrent = seeds.every((seed, index) => seed === others[index]?.address);
  return isCurrent ? seeds.toSpliced(place, 0, address).slice(0, SEEDS) : seeds;
}

/** The seeds in the forms that the built-in adapters need. */
import type { Conditions } from '../../../../impl/protocol.ts';
import { SEEDS } from '../../../model/conditions.ts';
import type { Member } from '../../../model/system.ts';

type Seeded = Pick<Member, 'others' | 'seeds' | 'seedName'>;

export const seedAddressesOf = ({ others, seeds = others.slice(0, SEEDS) }: Seeded): string[] =>
  seeds.map(({ address }) => address);

/** For a system that resolves names: the DNS name of the seeds if the run has one, or else their addresses. */
export const seedHostsOf = (member: Seeded): string[] =>
  member.seedName === undefined ? seedAddressesOf(member) : [member.seedName];

/**
 * For a system that uses `seedHostsOf` and forgets its peers at a restart: returns why a member may end up with no way into the cluster. All
 * its seeds move while it runs, it is nobody's seed, and the one member that leads to it restarts or may never have met it.
 */
export function whySeedsMayBeLost({ roster = [], kinds, absences = [], added = [] }: Conditions): string | undefined {
  // Seeds are then given by name.
  if (kinds.includes('discovery')) return undefined;
  const restartsOf = (place: number) => absences.filter(({ places, restarts }) => restarts && places.includes(place));
  // In a rollout each seed stops only after the member before has rejoined, and so learned of all others again.
  const isRollout = absences.every(
    ({ places, isGated }) => isGated === true || places.every((place) => place >= SEEDS),
  );
  if (isRollout && !kinds.includes('partition') && !kinds.includes('pause')) return undefined;
  const mayBeLost = (place: number): boolean => {
    const restarts = restartsOf(place);
    if (restarts.some(({ isForGood }) => isForGood)) return false;
    const startMs = Math.max(0, ...restarts.map(({ untilMs }) => untilMs));
    const hasMoved = (seed: number) => restartsOf(seed).some(({ moves, untilMs }) => moves && untilMs > startMs);
    const mayBeUnknown = added.some((member) => member.place === place) || restartsOf(SEEDS).length > 0;
    return mayBeUnknown && Array.from({ length: SEEDS }).every((_, seed) => hasMoved(seed));
  };
  const lost = roster.find((_, place) => place > SEEDS && mayBeLost(place));
  return lost && `all seeds of ${lost} move to new addresses, and it knows them only by address`;
}

/** For a system whose members share one list, which includes the seeds themselves. A member that is given no seeds is its own. */
export function sharedSeedsOf(member: Seeded & Pick<Member, 'address' | 'place'>): string[] {
  const { address, place, others } = member;
  const seeds = seedAddressesOf(member);
  if (seeds.length === 0) return [address];
  const isCurrent = seeds.every((seed, index) => seed === others[index]?.address);
  return isCurrent ? seeds.toSpliced(place, 0, address).slice(0, SEEDS) : seeds;
}

/** The seeds in the forms that the built-in adapters need. */
import { SEEDS } from '../../../model/conditions.ts';
import type { Member } from '../../../model/system.ts';

type Seeded = Pick<Member, 'others' | 'seeds' | 'seedName'>;

export const seedAddressesOf = ({ others, seeds = others.slice(0, SEEDS) }: Seeded): string[] =>
  seeds.map(({ address }) => address);

/** For a system that resolves names: the DNS name of the seeds if the run has one, or else their addresses. */
export const seedHostsOf = (member: Seeded): string[] =>
  member.seedName === undefined ? seedAddressesOf(member) : [member.seedName];

/** For a system whose members share one list, which includes the seeds themselves. A member that is given no seeds is its own. */
export function sharedSeedsOf(member: Seeded & Pick<Member, 'address' | 'place'>): string[] {
  const { address, place, others } = member;
  const seeds = seedAddressesOf(member);
  if (seeds.length === 0) return [address];
  const isCurrent = seeds.every((seed, index) => seed === others[index]?.address);
  return isCurrent ? seeds.toSpliced(place, 0, address).slice(0, SEEDS) : seeds;
}

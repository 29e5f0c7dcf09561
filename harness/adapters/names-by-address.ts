/** Maps addresses and system-assigned ids to member names, for systems whose views do not use the plan's names. */
import type { Member } from '../../domain/model/system.ts';

type AddressedMember = Pick<Member, 'name' | 'address' | 'others'>;

/**
 * Maps addresses to member names, omitting addresses that several members share. Lookups also find addresses registered
 * later.
 */
export function namesByAddress({ name, address, others }: AddressedMember): ReadonlyMap<string, string> {
  const all = [{ name, address }, ...others];
  const unshared = all.filter((member) => all.every((other) => other === member || other.address !== member.address));
  return new MemberNameMap(unshared.map((member) => [member.address, member.name]));
}

class MemberNameMap extends Map<string, string> {
  override get(address: string): string | undefined {
    return memberByAlias(address) ?? super.get(address);
  }
}

/**
 * Registers a member's address and updates it in the `others` of `all`. Call it at each start, since the address may
 * have changed.
 */
export function updateAddress(member: AddressedMember, all: Iterable<AddressedMember>): void {
  if (namesByAddress(member).has(member.address)) registerAlias(member.address, member.name);
  for (const { others } of all) {
    const listed = others.filter(({ name }) => name === member.name);
    // If the member is listed under several addresses, it is unclear which one to update.
    if (listed.length === 1) Object.assign(listed[0] as object, { address: member.address });
  }
}

/**
 * Maps each system-assigned name or id, and each address, to its member. Shared by all clients of this process, because
 * a member reports only its own id, and may have moved to an address that the others do not know.
 */
const membersByAlias = new Map<string, string>();

/**
 * Records that `alias`, a cluster-unique name, id or address, belongs to `member`. Does nothing if `alias` is
 * undefined.
 */
export function registerAlias(alias: string | undefined, member: string): void {
  if (alias !== undefined) membersByAlias.set(alias, member);
}

export function memberByAlias(alias: string): string | undefined {
  return membersByAlias.get(alias);
}

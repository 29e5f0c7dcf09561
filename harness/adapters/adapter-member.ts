import type { Access, Member } from '../../domain/model/system.ts';
import type { WatchedCluster } from '../clusters/common/backend.ts';

/**
 * Builds the `Member` that the driver passes to the adapter. `place` is its index, `among` the address at which peers
 * reach it, and `isBack` means that it has its state from before.
 */
export function toAdapterMember(
  { members }: Pick<WatchedCluster, 'members'>,
  name: string,
  settings: Member['settings'],
  access: Access | undefined,
): Member {
  const index = members.findIndex((member) => member.name === name);
  const self = members[index];
  // Members may list each other under any of their addresses.
  const others = members
    .filter((member) => member !== self)
    .flatMap(({ addresses, ...other }) => (addresses ?? [other.address]).map((address) => ({ ...other, address })));
  const { address = '', port, prefix, ifRefused, among } = self ?? {};
  return { name, place: index, address, port, prefix, ifRefused, among, others, settings, ...access, isBack: true };
}

/** Adds the regions or the groups of the member and of the others, if the run has any. */
export function withEach(field: 'region' | 'group', member: Member, values: ReadonlyMap<string, string>): Member {
  if (values.size === 0) return member;
  const others = member.others.map((other) => ({ ...other, [field]: values.get(other.name) }));
  return { ...member, [field]: values.get(member.name), others };
}

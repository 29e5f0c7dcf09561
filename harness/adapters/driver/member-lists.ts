/** Keeps the `others` of the driver's members current as members move, are added and are removed. */
import type { Member } from '../../../domain/model/system.ts';
import { registerAlias, updateAddress } from '../names-by-address.ts';

export class MemberLists {
  #lastLaunch: { readonly member: Member; readonly absent: Member['others'] | undefined } | undefined;
  /** The latest boot of each member, by name. Its `others` are the members that exist. */
  readonly members = new Map<string, Member>();
  /** The names of the members of other clusters. */
  readonly foreign = new Set<string>();
  /** The same members as their clients got them. */
  readonly #forClients = new Map<string, Member>();

  /** Like `launched`, for a twin or clone. The member keeps its address, and the copy's address gets its name too. */
  copied(member: Member, absent: Member['others'] = []): Member {
    registerAlias(member.address, member.name);
    return { ...member, others: [...member.others, ...absent] };
  }

  /**
   * Registers a boot, at which the `absent` members do not exist. Returns the member for `connect`, whose `others`
   * include those.
   */
  launched(member: Member, absent: Member['others'] = []): Member {
    if (member.isForeign !== true) this.#lastLaunch = { member, absent };
    const { name, address, group, others } = member;
    if (member.isForeign === true) {
      this.foreign.add(name);
      // Its address keeps the name of the member that had it: an entry that only has that address is a stale one, and
      // no merge.
      registerAlias(name, name);
      return member;
    }
    const forClient = { ...member, others: [...others, ...absent] };
    const exists = (other: Pick<Member, 'name'>): boolean => absent.every((gone) => gone.name !== other.name);
    this.members.set(name, member);
    this.#forClients.set(name, forClient);
    for (const known of this.members.values()) {
      const isNew = known !== member && known.others.every((other) => other.name !== name);
      if (!isNew && known.others.every(exists)) continue;
      const current = [...known.others.filter(exists), ...(isNew ? [{ name, address, ...(group && { group }) }] : [])];
      this.members.set(known.name, { ...known, others: current });
    }
    updateAddress(member, [...this.members.values(), ...this.#forClients.values()]);
    return forClient;
  }

  /** Returns the member that is added next, as it will start. */
  future(name: string): Member | undefined {
    const { member, absent } = this.#lastLaunch ?? {};
    const own = absent?.find((other) => other.name === name);
    if (member === undefined || own === undefined) return undefined;
    const { settings, prepared, dependencies, config } = member;
    const others = [...this.members.values()].map(({ name, address, region, group }) => ({
      name,
      address,
      region,
      ...(group && { group }),
    }));
    return {
      ...own,
      place: others.length,
      others,
      settings,
      prepared,
      dependencies,
      config,
      isBack: false,
      isAdded: true,
    };
  }
}

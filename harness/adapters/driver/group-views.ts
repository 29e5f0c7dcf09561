/** Reduces each member's view to the groups that it must list, and completes it so that all views can be compared. */
import type { PlannedGroup } from '../../../domain/model/plan.ts';
import type { Listing } from '../../../domain/model/plans/groups.ts';
import type { Member, MemberView } from '../../../domain/model/system.ts';

export class GroupViews {
  #groups: readonly PlannedGroup[] = [];
  readonly #groupOf = new Map<string, PlannedGroup | undefined>();
  /** By group: the latest view of any member that lists it. */
  readonly #latest = new Map<string, MemberView>();

  /** Call for each launch. */
  register(groups: readonly PlannedGroup[] | undefined, members: readonly Pick<Member, 'name' | 'group'>[]): void {
    if (groups === undefined) return;
    this.#groups = groups;
    for (const { name, group } of members)
      this.#groupOf.set(
        name,
        groups.find((each) => each.name === group),
      );
  }

  readonly lists: Listing = (observer, subject) => {
    const group = this.#groupOf.get(subject);
    return group === undefined || this.#groupOf.get(observer)?.lists.includes(group.name) !== false;
  };

  /** Whether there is another member that its view must list. */
  hasPeers(member: string): boolean {
    return (
      this.#groups.length === 0 || this.#groupOf.keys().some((other) => other !== member && this.lists(member, other))
    );
  }

  servesClients(member: string): boolean {
    return this.#groupOf.get(member)?.servesClients !== false;
  }

  get doAllServe(): boolean {
    return this.#groups.every(({ servesClients }) => servesClients);
  }

  /** Takes a view that a member has just returned. Returns the entries that count. */
  reduce(member: string, view: MemberView): MemberView {
    const lists = this.#groupOf.get(member)?.lists;
    if (lists === undefined) return view;
    for (const group of lists) this.#latest.set(group, view);
    return Object.fromEntries(Object.entries(view).filter(([subject]) => this.lists(member, subject)));
  }

  /** Adds the latest entries of others for the groups that the member does not list. Views that agree are then equal. */
  complete(member: string, view: MemberView): MemberView {
    const lists = this.#groupOf.get(member)?.lists;
    const borrowed = [...this.#latest].flatMap(([group, latest]) =>
      lists?.includes(group) === false
        ? Object.entries(latest).filter(([name]) => this.#groupOf.get(name)?.name === group)
        : [],
    );
    return borrowed.length === 0 ? view : { ...view, ...Object.fromEntries(borrowed) };
  }
}

/** What a plan's groups decide: whose views list whom, who serves clients, and the order of an upgrade. */
import type { Plan, PlannedMember } from '../plan.ts';

export type Grouped = Pick<Plan, 'members' | 'groups'>;

/** Whether the observer's view must list the subject. A name that is no member's counts as listed. */
export type Listing = (observer: string, subject: string) => boolean;

export const LISTS_ALL: Listing = () => true;

export const groupScope = (group: string): string => `group:${group}`;

/** Returns the group in a metric's scope, or undefined for any other scope. */
export const groupInScope = (scope: string): string | undefined => /^group:([^/]+)/.exec(scope)?.[1];

/** Empty without groups. */
export const groupByMember = ({ members }: Pick<Plan, 'members'>): Map<string, string> =>
  new Map(members.flatMap(({ name, group }) => (group === undefined ? [] : [[name, group]])));

/** The value of `--groups`: the number of members of some groups. */
export type GroupSizes = readonly (readonly [group: string, members: number])[];

export const groupSizesText = (sizes: GroupSizes): string => sizes.map((size) => size.join(':')).join();

/** Counts added members too. Undefined without groups. */
export const groupSizesOf = ({ groups, members }: Grouped): GroupSizes | undefined =>
  groups?.map(({ name }) => [name, members.filter(({ group }) => group === name).length]);

export function listingOf(plan: Grouped): Listing {
  const { groups } = plan;
  if (groups?.every(({ lists }) => lists.length === groups.length) !== false) return LISTS_ALL;
  const [groupOf, listed] = [groupByMember(plan), new Map(groups.map(({ name, lists }) => [name, lists]))];
  return (observer, subject) => {
    const group = groupOf.get(subject);
    return group === undefined || listed.get(groupOf.get(observer) ?? '')?.includes(group) !== false;
  };
}

/** Counts the ordered pairs of members of which the first must list the second. */
export function listedPairs({ members, groups }: Grouped): number {
  const sizeOf = (names: readonly string[]): number => members.filter(({ group = '' }) => names.includes(group)).length;
  const pairs = groups?.map(({ name, lists }) => sizeOf([name]) * (sizeOf(lists) - Number(lists.includes(name))));
  return pairs?.reduce((sum, count) => sum + count) ?? members.length * (members.length - 1);
}

/** Returns the members that get no request, and have neither data nor deliveries to check. */
export function nonServingOf({ members, groups = [] }: Grouped): Set<string> {
  const idle = groups.filter(({ servesClients }) => !servesClients).map(({ name }) => name);
  return new Set(
    idle.length === 0 ? [] : members.flatMap(({ name, group = '' }) => (idle.includes(group) ? name : [])),
  );
}

export function servingAmong(plan: Grouped, names: Iterable<string>): string[] {
  const others = nonServingOf(plan);
  return [...names].filter((name) => !others.has(name));
}

export function servingMembers(plan: Grouped, members = plan.members): readonly PlannedMember[] {
  const others = nonServingOf(plan);
  return others.size === 0 ? members : members.filter(({ name }) => !others.has(name));
}

/**
 * Says why too few members run for a cluster to work, if that is so. It needs a majority of the `size` members that it
 * should have. With groups, that holds for the first, and each other group needs one member.
 */
export function whyTooFewRun(plan: Grouped, size: readonly string[], running: readonly string[]): string | undefined {
  const groupOf = groupByMember(plan);
  for (const [index, { name }] of (plan.groups ?? [{ name: undefined }]).entries()) {
    const [all = 0, up = 0] = [size, running].map((names) => names.filter((one) => groupOf.get(one) === name).length);
    if (index === 0 ? 2 * up <= all : up === 0) return `only ${up} of ${all} members${name ? ` of ${name}` : ''} ran`;
  }
  return undefined;
}

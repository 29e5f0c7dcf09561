import { checkMemberCount } from '../../../nemesis/contract/plan-size.ts';
import { membersIn, type Region } from '../../plan/regions.ts';

/** By lower-case name. A service with several containers stands for all of them. */
export type MemberAliases = ReadonlyMap<string, readonly string[]>;

/**
 * The name of a member or of a role keeps its meaning. Names that differ only in case stand for nothing, since a guess
 * could hit the wrong member.
 */
export function aliasesOf(
  members: readonly { readonly name: string; readonly aliases?: readonly string[] | undefined }[],
  roles: readonly string[],
): MemberAliases {
  const byAlias = new Map<string, string[]>();
  const spellings = new Map<string, string>();
  const ambiguous: string[] = [];
  for (const { name, aliases } of members)
    for (const alias of new Set(aliases)) {
      const key = alias.toLowerCase();
      if ((spellings.get(key) ?? alias) !== alias) ambiguous.push(key);
      spellings.set(key, alias);
      byAlias.getOrInsertComputed(key, () => []).push(name);
    }
  for (const taken of [...ambiguous, ...roles, ...members.map(({ name }) => name)]) byAlias.delete(taken);
  return byAlias;
}

/** Lets n1 stand for the first member where members are named after regions, so that a scenario suits any network. */
export function numberedAliases(regions: readonly Region[] | undefined, nodes: number): MemberAliases | undefined {
  if (regions === undefined) return undefined;
  checkMemberCount(nodes);
  const members = membersIn(regions, nodes).map((name, index) => ({ name, aliases: [`n${index + 1}`] }));
  return aliasesOf(
    members,
    regions.map(({ name }) => name),
  );
}

export const expandAliases = (names: readonly string[], aliases: MemberAliases | undefined): string[] => [
  ...new Set(names.flatMap((name) => aliases?.get(name.toLowerCase()) ?? name)),
];

/** Every parsed fault or step keeps the members that the user named in a field `names`, at any depth. */
export function withMemberNames<Parsed>(parsed: Parsed, aliases: MemberAliases | undefined): Parsed {
  const expand = <T>(value: T, key?: string): T => {
    if (Array.isArray(value))
      return (key === 'names' ? expandAliases(value, aliases) : value.map((item) => expand(item))) as T;
    if (typeof value !== 'object' || value === null || key === 'nemesis') return value;
    return Object.fromEntries(Object.entries(value).map(([field, item]) => [field, expand(item, field)])) as T;
  };
  return aliases === undefined ? parsed : expand(parsed);
}

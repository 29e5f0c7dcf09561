/** Derives a member's view from its raw entries. */

import type { ListedEntry, MemberView } from '../../../../domain/model/system.ts';
import type { MemberStatus } from '../../../../impl/protocol.ts';

/** `member` is the system's own name for an entry that matches no member. */
export type NamedEntry = ListedEntry & { readonly member: string };

/** A member may also be listed under an old id or address. An entry that is alive wins, and otherwise the last. */
export function viewOfEntries(entries: readonly NamedEntry[]): MemberView {
  const view = new Map<string, MemberStatus>();
  for (const { member, status } of entries) if (view.get(member) !== 'alive') view.set(member, status);
  return Object.fromEntries(view);
}

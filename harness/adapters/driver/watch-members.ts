import type { Member, MemberReader, MemberView, ViewResult } from '../../../domain/model/system.ts';
import type { SystemWith } from '../../../domain/model/systems/system-capabilities.ts';
import { observationOf } from '../observation.ts';
import { describeMemberError } from './describe-error.ts';
import { setStallAwareTimeout } from './timeouts.ts';

const READ_EVERY_MS = 500;
/** After this long without a response, the connection is closed and the poll is retried on a new one. */
const READ_TIMEOUT_MS = 2000;

/** The result of one poll of a member. Every poll counts as evidence, even if nothing changed. */
export interface MemberPollResult {
  readonly member: string;
  /** Undefined if the member did not respond. */
  readonly view?: MemberView | undefined;
  readonly owners?: MemberReader['owners'];
  readonly roles?: MemberReader['roles'];
  readonly serves?: MemberReader['serves'];
  /** Why the poll failed. */
  readonly problem?: string | undefined;
}

export function watchMembers(system: SystemWith<'core'>, members: readonly Member[]): void {
  const names = new Set(members.map(({ name }) => name));
  for (const member of members) void watchMember(member, names, system.connect(member));
}

async function watchMember(
  member: Member,
  names: ReadonlySet<string>,
  reader: MemberReader<ViewResult>,
): Promise<never> {
  for (let isFirst = true; ; isFirst = false) {
    const result = { member: member.name, ...(await read(member, reader)) } satisfies MemberPollResult;
    // Skip a first view with unknown names: the adapter may still have to learn them by polling the other members.
    const isPremature = isFirst && Object.keys(result.view ?? {}).some((name) => !names.has(name));
    if (!isPremature) process.stdout.write(`${JSON.stringify(result)}\n`);
    await new Promise((resolve) => setTimeout(resolve, READ_EVERY_MS));
  }
}

async function read(member: Member, reader: MemberReader<ViewResult>): Promise<Omit<MemberPollResult, 'member'>> {
  const cancelTimeout = setStallAwareTimeout(READ_TIMEOUT_MS, () => reader.close());
  try {
    const { members, owners, roles, serves } = observationOf(reader, await reader.view());
    return { view: sortByKey(members), owners: owners && sortByKey(owners), roles, serves };
  } catch (error) {
    return { problem: describeMemberError(error, member) };
  } finally {
    cancelTimeout();
  }
}

function sortByKey<T>(entries: { readonly [name: string]: T }): { readonly [name: string]: T } {
  return Object.fromEntries(Object.entries(entries).sort(([a], [b]) => (a < b ? -1 : 1)));
}

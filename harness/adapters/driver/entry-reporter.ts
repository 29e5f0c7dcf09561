/**
 * Turns the raw entries of a member's view into `entry` observations: one for each entry that appeared, changed or was
 * removed.
 */

import { LISTS_ALL, type Listing } from '../../../domain/model/plans/groups.ts';
import type { ListedEntry, Member, MemberView } from '../../../domain/model/system.ts';
import type { Observation } from '../../../impl/protocol.ts';

type EntryObservation = Extract<Observation, { kind: 'entry' }>;

export interface EntryReporterOptions {
  readonly member: Pick<Member, 'name' | 'address' | 'among' | 'others'>;
  /** The cluster existed before the run, so it may have members that the plan lacks, and may be behind NAT. */
  readonly isAttached: boolean;
  /**
   * The member that each id was last known to belong to. Shared by all members: a system may drop what identified an
   * old entry.
   */
  readonly subjects: Map<string, string>;
  /** Members of other clusters, whose entries are left out. */
  readonly foreign?: ReadonlySet<string>;
  /** Entries for the members that it need not list are left out too. */
  readonly lists?: Listing;
}

export class EntryReporter {
  readonly #options: EntryReporterOptions;
  #reported: ReadonlyMap<string, EntryObservation> = new Map();

  constructor(options: EntryReporterOptions) {
    this.#options = options;
  }

  /** Returns the changes since the last call. Without `entries`, the view has one entry for each of its names. */
  changes(view: MemberView, entries: readonly ListedEntry[] | undefined): EntryObservation[] {
    const { member, isAttached, subjects, foreign, lists = LISTS_ALL } = this.#options;
    const names = new Set([member.name, ...member.others.map(({ name }) => name)]);
    const host = (member.among ?? member).address;
    const current = new Map<string, EntryObservation>();
    const listed = entries ?? Object.entries(view).map(([id, status]): ListedEntry => ({ id, status }));
    for (const { id, member: name = id, status, address } of listed) {
      if (foreign?.has(name) === true) continue;
      if (names.has(name)) subjects.set(id, name);
      const subject = subjects.get(id);
      if (subject === undefined ? isAttached : !lists(member.name, subject)) continue;
      const entry = { kind: 'entry', id, subject, status, address } as const;
      const advertised = address ?? (isAttached ? undefined : host);
      current.set(id, subject === member.name ? { ...entry, address: advertised, host } : entry);
    }
    const before = this.#reported;
    this.#reported = current;
    const removed = [...before.values()]
      .filter(({ id }) => !current.has(id))
      .map(({ id, subject }) => ({ kind: 'entry', id, subject, status: 'removed' }) as const);
    return [...removed, ...[...current.values()].filter((entry) => !isSame(entry, before.get(entry.id)))];
  }
}

function isSame(entry: EntryObservation, other: EntryObservation | undefined): boolean {
  return entry.status === other?.status && entry.subject === other.subject && entry.address === other.address;
}

/** Whether an adapter's `entries` have the documented shape. */
export function areEntries(entries: unknown, statuses: readonly unknown[]): boolean {
  const isOptionalText = (value: unknown): boolean => value === undefined || typeof value === 'string';
  const isEntry = (entry: Partial<ListedEntry> | null | undefined): boolean =>
    typeof entry?.id === 'string' &&
    statuses.includes(entry.status) &&
    isOptionalText(entry.member) &&
    isOptionalText(entry.address);
  return Array.isArray(entries) && entries.every(isEntry);
}

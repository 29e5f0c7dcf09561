/** Tracks what members report about their roles, data ownership and ability to serve clients, and reports changes. */

import type { MemberPollResult } from '../../../harness/adapters/driver/watch-members.ts';
import { formatDuration, names } from '../../../util/format.ts';
import { type ResponseTracker, STALE_MS } from './response-tracker.ts';

/** Debounces a value. Members are polled sequentially, so a change counts only when two consecutive checks see it. */
class ChangeDebouncer {
  #seen: string | undefined;
  #reported: string | undefined;

  isNew(text: string): boolean {
    const isNew = text === this.#seen && text !== this.#reported;
    this.#seen = text;
    if (isNew) this.#reported = text;
    return isNew;
  }
}

/** Times are in ms on a monotonic clock. */
export class RoleTracker {
  readonly #responses: ResponseTracker;
  readonly #system: string;
  readonly #roles = new ChangeDebouncer();
  /** The owner of each data range, as of the last check and as last reported. */
  #owners: ReadonlyMap<string, string> = new Map();
  readonly #reportedOwners = new Map<string, string>();
  readonly #availability = new ChangeDebouncer();
  /** Members whose latest response said that they cannot serve clients. */
  readonly #unavailable = new Set<string>();
  readonly #everUnavailable = new Set<string>();
  /** The time of the last report from an unavailable member, and the total time for which any was unavailable. */
  #unavailableAtMs = 0;
  #unavailableMs = 0;

  constructor(responses: ResponseTracker, system: string) {
    this.#responses = responses;
    this.#system = system;
  }

  record({ member, serves }: MemberPollResult, atMs: number): void {
    if (serves === undefined || (serves && !this.#unavailable.has(member))) return;
    const tookMs = atMs - this.#unavailableAtMs;
    // Skip long gaps: a member's state is unknown while it is unresponsive.
    if (this.#unavailable.size > 0 && tookMs < STALE_MS) this.#unavailableMs += tookMs;
    this.#unavailableAtMs = atMs;
    if (serves) this.#unavailable.delete(member);
    else {
      this.#unavailable.add(member);
      this.#everUnavailable.add(member);
    }
  }

  /** Returns a line for each change since the last call. Call it periodically. */
  check(atMs: number): string[] {
    const views = this.#responses.views(atMs);
    return [...this.#roleChanges(views), ...this.#ownerChanges(views), ...this.#availabilityChanges()];
  }

  /** Describes how long members could not serve clients. Undefined if none reported that. */
  end(): string | undefined {
    if (this.#everUnavailable.size === 0) return undefined;
    const memberList = names([...this.#everUnavailable].sort());
    return `${this.#system} reported that it could not serve clients: ${memberList}, for ${formatDuration(this.#unavailableMs)}`;
  }

  #roleChanges(views: readonly MemberPollResult[]): string[] {
    const holders = new Map<string, string[]>();
    for (const { member, roles = [] } of views) {
      for (const role of roles) holders.getOrInsertComputed(role, () => []).push(member);
    }
    // Omit roles that every member has.
    const distinctive = [...holders].filter(([, members]) => members.length < views.length);
    const text = distinctive
      .map(([role, members]) => `${role}: ${names(members.sort())}`)
      .sort()
      .join('; ');
    return this.#roles.isNew(text) && text !== '' ? [text] : [];
  }

  /**
   * Reports changes of data ownership. The majority decides, since a member that was disconnected may have a stale
   * owner.
   */
  #ownerChanges(views: readonly MemberPollResult[]): string[] {
    const ranges = new Set(views.flatMap(({ owners = {} }) => Object.keys(owners)));
    const before = this.#owners;
    const now = new Map<string, string>();
    const takeovers: string[] = [];
    for (const range of ranges) {
      const votes = views.map(({ owners }) => owners?.[range]);
      const owner = votes.find((candidate) => votes.filter((other) => other === candidate).length > votes.length / 2);
      if (owner === undefined) continue;
      now.set(range, owner);
      const reported = this.#reportedOwners.get(range);
      if (owner !== before.get(range) || owner === reported) continue;
      this.#reportedOwners.set(range, owner);
      if (reported !== undefined) takeovers.push(`${owner} took over ${range} from ${reported}`);
    }
    this.#owners = now;
    return takeovers.length === 0 ? [] : [takeovers.join('; ')];
  }

  #availabilityChanges(): string[] {
    const memberList = names([...this.#unavailable].sort());
    if (!this.#availability.isNew(memberList)) return [];
    if (memberList !== '') return [`${this.#system} reports that it cannot serve clients: ${memberList}`];
    return this.#everUnavailable.size === 0 ? [] : [`${this.#system} reports that it can serve clients again`];
  }
}

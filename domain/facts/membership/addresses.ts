/** Whether views list running members at their current addresses. Times are in ns. */
import type { ObserveLine } from '../../model/history.ts';
import type { Timeline } from '../timeline.ts';
import type { Entry } from './entries.ts';
import type { ReportedEntries } from './reported-entries.ts';

export interface WrongAddress {
  readonly observer: string;
  readonly subject: string;
  readonly entry: Entry;
  /** The address that the subject advertises, or else runs at. */
  readonly expected: string;
}

const isLoopback = (address: string): boolean => /^(127\.|::1$|localhost$)/.test(address);

export class Addresses {
  readonly #entries: ReportedEntries;
  readonly #timeline: Timeline;
  /** The addresses that each member has run at, the current one last. */
  readonly #hosts = new Map<string, string[]>();
  /** The addresses that views had for each member before the first fault. */
  readonly #initial = new Map<string, Set<string>>();
  #isEmpty = true;

  constructor(entries: ReportedEntries, timeline: Timeline) {
    this.#entries = entries;
    this.#timeline = timeline;
  }

  add({ member, subject, address, host }: Extract<ObserveLine, { kind: 'entry' }>): void {
    if (host !== undefined) this.#hosts.getOrInsertComputed(member, () => []).push(host);
    if (subject === undefined || address === undefined) return;
    this.#isEmpty = false;
    if (this.#timeline.faults.length === 0) this.#initial.getOrInsertComputed(subject, () => new Set()).add(address);
  }

  /** Returns the first entry in which one of these members lists another at a wrong address. */
  findWrong(time: number, members: readonly string[]): WrongAddress | undefined {
    if (this.#isEmpty) return undefined;
    const selves = new Map(members.map((name) => [name, this.#entries.selfAt(name, time)]));
    for (const observer of members) {
      const view = this.#entries.viewAt(observer, time);
      const ids = new Set(view.map(({ id }) => id));
      for (const entry of view) {
        const { id, subject = observer, status, address } = entry;
        const self = selves.get(subject);
        if (subject === observer || self === undefined || address === undefined) continue;
        // An old incarnation stands for the member only while it is alive, and the current one is unknown.
        if (id !== self.id && (ids.has(self.id) || status !== 'alive')) continue;
        const expected = this.#expectedInstead(address, subject, self.address);
        if (expected !== undefined) return { observer, subject, entry, expected };
      }
    }
    return undefined;
  }

  /**
   * Returns the right address if `listed` is wrong. Behind NAT a member advertises another address than it runs at, so
   * that alone is no error. An address that it has given up is one, even if it advertises it, and so is a loopback
   * address that a fault brought about.
   */
  #expectedInstead(listed: string, subject: string, advertised: string | undefined): string | undefined {
    if (advertised !== undefined && listed !== advertised) return advertised;
    const hosts = this.#hosts.get(subject) ?? [];
    const host = hosts.at(-1);
    if (host === undefined || listed === host) return undefined;
    const isNewLoopback = isLoopback(listed) && !isLoopback(host) && this.#initial.get(subject)?.has(listed) !== true;
    return isNewLoopback || hosts.includes(listed) ? host : undefined;
  }
}

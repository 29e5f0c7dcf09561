/**
 * The entries of a subject that reports each under an id of its own, so that one member can have several. Times are in
 * ns.
 */
import type { LifecycleStatus, MemberStatus } from '../../../impl/protocol.ts';
import type { ObserveLine } from '../../model/history.ts';
import type { UptimeInterval } from '../timeline/uptimes.ts';
import type { Timeline } from '../timeline.ts';
import { type Entry, type EntrySource, type Ghost, type Lives, ViewSize } from './entries.ts';

/** An entry from `time` on, or its removal. */
export type Change = Omit<Entry, 'status'> & {
  readonly status: MemberStatus | 'removed';
  /** In a member's own entry: the address at which it runs. */
  readonly host?: string | undefined;
};

const isListed = (change: Change | undefined): change is Entry => change !== undefined && change.status !== 'removed';

const LIFECYCLE_STATUSES: Readonly<Record<LifecycleStatus, Change['status']>> = {
  joining: 'alive',
  'weakly-up': 'alive',
  up: 'alive',
  leaving: 'left',
  exiting: 'left',
  down: 'dead',
  removed: 'removed',
};

export class ReportedEntries implements EntrySource {
  readonly #timeline: Timeline;
  /** By the observer's uptime interval, and id. */
  readonly #views = new Map<UptimeInterval | undefined, Map<string, Change[]>>();
  /** When any view first had each id. */
  readonly #firstSeen = new Map<string, number>();
  /** The ids of each member, oldest first. */
  readonly #ids = new Map<string, Set<string>>();

  constructor(timeline: Timeline) {
    this.#timeline = timeline;
  }

  get isEmpty(): boolean {
    return this.#views.size === 0;
  }

  add(observer: string, { id, subject, status, address, host, time }: Change): void {
    const view = this.#views.getOrInsertComputed(this.#lastUptime(observer), () => new Map());
    view.getOrInsertComputed(id, () => []).push({ id, subject, status, address, time, ...(host && { host }) });
    if (status === 'removed') return;
    this.#firstSeen.getOrInsertComputed(id, () => time);
    if (subject !== undefined) this.#ids.getOrInsertComputed(subject, () => new Set()).add(id);
  }

  addLifecycle(line: Extract<ObserveLine, { kind: 'lifecycle' }>): void {
    const { member, subject, subjectLife, incarnation, status, time } = line;
    const id = `${subject}/${subjectLife}/${incarnation}`;
    this.add(member, { id, subject, status: LIFECYCLE_STATUSES[status], time });
  }

  /** Removes all entries of an observer. */
  clear(observer: string, time: number): void {
    for (const entry of this.viewAt(observer, time)) this.add(observer, { ...entry, status: 'removed', time });
  }

  /** Returns the entries of the observer's latest process at that time. */
  viewAt(observer: string, time: number): Entry[] {
    const uptime = this.#timeline.actualUptimes.get(observer)?.findLast(({ from }) => from <= time);
    const view = this.#views.get(uptime ?? this.#lastUptime(observer))?.values() ?? [];
    return [...view].map((changes) => changes.findLast((change) => change.time <= time)).filter(isListed);
  }

  /** Returns the changes of each entry that the observer's process had for a member. */
  changesOf(observer: UptimeInterval | undefined, member: string): (readonly Change[])[] {
    const view = this.#views.get(observer);
    return [...(this.#ids.get(member) ?? [])].map((id) => view?.get(id)).filter((changes) => changes !== undefined);
  }

  /**
   * Returns the entry under which a member lists its current incarnation: of its entries about itself, the newest that
   * is alive.
   */
  selfAt(member: string, time: number): Entry | undefined {
    const rank = ({ status }: Entry): number => Number(status === 'alive');
    const firstSeen = ({ id }: Entry): number => this.#firstSeen.get(id) ?? 0;
    const own = this.viewAt(member, time).filter(({ subject }) => subject === member);
    return own.sort((a, b) => rank(a) - rank(b) || firstSeen(a) - firstSeen(b)).at(-1);
  }

  /** Returns the last id that any view had learned for a member by then. */
  newestIdAt(member: string, time: number): string | undefined {
    return [...(this.#ids.get(member) ?? [])].findLast((id) => (this.#firstSeen.get(id) ?? 0) <= time);
  }

  sizes(): ViewSize[] {
    return [...this.#timeline.actualUptimes].flatMap(([observer, uptimes]) =>
      uptimes.map((uptime) => {
        const [added, removed]: [number[], number[]] = [[], []];
        for (const changes of this.#views.get(uptime)?.values() ?? []) {
          for (const [index, change] of changes.entries()) {
            const { time } = change;
            if (isListed(change) !== isListed(changes[index - 1])) (isListed(change) ? added : removed).push(time);
          }
        }
        return new ViewSize(observer, uptime, 0, added, removed);
      }),
    );
  }

  *ghostsAt(time: number, observers: Iterable<string>, running: Lives): Iterable<Ghost> {
    const current = this.#currentIds(time, running);
    for (const observer of observers) {
      for (const entry of this.viewAt(observer, time)) if (!current.has(entry.id)) yield { ...entry, observer };
    }
  }

  countDeparted(time: number, running: Lives): number {
    const current = this.#currentIds(time, running);
    return [...this.#firstSeen].filter(([id, firstSeen]) => firstSeen <= time && !current.has(id)).length;
  }

  #currentIds(time: number, running: Lives): Set<string | undefined> {
    return new Set([...running.keys()].map((name) => this.selfAt(name, time)?.id ?? this.newestIdAt(name, time)));
  }

  #lastUptime(member: string): UptimeInterval | undefined {
    return this.#timeline.actualUptimes.get(member)?.at(-1);
  }
}

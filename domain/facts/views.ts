/**
 * The members' views of each other in one membership protocol, built from their `status` lines and `recall` lines
 * (entries loaded from disk). There is one log per observer, subject and boot of the observer. All results about
 * suspicions, crash detection and partition recovery come from here.
 */

import { countBefore } from '../../impl/primitives/search-sorted.ts';
import type { Data, MemberStatus } from '../../impl/protocol.ts';
import type { ObserveLine } from '../model/history.ts';
import { LISTS_ALL, type Listing } from '../model/plans/groups.ts';
import { type Crash, crashesOf, type UptimeInterval } from './timeline/uptimes.ts';
import type { Timeline } from './timeline.ts';

export interface ViewEntry {
  /** ns */
  readonly time: number;
  readonly life: number;
  readonly status: MemberStatus;
  readonly incarnation: number;
  readonly by?: string | undefined;
}

/** The changes in one observer's view of one subject during one uptime interval of the observer, in history order. */
export interface ViewLog {
  readonly observer: string;
  readonly subject: string;
  /** Index into the observer's uptime intervals in the timeline. */
  readonly uptimeIndex: number;
  /** The last entry from an earlier boot of the same life. */
  readonly before: ViewEntry | undefined;
  entries: readonly ViewEntry[];
  /** The entry that this boot recovered from disk, if the observer restarted with state. */
  recalled: ViewEntry | undefined;
  /** The log of the same observer and subject from an earlier uptime interval. */
  readonly earlier?: ViewLog | undefined;
}

/**
 * Logs up to this length are copied to their exact size: `push` reserves 17 slots, and a large cluster has a million
 * logs of 3 or 4.
 */
const MAX_COPIED_LENGTH = 4;

function withEntry(entries: readonly ViewEntry[], entry: ViewEntry): readonly ViewEntry[] {
  if (entries.length >= MAX_COPIED_LENGTH) {
    (entries as ViewEntry[]).push(entry);
    return entries;
  }
  const longer = new Array<ViewEntry>(entries.length + 1);
  for (let at = 0; at < entries.length; at++) longer[at] = entries[at] as ViewEntry;
  longer[entries.length] = entry;
  return longer;
}

const NO_ENTRIES: readonly ViewEntry[] = [];

/** A period in which an observer marked a member suspect, dead or left. */
export interface SuspicionPeriod {
  readonly log: ViewLog;
  readonly first: ViewEntry;
  /** The first `dead` entry of the period. */
  readonly dead: ViewEntry | undefined;
  /**
   * The entry that ended the period: `alive`, or a later life. Undefined if it lasted as long as the observer was up.
   */
  readonly end: ViewEntry | undefined;
}

export class ViewHistory {
  /** In order of creation. */
  readonly logs: ViewLog[] = [];
  /** observer -> subject -> latest log. */
  readonly #byPair = new Map<string, Map<string, ViewLog>>();
  /** In a pre-formed cluster, the initial entries that all logs of one uptime interval share. */
  readonly #initialByUptime = new Map<UptimeInterval, readonly ViewEntry[]>();
  readonly #timeline: Timeline;
  /**
   * The cluster started pre-formed: all members know each other in their first lives, although no history line says so.
   */
  readonly isPreformed: boolean;
  /** With groups, a view has no entry for some members. */
  readonly lists: Listing;
  #reportsLives: boolean;
  /** Cache for `suspicionPeriods`, cleared by each new line. */
  #suspicionPeriods: readonly SuspicionPeriod[] | undefined;

  constructor(timeline: Timeline, isPreformed = false, lists = LISTS_ALL) {
    this.lists = lists;
    this.#timeline = timeline;
    this.isPreformed = isPreformed;
    this.#reportsLives = isPreformed;
  }

  /**
   * Whether members name the lives of others in status lines. hearsay writes a library's line about itself, which
   * always has one.
   */
  get reportsLives(): boolean {
    return this.#reportsLives;
  }

  add(line: Extract<ObserveLine, { kind: 'status' | 'recall' }>): void {
    this.#suspicionPeriods = undefined;
    const log = this.#logFor(line.member, line.subject, line.kind === 'recall');
    const { time, status, incarnation } = line;
    this.#reportsLives ||= line.subjectLife > 0 && line.member !== line.subject;
    // A status without a life refers to the subject's current life.
    const life = line.subjectLife || (this.#timeline.uptimes.get(line.subject)?.at(-1)?.life ?? 1);
    if (line.kind === 'recall') log.recalled = { time, life, status, incarnation };
    else log.entries = withEntry(log.entries, { time, life, status, incarnation, by: line.by });
  }

  #logFor(observer: string, subject: string, isRecalled: boolean): ViewLog {
    const uptimes = this.#timeline.uptimes.get(observer) ?? [];
    const uptimeIndex = uptimes.length - 1;
    const row = this.#byPair.get(observer) ?? this.#byPair.getOrInsertComputed(observer, () => new Map());
    const previous = row.get(subject);
    if (previous?.uptimeIndex === uptimeIndex) return previous;
    const isSameLife = previous !== undefined && uptimes[previous.uptimeIndex]?.life === uptimes[uptimeIndex]?.life;
    const before = isSameLife ? (previous.entries.at(-1) ?? previous.before) : undefined;
    const entries = isSameLife || isRecalled ? NO_ENTRIES : this.#initialEntries(observer, subject, uptimeIndex);
    const log: ViewLog = { observer, subject, uptimeIndex, before, entries, recalled: undefined, earlier: previous };
    row.set(subject, log);
    this.logs.push(log);
    return log;
  }

  #initialEntries(observer: string, subject: string, uptimeIndex: number): readonly ViewEntry[] {
    const uptime =
      this.isPreformed && observer !== subject ? this.#timeline.uptimes.get(observer)?.[uptimeIndex] : undefined;
    if (uptime?.life !== 1) return NO_ENTRIES;
    return this.#initialByUptime.getOrInsertComputed(uptime, () => [
      { time: uptime.from, life: 1, status: 'alive', incarnation: 0 },
    ]);
  }

  /**
   * Returns `observer`'s log of `subject` for one uptime interval, or undefined if it neither knew nor reported the
   * subject.
   */
  of(observer: string, subject: string, uptimeIndex: number): ViewLog | undefined {
    let log = this.#byPair.get(observer)?.get(subject);
    while (log !== undefined && log.uptimeIndex !== uptimeIndex) log = log.earlier;
    if (log !== undefined || !this.isPreformed) return log;
    const entries = this.#initialEntries(observer, subject, uptimeIndex);
    return entries.length === 0
      ? undefined
      : { observer, subject, uptimeIndex, before: undefined, entries, recalled: undefined };
  }

  /**
   * Returns each period from a first non-alive status to the `alive` or later life that ends it. Skips a member's view
   * of itself.
   */
  suspicionPeriods(): readonly SuspicionPeriod[] {
    this.#suspicionPeriods ??= this.#findSuspicionPeriods();
    return this.#suspicionPeriods;
  }

  #findSuspicionPeriods(): SuspicionPeriod[] {
    const found: SuspicionPeriod[] = [];
    for (const log of this.logs) {
      if (log.observer === log.subject) continue;
      let first: ViewEntry | undefined;
      let dead: ViewEntry | undefined;
      for (const entry of log.entries) {
        if (first !== undefined && (entry.status === 'alive' || entry.life > first.life)) {
          found.push({ log, first, dead, end: entry });
          first = undefined;
          dead = undefined;
        }
        if (entry.status === 'alive') continue;
        first ??= entry;
        if (entry.status === 'dead') dead ??= entry;
      }
      if (first !== undefined) found.push({ log, first, dead, end: undefined });
    }
    return found;
  }

  /** Returns the crashes that members have to detect. */
  crashes(): Crash[] {
    return this.crashesAndRestarts().filter(({ isMaintenance }) => isMaintenance !== true);
  }

  /**
   * If status lines do not name lives, any restart ends the downtime, even one without state, which other members may
   * see just before the member counts as up.
   */
  crashesAndRestarts(): Crash[] {
    const all = crashesOf(this.#timeline);
    if (this.#reportsLives) return all;
    return all.map((crash) => {
      const uptimes = this.#timeline.uptimes.get(crash.member) ?? [];
      const next = uptimes[countBefore(uptimes.length, (boot) => (uptimes[boot]?.from ?? 0) < crash.at)];
      return { ...crash, until: next?.from ?? crash.until };
    });
  }

  /**
   * Whether an entry is about the life that crashed, or a later one. Without lives, a member that restarted before it
   * was marked dead keeps its entry.
   */
  covers(entry: ViewEntry, crash: Crash): boolean {
    return (
      entry.life >= crash.life || (!this.#reportsLives && (entry.status === 'alive' || entry.status === 'suspect'))
    );
  }

  /**
   * Whether an entry refers to the subject's process before a restart: the subject has since reported a higher
   * incarnation.
   */
  isAboutEarlierBoot(subject: string, { time, incarnation }: ViewEntry): boolean {
    const index = this.#timeline.uptimes.get(subject)?.findLastIndex(({ from }) => from <= time) ?? -1;
    const [selfEntry] = this.of(subject, subject, index)?.entries ?? [];
    return index > 0 && selfEntry !== undefined && selfEntry.time <= time && selfEntry.incarnation > incarnation;
  }
}

/** Returns the latest entry at or before `time`. */
export function entryAt(entries: readonly ViewEntry[], time: number): ViewEntry | undefined {
  return entries.findLast((entry) => entry.time <= time);
}

/** Converts an entry in `member`'s view back to a `status` history line, for use in a witness. */
export function statusLineOf(member: string, subject: string, { time, life, status, incarnation, by }: ViewEntry) {
  return { type: 'observe', time, member, kind: 'status', subject, subjectLife: life, status, incarnation, by };
}

type PairEntries = Pick<ViewLog, 'observer' | 'subject' | 'entries'>;

/**
 * Builds witness lines for a missed deadline: the observer's last entries up to `until`, then its stale view at the
 * deadline.
 */
export function staleViewLines(log: PairEntries, deadline: number, until = deadline): Data[] {
  const { observer, subject, entries } = log;
  const recent = entries.filter(({ time }) => time <= until).slice(-5);
  const status = entryAt(entries, deadline)?.status ?? 'unknown';
  const stale = { type: 'view', time: deadline, member: observer, [subject]: status };
  return [...recent.map((entry) => statusLineOf(observer, subject, entry)), stale];
}

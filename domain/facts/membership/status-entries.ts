/**
 * The entries of a protocol that has one for each member: a `status` or `recall` line lists the member, until a
 * `forget` line. They are read from the view logs, so nothing more is stored for each pair of members.
 */
import type { ObserveLine } from '../../model/history.ts';
import type { UptimeInterval } from '../timeline/uptimes.ts';
import type { Timeline } from '../timeline.ts';
import { entryAt, type ViewHistory, type ViewLog } from '../views.ts';
import { type EntrySource, type Ghost, type Lives, ViewSize } from './entries.ts';

interface Removal {
  readonly time: number;
  /** The length of the view log then. It orders a removal and a status with the same time. */
  readonly logLength: number;
}

type Span = readonly [from: number, until: number];

export class StatusEntries implements EntrySource {
  readonly #views: ViewHistory;
  readonly #timeline: Timeline;
  /** By the observer's uptime interval, and subject. */
  readonly #removals = new Map<UptimeInterval | undefined, Map<string, Removal[]>>();

  constructor(views: ViewHistory, timeline: Timeline) {
    this.#views = views;
    this.#timeline = timeline;
  }

  forget({ member, subject, time }: Extract<ObserveLine, { kind: 'forget' }>): void {
    const index = this.#lastIndex(member);
    const log = this.#views.of(member, subject, index);
    if (log === undefined || subject === member) return;
    const removals = this.#removals.getOrInsertComputed(this.#uptime(member, index), () => new Map());
    removals.getOrInsertComputed(subject, () => []).push({ time, logLength: log.entries.length });
  }

  sizes(): ViewSize[] {
    const changes = new Map<UptimeInterval | undefined, { added: number[]; removed: number[] }>();
    const changesOf = (uptime?: UptimeInterval) =>
      changes.getOrInsertComputed(uptime, () => ({ added: [], removed: [] }));
    const count = (log: ViewLog | undefined, uptime: UptimeInterval | undefined): void => {
      if (log === undefined || log.observer === log.subject) return;
      const { added, removed } = changesOf(uptime);
      this.#spansOf(log).forEach(({ 0: from, 1: until }, index) => {
        if (index > 0 || !this.#startsFull(uptime)) added.push(from);
        if (until < Infinity) removed.push(until);
      });
    };
    for (const log of this.#views.logs) {
      const uptime = this.#uptime(log.observer, log.uptimeIndex);
      if (!this.#startsFull(uptime)) count(log, uptime);
    }
    return [...this.#timeline.actualUptimes].flatMap(([observer, uptimes]) =>
      uptimes.map((uptime, index) => {
        const startsFull = this.#startsFull(uptime);
        // A view that starts full changes its size only by the members that it forgets.
        const forgotten = startsFull ? this.#removals.get(uptime)?.keys() : undefined;
        for (const subject of forgotten ?? []) count(this.#views.of(observer, subject, index), uptime);
        const { added, removed } = changesOf(uptime);
        return new ViewSize(observer, uptime, startsFull ? this.#timeline.uptimes.size : 1, added, removed);
      }),
    );
  }

  *ghostsAt(time: number, observers: Iterable<string>, running: Lives): Iterable<Ghost> {
    const subjects = this.#departed(running);
    for (const observer of observers) {
      const index = this.#timeline.uptimes.get(observer)?.findLastIndex(({ from }) => from <= time) ?? -1;
      for (const subject of subjects) {
        const log = subject === observer ? undefined : this.#views.of(observer, subject, index);
        const entry = log && (entryAt(log.entries, time) ?? log.recalled);
        if (log === undefined || entry === undefined || entry.life >= (running.get(subject) ?? Infinity)) continue;
        if (!this.#spansOf(log).some(([from, until]) => from <= time && time < until)) continue;
        yield { observer, id: subject, subject, status: entry.status, time: entry.time };
      }
    }
  }

  countDeparted(_: number, running: Lives): number {
    const departed = new Set(this.#departed(running));
    if (this.#views.isPreformed || departed.size === 0) return departed.size;
    const listed = new Set<string>();
    for (const { observer, subject, entries } of this.#views.logs) {
      const life = running.get(subject) ?? Infinity;
      if (observer !== subject && departed.has(subject) && (entries[0]?.life ?? life) < life) listed.add(subject);
    }
    return listed.size;
  }

  /** Returns the members that do not run or, if status lines name lives, run in a later life than their first. */
  #departed(running: Lives): string[] {
    const hasDeparted = (life: number | undefined) => life === undefined || (life > 1 && this.#views.reportsLives);
    return [...this.#timeline.uptimes.keys()].filter((name) => hasDeparted(running.get(name)));
  }

  /** Returns when the log's observer listed its subject. */
  #spansOf({ observer, subject, uptimeIndex, entries, recalled }: ViewLog): Span[] {
    const spans: Span[] = [];
    let from = (recalled ?? entries[0])?.time;
    for (const { time, logLength } of this.#removals.get(this.#uptime(observer, uptimeIndex))?.get(subject) ?? []) {
      if (from === undefined || from > time) continue;
      spans.push([from, time]);
      from = entries[logLength]?.time;
    }
    if (from !== undefined) spans.push([from, Infinity]);
    return spans;
  }

  #startsFull(uptime: UptimeInterval | undefined): boolean {
    return this.#views.isPreformed && uptime?.life === 1;
  }

  #uptime(member: string, index: number): UptimeInterval | undefined {
    return this.#timeline.actualUptimes.get(member)?.[index];
  }

  #lastIndex(member: string): number {
    return (this.#timeline.uptimes.get(member)?.length ?? 0) - 1;
  }
}

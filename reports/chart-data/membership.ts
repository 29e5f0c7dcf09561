/**
 * Collects the members' views of each other over time for one membership protocol, as input for charts and summaries.
 */

import { marksRunning } from '../../domain/facts/membership/accuracy.ts';
import type { DetectorQuality } from '../../domain/facts/membership/detector-quality.ts';
import type { Merge } from '../../domain/facts/recovery/recoveries.ts';
import { endOf } from '../../domain/facts/timeline/uptimes.ts';
import type { Timeline } from '../../domain/facts/timeline.ts';
import type { ViewEntry, ViewHistory } from '../../domain/facts/views.ts';
import { countBefore } from '../../impl/primitives/search-sorted.ts';
import type { MemberStatus } from '../../impl/protocol.ts';
import { type DeadInterval, type DetectionSummary, summarizeDetections } from '../summary/false-positives.ts';
import { TimeGrid } from './time-grid.ts';

export const STATUSES: readonly MemberStatus[] = ['alive', 'suspect', 'dead', 'left'];

/** An interval in which `observer` reported the same status for `subject`. Times are in ns. */
export interface ViewSegment {
  readonly observer: string;
  readonly subject: string;
  readonly status: MemberStatus;
  readonly from: number;
  /** Infinity if the status lasted until the end of the run. */
  readonly until: number;
}

/**
 * The number of (observer, subject) pairs with this status at one time. `running` is whether the subject was really up.
 */
export interface StatusCount {
  /** In ns. */
  readonly time: number;
  readonly running: boolean;
  readonly status: MemberStatus;
  readonly pairs: number;
}

/** The largest cluster for which each (observer, subject) pair is drawn as its own strip. */
export const MAX_STRIP_MEMBERS = 10;
const MAX_SEGMENTS = 12_000;
const MAX_BINS = 240;

export class MembershipChartData {
  readonly names: readonly string[];
  /** Data for the strip chart. Empty above `MAX_STRIP_MEMBERS` members. */
  readonly segments: readonly ViewSegment[];
  readonly omittedSegments: number;
  readonly deadIntervals: readonly DeadInterval[];
  readonly summary: DetectionSummary;
  readonly counts: readonly StatusCount[];

  /** The strips and the sentences cover only the given time. */
  constructor({ source }: DetectorQuality, recoveries: readonly Merge[], { startS = 0, endS = Infinity } = {}) {
    const { views, timeline } = source;
    this.names = [...timeline.uptimes.keys()];
    const isShown = ({ from, until }: ViewSegment | DeadInterval) => until >= startS * 1e9 && from <= endS * 1e9;
    const segments: ViewSegment[] = [];
    if (this.names.length <= MAX_STRIP_MEMBERS)
      forEachSegment(views, timeline, (segment) => {
        if (isShown(segment)) segments.push(segment);
      });
    this.segments = segments.slice(0, MAX_SEGMENTS);
    this.omittedSegments = segments.length - this.segments.length;
    this.deadIntervals = views.suspicionPeriods().flatMap(({ log: { observer, subject, uptimeIndex }, dead, end }) => {
      const observerUptime = timeline.uptimes.get(observer)?.[uptimeIndex];
      if (dead === undefined || observerUptime === undefined) return [];
      const running = marksRunning(source, subject, dead);
      const until = end?.time ?? Math.max(dead.time, endOf(observerUptime));
      return [{ observer, subject, from: dead.time, until, running }];
    });
    this.summary = summarizeDetections(this.names, this.deadIntervals, recoveries, isShown);
    // A pre-formed cluster does not log its initial "alive" entries (there would be n² of them), so that count is
    // omitted.
    const counts = countsOf(views, timeline);
    this.counts = views.isPreformed ? counts.filter(({ status }) => status !== 'alive') : counts;
  }
}

/**
 * Visits each status interval of each observer, from when it was reported (or reloaded on restart: `recalled`) to the
 * next change or until the observer stops.
 */
function forEachSegment(views: ViewHistory, timeline: Timeline, visit: (segment: ViewSegment) => void): void {
  for (const { observer, subject, uptimeIndex, recalled, entries } of views.logs) {
    const observerUptime = timeline.uptimes.get(observer)?.[uptimeIndex];
    if (observer === subject || observerUptime === undefined) continue;
    const close = ({ status, time: from }: ViewEntry, until: number): void =>
      visit({ observer, subject, status, from, until: Math.max(from, until) });
    let current = recalled;
    for (const entry of entries) {
      if (current?.status === entry.status) continue;
      if (current !== undefined) close(current, entry.time);
      current = entry;
    }
    if (current !== undefined) close(current, endOf(observerUptime));
  }
}

function countsOf(views: ViewHistory, timeline: Timeline): StatusCount[] {
  const grid = new TimeGrid(timeline.lastTime, MAX_BINS, 100);
  const binOf = (time: number): number => Math.min(grid.bins, Math.max(0, Math.ceil(time / grid.width)));
  // Difference arrays: the change in the number of pairs at each bin, by status, for running and for stopped subjects.
  const changes = [true, false].map((running) =>
    STATUSES.map((status) => ({ running, status, at: new Int32Array(grid.bins + 1) })),
  );
  const count = (running: boolean, status: MemberStatus, from: number, until: number, delta: number): void => {
    const at = changes[running ? 0 : 1]?.[STATUSES.indexOf(status)]?.at;
    if (at === undefined || until <= from) return;
    at[binOf(from)] = (at[binOf(from)] ?? 0) + delta;
    at[binOf(until)] = (at[binOf(until)] ?? 0) - delta;
  };
  forEachSegment(views, timeline, ({ subject, status, from, until }) => {
    count(false, status, from, until, 1);
    const uptimes = timeline.uptimes.get(subject) ?? [];
    const begunBy = (time: number): number => countBefore(uptimes.length, (at) => (uptimes[at]?.from ?? 0) <= time);
    for (const uptime of uptimes.slice(Math.max(0, begunBy(from) - 1), begunBy(until))) {
      const [start, end] = [Math.max(from, uptime.from), Math.min(until, endOf(uptime))];
      count(true, status, start, end, 1);
      count(false, status, start, end, -1);
    }
  });
  const counts: StatusCount[] = [];
  for (const { running, status, at } of changes.flat()) {
    let pairs = 0;
    for (let bin = 0; bin < grid.bins; bin++) {
      pairs += at[bin] ?? 0;
      counts.push({ time: bin * grid.width, running, status, pairs });
    }
  }
  return counts;
}

/** Which member serves each shard of a system's data, as reported by the members. */

import type { ObservedOwner } from '../../impl/protocol.ts';
import { listed } from '../../util/format.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import type { ObserveLine } from '../model/history.ts';
import type { Serving, UnavailableInterval, UnservedShard } from '../model/verdict.ts';
import { mergeIntervals } from './timeline/intervals.ts';
import type { Timeline } from './timeline.ts';

/** A member that has restarted or resumed reports within this time whether it can serve clients. */
const STATUS_DELAY_NS = 1e9;
/** Nothing is reported unless some gap is at least this long. */
const MIN_LONGEST_GAP_MS = 1000;
/**
 * Once one gap is reported, so are all of at least this length, or a reader would assume that the other shards were
 * served.
 */
const MIN_GAP_MS = 100;
/** Gaps of at least this fraction of the longest are reported together with it. */
const SIMILAR_GAP_RATIO = 0.9;

export class Ownership {
  /** The owners that any member has reported, by shard, in history order. */
  readonly #reports = new Map<string, { readonly at: number; readonly owner: string; readonly observer: string }[]>();

  add({ time, member: observer, part: shard, owner }: Extract<ObserveLine, { kind: 'owner' }>): void {
    this.#reports.getOrInsertComputed(shard, () => []).push({ at: time, owner, observer });
  }

  /** Returns all reports, in order of time. */
  reports(): ObservedOwner[] {
    const all = [...this.#reports].flatMap(([shard, reports]) =>
      reports.map(({ at, ...report }) => ({ ...report, shard, atMs: at / NS_PER_MS })),
    );
    return all.sort((a, b) => a.atMs - b.atMs);
  }

  /**
   * Returns the shards that were unserved for some time, and the longest such time, or undefined if there were none. A
   * shard is unserved while its owner is down, paused or reports itself unavailable, and no available member has taken
   * over.
   */
  gaps(timeline: Timeline, refusals: readonly UnavailableInterval[] = []): Serving['unserved'] {
    const gaps = new Map<string, (readonly [from: number, until: number])[]>();
    const unavailable = unavailabilityIn(timeline, refusals);
    for (const [member, times] of unavailable) {
      for (const { from } of times) {
        for (const [shard, reports] of this.#reports) {
          if (reports.findLast(({ at }) => at <= from)?.owner !== member) continue;
          gaps
            .getOrInsertComputed(shard, () => [])
            .push([from, Math.min(servedAgainAt(reports, unavailable, member, from), timeline.lastTime)]);
        }
      }
    }
    const all = [...gaps].map(([shard, intervals]): ShardGap => {
      const lengths = mergeIntervals(intervals).map(([from, until]) => (until - from) / NS_PER_MS);
      return { shard, forMs: Math.max(...lengths), totalMs: lengths.reduce((sum, length) => sum + length, 0) };
    });
    const longestMs = Math.max(0, ...all.map(({ forMs }) => forMs));
    if (longestMs < MIN_LONGEST_GAP_MS) return undefined;
    const reportable = all.filter(({ forMs }) => forMs >= MIN_GAP_MS);
    const worst = summarizeGaps(reportable.filter(({ forMs }) => forMs >= SIMILAR_GAP_RATIO * longestMs));
    const others = summarizeGaps(reportable.filter(({ forMs }) => forMs < SIMILAR_GAP_RATIO * longestMs));
    return worst && { ...worst, ...(others === undefined ? {} : { others }) };
  }
}

interface ShardGap {
  readonly shard: string;
  readonly forMs: number;
  readonly totalMs: number;
}

function summarizeGaps(gaps: readonly ShardGap[]): UnservedShard | undefined {
  if (gaps.length === 0) return undefined;
  const forMs = Math.max(...gaps.map((gap) => gap.forMs));
  const totalMs = Math.max(...gaps.map((gap) => gap.totalMs));
  return {
    part: listShards(gaps.map(({ shard }) => shard)),
    forMs,
    ...(totalMs - forMs >= MIN_GAP_MS && { totalMs }),
    ...(gaps.length > 1 && { parts: gaps.length }),
  };
}

interface Unavailability {
  readonly from: number;
  readonly until: number;
}

/**
 * Returns the intervals in which each member was crashed, paused, or reported that it could not serve clients, in ns.
 */
function unavailabilityIn(timeline: Timeline, refusals: readonly UnavailableInterval[]): Map<string, Unavailability[]> {
  const found = new Map<string, Unavailability[]>();
  const refusalsOf = (member: string): readonly Unavailability[] =>
    refusals.flatMap(({ members, fromMs, untilMs }) =>
      members.includes(member) ? [{ from: fromMs * NS_PER_MS, until: untilMs * NS_PER_MS }] : [],
    );
  for (const [member, from, restartAt] of absencesIn(timeline)) {
    const ongoing = refusalsOf(member).find(
      (span) => span.from <= restartAt + STATUS_DELAY_NS && span.until > restartAt,
    );
    found.getOrInsertComputed(member, () => []).push({ from, until: ongoing?.until ?? restartAt });
  }
  for (const member of new Set(refusals.flatMap(({ members }) => members)))
    for (const refusal of refusalsOf(member)) found.getOrInsertComputed(member, () => []).push(refusal);
  return found;
}

/**
 * Returns when a shard whose owner `member` became unavailable at `from` is served again, by that member or a
 * successor.
 */
function servedAgainAt(
  reports: readonly { readonly at: number; readonly owner: string }[],
  unavailable: ReadonlyMap<string, readonly Unavailability[]>,
  member: string,
  from: number,
): number {
  const times = unavailable.get(member)?.filter((time) => time.from <= from && time.until > from) ?? [];
  const availableAt = Math.max(from, ...times.map(({ until }) => until));
  const successor = reports.find(({ at, owner }) => at > from && owner !== member);
  return successor === undefined || availableAt <= successor.at
    ? availableAt
    : servedAgainAt(reports, unavailable, successor.owner, successor.at);
}

/** Yields the intervals in which members were crashed or paused, in ns. */
function* absencesIn({ actualUptimes }: Timeline): Generator<readonly [member: string, from: number, until: number]> {
  for (const [member, uptimes] of actualUptimes) {
    for (const [index, { pauses, endedBy, until }] of uptimes.entries()) {
      for (const pause of pauses) yield [member, pause.from, pause.until];
      if (endedBy === 'crash') yield [member, until, uptimes[index + 1]?.from ?? Number.POSITIVE_INFINITY];
    }
  }
}

/** Lists shard names without repeating their common prefix: `slots 0-5460, 5461-10921 and 10922-16383`. */
function listShards(shards: readonly string[]): string {
  const sorted = [...shards].sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));
  const [prefix = ''] = sorted[0]?.split(/(?<= )/) ?? [];
  const isShared = prefix.endsWith(' ') && sorted.every((shard) => shard.startsWith(prefix));
  return listed(sorted.map((shard, index) => (isShared && index > 0 ? shard.slice(prefix.length) : shard)));
}

/** Finds lags in the statuses that members report. Times are in ns. */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import type { Intervals } from '../../../domain/facts/timeline/intervals.ts';
import { type WrongEntry, wrongEntries, wrongViewIntervals } from '../../../domain/facts/view-errors.ts';
import { statusLineOf, type ViewHistory } from '../../../domain/facts/views.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { byzantineOn } from '../../../nemesis/registry.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { Findings } from '../common/claims.ts';
import type { RecoveryGroup } from '../common/recovery-intervals.ts';
import { type Lag, partsWithin } from './lag.ts';

const MAX_CITED = 5;
/** Faults that follow each other more closely are one episode. */
const MIN_RECOVERY_NS = 1e9;

export class WrongViews {
  readonly #context: CheckContext;
  readonly #byzantine: ReadonlySet<string>;
  /** Undefined if the statuses show nothing. */
  readonly #views: ViewHistory | undefined;
  /** When any view was wrong. */
  readonly #wrong: Intervals = [];

  constructor(context: CheckContext, { name, isSystem }: CheckedChannel, final: Findings) {
    const { facts, timeline, plan } = context;
    const views = facts.views.get(name);
    this.#context = context;
    this.#byzantine = byzantineOn(plan.faults, name);
    if (views === undefined || views.logs.length === 0) return;
    const wrong = wrongViewIntervals(views, timeline, plan.members, this.#byzantine, 0);
    // If a protocol's final views are right although its statuses are not, it does not report every change.
    const endsRight = final.checked === facts.correctAtEnd(name).size && final.violations === 0 && !final.missing;
    const [wrongFrom = 0, wrongUntil = 0] = wrong.at(-1) ?? [];
    if (!isSystem && endsRight && wrongFrom < (timeline.finalAt ?? 0) && wrongUntil >= timeline.lastTime) return;
    this.#views = views;
    this.#wrong = wrong;
  }

  within({ intervals, boundMs, isFaultFree, exempt }: RecoveryGroup): Lag[] {
    const lagOf = ([from, until]: Intervals[number], only?: WrongEntry): Lag => ({
      from,
      until,
      isData: false,
      describe: () => this.#describeAt(until - 1, only),
    });
    const parts = this.#wrong.flatMap(([from, until]) => partsWithin(intervals, from, until));
    if (isFaultFree && exempt.length === 0) return parts.map((part) => lagOf(part));
    // A mild fault may cause one brief suspicion after another, so only an entry that stays wrong is late.
    const boundNs = boundMs * NS_PER_MS;
    if (parts.every(([from, until]) => until - from <= boundNs)) return [];
    return this.#entries(boundNs, exempt).flatMap((entry) =>
      partsWithin(intervals, entry.from, entry.until).map((part) => lagOf(part, entry)),
    );
  }

  /** Counts the intervals throughout which an entry stayed wrong. */
  countUnrecovered(intervals: Intervals): number {
    const candidates = intervals.filter(
      ([from, until]) => until - from > MIN_RECOVERY_NS && partsWithin(this.#wrong, from, until).at(-1)?.[0] === from,
    );
    const entries = candidates.length === 0 ? [] : this.#entries(MIN_RECOVERY_NS, []);
    return candidates.filter(([from, until]) => entries.some((one) => one.from < from && until <= one.until)).length;
  }

  #entries(minNs: number, exempt: readonly string[]): WrongEntry[] {
    const ignored = new Set([...this.#byzantine, ...exempt]);
    return this.#views === undefined ? [] : wrongEntries(this.#views, this.#context.timeline, ignored, minNs);
  }

  #describeAt(time: number, only: WrongEntry | undefined): ReturnType<Lag['describe']> {
    const { timeline } = this.#context;
    const runs = (member: string): boolean => timeline.upThroughout(member, time, time);
    const errors = (this.#views?.logs ?? []).flatMap(({ observer, subject, entries }) => {
      if (only !== undefined && (observer !== only.observer || subject !== only.subject)) return [];
      const entry = entries.findLast((one) => one.time <= time);
      if (entry === undefined || !timeline.upThroughout(observer, entry.time, time)) return [];
      const isRight = entry.status !== 'suspect' && (entry.status === 'alive') === runs(subject);
      return isRight ? [] : { observer, subject, entry };
    });
    const [first] = errors;
    const example = first
      ? `${first.observer} listed ${first.subject} as ${first.entry.status}`
      : 'a view lacked a running member';
    const lines = errors
      .slice(0, MAX_CITED)
      .map(({ observer, subject, entry }) => statusLineOf(observer, subject, entry));
    return [example, lines];
  }
}

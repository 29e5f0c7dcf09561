/**
 * Finds the views that were wrong beyond the bound of convergence, from the start of a run until its final read. Times
 * are in ns.
 */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import {
  entriesOf,
  type ViewPeriod,
  type ViewSource,
  viewPeriods,
  type WrongView,
} from '../../../domain/facts/membership/view-periods.ts';
import type { Intervals } from '../../../domain/facts/timeline/intervals.ts';
import { silenceWithin } from '../../../domain/facts/timeline/silences.ts';
import { wrongViewIntervals } from '../../../domain/facts/view-errors.ts';
import { statusLineOf } from '../../../domain/facts/views.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { seconds } from '../../../util/format.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { Findings } from '../common/claims.ts';
import { firstEndingAfter } from '../common/fault-free-intervals.ts';
import type { RecoveryGroup, RecoveryScope } from '../common/recovery-intervals.ts';
import { Bystanders } from './bystanders.ts';
import { MIN_FLAPS } from './divergences.ts';
import { type Lag, partsWithin } from './lag.ts';

const MAX_CITED = 5;
/** Faults that follow each other more closely are one episode. */
const MIN_RECOVERY_NS = 1e9;
/** While a minority is away, up to half of all messages go to members that do not get them. */
const BYSTANDER_FACTOR = 2;

export interface ViewLag extends Lag {
  readonly group: RecoveryGroup;
  /** When views that had been right went wrong again. */
  readonly relapses?: readonly number[];
}

/** Returns the intervals in which views must recover, with the bound multiplied by `factor`. */
export type GroupsOf = (scope: RecoveryScope, factor: number) => readonly RecoveryGroup[];

export class WrongViews {
  readonly #context: CheckContext;
  /** Undefined if the statuses show nothing. */
  readonly #source: ViewSource | undefined;
  /** When any view was wrong. */
  readonly #wrong: Intervals = [];
  readonly #groupsOf: GroupsOf;
  readonly #bystanderGroups = new Map<string, readonly RecoveryGroup[]>();
  #bystanders: Bystanders | undefined;

  constructor(context: CheckContext, { name, isSystem }: CheckedChannel, final: Findings, groupsOf: GroupsOf) {
    const { facts, timeline, plan } = context;
    const source = facts.detectors.get(name)?.source;
    this.#context = context;
    this.#groupsOf = groupsOf;
    if (source === undefined || source.views.logs.length === 0) return;
    const wrong = wrongViewIntervals(source.views, timeline, plan.members, source.byzantine, 0);
    // If a protocol's final views are right although its statuses are not, it does not report every change.
    const endsRight = final.checked === facts.correctAtEnd(name).size && final.violations === 0 && !final.missing;
    const [wrongFrom = 0, wrongUntil = 0] = wrong.at(-1) ?? [];
    if (!isSystem && endsRight && wrongFrom < (timeline.finalAt ?? 0) && wrongUntil >= timeline.lastTime) return;
    this.#source = source;
    this.#wrong = wrong;
  }

  /** `minBoundNs` is the shortest that the bound can be. */
  lags(minBoundNs: number): ViewLag[] {
    const groups = this.#source ? this.#groupsOf({ isWholeRun: true }, 1) : [];
    const faultFree = groups.filter(({ isFaultFree, exempt }) => isFaultFree && exempt.length === 0);
    const found: ViewLag[] = faultFree.flatMap((group) =>
      this.#wrong.flatMap((wrong) => partsWithin(group.intervals, ...wrong)).map((part) => this.#lagOf(part, group)),
    );
    // Most runs end here, without a second pass over all pairs.
    const isLong = ([from, until]: Intervals[number]): boolean => until - from > minBoundNs;
    const recurs = faultFree.some(({ intervals }) =>
      intervals.some(([from, until]) => this.#isWrongWithin(from + minBoundNs, until)),
    );
    if (!recurs && !this.#wrong.some(isLong)) return found;
    for (const period of this.#periods()) {
      for (const group of faultFree) found.push(...this.#relapsesIn(period, group));
      // A mild fault may cause one brief suspicion after another, so only an entry that stays wrong is late.
      for (const wrong of period.wrong.filter(({ from, until }) => isLong([from, until]))) {
        const late = this.#lateParts(period, wrong, groups);
        const isVeryLong = wrong.until - wrong.from > BYSTANDER_FACTOR * minBoundNs;
        if (late.length > 0 || !isVeryLong) found.push(...late);
        else found.push(...this.#lateParts(period, wrong, this.#groupsOfBystanders(period, wrong)));
      }
    }
    return found;
  }

  #lateParts(period: ViewPeriod, wrong: WrongView, groups: readonly RecoveryGroup[]): ViewLag[] {
    return groups
      .filter(({ exempt }) => !exempt.includes(period.observer) && !exempt.includes(period.subject))
      .flatMap((group) =>
        partsWithin(group.intervals, wrong.from, wrong.until)
          .filter(([from, until]) => until - from > group.boundMs * NS_PER_MS)
          .map((part) => this.#lagOf(part, group, period)),
      );
  }

  #isWrongWithin(from: number, until: number): boolean {
    return from < until && partsWithin(this.#wrong, from, until).length > 0;
  }

  /**
   * Without a fault, a relapse within the bound after the last one must end within it too, and so must a series of
   * relapses. A suspicion is no relapse: it has the bound of refutation.
   */
  #relapsesIn(period: ViewPeriod, group: RecoveryGroup): ViewLag[] {
    const boundNs = group.boundMs * NS_PER_MS;
    const relapses = period.wrong.filter(
      (wrong) => wrong.from > period.from && entriesOf(period, wrong).some(({ status }) => status !== 'suspect'),
    );
    const found: ViewLag[] = [];
    const add = (since: number, end: number, some: readonly WrongView[]): void => {
      const lag = this.#lagOf([since, Math.min(some.at(-1)?.until ?? since, end)], group, period);
      found.push({ ...lag, relapses: some.map(({ from }) => from) });
    };
    const intervalOf = ({ from }: WrongView) => group.intervals[firstEndingAfter(group.intervals, from)];
    for (const [[start = Infinity, end = 0] = [], all] of Map.groupBy(relapses, intervalOf)) {
      const within = all.filter(({ from }) => from > start);
      let series: WrongView[] = [];
      for (const [at, wrong] of within.entries()) {
        if (wrong.from - start < boundNs) add(start, end, [wrong]);
        series.push(wrong);
        if ((within[at + 1]?.from ?? Infinity) - wrong.until < boundNs) continue;
        if (series.length >= MIN_FLAPS) add((series[0] as WrongView).from, end, series);
        series = [];
      }
    }
    return found;
  }

  /** A member that joins may have to wait until all others are back, so the observer must have listed this process. */
  #groupsOfBystanders(
    { observer, subject, truth, log }: ViewPeriod,
    { from, until }: WrongView,
  ): readonly RecoveryGroup[] {
    const wasListed = log?.entries.some(({ time, status }) => status === 'alive' && truth.from <= time && time < from);
    if (truth.state !== 'reachable' || !wasListed || this.#source === undefined) return [];
    if ([observer, subject].some((name) => silenceWithin(this.#context.timeline, name, from, until))) return [];
    this.#bystanders ??= new Bystanders(this.#context, this.#source);
    const involved = this.#bystanders.involvedIn(observer, subject);
    const ignores = this.#bystanders.ignoredBy(involved);
    return this.#bystanderGroups.getOrInsertComputed(involved.join(), () =>
      this.#groupsOf({ isWholeRun: true, ignores }, BYSTANDER_FACTOR).map((group) => ({
        ...group,
        isOfBystanders: true,
      })),
    );
  }

  /** Names the recoveries throughout which an entry stayed wrong, of those that were shorter than the bound. */
  unjudged(tooShort: Intervals): string[] {
    const open = new Set(
      tooShort.filter(
        ([from, until]) => until - from > MIN_RECOVERY_NS && partsWithin(this.#wrong, from, until).at(-1)?.[0] === from,
      ),
    );
    const found: number[] = [];
    for (const { wrong } of open.size === 0 ? [] : this.#periods()) {
      for (const gap of open)
        if (wrong.some(({ from, until }) => from <= gap[0] && gap[1] <= until) && open.delete(gap)) found.push(gap[0]);
      if (open.size === 0) break;
    }
    const faults = this.#context.timeline.faults.toSorted((a, b) => a.until - b.until);
    return found
      .sort((a, b) => a - b)
      .map((time) => faults.findLast(({ until }) => until <= time))
      .map((fault) => (fault ? `${fault.kind} that ended at ${seconds(fault.until)}` : 'start of the cluster'));
  }

  /** A member that returns is left to detection while it is down. */
  *#periods(): Generator<ViewPeriod> {
    const source = this.#source;
    for (const periods of source ? viewPeriods(source, ['reachable', 'down']) : [])
      for (const period of periods) {
        const { state, until } = period.truth;
        if ((state === 'reachable' || until === Infinity) && !source?.byzantine.has(period.subject)) yield period;
      }
  }

  #lagOf([from, until]: Intervals[number], group: RecoveryGroup, only?: ViewPeriod): ViewLag {
    return {
      from,
      until,
      group,
      isData: false,
      describe: () => describeAt(until - 1, only ? [only] : this.#periods()),
    };
  }
}

function describeAt(time: number, periods: Iterable<ViewPeriod>): ReturnType<Lag['describe']> {
  const errors = Iterator.from(periods).flatMap((period) => {
    const wrong = period.wrong.find(({ from, until }) => from <= time && time < until);
    const entry = wrong && entriesOf(period, wrong).findLast((one) => one.time <= time);
    return entry === undefined ? [] : [{ ...period, entry }];
  });
  const cited = errors.take(MAX_CITED).toArray();
  const [first] = cited;
  return [
    first ? `${first.observer} listed ${first.subject} as ${first.entry.status}` : 'a view lacked a running member',
    cited.map(({ observer, subject, entry }) => statusLineOf(observer, subject, entry)),
  ];
}

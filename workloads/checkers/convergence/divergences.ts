/**
 * Finds the periods in which views differed. Views that had agreed get the bound anew when they diverge, unless they
 * keep doing so. Equal membership views count as agreement only while they are right. Times are in ns.
 */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import { type Polls, pollStatusOf, type ViewConvergence } from '../../../domain/facts/polls.ts';
import type { Intervals } from '../../../domain/facts/timeline/intervals.ts';
import { wrongViewIntervals } from '../../../domain/facts/view-errors.ts';
import { statusLineOf } from '../../../domain/facts/views.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { copiedMembers } from '../../../domain/model/plans/copied-members.ts';
import type { Data } from '../../../impl/protocol.ts';
import { byzantineOn } from '../../../nemesis/registry.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { Exemptions } from '../common/exemptions.ts';
import type { ExpectedView } from './final-views.ts';
import { unequalWitness } from './view-difference.ts';

export const MIN_FLAPS = 3;
/** Each takes up to two of a witness's ten lines. */
const MAX_CITED_FLAPS = 5;

export interface Divergence {
  /** It began between `from` and `seenAt`. */
  readonly from: number;
  readonly seenAt: number;
  readonly until: number;
  /** Its last unequal poll. Undefined if only the members' statuses show it. */
  readonly poll?: ViewConvergence['unequal'];
}

/** Divergences that went on for longer than the bound, without an agreement as long as the bound. */
interface Flapping {
  readonly flaps: readonly Divergence[];
  readonly from: number;
  readonly until: number;
  readonly stall?: string | undefined;
}

interface Scope {
  readonly polls: Polls;
  readonly expected: ExpectedView;
  readonly exemptions: Exemptions;
  /** When the bound began. */
  readonly since: number;
  readonly boundMs: number;
}

export class Divergences {
  readonly #context: CheckContext;
  readonly #channel: CheckedChannel;
  readonly #scope: Scope;
  /** Whether a poll or a suspicion shows a divergence after the bound. Only then are all pairs worth a pass. */
  readonly #hasLateDivergence: boolean;
  readonly #polled: readonly Divergence[];
  #wrong: Intervals | undefined;

  constructor(context: CheckContext, channel: CheckedChannel, scope: Scope) {
    this.#context = context;
    this.#channel = channel;
    this.#scope = scope;
    this.#hasLateDivergence =
      !scope.expected.hasExemptEntries && this.#differsAfter(scope.since + scope.boundMs * NS_PER_MS);
    this.#polled = scope.expected.hasExemptEntries ? [] : this.#findPolled();
  }

  /** The last one that a poll saw. */
  get last(): Divergence | undefined {
    return this.#polled.at(-1);
  }

  /** Those that polls saw for longer than the bound. */
  get overdue(): Divergence[] {
    return this.#polled.filter((one) => this.#isOverdue(one));
  }

  /** Returns since when the members' statuses have shown a wrong view, if they do at some time in the interval. */
  wrongSince(from: number, until = from): number | undefined {
    return this.#wrongViews().find(([start, end]) => start <= until && from <= end)?.[0];
  }

  /** Stalls explain flapping if it would have been too rare without those they can cause, or too short without them. */
  findFlapping(): Flapping | undefined {
    if (!this.#hasLateDivergence) return undefined;
    const stalls = this.#context.timeline.delays;
    const all = [...this.#polled, ...this.#findUnpolled()]
      .filter((one) => one.from <= one.until && !this.#isOverdue(one))
      .sort((a, b) => a.from - b.from);
    // Even a short stall can cause a suspicion.
    const causeOf = ({ from, seenAt }: Divergence) => stalls.explainEvent(from, seenAt, 0);
    const delayOf = ({ from, until }: Flapping) => stalls.explainDelay(from, until, this.#scope.boundMs);
    const spontaneous = all.filter((one) => causeOf(one) === undefined);
    const unexplained = this.#seriesOf(spontaneous).find((series) => delayOf(series) === undefined);
    if (unexplained !== undefined) return unexplained;
    const [series] = this.#seriesOf(all);
    return series && { ...series, stall: delayOf(series) ?? series.flaps.map(causeOf).findLast(Boolean) };
  }

  /** Returns the polls or the statuses that show the last of these divergences. */
  linesOf(flaps: readonly Divergence[]): Data[] {
    const logs = this.#context.facts.views.get(this.#channel.name)?.logs ?? [];
    return flaps.slice(-MAX_CITED_FLAPS).flatMap(({ from, poll }): readonly Data[] => {
      if (poll !== undefined) return unequalWitness(this.#channel, this.#scope.polls, poll)?.lines ?? [];
      for (const { observer, subject, entries } of logs) {
        const entry = entries.find(({ time }) => time === from);
        if (entry !== undefined) return [statusLineOf(observer, subject, entry)];
      }
      return [];
    });
  }

  #isOverdue({ from, until }: Pick<Divergence, 'from' | 'until'>): boolean {
    return until - from > this.#scope.boundMs * NS_PER_MS;
  }

  #differsAfter(dueAt: number): boolean {
    const { facts, timeline } = this.#context;
    const { polls, expected } = this.#scope;
    if ((polls.convergenceOf(expected.members).unequal?.earliest ?? 0) > dueAt) return true;
    const suspicions = facts.views.get(this.#channel.name)?.suspicionPeriods() ?? [];
    // Members may suspect each other while the cluster shuts down.
    return suspicions.some(({ first: { time } }) => time > dueAt && time <= (timeline.finalAt ?? Infinity));
  }

  #wrongViews(): Intervals {
    if (this.#wrong !== undefined) return this.#wrong;
    const { facts, timeline, plan } = this.#context;
    const { exemptions, since } = this.#scope;
    const views = facts.views.get(this.#channel.name);
    if (views === undefined || (views.logs.length === 0 && !views.isPreformed)) return [];
    const exempt = plan.members.map(({ name }) => name).filter((name) => exemptions.covers([name], since, Infinity));
    const ignored = new Set([...byzantineOn(plan.faults, this.#channel.name), ...exempt]);
    this.#wrong = wrongViewIntervals(views, timeline, plan.members, ignored, since);
    return this.#wrong;
  }

  #findPolled(): Divergence[] {
    const { polls, expected, since } = this.#scope;
    const marginNs = this.#context.conditions.schedulingMs * NS_PER_MS;
    const wrongSince = (from: number, until?: number) =>
      this.#hasLateDivergence ? this.wrongSince(from, until) : undefined;
    // `Polls` appends the member's name to a digest that hid a difference. Equal digests are then no agreement.
    const wasHidden = [...polls.last].some(([member, { digest }]) => digest.endsWith(` ${member}`));
    const found: Divergence[] = [];
    /** When the views were last seen to agree. Undefined before that, and during a divergence. */
    let agreedAt: number | undefined;
    for (const [round, responses] of [...polls.rounds].sort(([a], [b]) => a - b)) {
      const { pair, ...status } = pollStatusOf(responses, expected.members);
      const { earliest, latest } = status;
      if (pair === undefined) {
        if (status.isComplete && !wasHidden) agreedAt = latest;
        continue;
      }
      const began = agreedAt === undefined ? found.at(-1)?.from : (wrongSince(agreedAt) ?? agreedAt);
      // Polls begin at the heal, so only statuses can show that the views agreed before the first one.
      const from = Math.min(earliest, began ?? wrongSince(earliest - marginNs, latest + marginNs) ?? since);
      let start = { from, seenAt: latest };
      while ((found.at(-1)?.until ?? -Infinity) >= from) {
        const earlier = found.pop() as Divergence;
        start = { from: Math.min(from, earlier.from), seenAt: earlier.seenAt };
      }
      found.push({ ...start, until: earliest, poll: { ...status, round, pair } });
      agreedAt = undefined;
    }
    return found.map((one) => ({ ...one, from: Math.max(since, one.from) }));
  }

  #findUnpolled(): Divergence[] {
    const { plan, conditions, timeline } = this.#context;
    // A protocol's Byzantine members may provoke suspicions without end, which count only where a poll saw them.
    if (conditions.byzantine.length > copiedMembers(plan).size) return [];
    return this.#wrongViews()
      .filter(([from]) => from > this.#scope.since)
      .filter(([from, until]) => !this.#polled.some((one) => one.from <= until && from <= one.until))
      .map(([from, until]) => ({ from, seenAt: from, until: Math.min(until, timeline.finalAt ?? until) }));
  }

  /** A series that begins within the first bound counts from the start of that bound. */
  #seriesOf(divergences: readonly Divergence[]): Flapping[] {
    const { since, boundMs } = this.#scope;
    let series = { from: since, until: since, flaps: [] as Divergence[] };
    const all = [series];
    for (const one of divergences) {
      if (one.from - series.until > boundMs * NS_PER_MS) {
        series = { from: one.from, until: one.until, flaps: [] };
        all.push(series);
      }
      series.flaps.push(one);
      series.until = one.until;
    }
    return all.filter((each) => each.flaps.length >= MIN_FLAPS && this.#isOverdue(each));
  }
}

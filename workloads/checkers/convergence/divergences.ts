/**
 * Finds the periods in which views differed. Views that had agreed get the bound anew when they diverge, unless they
 * keep doing so. Equal membership views count as agreement only while they are right. Times are in ns.
 */
import type { CheckContext } from '../../../harness/facts/checker.ts';
import { type Polls, pollStatusOf, type ViewConvergence } from '../../../harness/facts/polls.ts';
import type { Intervals } from '../../../harness/facts/timeline/intervals.ts';
import { wrongViewIntervals } from '../../../harness/facts/view-errors.ts';
import { byzantineOn } from '../../../nemesis/registry.ts';

const MIN_FLAPS = 3;

export interface Divergence {
  readonly from: number;
  readonly until: number;
  /** Its last unequal poll. Undefined if only the members' statuses show it. */
  readonly poll?: ViewConvergence['unequal'];
}

export interface Divergences {
  /** The last one that a poll saw. */
  readonly last?: Divergence | undefined;
  /** One that lasted longer than the bound. */
  readonly late?: Divergence | undefined;
  /** A series that lasted longer than the bound, without an agreement as long as the bound. */
  readonly flaps?: readonly Divergence[] | undefined;
  /** The stall that can explain all of this. */
  readonly stall?: string | undefined;
}

/** The bound begins at `since`. */
export function divergencesOf(
  context: CheckContext,
  channel: string,
  polls: Polls,
  members: ReadonlyMap<string, number>,
  { since, boundMs = Infinity }: { readonly since: number; readonly boundMs: number | undefined },
): Divergences {
  const { stalls } = context.timeline;
  const wrong = wrongViews(context, channel, since, since + boundMs * 1e6);
  const polled = polledDivergences(polls, members, wrong, since);
  const last = polled.at(-1);
  const overdue = polled.filter(({ from, until }) => until - from > boundMs * 1e6);
  const stallOf = ({ from, until }: Divergence) => stalls.explainDelay(from, until, boundMs);
  const late = overdue.find((one) => stallOf(one) === undefined) ?? overdue.at(-1);
  if (late !== undefined && stallOf(late) === undefined) return { last, late };
  // Byzantine members may provoke suspicions without end, and those count only where a poll saw them.
  const unpolled = (context.conditions.byzantine.length > 0 ? [] : wrong)
    .filter(([from, until]) => from > since && !polled.some((one) => one.from <= until && from <= one.until))
    .map(([from, until]) => ({ from, until: Math.min(until, context.timeline.finalAt ?? until) }));
  const all = [...polled, ...unpolled].filter(({ from, until }) => from <= until).sort((a, b) => a.from - b.from);
  const causeOf = ({ from }: Divergence) => stalls.explainSuspicion(from);
  const unexplained = findFlaps(
    all.filter((one) => causeOf(one) === undefined),
    since,
    boundMs * 1e6,
  );
  if (unexplained !== undefined) return { last, flaps: unexplained };
  if (late !== undefined) return { last, late, stall: stallOf(late) };
  const flaps = findFlaps(all, since, boundMs * 1e6);
  return { last, flaps, stall: flaps && all.map(causeOf).findLast((stall) => stall !== undefined) };
}

/** Returns when statuses show a wrong view. That costs a pass over all pairs, so it needs a suspicion after `dueAt`. */
function wrongViews({ facts, timeline, plan }: CheckContext, channel: string, since: number, dueAt: number): Intervals {
  const views = facts.views.get(channel);
  const isUnequalLate = (facts.convergenceOf(channel).unequal?.earliest ?? 0) > dueAt;
  if (views === undefined || (views.logs.length === 0 && !views.isPreformed)) return [];
  if (!isUnequalLate && !views.suspicionPeriods().some(({ first }) => first.time > dueAt)) return [];
  return wrongViewIntervals(views, timeline, plan.members, byzantineOn(plan.faults, channel), since);
}

function polledDivergences(
  polls: Polls,
  members: ReadonlyMap<string, number>,
  wrong: Intervals,
  since: number,
): Divergence[] {
  const wrongSince = (from: number, until: number): number | undefined =>
    wrong.find(([start, end]) => start <= until && from <= end)?.[0];
  const found: Divergence[] = [];
  /** When the views were last seen to agree. Undefined before that, and during a divergence. */
  let agreedAt: number | undefined;
  for (const [round, responses] of [...polls.rounds].sort(([a], [b]) => a - b)) {
    const { pair, ...status } = pollStatusOf(responses, members);
    const { earliest, latest } = status;
    if (pair === undefined) {
      if (status.isComplete) agreedAt = wrongSince(latest, latest) ?? latest;
      continue;
    }
    const from = agreedAt ?? found.pop()?.from ?? wrongSince(earliest, latest) ?? since;
    found.push({ from: Math.max(since, from), until: earliest, poll: { ...status, round, pair } });
    agreedAt = undefined;
  }
  return found;
}

function findFlaps(all: readonly Divergence[], since: number, boundNs: number): Divergence[] | undefined {
  const series: Divergence[][] = [[]];
  let last = since;
  for (const one of all) {
    if (one.from - last > boundNs) series.push([]);
    series.at(-1)?.push(one);
    last = one.until;
  }
  return series.find((flaps, index) => {
    const from = index === 0 ? since : (flaps[0]?.from ?? 0);
    return flaps.length >= MIN_FLAPS && (flaps.at(-1)?.until ?? 0) - from > boundNs;
  });
}

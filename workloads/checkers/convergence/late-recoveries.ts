/** Finds views and data that stayed wrong beyond the bound before the heal. Times are in ns. */

import type { CheckContext } from '../../../harness/facts/checker.ts';
import type { Intervals } from '../../../harness/facts/timeline/intervals.ts';
import { wrongViewIntervals } from '../../../harness/facts/view-errors.ts';
import { statusLineOf } from '../../../harness/facts/views.ts';
import { groupByForm, mergeForms } from '../../../harness/facts/violations.ts';
import type { CheckedChannel } from '../../../harness/model/claims/channel-claims.ts';
import { copiedMembers } from '../../../harness/model/plans/copied-members.ts';
import { hasFeature } from '../../../harness/model/plans/plan-features.ts';
import { formatDuration, seconds } from '../../../harness/util/format.ts';
import { NS_PER_MS } from '../../../harness/util/time-units.ts';
import { groupBy } from '../../../impl/primitives/entries.ts';
import { byzantineOn } from '../../../nemesis/registry.ts';
import { convergingInTurn, type Findings } from '../common/claims.ts';
import { type BoundBefore, boundBefore } from '../common/earlier-bounds.ts';
import type { Exemptions } from '../common/exemptions.ts';
import { recoveryIntervals } from '../common/recovery-intervals.ts';
import { KeyHistory, OPERATION_LINES } from '../data/key-history.ts';
import { keptValues } from './kept-values.ts';
import { type Lag, type LagFinder, partsWithin } from './lag.ts';
import { missedWrites } from './missed-writes.ts';
import { OldVersions } from './old-versions.ts';
import { UnequalDigests } from './unequal-digests.ts';

const MAX_CITED = 5;

const boundOf = (context: CheckContext, channel: CheckedChannel): BoundBefore =>
  boundBefore(context, convergingInTurn(context, channel), 'convergenceMs');

/** Returns what can show lags of this subject, apart from the statuses in its members' views. */
export function lagFindersOf(context: CheckContext, channel: CheckedChannel): LagFinder[] {
  const { plan, facts } = context;
  if (!hasFeature(plan, 'recovery-between-faults') || plan.faults.length === 0) return [];
  if (plan.systemData?.isCompared) {
    const keys = new KeyHistory(channel.name, copiedMembers(plan));
    const within: LagFinder['within'] = (...scope) => [
      ...missedWrites(context, channel, ...scope),
      ...keptValues(context, channel, keys, ...scope),
    ];
    return [{ lineKinds: OPERATION_LINES, line: (line) => keys.line(line), within }];
  }
  if (channel.plan.system === true) return [];
  const [minNs, writes] = [boundOf(context, channel)(0) * NS_PER_MS, facts.writes.get(channel.name)];
  return [...(writes ? [new OldVersions(context, writes, minNs)] : []), new UnequalDigests(context, channel, minNs)];
}

/** Adds the late recoveries to the findings of the final check. */
export function withLateRecoveries(
  context: CheckContext,
  channel: CheckedChannel,
  exemptions: Exemptions,
  finders: readonly LagFinder[],
  final: Findings,
): Findings {
  const boundAt = boundOf(context, channel);
  const intervals = recoveryIntervals(context, boundAt, exemptions);
  if (intervals.length === 0) return final;
  const hasFailed = final.violations > 0 && final.witness?.stall === undefined;
  const found = [...groupBy(intervals, ([from]) => boundAt(from))].flatMap(([boundMs, alike]) =>
    finders.flatMap((finder) => finder.within(alike, boundMs * NS_PER_MS)),
  );
  const late = [...viewLags(context, channel, intervals, final), ...found]
    .filter(({ from, until }) => until - from > boundAt(from) * NS_PER_MS)
    // What is wrong at the end was usually wrong before, and is one failure.
    .filter(({ isData }) => !hasFailed || isData !== (final.details?.isData === true))
    .sort((a, b) => b.until - b.from - (a.until - a.from));
  const stallOf = ({ from, until }: Lag) => context.timeline.delays.explainDelay(from, until, boundAt(from));
  const shown = late.find((lag) => stallOf(lag) === undefined) ?? late[0];
  const details = { ...final.details, recoveryIntervals: intervals.length };
  if (shown === undefined) return { ...final, details };
  const [what, lines] = shown.describe();
  const reason = `${shown.isData ? 'data differed' : 'views were wrong'} from ${seconds(shown.from)} to ${seconds(shown.until)}, while no fault was active`;
  const forms = groupByForm(
    [shown],
    () => 'late',
    () => ({ summary: `At ${seconds(shown.until)}, ${what}.`, lines }),
    stallOf,
  );
  const both = { ...final, details, violations: 1, forms: mergeForms([...(final.forms ?? []), ...forms]) };
  if (hasFailed) return both;
  return {
    ...both,
    checked: Math.max(1, final.checked),
    isLate: true,
    witness: forms[0]?.witness,
    invalidReason: `${reason}; bound: ${formatDuration(boundAt(shown.from))}`,
    details: { ...details, isData: shown.isData },
  };
}

function viewLags(
  { facts, timeline, plan }: CheckContext,
  { name, isSystem }: CheckedChannel,
  intervals: Intervals,
  final: Findings,
): Lag[] {
  const views = facts.views.get(name);
  if (views === undefined || views.logs.length === 0) return [];
  const wrong = wrongViewIntervals(views, timeline, plan.members, byzantineOn(plan.faults, name), 0);
  // If a protocol's final views are right although its statuses are not, it does not report every change.
  const endsRight = final.checked === facts.correctAtEnd(name).size && final.violations === 0 && !final.missing;
  const [wrongFrom = 0, wrongUntil = 0] = wrong.at(-1) ?? [];
  if (!isSystem && endsRight && wrongFrom < (timeline.finalAt ?? 0) && wrongUntil >= timeline.lastTime) return [];
  const describeAt = (time: number): ReturnType<Lag['describe']> => {
    const runs = (member: string): boolean => timeline.upThroughout(member, time, time);
    const errors = views.logs.flatMap(({ observer, subject, entries }) => {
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
  };
  return wrong
    .flatMap(([from, until]) => partsWithin(intervals, from, until))
    .map(([from, until]) => ({ from, until, isData: false, describe: () => describeAt(until - 1) }));
}

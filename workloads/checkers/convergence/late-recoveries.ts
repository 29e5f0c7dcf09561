/** Finds views and data that stayed wrong beyond the bound between two faults. Times are in ns. */

import type { CheckContext } from '../../../harness/facts/checker.ts';
import type { Intervals } from '../../../harness/facts/timeline/intervals.ts';
import { wrongViewIntervals } from '../../../harness/facts/view-errors.ts';
import { statusLineOf } from '../../../harness/facts/views.ts';
import { groupByForm, mergeForms } from '../../../harness/facts/violations.ts';
import type { CheckedChannel } from '../../../harness/model/claims/channel-claims.ts';
import { formatDuration, seconds } from '../../../harness/util/format.ts';
import { NS_PER_MS } from '../../../harness/util/time-units.ts';
import { byzantineOn } from '../../../nemesis/registry.ts';
import { convergenceBoundMs, type Findings } from '../common/claims.ts';
import type { Exemptions } from '../common/exemptions.ts';
import { recoveryIntervals } from '../common/recovery-intervals.ts';
import type { KeyHistory } from '../data/key-history.ts';
import { keptValues } from './kept-values.ts';
import { type Lag, partsWithin } from './lag.ts';
import { missedWrites } from './missed-writes.ts';

const MAX_CITED = 5;

/** Adds the late recoveries to the findings of the final check. Without `keys`, data is not compared. */
export function withLateRecoveries(
  context: CheckContext,
  channel: CheckedChannel,
  exemptions: Exemptions,
  keys: KeyHistory | undefined,
  final: Findings,
): Findings {
  const boundMs = convergenceBoundMs(context, channel) ?? Infinity;
  const intervals = recoveryIntervals(context, boundMs, exemptions);
  if (intervals.length === 0) return final;
  const hasFailed = final.violations > 0 && final.witness?.stall === undefined;
  const boundNs = boundMs * NS_PER_MS;
  const ofData = keys
    ? [...missedWrites(context, channel, intervals, boundNs), ...keptValues(context, channel, keys, intervals, boundNs)]
    : [];
  const late = [...viewLags(context, channel, intervals), ...ofData]
    .filter(({ from, until }) => until - from > boundNs)
    // What is wrong at the end was usually wrong before, and is one failure.
    .filter(({ isData }) => !hasFailed || isData !== (final.details?.isData === true))
    .sort((a, b) => b.until - b.from - (a.until - a.from));
  const stallOf = ({ from, until }: Lag) => context.timeline.delays.explainDelay(from, until, boundMs);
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
    invalidReason: `${reason}; bound: ${formatDuration(boundMs)}`,
    details: { ...details, isData: shown.isData },
  };
}

function viewLags({ facts, timeline, plan }: CheckContext, { name }: CheckedChannel, intervals: Intervals): Lag[] {
  const views = facts.views.get(name);
  if (views === undefined || views.logs.length === 0) return [];
  const wrong = wrongViewIntervals(views, timeline, plan.members, byzantineOn(plan.faults, name), 0);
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

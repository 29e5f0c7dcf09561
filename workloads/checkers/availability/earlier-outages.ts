/**
 * Finds members that failed every request for longer than the bound between two faults, and served again later. The
 * final probes judge those that never did. Times are in ns.
 */

import type { CheckContext, MaybeResult } from '../../../harness/facts/checker.ts';
import type { ProbedMember } from '../../../harness/facts/final-probes.ts';
import type { Intervals } from '../../../harness/facts/timeline/intervals.ts';
import { groupByForm } from '../../../harness/facts/violations.ts';
import type { CheckedChannel } from '../../../harness/model/claims/channel-claims.ts';
import { targetsOf } from '../../../harness/model/fault.ts';
import { initialSize } from '../../../harness/model/plans/added-members.ts';
import { formatDuration, plural, seconds } from '../../../harness/util/format.ts';
import { NS_PER_MS } from '../../../harness/util/time-units.ts';
import { groupBy } from '../../../impl/primitives/entries.ts';
import { claimOf, conclude, declaredClaim, NOTHING_CHECKED, unconditionalClaim } from '../common/claims.ts';
import { failedJoinExemptions } from '../common/disconnected-members.ts';
import { Exemptions } from '../common/exemptions.ts';
import { lastErrors } from '../common/forms.ts';
import { recoveryIntervals } from '../common/recovery-intervals.ts';
import { type Answer, type Answers, answersOf, unservedOf } from './expected-service.ts';
import { boundOf, MIN_PROBED_MS } from './final-probes.ts';

const PROPERTY = 'final-availability';
/** The probability below which a series of failures is no accident, such as of requests for other members' shards. */
const ALPHA = 1e-4;

interface Streak {
  readonly from: number;
  until: number;
  failures: number;
}

interface Outage extends ProbedMember {
  readonly isFull: boolean;
}

/** Returns undefined if there was no such outage. */
export function checkEarlierOutages(context: CheckContext, channel: CheckedChannel): MaybeResult {
  const probed = context.facts.finalProbes.all.filter((one) => one.channel === channel.name);
  if (probed.length === 0) return undefined;
  const boundMs = Math.max(MIN_PROBED_MS, boundOf(context, channel));
  const claimed = claimOf(context, channel, PROPERTY) ?? claimOf(context, channel, 'convergence');
  const exemptions = claimed?.exemptions ?? new Exemptions(failedJoinExemptions(context));
  const intervals = recoveryIntervals(context, boundMs, exemptions);
  if (intervals.length === 0) return undefined;
  const outages = [...groupBy(probed, ({ workload, f }) => `${workload} ${f}`).values()]
    .flatMap((ofKind) => outagesOf(context, ofKind, intervals, boundMs))
    .filter((outage) => !isAllowed(context, channel, outage));
  const stallOf = ({ from, until }: Outage) => context.timeline.delays.explainDelay(from, until, boundMs);
  const shown = outages.find((outage) => stallOf(outage) === undefined) ?? outages[0];
  if (shown === undefined) return undefined;
  const describe = ({ f, member, from, until }: Outage): string =>
    `every ${f} through ${member} failed from ${seconds(from)} to ${seconds(until)}, while no fault was active`;
  const witnessOf = (outage: Outage) => ({
    summary: `${outage.member} failed ${plural(outage.failures, outage.f)} in a row, from ${seconds(outage.from)} on.`,
    lines: lastErrors(context, 'operate', [outage.member]),
  });
  return conclude(unconditionalClaim(PROPERTY, channel), {
    ...NOTHING_CHECKED,
    checked: new Set(probed.map(({ member }) => member)).size,
    violations: 1,
    isLate: true,
    invalidReason: `${describe(shown)}; bound: ${formatDuration(boundMs)}`,
    witness: witnessOf(shown),
    forms: groupByForm(outages, ({ isFull }) => (isFull ? 'full-outage' : 'partial-outage'), witnessOf, stallOf),
  });
}

/** `final` has the final probes of one kind of request. */
function outagesOf(
  context: CheckContext,
  final: readonly ProbedMember[],
  intervals: Intervals,
  boundMs: number,
): Outage[] {
  const [kind] = final;
  if (kind === undefined) return [];
  const answers = answersOf(context, kind);
  return [...answers].flatMap(([member, own]) => {
    const failsAtEnd = final.some((one) => one.member === member && one.state !== 'ok');
    return intervals
      .flatMap((interval) => streaksIn(own, interval))
      .filter(({ from, until }) => until - from > boundMs * NS_PER_MS)
      .filter(({ until }) => !failsAtEnd || own.some(({ served, from }) => served && from > until))
      .flatMap((streak) => judge(context, answers, { ...kind, ...streak, member }) ?? []);
  });
}

/** Returns the series of failed requests that no success interrupts. Each ends when its last request was sent. */
function streaksIn(answers: readonly Answer[], [start, end]: Intervals[number]): Streak[] {
  const streaks: Streak[] = [];
  let [current, servedUntil]: [Streak | undefined, number] = [undefined, start];
  for (const { served, from, until } of answers) {
    if (from >= end) break;
    if (served) [current, servedUntil] = [undefined, Math.max(servedUntil, until)];
    if (served || from < servedUntil || until > end) continue;
    if (current === undefined) {
      current = { from, until: from, failures: 0 };
      streaks.push(current);
    }
    current.until = from;
    current.failures++;
  }
  return streaks;
}

/** Returns the streak as an outage, unless the member's role or the usual rate of failures explains it. */
function judge(context: CheckContext, answers: Answers, streak: ProbedMember): Outage | undefined {
  const all = [...answers.values()].flat();
  const during = all.filter(({ from, until }) => from <= streak.until && until > streak.from);
  const serving = new Set(during.filter(({ served }) => served).map(({ member }) => member));
  const faultAt = context.timeline.faults.reduce((first, { from }) => Math.min(first, from), Infinity);
  const usual = [...all.filter(({ until }) => until < faultAt), ...during.filter(({ member }) => serving.has(member))];
  const failureRate = (usual.filter(({ served }) => !served).length + 1) / (usual.length + 2);
  if (failureRate ** streak.failures > ALPHA) return undefined;
  const asked = [...new Set(during.map(({ member }) => member))];
  const states = asked.map(
    (member): ProbedMember => ({ ...streak, member, state: serving.has(member) ? 'ok' : 'refused' }),
  );
  const isUnserved = unservedOf(context, states, streak.until).some(({ member }) => member === streak.member);
  return isUnserved ? { ...streak, isFull: serving.size === 0 } : undefined;
}

/** The fault model of a system that declares none, as for the final probes, but from the faults until then. */
function isAllowed({ plan, timeline }: CheckContext, channel: CheckedChannel, outage: Outage): boolean {
  const { member, from, until, isFull } = outage;
  if (!timeline.upThroughout(member, from, until)) return true;
  if (declaredClaim(channel, PROPERTY) !== undefined) return false;
  const steps = plan.faults.filter(({ type, atMs }) => type === 'operator' && atMs * NS_PER_MS < from);
  if (!isFull && steps.flatMap(targetsOf).includes(member)) return true;
  const running = plan.members.filter(({ name }) => timeline.upThroughout(name, from, until));
  if (2 * running.length <= initialSize(plan)) return true;
  return isFull && plan.members.some(({ name }) => (timeline.lifeEndedAt(name, 1) ?? Infinity) < from);
}

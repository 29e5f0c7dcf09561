/** Finds members that failed every request for longer than the bound between two severe faults. Times are in ns. */

import type { CheckContext, MaybeResult } from '../../../domain/facts/checker.ts';
import type { ProbedMember } from '../../../domain/facts/final-probes.ts';
import { groupByForm } from '../../../domain/facts/violations.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { initialNames } from '../../../domain/model/plans/added-members.ts';
import { whyTooFewRun } from '../../../domain/model/plans/groups.ts';
import { countBefore } from '../../../impl/primitives/search-sorted.ts';
import { targetsOf } from '../../../nemesis/contract/fault.ts';
import { plural, seconds } from '../../../util/format.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { claimOf, conclude, declaredClaim, NOTHING_CHECKED, unconditionalClaim } from '../common/claims.ts';
import { failedJoinExemptions } from '../common/disconnected-members.ts';
import { Exemptions } from '../common/exemptions.ts';
import { lastErrors } from '../common/forms.ts';
import { describeBound, type RecoveryGroup, recoveryIntervals } from '../common/recovery-intervals.ts';
import { recoveryWideningOf } from '../common/recovery-widening.ts';
import { type Answer, type Answers, answersOf, expectationOf } from './expected-service.ts';
import { boundOf, MIN_PROBED_MS } from './final-probes.ts';
import { unrecoveredAt } from './recovery.ts';

const PROPERTY = 'final-availability';
/** The probability below which a series of failures is no accident, such as of requests for other members' shards. */
const ALPHA = 1e-4;

interface Counts {
  readonly sent: number;
  readonly failed: number;
}

interface Outage extends ProbedMember {
  readonly isFull: boolean;
  readonly group: RecoveryGroup;
}

/** Returns undefined if there was no such outage. */
export function checkEarlierOutages(context: CheckContext, channel: CheckedChannel, atEnd: MaybeResult): MaybeResult {
  const probed = context.facts.finalProbes.all.filter((one) => one.channel === channel.name);
  if (probed.length === 0) return undefined;
  const boundMs = Math.max(MIN_PROBED_MS, boundOf(context, channel));
  const claimed = claimOf(context, channel, PROPERTY) ?? claimOf(context, channel, 'convergence');
  const exemptions = claimed?.exemptions ?? new Exemptions(failedJoinExemptions(context));
  const all = recoveryIntervals(context, () => boundMs, exemptions, recoveryWideningOf(context, channel, boundMs));
  // The others may need an exempt member for a quorum or a shard.
  const groups = all.groups.filter(({ exempt }) => exempt.length === 0);
  if (groups.length === 0) return undefined;
  const isDecided = atEnd?.verdict === 'valid' || atEnd?.verdict === 'invalid';
  const judgedAtEnd = (final: readonly ProbedMember[]): string[] =>
    final.flatMap(({ member, state }) => (isDecided && state !== 'ok' ? member : []));
  const outages = [...Map.groupBy(probed, ({ workload, f }) => `${workload} ${f}`).values()]
    .flatMap((ofKind) => new OutageFinder(context, ofKind).find(groups, judgedAtEnd(ofKind)))
    .filter((outage) => !isAllowed(context, channel, outage));
  const stallOf = ({ from, until, group }: Outage) => context.timeline.delays.explainDelay(from, until, group.boundMs);
  const shown = outages.find((outage) => stallOf(outage) === undefined) ?? outages[0];
  if (shown === undefined) return undefined;
  const describe = ({ f, member, from, until, group }: Outage): string =>
    `every ${f} through ${member} failed from ${seconds(from)} to ${seconds(until)}, ${describeBound(group)}`;
  const witnessOf = (outage: Outage) => ({
    summary: `${outage.member} failed ${plural(outage.failures, outage.f)} in a row, from ${seconds(outage.from)} on.`,
    lines: lastErrors(context, 'operate', [outage.member]),
  });
  return conclude(unconditionalClaim(PROPERTY, channel), {
    ...NOTHING_CHECKED,
    checked: new Set(probed.map(({ member }) => member)).size,
    violations: 1,
    isLate: true,
    invalidReason: describe(shown),
    witness: witnessOf(shown),
    forms: groupByForm(outages, ({ isFull }) => (isFull ? 'full-outage' : 'partial-outage'), witnessOf, stallOf),
  });
}

/** Judges one kind of request. */
class OutageFinder {
  readonly #context: CheckContext;
  readonly #kind: ProbedMember;
  readonly #answers: Answers;
  readonly #expectation: ReturnType<typeof expectationOf>;
  readonly #beforeFaults: Counts;
  /** For each answer of a member: until when it and the earlier ones show service. A streak of probes can be long. */
  readonly #servedUntil = new Map<string, number[]>();

  /** `final` has its final probes, and is not empty. */
  constructor(context: CheckContext, final: readonly ProbedMember[]) {
    this.#context = context;
    this.#kind = final[0] as ProbedMember;
    this.#answers = answersOf(context, this.#kind);
    const arePeers = final.length > 1 && final.every(({ state, failures }) => state === 'ok' && failures === 0);
    this.#expectation = expectationOf(context, this.#kind.channel, this.#answers, arePeers);
    const faultAt = context.timeline.faults.reduce((first, { from }) => Math.min(first, from), Infinity);
    this.#beforeFaults = countsOf([...this.#answers.values()].flat().filter(({ until }) => until < faultAt));
    for (const [member, own] of this.#answers) {
      const times: number[] = [];
      for (const { served, until } of own) times.push(Math.max(times.at(-1) ?? 0, served ? until : 0));
      this.#servedUntil.set(member, times);
    }
  }

  /** Leaves out the last outage of the members in `judgedAtEnd`, if it never ended. */
  find(groups: readonly RecoveryGroup[], judgedAtEnd: readonly string[]): Outage[] {
    const within = (group: RecoveryGroup): Outage[] =>
      [...this.#answers.keys()]
        .flatMap((member) => group.intervals.flatMap(([from, until]) => this.#streaksOf(member, from, until)))
        .filter(({ from, until }) => until - from > group.boundMs * NS_PER_MS)
        .filter(({ member, until }) => !judgedAtEnd.includes(member) || this.#lastService(member, Infinity) > until)
        .flatMap((streak) => this.#judge(streak, group) ?? []);
    const all = groups.flatMap(within);
    // Groups overlap, so several may show one outage.
    return all.filter(
      (one) =>
        one === all.find(({ member, from, until }) => member === one.member && from <= one.until && one.from <= until),
    );
  }

  /** Returns the series of failures in one role. Each ends when its last request was sent. */
  #streaksOf(member: string, start: number, end: number): ProbedMember[] {
    const roleAt = (time: number) => this.#context.facts.roleChanges.get(this.#kind.channel)?.roleOf(member, time);
    const streaks: ProbedMember[] = [];
    for (const { served, from, until } of this.#sentWithin(member, start, end)) {
      const [last, servedUntil] = [streaks.at(-1), this.#lastService(member, from)];
      if (served || from < servedUntil || until > end) continue;
      if (last === undefined || last.from < servedUntil || roleAt(last.from) !== roleAt(from))
        streaks.push({ ...this.#kind, member, from, until: from, failures: 1 });
      else Object.assign(last, { until: from, failures: last.failures + 1 });
    }
    return streaks;
  }

  /** Returns the streak as an outage, unless the member's role or the usual rate of failures explains it. */
  #judge(streak: ProbedMember, group: RecoveryGroup): Outage | undefined {
    const { member, from, until, failures } = streak;
    const members = [...this.#answers.keys()];
    const serving = members.filter((name) => this.#lastService(name, until) > from);
    const failing = members.filter((name) => !serving.includes(name) && this.#sentWithin(name, from, until).length > 0);
    const [before, others] = [
      this.#beforeFaults,
      countsOf(serving.flatMap((name) => this.#sentWithin(name, from, until))),
    ];
    const failureRate = (before.failed + others.failed + 1) / (before.sent + others.sent + 2);
    const isOutage = failureRate ** failures <= ALPHA && this.#expectation(serving, failing, until)(member);
    return isOutage ? { ...streak, group, isFull: serving.length === 0 } : undefined;
  }

  #countUntil(member: string, time: number): number {
    const own = this.#answers.get(member) ?? [];
    return countBefore(own.length, (index) => (own[index]?.from ?? 0) <= time);
  }

  #sentWithin(member: string, from: number, until: number): readonly Answer[] {
    return this.#answers.get(member)?.slice(this.#countUntil(member, from), this.#countUntil(member, until)) ?? [];
  }

  /** Returns the end of the last success that had begun by then. */
  #lastService(member: string, time: number): number {
    return this.#servedUntil.get(member)?.[this.#countUntil(member, time) - 1] ?? 0;
  }
}

const countsOf = (answers: readonly Answer[]): Counts => ({
  sent: answers.length,
  failed: answers.filter(({ served }) => !served).length,
});

/** The fault model of a system that declares none, as for the final probes, but from the faults until then. */
function isAllowed(context: CheckContext, channel: CheckedChannel, outage: Outage): boolean {
  const { plan, timeline } = context;
  const { member, from, until, isFull } = outage;
  if (!timeline.upThroughout(member, from, until)) return true;
  if (declaredClaim(channel, PROPERTY) !== undefined) return false;
  const steps = plan.faults.filter(({ type, atMs }) => type === 'operator' && atMs * NS_PER_MS < from);
  if (!isFull && steps.flatMap(targetsOf).includes(member)) return true;
  const running = plan.members.map(({ name }) => name).filter((name) => timeline.upThroughout(name, from, until));
  if (whyTooFewRun(plan, initialNames(plan), running) !== undefined) return true;
  return isFull && unrecoveredAt(context, channel, from).length > 0;
}

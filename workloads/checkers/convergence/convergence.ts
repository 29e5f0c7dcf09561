/**
 * Checks convergence: after the heal, the views of all correct, running members become equal within the theoretical
 * bound and stay equal. Membership views must also be accurate: exactly the running members, all alive and at their
 * addresses. The bound starts at the last event that could make views diverge (`settledSince`). Equal but empty maps
 * prove nothing. divergences.ts has the rule for views that agree and then differ again, and late-recoveries.ts
 * that for the time before the heal.
 */

import type { CheckContext, Checker } from '../../../domain/facts/checker.ts';
import { fieldsOf } from '../../../domain/facts/data-fields.ts';
import { Polls, type ViewConvergence } from '../../../domain/facts/polls.ts';
import { recoveriesOf } from '../../../domain/facts/recovery/recoveries.ts';
import { unreadableMembers } from '../../../domain/facts/resumed-service.ts';
import { upAtEnd } from '../../../domain/facts/timeline/uptimes.ts';
import { explainedBy } from '../../../domain/facts/violations.ts';
import { canonicalJson } from '../../../domain/model/canonical-json.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import type { FormResult, PropertyResult, Witness } from '../../../domain/model/verdict.ts';
import { isMutation } from '../../../domain/model/workload.ts';
import type { Data } from '../../../impl/protocol.ts';
import { formatDuration, names, seconds, sentence } from '../../../util/format.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { explainWrongState } from '../common/bound-clock.ts';
import {
  claimOf,
  concludeInModel,
  convergenceBoundMs,
  type Findings,
  NOTHING_CHECKED,
  operationsPlanned,
  settledSince,
  unplannedLosses,
  whyIncomplete,
} from '../common/claims.ts';
import type { Exemptions } from '../common/exemptions.ts';
import { type Divergence, Divergences } from './divergences.ts';
import { type ExpectedView, expectedViewOf, firstViewError, formsOfFinalViews, type ViewError } from './final-views.ts';
import type { LagFinder } from './lag.ts';
import { lagFindersOf, withLateRecoveries } from './late-recoveries.ts';
import { unequalWitness } from './view-difference.ts';

export function createConvergenceChecker(context: CheckContext): Checker {
  const channels = context.channels.filter((channel) => channel.converges);
  const finders = new Map(channels.map((channel) => [channel, lagFindersOf(context, channel)]));
  const all = [...finders.values()].flat();
  return {
    lineKinds: [...new Set(all.flatMap(({ lineKinds }) => lineKinds))],
    line(line) {
      for (const finder of all) finder.line(line);
    },
    end: () => [...finders].flatMap(([channel, own]) => checkConvergence(context, channel, own)),
  };
}

function checkConvergence(
  context: CheckContext,
  channel: CheckedChannel,
  finders: readonly LagFinder[],
): readonly PropertyResult[] {
  const claimed = claimOf(context, channel, 'convergence');
  if (claimed === undefined) return [];
  return concludeInModel(context, claimed, (exemptions) =>
    withLateRecoveries(context, channel, exemptions, finders, compareViews(context, channel, exemptions)),
  );
}

function compareViews(context: CheckContext, channel: CheckedChannel, exemptions: Exemptions): Findings {
  const polls = context.facts.polls.get(channel.name) ?? new Polls();
  const expected = expectedViewOf(context, channel, exemptions);
  const needsWrites = channel.role === 'map' || channel.role === 'dissemination';
  const hasWrites = [...operationsPlanned(context, channel.name)].some(isMutation);
  const inapplicable = needsWrites && !hasWrites ? 'the plan has no writes for this protocol' : undefined;
  const whyNot = whyNotComparable(context, channel, expected);
  if (whyNot !== undefined) return { ...NOTHING_CHECKED, inapplicable, ...whyNot };
  const isReadable = (name: string): boolean => 'alive' in fieldsOf(finalViewOf(polls, name));
  if (expected.hasExemptEntries && ![...expected.members.keys()].every(isReadable)) return NOTHING_CHECKED;
  const findings = new ViewComparison(context, channel, polls, expected, exemptions).findings();
  return { ...findings, inapplicable: inapplicable ?? findings.inapplicable };
}

function whyNotComparable(
  context: CheckContext,
  channel: CheckedChannel,
  { members }: ExpectedView,
): Pick<Findings, 'inapplicable' | 'missing' | 'hasUncheckedCases'> | undefined {
  if (context.plan.members.length < 2)
    return { inapplicable: 'the plan has one member, so there is no other view to compare' };
  const incomplete = whyIncomplete(context);
  if (incomplete !== undefined) return { missing: incomplete };
  if (members.size >= 2) return undefined;
  const missing = `${members.size === 0 ? 'no' : 'only one'} correct member was up at the end`;
  // If the others are Byzantine, no repetition of the plan has more views to compare.
  const hasByzantine = upAtEnd(context.timeline).size > context.facts.correctAtEnd(channel.name).size;
  return hasByzantine && unplannedLosses(context).length === 0
    ? { inapplicable: missing, hasUncheckedCases: true }
    : { missing };
}

/** One way in which the views missed their bound. */
interface Miss {
  /** Undefined if it lasted until the end, so that the final views show its forms. */
  readonly form: 'late' | 'flapping' | undefined;
  readonly reason: string;
  readonly witness: Witness;
  readonly isData?: boolean;
}

const isUnexplained = ({ witness }: Miss): boolean => witness.stall === undefined;
const withStall = (witness: Witness, stall: string | undefined): Witness =>
  stall === undefined ? witness : { ...witness, stall };

/** Compares the views of at least two members in a completed run. Times are in ns. */
class ViewComparison {
  readonly #context: CheckContext;
  readonly #channel: CheckedChannel;
  readonly #polls: Polls;
  readonly #expected: ExpectedView;
  /** When the bound began. */
  readonly #since: number;
  readonly #boundMs: number | undefined;
  readonly #finalTime: number;
  /** The members without a final view. */
  readonly #silent: readonly string[];
  readonly #convergence: ViewConvergence;
  readonly #divergences: Divergences;
  /** What is wrong with final views that are equal. */
  readonly #viewError: ViewError | undefined;

  constructor(
    context: CheckContext,
    channel: CheckedChannel,
    polls: Polls,
    expected: ExpectedView,
    exemptions: Exemptions,
  ) {
    const { members, hasExemptEntries } = expected;
    const responses = polls.last;
    this.#context = context;
    this.#channel = channel;
    this.#polls = polls;
    this.#expected = expected;
    this.#since = Math.max(settledSince(context, channel.name), exemptions.endFor(members.keys()));
    this.#boundMs = convergenceBoundMs(context, channel);
    this.#finalTime = Math.max(0, ...[...responses.values()].map(({ time }) => time));
    this.#silent = [...members].filter(([name, life]) => responses.get(name)?.life !== life).map(([name]) => name);
    this.#convergence = hasExemptEntries
      ? { equalAt: this.#finalTime, unequal: undefined }
      : polls.convergenceOf(members);
    const bound = { since: this.#since, boundMs: this.#boundMs ?? Infinity };
    this.#divergences = new Divergences(context, channel, { polls, expected, exemptions, ...bound });
    const isComparable = this.#isEqual && channel.role === 'membership' && this.#silent.length === 0;
    this.#viewError = isComparable ? firstViewError(context, channel.name, polls, expected) : undefined;
  }

  findings(): Findings {
    const [context, channel] = [this.#context, this.#channel];
    const { size } = this.#expected.members;
    const { equalAt, unequal } = this.#convergence;
    const misses = this.#findMisses();
    const shown = misses.find(isUnexplained) ?? misses[0];
    const convergenceMs = equalAt === undefined ? null : this.#sinceHealMs(equalAt);
    const silence = this.#silent.length > 0 ? `no final view from ${names(this.#silent)}` : undefined;
    return {
      checked: size,
      violations: shown === undefined ? 0 : 1,
      forms: shown && this.#formsOf(misses),
      isLate: true,
      witness: (shown ?? this.#viewError)?.witness,
      inapplicable: this.#isEmpty && channel.role !== 'map' ? 'members expose no data in this workload' : undefined,
      missing: silence ?? (shown === undefined ? this.#whyUndecided() : undefined),
      validReason: this.#withBound(`all ${size} views ${describeConvergence(context, channel, convergenceMs ?? 0)}`),
      invalidReason: shown === undefined ? '' : this.#withBound(shown.reason),
      details: {
        members: size,
        convergenceMs,
        lastUnequalMs: unequal === undefined ? null : this.#sinceHealMs(unequal.earliest),
        boundMs: this.#boundMs ?? null,
        deadlineMs: context.plan.closing.deadlineMs,
        polls: this.#polls.rounds.size,
        ...(channel.assistance !== undefined && { assistance: channel.assistance }),
        ...(shown?.isData === true && { isData: true }),
      },
    };
  }

  /** Returns at most one miss of each form. Flapping counts only if nothing else makes the property invalid. */
  #findMisses(): Miss[] {
    const overdue = this.#divergences.overdue.map((one) => this.#overdueMiss(one));
    const late = overdue.filter(({ form }) => form === 'late');
    const misses = [
      overdue.find(({ form }) => form === undefined),
      late.findLast(isUnexplained) ?? late.at(-1),
      this.#wrongViewMiss(),
    ].filter((miss) => miss !== undefined);
    const flapping = misses.some(isUnexplained) ? undefined : this.#flappingMiss();
    return flapping === undefined ? misses : [...misses, flapping];
  }

  #overdueMiss(one: Divergence): Miss {
    const stall = this.#context.timeline.delays.explainDelay(one.from, one.until, this.#boundMs ?? Infinity);
    return {
      form: !this.#isEqual && one === this.#divergences.last ? undefined : 'late',
      reason: this.#describe(one),
      witness: withStall(unequalWitness(this.#channel, this.#polls, one.poll) as Witness, stall),
      isData: this.#isData(one),
    };
  }

  #wrongViewMiss(): Miss | undefined {
    const [error, until] = [this.#viewError, this.#finalTime];
    if (error === undefined || !this.#isOverdue(until)) return undefined;
    const stalls = this.#context.timeline.delays;
    const wrongSince = stalls.isEmpty ? until : (error.since ?? this.#divergences.wrongSince(until) ?? until);
    const stall = explainWrongState(stalls, { since: this.#since, wrongSince, until }, this.#boundMs ?? Infinity);
    return { form: undefined, reason: `${error.what} ${this.#after(until)}`, witness: withStall(error.witness, stall) };
  }

  #flappingMiss(): Miss | undefined {
    const flapping = this.#divergences.findFlapping();
    if (flapping === undefined) return undefined;
    const { flaps, until, stall } = flapping;
    const isData = flaps.every((one) => this.#isData(one));
    const period = `between ${seconds(flaps[0]?.from ?? 0)} and ${seconds(until)}`;
    const reason = `${isData ? 'data' : 'views'} kept flapping, with ${flaps.length} divergences ${period}`;
    const witness = { summary: sentence(reason), lines: this.#divergences.linesOf(flaps) };
    return { form: 'flapping', reason, witness: withStall(witness, stall), isData };
  }

  #formsOf(misses: readonly Miss[]): FormResult[] {
    // If a member is silent, the equal views of the others may have errors that no miss covers.
    const final = misses.find(({ form }) => form === undefined) ?? (this.#isEqual ? misses[0] : undefined);
    const finalForms = final ? formsOfFinalViews(this.#context, this.#channel, this.#polls, this.#expected) : [];
    const others = misses.flatMap(({ form, witness }) => (form === undefined ? [] : [{ form, count: 1, witness }]));
    return [...explainedBy(final?.witness.stall, finalForms), ...others];
  }

  /** Returns why a run without a miss does not show convergence either. */
  #whyUndecided(): string | undefined {
    const { last } = this.#divergences;
    const when = 'when the run ended, ';
    if (!this.#isEqual && last !== undefined) return this.#withBound(this.#describe(last, when));
    if (this.#viewError !== undefined)
      return this.#withBound(`${this.#viewError.what} ${when}${this.#after(this.#finalTime)}`);
    const lost = unplannedLosses(this.#context).filter((name) => !this.#expected.isExempt(name));
    if (lost.length > 0) return `${names(lost)} crashed`;
    const unread = unreadableMembers(this.#context);
    if (unread.length > 0) return `the data of ${names(unread)} could not be read, so it was not compared`;
    if (this.#isEmpty && this.#channel.role === 'map') return 'all views are equal but empty';
    const isUnread = this.#channel.role === 'membership' && this.#agreedView === undefined;
    return isUnread ? 'no view was read in full, so their correctness is unknown' : undefined;
  }

  get #isEqual(): boolean {
    return this.#convergence.equalAt !== undefined;
  }

  /** The first member's final view, which stands for all once they agree. */
  get #agreedView(): Data | undefined {
    const [holder = '?'] = this.#expected.members.keys();
    return this.#isEqual ? finalViewOf(this.#polls, holder) : undefined;
  }

  get #isEmpty(): boolean {
    const view = this.#agreedView;
    return typeof view === 'object' && view !== null && Object.keys(view).length === 0;
  }

  #isData({ poll }: Divergence): boolean {
    return poll !== undefined && differedOnlyInData(this.#context, this.#channel, this.#polls, poll);
  }

  #isOverdue(time: number): boolean {
    return time - this.#since > (this.#boundMs ?? Infinity) * NS_PER_MS;
  }

  #sinceHealMs(time: number): number {
    return Math.max(0, time - (this.#context.timeline.healedAt ?? 0)) / NS_PER_MS;
  }

  #describe(one: Divergence, when = ''): string {
    const { from, until } = one;
    const what = this.#isData(one) ? 'data' : 'views';
    if (from === this.#since) return `${what} still differed ${when}${this.#after(until)}`;
    return `${what} had agreed, but differed ${when}for ${formatDuration((until - from) / NS_PER_MS)} from ${seconds(from)} on`;
  }

  #after(time: number): string {
    return this.#since < (this.#context.timeline.healedAt ?? 0) && this.#isOverdue(time)
      ? `${formatDuration((time - this.#since) / NS_PER_MS)} after the last fault or write`
      : `${formatDuration(this.#sinceHealMs(time))} after the heal`;
  }

  #withBound(reason: string): string {
    return `${reason}; ${this.#boundMs === undefined ? 'no known bound' : `bound: ${formatDuration(this.#boundMs)}`}`;
  }
}

/** Undefined if only its digest was polled. */
const finalViewOf = (polls: Polls, member: string): Data | undefined =>
  polls.views.get(polls.last.get(member)?.digest ?? '');

/**
 * Only a membership protocol's views list members, and a real system's also cover its data. If two members' lists agree
 * at the end and have not changed since, only that differed.
 */
function differedOnlyInData(
  { facts, plan }: CheckContext,
  channel: CheckedChannel,
  polls: Polls,
  { pair, earliest }: NonNullable<ViewConvergence['unequal']>,
): boolean {
  if (channel.role !== 'membership') return true;
  if (plan.systemData === undefined) return false;
  const [a, b] = pair.map((member) => {
    const { alive, suspect = null } = fieldsOf(finalViewOf(polls, member));
    return alive && canonicalJson([alive, suspect]);
  });
  const hasChanged = facts.views
    .get(channel.name)
    ?.logs.some(({ observer, entries }) => pair.includes(observer) && (entries.at(-1)?.time ?? 0) >= earliest);
  return a !== undefined && a === b && hasChanged !== true;
}

/** Describes when the polled views became equal or, for membership, how long partition recovery took (`merge_ms`). */
function describeConvergence(context: CheckContext, channel: CheckedChannel, convergenceMs: number): string {
  if (channel.role !== 'membership') return `equal ${formatDuration(convergenceMs)} after the heal`;
  const merges = recoveriesOf(context.facts).mergesOf(channel.name);
  const slowest = merges.reduce((max, { after = 0, partitionedNs }) => Math.max(max, after - partitionedNs), 0);
  const merged = slowest === 0 ? '' : `, partition recovery max ${formatDuration(slowest / NS_PER_MS)}`;
  return `equal and correct at the end${merged}`;
}

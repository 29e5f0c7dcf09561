/**
 * Checks convergence: after the heal, the views of all correct, running members become equal within the theoretical
 * bound and stay equal. Membership views must also be accurate: exactly the running members, all alive and at their
 * addresses. The bound starts at the last event that could make views diverge (`settledSince`). Equal but empty maps
 * prove nothing. divergences.ts has the rule for views that agree and then differ again.
 */

import type { CheckContext, Checker } from '../../../harness/facts/checker.ts';
import { fieldsOf, isRecord } from '../../../harness/facts/data-fields.ts';
import {
  type PollResponse,
  type PollResponses,
  Polls,
  pollStatusOf,
  type ViewConvergence,
} from '../../../harness/facts/polls.ts';
import { upAtEnd } from '../../../harness/facts/timeline/uptimes.ts';
import { groupByForm } from '../../../harness/facts/violations.ts';
import { canonicalJson } from '../../../harness/model/canonical-json.ts';
import type { CheckedChannel } from '../../../harness/model/claims/channel-claims.ts';
import type { Form } from '../../../harness/model/results/violation-forms.ts';
import type { FormResult, PropertyResult, Witness } from '../../../harness/model/verdict.ts';
import { isMutation } from '../../../harness/model/workload.ts';
import { formatDuration, formatTimestamp, names, seconds, sentence, truncate } from '../../../harness/util/format.ts';
import { addTo, entryOf } from '../../../impl/primitives/entries.ts';
import type { Data } from '../../../impl/protocol.ts';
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
import { formByMember } from '../common/forms.ts';
import { type Divergence, type Divergences, divergencesOf } from './divergences.ts';
import { firstDifference } from './view-difference.ts';

export function createConvergenceChecker(context: CheckContext): Checker {
  const channels = context.channels.filter((channel) => channel.converges);
  return { end: () => channels.flatMap((channel) => checkConvergence(context, channel)) };
}

function checkConvergence(context: CheckContext, channel: CheckedChannel): readonly PropertyResult[] {
  const claimed = claimOf(context, channel, 'convergence');
  if (claimed === undefined) return [];
  return concludeInModel(context, claimed, (exemptions) => compareViews(context, channel, exemptions));
}

function compareViews(context: CheckContext, channel: CheckedChannel, exemptions: Exemptions): Findings {
  const { timeline } = context;
  const polls = context.facts.polls.get(channel.name) ?? new Polls();
  const up = upAtEnd(timeline);
  const isExempt = (name: string): boolean => exemptions.covers([name], timeline.finalAt ?? timeline.lastTime);
  const members = new Map([...context.facts.correctAtEnd(channel.name)].filter(([name]) => !isExempt(name)));
  const isMap = channel.role === 'map';
  const planned = operationsPlanned(context, channel.name);
  const changes = [...planned].some(isMutation);
  const inapplicable =
    (isMap || channel.role === 'dissemination') && !changes ? 'the plan has no writes for this protocol' : undefined;
  const emptyFindings = { ...NOTHING_CHECKED, inapplicable };
  if (context.plan.members.length < 2) {
    const reason = 'the plan has one member, so there is no other view to compare';
    return { ...emptyFindings, inapplicable: reason };
  }
  const incomplete = whyIncomplete(context);
  if (incomplete !== undefined) return { ...emptyFindings, missing: incomplete };
  if (members.size < 2) {
    const missing = `${members.size === 0 ? 'no' : 'only one'} correct member was up at the end`;
    // If the others are Byzantine, no repetition of the plan has more views to compare.
    if (up.size > context.facts.correctAtEnd(channel.name).size && unplannedLosses(context).length === 0)
      return { ...emptyFindings, inapplicable: missing, hasUncheckedCases: true };
    return { ...emptyFindings, missing };
  }
  const responses = polls.last;
  const silent = [...members].filter(([name, life]) => responses.get(name)?.life !== life).map(([name]) => name);
  const finalTime = Math.max(0, ...[...responses.values()].map((response) => response.time));
  // Digests cover the entries of exempt members, which may differ, so each final view is compared with the truth
  // instead.
  const isPartial = channel.role === 'membership' && context.plan.members.some(({ name }) => isExempt(name));
  const isReadable = (name: string): boolean => 'alive' in fieldsOf(polls.views.get(responses.get(name)?.digest ?? ''));
  if (isPartial && ![...members.keys()].every(isReadable)) return NOTHING_CHECKED;
  const { equalAt, unequal } = isPartial ? { equalAt: finalTime, unequal: undefined } : polls.convergenceOf(members);
  const from = Math.max(settledSince(context, channel.name), exemptions.endFor(members.keys()));
  const boundMs = convergenceBoundMs(context, channel);
  const overdue = (time: number): boolean => boundMs !== undefined && time - from > boundMs * 1e6;
  const sinceHealMs = (time: number): number => Math.max(0, time - (timeline.healedAt ?? 0)) / 1e6;
  const bound = boundMs === undefined ? 'no known bound' : `bound: ${formatDuration(boundMs)}`;
  const lost = unplannedLosses(context).filter((name) => !isExempt(name));
  const holders = [...members.keys()].slice(0, isPartial ? undefined : 1);
  const mayList = new Map([...up, ...[...timeline.silences].map(([name, { life }]) => [name, life] as const)]);
  const truth = {
    members,
    up: mayList,
    isExempt,
    problem: isPartial ? 'a view was wrong' : 'all views were equal but wrong',
  };
  const viewError =
    equalAt !== undefined && channel.role === 'membership' && silent.length === 0
      ? (holders.flatMap((holder) => findViewErrors(polls, holder, truth))[0] ??
        findAddressError(context, channel.name, members))
      : undefined;
  const details = {
    members: members.size,
    convergenceMs: equalAt === undefined ? null : sinceHealMs(equalAt),
    lastUnequalMs: unequal === undefined ? null : sinceHealMs(unequal.earliest),
    boundMs: boundMs ?? null,
    deadlineMs: context.plan.closing.deadlineMs,
    polls: polls.rounds.size,
    ...(channel.assistance !== undefined && { assistance: channel.assistance }),
  };
  const clock = { since: from, boundMs };
  const { last, late, flaps, stall }: Divergences = isPartial
    ? {}
    : divergencesOf(context, channel.name, polls, members, clock);
  const isInaccurate = viewError !== undefined && overdue(finalTime);
  const isEmpty = equalAt !== undefined && isEmptyMap(agreedView(polls, responses, members));
  const noDataReason = isEmpty && !isMap ? 'members expose no data in this workload' : undefined;
  const unread =
    channel.role === 'membership' && equalAt !== undefined && agreedView(polls, responses, members) === undefined;
  const after = (time: number): string =>
    from < (timeline.healedAt ?? 0) && overdue(time)
      ? `${formatDuration((time - from) / 1e6)} after the last fault or write`
      : `${formatDuration(sinceHealMs(time))} after the heal`;
  const shown = late ?? flaps?.at(-1) ?? last;
  const isData = shown?.poll !== undefined && differedOnlyInData(context, channel, polls, shown.poll);
  const differing = isData ? 'data' : 'views';
  const describe = (one: Divergence | undefined, when: string): string =>
    one !== undefined && one.from > from
      ? `${differing} had agreed, but differed ${when}for ${formatDuration((one.until - one.from) / 1e6)} from ${seconds(one.from)} on`
      : `${differing} still differed ${when}${one === undefined ? '' : after(one.until)}`;
  const flapping = flaps && `${differing} kept flapping, with ${describeFlaps(flaps)}`;
  const invalidReason = `${late ? describe(late, '') : (flapping ?? `${viewError?.what} ${after(finalTime)}`)}; ${bound}`;
  const isViolated = late !== undefined || flaps !== undefined || isInaccurate;
  const stalls = [
    ...(late || flaps ? [stall] : []),
    ...(isInaccurate ? [timeline.stalls.explainState(from, finalTime, boundMs ?? 0)] : []),
  ];
  const flapWitness = flapping && {
    summary: sentence(flapping),
    lines: unequalWitness(channel, polls, shown?.poll)?.lines ?? [],
  };
  const whyMissing = (): string | undefined => {
    if (silent.length > 0) return `no final view from ${names(silent)}`;
    if (isViolated) return undefined;
    if (equalAt === undefined) return `${describe(last, 'when the run ended, ')}; ${bound}`;
    if (viewError !== undefined) return `${viewError.what} when the run ended, ${after(finalTime)}; ${bound}`;
    if (lost.length > 0) return `${names(lost)} crashed`;
    if (isEmpty && isMap) return 'all views are equal but empty';
    return unread ? 'no view was read in full, so their correctness is unknown' : undefined;
  };
  return {
    checked: members.size,
    violations: isViolated ? 1 : 0,
    forms:
      flapWitness && !isInaccurate
        ? [{ form: 'flapping', count: 1, witness: flapWitness }]
        : isViolated
          ? formsOf(context, channel, polls, truth, late === last && equalAt === undefined ? undefined : late?.poll)
          : undefined,
    isLate: true,
    stall: stalls.includes(undefined) ? undefined : stalls[0],
    witness: late ? unequalWitness(channel, polls, late.poll) : flapWitness || viewError?.witness,
    inapplicable: inapplicable ?? noDataReason,
    missing: whyMissing(),
    validReason: `all ${members.size} views ${describeConvergence(context, channel, details.convergenceMs ?? 0)}; ${bound}`,
    invalidReason,
    details: isData && isViolated ? { ...details, isData } : details,
  };
}

const describeFlaps = (flaps: readonly Divergence[]): string =>
  `${flaps.length} divergences between ${seconds(flaps[0]?.from ?? 0)} and ${seconds(flaps.at(-1)?.until ?? 0)}`;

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
    const { alive, suspect = null } = fieldsOf(polls.views.get(polls.last.get(member)?.digest ?? ''));
    return alive && canonicalJson([alive, suspect]);
  });
  const hasChanged = facts.views
    .get(channel.name)
    ?.logs.some(({ observer, entries }) => pair.includes(observer) && (entries.at(-1)?.time ?? 0) >= earliest);
  return a !== undefined && a === b && hasChanged !== true;
}

/**
 * Classifies all that is wrong with the final views. `late` is the last unequal round, if they became equal only after
 * the bound.
 */
function formsOf(
  context: CheckContext,
  channel: CheckedChannel,
  polls: Polls,
  truth: ExpectedView,
  late: ViewConvergence['unequal'],
): FormResult[] {
  const found: { readonly form: Form; readonly witness: Witness }[] = [];
  const add = (form: Form, witness: Witness | undefined): void => {
    if (witness !== undefined) found.push({ form, witness });
  };
  const isMembership = channel.role === 'membership';
  const responses = polls.last;
  const responding = [...truth.members].filter(([name, life]) => responses.get(name)?.life === life);
  const errorsByDigest = new Map<string | undefined, readonly ViewError[]>();
  /** Views with the same errors must be equal otherwise. */
  const alike = new Map<string, [string][]>();
  for (const [holder] of responding) {
    const errors = entryOf(errorsByDigest, responses.get(holder)?.digest, () =>
      isMembership
        ? findViewErrors(
            polls,
            holder,
            { ...truth, problem: 'a view was wrong' },
            (name) => formByMember(context, name, Infinity) === 'bystander',
          )
        : [],
    );
    for (const { form, witness } of errors) add(form, witness);
    addTo(alike, errors.map(({ form, subjects }) => `${form} ${subjects}`).join(), [holder]);
  }
  if (isMembership) add('wrong-address', findAddressError(context, channel.name, new Map(responding))?.witness);
  const round = Math.max(...polls.rounds.keys());
  const hasExemptEntries = isMembership && context.plan.members.some(({ name }) => truth.isExempt(name));
  for (const holders of hasExemptEntries ? [] : alike.values()) {
    const { pair, ...status } = pollStatusOf(responses, holders);
    add('diverged', unequalWitness(channel, polls, pair && { ...status, round, pair }));
  }
  add('late', unequalWitness(channel, polls, late));
  return groupByForm(
    found,
    ({ form }) => form,
    ({ witness }) => witness,
  );
}

/** Describes when the polled views became equal or, for membership, how long partition recovery took (`merge_ms`). */
function describeConvergence(context: CheckContext, channel: CheckedChannel, convergenceMs: number): string {
  if (channel.role !== 'membership') return `equal ${formatDuration(convergenceMs)} after the heal`;
  const merges = context.facts.detectors.get(channel.name)?.recoveries ?? [];
  const slowest = merges.reduce((max, { after = 0 }) => Math.max(max, after), 0);
  const merged = slowest === 0 ? '' : `, partition recovery max ${formatDuration(slowest / 1e6)}`;
  return `equal and correct at the end${merged}`;
}

function unequalWitness(
  { name: channel, role }: CheckedChannel,
  polls: Polls,
  unequal: ViewConvergence['unequal'],
): Witness | undefined {
  if (unequal === undefined) return undefined;
  const [a, b] = unequal.pair;
  const responses = polls.rounds.get(unequal.round);
  const first = responses?.get(a);
  const other = responses?.get(b);
  if (first === undefined || other === undefined) return undefined;
  const difference = firstDifference(polls.views.get(first.digest), polls.views.get(other.digest));
  const where =
    difference === undefined
      ? 'their digests differ; full views were not read at that time'
      : (describeAliveDifference(a, b, polls.views.get(first.digest), polls.views.get(other.digest)) ??
        `the first difference is at ${difference.path}: ${a} has ${truncate(difference.left)}, ${b} has ${truncate(difference.right)}`);
  const isData = role !== 'membership' || /^(values|numbers|stored)\b/.test(difference?.path ?? '');
  const lineOf = (member: string, { time, digest }: PollResponse, side: 'left' | 'right'): Data => {
    const line = { type: 'view', channel, round: unequal.round, member, time, digest };
    return difference === undefined ? line : { ...line, [difference.path]: difference[side] };
  };
  return {
    summary: `${a} and ${b} had different ${isData ? 'data' : 'views'} at ${formatTimestamp(Math.max(first.time, other.time))}; ${where}.`,
    lines: [lineOf(a, first, 'left'), lineOf(b, other, 'right')],
  };
}

/** Describes which members only one of two membership views lists as alive. Undefined if there are none. */
function describeAliveDifference(a: string, b: string, viewOfA?: Data, viewOfB?: Data): string | undefined {
  const aliveIn = (view?: Data) => new Set([...namesIn(fieldsOf(view).alive)].map(withoutLife));
  const [ofA, ofB] = [aliveIn(viewOfA), aliveIn(viewOfB)];
  const describeExtra = (observer: string, other: string, listed: Set<string>, others: Set<string>): string[] => {
    const onlyHere = [...listed].filter((name) => !others.has(name));
    return onlyHere.length === 0 ? [] : [`${observer} lists ${names(onlyHere)} as alive, and ${other} does not`];
  };
  return [...describeExtra(a, b, ofA, ofB), ...describeExtra(b, a, ofB, ofA)].join('; ') || undefined;
}

/** Returns the first member's view, which stands for all once they agree. Undefined if only its digest was polled. */
function agreedView(polls: Polls, responses: PollResponses, members: ReadonlyMap<string, number>): Data | undefined {
  const [holder = '?'] = members.keys();
  return polls.views.get(responses.get(holder)?.digest ?? '');
}

function isEmptyMap(view: Data | undefined): boolean {
  return typeof view === 'object' && view !== null && Object.keys(view).length === 0;
}

/** What a membership view must show. */
interface ExpectedView {
  /** The lives of the members that it must list, and of those that it may list. */
  readonly members: ReadonlyMap<string, number>;
  readonly up: ReadonlyMap<string, number>;
  readonly isExempt: (member: string) => boolean;
  /** How a discrepancy is introduced. */
  readonly problem: string;
}

interface ViewError {
  readonly form: Form;
  readonly subjects: readonly string[];
  readonly what: string;
  readonly witness: Witness;
}

/**
 * Compares a member's final view with the members that actually run. Missing bystanders are reported apart from other
 * missing members.
 */
function findViewErrors(
  polls: Polls,
  holder: string,
  { members, up, isExempt, problem }: ExpectedView,
  isBystander: (member: string) => boolean = () => false,
): ViewError[] {
  const response = polls.last.get(holder);
  const view = polls.views.get(response?.digest ?? '');
  if (response === undefined || !isRecord(view)) return [];
  const listedAlive = namesIn(view.alive);
  const suspected = namesIn(view.suspect);
  // Entries are `name/life`, or just `name` if the protocol has no lives.
  const isListed = (list: ReadonlySet<string>, [name, life]: readonly [string, number]): boolean =>
    list.has(`${name}/${life}`) || list.has(name);
  const missing = [...members].filter((member) => !isListed(listedAlive, member) && !isListed(suspected, member));
  const running = new Set([...up].flatMap(([name, life]) => [name, `${name}/${life}`]));
  const extra = [...listedAlive, ...suspected].filter((item) => !running.has(item) && !isExempt(withoutLife(item)));
  const wronglySuspected = [...members].filter((member) => isListed(suspected, member));
  const { time, digest } = response;
  const errorOf = (form: Form, subjects: readonly string[], state: string): ViewError[] => {
    if (subjects.length === 0) return [];
    const what = `${names(subjects)} ${state}`;
    const summary = `At ${formatTimestamp(time)} ${problem}; on ${holder}: ${what}.`;
    const line = { type: 'view', member: holder, time, digest, view: truncate(canonicalJson(view)) };
    return [{ form, subjects, what: `${problem} (${what})`, witness: { summary, lines: [line] } }];
  };
  const unlisted = missing.map(([name]) => name);
  return [
    ...errorOf(
      'missing-member',
      unlisted.filter((name) => !isBystander(name)),
      'up but not listed',
    ),
    ...errorOf('missing-bystander', unlisted.filter(isBystander), 'up but not listed'),
    ...errorOf('departed-member', extra, 'down but listed'),
    ...errorOf(
      'suspected-member',
      wronglySuspected.map(([name]) => name),
      'up but suspected',
    ),
  ];
}

function findAddressError(
  { facts, timeline }: CheckContext,
  channel: string,
  members: ReadonlyMap<string, number>,
): { readonly what: string; readonly witness: Witness } | undefined {
  const time = timeline.finalAt ?? timeline.lastTime;
  const wrong = facts.entries.get(channel)?.addresses.findWrong(time, [...members.keys()]);
  if (wrong === undefined) return undefined;
  const { observer, subject, entry, expected } = wrong;
  const what = `${observer} lists ${subject} at ${truncate(entry.address ?? '')} instead of ${truncate(expected)}`;
  const summary = `At ${formatTimestamp(time)}, and since ${formatTimestamp(entry.time)}, ${what}.`;
  return { what, witness: { summary, lines: [{ type: 'observe', member: observer, kind: 'entry', ...entry }] } };
}

const withoutLife = (item: string): string => item.replace(/\/\d+$/, '');

function namesIn(list: Data | undefined): Set<string> {
  const items: readonly Data[] = Array.isArray(list) ? list : [];
  return new Set(items.filter((item) => typeof item === 'string'));
}

/** Compares the final views with each other, and membership views with the members that actually run. */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import { isRecord } from '../../../domain/facts/data-fields.ts';
import { type Polls, pollStatusOf } from '../../../domain/facts/polls.ts';
import { upAtEnd } from '../../../domain/facts/timeline/uptimes.ts';
import { groupByForm } from '../../../domain/facts/violations.ts';
import { canonicalJson } from '../../../domain/model/canonical-json.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { copiedMembers } from '../../../domain/model/plans/copied-members.ts';
import { groupByMember, LISTS_ALL, type Listing, listingOf } from '../../../domain/model/plans/groups.ts';
import type { Form } from '../../../domain/model/properties/catalogue.ts';
import type { FormResult, Witness } from '../../../domain/model/verdict.ts';
import type { Data } from '../../../impl/protocol.ts';
import { formatTimestamp, names, truncate } from '../../../util/format.ts';
import type { Exemptions } from '../common/exemptions.ts';
import { formByMember } from '../common/forms.ts';
import { namesIn, unequalWitness, withoutLife } from './view-difference.ts';

const ONE_WRONG = 'a view was wrong';
const ALL_WRONG = 'all views were equal but wrong';

/** Whose views count, and what a membership view must show. */
export interface ExpectedView {
  /** The lives of the members that it must list, and of those that it may list. */
  readonly members: ReadonlyMap<string, number>;
  readonly up: ReadonlyMap<string, number>;
  readonly isExempt: (member: string) => boolean;
  /** With groups, a polled view also has the entries of another member for those that it does not list itself. */
  readonly lists: Listing;
  /** Digests cover the entries of exempt members, which may differ, so views can be compared only with the truth. */
  readonly hasExemptEntries: boolean;
}

export interface ViewError {
  readonly what: string;
  readonly witness: Witness;
  /** When the view became wrong, in ns, if it shows that itself. */
  readonly since?: number;
}

interface EntryError extends ViewError {
  readonly form: Form;
  readonly subjects: readonly string[];
}

export function expectedViewOf(
  { plan, timeline, facts }: CheckContext,
  channel: CheckedChannel,
  exemptions: Exemptions,
): ExpectedView {
  const isExempt = (name: string): boolean => exemptions.covers([name], timeline.finalAt ?? timeline.lastTime);
  const silent = [...timeline.silences].map(([name, { life }]) => [name, life] as const);
  // A Byzantine member's exit is no planned crash, so the system need not have a failure detector for it.
  const copied = [...copiedMembers(plan)].map((name) => [name, timeline.uptimes.get(name)?.at(-1)?.life ?? 1] as const);
  return {
    members: new Map([...facts.correctAtEnd(channel.name)].filter(([name]) => !isExempt(name))),
    up: new Map([...copied, ...upAtEnd(timeline), ...silent]),
    isExempt,
    lists: listingOf(plan),
    hasExemptEntries: channel.role === 'membership' && plan.members.some(({ name }) => isExempt(name)),
  };
}

/** Returns the first error in final membership views that are equal, except in the entries of exempt members. */
export function firstViewError(
  context: CheckContext,
  channel: string,
  polls: Polls,
  expected: ExpectedView,
): ViewError | undefined {
  const { members, hasExemptEntries } = expected;
  const groupOf = groupByMember(context.plan);
  const alike = Map.groupBy(members.keys(), (name) => (hasExemptEntries ? name : groupOf.get(name)));
  const holders = [...alike.values()].flatMap((names) => names.slice(0, 1));
  const problem = hasExemptEntries ? ONE_WRONG : ALL_WRONG;
  const [first] = holders.flatMap((holder) => findViewErrors(polls, holder, expected, problem));
  return first ?? findAddressError(context, channel, members);
}

/** Classifies all that is wrong with the final views. */
export function formsOfFinalViews(
  context: CheckContext,
  channel: CheckedChannel,
  polls: Polls,
  expected: ExpectedView,
): FormResult[] {
  const found: { readonly form: Form; readonly witness: Witness }[] = [];
  const add = (form: Form, witness: Witness | undefined): void => {
    if (witness !== undefined) found.push({ form, witness });
  };
  const isMembership = channel.role === 'membership';
  const isBystander = (name: string): boolean => formByMember(context, name, Infinity) === 'bystander';
  const responses = polls.last;
  const responding = [...expected.members].filter(([name, life]) => responses.get(name)?.life === life);
  const [errorsByView, groupOf] = [new Map<string, readonly EntryError[]>(), groupByMember(context.plan)];
  const errorsOf = (holder: string, group: string | undefined): readonly EntryError[] =>
    errorsByView.getOrInsertComputed(`${responses.get(holder)?.digest} ${group}`, () => {
      const own = group === undefined ? { ...expected, lists: LISTS_ALL } : expected;
      return isMembership ? findViewErrors(polls, holder, own, ONE_WRONG, isBystander) : [];
    });
  /** Views with the same errors must be equal otherwise. */
  const alike = new Map<string, [string][]>();
  for (const [holder] of responding) {
    for (const { form, witness } of errorsOf(holder, groupOf.get(holder))) add(form, witness);
    const errors = errorsOf(holder, undefined);
    alike
      .getOrInsertComputed(errors.map(({ form, subjects }) => `${form} ${subjects}`).join(), () => [])
      .push([holder]);
  }
  if (isMembership) add('wrong-address', findAddressError(context, channel.name, new Map(responding))?.witness);
  const round = Math.max(...polls.rounds.keys());
  for (const holders of expected.hasExemptEntries ? [] : alike.values()) {
    const { pair, ...status } = pollStatusOf(responses, holders);
    add('diverged', unequalWitness(channel, polls, pair && { ...status, round, pair }));
  }
  return groupByForm(
    found,
    ({ form }) => form,
    ({ witness }) => witness,
  );
}

/**
 * Compares a member's final view with the members that actually run. Missing bystanders are reported apart from other
 * missing members. `problem` introduces each description.
 */
function findViewErrors(
  polls: Polls,
  holder: string,
  { members: all, up, isExempt, lists }: ExpectedView,
  problem: string,
  isBystander: (member: string) => boolean = () => false,
): EntryError[] {
  const response = polls.last.get(holder);
  const view = polls.views.get(response?.digest ?? '');
  if (response === undefined || !isRecord(view)) return [];
  const members = [...all].filter(([name]) => lists(holder, name));
  const ownEntries = (list: Data | undefined) =>
    new Set([...namesIn(list)].filter((item) => lists(holder, withoutLife(item))));
  const [listedAlive, suspected] = [ownEntries(view.alive), ownEntries(view.suspect)];
  // Entries are `name/life`, or just `name` if the protocol has no lives.
  const isListed = (list: ReadonlySet<string>, [name, life]: readonly [string, number]): boolean =>
    list.has(`${name}/${life}`) || list.has(name);
  const missing = members.filter((member) => !isListed(listedAlive, member) && !isListed(suspected, member));
  const running = new Set([...up].flatMap(([name, life]) => [name, `${name}/${life}`]));
  const extra = [...listedAlive, ...suspected].filter((item) => !running.has(item) && !isExempt(withoutLife(item)));
  const wronglySuspected = members.filter((member) => isListed(suspected, member));
  const { time, digest } = response;
  const errorOf = (form: Form, subjects: readonly string[], state: string): EntryError[] => {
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
): ViewError | undefined {
  const time = timeline.finalAt ?? timeline.lastTime;
  const wrong = facts.entries.get(channel)?.addresses.findWrong(time, [...members.keys()]);
  if (wrong === undefined) return undefined;
  const { observer, subject, entry, expected } = wrong;
  const what = `${observer} lists ${subject} at ${truncate(entry.address ?? '')} instead of ${truncate(expected)}`;
  const summary = `At ${formatTimestamp(time)}, and since ${formatTimestamp(entry.time)}, ${what}.`;
  const lines = [{ type: 'observe', member: observer, kind: 'entry', ...entry }];
  return { what, witness: { summary, lines }, since: entry.time };
}

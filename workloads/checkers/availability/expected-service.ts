/**
 * Tells a member that has stopped serving from one that refuses a request by design, such as a follower or an arbiter.
 * Adapters do not declare that, so the evidence is how members answered before the first fault. Times are in ns.
 */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import type { ProbedMember } from '../../../domain/facts/final-probes.ts';
import { OK } from '../../../domain/facts/operations.ts';
import { RESPONSE_TIMEOUT_NS } from '../../../domain/facts/streaks.ts';
import { MEMBER_DOWN } from '../../../domain/model/history.ts';
import { addedBy } from '../../../nemesis/registry.ts';

/** An operation, or a streak of probes. */
export interface Answer {
  readonly member: string;
  readonly served: boolean;
  readonly from: number;
  readonly until: number;
}

/** By member, in the order of time. */
export type Answers = ReadonlyMap<string, readonly Answer[]>;

export interface Unserved extends ProbedMember {
  /** The member's first failure after its last success. */
  readonly failingSince: number;
}

/** Returns the members that fail their final probes and should not. `probed` are those of one kind of request. */
export function unservedOf(context: CheckContext, probed: readonly ProbedMember[]): Unserved[] {
  const failing = probed.filter(({ state }) => state !== 'ok');
  if (failing[0] === undefined) return [];
  const serving = probed.filter(({ state }) => state === 'ok').map(({ member }) => member);
  const answers = answersOf(context, failing[0]);
  const isExpected = expectationOf(context, failing[0].channel, answers)(
    serving,
    failing.map(({ member }) => member),
    Infinity,
  );
  // A role explains a refusal. It explains a timeout only if that is how most members decline.
  const mayTimeOut = serving.length <= failing.length && failing.every(({ state }) => state === 'timeout');
  return failing
    .filter((one) => isExpected(one.member) || (one.state === 'timeout' && serving.length > 0 && !mayTimeOut))
    .map((one) => {
      const own = answers.get(one.member) ?? [];
      const lastSuccess = own.reduce((last, { served, until }) => (served ? Math.max(last, until) : last), 0);
      return { ...one, failingSince: own.find(({ served, from }) => !served && from >= lastSuccess)?.from ?? one.from };
    });
}

/** Tells which of the members that fail a request `at` some time should serve it, like those in `serving`. */
type Expectation = (serving: readonly string[], failing: readonly string[], at: number) => (member: string) => boolean;

/** With `arePeers`, all members are known to serve together, whichever of them the load reached before the faults. */
export function expectationOf(context: CheckContext, channel: string, answers: Answers, arePeers = false): Expectation {
  const roleAt = (name: string, time: number) => context.facts.roleChanges.get(channel)?.roleOf(name, time);
  const servedRoles = new Map(
    [...answers].map(([member, own]) => [
      member,
      new Set(own.filter(({ served }) => served).map(({ from }) => roleAt(member, from))),
    ]),
  );
  const hasServed = (member: string): boolean => Boolean(servedRoles.get(member)?.size);
  const added = addedBy(context.plan.faults);
  /** A restart may have broken a member, so only its first process shows that it refuses by design. */
  const mayRefuseByDesign = (member: string): boolean => {
    const [first, second] = context.timeline.actualUptimes.get(member) ?? [];
    const isByFirst = ({ from, until }: Answer): boolean =>
      from < (first?.until ?? 0) &&
      context.timeline.ranThroughout(member, from, Math.min(until, from + RESPONSE_TIMEOUT_NS));
    return (
      !hasServed(member) && !added.has(member) && (second === undefined || (answers.get(member) ?? []).some(isByFirst))
    );
  };
  const { servers, refusers } = beforeFaults(context, answers);
  return (serving, failing, at) => {
    if (serving.length === 0) return () => [...answers.keys()].some(hasServed);
    const hasOtherRole = (member: string): boolean => {
      const role = roleAt(member, at);
      return (
        role !== undefined && !servedRoles.get(member)?.has(role) && serving.every((name) => roleAt(name, at) !== role)
      );
    };
    const hasRoles =
      refusers.length > 0 || failing.some(mayRefuseByDesign) || Math.max(servers.length, serving.length) < 2;
    if (arePeers || !hasRoles) return (member) => !hasOtherRole(member);
    const stopped = failing.filter((member) => servers.includes(member) && !hasOtherRole(member));
    const successors = serving.filter((member) => !servers.includes(member));
    return (member) => stopped.includes(member) && stopped.length > successors.length;
  };
}

/** Returns the members that served together before the first fault, and the others that got a request by then. */
function beforeFaults({ timeline }: CheckContext, answers: Answers): { servers: string[]; refusers: string[] } {
  const faultAt = timeline.faults.reduce((first, { from }) => Math.min(first, from), Infinity);
  const members = [...answers].flatMap(([member, all]) => {
    // A request that was in flight at the fault shows no refusal.
    const early = all.filter(
      ({ served, from, until }) => (served ? from : Math.min(until, from + RESPONSE_TIMEOUT_NS)) < faultAt,
    );
    const successes = early.filter(({ served }) => served);
    const from = early[0]?.served ? 0 : (successes[0]?.from ?? Infinity);
    const failedAt = early.find((answer) => !answer.served && answer.from > from)?.from ?? Infinity;
    const until = successes.findLast((answer) => answer.from <= failedAt)?.until ?? 0;
    return early.length === 0 ? [] : { member, from, until };
  });
  // A member that began to serve only after another had stopped may be its successor.
  const firstStop = Math.min(faultAt, ...members.filter(({ from }) => from < Infinity).map(({ until }) => until));
  const isServer = ({ from }: (typeof members)[number]): boolean => from < Infinity && from <= firstStop;
  return {
    servers: members.filter(isServer).map(({ member }) => member),
    refusers: members.filter((one) => !isServer(one)).map(({ member }) => member),
  };
}

export function answersOf({ facts: { operations, probes } }: CheckContext, { workload, f }: ProbedMember): Answers {
  const streaks = probes.filter((line) => workload === 'register' && line.f === f);
  // A store that rejects the keys of probes says nothing about its roles by that.
  const all: Answer[] = streaks.some(({ served }) => served) ? streaks : [];
  const kind = operations.kinds.findIndex((one) => one.workload === workload && one.f === f);
  for (let op = 0; kind >= 0 && op < operations.size; op++) {
    if (operations.kind.get(op) !== kind) continue;
    const served = operations.outcome.get(op) === OK || operations.wasNoOp(op);
    if (!served && operations.errorOf(op) === MEMBER_DOWN) continue;
    all.push({
      member: operations.memberOf(op),
      served,
      from: operations.invokedAt.get(op),
      until: operations.endedAt.get(op),
    });
  }
  return Map.groupBy(
    all.sort((a, b) => a.from - b.from),
    ({ member }) => member,
  );
}

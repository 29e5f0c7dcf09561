/** Tells from probes whether a real system serves clients again after it had Byzantine members. Times are in ns. */

import { isCopyFault } from '../../nemesis/copies.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import type { ProbesLine } from '../model/history.ts';
import type { Plan } from '../model/plan.ts';
import { withoutCopied } from '../model/plans/copied-members.ts';
import type { CheckContext } from './checker.ts';
import { upAtEnd } from './timeline/uptimes.ts';

type Source = Pick<CheckContext, 'plan' | 'facts' | 'timeline'>;

/** An answer this soon after the heal may still have come from a copy's side of the cluster. */
const MARGIN_NS = 500e6;

/** The reads or the writes of one key through one member. */
export interface ProbedPath extends Pick<ProbesLine, 'member' | 'f'> {
  /** Infinity and -Infinity if it was never served. */
  readonly firstSuccess: number;
  readonly lastSuccess: number;
  readonly isFailing: boolean;
}

export interface ResumedService {
  /** The correct members that serve again. */
  readonly serving: readonly string[];
  /** By kind of probe, those that should and do not, and when one of them last did. */
  readonly unserved: readonly {
    readonly f: ProbesLine['f'];
    readonly members: readonly string[];
    readonly since: number;
  }[];
}

/**
 * What every member served before the faults, every correct member must serve again. What only some served, such as
 * writes at a leader, any one member may take over.
 */
export function resumedService(
  plan: Pick<Plan, 'faults'>,
  paths: readonly ProbedPath[],
  running: readonly string[],
  healedAt: number,
): ResumedService {
  const faultAt = Math.min(...plan.faults.filter(isCopyFault).map(({ atMs }) => atMs * NS_PER_MS));
  if (faultAt === Infinity) return { serving: [], unserved: [] };
  const kinds = (['read', 'write'] as const).map((f) => {
    const membersWith = (test: (path: ProbedPath) => boolean): string[] =>
      running.filter((name) => paths.some((path) => path.member === name && path.f === f && test(path)));
    const probed = membersWith(() => true);
    const after = membersWith(({ lastSuccess, isFailing }) => lastSuccess > healedAt + MARGIN_NS && !isFailing);
    const isRequired =
      membersWith(({ firstSuccess }) => firstSuccess < faultAt).length === probed.length ||
      (after.length === 0 && paths.some((path) => path.f === f && path.firstSuccess < Infinity));
    const members = isRequired ? withoutCopied(plan, probed).filter((name) => !after.includes(name)) : [];
    const failing = paths.filter((path) => path.f === f && members.includes(path.member));
    return { f, after, members, since: Math.max(0, ...failing.map(({ lastSuccess }) => lastSuccess)) };
  });
  return {
    serving: withoutCopied(plan, new Set(kinds.flatMap(({ after }) => after))),
    unserved: kinds.filter(({ members }) => members.length > 0),
  };
}

/** Returns the same from the history's probes. */
export function resumedAtEnd(context: Source): ResumedService {
  const { plan, timeline } = context;
  const paths = context.facts.copies === undefined ? [] : probedPaths(context);
  return resumedService(plan, paths, [...upAtEnd(timeline).keys()], timeline.healedAt ?? 0);
}

/** Returns the correct members that serve no reads any more. Polls cannot see how their data differs. */
export const unreadableMembers = (context: Source): readonly string[] =>
  resumedAtEnd(context).unserved.find(({ f }) => f === 'read')?.members ?? [];

function probedPaths({ plan, facts, timeline: { finalAt = 0 } }: Source): ProbedPath[] {
  return [...Map.groupBy(facts.probes, ({ member, f, key }) => `${member} ${f} ${key}`).values()].map((lines) => {
    const { member, f, served, from } = lines.at(-1) as ProbesLine;
    const successes = lines.filter((line) => line.served);
    const [firstSuccess = Infinity, lastSuccess = -Infinity] = [successes[0]?.from, successes.at(-1)?.until];
    // A slow probe that is still open at the end is recorded as a failure.
    const isFailing = !served && from <= finalAt - plan.operationTimeoutMs * NS_PER_MS;
    return { member, f, firstSuccess, lastSuccess, isFailing };
  });
}

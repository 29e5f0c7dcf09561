/** Tells from probes whether a real system serves clients again after it had Byzantine members. Times are in ns. */
import { isCopyFault } from '../../nemesis/copies.ts';
import type { ProbesLine } from '../model/history.ts';
import type { Plan } from '../model/plan.ts';
import { withoutCopied } from '../model/plans/copied-members.ts';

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
  /** By kind of probe, those that should and do not. */
  readonly unserved: readonly { readonly f: ProbesLine['f']; readonly members: readonly string[] }[];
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
  const faultAt = Math.min(...plan.faults.filter(isCopyFault).map(({ atMs }) => atMs * 1e6));
  if (faultAt === Infinity) return { serving: [], unserved: [] };
  const kinds = (['read', 'write'] as const).map((f) => {
    const membersWith = (test: (path: ProbedPath) => boolean): string[] =>
      running.filter((name) => paths.some((path) => path.member === name && path.f === f && test(path)));
    const probed = membersWith(() => true);
    const after = membersWith(({ lastSuccess, isFailing }) => lastSuccess > healedAt + MARGIN_NS && !isFailing);
    const isRequired =
      membersWith(({ firstSuccess }) => firstSuccess < faultAt).length === probed.length ||
      (after.length === 0 && paths.some((path) => path.f === f && path.firstSuccess < Infinity));
    return { f, after, members: isRequired ? withoutCopied(plan, probed).filter((name) => !after.includes(name)) : [] };
  });
  return {
    serving: withoutCopied(plan, new Set(kinds.flatMap(({ after }) => after))),
    unserved: kinds.filter(({ members }) => members.length > 0),
  };
}

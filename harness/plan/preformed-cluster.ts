/**
 * Plans whose members know each other from the start, as those with over 1,000 members must. Real clusters of that size
 * grow gradually; if all joined in the same second, the joins would drown out everything else for minutes.
 */

import type { Plan } from '../../domain/model/plan.ts';
import type { AnyDeclaration } from '../../impl/protocol.ts';
import type { FaultProblem } from '../../nemesis/contract/nemesis.ts';
import { PLAN_LIMITS } from '../../nemesis/contract/plan-limits.ts';
import { UserError } from '../../util/errors.ts';

const MAX_JOINING = PLAN_LIMITS.joining;

/**
 * Decides whether the cluster starts formed (members already know each other): if it is large, or on request. Throws a
 * UserError if a protocol cannot start formed.
 */
export function planStart(
  nodes: number,
  protocols: readonly AnyDeclaration[],
  isRequested = false,
): Pick<Plan, 'hasFormed'> {
  if (nodes <= MAX_JOINING && !isRequested) return {};
  const joining = protocolsThatMustJoin(protocols);
  if (joining.length === 0) return { hasFormed: true };
  if (isRequested) {
    const hint = 'use --protocol swim, or omit --preformed';
    throw new UserError('--preformed supports only the built-in swim and consul', joining.join(', '), hint);
  }
  const what = `--members is above ${MAX_JOINING}, which only swim and consul support`;
  throw new UserError(what, `${nodes} with ${joining.join(', ')}`, 'use --protocol swim');
}

/** Validates `hasFormed` in a saved plan against its size, protocols and start times. */
export function startProblem(plan: Plan, protocols: readonly AnyDeclaration[]): FaultProblem | undefined {
  const { members, hasFormed } = plan;
  if (hasFormed === undefined) {
    if (members.length <= MAX_JOINING) return undefined;
    const what = `has more than ${MAX_JOINING} members, too many to join concurrently`;
    return { at: 'members', what, given: String(members.length), hint: 'add "hasFormed": true' };
  }
  const [joining] = protocolsThatMustJoin(protocols);
  if (joining !== undefined) {
    const what = 'is not supported by a protocol whose members must join';
    return { at: 'hasFormed', what, given: joining, hint: 'remove it' };
  }
  const late = members.findIndex(({ startAtMs }) => startAtMs > 0);
  if (late < 0) return undefined;
  const given = String(members[late]?.startAtMs);
  const what = 'is not 0, although hasFormed is set';
  return { at: `members[${late}].startAtMs`, what, given, hint: 'start all at 0' };
}

function protocolsThatMustJoin(protocols: readonly AnyDeclaration[]): string[] {
  return protocols.filter(({ startsFormed }) => startsFormed !== true).map(({ name }) => name);
}

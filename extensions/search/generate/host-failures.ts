/**
 * A search samples host failures by converting the kills of some plans, so that they get all timings and combinations
 * that kills have.
 */

import { isProgram } from '../../../domain/model/claims/declarations.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { AnyDeclaration } from '../../../impl/protocol.ts';
import { originOf } from '../../../nemesis/contract/fault.ts';
import { hostFailure } from '../../../nemesis/host-failure.ts';
import { kill } from '../../../nemesis/kill.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { split } from '../../../util/rng.ts';

const CONVERTED_FRACTION = 0.25;

type Kinds = readonly string[] | undefined;

/** Returns the kinds to sample before the conversion. */
export const withKillsFor = (kinds: Kinds): Kinds =>
  kinds && [...new Set(kinds.map((kind) => (kind === hostFailure.type ? kill.type : kind)))];

/**
 * Of protocols, only libraries and services have connections, and so can tell a host failure from a kill. Others get it
 * on request.
 */
export const samplesHostFailures = (
  space: { readonly faults?: Kinds; readonly program?: unknown },
  searched: readonly AnyDeclaration[],
): boolean =>
  space.program === undefined && (searched.some(isProgram) || space.faults?.includes(hostFailure.type) === true);

/** `kinds` and `excluded` are the user's choice. */
export function withHostFailures(plan: Plan, kinds: Kinds, excluded: Kinds): Plan {
  if (kinds?.includes(hostFailure.type) === false || excluded?.includes(hostFailure.type)) return plan;
  if (kinds?.includes(kill.type) !== false && split(plan.seed, 'host failures').next() >= CONVERTED_FRACTION)
    return plan;
  const convert = (fault: PlannedFault): PlannedFault =>
    fault.type === kill.type && originOf(fault) === kill.type
      ? { ...fault, type: hostFailure.type, id: fault.id.replace(kill.type, hostFailure.type) }
      : fault;
  return { ...plan, faults: plan.faults.map(convert) };
}

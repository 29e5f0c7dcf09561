/** Which open faults a `heal` ends, or a step that brings members back. */
import { UserError, unknownName } from '../../../util/errors.ts';
import { nameList } from '../../../util/member-names.ts';
import { type ClusterState, type Group, hasId, isDrawn, mayOverlap, named, type OpenFault } from './cluster-state.ts';
import { isFault, leavesOf, type StepOf } from './requested-steps.ts';
import type { Outcome, StepContext } from './step-context.ts';

const BY_LABEL = 'give a fault without for the key as: victim, and write heal: victim';

export function followHeal(state: ClusterState, { name }: StepOf<'heal'>, context: StepContext): Outcome {
  if (name === undefined) return { state: { ...state, open: [] } };
  const labels = context.leaves.filter(isFault).flatMap(({ as, length }) => (length === undefined && as) || []);
  if (labels.includes(name)) return { state: { ...state, open: state.open.filter(({ as }) => as !== name) } };
  const group = named(name.split(/\s*,\s*/));
  if (!group.ids.every((member) => state.members.includes(member)))
    throw unknownName('heal names no fault and no member', name, labels, `write heal alone, or ${BY_LABEL}`);
  const naming = state.open.filter(({ ids }) => ids.some((id) => hasId(group, id)));
  const shared = naming.find(({ ids, isDivisible }) => !isDivisible && !ids.every((id) => hasId(group, id)));
  if (shared !== undefined)
    throw new UserError(`${nameList(group.ids)} cannot be healed without the other victims`, shared.text, BY_LABEL);
  const idle = group.ids.find((member) => !naming.some((fault) => hasId(fault, member)));
  if (idle !== undefined && openBeside(context).length === 0)
    throw new UserError('no active fault names this member', idle, `write heal alone, or ${BY_LABEL}`);
  return release(state, group, context, (fault) => fault.isDivisible || naming.includes(fault));
}

/** Ends the matching faults for the members of the group. With `isEveryone`, it has every member that they can hit. */
export function release(
  state: ClusterState,
  group: Group,
  context: StepContext,
  matches: (fault: OpenFault) => boolean,
  isEveryone = false,
): Outcome {
  const hit = state.open.filter((fault) => matches(fault) && mayOverlap(fault, group));
  const open = state.open.flatMap((fault) => {
    if (!hit.includes(fault)) return fault;
    const ids = isEveryone ? [] : fault.ids.filter((id) => !hasId(group, id));
    const isUncertain = fault.isUncertain || [...ids, ...group.ids].some(isDrawn);
    return ids.length === 0 ? [] : { ...fault, ids, isUncertain };
  });
  const beside = openBeside(context);
  const steps = [...new Set([...hit.map(({ step }) => step), ...beside])];
  const partial = steps.filter((step) => beside.includes(step) || open.some((fault) => fault.step === step));
  return { state: { ...state, open }, release: steps.length > 0 ? { steps, partial, ids: group.ids } : undefined };
}

/** The positions of the faults on members that other branches may have left active. */
const openBeside = ({ beside }: StepContext): string[] =>
  beside
    .flatMap(leavesOf)
    .filter(isFault)
    .flatMap(({ step, length, select }) => (length === undefined && select && 'members' in select ? step : []));

/** What a step that injects a fault, or names members, does to the cluster. */

import { isOperatorFault } from '../../../domain/model/plans/operator-steps.ts';
import { versionOfAdded } from '../../../domain/model/plans/step-rules.ts';
import type { Selection } from '../../../domain/model/plans/steps.ts';
import { linksOf, targetsOf } from '../../../nemesis/contract/fault.ts';
import { PLAN_LIMITS } from '../../../nemesis/contract/plan-limits.ts';
import { addedBy, endsProcesses, isPermanent, type PlannedFault, processOf } from '../../../nemesis/registry.ts';
import { UserError } from '../../../util/errors.ts';
import { nextNames } from '../../../util/member-names.ts';
import { checkSelection, heldError } from './check-targets.ts';
import {
  beforeDraw,
  type ClusterState,
  distinct,
  drawnBy,
  type Group,
  groupOf,
  hasId,
  holderOf,
  isDrawn,
  isEveryone,
  named,
  presentIn,
} from './cluster-state.ts';
import { release } from './follow-heal.ts';
import type { StepOf } from './requested-steps.ts';
import { checkDirection, checkLabel, selectionOf } from './selectors.ts';
import { mayChangeBeside, type Outcome, type StepContext } from './step-context.ts';
import { changeVersions, withVersion } from './version-steps.ts';

type Faults = readonly PlannedFault[];

export function followInjection(before: ClusterState, one: StepOf<'inject'>, context: StepContext): Outcome {
  let state = beforeDraw(before, one.step);
  const known = context.drafts.namesIn(state);
  const isOperator = one.fault?.nemesis.type === 'operator';
  // Some systems must be told of a member before it starts.
  const members = isOperator ? [...known.members, ...nextNames(known.members, 1)] : known.members;
  const select = one.select && selectionOf(one.select, { ...known, members });
  checkDirection(one);
  if (select && one.select && !isOperator) checkSelection(state, select, one.select);
  const faults = context.drafts.sample(one, state);
  const selector = select && 'members' in select ? select.members : undefined;
  const group = selector ? groupOf(state, selector, one.step) : plannedVictims(one, select, faults);
  if (select === undefined) checkMembersAreKnown(state, one, faults);
  if (!mayChangeBeside(context)) checkRunning(state, select, group, faults);

  const change = one.change && selector && changeVersions(state, one.change, selector, group);
  if (change) state = { ...state, versions: change.versions };
  const returned =
    one.bringsBack && selector
      ? release(state, group, context, ({ holds }) => holds === 'down', isEveryone(selector))
      : undefined;
  state = withFault(returned?.state ?? state, one, group, faults);
  if (select === undefined) state = faults.reduce(withDeployed, state);
  else if (faults.some(isPermanent)) state = withoutMembers(state, group);
  if (known.regions !== undefined && addedBy(faults).size > 0)
    state = { ...state, deployments: [...state.deployments, ...faults] };
  if (one.as !== undefined) {
    checkLabel(one.as, context.drafts.namesIn(state));
    state = { ...state, labels: { ...state.labels, [one.as]: group } };
  }
  return { state, select, phase: change?.phase, release: returned?.release };
}

/** Deployments name their members. The other faults draw them, unless they act on all links. */
function plannedVictims(one: StepOf<'inject'>, select: Selection | undefined, faults: Faults): Group {
  if (one.fault?.nemesis.deployment !== undefined) return named([...new Set(faults.flatMap(targetsOf))]);
  return select === undefined && faults.every((fault) => linksOf(fault) === 'all') ? named([]) : drawnBy(one.step);
}

function withFault(state: ClusterState, one: StepOf<'inject'>, group: Group, faults: Faults): ClusterState {
  const [first] = faults;
  if (first === undefined) return state;
  const { step, text, as } = one;
  const isLasting =
    one.fault?.nemesis.type === 'foreign-member' || faults.some((each) => isPermanent(each) || isOperatorFault(each));
  const holds = endsProcesses(first) ? 'down' : processOf(first)?.action === 'pause' ? 'paused' : undefined;
  const isDivisible = one.select !== undefined && faults.length === 1 && linksOf(first) === undefined;
  // A paused process that is killed starts again unpaused.
  const earlier = state.open.map((fault) =>
    holds === 'down' && fault.holds === 'paused' ? { ...fault, isUncertain: true } : fault,
  );
  return {
    ...state,
    open: one.length ? earlier : distinct([...earlier, { ...group, step, text, as, holds, isDivisible }]),
    recent: group.ids.length > 0 ? [{ step, text, isLasting }] : state.recent,
    hasHadFault: true,
    isBranchIdle: false,
  };
}

/** Applies a fault whose targets are those of the run. */
function withDeployed(state: ClusterState, fault: PlannedFault): ClusterState {
  const [effect, group] = [processOf(fault), named(targetsOf(fault))];
  if (effect === undefined || effect.action === 'pause') return state;
  if (isPermanent(fault)) return withoutMembers(state, group);
  if (effect.action !== 'add')
    return effect.version ? { ...state, versions: withVersion(state, effect.version, group) } : state;
  const members = [...state.members, ...group.ids];
  if (members.length > PLAN_LIMITS.joining)
    throw new UserError(`the steps would have more than ${PLAN_LIMITS.joining} members`, undefined, 'add fewer');
  const grown = { ...state, members, size: state.size + group.count };
  const version = effect.version ?? versionOfAdded(state.versions.upgraded, state.size);
  return version === 'new' ? { ...grown, versions: withVersion(grown, version, group) } : grown;
}

function withoutMembers(state: ClusterState, group: Group): ClusterState {
  const ids = group.ids.filter((id) => !hasId({ ids: state.removed }, id));
  // A member that is named may be one that an earlier step has chosen.
  const mayBeGone = state.removed.some(isDrawn) && !group.ids.some(isDrawn) && ids.length < presentIn(state).length;
  const drawnCount = presentIn(state).length - state.size;
  const count = group.ids.some(isDrawn) ? group.count : Math.max(0, ids.length - (mayBeGone ? drawnCount : 0));
  const size = state.size - count;
  if (size <= 0) throw new UserError('this step removes the last member', undefined, 'keep one, or add one before it');
  const { versions } = state;
  const kept = versions.ids.filter((id) => !ids.includes(id));
  const upgraded = Math.min(size, versions.upgraded - (versions.ids.length - kept.length));
  return {
    ...state,
    size,
    removed: [...new Set([...state.removed, ...ids])],
    versions: { upgraded, ids: kept, hasFinished: versions.hasFinished || upgraded === size },
  };
}

function checkMembersAreKnown({ removed }: ClusterState, one: StepOf<'inject'>, faults: Faults): void {
  const needsMembers = ({ targets, role, server, type }: PlannedFault) => targets && !role && !server && type !== 'add';
  if (!removed.some(isDrawn) || !faults.some(needsMembers)) return;
  throw new UserError(
    'this fault chooses its members before the run, but an earlier step removes one during the run',
    one.fault?.nemesis.type,
    'remove that member by its name, such as n3, or give this fault its victims with at',
  );
}

/** Refuses a step that would wait for a member that a fault holds. */
function checkRunning(state: ClusterState, select: Selection | undefined, group: Group, faults: Faults): void {
  const holderAmong = (members: Group, open = state.open) => {
    const isAll = members.count >= state.size;
    return holderOf({ ...state, open }, isAll ? named(open.flatMap(({ ids }) => ids)) : members);
  };
  const isLeave = select !== undefined && faults.some(({ type }) => type === 'leave');
  const leaver = isLeave ? holderAmong(group) : undefined;
  if (leaver !== undefined) throw heldError('only running members can leave', leaver);
  const awaited = faults.filter((fault) => !isPermanent(fault) && fault.type !== 'add');
  if (!faults.some(({ after }) => after !== undefined) || awaited.length === 0) return;
  const down = state.open.filter(({ holds }) => holds === 'down');
  const blocker = holderAmong(named([...new Set(awaited.flatMap(targetsOf))]), down);
  if (blocker !== undefined && awaited.every(({ type }) => type === 'restart'))
    throw heldError('a rollout waits for each member that it restarts', blocker);
}

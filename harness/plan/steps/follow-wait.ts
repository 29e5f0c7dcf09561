/** Decides which fault a wait is about, and refuses a wait that would have nothing to observe. */

import type { WaitStep } from '../../../domain/model/plans/steps.ts';
import { UserError } from '../../../util/errors.ts';
import { checkPresent, heldError } from './check-targets.ts';
import { beforeDraw, type ClusterState, drawnBy, groupOf, hasId, holderOf, presentIn } from './cluster-state.ts';
import { isFault, type RequestedStep, type StepOf } from './requested-steps.ts';
import { checkLabel, waitOf } from './selectors.ts';
import { mayChangeBeside, type Outcome, type StepContext } from './step-context.ts';

type Wait = Omit<WaitStep, 'step' | 'text'>;

export function followWait(before: ClusterState, one: StepOf<'wait'>, context: StepContext): Outcome {
  const state = beforeDraw(before, one.step);
  const known = context.drafts.namesIn(state);
  const own = waitOf(one, known);
  const about = faultsBeside(state, one, context);
  const wait = about.length === 0 ? own : { ...own, about };
  // A wait that may time out asserts nothing, so it can serve choices that leave it idle.
  if (one.onTimeout !== 'continue' || !context.leaves.some(isFault)) checkFault(state, one, wait);
  if (one.onTimeout !== 'continue') checkMembers(state, one, wait, context);
  if (one.as === undefined) return { state, wait };
  checkLabel(one.as, known);
  return { state: { ...state, labels: { ...state.labels, [one.as]: drawnBy(one.step) } }, wait };
}

const needsVictims = ({ until, of }: Pick<StepOf<'wait'>, 'until'> & { readonly of?: unknown }): boolean =>
  until === 'detected' && of === undefined;

/**
 * Within `together`, a wait that follows no fault of its own branch is about the first faults of the other branches.
 * One that they inject only later gives way to a fault from before `together`.
 */
function faultsBeside(state: ClusterState, one: StepOf<'wait'>, { beside }: StepContext): string[] {
  if (!state.isBranchIdle || !(needsVictims(one) || one.until === 'new-role' || one.until === 'log')) return [];
  const active = state.recent.find(({ step }) => state.open.some((fault) => fault.step === step));
  const hasEarlier =
    one.until === 'log' ? state.hasHadFault : state.recent.some((fault) => fault.isLasting) || !!active;
  const first = beside.flatMap((branch) => firstFaults(branch, !hasEarlier).faults);
  const aimed = first.filter(({ select, fault }) => select !== undefined || fault?.nemesis.family !== 'link');
  if (needsVictims(one) && active !== undefined && aimed[0] !== undefined)
    throw new UserError(
      'this wait could be about two faults',
      `${active.text}, and ${aimed[0].text}`,
      'name the members with of, or put the wait into one list with its fault',
    );
  return (aimed.length > 0 || needsVictims(one) || active !== undefined ? aimed : first).map(({ step }) => step);
}

/** Returns the faults that a branch can begin with. With `goesOn`, the step after it can still be the first. */
function firstFaults(one: RequestedStep, skipsSleep: boolean): { faults: StepOf<'inject'>[]; goesOn: boolean } {
  if (isFault(one)) return { faults: [one], goesOn: false };
  if (!('steps' in one)) return { faults: [], goesOn: one.type === 'sleep' ? skipsSleep : one.type !== 'wait' };
  const parts = one.steps.map((each) => firstFaults(each, skipsSleep));
  const isSequence = one.type === 'sequence' || one.type === 'repeat';
  const end = isSequence ? parts.findIndex(({ goesOn }) => !goesOn) + 1 : 0;
  const reached = parts.slice(0, end || undefined);
  return { faults: reached.flatMap(({ faults }) => faults), goesOn: reached.every(({ goesOn }) => goesOn) };
}

function checkFault({ recent, open, hasHadFault }: ClusterState, { text }: StepOf<'wait'>, wait: Wait): void {
  if (wait.about !== undefined) return;
  if (wait.until === 'new-role' && !hasHadFault)
    throw new UserError('no fault comes before this wait', text, `put one before it, such as kill: ${wait.value}`);
  if (!needsVictims(wait)) return;
  if (recent.length === 0)
    throw new UserError('there is no victim to detect', text, 'put a fault before it, such as kill: one');
  const ended = recent.find(({ step, isLasting }) => !isLasting && !open.some((fault) => fault.step === step));
  if (ended === undefined) return;
  const hint = 'let a fault without for last until a heal after this wait, or name other members with of';
  throw new UserError('the fault to detect is over when this wait begins', ended.text, hint);
}

function checkMembers(state: ClusterState, one: StepOf<'wait'>, { until, of }: Wait, context: StepContext): void {
  const needsRunning = until !== 'detected' && until !== 'log';
  if (needsRunning && of && one.of) checkPresent(state, of, one.of);
  if (mayChangeBeside(context) || until === 'log') return;
  const isHeld = (id: string): boolean => holderOf(state, { ids: [id], count: 1 }) !== undefined;
  const everyone = { ids: presentIn(state), count: state.size };
  const group = needsRunning && of ? groupOf(state, of, one.step) : everyone;
  const ids = group.ids.filter((id) => !hasId({ ids: state.removed }, id));
  const isBlocked = until === 'ready' && of ? ids.some(isHeld) : ids.every(isHeld);
  const holder = isBlocked ? holderOf(state, group) : undefined;
  if (holder !== undefined) throw heldError('this wait needs running members', holder);
}

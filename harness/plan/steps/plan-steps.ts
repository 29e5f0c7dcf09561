/** Unrolls the steps of a request as `followSteps` has decided, and plans their faults at the earliest times. */

import {
  type PlannedStep,
  STEP_LIMITS,
  type StepLabel,
  WARM_UP,
  type WaitStep,
} from '../../../domain/model/plans/steps.ts';
import type { Random } from '../../../impl/protocol.ts';
import { PLAN_LIMITS } from '../../../nemesis/contract/plan-limits.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { lasting, repeat, type Schedule, sequence, together } from '../../../nemesis/schedule.ts';
import { UserError } from '../../../util/errors.ts';
import { nextNames } from '../../../util/member-names.ts';
import { split } from '../../../util/rng.ts';
import type { PlanRequest } from '../plan-request.ts';
import { presentIn } from './cluster-state.ts';
import { FaultDrafts, type StepSubject } from './fault-drafts.ts';
import { followSteps } from './follow-steps.ts';
import { atStep, type Range, type RequestedStep, type StepOf } from './requested-steps.ts';
import { separateTwins } from './separate-twins.ts';
import { StepFaults } from './step-faults.ts';
import { mostTargets } from './version-steps.ts';

/** The load before the first step, which gives the baselines of traffic and availability. */
const WARM_UP_MS = 5000;

export interface PlannedSteps {
  readonly steps: PlannedStep[];
  readonly faults: PlannedFault[];
  /** How long the steps last if no wait takes any time. */
  readonly timeMs: number;
}

export function planSteps(request: PlanRequest, subject: StepSubject, shiftMs: number): PlannedSteps {
  const { steps: requested = [], seed } = request;
  const drafts = new FaultDrafts(request, subject);
  const { outcomeOf, branchOf, divided, last } = followSteps(requested, drafts, seed);
  const faults = new StepFaults(drafts, last.members);
  let checkpoints = 0;
  /** The positions of `inTurn`. */
  const turning = new Set<string>();

  const scheduleOf =
    (one: RequestedStep, repetition: readonly number[]): Schedule<PlannedStep> =>
    (cursor, planned) =>
      atStep(one, () => {
        const end = build(one, repetition, cursor.atMs)(cursor, planned);
        if (end.atMs < PLAN_LIMITS.timeMs) return end;
        throw new UserError('the steps would last more than a day', one.text, 'shorten them, or lower repeat');
      });

  function build(one: RequestedStep, repetition: readonly number[], atMs: number): Schedule<PlannedStep> {
    const label: StepLabel = { step: one.step, ...(repetition.length > 0 && { repetition }), text: one.text };
    const random = split(seed, 'step', one.step, repetition.join());
    const inner = (steps: readonly RequestedStep[], at = repetition) => steps.map((each) => scheduleOf(each, at));
    switch (one.type) {
      case 'sequence':
        return sequence(inner(one.steps));
      case 'repeat':
        return repeat(one.count, (index) => sequence(inner(one.steps, [...repetition, index + 1])));
      case 'oneOf':
      case 'inTurn': {
        const index = branchOf(one, repetition);
        if (one.type === 'inTurn') turning.add(one.step);
        return sequence(inner(one.steps.slice(index, index + 1)));
      }
      case 'together':
        return concurrently(inner(one.steps));
      case 'sleep': {
        const forMs = draw(one.length, random);
        return taking(forMs, { type: 'sleep', ...label, forMs });
      }
      case 'check':
        return taking(0, { type: 'check', ...label });
      case 'checkpoint':
        checkCheckpointLimits(++checkpoints, presentIn(outcomeOf(one, repetition).before).length);
        return taking(0, { type: 'checkpoint', ...label });
      case 'wait':
        return taking(0, { ...(outcomeOf(one, repetition).wait as WaitStep), ...label });
      case 'heal': {
        const { release } = outcomeOf(one, repetition);
        if (release === undefined) faults.heal(one.name, atMs);
        else faults.release(release, atMs);
        const own = release ? { members: release.ids, ends: release.steps } : { name: one.name };
        return taking(0, { type: 'heal', ...label, ...own });
      }
      default:
        return injection(one, label, atMs, random);
    }
  }

  function injection(one: StepOf<'inject'>, label: StepLabel, atMs: number, random: Random): Schedule<PlannedStep> {
    const { before: state, state: after, select, phase, release } = outcomeOf(one, label.repetition ?? []);
    const [next = ''] = one.fault?.nemesis.type === 'operator' ? nextNames(state.members, 1) : [];
    if (select && 'members' in select && select.members.names?.includes(next) && !last.members.includes(next))
      throw new UserError('no later step adds this member', next, 'add the step add: 1, or name another member');
    const forMs = one.length && draw(one.length, random);
    if (release !== undefined) faults.release(release, atMs);
    const isDivided = divided.has(one.step) && after.open.some((open) => open.step === one.step && open.isDivisible);
    const turns = one.change?.atOnce === false ? mostTargets(select, presentIn(state).length) : 1;
    const own = Array.from({ length: turns }, (_, turn) => atMs + turn * (forMs ?? 0)).flatMap((fromMs) =>
      faults.plan({ step: one, state, select }, { atMs: fromMs, untilMs: fromMs + (forMs ?? 1) }, random, isDivided),
    );
    const lengthMs = own.reduce((ms, { untilMs }) => Math.max(ms, untilMs - atMs), forMs ?? 0);
    return taking(lengthMs, {
      type: 'inject',
      ...label,
      atMs,
      faults: own.map(({ id }) => id),
      select,
      as: one.as,
      forMs,
      choice: [...turning].find((outer) => one.step.startsWith(`${outer}.`)),
      phase,
      isPerMember: (isDivided && own.length > 1) || undefined,
      ends: release?.steps,
    });
  }

  const [warmUp, forMs] = [{ step: WARM_UP, text: 'warm-up' }, WARM_UP_MS + shiftMs];
  const steps: PlannedStep[] = [];
  const { atMs: timeMs } = sequence([
    taking(0, { type: 'check', ...warmUp }),
    taking(forMs, { type: 'sleep', ...warmUp, forMs }),
    ...requested.map((one) => scheduleOf(one, [])),
  ])({ atMs: 0 }, steps);
  faults.heal(undefined, timeMs);
  const fitted = separateTwins({ steps, faults: faults.all }, last.members, split(seed, 'copies'));
  // Drops the undefined fields, so that the plan equals its file.
  return { steps: JSON.parse(JSON.stringify(fitted.steps)), faults: fitted.faults, timeMs };
}

/** Each checkpoint reads all earlier values of all members at all members. */
function checkCheckpointLimits(count: number, size: number): void {
  const { checkpoints, checkpointMembers } = STEP_LIMITS;
  if (count > checkpoints)
    throw new UserError(`a run can have at most ${checkpoints} checkpoints`, undefined, 'lower repeat, or use check');
  if (size > checkpointMembers)
    throw new UserError(
      `a checkpoint takes at most ${checkpointMembers} members`,
      String(size),
      'lower members, or use check',
    );
}

const taking = (forMs: number, step: PlannedStep): Schedule<PlannedStep> => lasting(forMs, () => step);

const draw = ([minMs, maxMs]: Range, random: Random): number => Math.round(minMs + random.next() * (maxMs - minMs));

const concurrently =
  (parts: readonly Schedule<PlannedStep>[]): Schedule<PlannedStep> =>
  (cursor, planned) => {
    const branches = parts.map((): PlannedStep[] => []);
    planned.push({ type: 'together', branches });
    return together(parts.map((part, index) => (start) => part(start, branches[index] ?? [])))(cursor, []);
  };

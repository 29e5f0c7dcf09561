/** Unrolls the steps of a request, makes their seeded choices, and plans their faults at the earliest times. */

import type { Random } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { lasting, repeat, type Schedule, sequence, together } from '../../../nemesis/schedule.ts';
import { UserError } from '../../model/errors.ts';
import { PLAN_LIMITS } from '../../model/plans/plan-limits.ts';
import { type PlannedStep, STEP_LIMITS, type StepLabel, WARM_UP } from '../../model/plans/steps.ts';
import { nextNames } from '../../util/member-names.ts';
import { split } from '../../util/rng.ts';
import type { PlanRequest } from '../plan-request.ts';
import { checkOrder } from './check-order.ts';
import { atStep, leavesOf, type Range, type RequestedStep } from './requested-steps.ts';
import { checkLabel, selectionOf, waitOf } from './selectors.ts';
import { StepFaults, type StepSubject } from './step-faults.ts';
import { mostTargets, UpgradeProgress } from './version-steps.ts';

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
  checkOrder(requested);
  const faults = new StepFaults(request, subject);
  const labels = new Set<string>();
  const progress = new UpgradeProgress();
  let checkpoints = 0;
  const nextBranch = new Map<string, number>();
  const announced = new Map<string, RequestedStep>();

  const scheduleOf =
    (one: RequestedStep, repetition: readonly number[]): Schedule<PlannedStep> =>
    (cursor, planned) =>
      atStep(one, () => {
        const end = build(one, repetition, cursor.atMs)(cursor, planned);
        if ('as' in one && one.as !== undefined) {
          checkLabel(one.as, faults.names);
          labels.add(one.as);
        }
        if (end.atMs < PLAN_LIMITS.timeMs) return end;
        throw new UserError('the steps would last more than a day', one.text, 'shorten them, or lower repeat');
      });

  function build(one: RequestedStep, repetition: readonly number[], atMs: number): Schedule<PlannedStep> {
    const label: StepLabel = { step: one.step, ...(repetition.length > 0 && { repetition }), text: one.text };
    const random = split(seed, 'step', one.step, repetition.join());
    const inner = (steps: readonly RequestedStep[], at = repetition) => steps.map((each) => scheduleOf(each, at));
    const known = { ...faults.names, labels };
    switch (one.type) {
      case 'sequence':
        return sequence(inner(one.steps));
      case 'repeat':
        return repeat(one.count, (index) => sequence(inner(one.steps, [...repetition, index + 1])));
      case 'oneOf':
      case 'inTurn': {
        const index = nextBranch.get(one.step) ?? random.int(one.steps.length);
        if (one.type === 'inTurn') nextBranch.set(one.step, (index + 1) % one.steps.length);
        const isCertain = (name: string): boolean => one.steps.every((branch) => labelsOf(branch).includes(name));
        const uncertain = labelsOf(one).filter((name) => !labels.has(name) && !isCertain(name));
        return (cursor, planned) => {
          const end = sequence(inner(one.steps.slice(index, index + 1)))(cursor, planned);
          // Whether a later step is valid must not depend on the seed.
          for (const name of uncertain) labels.delete(name);
          return end;
        };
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
        checkCheckpointLimits(++checkpoints, faults.present.length);
        return taking(0, { type: 'checkpoint', ...label });
      case 'wait':
        return taking(0, { ...waitOf(one, known), ...label });
      case 'heal':
        faults.heal(one.name, atMs);
        return taking(0, { type: 'heal', ...label, name: one.name });
      default: {
        // Some systems must be told of a member before it starts.
        const next = one.fault?.nemesis.type === 'operator' ? nextNames(known.members, 1) : [];
        const select = one.select && selectionOf(one.select, { ...known, members: [...known.members, ...next] });
        if (next.some((name) => select && 'members' in select && select.members.names?.includes(name)))
          announced.set(next.join(), one);
        const forMs = one.length && draw(one.length, random);
        const size = faults.present.length;
        const phase =
          one.change && select && 'members' in select ? progress.phaseOf(one.change, select.members, size) : undefined;
        const turns = one.change?.atOnce === false ? mostTargets(select, size) : 1;
        const own = Array.from({ length: turns }, (_, turn) => atMs + turn * (forMs ?? 0)).flatMap((fromMs) =>
          faults.plan(one, select, { atMs: fromMs, untilMs: fromMs + (forMs ?? 1) }, random),
        );
        const lengthMs = own.reduce((ms, { untilMs }) => Math.max(ms, untilMs - atMs), forMs ?? 0);
        const ids = own.map(({ id }) => id);
        const choice = [...nextBranch.keys()].find((outer) => one.step.startsWith(`${outer}.`));
        return taking(lengthMs, {
          type: 'inject',
          ...label,
          atMs,
          faults: ids,
          select,
          as: one.as,
          forMs,
          choice,
          phase,
        });
      }
    }
  }

  const [warmUp, forMs] = [{ step: WARM_UP, text: 'warm-up' }, WARM_UP_MS + shiftMs];
  const steps: PlannedStep[] = [];
  const { atMs: timeMs } = sequence([
    taking(0, { type: 'check', ...warmUp }),
    taking(forMs, { type: 'sleep', ...warmUp, forMs }),
    ...requested.map((one) => scheduleOf(one, [])),
  ])({ atMs: 0 }, steps);
  for (const [name, one] of announced)
    atStep(one, () => {
      if (!faults.names.members.includes(name))
        throw new UserError('no later step adds this member', name, 'add the step add: 1, or name another member');
    });
  faults.heal(undefined, timeMs);
  // Drops the undefined fields, so that the plan equals its file.
  return { steps: JSON.parse(JSON.stringify(steps)), faults: faults.all, timeMs };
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

const labelsOf = (one: RequestedStep): string[] => leavesOf(one).flatMap((leaf) => ('as' in leaf && leaf.as) || []);

const draw = ([minMs, maxMs]: Range, random: Random): number => Math.round(minMs + random.next() * (maxMs - minMs));

const concurrently =
  (parts: readonly Schedule<PlannedStep>[]): Schedule<PlannedStep> =>
  (cursor, planned) => {
    const branches = parts.map((): PlannedStep[] => []);
    planned.push({ type: 'together', branches });
    return together(parts.map((part, index) => (start) => part(start, branches[index] ?? [])))(cursor, []);
  };

/**
 * A few weighted faults, followed by an ordinary crash of one member. Many bugs show only then: all views
 * were correct, but the crash is never detected or no failover happens.
 */

import { conditionsOf } from '../../../../domain/model/claims/conditions.ts';
import { isSystem, rolesOf } from '../../../../domain/model/claims/declarations.ts';
import type { Plan } from '../../../../domain/model/plan.ts';
import { startsForeignMember } from '../../../../domain/model/plans/foreign-members.ts';
import type { PlanCatalog } from '../../../../harness/plan/check-plan.ts';
import { deadlineOf, makePlan } from '../../../../harness/plan/make-plan.ts';
import type { PlanRequest } from '../../../../harness/plan/plan-request.ts';
import type { AnyDeclaration, Bounds, Random } from '../../../../impl/protocol.ts';
import { targetsOf } from '../../../../nemesis/contract/fault.ts';
import { kill } from '../../../../nemesis/kill.ts';
import { addedBy, endsProcesses, isCrash, isPermanent, type PlannedFault } from '../../../../nemesis/registry.ts';
import { resolveTargets } from '../../../../nemesis/targets.ts';
import { split } from '../../../../util/rng.ts';
import { isService } from '../finish-plan.ts';
import { withIsolation } from '../isolation.ts';
import { planDeployments, withoutLostFounder } from '../planned-deployments.ts';
import { lostBy } from '../survivors.ts';
import {
  cheapSizes,
  isUnrestricted,
  type PlanChoices,
  type Strategy,
  type Target,
  withSampledProfile,
} from '../target.ts';
import { type SampledFault, sampleFaults, sampleReplacement } from '../weighted-faults.ts';

export const MIN_PHASE_MS = 12_000;
export const MAX_PHASE_MS = 40_000;
/** Warm-up before the first fault. */
const BEGIN_MS = 500;
/** Gap between the random faults and the final crash. */
const GAP_MS = 1000;
/** On real clusters a time bound is checked only if the plan outlasts it by this margin. */
const MARGIN_MS = 2500;

/** In the simulator: the rates of operations, which are low because each costs CPU time. */
const SIMULATED_RATES = [2, 2, 4] as const;
/**
 * In the simulator: the fraction of plans with a final crash. The others test guarantees that no crash leaves intact,
 * as of unsaved data.
 */
const FINAL_CRASH_FRACTION = 0.5;

/** The smallest cluster for which every kind of fault can be sampled. */
const MIN_TARGETS = 3;

/**
 * Makes a permanent leave rejoin if another fault also stops that member, whose restart would otherwise revive a
 * removed member.
 */
function rejoinIfTargetedAgain(fault: SampledFault, all: readonly SampledFault[]): SampledFault {
  if (fault.type !== 'leave' || fault.rejoin) return fault;
  const stopsSameMember = (other: SampledFault): boolean =>
    other !== fault &&
    endsProcesses({ id: '', ...other }) &&
    other.role === undefined &&
    targetsOf(other).some((name) => fault.targets.includes(name));
  return all.some(stopsSameMember) ? { ...fault, rejoin: true } : fault;
}

const labelOf = (fault: SampledFault): string => (fault.type === 'operator' ? fault.step : fault.type);

const sampleRange = ([min, max]: readonly [number, number], random: Random): number => min + random.int(max - min + 1);

/** Narrows each kill that targets a role to one member: such a fault lists all members but affects only one. */
const withSingleKills = (plan: Plan): Plan => ({
  ...plan,
  faults: plan.faults.map((fault) =>
    isCrash(fault) && fault.role !== undefined ? { ...fault, targets: fault.targets.slice(0, 1) } : fault,
  ),
});

/** Returns helpers that build everything in a plan except its faults. */
export function planner(
  system: AnyDeclaration,
  { profile, overrides, ratePerSecond }: PlanChoices,
  catalog: PlanCatalog,
) {
  const request = { profile, overrides, ratePerSecond, protocols: [system.name], faults: [] };
  const planOf = (seed: string, nodes: number, timeMs: number, more?: Partial<PlanRequest>): Plan =>
    makePlan({ ...request, seed, nodes, timeMs, ...more }, catalog);
  const boundsOf = (plan: Plan): Bounds =>
    system.bounds(plan.channels[0]?.settings, conditionsOf(withSingleKills(plan), 'local'));
  return {
    planOf,
    boundsOf,
    /** Builds a plan long enough to check the final crash. Faults still active at `crashMs` are extended to the end. */
    planWith(faultFree: Plan, faults: readonly PlannedFault[], crashMs: number): Plan {
      const hasFinalCrash = faults.some((fault) => isCrash(fault) && fault.atMs === crashMs && !isPermanent(fault));
      // Earlier faults can lengthen a system's detection bound, and the final crash is checked only if it outlasts that
      // bound.
      const added = [...addedBy(faults)].map(([name, startAtMs]) => ({ name, startAtMs }));
      const draft = { ...faultFree, members: [...faultFree.members, ...added], faults };
      const { detectionMs = 0, failoverMs = 0, serviceMs = 0 } = boundsOf(draft);
      const boundsMs = [detectionMs, failoverMs, serviceMs <= MAX_PHASE_MS ? serviceMs : 0];
      const tailMs = hasFinalCrash ? Math.max(...boundsMs) + MARGIN_MS : 0;
      const endMs = Math.ceil(Math.max(crashMs + tailMs, ...faults.map(({ atMs }) => atMs + 1)));
      const extended = faults.map((fault) => (fault.untilMs >= crashMs ? { ...fault, untilMs: endMs } : fault));
      const plan = planOf(faultFree.seed, faultFree.members.length, endMs, {
        plannedFaults: extended,
        ...(faults.some(startsForeignMember) && { overrides: withIsolation([system], overrides) }),
      });
      const deadlineMs = deadlineOf(withSingleKills({ ...plan, faults: extended }), catalog.protocols);
      return { ...plan, faults: extended, closing: { ...plan.closing, deadlineMs } };
    },
  };
}

function finalCrashPlan(target: Target, seed: string): Plan {
  const { catalog, isSimulated, isUpgrade } = target;
  const [system] = target.subjects as [AnyDeclaration];
  const [lightRate] = isSimulated ? split(seed, 'rate').sample(SIMULATED_RATES, 1) : [];
  const ratePerSecond = target.ratePerSecond ?? lightRate;
  const { planOf, boundsOf, planWith } = planner(system, { ...target, ratePerSecond }, catalog);
  const random = split(seed, 'product plan');
  const nodes = sampleRange(isSystem(system) ? target.nodes : cheapSizes(target), random);
  const faultFree = planOf(seed, nodes, MIN_PHASE_MS);
  const { detectionMs = 0, failoverMs, serviceMs } = boundsOf(faultFree);
  const defaultMs = Math.round(Math.min(MAX_PHASE_MS, Math.max(MIN_PHASE_MS, detectionMs)));
  const initial = faultFree.members.map(({ name }) => name);
  const sampledMs = sampleRange(target.timeMs ?? [defaultMs, defaultMs], random);
  const { faults: deployed, timeMs: faultPhaseMs } = planDeployments(
    seed,
    { ...target, system, kinds: target.deploys ? target.kinds : [] },
    initial,
    sampledMs,
    (faults, timeMs) => planOf(seed, nodes, timeMs, { faults, isUpgrade }),
  );
  const planned = [...initial, ...addedBy(deployed).keys()];
  const removed = deployed.filter(isPermanent).flatMap(targetsOf);
  const remaining = planned.filter((name) => !removed.includes(name));
  // Other faults avoid members that come or go, unless too few would be left.
  const staying = initial.filter((name) => remaining.includes(name));
  const members = staying.length >= MIN_TARGETS ? staying : initial;
  const crashMs = faultPhaseMs + GAP_MS;
  const roles = rolesOf([system]);
  const { operatorSteps: steps = {} } = system;
  const context = {
    members,
    planned,
    roles,
    steps,
    fromMs: BEGIN_MS,
    untilMs: faultPhaseMs,
    endMs: crashMs,
    detectionMs,
  };
  const sampled = [
    ...sampleFaults(random, context, (isSimulated ? 1 : 2) + random.int(3), target).flat(),
    ...(isSystem(system) ? sampleReplacement(split(seed, 'replacement'), context, target) : []),
  ];
  const survivors = planned.length - lostBy([...deployed, ...sampled.map((fault) => ({ id: '', ...fault }))]).size;
  const isSpared = isSimulated && (survivors <= 2 || split(seed, 'final crash').next() >= FINAL_CRASH_FRACTION);
  const mayKill = target.kinds?.includes(kill.type) ?? target.excluded?.includes(kill.type) !== true;
  if (!isSpared && mayKill) {
    // If only its detection is checked, the member stays down: the run then ends once all have detected it, and not
    // after the bound.
    const staysDown = isSimulated && roles.length === 0 && (failoverMs ?? serviceMs) === undefined;
    const role = [undefined, ...roles][random.int(roles.length + 1)];
    const selector =
      role === undefined ? ({ type: 'one' } as const) : ({ type: 'role', role, howMany: 'one' } as const);
    const victim = resolveTargets(selector, { members: remaining, roles, random }, 'the last fault');
    sampled.push({
      type: 'kill',
      ...victim,
      restart: staysDown ? 'never' : 'with-state',
      atMs: crashMs,
      untilMs: crashMs + 1,
    });
  }
  const faults = sampled.map((fault, index) => {
    const before = sampled.slice(0, index).filter((other) => labelOf(other) === labelOf(fault)).length;
    return {
      id: `${labelOf(fault)}-${before + 1}`,
      ...rejoinIfTargetedAgain(fault, [...deployed, ...sampled]),
    } as PlannedFault;
  });
  return planWith(faultFree, withoutLostFounder([...deployed, ...faults]), crashMs);
}

export const finalCrash = {
  name: 'final-crash',
  weight: (target) => (isService(target) && target.subjects.length === 1 ? 0.06 : 0),
  plan: (target, { seed }) =>
    finalCrashPlan(isUnrestricted(target, seed) ? withSampledProfile(target, seed) : target, seed),
} satisfies Strategy;

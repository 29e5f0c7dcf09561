/**
 * Generates a random plan for a real system: a few faults, followed by an ordinary crash of one member. Many bugs show only then: all views
 * were correct, but the crash is never detected or no failover happens.
 */

import type { Bounds, Random } from '../../../impl/protocol.ts';
import { kill } from '../../../nemesis/kill.ts';
import { addedBy, endsProcesses, isCrash, isPermanent, type PlannedFault } from '../../../nemesis/registry.ts';
import { resolveTargets } from '../../../nemesis/targets.ts';
import { canonicalJson } from '../../model/canonical-json.ts';
import { conditionsOf } from '../../model/conditions.ts';
import { rolesOf } from '../../model/declarations.ts';
import { targetsOf } from '../../model/fault.ts';
import { startsForeignMember } from '../../model/foreign-members.ts';
import type { Plan } from '../../model/plan.ts';
import type { PlanCatalog } from '../../plan/check-plan.ts';
import { deadlineOf, makePlan } from '../../plan/make-plan.ts';
import type { PlanRequest, Profile, SettingOverride } from '../../plan/plan-request.ts';
import { split } from '../../util/rng.ts';
import { type FinishContext, finishPlan } from '../generate/finish-plan.ts';
import { withHostFailures, withKillsFor } from '../generate/host-failures.ts';
import { withIsolation } from '../generate/isolation.ts';
import { type DeploymentChoice, planDeployments, withoutLostFounder } from './generate-deployments.ts';
import { type SampledFault, sampleFaults, sampleReplacement } from './generate-faults.ts';

export interface SystemSpace extends DeploymentChoice {
  /** Inclusive range of the number of members. */
  readonly nodes: readonly [number, number];
  /** In the simulator: the space from which this one is derived. */
  readonly trials?: FinishContext['space'];
  readonly profile: Profile;
  readonly overrides: readonly SettingOverride[];
  /** Inclusive range for the length of the random fault phase. By default it is derived from the system's timeouts. */
  readonly timeMs?: readonly [number, number] | undefined;
  /** Rate of each workload. Defaults to the workload's own. */
  readonly ratePerSecond?: number | undefined;
}

const MIN_PHASE_MS = 12_000;
const MAX_PHASE_MS = 40_000;
/** Warm-up before the first fault. */
const BEGIN_MS = 500;
/** Gap between the random faults and the final crash. */
const GAP_MS = 1000;
/** On real clusters a time bound is checked only if the plan outlasts it by this margin. */
const MARGIN_MS = 2500;

/** In the simulator: the shortest fault phase, and the rates of operations, which are low because each costs CPU time. */
const MIN_SIMULATED_PHASE_MS = 3000;
const SIMULATED_RATES = [2, 2, 4] as const;
/**
 * In the simulator: how often views are read within the detection bound, and the range of that interval. At the default interval,
 * responding to the reads is most of a service's work.
 */
const SIMULATED_READS = { perBound: 30, minMs: 400, maxMs: 1000 };
/** Reads per poll. A poll also reads all data, which no checker needs before the heal. */
const READS_PER_POLL = { load: 5, closing: 1.25 };
/** In the simulator: the fraction of plans with a final crash. The others test guarantees that no crash leaves intact, as of unsaved data. */
const FINAL_CRASH_FRACTION = 0.5;

/** The smallest cluster for which every kind of fault can be sampled. */
const MIN_TARGETS = 3;

/** Makes a permanent leave rejoin if another fault also stops that member, whose restart would otherwise revive a removed member. */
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
function planner({ system, profile, overrides, ratePerSecond }: SystemSpace, catalog: PlanCatalog) {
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
      // Earlier faults can lengthen a system's detection bound, and the final crash is checked only if it outlasts that bound.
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

/** Returns the default range of the fault phase in the simulator: up to the detection bound, of which a typical detection needs a part. */
export function simulatedPhaseMs(space: SystemSpace, catalog: PlanCatalog): readonly [number, number] {
  const { planOf, boundsOf } = planner(space, catalog);
  const { detectionMs = MIN_PHASE_MS } = boundsOf(planOf('phase', space.nodes[0], MIN_PHASE_MS));
  const maxMs = Math.round(Math.min(MAX_PHASE_MS, Math.max(2 * MIN_SIMULATED_PHASE_MS, detectionMs)));
  return [Math.round(maxMs / 2), maxMs];
}

/** Returns how many members run at the end. A fault that targets a role lists all members, but removes one. */
function survivorsOf(members: number, faults: readonly PlannedFault[]): number {
  return (
    members -
    new Set(faults.filter(isPermanent).flatMap((fault) => (fault.role === undefined ? targetsOf(fault) : fault.id)))
      .size
  );
}

/** Whether at least two members run at the end, so that there are views to compare. */
export const hasSurvivors = ({ members, faults }: Plan): boolean => survivorsOf(members.length, faults) >= 2;

/** Generates a plan. The same space and seed yield the same plan. */
export function generateSystemPlan(space: SystemSpace, seed: string, catalog: PlanCatalog): Plan {
  const plan = planWithKills({ ...space, kinds: withKillsFor(space.kinds) }, seed, catalog);
  const converted = withHostFailures(plan, space.kinds, space.excluded);
  const { system, isSimulated = false, trials = {} } = space;
  const context = { subjects: [system], catalog, isSimulated, space: trials };
  return finishPlan(converted.faults.filter(isCrash).every(space.supports) ? converted : plan, context);
}

function planWithKills(space: SystemSpace, seed: string, catalog: PlanCatalog): Plan {
  const { system, isSimulated = false, isUpgrade } = space;
  const [lightRate] = isSimulated ? split(seed, 'rate').sample(SIMULATED_RATES, 1) : [];
  const ratePerSecond = space.ratePerSecond ?? lightRate;
  const { planOf, boundsOf, planWith } = planner({ ...space, ratePerSecond }, catalog);
  const random = split(seed, 'product plan');
  const nodes = sampleRange(space.nodes, random);
  const faultFree = planOf(seed, nodes, MIN_PHASE_MS);
  const { detectionMs = 0, failoverMs, serviceMs } = boundsOf(faultFree);
  const defaultMs = Math.round(Math.min(MAX_PHASE_MS, Math.max(MIN_PHASE_MS, detectionMs)));
  const initial = faultFree.members.map(({ name }) => name);
  const sampledMs = sampleRange(space.timeMs ?? [defaultMs, defaultMs], random);
  const { faults: deployed, timeMs: faultPhaseMs } = planDeployments(
    seed,
    space,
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
    ...sampleFaults(random, context, (isSimulated ? 1 : 2) + random.int(3), space).flat(),
    ...sampleReplacement(split(seed, 'replacement'), context, space),
  ];
  const survivors = survivorsOf(planned.length, [...deployed, ...sampled.map((fault) => ({ id: '', ...fault }))]);
  const isSpared = isSimulated && (survivors <= 2 || split(seed, 'final crash').next() >= FINAL_CRASH_FRACTION);
  const mayKill = space.kinds?.includes(kill.type) ?? space.excluded?.includes(kill.type) !== true;
  if (!isSpared && mayKill) {
    // If only its detection is checked, the member stays down: the run then ends once all have detected it, and not after the bound.
    const staysDown = isSimulated && roles.length === 0 && (failoverMs ?? serviceMs) === undefined;
    const role = [undefined, ...roles][random.int(roles.length + 1)];
    const selector =
      role === undefined ? ({ type: 'one' } as const) : ({ type: 'role', role, howMany: 'one' } as const);
    const target = resolveTargets(selector, { members: remaining, roles, random }, 'the last fault');
    sampled.push({
      type: 'kill',
      ...target,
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
  const plan = planWith(faultFree, withoutLostFounder([...deployed, ...faults]), crashMs);
  if (!isSimulated) return plan;
  const { perBound, minMs, maxMs } = SIMULATED_READS;
  const viewEveryMs = Math.min(maxMs, Math.max(minMs, Math.round(detectionMs / perBound)));
  const closing = { ...plan.closing, pollEveryMs: Math.round(READS_PER_POLL.closing * viewEveryMs) };
  return { ...plan, viewEveryMs, loadPollEveryMs: READS_PER_POLL.load * viewEveryMs, closing };
}

/** Faults up to this long, such as quick restarts, do not depend on the system's timeouts and are not stretched. */
const MAX_UNSCALED_MS = 1000;

/**
 * Adapts a plan generated for short timeouts to the settings of `space`, scaling fault times and durations by the ratio of the detection
 * bounds. Undefined if the settings are the same.
 */
export function rescalePlan(space: SystemSpace, plan: Plan, catalog: PlanCatalog): Plan | undefined {
  const { planOf, boundsOf, planWith } = planner(space, catalog);
  const { healAtMs } = plan.closing;
  const faultFree = planOf(plan.seed, plan.members.length - addedBy(plan.faults).size, MIN_PHASE_MS);
  if (canonicalJson(faultFree.channels[0]?.settings ?? null) === canonicalJson(plan.channels[0]?.settings ?? null))
    return undefined;
  const { detectionMs: targetBoundMs = 1 } = boundsOf(faultFree);
  const { detectionMs: originalBoundMs = 1 } = boundsOf({ ...plan, faults: [] });
  const stretched = (ms: number): number => Math.round(ms * Math.max(1, targetBoundMs / originalBoundMs));
  const crash = plan.faults.findLast((fault) => isCrash(fault) && fault.untilMs === healAtMs);
  const crashMs = stretched(crash?.atMs ?? healAtMs);
  const faults = plan.faults.map((fault): PlannedFault => {
    const atMs = stretched(fault.atMs);
    const durationMs = fault.untilMs - fault.atMs;
    const isUnscaled = durationMs <= MAX_UNSCALED_MS || fault.type === 'operator';
    const untilMs = atMs + (isUnscaled ? durationMs : stretched(durationMs));
    return { ...fault, atMs, untilMs: fault.untilMs === healAtMs ? Math.max(crashMs, atMs + 1) : untilMs };
  });
  return planWith(faultFree, faults, crashMs);
}

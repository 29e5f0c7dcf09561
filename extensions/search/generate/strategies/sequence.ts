/**
 * Builds a strategy from a function that returns a few faults in a certain order, at times that follow from the
 * subjects' declarations.
 */

import type { Plan } from '../../../../domain/model/plan.ts';
import { hasNoneOf } from '../../../../domain/slo/fault-kinds.ts';
import { makePlan } from '../../../../harness/plan/make-plan.ts';
import type { PlanRequest } from '../../../../harness/plan/plan-request.ts';
import type { Random } from '../../../../impl/protocol.ts';
import { addedBy, type PlannedFault } from '../../../../nemesis/registry.ts';
import { split } from '../../../../util/rng.ts';
import { isService } from '../finish-plan.ts';
import { sampleSettings } from '../sample-settings.ts';
import { hasSurvivors } from '../survivors.ts';
import {
  cheapSizes,
  type Draw,
  givenTimeMs,
  hasFreeSize,
  type Strategy,
  type Target,
  withSampledProfile,
} from '../target.ts';
import { type Timing, timingOf } from '../timing.ts';
import type { SampledFault } from '../weighted-faults.ts';

export interface SequenceContext extends Timing {
  readonly target: Target;
  /** The plan without faults. */
  readonly plan: Plan;
  /** The members, in random order. */
  readonly members: readonly [string, ...string[]];
  readonly random: Random;
  /** Picks the strategy's main variant, so that successive trials get different ones. */
  variant<T>(variants: readonly T[]): T;
}

interface Sequence extends Pick<Strategy, 'name' | 'weight'> {
  readonly minMembers: number;
  /** The settings are those of a profile, and none is changed at random. */
  readonly keepsSettings?: true;
  /** The plan may be longer than `--time`, because a claim would otherwise stay untested. */
  readonly mayRunLonger?: true;
  /** Returns no faults if it has none for this sample. */
  faults(context: SequenceContext): readonly SampledFault[];
}

/** How often faults are sampled again if the target does not allow them. */
const MAX_ATTEMPTS = 8;
/** The longest timeout that a fault outlasts. The later trials of a service cover the common five minutes. */
const MAX_TIMEOUT_MS = { cheap: 45_000, later: 300_000 };
/** The load is light, and spread thinner in a long plan. */
const LOAD = { ratePerSecond: 2, maxOperations: 60 };
const TAIL_MS = 5000;
const TINY_P = 0.12;
const LARGE_P = 0.06;
const MAX_FREE_SIZE = 16;

export function sampleSize(target: Target, { seed, isEarly }: Draw, minMembers: number): number {
  const random = split(seed, 'size');
  const [min, max] = hasFreeSize(target) ? [1, MAX_FREE_SIZE] : target.nodes;
  const [low, high] = cheapSizes(target);
  const between = (from: number, to: number): number => from + random.int(to - from + 1);
  const [roll, smallest] = [random.next(), Math.max(min, minMembers)];
  if (roll < TINY_P && smallest < low) return between(smallest, low - 1);
  return roll >= 1 - LARGE_P && !isEarly ? between(high, max) : between(low, high);
}

/**
 * The flags of the fault types that have none of their own. `--faults` and expected failures name a fault by its flag.
 */
const FLAGS: Readonly<Record<string, string>> = { restart: 'rollout', add: 'scale', remove: 'scale' };

const withIds = (faults: readonly SampledFault[]): PlannedFault[] =>
  faults.map(
    (fault, index) =>
      ({
        id: `${FLAGS[fault.type] ?? fault.type}-${index + 1}`,
        ...fault,
        ...(FLAGS[fault.type] && { origin: FLAGS[fault.type] }),
      }) as PlannedFault,
  );

/** Returns the request of a plan with a light load and no faults, as close to `wantedMs` as `--time` allows. */
export function quietRequest(target: Target, seed: string, nodes: number, wantedMs: number): PlanRequest {
  const [shortest, longest] = givenTimeMs(target);
  const timeMs = Math.max(shortest, Math.min(longest, wantedMs));
  const { protocols, profile, overrides } = target;
  const ratePerSecond = target.ratePerSecond ?? Math.min(LOAD.ratePerSecond, (1000 * LOAD.maxOperations) / timeMs);
  return { seed, protocols, profile, overrides, nodes, timeMs, ratePerSecond, faults: [] };
}

function withSampledSettings(target: Target, seed: string, nodes: number): Target {
  if (target.space.settings !== 'drawn' || target.profile !== 'quick') return target;
  const trial = { seed, nodes, isByzantine: false, hasDeployment: false };
  return { ...target, overrides: target.subjects.flatMap((subject) => sampleSettings(subject, trial)) };
}

function planSequence(sequence: Sequence, given: Target, draw: Draw): Plan | undefined {
  const { seed } = draw;
  const nodes = sampleSize(given, draw, sequence.minMembers);
  if (nodes < sequence.minMembers) return undefined;
  const profiled = withSampledProfile(given, seed);
  const target = sequence.keepsSettings ? profiled : withSampledSettings(profiled, seed, nodes);
  const plan = makePlan(quietRequest(target, seed, nodes, 1000), target.catalog);
  const mayLast = isService(target) && !draw.isEarly && nodes <= cheapSizes(target)[1];
  const timing = timingOf(
    plan,
    target.subjects,
    Math.min(givenTimeMs(target)[1], MAX_TIMEOUT_MS[mayLast ? 'later' : 'cheap']),
  );
  const random = split(seed, sequence.name);
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    const members = random.shuffle(plan.members.map(({ name }) => name)) as [string, ...string[]];
    const position = attempt === 0 ? draw.position : random.next();
    const variant = <T>(variants: readonly T[]): T => variants[Math.floor(position * variants.length)] as T;
    const faults = withIds(sequence.faults({ ...timing, target, plan, members, random, variant }));
    if (faults.length === 0 || !faults.every(target.supports) || !hasNoneOf({ faults }, target.excluded)) continue;
    // Clients need some time without faults, before them or after.
    const tailMs =
      plan.workloads.some(({ ratePerSecond }) => ratePerSecond > 0) && faults.some(({ atMs }) => atMs === 0)
        ? TAIL_MS
        : 0;
    const neededMs = Math.max(...faults.map(({ untilMs }) => untilMs)) + tailMs;
    const request = quietRequest(target, seed, nodes, neededMs);
    if (request.timeMs < neededMs && !sequence.mayRunLonger) continue;
    const planned = makePlan(
      { ...request, timeMs: Math.max(request.timeMs, neededMs), plannedFaults: faults },
      target.catalog,
    );
    if (hasSurvivors(planned)) return planned;
  }
  return undefined;
}

export const sequenceStrategy = (sequence: Sequence): Strategy => ({
  name: sequence.name,
  weight: sequence.weight,
  plan: (target, draw) => planSequence(sequence, target, draw),
});

/** Returns the members, with those that the faults add. */
export const membersWith = ({ members }: SequenceContext, faults: readonly SampledFault[]): string[] => [
  ...members,
  ...addedBy(withIds(faults)).keys(),
];

/** Returns a time one to two steps later. */
export const stepAfter = (atMs: number, { stepMs, random }: SequenceContext): number =>
  atMs + stepMs + random.int(stepMs);

/** Returns a delay of up to `maxMs`, in which every order of magnitude is equally likely. */
export const anyDelayMs = (maxMs: number, random: Random): number => Math.round(maxMs ** random.next());

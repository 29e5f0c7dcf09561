/** What a search generates plans for, and the contract of the strategies that generate them. */
import { isSystem } from '../../../domain/model/claims/declarations.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { Profile, SettingOverride } from '../../../harness/plan/plan-request.ts';
import type { Nemesis } from '../../../nemesis/contract/nemesis.ts';
import { split } from '../../../util/rng.ts';
import { isDeploymentTrial } from './deployment.ts';
import { type FinishContext, isService } from './finish-plan.ts';
import type { FaultChoice } from './weighted-faults.ts';

/** What the flags of a search and its backend allow. */
export interface PlanChoices extends FaultChoice {
  /** Inclusive range of the number of members. */
  readonly nodes: readonly [number, number];
  readonly profile: Profile;
  readonly overrides: readonly SettingOverride[];
  /** Inclusive range for the length of the phase of random faults. By default the strategy chooses it. */
  readonly timeMs?: readonly [number, number] | undefined;
  /** Rate of each workload. By default the strategy chooses it. */
  readonly ratePerSecond?: number | undefined;
  /** Every plan has a rollout to a new version. */
  readonly isUpgrade?: boolean | undefined;
}

export interface Target extends PlanChoices, FinishContext {
  /** The names of the subjects, in the order of the plan's channels. */
  readonly protocols: readonly string[];
  /** The registered nemeses that the user has not excluded. */
  readonly nemeses: readonly Nemesis[];
  readonly deploys: boolean;
}

export interface Draw {
  readonly seed: string;
  /** In [0, 1), and evenly spread over a strategy's successive trials. A strategy picks its main variant by it. */
  readonly position: number;
  /** One of the first trials of a search, which are kept cheap. */
  readonly isEarly: boolean;
}

export interface Strategy {
  readonly name: string;
  /** Returns the fraction of the trials that it gets, of those without a deployment; 0 if it does not apply. */
  weight(target: Target): number;
  /** If set, it does not take turns with the others: this random stream picks its trials from those that they leave. */
  readonly stream?: string;
  /** Undefined if it has no plan for this draw. May throw a UserError for an infeasible one. */
  plan(target: Target, draw: Draw): Plan | undefined;
}

/** Longer runs are not worth their cost: few failures need them. */
export const DEFAULT_TIME_MS = [5000, 30_000] as const;

/** Returns the system under test. Undefined for protocols and for a Maelstrom program. */
export const systemOf = ({ subjects, space }: Target) =>
  space.program === undefined ? subjects.find(isSystem) : undefined;

/** Returns the range of `--time`, which is unlimited if the user left it out. */
export function givenTimeMs({ space, timeMs = DEFAULT_TIME_MS }: Target): readonly [number, number] {
  const isDefault = space.omitted?.includes('time') ?? timeMs.every((ms, index) => ms === DEFAULT_TIME_MS[index]);
  return isDefault ? [0, Infinity] : timeMs;
}

export const hasRole = ({ subjects }: Target, role: string): boolean => subjects.some((one) => one.role === role);

/** Whether the trial may have any fault: the user has listed no kinds, and it has no deployment. */
export const isUnrestricted = ({ kinds, isUpgrade, deploys }: Target, seed: string): boolean =>
  kinds === undefined && isUpgrade !== true && !(deploys && isDeploymentTrial(seed));

/**
 * Returns a weight that services get in full. A protocol runs many times as many trials, so that a part of it suffices.
 * Real processes run too few to spread them, and a Maelstrom program need not survive changes of membership.
 */
export const serviceWeight =
  (weight: number) =>
  (target: Target): number => {
    if (!target.isSimulated || target.space.program !== undefined) return 0;
    if (isService(target)) return weight;
    return weight / (hasRole(target, 'membership') ? 6 : 20);
  };

const PRODUCTION_P = 0.25;

/**
 * Gives some trials of a service its own defaults, unless the user chose a profile. For strategies whose durations
 * follow the settings.
 */
export function withSampledProfile(target: Target, seed: string): Target {
  const { settings, omitted = [], overrides = target.overrides } = target.space;
  const mayVary = isService(target) && (settings === 'drawn' || omitted.includes('profile'));
  if (!mayVary || split(seed, 'profile').next() >= PRODUCTION_P) return target;
  return { ...target, profile: 'default', overrides, timeMs: omitted.includes('time') ? undefined : target.timeMs };
}

/**
 * Starting a process is a large part of a trial's cost, and three members have all parts: two that act, and one that
 * watches.
 */
const CHEAP_SIZES = [3, 4] as const;

/** Returns the smallest sizes that the search allows and that show most failures. */
export function cheapSizes(target: Target): readonly [number, number] {
  const [min, max] = target.nodes;
  if (hasFreeSize(target)) return CHEAP_SIZES;
  const within = (size: number): number => Math.max(min, Math.min(max, size));
  return [within(CHEAP_SIZES[0]), within(CHEAP_SIZES[1])];
}

/** Whether a service's trials may have a size outside `nodes`. */
export const hasFreeSize = (target: Target): boolean =>
  isService(target) && target.space.omitted?.includes('members') === true;

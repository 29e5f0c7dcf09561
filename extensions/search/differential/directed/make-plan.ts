/**
 * Makes the plan that a recipe describes. Each has a seed of its own, so that its result is independent of those
 * before.
 */

import type { Plan } from '../../../../domain/model/plan.ts';
import type { Api } from '../../../../domain/model/systems/api.ts';
import { sampledKindOf } from '../../../../domain/slo/fault-kinds.ts';
import { checkPlan, type PlanCatalog } from '../../../../harness/plan/check-plan.ts';
import type { Random } from '../../../../impl/protocol.ts';
import { hasPreemption, preempt } from '../../../../nemesis/preempt.ts';
import { split } from '../../../../util/rng.ts';
import { sampleOptions, withCalls } from '../../api/sample-calls.ts';
import { trialSeed } from '../../batch.ts';
import { ifFeasible } from '../../generate/generator.ts';
import { canStartQuietly, withQuietLead } from '../../generate/idle-check.ts';
import { preempted, samplesPreemption } from '../../generate/preemption.ts';
import type { TrialSpace } from '../../generate/trial-space.ts';
import { withSeed } from '../../shrink/regenerate-plan.ts';
import { withoutFaults } from '../../systems/triage.ts';
import { withMixedVersions, withOneBuild } from '../mixed-versions.ts';
import type { PairTask, Recipe } from '../pair.ts';
import {
  CALL_WINDOW_MS,
  callsOnly,
  endedAfter,
  estimatedCost,
  faultFeaturesOf,
  withActions,
  withoutBaseline,
  withoutLead,
} from '../smaller-plans.ts';

/** The probability that a short plan or a variant gets preemption. */
const PREEMPTION_P = { calls: 0.1, variant: 0.2 };
/** Multiplies it if the changed code synchronizes goroutines. */
const CONCURRENT_FACTOR = 3;
/** That of a quiet lead for `return-to-idle`, also for a variant whose goal was reached after the heal. */
const QUIET_P = { calls: 0.15, variant: 0.25, afterHeal: 0.7 };
const KEEP_OPTION_P = 0.8;
/**
 * Of the variants of a plan whose calls led to its goal, these have only calls; half as many if it had faults too. Of
 * the others, these keep its faults.
 */
const [CALLS_ONLY_P, SAME_FAULTS_P] = [0.6, 0.5];
const KEEP_FAULT_P = 0.7;
const CANDIDATES = 8;
const SAME_FAULT_BONUS = 3;
const OTHER_ACTION_P = 0.5;
const NO_API: Api = { actions: {}, options: {} };

export interface PlanMaker {
  readonly space: TrialSpace;
  /** Of the search. */
  readonly seed: string;
  readonly catalog: PlanCatalog;
  /** The protocols whose builds differ. */
  readonly changed: readonly string[];
  /** The changed code synchronizes goroutines. */
  readonly isConcurrent: boolean;
  generate(space: TrialSpace, seed: string): Plan | undefined;
}

/** Returns undefined if the recipe yields no valid plan. */
export function makeTrialPlan({ trial, recipe }: PairTask, maker: PlanMaker): Plan | undefined {
  const { space, seed, catalog, changed, generate } = maker;
  const mixed = (plan: Plan | undefined) => plan && (withMixedVersions(plan, trial, changed) ?? plan);
  if (recipe.type === 'sample') return mixed(generate(space, trialSeed(seed, recipe.index)));
  const withoutCalls = { ...space, api: space.api && { ...space.api, actions: {} } };
  if (recipe.type === 'faults') return mixed(generate(withoutCalls, trialSeed(seed, recipe.index)));
  if (recipe.type === 'novel') {
    // The root keeps plans with all kinds at once, in which few time bounds hold, from winning every time.
    const novelty = (plan: Plan): number =>
      Math.sqrt(
        faultFeaturesOf(plan).reduce((sum, feature) => sum + 1 / (1 + (recipe.tried.get(feature) ?? 0)) ** 2, 0),
      );
    return mixed(bestPlan(withoutCalls, `${seed}-n${trial}`, generate, novelty));
  }
  return ifFeasible(() => {
    const plan =
      recipe.type === 'given' ? recipe.plan : mixed(derivedPlan(recipe, trialSeed(`${seed}-d`, trial), maker));
    if (plan !== undefined) checkPlan(plan, catalog, 'plan');
    return plan;
  });
}

function derivedPlan(recipe: Recipe & { type: 'calls' | 'variant' }, seed: string, maker: PlanMaker): Plan | undefined {
  const { space, catalog, isConcurrent } = maker;
  const { api = NO_API } = space;
  const random = split(seed, 'directed');
  const draft =
    recipe.type === 'calls' ? callsDraft(recipe.actions, seed, maker) : variantDraft(recipe, seed, maker, random);
  if (draft === undefined) return undefined;
  const subjects = catalog.protocols.filter(({ name }) => space.protocols.includes(name));
  const context = { subjects, isSimulated: true, space, kinds: space.faults, excluded: space.excludedFaults };
  let plan = withoutBaseline(withActions(withSeed(draft.plan, seed), []));
  const preemptionP = PREEMPTION_P[recipe.type] * (isConcurrent ? CONCURRENT_FACTOR : 1);
  if (samplesPreemption(context) && !hasPreemption(plan) && random.next() < preemptionP)
    plan = preempted(plan, subjects, random);
  const isFaultFree = plan.faults.every(({ type }) => type === preempt.type);
  const options = { ...sampleOptions(api, random, recipe.type === 'variant'), ...draft.options };
  plan = withCalls(
    plan,
    api,
    { actions: draft.actions, options, windowMs: isFaultFree ? CALL_WINDOW_MS : undefined },
    random,
  );
  return random.next() < draft.quietP && canStartQuietly(plan) ? withQuietLead(plan, context) : plan;
}

interface Draft {
  /** Its calls and options are replaced. */
  readonly plan: Plan;
  readonly actions: readonly string[];
  readonly options?: Plan['channels'][number]['options'];
  readonly quietP: number;
}

function callsDraft(actions: readonly string[], seed: string, { space, generate }: PlanMaker): Draft | undefined {
  const sampled = bestPlan({ ...space, api: undefined }, seed, generate, (plan) =>
    Number(plan.members.length >= space.nodes[0]),
  );
  return (
    sampled && { plan: callsOnly(withoutBaseline(sampled), false, space.nodes[0]), actions, quietP: QUIET_P.calls }
  );
}

/** Keeps what probably led to the goal: the actions in progress, the faults so far or their kinds, and most options. */
function variantDraft(
  recipe: Recipe & { type: 'variant' },
  seed: string,
  maker: PlanMaker,
  random: Random,
): Draft | undefined {
  const { space, generate } = maker;
  const { atMs, actions: suspected } = recipe.clue;
  const parent = withoutBaseline(withOneBuild(recipe.parent));
  const certain = random.next() < 0.5 ? 0 : random.int(Math.max(1, suspected.length));
  const actions = suspected.filter((_, index) => index === certain || random.next() < 0.5);
  const declared = Object.keys(space.api?.actions ?? {});
  if (declared.length > 0 && random.next() < OTHER_ACTION_P) actions.push(...random.sample(declared, 1));
  const options = Object.entries(parent.channels[0]?.options ?? {}).filter(() => random.next() < KEEP_OPTION_P);
  const quietP = QUIET_P[atMs > parent.closing.healAtMs ? 'afterHeal' : 'variant'];
  const kept = { actions, options: Object.fromEntries(options), quietP };
  const begun = parent.faults.filter((fault) => fault.atMs <= atMs && fault.type !== preempt.type);
  if (suspected.length > 0 && random.next() < (begun.length > 0 ? CALLS_ONLY_P / 2 : CALLS_ONLY_P))
    return { ...kept, plan: callsOnly(parent, false, space.nodes[0]) };
  if (begun.length > 0 && random.next() < SAME_FAULTS_P) {
    const dropped = begun.filter(() => random.next() >= KEEP_FAULT_P).slice(0, begun.length - 1);
    const fewer = withoutFaults(
      parent,
      dropped.map(({ id }) => id),
    );
    return { ...kept, plan: withoutLead(withActions(endedAfter(fewer, atMs), [])) };
  }
  const wanted = new Set(faultFeaturesOf({ ...parent, faults: suspected.length === 0 ? begun : [] }));
  const kinds = wanted.size > 0 ? [...new Set(begun.map(sampledKindOf))] : space.faults;
  const likeness = (plan: Plan): number =>
    1 + SAME_FAULT_BONUS * Number(faultFeaturesOf(plan).some((one) => wanted.has(one)));
  const plan = bestPlan({ ...space, api: undefined, faults: kinds }, seed, generate, likeness);
  return plan && { ...kept, plan };
}

/** Returns the plan with the most value for its cost, of a few random ones. */
function bestPlan(
  space: TrialSpace,
  seed: string,
  generate: PlanMaker['generate'],
  worthOf: (plan: Plan) => number,
): Plan | undefined {
  const plans = Array.from({ length: CANDIDATES }, (_, index) => generate(space, trialSeed(seed, index)) ?? []).flat();
  const scoreOf = (plan: Plan): number => worthOf(plan) / Math.sqrt(estimatedCost(plan));
  return plans.sort((a, b) => scoreOf(b) - scoreOf(a))[0];
}

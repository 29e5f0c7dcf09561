/** Makes the plan that a recipe describes. Each has a seed of its own, so that its result is independent of those before. */
import type { Api } from '../../../../harness/model/api.ts';
import type { Plan } from '../../../../harness/model/plan.ts';
import { checkPlan, type PlanCatalog } from '../../../../harness/plan/check-plan.ts';
import { sampledKindOf } from '../../../../harness/slo/fault-kinds.ts';
import { split } from '../../../../harness/util/rng.ts';
import type { Random } from '../../../../impl/protocol.ts';
import { hasPreemption, preempt } from '../../../../nemesis/preempt.ts';
import { sampleOptions, withCalls } from '../../api/sample-calls.ts';
import { trialSeed } from '../../batch.ts';
import { ifFeasible } from '../../generate/generator.ts';
import { canStartQuietly, withQuietLead } from '../../generate/idle-check.ts';
import { preempted, samplesPreemption } from '../../generate/preemption.ts';
import type { TrialSpace } from '../../generate/trial-space.ts';
import { withSeed } from '../../shrink/regenerate-plan.ts';
import { withMixedVersions, withOneBuild } from '../mixed-versions.ts';
import type { PairTask, Recipe } from '../pair.ts';
import {
  CALL_WINDOW_MS,
  callsOnly,
  endedAfter,
  estimatedCost,
  withActions,
  withoutBaseline,
  withoutLead,
} from '../smaller-plans.ts';

/** The probabilities that a short plan and a variant get preemption, and a quiet lead for `return-to-idle`. */
const PREEMPTION_P = { calls: 0.1, variant: 0.2, concurrent: 0.6 };
const QUIET_P = { calls: 0.15, variant: 0.25, afterHeal: 0.7 };
const KEEP_OPTION_P = 0.8;
/** Of the variants of a plan whose calls led to its goal, these have only calls. Of the others, these keep its faults. */
const [CALLS_ONLY_P, SAME_FAULTS_P] = [0.6, 0.4];
/** A variant with new faults gets the cheapest of so many plans. */
const SAMPLED_FAULTS = 2;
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
  if (recipe.type === 'faults') {
    const api = space.api && { ...space.api, actions: {} };
    return mixed(generate({ ...space, api }, trialSeed(seed, recipe.index)));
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
  const preemptionP = PREEMPTION_P[isConcurrent ? 'concurrent' : recipe.type];
  if (samplesPreemption(context) && !hasPreemption(plan) && random.next() < preemptionP)
    plan = preempted(plan, subjects, random);
  const isCalm = plan.faults.every(({ type }) => type === preempt.type);
  const options = { ...sampleOptions(api, random, recipe.type === 'variant'), ...draft.options };
  plan = withCalls(
    plan,
    api,
    { actions: draft.actions, options, windowMs: isCalm ? CALL_WINDOW_MS : undefined },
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
  const sampled = generate({ ...space, api: undefined }, seed);
  return (
    sampled && { plan: callsOnly(withoutBaseline(sampled), false, space.nodes[0]), actions, quietP: QUIET_P.calls }
  );
}

/** Keeps what probably led to the goal: the actions in progress, the latest kind of fault, and most options. */
function variantDraft(
  recipe: Recipe & { type: 'variant' },
  seed: string,
  maker: PlanMaker,
  random: Random,
): Draft | undefined {
  const { space, generate } = maker;
  const { atMs, actions: suspected } = recipe.clue;
  const parent = withoutBaseline(withOneBuild(recipe.parent));
  const actions = suspected.filter((_, index) => index === 0 || random.next() < 0.5);
  const declared = Object.keys(space.api?.actions ?? {});
  if (declared.length > 0 && random.next() < OTHER_ACTION_P) actions.push(...random.sample(declared, 1));
  const options = Object.entries(parent.channels[0]?.options ?? {}).filter(() => random.next() < KEEP_OPTION_P);
  const quietP = QUIET_P[atMs > parent.closing.healAtMs ? 'afterHeal' : 'variant'];
  const kept = { actions, options: Object.fromEntries(options), quietP };
  if (suspected.length > 0 && random.next() < CALLS_ONLY_P)
    return { ...kept, plan: callsOnly(parent, false, space.nodes[0]) };
  const begun = parent.faults.filter((fault) => fault.atMs <= atMs && fault.type !== preempt.type);
  if (begun.length > 0 && random.next() < SAME_FAULTS_P)
    return { ...kept, plan: withoutLead(withActions(endedAfter(parent, atMs), [])) };
  const latest = begun.sort((a, b) => a.atMs - b.atMs).slice(-1 - random.int(2));
  const faults = latest.length > 0 && suspected.length === 0 ? [...new Set(latest.map(sampledKindOf))] : space.faults;
  const [plan] = Array.from({ length: SAMPLED_FAULTS }, (_, index) =>
    generate({ ...space, api: undefined, faults }, `${index}-${seed}`),
  )
    .flatMap((each) => each ?? [])
    .sort((a, b) => estimatedCost(a) - estimatedCost(b));
  return plan && { ...kept, plan };
}

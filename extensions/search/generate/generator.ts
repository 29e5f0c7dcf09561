/** The plan generator of all searches: picks a trial's strategy, and completes its plan. */

import type { Plan } from '../../../domain/model/plan.ts';
import { hasNoneOf } from '../../../domain/slo/fault-kinds.ts';
import { GOLDEN_RATIO } from '../../../harness/plan/fault-shift.ts';
import { isCrash } from '../../../nemesis/registry.ts';
import { UserError } from '../../../util/errors.ts';
import { split } from '../../../util/rng.ts';
import { withLossesAfterBootstrap } from './after-bootstrap.ts';
import { withEarlyProposal } from './early-proposal.ts';
import { withFewerReads } from './fewer-reads.ts';
import { finishPlan, isService } from './finish-plan.ts';
import { withFixedMembers } from './fixed-members.ts';
import { samplesHostFailures, withHostFailures, withKillsFor } from './host-failures.ts';
import { withPreemption } from './preemption.ts';
import { withRejectRoutes } from './reject-routes.ts';
import { defaultStrategy, STRATEGIES } from './strategies/registry.ts';
import { hasSurvivors } from './survivors.ts';
import { type Draw, hasRole, isUnrestricted, type Strategy, systemOf, type Target } from './target.ts';

/** Stored with a search. Increase it whenever a seed yields other plans than in the last release. */
export const GENERATOR_REVISION = 2;

/** Weights are scaled down if they add up to more, so that the default strategy keeps some trials. */
const MAX_IN_TURN = 0.8;
/** About a minute of a service's search. */
const EARLY_TRIALS = 50;

/**
 * A trial's seed ends with its number. Multiples of the golden ratio cover [0, 1) evenly however few they are, so that
 * even a short search has each strategy in proportion to its weight.
 */
export function drawOf(seed: string): Draw {
  const [, search = seed, trial = '0'] = /^(.*)-(\d+)$/s.exec(seed) ?? [];
  const position = (split(search, 'strategies').next() + Number(trial) * GOLDEN_RATIO) % 1;
  return { seed, position, isEarly: Number(trial) < EARLY_TRIALS };
}

/** Yields the strategies that are chosen for a trial, in the order in which they are tried. */
function* chosenStrategies(target: Target, draw: Draw): Generator<readonly [Strategy, Draw]> {
  if (!isUnrestricted(target, draw.seed)) return;
  const weighted = STRATEGIES.map((strategy) => ({ strategy, weight: strategy.weight(target) }));
  const inTurn = weighted.reduce((sum, { strategy, weight }) => sum + (strategy.stream === undefined ? weight : 0), 0);
  let rest = draw.position * Math.max(1, inTurn / MAX_IN_TURN);
  for (const { strategy, weight } of weighted) {
    const roll = strategy.stream === undefined ? rest : split(draw.seed, strategy.stream).next();
    if (roll >= 0 && roll < weight) yield [strategy, { ...draw, position: roll / weight }];
    if (strategy.stream === undefined) rest -= weight;
  }
}

/** Returns undefined in place of a UserError, which means that the sampled options are infeasible. */
export function ifFeasible(generate: () => Plan | undefined): Plan | undefined {
  try {
    return generate();
  } catch (error) {
    if (error instanceof UserError) return undefined;
    throw error;
  }
}

/**
 * The same target and seed yield the same plan. Throws a UserError if it is infeasible. Check the result with
 * `isUsable`.
 */
export function generatePlan(target: Target, seed: string): Plan {
  const draw = drawOf(seed);
  for (const [strategy, own] of chosenStrategies(target, draw)) {
    const plan = planBy(strategy, target, own);
    if (plan !== undefined) return plan;
  }
  return complete(defaultStrategy(target).plan({ ...target, kinds: withKillsFor(target.kinds) }, draw), target);
}

/** Returns a strategy's complete plan, or undefined if it has none that the target allows. */
export function planBy(strategy: Strategy, target: Target, draw: Draw): Plan | undefined {
  const plan = ifFeasible(() => {
    const sampled = strategy.plan(target, draw);
    return sampled && hasNoneOf(sampled, target.excluded) ? complete(sampled, target) : undefined;
  });
  return plan !== undefined && isUsable(plan, target) && plan.faults.every(target.supports) ? plan : undefined;
}

/**
 * Whether the plan can be checked, and has only faults that the subjects are made for and that the user has not
 * excluded.
 */
export function isUsable(plan: Plan, { subjects, excluded }: Target): boolean {
  const isFixed = subjects.some(({ hasFixedMembers }) => hasFixedMembers);
  if (isFixed && plan.faults.some(({ type }) => type === 'add' || type === 'remove')) return false;
  return hasSurvivors(plan) && hasNoneOf(plan, excluded);
}

function complete(sampled: Plan, target: Target): Plan {
  const { catalog, isSimulated, space } = target;
  let plan = withCrashedHosts(isSimulated ? withFixedMembers(withEarlyProposal(sampled), catalog) : sampled, target);
  const system = systemOf(target);
  if (isSimulated && system !== undefined) plan = withFewerReads(plan, system);
  if (space.settings === 'production' && hasRole(target, 'membership') && !isService(target))
    plan = withLossesAfterBootstrap(plan, catalog);
  return finishPlan(withPreemption(withRejectRoutes(plan, target), target), target);
}

function withCrashedHosts(plan: Plan, target: Target): Plan {
  const { space, subjects, kinds, excluded, supports } = target;
  if (systemOf(target) === undefined && !samplesHostFailures(space, subjects)) return plan;
  // With fixed members, a leave becomes a kill, which may be excluded.
  if (!hasNoneOf(plan, excluded)) return plan;
  const converted = withHostFailures(plan, kinds, excluded);
  return converted.faults.filter(isCrash).every(supports) ? converted : plan;
}

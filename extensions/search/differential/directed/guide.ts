/**
 * Directs a search at the changed code, with feedback as in AFLGo (Böhme et al., CCS 2017) and Mallory (Meng et al.,
 * CCS 2023). It keeps the plans that run a changed block, come closest to one that has not run, or make the histories
 * differ, and has them varied. The rest of the time goes to the kinds of new plan that have done so most often.
 */

import type { Random } from '../../../../impl/protocol.ts';
import { split } from '../../../../util/rng.ts';
import type { CodeChange } from '../../../go/services/change/code-change.ts';
import { type Clue, type Pair, type PlanSource, planOf, type Recipe } from '../pair.ts';
import { clueAt, faultFeaturesOf } from '../smaller-plans.ts';

/** Each kind's weight and relative cost, before its results count. */
const KINDS = {
  calls: { weight: 0.3, cost: 1 },
  novel: { weight: 0.2, cost: 1.5 },
  faults: { weight: 0.2, cost: 2 },
  sample: { weight: 0.15, cost: 5 },
  variant: { weight: 0.1, cost: 2 },
} as const;
type Kind = keyof typeof KINDS;
const DISCARDED_COST = 0.2;
/**
 * Variants get up to this much more weight if new plans seldom reach a goal, and short plans until each action has been
 * called.
 */
const [RARE_GOAL_BONUS, FIRST_CALLS_BONUS] = [0.5, 0.6];
/** What a trial earns for its kind. */
const REWARD = { none: 0.15, reached: 0.5, differs: 1 };
const ACTIONS_PER_PLAN = 4;
/** The weights of goals. That of a block before a changed one halves with each step. */
const WEIGHT = { differs: 3, changed: 1, branch: 0.5 };
/** A goal that every plan reaches counts as if this fraction missed it. */
const MIN_RARITY = { differs: 0.3, block: 0.1 };
const DIFFERS = -1;

interface Parent {
  readonly pair: Pair;
  readonly clue: Clue;
}

/** A block, or DIFFERS. */
interface Goal {
  cheapest: Parent;
  latest: Parent;
  /** The new plans that have reached it. */
  hits: number;
  picks: number;
}

interface WeightedGoal {
  readonly goal: Goal;
  readonly weight: number;
}

/** Over the trials of one kind. */
type KindSums = Record<'started' | 'ended' | 'cost' | 'reward', number>;

export class Guide implements PlanSource {
  readonly #change: CodeChange;
  readonly #changed: ReadonlySet<number>;
  readonly #actions: readonly string[];
  readonly #random: Random;
  readonly #goals = new Map<number, Goal>();
  readonly #kinds = new Map<Kind, KindSums>();
  /** The actions that this round of short plans has not called yet. */
  #uncalled: string[] = [];
  readonly #triedFaults = new Map<string, number>();
  #called = 0;
  #unitCost: number | undefined;
  #samples = 0;
  #newPlans = 0;

  constructor(change: CodeChange, actions: readonly string[], seed: string) {
    this.#change = change;
    this.#changed = new Set(change.lines.flatMap(({ blocks }) => blocks));
    this.#actions = actions;
    this.#random = split(seed, 'guide');
    const kinds: Kind[] =
      actions.length > 0 ? ['calls', 'novel', 'faults', 'sample', 'variant'] : ['novel', 'faults', 'variant'];
    for (const kind of kinds) this.#kinds.set(kind, { started: 0, ended: 0, cost: 0, reward: 0 });
  }

  next(): ReturnType<PlanSource['next']> {
    const goals = this.#weightedGoals();
    const kind = this.#nextKind(goals);
    const sums = this.#kinds.get(kind) as KindSums;
    sums.started++;
    return {
      recipe: this.#recipeOf(kind, goals),
      end: (pair) => {
        // A discarded plan costs a little, so that a kind without any valid plan cannot take every turn.
        sums.cost += pair?.cost ?? DISCARDED_COST * (this.#unitCost ?? 1);
        sums.reward += pair === undefined ? 0 : this.#add(pair, kind !== 'variant');
        sums.ended++;
        if (pair !== undefined) this.#unitCost ??= pair.cost / KINDS[kind].cost;
      },
    };
  }

  /** Weighted fair queueing: returns the kind that will have had the least of its share after its next trial. */
  #nextKind(goals: readonly WeightedGoal[]): Kind {
    const rarity = Math.max(0, ...goals.map(({ goal }) => 1 - goal.hits / this.#newPlans));
    const bonus = {
      variant: RARE_GOAL_BONUS * rarity,
      calls: this.#called < this.#actions.length ? FIRST_CALLS_BONUS : 0,
    };
    const usage = [...this.#kinds].map(([kind, { started, ended, cost, reward }]) => {
      const weight =
        (KINDS[kind].weight + { novel: 0, faults: 0, sample: 0, ...bonus }[kind]) *
        ((reward + REWARD.reached) / (ended + 1));
      const meanCost = (cost + KINDS[kind].cost * (this.#unitCost ?? 1)) / (ended + 1);
      const isDue = kind !== 'variant' || goals.length > 0;
      return { kind, used: isDue ? (cost + (started - ended + 1) * meanCost) / weight : Infinity };
    });
    return usage.reduce((a, b) => (b.used < a.used ? b : a)).kind;
  }

  #recipeOf(kind: Kind, goals: readonly WeightedGoal[]): Recipe {
    if (kind === 'sample' || kind === 'faults') return { type: kind, index: this.#samples++ };
    if (kind === 'novel') return { type: kind, tried: this.#triedFaults };
    if (kind === 'calls') {
      if (this.#uncalled.length === 0) this.#uncalled = [...this.#random.sample(this.#actions, this.#actions.length)];
      this.#called += ACTIONS_PER_PLAN;
      return { type: kind, actions: this.#uncalled.splice(0, ACTIONS_PER_PLAN) };
    }
    let rest = this.#random.next() * goals.reduce((sum, { weight }) => sum + weight, 0);
    const { goal } = goals.find(({ weight }, index) => {
      rest -= weight;
      return rest <= 0 || index === goals.length - 1;
    }) as WeightedGoal;
    goal.picks++;
    const { pair, clue } = this.#random.next() < 0.5 ? goal.cheapest : goal.latest;
    return { type: kind, parent: planOf(pair), clue };
  }

  /** Returns the trial's reward. */
  #add(pair: Pair, isNewPlan: boolean): number {
    for (const feature of faultFeaturesOf(pair.plans.old))
      this.#triedFaults.set(feature, (this.#triedFaults.get(feature) ?? 0) + 1);
    const reached = [...pair.reached];
    const hasReached = reached.some(([block]) => this.#changed.has(block));
    // Otherwise only the text of a known failure differs, as by an address in it.
    const divergesAtMs = hasReached || this.#change.guards === undefined ? pair.divergesAtMs : undefined;
    if (divergesAtMs !== undefined) reached.push([DIFFERS, divergesAtMs]);
    for (const [key, atMs] of reached) {
      const parent = { pair, clue: clueAt(pair.new, atMs) };
      const goal = this.#goals.getOrInsertComputed(key, () => ({
        cheapest: parent,
        latest: parent,
        hits: 0,
        picks: 0,
      }));
      if (pair.cost < goal.cheapest.pair.cost) goal.cheapest = parent;
      goal.latest = parent;
      goal.hits += Number(isNewPlan);
    }
    this.#newPlans += Number(isNewPlan);
    return REWARD[divergesAtMs !== undefined ? 'differs' : hasReached ? 'reached' : 'none'];
  }

  /** A goal that few plans reach weighs more, and one that has been tried often less. */
  #weightedGoals(): WeightedGoal[] {
    const weights = new Map<number, number>([[DIFFERS, WEIGHT.differs]]);
    for (const block of this.#changed) weights.set(block, WEIGHT.changed);
    for (const block of this.#change.branches) weights.set(block, WEIGHT.branch);
    // The map grows while it is read: this walks back from each block that has not run, up to those that have.
    for (const [block, weight] of weights) {
      if (this.#goals.has(block)) continue;
      for (const earlier of this.#change.predecessors.get(block) ?? [])
        if (!weights.has(earlier)) weights.set(earlier, weight / 2);
    }
    return [...weights].flatMap(([key, weight]) => {
      const goal = this.#goals.get(key);
      if (goal === undefined) return [];
      const rarity = Math.max(key === DIFFERS ? MIN_RARITY.differs : MIN_RARITY.block, 1 - goal.hits / this.#newPlans);
      return [{ goal, weight: (weight * rarity ** 2) / Math.sqrt((1 + goal.hits) * (1 + goal.picks)) }];
    });
  }
}

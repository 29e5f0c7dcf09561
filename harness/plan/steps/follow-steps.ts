/**
 * The model of steps: follows them from the first to the last, as the run will. It refuses a step that cannot work
 * after any of the seed's possible choices, and decides what the plan says for the choices that this seed makes.
 */
import { stepKey } from '../../../domain/model/plans/steps.ts';
import { split } from '../../../util/rng.ts';
import { activeError, checkTogether } from './check-together.ts';
import { type ClusterState, distinct, initialState, type OpenFault } from './cluster-state.ts';
import type { FaultDrafts } from './fault-drafts.ts';
import { followHeal } from './follow-heal.ts';
import { followInjection } from './follow-injection.ts';
import { followWait } from './follow-wait.ts';
import { atStep, leavesOf, type RequestedStep } from './requested-steps.ts';
import type { Outcome, StepContext } from './step-context.ts';

/** Choices multiply the states. After so many steps, or beyond so many states, only some are followed further. */
const EXPLORED = { states: 64, steps: 20_000 } as const;

type States = readonly ClusterState[];
type Repetition = readonly number[];

export interface FollowedSteps {
  /** For a step that this seed runs. `before` is the state at its start. */
  outcomeOf(one: RequestedStep, repetition: Repetition): Outcome & { readonly before: ClusterState };
  /** For `oneOf` and `inTurn`. */
  branchOf(one: RequestedStep, repetition: Repetition): number;
  /** The positions of the faults that a later step may end for only some of their victims. */
  readonly divided: ReadonlySet<string>;
  readonly last: ClusterState;
}

/** Throws a UserError that names the step. */
export function followSteps(steps: readonly RequestedStep[], drafts: FaultDrafts, seed: string): FollowedSteps {
  const context = { drafts, leaves: steps.flatMap(leavesOf), beside: [] };
  const start = [initialState(drafts.initial)];
  new Walk(undefined).sequence(start, steps, [], context);
  const walk = new Walk(seed);
  const [last] = walk.sequence(start, steps, [], context);
  const outcomes = [...walk.outcomes.values()];
  return {
    outcomeOf: (one, repetition) => walk.outcomes.get(keyOf(one, repetition)) as Outcome & { before: ClusterState },
    branchOf: (one, repetition) => walk.branches.get(keyOf(one, repetition)) ?? 0,
    divided: new Set(outcomes.flatMap(({ release }) => release?.partial ?? [])),
    last: last as ClusterState,
  };
}

const keyOf = ({ type, step }: RequestedStep, repetition: Repetition): string => stepKey(type, { step, repetition });

class Walk {
  readonly outcomes = new Map<string, Outcome & { readonly before: ClusterState }>();
  readonly branches = new Map<string, number>();
  /** If undefined, every choice is made. */
  readonly #seed: string | undefined;
  #stepsLeft: number = EXPLORED.steps;

  constructor(seed: string | undefined) {
    this.#seed = seed;
  }

  sequence(states: States, steps: readonly RequestedStep[], repetition: Repetition, context: StepContext): States {
    return steps.reduce((before, one) => atStep(one, () => this.#step(before, one, repetition, context)), states);
  }

  #step(states: States, one: RequestedStep, repetition: Repetition, context: StepContext): States {
    switch (one.type) {
      case 'sequence':
        return this.sequence(states, one.steps, repetition, context);
      case 'repeat':
        return this.#repeat(states, one.count, (before, index) =>
          this.sequence(before, one.steps, [...repetition, index + 1], context),
        );
      case 'oneOf':
      case 'inTurn':
        return this.#few(
          states.flatMap((state) =>
            this.#choices(state, one, one.steps.length, repetition).flatMap((index) => {
              const turn = one.type === 'inTurn' && { [one.step]: (index + 1) % one.steps.length };
              const chosen = { ...state, turns: { ...state.turns, ...turn } };
              return this.sequence([chosen], one.steps.slice(index, index + 1), repetition, context);
            }),
          ),
        );
      case 'together':
        checkTogether(one.steps);
        return this.#few(states.flatMap((state) => this.#together(state, one.steps, repetition, context)));
      default:
        this.#stepsLeft -= states.length;
        return states.map((before) => {
          const outcome = followStep(before, one, context);
          if (this.#seed !== undefined) this.outcomes.set(keyOf(one, repetition), { ...outcome, before });
          return outcome.state;
        });
    }
  }

  #choices({ turns }: ClusterState, one: RequestedStep, count: number, repetition: Repetition): number[] {
    const next = turns[one.step];
    if (this.#seed === undefined) return next === undefined ? [...Array(count).keys()] : [next];
    const index = next ?? split(this.#seed, 'step', one.step, repetition.join()).int(count);
    this.branches.set(keyOf(one, repetition), index);
    return [index];
  }

  #repeat(start: States, count: number, once: (states: States, index: number) => States): States {
    const [all, seen] = [[start], new Map<string, number>()];
    for (let index = 0; index < count; index++) {
      const states = all[index] ?? [];
      if (this.#seed === undefined) {
        // From here on the repetitions go through states that have been checked.
        const key = JSON.stringify(states.map((state) => JSON.stringify(state)).sort());
        const first = seen.get(key);
        if (first !== undefined) return all[first + ((count - first) % (index - first))] ?? [];
        seen.set(key, index);
      }
      all.push(this.#few(once(states, index)));
    }
    return all[count] ?? [];
  }

  /** Each branch starts with the same faults and removals. It may use the members and names of those before it. */
  #together(start: ClusterState, branches: readonly RequestedStep[], repetition: Repetition, context: StepContext) {
    return branches.reduce<States>(
      (merged, branch) => {
        const beside = [...context.beside, ...branches.filter((other) => other !== branch)];
        const ends = merged.flatMap((soFar) => {
          const { members, deployments, labels, turns } = soFar;
          const size = start.size + members.length - start.members.length;
          const own = { ...start, members, deployments, labels, turns, size, isBranchIdle: true };
          const after = this.sequence([own], [branch], repetition, { ...context, beside });
          return after.map((end) => joined(branch, { start, soFar, own, end }));
        });
        return this.#few(ends);
      },
      [start],
    );
  }

  #few(states: States): States {
    return distinct(states).slice(0, this.#stepsLeft > 0 ? EXPLORED.states : 1);
  }
}

/** Adds what one branch did, from `own` to `end`, to what the branches before it did since `start`. */
function joined(
  branch: RequestedStep,
  { start, soFar, own, end }: Record<'start' | 'soFar' | 'own' | 'end', ClusterState>,
): ClusterState {
  const hasOwn = (state: ClusterState): boolean => state.recent !== start.recent;
  const isOfBranch = ({ step }: OpenFault): boolean => `${step}.`.startsWith(`${branch.step}.`);
  const isAmong = (faults: readonly OpenFault[], { step }: OpenFault) => faults.some((fault) => fault.step === step);
  const others = soFar.open.filter((fault) => !isAmong(start.open, fault) || isAmong(end.open, fault));
  return {
    ...end,
    removed: [...new Set([...soFar.removed, ...end.removed])],
    size: Math.max(1, soFar.size + end.size - own.size),
    // One branch may have ended a fault of another.
    open: distinct([...others, ...end.open.filter(isOfBranch)].map((fault) => ({ ...fault, isUncertain: true }))),
    recent: hasOwn(end) ? [...(hasOwn(soFar) ? soFar.recent : []), ...end.recent] : soFar.recent,
    hasHadFault: soFar.hasHadFault || end.hasHadFault,
    isBranchIdle: soFar.isBranchIdle && end.isBranchIdle,
    versions: end.versions.upgraded === start.versions.upgraded ? soFar.versions : end.versions,
  };
}

function followStep(state: ClusterState, one: RequestedStep, context: StepContext): Outcome {
  switch (one.type) {
    case 'inject':
      return followInjection(state, one, context);
    case 'wait':
      return followWait(state, one, context);
    case 'heal':
      return followHeal(state, one, context);
    case 'check':
    case 'checkpoint':
      if (state.open[0] !== undefined) throw activeError(one, state.open[0], 'add heal before it');
      return { state };
    default:
      return { state };
  }
}

/**
 * Makes the runs of a scenario take turns among the victims that its faults draw at random. A few runs then cover the
 * first member, which is the seed of the others, and other members, whatever the scenario's seed. `doctor`, `init` and
 * `test` so meet the same kinds of victim.
 */

import { split } from '../../../util/rng.ts';
import { VARIANT_COUNT } from '../../plan/variants.ts';
import { victimsOf } from '../../plan/victims.ts';
import { MAX_MEMBERS } from '../budget/repeated-plans.ts';
import type { PlannedGate } from '../multi-run/plan-gate.ts';

export type Sides = Pick<PlannedGate, 'after' | 'runs' | 'maxRuns'> & {
  readonly before?: PlannedGate['before'] | undefined;
  readonly minRuns?: number | undefined;
};

const DRAWS_PER_MEMBER = 8;
/** Fault times are stratified by the run's number. Each prefix of this order is spread over the ten strata. */
const ORDER = [1, 8, 5, 2, 9, 6, 3, 10, 7, 4];

/**
 * Each run gets the plan of a later run with the same variant and stratum of fault shifts, if that has a victim whose
 * turn it is. The first keeps its own.
 */
export function withRotatedVictims<Planned extends Sides>(planned: Planned): Planned {
  const { before, after, runs, minRuns = runs, maxRuns } = planned;
  const first = after.planOf(1);
  const names = first.members.map(({ name }) => name);
  const inOrder = (run: number): number => (minRuns < runs ? (ORDER[run - 1] ?? run) : run);
  const renumbered = (numberOf: (run: number) => number): Planned => {
    const renumber = (side: Sides['after']) => ({
      ...side,
      planOf: (run: number) => side.planOf(numberOf(run)),
      drawnPlanOf: side.planOf,
    });
    return { ...planned, before: before && renumber(before), after: renumber(after) };
  };
  // Steps choose their victims during the run.
  if (first.steps !== undefined || names.length > MAX_MEMBERS || victimsOf(first).length === 0)
    return renumbered(inOrder);
  const stride = runs * Math.ceil(maxRuns / runs) * (first.variant === undefined ? 1 : VARIANT_COUNT);
  // In a fixed order, a variant could get the same victim in every round. The first member still comes early.
  const random = first.variant && split(first.seed, 'victims');
  const inTurn = (members: string[]): string[] => {
    const next = members.splice(0, VARIANT_COUNT - 1);
    return [...(random?.shuffle(next) ?? next), ...members];
  };
  const numbers = [1];
  let waiting = inTurn(names.filter((name) => !victimsOf(first).includes(name)));
  let isFixed = false;
  const draw = (run: number): number => {
    const [wanted = ''] = waiting;
    const seen = new Set<string>();
    for (let count = 0, draws = 0; draws < DRAWS_PER_MEMBER * names.length && !isFixed; count++) {
      // An SLO can add runs beyond the stride, and each needs a seed of its own.
      if (numbers.includes(run + count * stride)) continue;
      const victims = victimsOf(after.planOf(run + count * stride));
      draws++;
      seen.add(victims.join());
      if (!victims.includes(wanted)) continue;
      waiting = waiting.filter((name) => !victims.includes(name));
      return run + count * stride;
    }
    // The scenario names its victims, or never hits this member.
    isFixed = seen.size <= 1;
    waiting.shift();
    let unused = run;
    while (numbers.includes(unused)) unused += stride;
    return unused;
  };
  const numberOf = (run: number): number => {
    while (numbers.length < run) {
      if (waiting.length === 0) waiting = inTurn([...names]);
      numbers.push(draw(inOrder(numbers.length + 1)));
    }
    return numbers[run - 1] ?? run;
  };
  return renumbered(numberOf);
}

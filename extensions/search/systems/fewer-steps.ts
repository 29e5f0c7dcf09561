/** Removes faults from a plan with steps. A fault's steps reach from the `check` before it to the one after it. */
import { type PlannedStep, singleSteps, WARM_UP } from '../../../domain/model/plans/steps.ts';

const faultsIn = (steps: readonly PlannedStep[]): string[] =>
  singleSteps(steps).flatMap((step) => (step.type === 'inject' ? step.faults : []));

function partsOf(steps: readonly PlannedStep[]): PlannedStep[][] {
  const parts: PlannedStep[][] = [[]];
  for (const step of steps) {
    parts.at(-1)?.push(step);
    if (step.type === 'check') parts.push([]);
  }
  return parts;
}

/** Returns sets of faults to try without, each with a name: halves of the recoveries, then their halves, and so on. */
export function recoveryRemovals(steps: readonly PlannedStep[]): [name: string, ids: string[]][] {
  const all = partsOf(steps)
    .map(faultsIn)
    .filter(({ length }) => length > 0);
  const halves = (from: number, until: number): [string, string[]][] => {
    if (until - from < 2) return [];
    const middle = Math.ceil((from + until) / 2);
    const removal = (start: number, end: number): [string, string[]] => [
      end - start === 1 ? `recovery ${end}` : `any of the recoveries ${start + 1} to ${end}`,
      all.slice(start, end).flat(),
    ];
    return [removal(middle, until), removal(from, middle), ...halves(middle, until), ...halves(from, middle)];
  };
  return halves(0, all.length);
}

export function stepsWithout(steps: readonly PlannedStep[], ids: readonly string[]): PlannedStep[] {
  const without = (step: PlannedStep): PlannedStep =>
    step.type === 'together'
      ? { ...step, branches: step.branches.map((branch) => branch.map(without)) }
      : step.type === 'inject'
        ? { ...step, faults: step.faults.filter((id) => !ids.includes(id)) }
        : step;
  const warmUp = steps.filter((step) => step.type !== 'together' && step.step === WARM_UP);
  const isNeeded = (part: readonly PlannedStep[]): boolean =>
    faultsIn(part).length === 0 || faultsIn(part).some((id) => !ids.includes(id));
  // Later steps may use the name that a removed `pick` gave.
  const isPick = (step: PlannedStep): boolean => step.type === 'inject' && step.faults.length === 0;
  const parts = partsOf(steps.slice(warmUp.length));
  return [...warmUp, ...parts.flatMap((part) => (isNeeded(part) ? part.map(without) : part.filter(isPick)))];
}

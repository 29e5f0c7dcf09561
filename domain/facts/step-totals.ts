/** Adds up what each step did, from the executed plan and the counted effects. */
import { isPermanent, type PlannedFault } from '../../nemesis/registry.ts';
import { type SingleStep, WARM_UP } from '../model/plans/steps.ts';
import { countsOf, type StepTotal, type StepTotals, sumByStep } from '../model/results/step-totals.ts';
import { storedEffects } from '../model/results/stored-effects.ts';
import type { PropertyResult } from '../model/verdict.ts';
import type { CheckContext } from './checker.ts';
import { recoveriesOf } from './recovery/recoveries.ts';
import { victimsOfFault } from './victims.ts';

export function stepTotalsOf({ plan, facts }: CheckContext, properties: readonly PropertyResult[]): StepTotals {
  const { planned, begun, stoppedAt } = facts.steps;
  const runs = new Map(begun.map((run) => [run.step, run]));
  const injected = new Map(plan.faults.map((fault) => [fault.id, fault]));
  const effects = facts.effects && storedEffects(properties);
  const totalOf = (step: SingleStep): StepTotal => {
    const run = runs.get(step);
    const injection = run && step.type === 'inject' ? step : undefined;
    const faults = injection?.faults.flatMap((id) => injected.get(id) ?? []) ?? [];
    const counted = faults.flatMap(({ id }) => effects?.get(id) ?? []);
    const isCompleted = run?.end?.event === 'end';
    const ms = isCompleted ? (activeMs(faults) ?? recoveriesOf(facts).durationMs(run)) : 0;
    return {
      step: step.step,
      text: step.text,
      planned: 1,
      begun: Number(run !== undefined),
      completed: Number(isCompleted),
      timeouts: Number(run?.end?.event === 'timeout'),
      withoutEffect: Number(counted.length > 0 && counted.every(({ hit }) => hit === 0)),
      totalMs: ms,
      maxMs: ms,
      victims: countsOf(faults.flatMap((fault) => victimsOfFault(fault, injection?.select)).map((name) => [name, 1])),
      seen: countsOf(counted.map(({ what, met }) => [what, met])),
      affected: countsOf(counted.map(({ what, hit }) => [what, hit])),
    };
  };
  const totals = sumByStep(planned.filter(({ step }) => step !== WARM_UP).map(totalOf));
  if (stoppedAt === undefined) return { loadMs: plan.closing.healAtMs, totals };
  const [{ step, repetition, text }, { event, reason = event }] = [stoppedAt.step, stoppedAt.end];
  return { loadMs: plan.closing.healAtMs, totals, stop: { step, repetition, text, reason } };
}

/** A fault without `for` outlasts its step. */
function activeMs(faults: readonly PlannedFault[]): number | undefined {
  if (faults.every(isPermanent)) return undefined;
  return Math.max(...faults.map(({ untilMs }) => untilMs)) - Math.min(...faults.map(({ atMs }) => atMs));
}

/** Finds the SLOs that no run of a request can measure, whatever its seed. */

import { CONVERGENCE_METRICS } from '../../../domain/facts/metrics/declarations/convergence.ts';
import { checkedChannels } from '../../../domain/model/claims/channel-claims.ts';
import { conditionsOf } from '../../../domain/model/claims/conditions.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { whyUnmeasurable } from '../../../domain/slo/measurable.ts';
import type { Gap } from '../../../domain/slo/planned.ts';
import { type Slo, UNKNOWN_RUNS } from '../../../domain/slo/slo-file.ts';
import { UserError } from '../../../util/errors.ts';
import { isChoice, type RequestedStep } from '../../plan/steps/requested-steps.ts';
import { VARIANT_COUNT } from '../../plan/variants.ts';
import { type PlanSourceOptions, samplePlan } from '../options/plan-from-options.ts';
import type { Subject } from '../subjects/subject.ts';
import { adapterGap } from './unsupported-slos.ts';

export interface PlannedRequest {
  readonly subject: Subject;
  readonly cluster: string;
  planOf(run: number): Plan;
  /** Needed only if it has steps or a saved plan. */
  readonly planning?: PlanSourceOptions | undefined;
}

/** Returns lists without choices, which together have every step. */
function withEachChoice(steps: readonly RequestedStep[]): RequestedStep[][] {
  const forms = steps.map((one): RequestedStep[] => {
    if (!('steps' in one)) return [one];
    const lists = isChoice(one.type) ? one.steps.flatMap((each) => withEachChoice([each])) : withEachChoice(one.steps);
    return lists.map((list) => ({ ...one, steps: list }));
  });
  const length = Math.max(...forms.map((each) => each.length));
  return Array.from({ length }, (_, index) => forms.flatMap((each) => each[index % each.length] ?? []));
}

async function* possiblePlans({ subject, planOf, planning }: PlannedRequest): AsyncGenerator<Plan> {
  for (let run = 1; run <= VARIANT_COUNT; run++) yield planOf(run);
  const choices = planning?.steps === undefined ? [] : withEachChoice(planning.steps);
  if (choices.length > 1) for (const steps of choices) yield await samplePlan(subject, { ...planning, steps });
}

function gapOf(slo: Slo, plan: Plan, { subject, cluster }: PlannedRequest): Gap | undefined {
  // Convergence has parts that need no views.
  const reason = CONVERGENCE_METRICS.includes(slo.spec) ? undefined : adapterGap(slo, subject.only, plan);
  if (reason !== undefined) return { reason, fix: '', ...(slo.unsupported !== undefined && { isUnknown: true }) };
  const conditions = conditionsOf(plan, cluster);
  const channels = checkedChannels(plan, conditions, subject.registry.analyzerDeps.protocols);
  return whyUnmeasurable(slo, { plan, channels, conditions, isSimulated: cluster === 'sim' });
}

export async function unmeasurableSlos(slos: readonly Slo[], request: PlannedRequest): Promise<Map<Slo, Gap>> {
  const open = new Set(slos.filter(({ spec }) => spec !== UNKNOWN_RUNS));
  const gaps = new Map<Slo, Gap>();
  for await (const plan of possiblePlans(request)) {
    for (const slo of open) {
      const gap = gapOf(slo, plan, request);
      if (gap !== undefined) gaps.set(slo, gaps.get(slo) ?? gap);
      else for (const all of [open, gaps]) all.delete(slo);
    }
    if (open.size === 0) break;
  }
  return gaps;
}

/** `who` begins the message, as in `FILE:LINE: no scenario can`. */
export const unmeasurableError = (who: string, { name }: Slo, { reason, fix }: Gap): UserError =>
  new UserError(`${who} measure this SLO: ${reason}`, name, `${fix && `${fix}, or `}remove the SLO`);

/**
 * One SLO file serves many plans, so some of its SLOs may be for other ones. Rejects with a UserError if all are, or if
 * one would be unknown in every run.
 */
export async function checkSloFile(path: string, slos: readonly Slo[], request: PlannedRequest): Promise<void> {
  const gaps = [...(await unmeasurableSlos(slos, request))];
  const areAll = gaps.length === slos.filter(({ spec }) => spec !== UNKNOWN_RUNS).length;
  const found = gaps.find(([, { isUnknown }]) => isUnknown) ?? (areAll ? gaps[0] : undefined);
  if (found !== undefined) throw unmeasurableError(`${path}: the run cannot`, ...found);
}

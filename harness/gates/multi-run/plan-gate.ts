/** Resolves, plans and places both sides of a paired gate. */
import { checkByzantineClaims } from '../../app/options/byzantine-claims.ts';
import { resolvePlacement } from '../../app/options/plan-from-options.ts';
import type { ProtocolSet } from '../../app/protocol-registry.ts';
import { resolveBaseline } from '../../app/subjects/baseline.ts';
import { subjectOf } from '../../app/subjects/choose-subject.ts';
import { UserError } from '../../model/errors.ts';
import { levelOf } from '../../slo/compare.ts';
import { checkSameConditions, runConditionsOf } from '../../slo/conditions.ts';
import { PAIRED } from '../../slo/designs.ts';
import { lookAt } from '../../slo/looks.ts';
import { GATE_DEFAULTS, MAX_RUNS } from '../../slo/run-counts.ts';
import { type Gate, type GateSide, planSides } from './gate.ts';

export interface GateFlags {
  /** The values of `--against`, or the old side itself. */
  readonly against: readonly string[] | GateSide;
  readonly maxRuns?: number | undefined;
  readonly comparisons?: Gate['comparisons'];
}

export interface PlannedGate extends Pick<Gate, 'before' | 'after' | 'runs' | 'maxRuns'> {
  /** Warnings to show before the runs. */
  readonly notes: readonly string[];
}

/** Rejects with a UserError. */
export async function planGate(
  newer: GateSide,
  flags: GateFlags,
  protocols: ProtocolSet,
  write: (text: string) => void,
): Promise<PlannedGate> {
  const { runs = GATE_DEFAULTS.runs, planning, backend } = newer.request;
  const { maxRuns = Math.min(MAX_RUNS, GATE_DEFAULTS.budgetFactor * runs) } = flags;
  if (maxRuns < runs) throw new UserError('--max-runs is below --runs', String(maxRuns), `use at least ${runs}`);
  const { against } = flags;
  const older = 'subject' in against ? against : await resolveBaseline(against, newer.request, protocols);
  const [before, after] = await planSides(older, newer, runs);
  const plan = after.first;
  const subject = subjectOf(plan, newer.subject);
  const unchecked = checkByzantineClaims(subject, planning, after, runs);
  const target = await resolvePlacement(subject, backend, plan.members.length, write);
  const { cluster } = target;
  const oldSubject = subjectOf(before.first, older.subject);
  const baseline = await resolvePlacement(oldSubject, { ...backend, cluster }, plan.members.length, write);
  checkSameConditions(runConditionsOf(before.first, cluster), runConditionsOf(plan, cluster));
  return {
    runs,
    maxRuns,
    before: { target: baseline, planOf: before.at },
    after: { target, planOf: after.at },
    notes: [
      tooFewRunsWarning(runs, maxRuns, flags.comparisons),
      unchecked,
      after.configSummary,
      ...after.warnings(cluster),
    ].filter((note) => note !== undefined),
  };
}

/** About this many metrics vary between the runs of a real system. Only the runs show how many do. */
const USUAL_METRICS = 20;

function tooFewRunsWarning(runs: number, maxRuns: number, comparisons = 1): string | undefined {
  const isEnough = (last: number, metrics: number): boolean =>
    metrics * PAIRED.smallestP(last, last) <=
    levelOf({ comparisons, look: lookAt({ id: '', runs, maxRuns: last }, last) });
  let needed = maxRuns;
  while (!isEnough(needed, USUAL_METRICS)) needed++;
  if (needed === maxRuns) return undefined;
  const outcome = isEnough(maxRuns, 1) ? 'may end as unknown' : 'cannot pass';
  return `warning: too few runs to detect a regression (${maxRuns} of each build), so the gate ${outcome}; use --max-runs ${needed} or more`;
}

/** Resolves, plans and places both sides of a paired gate. */

import { nominalTimes } from '../../../domain/model/plan.ts';
import { checkSameConditions, runConditionsOf } from '../../../domain/slo/conditions.ts';
import { RUNS } from '../../../domain/slo/decision/levels.ts';
import { GATE_DEFAULTS, MAX_RUNS } from '../../../domain/slo/run-counts.ts';
import { UserError } from '../../../util/errors.ts';
import { checkByzantineClaims } from '../../app/options/byzantine-claims.ts';
import { generateSeed } from '../../app/options/parse-options.ts';
import { type PlannedRuns, resolvePlacement } from '../../app/options/plan-from-options.ts';
import type { RunRequest } from '../../app/options/run-request.ts';
import type { ProtocolSet } from '../../app/protocol-registry.ts';
import { resolveBaseline } from '../../app/subjects/baseline.ts';
import { subjectOf } from '../../app/subjects/choose-subject.ts';
import type { Subject } from '../../app/subjects/subject.ts';
import { planSupportedRuns } from '../../app/support/plan-supported-runs.ts';
import type { GateArm } from '../budget/run-gate.ts';

export interface GateSide {
  readonly subject: Subject;
  readonly request: RunRequest;
}

/**
 * Plans both sides with one seed. Default lengths and fault times follow the timers, so both get those of the slower
 * side.
 */
async function planSides(before: GateSide, after: GateSide, runs: number): Promise<[PlannedRuns, PlannedRuns]> {
  const planBoth = async (shared: RunRequest['planning']): Promise<[PlannedRuns, PlannedRuns]> => {
    const plan = ({ subject, request: { planning, backend } }: GateSide) =>
      planSupportedRuns(subject, { planning: { ...planning, ...shared }, backend }, runs);
    const newer = await plan(after);
    return [await plan(before), newer];
  };
  const { planning } = after.request;
  if (planning.plan !== undefined) return planBoth({});
  const seed = planning.seed ?? generateSeed();
  const own = await planBoth({ seed });
  const windowMs = runs < 2 ? undefined : Math.max(...own.map(({ timerWindowMs = 0 }) => timerWindowMs));
  const baselineTime = Math.max(...own.map(({ first }) => nominalTimes(first).healAtMs));
  return planBoth({ seed, baselineTime, faultShift: planning.faultShift ?? windowMs });
}

export interface GateFlags {
  /** The values of `--against`, or the old side itself. */
  readonly against: readonly string[] | GateSide;
  readonly maxRuns?: number | undefined;
}

export interface PlannedGate {
  readonly before: GateArm;
  readonly after: GateArm;
  readonly runs: number;
  readonly maxRuns: number;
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
    notes: [tooFewRunsWarning(maxRuns), unchecked, after.configSummary, ...after.warnings(cluster)].filter(
      (note) => note !== undefined,
    ),
  };
}

function tooFewRunsWarning(maxRuns: number): string | undefined {
  if (maxRuns >= RUNS.clusters) return undefined;
  const outcome = maxRuns < RUNS.toPass ? 'cannot pass' : 'may end as unknown';
  return `warning: too few runs to detect a regression (${maxRuns} of each build), so the gate ${outcome}; use --max-runs ${RUNS.clusters} or more`;
}

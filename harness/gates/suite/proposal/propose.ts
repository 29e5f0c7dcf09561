/** What the measured runs of a scenario suggest for its entry in hearsay.yaml. Pure. */

import type { Plan } from '../../../../domain/model/plan.ts';
import { repeatsFault } from '../../../../domain/model/plans/steps.ts';
import { type Expectation, expectationLabel } from '../../../../domain/model/results/expectation.ts';
import { causesFirst, evidenceOf } from '../../../../domain/model/results/harm.ts';
import type { RunVerdict } from '../../../../domain/model/verdict.ts';
import { prepareSlos } from '../../../../domain/slo/evaluate.ts';
import { expectableViolationsOf, verdictExpecting } from '../../../../domain/slo/expectations.ts';
import { MultiRunEvaluator, type SloOverRuns } from '../../../../domain/slo/over-runs.ts';
import { parseSlo, type Slo, UNKNOWN_RUNS } from '../../../../domain/slo/slo-file.ts';
import type { Bounds } from '../../../../impl/protocol.ts';
import { plural } from '../../../../util/format.ts';
import type { SloPercent } from './fit.ts';
import { proposeZeros } from './propose-amounts.ts';
import { proposeRecoveries } from './propose-recoveries.ts';
import { CANDIDATES, kindOfScenario, MIN_RUNS, type OmittedSlo, type ProposedSlo, proposeSlo } from './propose-slos.ts';

/** Marks what a person must decide. */
export const REVIEW = 'REVIEW';

export interface Proposal {
  readonly slos: readonly ProposedSlo[];
  readonly expect: readonly Expectation[];
  /** What has no threshold, and why. */
  readonly notes: readonly string[];
  /** Why `test` would not pass reliably, or would pass without thresholds. */
  readonly problem?: string | undefined;
  /** The names of the SLOs that the scenario inherits from its file, and that not every run met. */
  readonly unmet?: readonly string[] | undefined;
}

export interface MeasuredScenario {
  readonly runs: readonly RunVerdict[];
  readonly plan: Plan;
}

/** Returns the thresholds for all scenarios: a failure that no run of any scenario had must stay rare. */
export function proposeShared(scenarios: readonly MeasuredScenario[]): ProposedSlo[] {
  const all = scenarios.flatMap(({ runs }) => runs);
  const isDecided = (slo: ProposedSlo, { runs, plan }: MeasuredScenario): boolean =>
    runs.every(
      (run) =>
        run.verdict !== 'valid' ||
        evaluateProposed([slo], [run], plan).every((one) => one.status === 'met' || one.runs === 0),
    );
  return proposeZeros(all).filter((slo) => scenarios.every((each) => isDecided(slo, each)));
}

interface Wanted {
  readonly getsSlos?: boolean;
  /** No threshold exceeds these. */
  readonly bounds?: Bounds;
  readonly sloPercent?: SloPercent | undefined;
}

/** `plan` is that of any of the runs. */
export function propose(measured: readonly RunVerdict[], plan: Plan, wanted: Wanted = {}): Proposal {
  const { getsSlos = true } = wanted;
  const expect = expectationsFor(measured);
  const runs = measured.map((run) => verdictExpecting(run, expect));
  const counted = runs.filter((run) => run.isOverloaded !== true);
  const valid = counted.filter(({ verdict }) => verdict === 'valid');
  const unknown = describeRuns('unknown', counted);
  const overloaded = `the machine was overloaded in ${runs.length - counted.length} of ${plural(runs.length, 'run')}`;
  const invalid = describeRuns('invalid', runs);
  if (valid.length < (getsSlos && !repeatsFault(plan) ? MIN_RUNS : 1))
    return { slos: [], expect, notes: [], problem: invalid ?? unknown ?? overloaded };

  const slos: ProposedSlo[] = [];
  const notes = counted.length < runs.length ? [`${overloaded}, which are left out`] : [];
  for (const slo of getsSlos ? thresholdsFor(valid, plan, wanted) : []) {
    if ('reason' in slo) notes.push(`no SLO on ${slo.name}: ${slo.reason}`);
    else slos.push(slo);
  }
  const isUnknownRare = counted.length - valid.length <= counted.length / 5;
  if (unknown !== undefined && isUnknownRare)
    slos.push({ name: UNKNOWN_RUNS.name, threshold: '<= 2', comment: `${REVIEW}: ${unknown}` });
  return { slos, expect, notes, problem: invalid ?? (isUnknownRare ? undefined : unknown) };
}

function thresholdsFor(valid: readonly RunVerdict[], plan: Plan, wanted: Wanted): (ProposedSlo | OmittedSlo)[] {
  const { bounds = {}, sloPercent } = wanted;
  const kind = kindOfScenario(plan);
  if (kind === undefined) return [];
  if (kind !== 'steady' && repeatsFault(plan)) return proposeRecoveries(kind, valid, bounds, sloPercent);
  const isSimulated = valid.every(({ cluster }) => cluster === 'sim');
  return CANDIDATES[kind]
    .flatMap((each) => proposeSlo(each, valid, isSimulated, bounds) ?? [])
    .filter((slo) => 'reason' in slo || evaluateProposed([slo], valid, plan).every(({ status }) => status === 'met'));
}

/** Evaluates the thresholds as `test` would. */
export function evaluateProposed(
  proposed: readonly ProposedSlo[],
  runs: readonly RunVerdict[],
  plan: Plan,
): SloOverRuns[] {
  const slos = proposed.map(({ name, threshold }) => parseSlo(name, threshold, name, { workloads: [], channels: [] }));
  return evaluateSlos(slos, runs, plan);
}

/** Each run counts, because there are few. */
export function unmetSlos(slos: readonly Slo[], { runs, plan }: MeasuredScenario, { expect }: Proposal): string[] {
  const valid = runs
    .map((run) => verdictExpecting(run, expect))
    .filter((run) => run.verdict === 'valid' && !run.isOverloaded);
  return evaluateSlos(slos, valid, plan)
    .filter(({ status, runs, missed = 0 }) => runs > 0 && (status !== 'met' || missed > 0))
    .map(({ metric }) => metric);
}

function evaluateSlos(slos: readonly Slo[], runs: readonly RunVerdict[], plan: Plan): SloOverRuns[] {
  const [evaluate, evaluator] = [prepareSlos(slos, plan), new MultiRunEvaluator(slos)];
  for (const run of runs) evaluator.add({ ...run, ...evaluate(run) });
  return evaluator.end();
}

function expectationsFor(runs: readonly RunVerdict[]): Expectation[] {
  const byRun = runs.map((run) => new Map(expectableViolationsOf(run).map((each) => [expectationLabel(each), each])));
  return [...new Map(byRun.flatMap((found) => [...found]))].map(([label, { property, form, witness }]) => {
    const { length } = byRun.filter((found) => found.has(label));
    const kind = length === runs.length ? 'steady' : 'intermittent';
    return {
      property,
      form,
      reason: `${REVIEW}: ${kind}; init saw this in ${length} of ${plural(runs.length, 'run')}. ${witness}`,
    };
  });
}

/** Undefined if no run has the verdict. */
export function describeRuns(verdict: 'invalid' | 'unknown', runs: readonly RunVerdict[]): string | undefined {
  const found = runs.filter((run) => run.verdict === verdict);
  if (found.length === 0) return undefined;
  const property = causesFirst(found[0]?.properties ?? []).find((each) => each.verdict === verdict);
  const name = property?.reason.startsWith(property.name) ? '' : `${property?.name}: `;
  const details = property && [`${name}${property.reason}.`, ...evidenceOf(property.witness)].join(' ');
  const reason = details?.replace(/\.$/, '') ?? 'no property was checked';
  return `${verdict} in ${found.length} of ${plural(runs.length, 'run')}: ${reason}`;
}

/** Runs a suite without its SLOs, and makes a proposal for each scenario. Upgrades need two builds, and do not run. */

import type { Plan } from '../../../../domain/model/plan.ts';
import { checksIn, repeatsFault } from '../../../../domain/model/plans/steps.ts';
import type { RunVerdict } from '../../../../domain/model/verdict.ts';
import { InterruptedError } from '../../../../util/errors.ts';
import { EXIT } from '../../../../util/exit-codes.ts';
import { sumOf } from '../../../../util/statistics.ts';
import { ownCpuMs } from '../../../host/process-stat.ts';
import { withDefaultReadBack } from '../../../plan/read-back.ts';
import { VARIANT_COUNT } from '../../../plan/variants.ts';
import { concurrencyOf } from '../../runner/arm.ts';
import type { PlannedScenario } from '../plan-scenario.ts';
import { runSuite, type SuiteOptions } from '../run-suite.ts';
import type { Outcome, Scenario, Suite, SuiteResult } from '../suite.ts';
import { type Alternative, type Alternatives, firstOf, rejectionOf, type StandardScenarios } from './alternatives.ts';
import { clustersAtOnce, overheadCores, timesOf, upgradeCosts, wallMsOf } from './costs.ts';
import { type Cost, type Fit, fitToLimit, type SloPercent } from './fit.ts';
import { boundsOf } from './pace.ts';
import { type MeasuredScenario, type Proposal, propose, proposeShared, unmetSlos } from './propose.ts';
import { MIN_RECOVERIES } from './propose-recoveries.ts';
import { kindOfScenario, type ProposedSlo } from './propose-slos.ts';
import { countsOf, withCount } from './standard-steps.ts';

/** A host carries far fewer clusters of containers at once. */
export const MEASURED_RUNS = { processes: 10, containers: 5 } as const;

/** For an SLO on recoveries, however few a cluster has. */
const MAX_CLUSTERS = 5;

export interface Measured {
  readonly result: SuiteResult;
  readonly proposals: ReadonlyMap<string, Proposal>;
  /** The thresholds for all scenarios. */
  readonly shared: readonly ProposedSlo[];
  /** With the repetitions of `fit`. */
  readonly chosen: StandardScenarios;
  readonly fit: Fit;
  /** The adapter's `startMs` kept the clusters from running at once. */
  readonly isSerial: boolean;
}

/** A scenario of the user's, or one alternative of a standard scenario. */
interface Attempt {
  readonly scenario: Scenario;
  /** This alternative and the later ones. */
  readonly alternatives: readonly Alternative[];
  /** Why each earlier one was rejected. */
  readonly rejections: readonly string[];
}

const labelOf = ({ scenario: { name }, rejections: { length } }: Attempt): string =>
  length === 0 ? name : `${name}.${length + 1}`;

const getsSlos = ({ alternatives: [first] }: Attempt): boolean => first === undefined || first.getsSlos === true;

const wasInterrupted = (outcome: Outcome): boolean =>
  'series' in outcome ? outcome.series.runs.interruptedOf !== undefined : outcome.exitCode === EXIT.interrupted;

/** `suiteWith` returns the user's scenarios together with these standard ones. */
export async function measureSuite(
  standard: Alternatives,
  suiteWith: (chosen: StandardScenarios) => Suite,
  options: SuiteOptions,
): Promise<Measured> {
  const chosen = { ...firstOf(standard) };
  const suite = suiteWith(chosen);
  const [sides, runs] = [new Map<string, PlannedScenario['after']>(), new Map<string, RunVerdict[]>()];
  const [errors, wallsMs] = [new Map<string, string>(), new Map<string, number[]>()];
  let attempts = suite.scenarios
    .filter(({ upgrade }) => upgrade === undefined)
    .map((scenario): Attempt => {
      const own = standard[scenario.name];
      return { scenario, alternatives: Array.isArray(own) ? own : [], rejections: [] };
    });
  const hasContainers = suite.scenarios.some(
    ({ options: { image, cluster } }) => image !== undefined || cluster === 'docker',
  );
  const count = options.runs ?? MEASURED_RUNS[hasContainers ? 'containers' : 'processes'];
  const sideOf = (attempt: Attempt) => sides.get(labelOf(attempt)) as PlannedScenario['after'];
  const measuredOf = (attempt: Attempt): MeasuredScenario => ({
    runs: runs.get(labelOf(attempt)) ?? [],
    plan: sideOf(attempt).planOf(1),
  });

  /** Returns the attempt itself, the one that replaces it, or none. */
  function judge(attempt: Attempt): Attempt[] {
    const {
      alternatives,
      scenario: { name },
    } = attempt;
    if (!sides.has(labelOf(attempt))) return [attempt];
    const rejection = rejectionOf(alternatives, measuredOf(attempt), errors.get(labelOf(attempt)));
    if (rejection === undefined) return [attempt];
    const rejections = [...attempt.rejections, rejection.reason];
    chosen[name] = rejection.rest[0]?.options ?? rejections.join('; ');
    const next = suiteWith(chosen).scenarios.filter((each) => each.name === name);
    return next.map((scenario) => ({ scenario, alternatives: rejection.rest, rejections }));
  }
  const pending = (among: readonly Attempt[]): Scenario[] =>
    among
      .filter((each) => !sides.has(labelOf(each)))
      .map((each) => ({ ...each.scenario, name: labelOf(each), slos: [], sharedSlos: [] }));

  const cpuBeforeMs = ownCpuMs();
  const result = await runSuite(
    {
      ...suite,
      timeLimitMs: undefined,
      scenarios: pending(attempts.filter(({ alternatives }) => !alternatives[0]?.runsLast)),
    },
    {
      ...options,
      runs: count,
      adjust(planned) {
        const attempt = attempts.find((each) => labelOf(each) === planned.scenario.name) as Attempt;
        const adjusted = withTimedWrites(planned);
        const runs = runsOf(attempt, planned.after.planOf(1), count);
        return { ...adjusted, runs, maxRuns: runs };
      },
      onPlanned(planned, suite) {
        for (const { scenario, after } of planned) sides.set(scenario.name, after);
        options.onPlanned?.(planned, suite);
      },
      onRun(verdict, position) {
        runs.getOrInsertComputed(position.scenario, () => []).push(verdict);
        for (const ms of wallMsOf(verdict)) wallsMs.getOrInsertComputed(position.scenario, () => []).push(ms);
        options.onRun(verdict, position);
      },
      scenariosAfter(label) {
        const at = attempts.findIndex((each) => labelOf(each) === label);
        const next = judge(attempts[at] as Attempt);
        attempts = attempts.toSpliced(at, 1, ...next);
        return pending(next);
      },
      moreScenarios(outcomes) {
        if (outcomes.some(wasInterrupted))
          throw Object.assign(new InterruptedError(), { message: 'interrupted; repeat the command to resume' });
        for (const each of outcomes) if ('error' in each) errors.set(each.name, each.error);
        // If no cluster has started, a simpler scenario would not help.
        attempts = errors.size < outcomes.length ? attempts.flatMap(judge) : [];
        return pending(attempts);
      },
    },
  );
  const proposalOf = (attempt: Attempt, sloPercent?: SloPercent): Proposal => {
    const { runs, plan } = measuredOf(attempt);
    return propose(runs, plan, { getsSlos: getsSlos(attempt), bounds: boundsOf(sideOf(attempt)), sloPercent });
  };
  const overhead = overheadCores(
    ownCpuMs() - cpuBeforeMs,
    [...sides].map(([label, { planOf }]) => ({
      own: { runs: runs.get(label) ?? [], plan: planOf(1) },
      wallMs: sumOf(wallsMs.get(label) ?? []),
    })),
  );
  const parallelOf = ({ scenario }: Attempt) => options.parallel ?? scenario.options.parallel;
  const costs = attempts.map((attempt): Cost => {
    const [own, { name, slos }] = [measuredOf(attempt), attempt.scenario];
    const { usual, counts } = repetitionsOf(attempt, own.plan);
    const hasSlos = slos.length + proposalOf(attempt).slos.length > 0;
    return {
      name,
      usual,
      counts,
      kind: hasSlos ? (repeatsFault(own.plan) ? 'recoveries' : 'runs') : 'other',
      hasStrictSlo: kindOfScenario(own.plan) === 'partition',
      ...timesOf(own.runs, wallsMs.get(labelOf(attempt)) ?? [], usual),
      atOnce: clustersAtOnce(own, concurrencyOf(sideOf(attempt).target, parallelOf(attempt)), overhead),
    };
  });
  const fit = fitToLimit(
    [...costs, ...suite.scenarios.flatMap((each) => upgradeCosts(each, costs))],
    suite.timeLimitMs,
  );
  for (const [name, count] of fit.repetitions) {
    const own = chosen[name];
    if (typeof own === 'object' && own.steps !== undefined)
      chosen[name] = { ...own, steps: withCount(own.steps, count) };
  }
  const proposals = new Map<string, Proposal>();
  for (const attempt of attempts) {
    const { name, sharedSlos } = attempt.scenario;
    const own = measuredOf(attempt);
    const proposal = proposalOf(attempt, fit.sloPercent);
    proposals.set(name, {
      ...proposal,
      problem: errors.get(labelOf(attempt)) ?? proposal.problem,
      notes: [...attempt.rejections.map((reason) => `simplified: ${reason}`), ...proposal.notes],
      unmet: unmetSlos(sharedSlos, own, proposal),
    });
  }
  const isSerial = attempts.some(
    (each) => parallelOf(each) === undefined && sideOf(each).target.subject.startMs !== undefined,
  );
  return { result, proposals, shared: proposeShared(attempts.map(measuredOf)), chosen, fit, isSerial };
}

/** A scenario of the user's keeps its repetitions. */
function repetitionsOf({ scenario, alternatives: [first] }: Attempt, plan: Plan): Pick<Cost, 'usual' | 'counts'> {
  if (first !== undefined) return countsOf(scenario.name, first.options.steps);
  const usual = Math.max(1, checksIn(plan));
  return { usual, counts: [usual] };
}

/** A cluster that repeats its fault is worth several runs, and a scenario without SLOs must only show that it works. */
function runsOf(attempt: Attempt, plan: Plan, count: number): number {
  // A test must not be the first to meet a variant, or a form of the violation that ended the steps.
  if (plan.variant !== undefined) return Math.max(count, VARIANT_COUNT);
  if (plan.steps === undefined && attempt.rejections.length > 0) return count;
  if (!getsSlos(attempt)) return Math.ceil(count / 5);
  if (!repeatsFault(plan)) return count;
  // One cluster is spare, since a run that is overloaded or unknown does not count.
  const forRecoveries = Math.min(MAX_CLUSTERS, Math.ceil(MIN_RECOVERIES / Math.max(1, checksIn(plan))) + 1);
  return Math.max(2, Math.ceil(count / 3), forRecoveries);
}

/** A simulated store is read back only for an SLO on write propagation, which is yet to be proposed. */
function withTimedWrites(planned: PlannedScenario): PlannedScenario {
  const { target, planOf } = planned.after;
  if (target.cluster !== 'sim' || kindOfScenario(planOf(1)) !== 'steady') return planned;
  const { protocols } = target.subject.choices;
  return { ...planned, after: { target, planOf: (run) => withDefaultReadBack(planOf(run), protocols) } };
}

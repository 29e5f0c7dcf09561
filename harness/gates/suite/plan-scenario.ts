/** Turns a scenario into what the runner executes. No member is started. */
import { stringify } from 'yaml';
import { checkByzantineClaims } from '../../app/options/byzantine-claims.ts';
import { resolvePlacement } from '../../app/options/plan-from-options.ts';
import { type LoadedSlos, slosForPlan } from '../../app/options/read-slo.ts';
import { subjectOf } from '../../app/subjects/choose-subject.ts';
import { planSupportedRuns } from '../../app/support/plan-supported-runs.ts';
import { resolveOptions } from '../../library/resolve-options.ts';
import { UserError } from '../../model/errors.ts';
import { repeatsFault } from '../../model/plans/steps.ts';
import { hasVariants, VARIANT_COUNT } from '../../plan/variants.ts';
import { GATE_DEFAULTS } from '../../slo/run-counts.ts';
import { thresholdsByName } from '../../slo/slo-file.ts';
import type { Gate, GateSide } from '../multi-run/gate.ts';
import { type GateFlags, type PlannedGate, planGate } from '../multi-run/plan-gate.ts';
import { checkProfile } from './file/unused-keys.ts';
import { withFollowUps } from './follow-up.ts';
import { withRotatedVictims } from './rotate-victims.ts';
import { runCountsOf } from './run-counts.ts';
import type { Scenario } from './suite.ts';

export const DEFAULT_RUNS = 3;
const DEFAULT_SLO_BUDGET_MS = 15 * 60_000;

export interface ScenarioFlags extends Pick<GateFlags, 'maxRuns'> {
  readonly against?: GateFlags['against'] | undefined;
  /** Overrides the scenario's. */
  readonly runs?: number | undefined;
  /** Used unless the scenario has a seed or a saved plan. */
  readonly seed: string;
  log(line: string): void;
}

/** A series, or with `before` a paired gate. */
export interface PlannedScenario
  extends Omit<PlannedGate, 'before'>,
    Pick<Gate, 'minRuns' | 'stopsAtViolation' | 'followUp' | 'isRepeated' | 'sloBudget'> {
  readonly scenario: Scenario;
  readonly before?: PlannedGate['before'] | undefined;
  readonly parallel: number | undefined;
}

/** Rejects with a UserError if the subject or this host does not support the scenario. */
export async function planScenario(scenario: Scenario, flags: ScenarioFlags): Promise<PlannedScenario> {
  const { options } = scenario;
  const { against, maxRuns } = flags;
  if (against !== undefined && options.attach !== undefined)
    throw new UserError('an attached cluster cannot run another revision', options.attach, 'leave --against out');
  checkSubjectIsNamed(options);
  const seed = options.seed ?? (options.plan === undefined ? flags.seed : undefined);
  const { subject, request, protocols } = await resolveOptions({ ...options, seed });
  const unused = checkProfile(scenario, subject);
  // The few runs that suffice for SLOs could never show a significant difference.
  const fewest = against === undefined ? 1 : GATE_DEFAULTS.runs;
  const runs = flags.runs ?? Math.max(request.runs ?? (hasVariants(options) ? VARIANT_COUNT : DEFAULT_RUNS), fewest);
  // A flag or the top of the file can ask for one run of every scenario. The first variant changes nothing.
  const planning = runs === 1 ? { ...request.planning, vary: undefined } : request.planning;
  const side = { subject, request: { ...request, planning, runs } };
  const write = (text: string): void => flags.log(text.trimEnd());
  const planned = await (against === undefined
    ? planSeries(side, runs, write)
    : planGate(side, { against, maxRuns, comparisons: scenario.scenariosInFile }, protocols, write));
  const { target, planOf } = planned.after;
  const plan = planOf(1);
  const slos = await slosForPlan([...scenario.sharedSlos, ...scenario.slos], plan, target.subject);
  const drawn: PlannedScenario = {
    ...planned,
    scenario,
    parallel: request.parallel,
    isRepeated: repeatsFault(plan) || undefined,
    after: { planOf, target: { ...target, slo: loadedSlos(slos) } },
    notes: [
      ...unused,
      ...planned.notes,
      ...slos.flatMap(({ remark }) => (remark === undefined ? [] : `note: ${remark}`)),
    ],
  };
  const counted = flags.runs === undefined && {
    ...runCountsOf(drawn, request.runs),
    stopsAtViolation: target.cluster !== 'sim',
    sloBudget: { ms: scenario.sloBudgetMs ?? DEFAULT_SLO_BUDGET_MS, maxRuns },
  };
  return withFollowUps(withRotatedVictims({ ...drawn, ...counted }), drawn);
}

/** A project that forgot its subject would pass with the built-in protocols. */
export function checkSubjectIsNamed({ system, protocol, program, plan, scenario }: Scenario['options']): void {
  if ((system ?? protocol ?? program ?? plan ?? scenario) !== undefined) return;
  throw new UserError('nothing says what to test', undefined, 'add system, protocol or program at the top of the file');
}

/** Adds the text of the SLO file that is stored with each run. */
export function loadedSlos(slos: LoadedSlos['slos']): LoadedSlos | undefined {
  if (slos.length === 0) return undefined;
  return { slos, text: stringify(Object.fromEntries(thresholdsByName(slos))) };
}

async function planSeries({ subject: given, request }: GateSide, runs: number, write: (text: string) => void) {
  const planned = await planSupportedRuns(given, request, runs);
  const subject = subjectOf(planned.first, given);
  const unchecked = checkByzantineClaims(subject, request.planning, planned, runs);
  const target = await resolvePlacement(subject, request.backend, planned.first.members.length, write);
  const notes = [unchecked, planned.configSummary, ...planned.warnings(target.cluster)];
  return {
    runs,
    maxRuns: runs,
    after: { target, planOf: planned.at },
    notes: notes.filter((note) => note !== undefined),
  };
}

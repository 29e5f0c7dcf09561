/** Turns a scenario into what the runner executes. No member is started. */
import { stringify } from 'yaml';
import { DEFAULT_PRIMARY } from '../../../domain/slo/decision/primary.ts';
import { GATE_DEFAULTS, MAX_RUNS } from '../../../domain/slo/run-counts.ts';
import { thresholdsByName } from '../../../domain/slo/slo-file.ts';
import { UserError } from '../../../util/errors.ts';
import { checkByzantineClaims } from '../../app/options/byzantine-claims.ts';
import { resolvePlacement } from '../../app/options/plan-from-options.ts';
import { type LoadedSlos, slosForPlan } from '../../app/options/read-slo.ts';
import { subjectOf } from '../../app/subjects/choose-subject.ts';
import { planSupportedRuns } from '../../app/support/plan-supported-runs.ts';
import { resolveOptions } from '../../library/resolve-options.ts';
import { hasVariants, VARIANT_COUNT } from '../../plan/variants.ts';
import { metricsAbout, plannedRuns } from '../budget/design.ts';
import type { Gate } from '../budget/run-gate.ts';
import { type GateFlags, type GateSide, type PlannedGate, planGate } from '../multi-run/plan-gate.ts';
import { checkProfile } from './file/unused-keys.ts';
import { withRotatedVictims } from './rotate-victims.ts';
import type { Scenario } from './suite.ts';

export const DEFAULT_RUNS = 3;
const DEFAULT_SLO_BUDGET_MS = 15 * 60_000;
/** A time limit allows one run of each build in a scenario for so much of it. */
const MS_PER_RUN = 6000;

export interface ScenarioFlags extends Pick<GateFlags, 'maxRuns'> {
  readonly against?: GateFlags['against'] | undefined;
  /** Overrides the scenario's. */
  readonly runs?: number | undefined;
  readonly timeLimit?: number | undefined;
  /** Used unless the scenario has a seed or a saved plan. */
  readonly seed: string;
  log(line: string): void;
}

/** A series, or with `before` a paired gate. */
export interface PlannedScenario
  extends Omit<PlannedGate, 'before'>,
    Pick<
      Gate,
      'planned' | 'maxSloRuns' | 'sloBudgetMs' | 'skipsConfidence' | 'stopsAtViolation' | 'primary' | 'about'
    > {
  readonly scenario: Scenario;
  readonly before?: PlannedGate['before'] | undefined;
  readonly parallel: number | undefined;
}

/** Rejects with a UserError if the subject or this host does not support the scenario. */
export async function planScenario(scenario: Scenario, flags: ScenarioFlags): Promise<PlannedScenario> {
  const { options } = scenario;
  const { against, maxRuns, timeLimit } = flags;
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
    : planGate(side, { against, maxRuns }, protocols, write));
  const { target, planOf } = planned.after;
  const plan = planOf(1);
  const slos = await slosForPlan([...scenario.sharedSlos, ...scenario.slos], plan, target.subject);
  const [hasTimeLimit, isSimulated] = [timeLimit !== undefined, target.cluster === 'sim'];
  const { isMeasured = true, primary = DEFAULT_PRIMARY, hasOwnPrimary, needsConfidence = !hasTimeLimit } = scenario;
  const namedBy = flags.runs === undefined ? (request.runs === undefined ? undefined : 'file') : 'command';
  const design = { plan, slos, runs, namedBy, isSimulated, hasTimeLimit, isMeasured } as const;
  const wants = plannedRuns(
    { ...design, hasBaseline: against !== undefined, skipsConfidence: !needsConfidence },
    request.runs,
  );
  const withinLimit = timeLimit && flags.runs === undefined ? Math.min(MAX_RUNS, Math.ceil(timeLimit / MS_PER_RUN)) : 0;
  return withRotatedVictims({
    ...planned,
    scenario,
    parallel: request.parallel,
    after: { planOf, target: { ...target, slo: loadedSlos(slos) } },
    planned: wants,
    minRuns: against === undefined ? runs : Math.max(...wants.map(({ after }) => after)),
    maxRuns: maxRuns ?? Math.max(planned.maxRuns, withinLimit),
    maxSloRuns: flags.runs ?? maxRuns ?? MAX_RUNS,
    sloBudgetMs: hasTimeLimit ? undefined : (scenario.sloBudgetMs ?? DEFAULT_SLO_BUDGET_MS),
    skipsConfidence: !needsConfidence,
    stopsAtViolation: against !== undefined && flags.runs === undefined && !isSimulated,
    primary,
    about: hasOwnPrimary ? primary : isMeasured ? metricsAbout(primary, plan, scenario.slos) : [],
    notes: [
      ...unused,
      ...planned.notes,
      ...slos.flatMap(({ remark }) => (remark === undefined ? [] : `note: ${remark}`)),
      ...(hasTimeLimit && scenario.sloBudgetMs !== undefined ? ['note: --time-limit replaces sloBudget'] : []),
    ],
  });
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

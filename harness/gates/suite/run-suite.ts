/** Plans all scenarios, so that a mistake in one shows at once, and then runs them concurrently. */

import { join } from 'node:path';
import { planForSlos } from '../../app/execution/execute.ts';
import { generateSeed } from '../../app/options/parse-options.ts';
import { trapInterrupt } from '../../host/interrupt.ts';
import { asDiskFull } from '../../model/disk-full.ts';
import { InterruptedError, StartError, UserError } from '../../model/errors.ts';
import { exitCodeOfSuite } from '../../model/results/exit-code.ts';
import { EXIT } from '../../model/verdict.ts';
import { StepError } from '../../plan/steps/requested-steps.ts';
import { UNKNOWN_RUNS } from '../../slo/slo-file.ts';
import { mask } from '../../util/mask.ts';
import { Host } from '../runner/host.ts';
import { inDirectoryOf, resumedSeed } from '../runner/resumable-directory.ts';
import type { Builds } from './builds.ts';
import { loadedSlos, type PlannedScenario, planScenario, type ScenarioFlags } from './plan-scenario.ts';
import { runScenario, type ScenarioContext } from './run-scenario.ts';
import type { Outcome, Suite, SuiteResult } from './suite.ts';
import { type PlannedUpgrade, planUpgrade } from './upgrade/plan-paths.ts';
import { exitCodeOfUpgrade } from './upgrade/result.ts';
import { runUpgrade } from './upgrade/run-upgrade.ts';

export interface SuiteOptions
  extends Pick<ScenarioFlags, 'runs' | 'maxRuns'>,
    Pick<ScenarioContext, 'parallel' | 'allowRegression' | 'log' | 'onRun' | 'progressOf'> {
  /** Overrides the file's. */
  readonly seed?: string | undefined;
  readonly out?: string | undefined;
  /** Tells the directory from those of other commands. */
  readonly kind?: string;
  /** The file has further scenarios. */
  readonly isSelection?: boolean;
  readonly builds?: Builds;
  /** Changes a scenario's plans before they run. */
  adjust?(planned: PlannedScenario): PlannedScenario;
  onPlanned?(scenarios: readonly PlannedScenario[]): void;
  /** Returns the scenarios to run after those so far. */
  moreScenarios?(outcomes: readonly Outcome[]): Suite['scenarios'];
}

type Planned = PlannedScenario | PlannedUpgrade;

export const exitCodeOfScenarios = (outcomes: readonly Outcome[]): number =>
  exitCodeOfSuite(outcomes.map((each) => ('series' in each ? each.series.model.result.exitCode : each.exitCode)));

/**
 * Rejects with a UserError if a scenario cannot be planned. One whose cluster does not start leaves the others running.
 */
export async function runSuite(suite: Suite, options: SuiteOptions): Promise<SuiteResult> {
  const { out, builds: { revision, against, notCompared, untestedChanges } = {} } = options;
  const seed = options.seed ?? commonSeed(suite) ?? resumedSeed(out) ?? generateSeed();
  const planned = await planAll(suite, seed, options);
  options.builds?.throwIfInterrupted?.();
  const setup = {
    kind: options.kind ?? (against === undefined ? 'suite' : 'suite of gates'),
    seed,
    scenarios: planned
      .map((each) => `${'runs' in each ? each.runs : each.paths.length} × ${each.scenario.name}`)
      .join(', '),
  };
  return inDirectoryOf(out, setup, async ({ path: dir, seal }) => {
    const scenarios: Outcome[] = [];
    for (let next = planned; next.length > 0; ) {
      options.onPlanned?.(next.filter((each) => 'runs' in each));
      scenarios.push(...(await runAll(next, dir, options)));
      next = await planAll({ ...suite, scenarios: options.moreScenarios?.(scenarios) ?? [] }, seed, options);
    }
    const exitCode = exitCodeOfScenarios(scenarios);
    if (exitCode !== EXIT.interrupted && !scenarios.some((each) => 'error' in each)) seal();
    return { dir, seed, revision, against, notCompared, untestedChanges, scenarios, exitCode };
  });
}

function commonSeed({ scenarios }: Suite): string | undefined {
  const [seed, ...others] = new Set(scenarios.map(({ options }) => options.seed?.toString()));
  return others.length === 0 ? seed : undefined;
}

async function planAll({ scenarios, path: file }: Suite, seed: string, options: SuiteOptions): Promise<Planned[]> {
  const planned: Planned[] = [];
  const namesByNote = new Map<string, Set<string>>();
  for (const given of scenarios) {
    const { name, source } = given;
    const scenario = options.seed === undefined ? given : { ...given, options: { ...given.options, seed: undefined } };
    const log = (note: string): void =>
      void namesByNote.set(note, (namesByNote.get(note) ?? new Set<string>()).add(name));
    try {
      if (scenario.upgrade !== undefined) {
        planned.push(await planUpgrade(scenario, scenario.upgrade, { builds: options.builds, file, seed, log }));
        continue;
      }
      const each = await planScenario(scenario, {
        ...options,
        seed,
        log,
        against: options.builds?.baselineOf?.(given),
      });
      for (const note of each.notes) log(note);
      planned.push(options.adjust?.(each) ?? each);
    } catch (error) {
      if (error instanceof UserError && !(error instanceof StepError))
        error.message = `${source}: scenario ${name}: ${error.message}`;
      throw error;
    }
  }
  for (const [note, names] of namesByNote)
    options.log(
      names.size >= scenarios.filter(({ upgrade }) => !upgrade).length ? note : `${[...names].join(', ')}: ${note}`,
    );
  return planned;
}

async function runAll(planned: readonly Planned[], out: string, options: SuiteOptions): Promise<Outcome[]> {
  const interrupt = trapInterrupt();
  const failure = new AbortController();
  const { signal = interrupt.signal, notCompared } = options.builds ?? {};
  const shared = {
    ...options,
    notCompared,
    host: new Host(),
    signal: AbortSignal.any([interrupt.signal, signal, failure.signal]),
  };
  const run = async (each: Planned, overrides: Partial<ScenarioContext> = {}): Promise<Outcome> => {
    const { name } = each.scenario;
    const log = (line: string): void => options.log(`${name}: ${line}`);
    const context = { ...shared, log, dir: join(out, name), parallel: options.parallel ?? each.parallel };
    try {
      if ('runs' in each) return { name, series: await runScenario(each, { ...context, ...overrides }) };
      const upgrade = await runUpgrade(each, context);
      return { name, upgrade, exitCode: exitCodeOfUpgrade(upgrade) };
    } catch (error) {
      if (error instanceof InterruptedError || (error instanceof StartError && interrupt.wasInterrupted()))
        return { name, error: 'interrupted before it had a result', exitCode: EXIT.interrupted };
      const exitCode = error instanceof StartError ? EXIT.unavailable : (error as Partial<UserError>).exitCode;
      if (exitCode === undefined || asDiskFull(error) !== undefined) failure.abort(error);
      return { name, error: mask(`${(error as Error).message}`), exitCode: exitCode ?? EXIT.internal };
    }
  };
  try {
    const outcomes = await Promise.all(planned.map((each) => run(each)));
    // A shared SLO may be meant for other scenarios. If no scenario has one that is due, they stay unknown.
    const isDueElsewhere = options.isSelection === true || outcomes.some(hasDueSlo);
    for (const [index, each] of planned.entries()) {
      const { slos, sharedSlos } = each.scenario;
      const isIdle = slos.length === 0 && sharedSlos.length > 0 && hasDueSlo(outcomes[index] as Outcome) === false;
      if ('runs' in each && isIdle && isDueElsewhere && !shared.signal.aborted)
        outcomes[index] = await run(withoutSlos(each), { log: () => undefined, onRun: () => undefined });
    }
    failure.signal.throwIfAborted();
    return outcomes;
  } finally {
    interrupt.end();
  }
}

/** Undefined if the scenario has no result, or no SLO on a metric. */
export function hasDueSlo(outcome: Outcome): boolean | undefined {
  const all = 'series' in outcome ? outcome.series.runs.summary.slos : undefined;
  const slos = (all ?? []).filter(({ metric }) => metric !== UNKNOWN_RUNS.name);
  return slos.length === 0 ? undefined : slos.some(({ runs }) => runs > 0);
}

/** Keeps the plans, so that the stored runs are only checked again. */
function withoutSlos(planned: PlannedScenario): PlannedScenario {
  const { before, after } = planned;
  const strip = ({ target, planOf }: PlannedScenario['after']): PlannedScenario['after'] => ({
    target: { ...target, slo: loadedSlos(target.slo?.slos.filter(({ spec }) => spec === UNKNOWN_RUNS) ?? []) },
    planOf: (run) => planForSlos(planOf(run), after.target.slo),
  });
  return { ...planned, before: before && strip(before), after: strip(after) };
}

/** Plans all scenarios, so that a mistake in one shows at once, and then runs them concurrently. */

import { join } from 'node:path';
import { asDiskFull } from '../../../domain/model/disk-full.ts';
import { exitCodeFor, exitCodeOfSuite } from '../../../domain/model/results/exit-code.ts';
import { UNKNOWN_RUNS } from '../../../domain/slo/slo-file.ts';
import type { Summary } from '../../../domain/slo/summary.ts';
import { firstError, InterruptedError, StartError, UserError } from '../../../util/errors.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { mask } from '../../../util/mask.ts';
import { generateSeed } from '../../app/options/parse-options.ts';
import { trapInterrupt } from '../../host/interrupt.ts';
import { StepError } from '../../plan/steps/requested-steps.ts';
import type { Builds } from '../../revisions/suite/builds.ts';
import type { GateStatus } from '../budget/gate-status.ts';
import { SharedBudget, type TimeLimit } from '../budget/shared-budget.ts';
import { inDirectoryOf, resumedSeed } from '../runner/resumable-directory.ts';
import { checkTimeLimit } from './check-time-limit.ts';
import { type PlannedScenario, planScenario, type ScenarioFlags } from './plan-scenario.ts';
import { dropIdleSlos, type RanScenario, runScenario, type ScenarioContext, writeScenario } from './run-scenario.ts';
import type { Outcome, Suite, SuiteResult } from './suite.ts';
import { type PlannedUpgrade, planUpgrade } from './upgrade/plan-paths.ts';
import { exitCodeOfUpgrade } from './upgrade/result.ts';
import { runUpgrade } from './upgrade/run-upgrade.ts';

export interface SuiteOptions
  extends Pick<ScenarioFlags, 'runs' | 'maxRuns' | 'timeLimit'>,
    Pick<
      ScenarioContext,
      'parallel' | 'allowRegression' | 'failOnFlaky' | 'log' | 'logDetail' | 'onRun' | 'progressOf'
    > {
  /** Overrides the file's. */
  readonly seed?: string | undefined;
  readonly out?: string | undefined;
  /** Tells the directory from those of other commands. */
  readonly kind?: string;
  /** The file has further scenarios. */
  readonly isSelection?: boolean;
  readonly builds?: Builds;
  /** Changes a scenario's plans, or its number of runs, before they run. */
  adjust?(planned: PlannedScenario): PlannedScenario;
  /** `all` also counts the upgrades. */
  onPlanned?(scenarios: readonly PlannedScenario[], suite: { readonly all: number; readonly seed: string }): void;
  /** Called several times a second while runs are under way. */
  readonly onStatus?: ((status: GateStatus) => void) | undefined;
  /** Called once a scenario has its runs. Returns those that follow from it, which join the others at once. */
  scenariosAfter?(name: string): Suite['scenarios'];
  /** Returns the scenarios to run after all those so far. */
  moreScenarios?(outcomes: readonly Outcome[]): Suite['scenarios'];
}

type Planned = PlannedScenario | PlannedUpgrade;

export const exitCodeOfScenarios = (outcomes: readonly Outcome[], missedChanges?: readonly string[]): number =>
  exitCodeOfSuite([
    ...outcomes.map((each) => ('series' in each ? each.series.model.result.exitCode : each.exitCode)),
    exitCodeFor({ unknown: missedChanges !== undefined }),
  ]);

/**
 * Rejects with a UserError if a scenario cannot be planned. One whose cluster does not start leaves the others running.
 */
export async function runSuite(suite: Suite, options: SuiteOptions): Promise<SuiteResult> {
  const { out, builds: { revision, against, notCompared, untestedChanges, missedChanges, changedFiles } = {} } =
    options;
  const seed = options.seed ?? commonSeed(suite) ?? resumedSeed(out) ?? generateSeed();
  const limit = options.timeLimit === undefined ? undefined : { ms: options.timeLimit, startMs: performance.now() };
  const planned = await planAll(suite, seed, options);
  if (limit !== undefined) checkTimeLimit(planned, limit.ms, options.parallel);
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
    const plan = (more: Suite['scenarios']) => planAll({ ...suite, scenarios: more }, seed, options);
    for (let next = planned; next.length > 0; next = await plan(options.moreScenarios?.(scenarios) ?? []))
      scenarios.push(...(await runAll(next, { dir, seed, limit, plan }, options)));
    const exitCode = exitCodeOfScenarios(scenarios, missedChanges);
    if (exitCode !== EXIT.interrupted && !scenarios.some((each) => 'error' in each)) seal();
    const changes = { untestedChanges, missedChanges, changedFiles };
    return { dir, seed, revision, against, notCompared, ...changes, scenarios, exitCode };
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
      const adjusted = options.adjust?.(each);
      planned.push(
        adjusted ? { ...adjusted, planned: [{ priority: 'first', before: 0, after: adjusted.runs }] } : each,
      );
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

interface Setting {
  readonly dir: string;
  readonly seed: string;
  readonly limit: TimeLimit | undefined;
  plan(more: Suite['scenarios']): Promise<Planned[]>;
}

type Ran = readonly [Planned, Outcome | RanScenario];

async function runAll(planned: readonly Planned[], setting: Setting, options: SuiteOptions): Promise<Outcome[]> {
  const { dir: out, seed, limit, plan } = setting;
  const interrupt = trapInterrupt();
  const failure = new AbortController();
  const { signal: ofBuilds = interrupt.signal, notCompared } = options.builds ?? {};
  const signal = AbortSignal.any([interrupt.signal, ofBuilds, failure.signal]);
  const budget = new SharedBudget(
    planned.map(({ scenario }) => scenario.name),
    signal,
    limit,
    options.onStatus,
  );
  const contextOf = ({ scenario: { name }, parallel }: Planned): ScenarioContext => ({
    ...options,
    ...{ notCompared, budget, signal, dir: join(out, name), parallel: options.parallel ?? parallel },
    namedRuns: options.runs,
    log: (line) => options.log(`${name}: ${line}`),
    logDetail: (line) => (options.logDetail ?? options.log)(`${name}: ${line}`),
  });
  const asOutcome = (name: string, thrown: unknown): Outcome => {
    const error = firstError(thrown);
    if (error instanceof InterruptedError || (error instanceof StartError && interrupt.wasInterrupted()))
      return { name, error: 'interrupted before it had a result', exitCode: EXIT.interrupted };
    const exitCode = error instanceof StartError ? EXIT.unavailable : (error as Partial<UserError>).exitCode;
    if (exitCode === undefined || asDiskFull(error) !== undefined) failure.abort(error);
    return { name, error: mask(`${(error as Error).message}`), exitCode: exitCode ?? EXIT.internal };
  };
  const followers = new Map<Planned, Promise<Ran[]>>();
  const follow = async (scenarios: Suite['scenarios']): Promise<Ran[]> => {
    if (scenarios.length === 0) return [];
    for (const { name } of scenarios) budget.expect(name);
    try {
      return await runWithFollowers(await plan(scenarios));
    } catch (error) {
      failure.abort(error);
      for (const { name } of scenarios) budget.leave(name);
      return [];
    }
  };
  const runWithFollowers = async (some: readonly Planned[]): Promise<Ran[]> => {
    options.onPlanned?.(
      some.filter((each) => 'runs' in each),
      { all: some.length, seed },
    );
    const own = await Promise.all(some.map(async (each): Promise<Ran> => [each, await run(each)]));
    return [...own, ...(await Promise.all(some.map((each) => followers.get(each) ?? []))).flat()];
  };
  const run = async (each: Planned): Promise<Outcome | RanScenario> => {
    const { name } = each.scenario;
    try {
      if ('runs' in each) {
        const onRun: ScenarioContext['onRun'] = (verdict, position) => {
          options.onRun(verdict, position);
          if (position.run === each.runs) followers.set(each, follow(options.scenariosAfter?.(name) ?? []));
        };
        return await runScenario(each, { ...contextOf(each), onRun });
      }
      const upgrade = await runUpgrade(each, contextOf(each));
      return { name, upgrade, exitCode: exitCodeOfUpgrade(upgrade) };
    } catch (error) {
      return asOutcome(name, error);
    } finally {
      budget.leave(name);
    }
  };
  try {
    const all = await runWithFollowers(planned);
    failure.signal.throwIfAborted();
    const areDue = all.map(([, ran]) => ('after' in ran ? hasDueSlo(ran.after.series.interimSummary()) : undefined));
    const outcomes: Outcome[] = [];
    for (const [index, [each, ran]] of all.entries()) {
      const { name, slos } = each.scenario;
      // A shared SLO may be meant for other scenarios. If no scenario has one that is due, they stay unknown.
      const isIdle = slos.length === 0 && areDue[index] === false && (options.isSelection || areDue.includes(true));
      if ('after' in ran && isIdle && !signal.aborted) dropIdleSlos(ran.after);
      const write = (sides: RanScenario) => writeScenario(each as PlannedScenario, sides, contextOf(each));
      outcomes.push(
        'after' in ran
          ? await write(ran).then(
              (series) => ({ name, series }),
              (error) => asOutcome(name, error),
            )
          : ran,
      );
    }
    failure.signal.throwIfAborted();
    return outcomes;
  } finally {
    interrupt.end();
  }
}

/** Undefined if the runs have no SLO on a metric. */
export function hasDueSlo({ slos: all = [] }: Pick<Summary, 'slos'>): boolean | undefined {
  const slos = all.filter(({ metric }) => metric !== UNKNOWN_RUNS.name);
  return slos.length === 0 ? undefined : slos.some(({ runs }) => runs > 0);
}

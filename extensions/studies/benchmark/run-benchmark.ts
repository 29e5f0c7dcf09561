/**
 * Executes the missing runs, round-robin over the systems, so that a slow period on the host affects all of them
 * equally.
 */

import { join } from 'node:path';
import type { Build } from '../../../domain/model/recorded/build.ts';
import type { Summary } from '../../../domain/slo/summary.ts';
import { storeSummary, summaryOf } from '../../../harness/app/execution/run-summary.ts';
import { checkPlacement } from '../../../harness/app/options/plan-from-options.ts';
import { identifyBuild } from '../../../harness/app/subjects/build-identity.ts';
import { subjectOf } from '../../../harness/app/subjects/choose-subject.ts';
import { storedSummary } from '../../../harness/gates/multi-run/stored-runs.ts';
import { type Arm, type CheckedRun, concurrencyOf } from '../../../harness/gates/runner/arm.ts';
import type { RunObserver, RunRecords } from '../../../harness/gates/runner/capabilities.ts';
import { runExperiment } from '../../../harness/gates/runner/experiment.ts';
import { isOfBuild, otherBuildError } from '../../../harness/gates/runner/finished-runs.ts';
import type { StopReason } from '../../../harness/gates/runner/schedule.ts';
import { machineText } from '../../../harness/run/run-and-store.ts';
import { MARKERS, writeAtomically } from '../../../harness/run/store/store.ts';
import { UserError } from '../../../util/errors.ts';
import { planOf } from './cell-plan.ts';
import {
  type BenchmarkCell,
  type ContenderSetup,
  cellDirectory,
  cellsOf,
  recordDiscardReason,
  runDirectory,
  storedRuns,
} from './cells.ts';
import { readStoredDefinitions } from './corpus.ts';
import type { Contender } from './definitions.ts';
import { ineffectiveFaultReason } from './ineffective-faults.ts';
import { summarizeForBenchmark } from './run-figures.ts';

export interface BenchmarkRuns {
  readonly cells: readonly BenchmarkCell[];
  readonly setups: ReadonlyMap<Contender, ContenderSetup>;
  /** Runs per combination of system, settings and scenario. */
  readonly runs: number;
  /** Time budget. No run starts after it has elapsed. */
  readonly budgetMs: number;
  /** Maximum number of concurrent clusters. */
  readonly parallel: number | undefined;
  /** Output directory, which may contain runs of an earlier invocation. */
  readonly out: string;
  log(line: string): void;
}

/**
 * A run's summary stands for it. The stored definitions vouch for its plan, whose fault times may be those of another
 * `--runs`.
 */
const RECORDS: RunRecords<Summary> = { resultIn: storedSummary };

/**
 * Returns the run numbers in van der Corput order: 1, 9, 5, 3, 7, ... A run's number decides its fault times, so in
 * ascending order a benchmark that stops early would have only the earliest.
 */
export function spreadOrder(runs: readonly number[]): number[] {
  const reversed = (index: number): number => (index === 0 ? 0 : ((index % 2) + reversed(Math.floor(index / 2))) / 2);
  return runs.toSorted((a, b) => reversed(a - 1) - reversed(b - 1));
}

/** Rejects with a UserError, before any run, if the directory has runs of another build of one of the systems. */
export async function runBenchmark(benchmark: BenchmarkRuns): Promise<StopReason> {
  const { runs, budgetMs, parallel, log } = benchmark;
  const lastStartMs = performance.now() + budgetMs;
  const arms = await checkedArms(benchmark);
  const real = arms.filter(({ target }) => target.cluster !== 'sim');
  const exclusive = real.filter(({ target }) => concurrencyOf(target, undefined) === 1);
  // The cheapest first. Mixed with the others, a system that runs alone would make each round wait for its slowest run.
  const groups = [
    { arms: arms.filter((arm) => !real.includes(arm)) },
    { arms: real.filter((arm) => !exclusive.includes(arm)), parallel },
    { arms: exclusive },
  ];
  const observer = createRecorder(benchmark);
  for (const group of groups.filter((each) => each.arms.length > 0)) {
    const ended = await runExperiment({
      ...group,
      runs,
      lastStartMs,
      measure,
      observer,
      log,
      order: spreadOrder,
      records: RECORDS,
      // Systems are compared by their times.
      isConclusive: () => false,
      onError: (error) => log(`discarded a run that failed: ${error instanceof Error ? error.message : error}`),
    });
    if (ended !== 'all') return ended;
  }
  return 'all';
}

/**
 * The report shows every stored run, so the builds of other cases, settings and run numbers than this call's are
 * checked too.
 */
async function checkedArms({ cells, setups, runs, out }: BenchmarkRuns): Promise<CellArm[]> {
  const requested = new Set(cells.map(cellDirectory));
  const others = cellsOf([...setups.keys()], (await readStoredDefinitions(out)).scenarios).filter(
    (cell) => !requested.has(cellDirectory(cell)) && storedRuns(out, cell).length > 0,
  );
  const arms: CellArm[] = [];
  for (const cell of [...cells, ...others]) {
    const setup = setups.get(cell.contender);
    if (setup === undefined) continue;
    const arm = await cellArm(cell, setup, runs, out);
    for (const directory of storedRuns(out, cell).map(({ folder }) => join(out, folder))) {
      if (!isOfBuild(arm, directory)) throw otherBuildError(directory);
    }
    if (cells.includes(cell)) arms.push(arm);
  }
  return arms;
}

/** Throws if a fault had no observed effect, since the metrics would not describe the scenario. */
function measure({ plan, verdict, context }: CheckedRun, { cell, target, tested }: CellArm): Summary {
  const noEffect = ineffectiveFaultReason(verdict.properties);
  if (noEffect !== undefined && verdict.isOverloaded !== true) throw new Error(noEffect);
  const runs = [summarizeForBenchmark(verdict, context, cell.scenario)];
  return summaryOf(plan, { cluster: target.cluster, version: tested?.version, build: tested?.build, runs });
}

function createRecorder({ cells, runs, out, log }: BenchmarkRuns): RunObserver<CellArm, Summary> {
  let done = cells.reduce((sum, cell) => sum + Math.min(runs, storedRuns(out, cell).length), 0);
  return {
    finished(summary, { cell, directoryOf }, run) {
      const directory = directoryOf(run);
      writeAtomically(join(directory, MARKERS.machine), `${machineText()}, ${new Date().toISOString().slice(0, 10)}\n`);
      storeSummary(directory, summary);
      recordDiscardReason(out, cell, undefined);
      log(`${++done} of ${cells.length * runs} runs: ${cellDirectory(cell)}, run ${run}, ${summary.runs[0]?.verdict}`);
    },
    discarded: (reason, { cell }) => recordDiscardReason(out, cell, reason),
  };
}

// A benchmark's cell as an arm of an experiment.

interface CellArm extends Arm {
  readonly cell: BenchmarkCell;
  readonly tested?: { readonly build: Build; readonly version: string | undefined };
  directoryOf(run: number): string;
}

/** If the cell cannot be planned or built, each of its runs fails with that error, and the other cells go on. */
async function cellArm(cell: BenchmarkCell, setup: ContenderSetup, runs: number, out: string): Promise<CellArm> {
  const { contender, scenario, column } = cell;
  const arm: CellArm = {
    cell,
    target: setup,
    planOf: (run) => planOf(cell, setup.subject, { run, runs }),
    directoryOf: (run) => join(out, runDirectory(cell, run)),
    labelOf: (run) => `${contender.title}, ${scenario.name}, ${column}, run ${run}`,
  };
  try {
    checkPlacement({}, setup.cluster, scenario.members);
    const plan = await arm.planOf(1);
    const subject = subjectOf(plan, setup.subject);
    const tested = { build: await identifyBuild(subject, plan), version: await subject.identity.version() };
    return { ...arm, target: { ...setup, subject }, build: tested.build.digest, tested };
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    return { ...arm, planOf: () => Promise.reject(error) };
  }
}

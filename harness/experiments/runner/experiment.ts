/** The runner behind every command that repeats runs. A command builds arms and analyses results; all else is decided here. */
import { rmSync } from 'node:fs';
import type { OutputDirectory } from '../../app/execution/files.ts';
import { trapInterrupt } from '../../app/execution/interrupt.ts';
import { type RunTarget, runOnce } from '../../app/execution/run-once.ts';
import type { CheckContext } from '../../facts/checker.ts';
import { StartError, UserError } from '../../model/errors.ts';
import { plural } from '../../util/format.ts';
import { Admission } from './admission.ts';
import { type Arm, type CheckedRun, concurrencyOf } from './arm.ts';
import { completeStoredRun, isFinished, markFinished, RESUME_HINT, storedStateOf } from './finished-runs.ts';
import { type Attempt, runSchedule, type StopReason } from './schedule.ts';

export interface Experiment<A extends Arm, Result> {
  readonly arms: readonly A[];
  /** Runs per arm. */
  readonly runs: number;
  /** Called when all runs so far are reported. Returns a larger number of runs to go on to, or undefined to stop. */
  moreRuns?(): number | undefined;
  /** The user's limit on concurrent runs. */
  readonly parallel?: number | undefined;
  readonly budgetMs?: number | undefined;
  /** Stored runs of another build are deleted and run again. By default they are refused. */
  readonly replacesOtherBuilds?: boolean;
  /** Discarded if an error ends the experiment before any run has finished. */
  readonly output?: OutputDirectory | undefined;
  /** Defaults to Ctrl-C. */
  readonly signal?: AbortSignal | undefined;
  /** Reduces a new or a reused run to what the command needs. If it throws, the run has failed. */
  measure(checked: CheckedRun, arm: A, run: number): Result;
  /** Receives the results of one run number, in the order of the arms. Numbers ascend without gaps. */
  onRound(results: readonly { readonly arm: A; readonly result: Result }[], run: number): void;
  /** Receives a run's error, and the experiment goes on. If unset, any error ends it. */
  onError?(error: unknown, arm: A): void;
  log(line: string): void;
}

export async function runExperiment<A extends Arm, Result>(experiment: Experiment<A, Result>): Promise<StopReason> {
  const interrupt = experiment.signal === undefined ? trapInterrupt() : undefined;
  const signal = AbortSignal.any([experiment.signal, interrupt?.signal].filter((each) => each !== undefined));
  const runner = new Runner(experiment, signal);
  try {
    const ended = await runner.run().catch((error: unknown) => {
      // Between fork and setsid, a child still receives the terminal's SIGINT, so Ctrl-C can look like a failed start.
      if (error instanceof StartError && interrupt?.wasInterrupted()) return 'interrupted' as const;
      throw error;
    });
    await runner.writeReports();
    return ended;
  } catch (error) {
    if (!runner.hasRuns) experiment.output?.discard();
    throw error;
  } finally {
    interrupt?.end();
  }
}

type Measured<A, Result> = Attempt & { readonly arm: A; readonly result: Result };

function* range(first: number, last: number): Generator<number> {
  for (let run = first; run <= last; run++) yield run;
}

class Runner<A extends Arm, Result> {
  hasRuns = false;
  readonly #experiment: Experiment<A, Result>;
  readonly #signal: AbortSignal;
  readonly #admission = new Admission();
  /** Rendering a report would stall the clients of concurrent runs, so it waits until the end. By directory. */
  readonly #unreported = new Map<string, RunTarget>();
  #running = 0;

  constructor(experiment: Experiment<A, Result>, signal: AbortSignal) {
    this.#experiment = experiment;
    this.#signal = signal;
  }

  async run(): Promise<StopReason> {
    const { arms, parallel, budgetMs = Number.POSITIVE_INFINITY, moreRuns, onRound, onError, log } = this.#experiment;
    const deadlineMs = performance.now() + budgetMs;
    let done = 0;
    for (let runs: number | undefined = this.#experiment.runs; runs !== undefined; runs = moreRuns?.()) {
      const reused = await this.#readStored(done + 1, runs);
      const ended = await runSchedule<A, Measured<A, Result>>({
        ...{ arms, deadlineMs, onRound, onError, log },
        rounds: range(done + 1, runs),
        signal: this.#signal,
        concurrencyOf: ({ target }) => concurrencyOf(target, parallel),
        hasRoom: () => this.#admission.hasRoom(),
        reuse: (arm, run) => reused.get(arm)?.get(run),
        run: (arm, run, signal) => this.#execute(arm, run, signal),
      });
      if (ended !== 'all') return ended;
      done = runs;
    }
    return 'all';
  }

  async writeReports(): Promise<void> {
    for (const [directory, target] of this.#unreported) await completeStoredRun(target, directory);
  }

  /** Measures the stored runs that may be reused. Changes no file unless all stored runs are acceptable. */
  async #readStored(first: number, last: number) {
    const { arms, replacesOtherBuilds, log } = this.#experiment;
    const reusable: { arm: A; run: number; directory: string }[] = [];
    const outdated: string[] = [];
    for (const arm of arms.filter(({ build }) => build !== undefined)) {
      for (const run of range(first, last)) {
        const directory = arm.directoryOf?.(run);
        if (directory === undefined || !isFinished(directory)) continue;
        this.hasRuns = true;
        const state = storedStateOf(arm, await arm.planOf(run), directory);
        if (state === 'reusable') reusable.push({ arm, run, directory });
        else if (state === 'other-build') outdated.push(directory);
      }
    }
    if (outdated.length > 0) {
      if (replacesOtherBuilds !== true)
        throw new UserError('a stored run is of another build', outdated[0], RESUME_HINT);
      log(`replacing ${plural(outdated.length, 'stored run')} of another build`);
      for (const directory of outdated) rmSync(directory, { recursive: true, force: true });
    }
    if (reusable.length > 0) log(`reusing ${plural(reusable.length, 'finished run')}`);
    const reused = new Map(arms.map((arm) => [arm, new Map<number, Measured<A, Result>>()]));
    for (const { arm, run, directory } of reusable)
      reused.get(arm)?.set(run, this.#measure(await completeStoredRun(arm.target, directory), arm, run));
    return reused;
  }

  async #execute(arm: A, run: number, signal: AbortSignal): Promise<Measured<A, Result> | undefined> {
    const { target } = arm;
    const directory = arm.directoryOf?.(run);
    const watcher = target.cluster === 'sim' ? undefined : this.#admission.watch();
    let context: CheckContext | undefined;
    let isAlone = true;
    if (directory !== undefined) this.#unreported.delete(directory);
    this.#running++;
    try {
      const plan = await arm.planOf(run);
      const verdict = await runOnce(
        {
          ...target,
          plan,
          signal,
          run: arm.labelOf?.(run),
          onLine: watcher?.line,
          needsReport: () => {
            isAlone = this.#running === 1 || signal.aborted;
            return isAlone;
          },
          onChecked: (checked) => {
            context = checked;
          },
        },
        directory,
      );
      if (verdict === undefined || context === undefined) return undefined;
      this.hasRuns = true;
      if (directory !== undefined && !isAlone) this.#unreported.set(directory, target);
      const measured = this.#measure({ plan, verdict, context }, arm, run);
      if (directory !== undefined && (measured.isConclusive || !measured.isOverloaded)) markFinished(arm, directory);
      return measured;
    } finally {
      this.#running--;
      watcher?.end();
    }
  }

  #measure(checked: CheckedRun, arm: A, run: number): Measured<A, Result> {
    const { isOverloaded = false, verdict } = checked.verdict;
    // The analyzer turns the violations that load can cause into `unknown`, so the others stand.
    return {
      arm,
      result: this.#experiment.measure(checked, arm, run),
      isOverloaded,
      isConclusive: verdict === 'invalid',
    };
  }
}

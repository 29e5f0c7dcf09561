/**
 * The runner behind every command that repeats runs. A command builds arms and analyses results; all else is decided
 * here.
 */

import type { OutputDirectory } from '../../app/execution/files.ts';
import { removeResults } from '../../app/execution/remove-results.ts';
import { type BatchRunOptions, type RunTarget, runOnce } from '../../app/execution/run-once.ts';
import type { CheckContext } from '../../facts/checker.ts';
import { trapInterrupt } from '../../host/interrupt.ts';
import { asDiskFull } from '../../model/disk-full.ts';
import { InvariantError, isMemberStartFailure, StartError } from '../../model/errors.ts';
import type { HistorySink } from '../../model/history.ts';
import { singleSteps } from '../../model/plans/steps.ts';
import { describeInjectorLimit } from '../../model/recorded/injector.ts';
import { lackedCpu, OVERLOADED } from '../../model/recorded/overload.ts';
import { readMetric } from '../../model/results/measurements.ts';
import { EXIT } from '../../model/verdict.ts';
import type { DiscardedRun } from '../../slo/discarded-runs.ts';
import { names, plural } from '../../util/format.ts';
import { mask } from '../../util/mask.ts';
import { type Arm, type CheckedRun, concurrencyOf } from './arm.ts';
import type { ExecutedRun, Executor, RunObserver, RunRecords } from './capabilities.ts';
import {
  buildStateOf,
  completeStoredRun,
  hasHistoryOf,
  lacksReport,
  markFinished,
  otherBuildError,
} from './finished-runs.ts';
import { Host } from './host.ts';
import { keepAttempt, removeCiFiles } from './kept-attempts.ts';
import { type Attempt, runSchedule, type StopReason } from './schedule.ts';
import { stepProgress } from './step-progress.ts';
import { waitProgress } from './wait-progress.ts';

export interface Experiment<A extends Arm, Result> {
  readonly arms: readonly A[];
  /** Runs per arm. */
  readonly runs: number;
  /** Called when all runs so far are reported. Returns a larger number of runs to go on to, or undefined to stop. */
  moreRuns?(): number | undefined;
  /** Whether the runs that were reported so far make the others unnecessary. */
  readonly isDecided?: (() => boolean) | undefined;
  /** How long a run takes at least, if experiments share the host. The longest start first. */
  readonly runMs?: number | undefined;
  /** Reorders the numbers of the runs, which ascend by default. */
  order?(runs: readonly number[]): readonly number[];
  /** The user's limit on concurrent runs. */
  readonly parallel?: number | undefined;
  /** A round starts only if it is expected to end within this time. */
  readonly budgetMs?: number | undefined;
  /** No run starts after this value of `performance.now()`, even if that leaves a round incomplete. */
  readonly lastStartMs?: number | undefined;
  /** Stored runs of another build are deleted and run again. By default they are refused. */
  readonly replacesOtherBuilds?: boolean;
  /** Discarded if an error ends the experiment before any run has finished, unless a target has `keepsLogs`. */
  readonly output?: OutputDirectory | undefined;
  /** Shared by experiments that run at the same time. */
  readonly host?: Host | undefined;
  /** Defaults to Ctrl-C. */
  readonly signal?: AbortSignal | undefined;
  /** Reduces a new or a reused run to what the command needs. If it throws, the run has failed. */
  measure(checked: CheckedRun, arm: A, run: number): Result | Promise<Result>;
  /** Whether a result holds whatever the load, so that an overloaded run is kept. By default, an invalid run's does. */
  isConclusive?(result: NoInfer<Result>): boolean;
  readonly executor?: Executor<A, Result> | undefined;
  readonly records?: RunRecords<NoInfer<Result>>;
  readonly observer?: RunObserver<A, NoInfer<Result>>;
  /** Receives the results of one run number, in the order of the arms. Numbers come in order, without gaps. */
  onRound?(results: readonly { readonly arm: A; readonly result: Result }[], run: number): void;
  /** Receives each stored run that is discarded and repeated. If unset, their number is logged at the end. */
  onDiscard?(discarded: DiscardedRun, arm: A): void;
  /** Receives a run's error, and the experiment goes on. If unset, any error ends it. */
  onError?(error: unknown, arm: A): void;
  log(line: string): void;
}

/** An experiment that stores no runs needs no `measure` if its executor gives the results. */
type AnyExperiment<A extends Arm, Result> =
  | Experiment<A, Result>
  | (Omit<Experiment<A, Result>, 'measure'> & { readonly measure?: undefined; readonly executor: Executor<A, Result> });

const controlStartFailures = new WeakSet<Error>();

/** Whether an experiment was ended by members of a control arm that did not start. */
export const isControlStartFailure = (error: unknown): error is Error =>
  error instanceof Error && controlStartFailures.has(error);

export async function runExperiment<A extends Arm, Result>(experiment: AnyExperiment<A, Result>): Promise<StopReason> {
  const interrupt = experiment.signal === undefined ? trapInterrupt() : undefined;
  const signal = AbortSignal.any([experiment.signal, interrupt?.signal].filter((each) => each !== undefined));
  const { host = new Host() } = experiment;
  const runner = new Runner(experiment, host, signal);
  try {
    const ended = await host.afterAll(runner.run()).catch((error: unknown) => {
      // Between fork and setsid, a child still receives the terminal's SIGINT, so Ctrl-C can look like a failed start.
      if (error instanceof StartError && interrupt?.wasInterrupted()) return 'interrupted' as const;
      throw error;
    });
    await runner.writeReports();
    return ended;
  } catch (error) {
    if (!runner.hasRuns && !experiment.arms.some(({ target }) => target.keepsLogs)) experiment.output?.discard();
    throw error;
  } finally {
    interrupt?.end();
  }
}

/** About as long as a cluster's start, its response to a fault, or its final reads. */
const STAGGER_MS = 2500;

/** What is recorded if the run is discarded. */
type Evidence = Pick<Attempt, 'overload'> & Partial<Pick<DiscardedRun, 'cause' | 'cpuCores' | 'bytesAtLimit'>>;
type Outcome<Result> = ExecutedRun<Result> & Evidence & { readonly isInvalid?: boolean };
type Measured<A, Result> = Attempt & Evidence & { readonly arm: A; readonly result: Result };

const range = (first: number, last: number): number[] =>
  Array.from({ length: last - first + 1 }, (_, index) => first + index);

const targetOf = ({ target, isControl = false }: Arm, run: number): RunTarget => ({
  ...target,
  isRepetition: isControl || run > 1,
  isInSeries: true,
});

class Runner<A extends Arm, Result> {
  hasRuns = false;
  readonly #experiment: AnyExperiment<A, Result>;
  readonly #signal: AbortSignal;
  readonly #host: Host;
  /** Rendering a report would stall the clients of concurrent runs, so it waits until the end. By directory. */
  readonly #unreported = new Map<string, RunTarget>();
  /** The directory of each discarded run, or undefined if runs are not stored. */
  readonly #discarded: (string | undefined)[] = [];
  #isPastLastStart = false;

  constructor(experiment: AnyExperiment<A, Result>, host: Host, signal: AbortSignal) {
    this.#host = host;
    this.#experiment = experiment;
    this.#signal = signal;
  }

  async run(): Promise<StopReason> {
    const { arms, parallel, budgetMs = Number.POSITIVE_INFINITY, moreRuns, onError, log } = this.#experiment;
    const { executor, order = (runs) => runs, onRound = () => undefined } = this.#experiment;
    const deadlineMs = performance.now() + budgetMs;
    let done = 0;
    for (let runs: number | undefined = this.#experiment.runs; runs !== undefined; runs = moreRuns?.()) {
      const reused = await this.#readStored(done + 1, runs);
      const ended = await runSchedule<A, Measured<A, Result>>({
        arms,
        deadlineMs,
        onRound,
        onError,
        log,
        rounds: order(range(done + 1, runs)),
        isDecided: this.#experiment.isDecided,
        signal: this.#signal,
        host: this.#host,
        staggerMs: STAGGER_MS,
        runMs: this.#experiment.runMs ?? 0,
        concurrencyOf: ({ target }) => executor?.threads ?? concurrencyOf(target, parallel),
        hasRoom: ({ target }) => target.cluster === 'sim' || this.#host.admission.hasRoom(),
        reuse: (arm, run) => reused.get(arm)?.get(run),
        run: (arm, run, signal) => this.#execute(arm, run, signal),
        onDiscard: ({ result, error }, arm, run) => this.#discard(result, error, arm, run),
      });
      if (ended !== 'all') return this.#isPastLastStart && !this.#signal.aborted ? 'budget' : ended;
      done = runs;
    }
    return 'all';
  }

  async writeReports(): Promise<void> {
    for (const [directory, target] of this.#unreported) await completeStoredRun(target, directory);
    const { onDiscard, log } = this.#experiment;
    const kept = this.#discarded.filter((path) => path !== undefined);
    kept.forEach(removeCiFiles);
    const count = plural(this.#discarded.length, 'run was', 'runs were');
    if (onDiscard === undefined && this.#discarded.length > 0)
      log(`${count} discarded and repeated${kept.length === 0 ? '' : `; see ${names(kept, 2)}`}`);
  }

  #discard(measured: Evidence | undefined, error: unknown, arm: A, run: number): void {
    const directory = arm.directoryOf?.(run);
    if (directory === undefined) return void this.#discarded.push(undefined);
    const { cause = error instanceof StartError ? 'start' : 'host', overload = OVERLOADED, cpuCores } = measured ?? {};
    const reason = error instanceof Error ? error.message : overload;
    const { record, path } = keepAttempt(arm, directory, {
      run,
      cause,
      reason,
      cpuCores,
      bytesAtLimit: measured?.bytesAtLimit,
    });
    this.#discarded.push(path);
    this.#unreported.delete(directory);
    if (measured !== undefined && lacksReport(path)) this.#unreported.set(path, targetOf(arm, run));
    this.#experiment.onDiscard?.(record, arm);
  }

  /** Measures the stored runs that may be reused. Changes no file unless all stored runs are acceptable. */
  async #readStored(first: number, last: number) {
    const { arms, records, replacesOtherBuilds, log } = this.#experiment;
    const reusable: { arm: A; run: number; directory: string; result: Result | undefined }[] = [];
    const outdated: string[] = [];
    let withoutDigest = 0;
    for (const arm of arms.filter(({ build }) => build !== undefined)) {
      for (const run of range(first, last)) {
        const directory = arm.directoryOf?.(run);
        const state = directory === undefined ? 'unfinished' : await buildStateOf(arm, directory, records);
        if (directory === undefined || state === 'unfinished') continue;
        this.hasRuns = true;
        if (state === 'other-build') {
          if (replacesOtherBuilds !== true) throw otherBuildError(directory);
          outdated.push(directory);
          continue;
        }
        const result = records?.resultIn?.(directory);
        if (records?.resultIn ? result === undefined : !hasHistoryOf(arm, await arm.planOf(run), directory)) continue;
        reusable.push({ arm, run, directory, result });
        if (state === 'same-version') withoutDigest++;
      }
    }
    if (outdated.length > 0) log(`replacing ${plural(outdated.length, 'stored run')} of another build`);
    for (const directory of outdated) removeResults(directory);
    if (reusable.length > 0) log(`reusing ${plural(reusable.length, 'finished run')}`);
    if (withoutDigest > 0)
      log(`note: no digest for ${withoutDigest} of them, so the build was matched only by version and file times`);
    const reused = new Map(arms.map((arm) => [arm, new Map<number, Measured<A, Result>>()]));
    for (const { arm, run, directory, result } of reusable) {
      if (result !== undefined && lacksReport(directory)) this.#unreported.set(directory, targetOf(arm, run));
      const outcome =
        result === undefined
          ? await this.#measure(await completeStoredRun(targetOf(arm, run), directory), arm, run)
          : { result };
      reused.get(arm)?.set(run, this.#classify(outcome, arm));
    }
    return reused;
  }

  async #execute(arm: A, run: number, signal: AbortSignal): Promise<Measured<A, Result> | undefined> {
    const { executor, observer, lastStartMs = Number.POSITIVE_INFINITY } = this.#experiment;
    this.#isPastLastStart ||= performance.now() > lastStartMs;
    if (this.#isPastLastStart) return undefined;
    const target = targetOf(arm, run);
    const directory = arm.directoryOf?.(run);
    const watcher = target.cluster === 'sim' ? undefined : this.#host.admission.watch();
    if (directory !== undefined) this.#unreported.delete(directory);
    try {
      const plan = await arm.planOf(run);
      const log = (text: string): void => this.#experiment.log(`run ${run}: ${text}`);
      const progress = plan.steps && stepProgress(plan, log);
      const onLine: HistorySink = (line) => {
        watcher?.line(line);
        progress?.(line);
      };
      const listeners = {
        onLine: watcher && onLine,
        onProgress: arm.progressOf?.(run) ?? (watcher && waitProgress(log)),
      };
      const options = { ...target, ...listeners, plan, signal, run: arm.labelOf?.(run) };
      if (options.plan.probes?.leadMs !== undefined) watcher?.probesLater();
      if (singleSteps(plan.steps).some((step) => step.type === 'inject' && step.repetition)) watcher?.repeatsFaults();
      const outcome = await (executor?.execute(options, { arm, run, directory }) ?? this.#runOnce(options, arm, run));
      if (outcome === undefined) return undefined;
      this.hasRuns = true;
      const measured = this.#classify(outcome, arm);
      if (measured.isOverloaded && !measured.isConclusive) observer?.discarded?.(OVERLOADED, arm);
      else {
        if (directory !== undefined) markFinished(arm, directory);
        observer?.finished(measured.result, arm, run);
      }
      return measured;
    } catch (error) {
      if (error instanceof Error && asDiskFull(error) === undefined) observer?.discarded?.(mask(error.message), arm);
      if (arm.isControl && isMemberStartFailure(error)) controlStartFailures.add(error);
      throw error;
    } finally {
      watcher?.end();
    }
  }

  async #runOnce(options: BatchRunOptions, arm: A, run: number): Promise<Outcome<Result> | undefined> {
    const directory = arm.directoryOf?.(run);
    let context: CheckContext | undefined;
    const verdict = await runOnce(
      {
        ...options,
        needsReport: () => this.#host.running.size === 1 || options.signal.aborted,
        onChecked: (checked) => {
          context = checked;
        },
      },
      directory,
    );
    if (verdict === undefined || context === undefined) return undefined;
    if (directory !== undefined && lacksReport(directory)) this.#unreported.set(directory, targetOf(arm, run));
    return this.#measure({ plan: options.plan, verdict, context }, arm, run);
  }

  async #measure(checked: CheckedRun, arm: A, run: number): Promise<Outcome<Result>> {
    const { measure } = this.#experiment;
    if (measure === undefined) throw new InvariantError('an experiment that stores runs cannot measure them');
    const { verdict, context } = checked;
    const { host, stalls } = context.timeline;
    const { injectorLimit } = verdict;
    return {
      result: await measure(checked, arm, run),
      isInvalid: verdict.verdict === 'invalid',
      isOverloaded: lackedCpu(verdict),
      overload: (injectorLimit && describeInjectorLimit(injectorLimit)) ?? host.load().overload ?? verdict.stall,
      cause: stalls.hasLoneStop && verdict.exitCode !== EXIT.ok ? 'stop' : 'host',
      cpuCores: readMetric(verdict, 'busiest_cpu_cores')?.value,
      bytesAtLimit: injectorLimit && readMetric(verdict, 'bytes_per_member_second')?.value,
    };
  }

  #classify(
    { result, isOverloaded = false, isInvalid = false, ...evidence }: Outcome<Result>,
    arm: A,
  ): Measured<A, Result> {
    // The analyzer turns the violations that load can cause into `unknown`, so the others stand.
    return {
      arm,
      result,
      isOverloaded,
      ...evidence,
      isConclusive: this.#experiment.isConclusive?.(result) ?? isInvalid,
    };
  }
}

/**
 * The runner behind every command that repeats runs. A command builds arms and analyses results; all else is decided
 * here.
 */

import { renameSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { CheckContext } from '../../../domain/facts/checker.ts';
import { asDiskFull } from '../../../domain/model/disk-full.ts';
import type { HistorySink } from '../../../domain/model/history.ts';
import { singleSteps } from '../../../domain/model/plans/steps.ts';
import { lackedCpu, OVERLOADED } from '../../../domain/model/recorded/overload.ts';
import { readMetric } from '../../../domain/model/results/measurements.ts';
import type { DiscardedRun } from '../../../domain/slo/discarded-runs.ts';
import { describeInjectorLimit } from '../../../nemesis/contract/injector.ts';
import { InvariantError, isStartFailure, StartError } from '../../../util/errors.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { names, plural } from '../../../util/format.ts';
import { mask } from '../../../util/mask.ts';
import type { OutputDirectory } from '../../app/execution/files.ts';
import { removeResults } from '../../app/execution/remove-results.ts';
import { type BatchRunOptions, type RunTarget, runOnce } from '../../app/execution/run-once.ts';
import { removeFile } from '../../host/directories.ts';
import { trapInterrupt } from '../../host/interrupt.ts';
import { FILES } from '../../run/store/store.ts';
import { type Arm, type CheckedRun, concurrencyOf } from './arm.ts';
import type { ExecutedRun, Executor, RunObserver, RunRecords } from './capabilities.ts';
import {
  completeStoredRun,
  hasHistoryOf,
  isFinished,
  isOfBuild,
  lacksReport,
  markFinished,
  otherBuildError,
  planNumberIn,
} from './finished-runs.ts';
import { Host } from './host.ts';
import { keepAttempt, removeCiFiles } from './kept-attempts.ts';
import { type Attempt, runSchedule, type Schedule, type StopReason } from './schedule.ts';
import { stepProgress } from './step-progress.ts';
import { waitProgress } from './wait-progress.ts';

export interface Experiment<A extends Arm, Result> {
  readonly arms: readonly A[];
  /** Runs per arm. */
  readonly runs: number;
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
  /** Even the first run of an arm gets only the pages of a repetition. */
  readonly keepsFewPages?: boolean;
  /** Discarded if an error ends the experiment before any run has finished, unless a target has `keepsLogs`. */
  readonly output?: OutputDirectory | undefined;
  /** Defaults to Ctrl-C. */
  readonly signal?: AbortSignal | undefined;
  /** Reduces a new or a reused run to what the command needs. If it throws, the run has failed. */
  measure(checked: CheckedRun, arm: A, run: number): Result | Promise<Result>;
  /** Whether a result holds whatever the load, so that an overloaded run is kept. By default, an invalid run's does. */
  isConclusive?(result: NoInfer<Result>): boolean;
  /** Whether the result speaks against its arm. An interrupted run counts, and is reused, only if it does. */
  showsFailure?(result: NoInfer<Result>, arm: A): boolean;
  /** Whether the results so far fail the command. A cluster that cannot run then only ends the experiment. */
  hasFailed?(): boolean;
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
  /** Receives the progress of single runs. Defaults to `log`. */
  readonly logDetail?: ((line: string) => void) | undefined;
}

/** An experiment that stores no runs needs no `measure` if its executor gives the results. */
type AnyExperiment<A extends Arm, Result> =
  | Experiment<A, Result>
  | (Omit<Experiment<A, Result>, 'measure'> & { readonly measure?: undefined; readonly executor: Executor<A, Result> });

export async function runExperiment<A extends Arm, Result>(experiment: AnyExperiment<A, Result>): Promise<StopReason> {
  const interrupt = experiment.signal === undefined ? trapInterrupt() : undefined;
  const signal = AbortSignal.any([experiment.signal, interrupt?.signal].filter((each) => each !== undefined));
  const runner = new Runner(experiment, new Host(), signal);
  try {
    const ended = await runner.run().catch((error: unknown) => {
      // Between fork and setsid, a child still receives the terminal's SIGINT, so Ctrl-C can look like a failed start.
      if (error instanceof StartError && interrupt?.wasInterrupted()) return 'interrupted' as const;
      if (!isStartFailure(error) || !experiment.hasFailed?.()) throw error;
      experiment.log(`warning: ${(error as Error).message}`);
      return 'error' as const;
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

export class Runner<A extends Arm, Result> {
  hasRuns = false;
  /** The first error that ended a run which counts for its failure. */
  keptError: Error | undefined;
  #hasKeptInterrupted = false;
  readonly #experiment: AnyExperiment<A, Result>;
  readonly #signal: AbortSignal;
  readonly #host: Host;
  /** Rendering a report would stall the clients of concurrent runs, so it waits until the end. By directory. */
  readonly #unreported = new Map<string, RunTarget>();
  readonly #failed = new Set<string>();
  /** The directory of each discarded run, or undefined if runs are not stored. */
  readonly #discarded: (string | undefined)[] = [];
  readonly #reused = new Map<A, Map<number, Measured<A, Result>>>();
  readonly #cutOff: AbortSignal | undefined;
  #isPastLastStart = false;

  /** The runs that `cutOff` ends get a report only if they show a failure. `signal` must include it. */
  constructor(experiment: AnyExperiment<A, Result>, host: Host, signal: AbortSignal, cutOff?: AbortSignal) {
    this.#cutOff = cutOff;
    this.#host = host;
    this.#experiment = experiment;
    this.#signal = signal;
  }

  async run(): Promise<StopReason> {
    const { arms, runs, budgetMs = Number.POSITIVE_INFINITY, onError } = this.#experiment;
    const { order = (all) => all, onRound = () => undefined } = this.#experiment;
    const deadlineMs = performance.now() + budgetMs;
    await this.readStored(runs);
    const ended = await runSchedule<A, Measured<A, Result>>({
      ...this.#schedule(),
      arms,
      rounds: order(range(1, runs)),
      deadlineMs,
      onRound,
      onError,
    });
    if (this.#hasKeptInterrupted) return 'interrupted';
    if (this.keptError) this.#experiment.log(`warning: ${this.keptError.message}`);
    return ended !== 'all' && this.#isPastLastStart && !this.#signal.aborted ? 'budget' : ended;
  }

  /** Starts one run of these arms at once, since the caller has found room for them. */
  runAdmitted(
    arms: readonly A[],
    run: number,
    { onResult, onError }: { onResult(result: Result, arm: A): void; onError(error: unknown, arm: A): void },
  ): Promise<StopReason> {
    const schedule = this.#schedule();
    const report = (measured: Measured<A, Result> | undefined) => measured && onResult(measured.result, measured.arm);
    // The last attempt of each arm counts, even if its partner is cut off.
    const latest = new Map(arms.map((arm) => [arm, schedule.reuse(arm, run)]));
    let isAdmitted = true;
    const ended = runSchedule<A, Measured<A, Result>>({
      ...schedule,
      // No arm always starts first.
      arms: run % 2 === 0 ? arms.toReversed() : arms,
      rounds: [run],
      deadlineMs: Number.POSITIVE_INFINITY,
      isLater: run > 1 || this.hasRuns,
      hasRoom: (arm) => isAdmitted || schedule.hasRoom(arm),
      run: async (arm, round, signal) => latest.set(arm, await schedule.run(arm, round, signal)).get(arm),
      onDiscard(attempt, arm, round) {
        latest.set(arm, undefined);
        schedule.onDiscard(attempt, arm, round);
      },
      onRound: () => undefined,
      onError,
    });
    isAdmitted = false;
    const alone = (error: unknown): StopReason => {
      if (arms.length > 1) throw error;
      onError(error, arms[0] as A);
      return 'all';
    };
    return ended.catch(alone).finally(() => latest.forEach(report));
  }

  #schedule() {
    const { parallel, executor, log } = this.#experiment;
    return {
      log,
      signal: this.#signal,
      host: this.#host,
      staggerMs: STAGGER_MS,
      concurrencyOf: ({ target }) => executor?.threads ?? concurrencyOf(target, parallel),
      hasRoom: ({ target }) => target.cluster === 'sim' || this.#host.admission.hasRoom(),
      reuse: (arm, run) => this.#reused.get(arm)?.get(run),
      run: (arm, run, signal) => this.#execute(arm, run, signal),
      onDiscard: ({ result, error }, arm, run) => this.#discard(result, error, arm, run),
    } satisfies Partial<Schedule<A, Measured<A, Result>>>;
  }

  /** Unlike `#signal`, the time limit and errors do not abort it. */
  get #interruption(): AbortSignal {
    return this.#experiment.signal ?? this.#signal;
  }

  #targetOf({ target, isControl = false }: Arm, run: number): RunTarget {
    const isRepetition = isControl || run > 1 || this.#experiment.keepsFewPages;
    return {
      ...target,
      isRepetition,
      isInGate: this.#cutOff !== undefined,
      isInSeries: true,
      interruption: this.#interruption,
    };
  }

  isStored(arm: A, run: number): boolean {
    return this.#reused.get(arm)?.has(run) === true;
  }

  /** Moves a finished run to the directory of an earlier one that is gone. */
  renumber(arm: A, from: number, to: number): void {
    const [source, target] = [arm.directoryOf?.(from), arm.directoryOf?.(to)];
    if (source === undefined || target === undefined) return;
    renameSync(source, target);
    // The verdict names its directory, so it is written again with the report.
    removeFile(join(target, FILES.verdict));
    markFinished(arm, target, planNumberIn(target) ?? from);
    this.#unreported.delete(source);
    if (this.#failed.delete(source)) this.#failed.add(target);
    this.#unreported.set(target, this.#targetOf(arm, to));
  }

  async writeReports(): Promise<void> {
    // A gate's result links to the first run that had a failure.
    const inOrder = [...this.#unreported].sort(([a], [b]) => a.localeCompare(b, 'en', { numeric: true }));
    for (const runs of Map.groupBy(inOrder, ([directory]) => dirname(directory)).values()) {
      const shownFailures = this.#cutOff && new Set<string>();
      const [firstFailed] = runs.find(([directory]) => this.#failed.has(directory)) ?? [];
      // After an interruption, the other pages are left to the call that resumes.
      for (const [directory, target] of runs)
        if (!this.#interruption.aborted || directory === firstFailed)
          await completeStoredRun(target, directory, shownFailures);
    }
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
    if (measured !== undefined && lacksReport(path)) this.#unreported.set(path, this.#targetOf(arm, run));
    this.#experiment.onDiscard?.(record, arm);
  }

  /** Measures the stored runs that may be reused. Changes no file unless all stored runs are acceptable. */
  async readStored(last: number): Promise<(readonly [A, number])[]> {
    const { arms, records, replacesOtherBuilds, log } = this.#experiment;
    const reusable: { arm: A; run: number; directory: string; result: Result | undefined }[] = [];
    const outdated: string[] = [];
    for (const arm of arms.filter(({ build }) => build !== undefined)) {
      for (const run of range(1, last)) {
        const directory = arm.directoryOf?.(run);
        if (directory === undefined || !isFinished(directory)) continue;
        this.hasRuns = true;
        if (!isOfBuild(arm, directory)) {
          if (replacesOtherBuilds !== true) throw otherBuildError(directory);
          outdated.push(directory);
          continue;
        }
        const result = records?.resultIn(directory);
        const planNumber = planNumberIn(directory) ?? run;
        if (records ? result === undefined : !hasHistoryOf(arm, await arm.planOf(planNumber), directory)) continue;
        reusable.push({ arm, run, directory, result });
      }
    }
    if (outdated.length > 0) log(`replacing ${plural(outdated.length, 'stored run')} of another build`);
    for (const directory of outdated) removeResults(directory);
    if (reusable.length > 0) log(`reusing ${plural(reusable.length, 'finished run')}`);
    for (const arm of arms) this.#reused.set(arm, new Map());
    for (const { arm, run, directory, result } of reusable) {
      if (result !== undefined && lacksReport(directory)) this.#unreported.set(directory, this.#targetOf(arm, run));
      const outcome =
        result === undefined
          ? await this.#measure(await completeStoredRun(this.#targetOf(arm, run), directory), arm, run)
          : { result };
      this.#reused.get(arm)?.set(run, this.#classify(outcome, arm));
    }
    return reusable.map(({ arm, run }) => [arm, run]);
  }

  async #execute(arm: A, run: number, signal: AbortSignal): Promise<Measured<A, Result> | undefined> {
    const { executor, observer, lastStartMs = Number.POSITIVE_INFINITY } = this.#experiment;
    this.#isPastLastStart ||= performance.now() > lastStartMs;
    if (this.#isPastLastStart) return undefined;
    const target = this.#targetOf(arm, run);
    const directory = arm.directoryOf?.(run);
    const watcher = target.cluster === 'sim' ? undefined : this.#host.admission.watch(target.subject.kind === 'system');
    if (directory !== undefined) this.#unreported.delete(directory);
    try {
      const plan = await arm.planOf(run);
      const log = (text: string): void => (this.#experiment.logDetail ?? this.#experiment.log)(`run ${run}: ${text}`);
      const progress = plan.steps && stepProgress(plan, log);
      const onLine: HistorySink = (line) => {
        watcher?.line(line);
        progress?.(line);
      };
      const listeners = {
        onLine: watcher && onLine,
        onProgress: arm.progressOf?.(run) ?? (watcher && waitProgress(log)),
      };
      // A simulated run must depend on its plan alone.
      const shared = watcher && { reactionTimes: this.#host.reactionTimes };
      const options = { ...target, ...listeners, ...shared, plan, signal, run: arm.labelOf?.(run) };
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
      throw error;
    } finally {
      watcher?.end();
    }
  }

  async #runOnce(options: BatchRunOptions, arm: A, run: number): Promise<Outcome<Result> | undefined> {
    const directory = arm.directoryOf?.(run);
    let context: CheckContext | undefined;
    let interrupted: CheckedRun | undefined;
    let error: Error | undefined;
    const { showsFailure } = this.#experiment;
    const verdict = await runOnce(
      {
        ...options,
        // Only charts take long to render, and a gate's repetition that passes gets none.
        needsReport: ({ exitCode }) =>
          this.#cutOff?.aborted !== true &&
          (options.signal.aborted ||
            (this.#cutOff && options.isRepetition ? exitCode === EXIT.ok : this.#host.running.size === 1)),
        onChecked: (checked) => {
          context = checked;
        },
        onInterrupted: (verdict, context) => {
          interrupted = { plan: options.plan, verdict, context };
        },
        onFailure:
          showsFailure &&
          ((cause) => {
            error = cause;
          }),
      },
      directory,
    );
    const checked = verdict && context ? { plan: options.plan, verdict, context } : showsFailure && interrupted;
    const outcome = checked && (await this.#measure(checked, arm, run));
    const counts = outcome && (!(interrupted || error) || showsFailure?.(outcome.result, arm));
    if (!counts && error) throw error;
    if (!counts) return undefined;
    this.keptError ??= error;
    this.#hasKeptInterrupted ||= interrupted !== undefined;
    if (directory !== undefined && lacksReport(directory)) {
      this.#unreported.set(directory, this.#targetOf(arm, run));
      this.#host.unreported++;
      if (showsFailure?.(outcome.result, arm) ?? outcome.isInvalid) this.#failed.add(directory);
    }
    return outcome;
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
      // There is no time to repeat an interrupted run.
      isOverloaded: lackedCpu(verdict) && !verdict.isInterrupted,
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

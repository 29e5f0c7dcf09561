/** Executes and stores the runs of `capacity --system`. Runs that an earlier call finished are kept. */

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Build } from '../../domain/model/recorded/build.ts';
import { OVERLOADED } from '../../domain/model/recorded/overload.ts';
import { InterruptedError, isStartFailure } from '../../util/errors.ts';
import type { RunTarget } from '../app/execution/run-once.ts';
import { identifyBuild } from '../app/subjects/build-identity.ts';
import type { Arm } from '../gates/runner/arm.ts';
import { runExperiment } from '../gates/runner/experiment.ts';
import { isFinished } from '../gates/runner/finished-runs.ts';
import { waitProgress } from '../gates/runner/wait-progress.ts';
import { trapInterrupt } from '../host/interrupt.ts';
import { writeAtomically } from '../run/store/store.ts';
import { Climb, type Executor } from './climb.ts';
import type { Design, Sampled } from './design.ts';
import { runDirectoryOf } from './directory.ts';
import type { TimedRun } from './forecast.ts';
import { isLoaded } from './load.ts';
import { measureStored } from './measured-run.ts';
import type { Progress } from './progress.ts';
import type { PhasedPlan, RunSpec, SystemSetup } from './run-spec.ts';
import { systemPlan } from './system-plan.ts';

/** A run that gave no result. */
export interface FailedRun {
  readonly spec: RunSpec;
  readonly directory: string;
  readonly reason: string;
}

/** Where the runs that answer a question come from. */
export interface RunSource {
  /** Both by directory. */
  readonly measured: ReadonlyMap<string, TimedRun>;
  readonly failed: ReadonlyMap<string, FailedRun>;
  expect(runs: number): void;
  run(spec: RunSpec, runs?: number, budgetMs?: number): Promise<TimedRun[]>;
  /** Of a specification that has run. */
  planOf(spec: RunSpec): PhasedPlan;
  /** Chooses the runs from which the estimates follow. `runMsAt` forecasts how long a run of a size takes. */
  sample(design: Design): Promise<{ sampled: Sampled; runMsAt(members: number): number }>;
}

export interface SystemExecution {
  readonly setup: SystemSetup;
  readonly target: RunTarget;
  readonly seeds: readonly string[];
  readonly out: string;
  readonly parallel: number | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly progress: Progress;
}

/** Holds how long a run took, with the start of its cluster. */
const ELAPSED_FILE = 'elapsed-ms.txt';

export function elapsedMsOf(directory: string): number {
  const file = join(directory, ELAPSED_FILE);
  return (existsSync(file) && Number(readFileSync(file, 'utf8'))) || 0;
}

export class SystemRuns implements Executor, RunSource {
  readonly measured = new Map<string, TimedRun>();
  readonly failed = new Map<string, FailedRun>();
  spentMs = 0;
  /** Of the whole call, for the progress. */
  #budgetMs = Infinity;
  readonly #execution: SystemExecution;
  /** By the directory of a first run. A build that cannot be identified gets another digest each time it is asked. */
  readonly #builds = new Map<string, Promise<Build>>();

  constructor(execution: SystemExecution) {
    this.#execution = execution;
  }

  expect(runs: number): void {
    this.#execution.progress.expect(runs);
  }

  async sample(design: Design) {
    this.#budgetMs = design.budgetMs;
    const climb = new Climb(design, this);
    return { sampled: await climb.sample(), runMsAt: (members: number) => climb.needs(members).runMs };
  }

  /**
   * Returns the runs of this specification that finished, after executing the missing ones. Rejects with a UserError
   * if a stored run has another plan or build, since one fit must not mix them.
   */
  async run(spec: RunSpec, runs = 1, budgetMs = Infinity, formByMs = budgetMs): Promise<TimedRun[]> {
    const directories = Array.from({ length: runs }, (_, index) => this.#directoryOf(spec, index + 1));
    const open = directories.filter((directory) => !this.measured.has(directory) && !this.failed.has(directory));
    const missing = open.filter((directory) => !isFinished(directory));
    const startedAt = performance.now();
    const within = { endMs: budgetMs - this.spentMs, formMs: formByMs - this.spentMs };
    const reason = open.length === 0 ? undefined : await this.#execute(spec, runs, within);
    const eachMs = Math.ceil((performance.now() - startedAt) / missing.length);
    for (const directory of open) {
      if (isFinished(directory))
        this.#read(spec, directories.indexOf(directory) + 1, missing.includes(directory) ? eachMs : undefined);
      else if (reason !== undefined) this.failed.set(directory, { spec, directory, reason });
      this.spentMs += this.measured.get(directory)?.elapsedMs ?? eachMs;
    }
    return directories.flatMap((directory) => this.measured.get(directory) ?? []);
  }

  /** `runMs` is undefined for a run of an earlier call. */
  #read(spec: RunSpec, run: number, runMs: number | undefined): void {
    const { setup, target } = this.#execution;
    const [directory, startedAt] = [this.#directoryOf(spec, run), performance.now()];
    const measured = measureStored(setup, this.planOf(spec, run), { spec, directory, cluster: target.cluster });
    const file = join(directory, ELAPSED_FILE);
    if (runMs !== undefined) writeAtomically(file, `${Math.ceil(runMs + performance.now() - startedAt)}\n`);
    this.measured.set(directory, { ...measured, elapsedMs: elapsedMsOf(directory) });
  }

  planOf(spec: RunSpec, run = 1) {
    return systemPlan(this.#execution.setup, spec, this.#execution.seeds[run - 1] ?? '', run);
  }

  #directoryOf(spec: RunSpec, run: number): string {
    return runDirectoryOf(this.#execution.out, spec, run);
  }

  /** Returns why a run gave no result, if one is missing. A run that the time limit ends has not failed. */
  async #execute(spec: RunSpec, runs: number, within: { endMs: number; formMs: number }): Promise<string | undefined> {
    const { setup, target, parallel, signal, progress } = this.#execution;
    const identify = () => identifyBuild(setup.subject, this.planOf(spec).plan);
    const endMs = performance.now() + this.#budgetMs - this.spentMs;
    const timeout = new AbortController();
    const [endTimer, formTimer] = [within.endMs, within.formMs].map((ms) =>
      ms < 2 ** 31 ? setTimeout(() => timeout.abort(), Math.max(0, Math.ceil(ms))).unref() : undefined,
    );
    const arm: Arm = {
      target,
      build: (await this.#builds.getOrInsertComputed(this.#directoryOf(spec, 1), identify)).digest,
      planOf: (run) => this.planOf(spec, run).plan,
      directoryOf: (run) => this.#directoryOf(spec, run),
      progressOf(run) {
        progress.start(spec, run, endMs);
        const showWait = waitProgress((text) => progress.log(`run ${run}: ${text}`));
        return (state) => {
          clearTimeout(formTimer);
          if (target.cluster !== 'sim') showWait(state);
        };
      },
    };
    const onError = (error: unknown): void => {
      if (!isStartFailure(error)) throw error;
    };
    const hasLoad = isLoaded(setup.options.workload);
    const interrupt = signal === undefined ? trapInterrupt() : undefined;
    let reason = OVERLOADED;
    await runExperiment({
      arms: [arm],
      runs,
      signal: AbortSignal.any([signal, interrupt?.signal, timeout.signal].filter((each) => each !== undefined)),
      onError,
      // Clusters under load would add to each other's latency.
      parallel: parallel ?? (hasLoad ? 1 : undefined),
      log: progress.log,
      measure: () => true,
      // The traffic of an overloaded run still counts. Only one that had others beside it is repeated here.
      isConclusive: () => hasLoad || runs === 1,
      observer: {
        discarded: (why) => {
          reason = why;
        },
        finished: () => undefined,
      },
    })
      .catch(onError)
      .finally(() => {
        for (const timer of [endTimer, formTimer]) clearTimeout(timer);
        interrupt?.end();
        progress.end();
      });
    if (signal?.aborted || interrupt?.wasInterrupted()) throw new InterruptedError();
    return timeout.signal.aborted ? undefined : reason;
  }
}

/** Executes and stores the runs of `capacity --system`. Runs that an earlier call finished are kept. */

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { entryOf } from '../../impl/primitives/entries.ts';
import type { RunTarget } from '../app/execution/run-once.ts';
import { identifyBuild } from '../app/subjects/build-identity.ts';
import type { Arm } from '../gates/runner/arm.ts';
import type { LegacyMarker } from '../gates/runner/capabilities.ts';
import { runExperiment } from '../gates/runner/experiment.ts';
import { waitProgress } from '../gates/runner/wait-progress.ts';
import { trapInterrupt } from '../host/interrupt.ts';
import { InterruptedError, isStartFailure } from '../model/errors.ts';
import type { Build } from '../model/recorded/build.ts';
import { OVERLOADED } from '../model/recorded/overload.ts';
import { readHistory } from '../run/store/history-file.ts';
import { FILES, MARKERS, writeAtomically } from '../run/store/store.ts';
import type { Executor } from './climb.ts';
import type { TimedRun } from './forecast.ts';
import { isLoaded } from './load.ts';
import { measureStored } from './measured-run.ts';
import type { Progress } from './progress.ts';
import type { RunSpec, SystemSetup } from './run-spec.ts';
import { systemPlan } from './system-plan.ts';

/** A run that gave no result. */
export interface FailedRun {
  readonly spec: RunSpec;
  readonly directory: string;
  readonly reason: string;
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

/** Returns the file that marks a run as finished. */
const markerIn = (directory: string): string | undefined =>
  [MARKERS.finished, MARKERS.build].map((name) => join(directory, name)).find((file) => existsSync(file));

function legacyMarkerIn(directory: string): LegacyMarker | undefined {
  const [file, history] = [markerIn(directory), join(directory, FILES.history)];
  if (file === undefined || !existsSync(history)) return undefined;
  let version: string | undefined;
  readHistory(history, (line) => {
    if (line.type === 'environment') version = line.product;
  });
  return { file, version };
}

export class SystemRuns implements Executor {
  /** Both by directory. */
  readonly measured = new Map<string, TimedRun>();
  readonly failed = new Map<string, FailedRun>();
  spentMs = 0;
  /** Of the whole call, for the progress. */
  budgetMs = Infinity;
  readonly #execution: SystemExecution;
  /** By the directory of a first run. A build that cannot be identified gets another digest each time it is asked. */
  readonly #builds = new Map<string, Promise<Build>>();

  constructor(execution: SystemExecution) {
    this.#execution = execution;
  }

  expect(runs: number): void {
    this.#execution.progress.expect(runs);
  }

  /**
   * Returns the runs of this specification that finished, after executing the missing ones. Rejects with a UserError
   * if a stored run has another plan or build, since one fit must not mix them.
   */
  async run(spec: RunSpec, runs = 1, budgetMs = Infinity, formByMs = budgetMs): Promise<TimedRun[]> {
    const directories = Array.from({ length: runs }, (_, index) => this.#directoryOf(spec, index + 1));
    const open = directories.filter((directory) => !this.measured.has(directory) && !this.failed.has(directory));
    const missing = open.filter((directory) => markerIn(directory) === undefined);
    const startedAt = performance.now();
    const within = { endMs: budgetMs - this.spentMs, formMs: formByMs - this.spentMs };
    const reason = open.length === 0 ? undefined : await this.#execute(spec, runs, within);
    const eachMs = Math.ceil((performance.now() - startedAt) / missing.length);
    for (const directory of open) {
      if (markerIn(directory) !== undefined)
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
    const elapsedMs = (existsSync(file) && Number(readFileSync(file, 'utf8'))) || 0;
    this.measured.set(directory, { ...measured, elapsedMs });
  }

  planOf(spec: RunSpec, run = 1) {
    return systemPlan(this.#execution.setup, spec, this.#execution.seeds[run - 1] ?? '', run);
  }

  #directoryOf(spec: RunSpec, run: number): string {
    const { setup, out } = this.#execution;
    const parts = [
      spec.ratePerSecond && `${spec.ratePerSecond}-per-second`,
      spec.messageBytes && `${spec.messageBytes}-bytes`,
      spec.preloadKeys && `${spec.preloadKeys}-keys`,
      spec.kind !== 'crash' && spec.kind,
      spec.endsIdle && 'idle',
      spec.awaitsTimers && 'warm',
      spec.isInTurns && 'turns',
      spec.isRepeat && 'repeat',
    ];
    return join(
      out,
      `${spec.members}-members`,
      setup.legacyDirectory ? '' : parts.filter(Boolean).join('-'),
      `run-${run}`,
    );
  }

  /** Returns why a run gave no result, if one is missing. A run that the time limit ends has not failed. */
  async #execute(spec: RunSpec, runs: number, within: { endMs: number; formMs: number }): Promise<string | undefined> {
    const { setup, target, parallel, signal, progress } = this.#execution;
    const identify = () => identifyBuild(setup.subject, this.planOf(spec).plan);
    const endMs = performance.now() + this.budgetMs - this.spentMs;
    const timeout = new AbortController();
    const [endTimer, formTimer] = [within.endMs, within.formMs].map((ms) =>
      ms < 2 ** 31 ? setTimeout(() => timeout.abort(), Math.max(0, Math.ceil(ms))).unref() : undefined,
    );
    const arm: Arm = {
      target,
      build: (await entryOf(this.#builds, this.#directoryOf(spec, 1), identify)).digest,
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
      records: { legacyMarkerIn, isOfOtherRelease: setup.legacyDirectory !== undefined },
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

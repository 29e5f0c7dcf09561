/** Executes and stores the runs of `capacity --system`. Runs that an earlier call finished are kept. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { entryOf } from '../../impl/primitives/entries.ts';
import type { RunTarget } from '../app/execution/run-once.ts';
import { identifyBuild } from '../app/subjects/build-identity.ts';
import type { Arm } from '../gates/runner/arm.ts';
import type { LegacyMarker } from '../gates/runner/capabilities.ts';
import { runExperiment } from '../gates/runner/experiment.ts';
import { InterruptedError, isStartFailure } from '../model/errors.ts';
import type { Build } from '../model/recorded/build.ts';
import { OVERLOADED } from '../model/recorded/overload.ts';
import { readHistory } from '../run/store/history-file.ts';
import { FILES, MARKERS } from '../run/store/store.ts';
import { pointText } from './load.ts';
import { type MeasuredRun, measureStored } from './measured-run.ts';
import { dataWorkloads, type RunSpec, type SystemSetup, systemPlan } from './system-plan.ts';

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
  progress(line: string): void;
}

type SpecArm = Arm & { readonly spec: RunSpec };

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

export class SystemRuns {
  /** Both by directory. */
  readonly measured = new Map<string, MeasuredRun>();
  readonly failed = new Map<string, FailedRun>();
  /** The time that the largest run took beyond its plan, for each member. Undefined if all runs were stored. */
  overhead: { readonly members: number; readonly perMemberMs: number } | undefined;
  readonly #execution: SystemExecution;
  /** By the directory of a first run. A build that cannot be identified gets another digest each time it is asked. */
  readonly #builds = new Map<string, Promise<Build>>();

  constructor(execution: SystemExecution) {
    this.#execution = execution;
  }

  /**
   * Returns the runs of these specifications that finished, after executing the missing ones. Rejects with a UserError
   * if a stored run has another plan or build, since one fit must not mix them.
   */
  readonly run = async (specs: readonly RunSpec[], runs = this.#execution.seeds.length): Promise<MeasuredRun[]> => {
    const { setup, target } = this.#execution;
    const tasks = specs.flatMap((spec) =>
      Array.from({ length: runs }, (_, index) => ({
        spec,
        run: index + 1,
        directory: this.#directoryOf(spec, index + 1),
      })),
    );
    const open = tasks.filter(({ directory }) => !this.measured.has(directory) && !this.failed.has(directory));
    const errors = await this.#execute([...new Set(open.map(({ spec }) => spec))], runs);
    return tasks.flatMap(({ spec, run, directory }) => {
      if (markerIn(directory) === undefined) {
        entryOf(this.failed, directory, () => ({ spec, directory, reason: errors.get(spec) ?? OVERLOADED }));
        return [];
      }
      this.failed.delete(directory);
      const stored = { spec, directory, cluster: target.cluster };
      return entryOf(this.measured, directory, () => measureStored(setup, this.planOf(spec, run), stored));
    });
  };

  planOf(spec: RunSpec, run = 1) {
    return systemPlan(this.#execution.setup, spec, this.#execution.seeds[run - 1] ?? '', run);
  }

  #directoryOf(
    { members, ratePerSecond: rate, messageBytes: bytes, kind, awaitsTimers, isRepeat }: RunSpec,
    run: number,
  ): string {
    const { setup, out } = this.#execution;
    const parts = [
      rate && `${rate}-per-second`,
      bytes && `${bytes}-bytes`,
      kind !== 'crash' && kind,
      awaitsTimers && 'warm',
      isRepeat && 'repeat',
    ];
    return join(out, `${members}-members`, setup.version1 ? '' : parts.filter(Boolean).join('-'), `run-${run}`);
  }

  /** Returns why runs gave no result. */
  async #execute(specs: readonly RunSpec[], runs: number): Promise<Map<RunSpec, string>> {
    const { setup, target, parallel, signal, progress } = this.#execution;
    const { subject } = setup;
    const errors = new Map<RunSpec, string>();
    if (specs.length === 0) return errors;
    const startedAt = new Map<RunSpec, number>();
    const arms: SpecArm[] = [];
    for (const spec of specs) {
      const identify = () => identifyBuild(subject, this.planOf(spec).plan);
      arms.push({
        spec,
        target,
        build: (await entryOf(this.#builds, this.#directoryOf(spec, 1), identify)).digest,
        planOf: (run) => this.planOf(spec, run).plan,
        directoryOf: (run) => this.#directoryOf(spec, run),
        progressOf: (run) => {
          startedAt.set(spec, performance.now());
          return void progress(`${pointText(spec)}: run ${run} of ${runs}`);
        },
      });
    }
    const onError = (error: unknown): void => {
      if (!isStartFailure(error)) throw error;
    };
    const isLoaded = dataWorkloads(setup.options.workload).length > 0;
    const ended = await runExperiment({
      arms,
      runs,
      signal,
      onError,
      // Clusters under load would add to each other's latency.
      parallel: parallel ?? (isLoaded ? 1 : undefined),
      log: progress,
      records: { legacyMarkerIn, isOfOtherRelease: setup.version1 !== undefined },
      measure: ({ plan }) => (target.cluster === 'sim' ? 0 : plan.closing.healAtMs),
      // Repeating a run does not help if its own load is what overloads the host.
      isConclusive: () => isLoaded,
      observer: {
        discarded: (reason, { spec }) => void errors.set(spec, reason),
        finished: (plannedMs, { spec, spec: { members } }) => {
          const perMemberMs = Math.max(0, performance.now() - (startedAt.get(spec) ?? 0) - plannedMs) / members;
          if (members > (this.overhead?.members ?? 0)) this.overhead = { members, perMemberMs };
        },
      },
    }).catch(onError);
    if (ended === 'interrupted') throw new InterruptedError();
    return errors;
  }
}

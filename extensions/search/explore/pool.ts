/** The pool of worker threads that runs simulations. */

import { pathToFileURL } from 'node:url';
import { setFlagsFromString } from 'node:v8';
import { Tinypool } from 'tinypool';
import { isProgramProtocol } from '../../../harness/clusters/sim/program-environment.ts';
import { programPath } from '../../../harness/host/program-path.ts';
import { rethrowFromWorker } from '../../../harness/model/errors.ts';
import type { ScopedExpectation } from '../../../harness/model/expectation.ts';
import type { Plan } from '../../../harness/model/plan.ts';
import type { Upgradable } from '../../../harness/model/upgrade.ts';
import type { ProtocolSources } from '../../../harness/subjects/protocol-sources.ts';
import type { AnyProtocol } from '../../../impl/protocol.ts';
import type { BatchTask } from '../batch.ts';
import type { SearchedSystem } from '../generate/trial-space.ts';
import type { ShrinkResult } from '../shrink/shrink.ts';
import type { SearchTally } from '../tally.ts';

export interface SearchPool {
  run(task: BatchTask): Promise<SearchTally>;
  /** Terminates all threads immediately. */
  end(): Promise<void>;
}

/** Size of V8's young generation. V8 uses a third of it at a time. */
export const YOUNG_GENERATION_MB = 96;

/**
 * V8's threshold for optimizing a function, at three times its default. Each thread optimizes over a thousand functions independently,
 * which at the default costs more than the first hundred trials.
 */
const INTERRUPT_BUDGET = 400_000;

/**
 * Builds the third-party gossip libraries among the named protocols. Call it before opening a pool, whose workers then share the
 * build.
 */
export function prepareLibraries(names: readonly string[], protocols: readonly Upgradable<AnyProtocol>[]): void {
  for (const protocol of protocols.filter(({ name }) => names.includes(name))) {
    for (const version of [protocol, protocol.newVersion])
      if (version && isProgramProtocol(version)) version.prepare?.();
  }
}

/** Throws UnavailableError if the worker bundle was not built. */
export function openSearchPool(threads: number, sources: ProtocolSources = { files: [] }): SearchPool {
  const pool = startThreads(programPath('worker.js'), threads, sources);
  return {
    run: (task) => pool.run(task, { name: 'search' }).catch(rethrowFromWorker) as Promise<SearchTally>,
    end: () => pool.destroy(),
  };
}

export interface ShrinkTask {
  readonly plan: Plan;
  /** The property that must stay violated. */
  readonly property: string;
  readonly expect?: readonly ScopedExpectation[] | undefined;
  readonly timeoutMs: number;
}

export interface SystemPool extends SearchPool {
  shrink(task: ShrinkTask): Promise<ShrinkResult>;
}

/** Like `openSearchPool`, for a system in the simulator. */
export function openSystemPool(threads: number, system: SearchedSystem): SystemPool {
  const pool = startThreads(programPath('system-worker.js'), threads, system);
  return {
    run: (task) => pool.run(task, { name: 'search' }).catch(rethrowFromWorker) as Promise<SearchTally>,
    shrink: (task) => pool.run(task, { name: 'shrink' }) as Promise<ShrinkResult>,
    end: () => pool.destroy(),
  };
}

export function startThreads(program: string, threads: number, workerData: object): Tinypool {
  const filename = pathToFileURL(program).href;
  // Also applies to threads started later; V8 rereads the flag for each function.
  setFlagsFromString(`--interrupt-budget=${INTERRUPT_BUDGET}`);
  return new Tinypool({
    filename,
    runtime: 'worker_threads',
    minThreads: threads,
    maxThreads: threads,
    workerData,
    // A trial's objects die with it. With room for several trials, the garbage collector never visits most of them.
    resourceLimits: { maxYoungGenerationSizeMb: YOUNG_GENERATION_MB },
  });
}

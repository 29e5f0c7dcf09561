/** The pool of worker threads that runs simulations. */

import { startThreads } from '../../../harness/gates/runner/threads.ts';
import { programPath } from '../../../harness/host/program-path.ts';
import { rethrowFromWorker } from '../../../harness/model/errors.ts';
import type { Plan } from '../../../harness/model/plan.ts';
import type { PropertyName } from '../../../harness/model/properties/catalogue.ts';
import type { ScopedExpectation } from '../../../harness/model/results/expectation.ts';
import type { ProtocolSources } from '../../../harness/subjects/protocol-sources.ts';
import type { BatchTask } from '../batch.ts';
import type { SearchedSystem } from '../generate/trial-space.ts';
import type { ShrinkResult } from '../shrink/shrink.ts';
import type { SearchTally } from '../tally.ts';

export interface SearchPool {
  run(task: BatchTask): Promise<SearchTally>;
  /** Terminates all threads immediately. */
  end(): Promise<void>;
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
  readonly property: PropertyName;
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

/** The worker threads of a differential search. */

import { startThreads } from '../../../../harness/gates/runner/threads.ts';
import { programPath } from '../../../../harness/host/program-path.ts';
import type { Api } from '../../../../harness/model/api.ts';
import { rethrowFromWorker } from '../../../../harness/model/errors.ts';
import type { PairTask } from '../../differential/pair.ts';
import type { TalliedPair } from '../../differential/run-pair.ts';
import type { SearchedBuilds } from '../../explore-file.ts';
import type { ComparisonTask } from './builds.ts';

export interface PairPool {
  /** Compiles both builds, and resolves to the API that they share. */
  prepare(task: ComparisonTask): Promise<Api | undefined>;
  /** Resolves to undefined unless the builds are Go programs. */
  identify(task: ComparisonTask): Promise<SearchedBuilds | undefined>;
  run(task: ComparisonTask & PairTask): Promise<TalliedPair | undefined>;
  end(): Promise<void>;
}

export function openPairPool(threads: number): PairPool {
  const pool = startThreads(programPath('pair-worker.js'), threads, {});
  return {
    prepare: (task) => pool.run(task, { name: 'prepareBuilds' }).catch(rethrowFromWorker),
    identify: (task) => pool.run(task, { name: 'identifyBuilds' }).catch(rethrowFromWorker),
    run: (task) => pool.run(task, { name: 'pair' }).catch(rethrowFromWorker),
    end: () => pool.destroy(),
  };
}

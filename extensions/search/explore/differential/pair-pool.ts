/** The worker threads of a differential search. */

import { startThreads } from '../../../../harness/gates/runner/threads.ts';
import { programPath } from '../../../../harness/host/program-path.ts';
import { rethrowFromWorker } from '../../../../harness/model/errors.ts';
import type { Api } from '../../../../harness/model/systems/api.ts';
import type { CoveredFile } from '../../../../harness/model/systems/code-coverage.ts';
import type { CodeChange } from '../../../go/services/change/code-change.ts';
import type { PairTask } from '../../differential/pair.ts';
import type { TalliedPair } from '../../differential/run-pair.ts';
import type { SearchedBuilds } from '../../explore-file.ts';
import type { ComparisonTask } from './builds.ts';

export interface ComparedSources {
  readonly identities: SearchedBuilds;
  /** Of the new build. */
  readonly covered: readonly CoveredFile[];
  readonly change: CodeChange | undefined;
}

export interface DeclaredApis {
  readonly old: Api | undefined;
  /** The part that the new build declares too. */
  readonly common: Api | undefined;
}

export interface PairPool {
  compareSources(task: ComparisonTask): Promise<ComparedSources | undefined>;
  discoverApis(task: ComparisonTask): Promise<DeclaredApis>;
  run(task: ComparisonTask & PairTask): Promise<TalliedPair | undefined>;
  end(): Promise<void>;
}

export function openPairPool(threads: number): PairPool {
  const pool = startThreads(programPath('pair-worker.js'), threads, {});
  return {
    compareSources: (task) => pool.run(task, { name: 'compareSources' }).catch(rethrowFromWorker),
    discoverApis: (task) => pool.run(task, { name: 'discoverApis' }).catch(rethrowFromWorker),
    run: (task) => pool.run(task, { name: 'pair' }).catch(rethrowFromWorker),
    end: () => pool.destroy(),
  };
}

/** The worker threads of one search. */

import type { Tinypool } from 'tinypool';
import { startThreads } from '../../../harness/gates/runner/threads.ts';
import { programPath } from '../../../harness/host/program-path.ts';
import type { ProtocolSources } from '../../../harness/subjects/protocol-sources.ts';
import { rethrowFromWorker } from '../../../util/errors.ts';
import type { Tasks } from './tasks.ts';

export class SearchPool implements AsyncDisposable {
  readonly #threads: Tinypool;

  /** Batches run the protocols of `sources`. Throws UnavailableError if the worker bundle was not built. */
  constructor(threads: number, sources: ProtocolSources = { files: [] }) {
    this.#threads = startThreads(programPath('worker.js'), threads, sources);
  }

  run<Name extends keyof Tasks>(name: Name, task: Parameters<Tasks[Name]>[0]): ReturnType<Tasks[Name]> {
    return this.#threads.run({ name, task }, { name: 'perform' }).catch(rethrowFromWorker) as ReturnType<Tasks[Name]>;
  }

  /** Terminates all threads immediately. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.#threads.destroy();
  }
}

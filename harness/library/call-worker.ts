/** The caller's handle to the worker thread of one library call. */

import { pathToFileURL } from 'node:url';
import { Worker } from 'node:worker_threads';
import { PendingCalls } from '../../util/pending-calls.ts';
import { programPath } from '../host/program-path.ts';
import { cloneable, inThisRealm } from './cloneable.ts';
import {
  type ClusterAddresses,
  clusterEndedError,
  type FromWorker,
  type StepName,
  type ToWorker,
  type WorkerCall,
} from './messages.ts';
import { deserializeError, serializeError } from './serialized-error.ts';

export class CallWorker<Result> {
  /** Settles after the thread has exited. */
  readonly result: Promise<Result>;
  readonly #start = Promise.withResolvers<ClusterAddresses>();
  /** Resolves when a cluster has started. Stays pending for a run, or if the start fails. */
  readonly started = this.#start.promise;
  readonly #worker: Worker;
  readonly #steps = new PendingCalls<ClusterAddresses>();
  #isEnding = false;
  #outcome: { readonly result: Result } | { readonly error: Error } | undefined;

  constructor(call: WorkerCall) {
    // A worker inherits the caller's Node options, and Node rejects an entry file if they include --input-type.
    const entry = `import(${JSON.stringify(pathToFileURL(programPath('library-worker.js')).href)})`;
    const transferList = 'adapter' in call && call.adapter !== undefined ? [call.adapter.port] : [];
    // `stdout` and `stderr` stop Node from piping into the caller's streams. Output arrives as messages instead.
    this.#worker = new Worker(entry, { eval: true, workerData: call, transferList, stdout: true, stderr: true });
    this.#worker.on('message', (message: FromWorker) => this.#receive(message));
    this.#worker.on('error', (error) => {
      this.#outcome ??= { error: deserializeError(serializeError(error)) };
    });
    this.result = new Promise<number>((resolve) => this.#worker.once('exit', resolve)).then((code) =>
      this.#exited(code),
    );
  }

  step(name: StepName, argument?: unknown): Promise<ClusterAddresses> {
    if (this.#isEnding) return Promise.reject(this.#endedError());
    return this.#steps.call((id) => this.#send({ type: 'step', id, name, argument: cloneable(argument, 4) }));
  }

  /** Aborts a run, or ends a cluster. */
  end(): void {
    this.#isEnding = true;
    this.#send({ type: 'end' });
  }

  #send(message: ToWorker): void {
    this.#worker.postMessage(message);
  }

  #receive(message: FromWorker): void {
    if (message.type === 'output') process[message.stream].write(message.chunk);
    else if (message.type === 'started') this.#start.resolve(inThisRealm(message.addresses));
    else if (message.type === 'done') this.#outcome = { result: inThisRealm(message.result as Result) };
    else if (message.type === 'failed') this.#outcome = { error: deserializeError(message.error) };
    else if (message.type === 'step-done') this.#steps.resolve(message.id, inThisRealm(message.addresses));
    else this.#steps.reject(message.id, deserializeError(message.error));
  }

  #exited(code: number): Result {
    this.#isEnding = true;
    this.#outcome ??= { error: new Error(`the run ended with exit code ${code}; does your code call process.exit()?`) };
    // Creating the error would leave the list of secrets in the caller's process.
    if (this.#steps.isWaiting) this.#steps.close(this.#endedError());
    if ('error' in this.#outcome) throw this.#outcome.error;
    return this.#outcome.result;
  }

  /** Returns the error that explains why no further fault can be injected or removed. */
  #endedError(): Error {
    return this.#outcome !== undefined && 'error' in this.#outcome ? this.#outcome.error : clusterEndedError();
  }
}

/**
 * Runs simulations in a web worker, so that the page never blocks. The worker reuses the page's script, so one file is
 * enough.
 */

import type { Recording } from '../recording.ts';
import type { ScenarioSpec } from '../scenario-spec.ts';
import type { REDIS } from '../scenes.ts';
import type { StoredPlayback } from '../stored-run.ts';
import { byId } from './dom.ts';

/**
 * What the worker should produce a recording from: a scenario to simulate, a stored run, a run's files, or the Redis
 * scene.
 */
export type PlayRequest =
  | { readonly scenario: ScenarioSpec }
  | { readonly stored: StoredPlayback }
  | { readonly files: readonly Blob[] }
  | { readonly scene: typeof REDIS.key };

export type PlayResponse =
  | { readonly progress: number; readonly partial?: Recording | undefined }
  | { readonly run: Recording }
  | { readonly error: string };

export class WorkerRunner {
  readonly #source = URL.createObjectURL(new Blob([byId('code').textContent], { type: 'text/javascript' }));
  readonly #onResponse: (response: PlayResponse) => void;
  #worker: Worker | undefined;
  #isBusy = false;

  constructor(onResponse: (response: PlayResponse) => void) {
    this.#onResponse = onResponse;
  }

  /** Sends a request to the worker, cancelling any request that is still running. */
  request(request: PlayRequest): void {
    if (this.#isBusy) this.#worker?.terminate();
    if (this.#isBusy || this.#worker === undefined) this.#worker = this.#start();
    this.#isBusy = true;
    this.#onResponse({ progress: 0 });
    this.#worker.postMessage(request);
  }

  #start(): Worker {
    const worker = new Worker(this.#source);
    worker.onmessage = ({ data }: MessageEvent<PlayResponse>) => {
      if (!('progress' in data)) this.#isBusy = false;
      this.#onResponse(data);
    };
    worker.onerror = ({ message }) => {
      this.#isBusy = false;
      this.#worker = undefined;
      this.#onResponse({ error: `The simulator stopped: ${message}` });
    };
    return worker;
  }
}

/**
 * The part of the library that runs in the caller's thread. Each call gets a worker thread, because a run needs
 * thread-global state: TypeScript loader hooks, the module cache and console of custom protocols, and an event loop
 * that no other simulation blocks. This also keeps hearsay's ES modules out of module systems that cannot load them,
 * such as Jest's.
 */

import { exportAdapter } from './adapter-bridge.ts';
import { serveAdapter } from './adapter-rpc-server.ts';
import { CallWorker } from './call-worker.ts';
import { cloneable, cloneableSteps } from './cloneable.ts';
import { splitCredentials } from './credential-options.ts';
import type { Call, ClusterCall, StepName } from './messages.ts';
import { soleArgument } from './step-arguments.ts';
import type {
  Capacity,
  CapacityResult,
  Compare,
  CompareResult,
  Run,
  RunOptions,
  RunResult,
  StartCluster,
} from './types.ts';

/**
 * Executes one run, like `hearsay nemesis`. If it cannot start, rejects with a one-line error and leaves nothing
 * behind.
 */
export const run: Run = async (options = {}) => (await startCall('run', options)).result;

/** Compares two sets of stored runs, like `hearsay compare`. */
export const compare: Compare = async (before, after, options = {}) =>
  startWorker<CompareResult>({ kind: 'compare', sides: cloneable([before, after]), options: cloneable(options) })
    .result;

/** Estimates bandwidth and latencies by cluster size, like `hearsay capacity`. */
export const capacity: Capacity = async ({ signal, ...options } = {}) =>
  startWorker<CapacityResult>({ kind: 'capacity', options: cloneable(options) }, signal).result;

export const startCluster: StartCluster = async (options = {}) => {
  options.signal?.throwIfAborted();
  const { worker, result } = await startCall('startCluster', options);
  // If the start fails, `result` rejects first. The race also marks a later rejection as handled until `end` reports
  // it.
  await Promise.race([worker.started, result]);
  const { members, addressMap, caveats } = await worker.started;
  const step =
    (name: StepName) =>
    async (...given: unknown[]): Promise<void> => {
      const argument = soleArgument(name, given);
      // Update in place: clients keep a reference to this object, and `replace` adds addresses.
      Object.assign(addressMap, (await worker.step(name, argument)).addressMap);
    };
  const end = (): Promise<RunResult> => {
    worker.end();
    return result;
  };
  return {
    members,
    addressMap,
    caveats,
    partition: step('partition'),
    inject: step('inject'),
    wait: step('wait'),
    heal: step('heal'),
    kill: step('kill'),
    replace: step('replace'),
    pause: step('pause'),
    restart: step('restart'),
    resume: step('resume'),
    end,
    [Symbol.asyncDispose]: async () => void (await end()),
  };
};

interface StartedCall<Result> {
  readonly worker: CallWorker<Result>;
  /** Settles once the thread has exited and the adapter's RPC server, if any, is closed. */
  readonly result: Promise<Result>;
}

function startWorker<Result>(call: Call, signal?: AbortSignal, environment = { ...process.env }): StartedCall<Result> {
  const worker = new CallWorker<Result>({ ...call, environment, isAborted: signal?.aborted === true });
  const abort = (): void => worker.end();
  signal?.addEventListener('abort', abort);
  return { worker, result: worker.result.finally(() => signal?.removeEventListener('abort', abort)) };
}

async function startCall(kind: ClusterCall['kind'], { signal, ...all }: RunOptions): Promise<StartedCall<RunResult>> {
  const { options: given, variables } = splitCredentials(all);
  const environment = { ...process.env, ...variables };
  const { system } = given;
  const isObject = typeof system === 'object' && !(system instanceof URL);
  const served = isObject ? await serveAdapter(system) : undefined;
  try {
    const options = {
      ...cloneable({ ...given, steps: undefined, system: served?.path ?? system }),
      steps: cloneableSteps(given.steps),
    };
    const adapter = served && exportAdapter(served.adapter);
    const { worker, result } = startWorker<RunResult>({ kind, options, adapter }, signal, environment);
    return { worker, result: result.finally(() => served?.close()) };
  } catch (error) {
    served?.close();
    throw error;
  }
}

/** The messages between the caller's thread (call-worker.ts) and a call's worker thread (library-worker.ts). */
import { UserError } from '../../util/errors.ts';
import type { ExportedAdapter } from './adapter-bridge.ts';
import type { SerializedError } from './serialized-error.ts';
import type { CapacityOptions, CompareOptions, RunningCluster, RunOptions } from './types.ts';

export interface ClusterCall {
  readonly kind: 'run' | 'startCluster';
  readonly options: RunOptions;
  /** Present if `system` was an object. `options.system` is then the path of the socket that serves it. */
  readonly adapter: ExportedAdapter | undefined;
}

export type Call =
  | ClusterCall
  | { readonly kind: 'compare'; readonly sides: readonly unknown[]; readonly options: CompareOptions }
  | { readonly kind: 'capacity'; readonly options: CapacityOptions };

/** The `workerData` of the thread. */
export type WorkerCall = Call & {
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly isAborted: boolean;
};

export type ClusterAddresses = Pick<RunningCluster, 'members' | 'addressMap' | 'caveats'>;

/** The methods of a cluster that inject or remove a fault, or wait. */
export type StepName = Exclude<keyof RunningCluster, keyof ClusterAddresses | 'end' | symbol>;

export type ToWorker =
  | { readonly type: 'step'; readonly id: number; readonly name: StepName; readonly argument: unknown }
  /** Aborts a run, or ends a cluster. */
  | { readonly type: 'end' };

export type FromWorker =
  | { readonly type: 'output'; readonly stream: 'stdout' | 'stderr'; readonly chunk: string | Uint8Array }
  | { readonly type: 'started'; readonly addresses: ClusterAddresses }
  | { readonly type: 'step-done'; readonly id: number; readonly addresses: ClusterAddresses }
  | { readonly type: 'step-failed'; readonly id: number; readonly error: SerializedError }
  /** One of these two is the outcome of the call. The thread exits after it. */
  | { readonly type: 'done'; readonly result: unknown }
  | { readonly type: 'failed'; readonly error: SerializedError };

export function clusterEndedError(): UserError {
  return new UserError('the cluster has ended', undefined, 'inject faults before end()');
}

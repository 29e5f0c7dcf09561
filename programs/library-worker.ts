/** The worker thread that executes one library call. Entry point of dist/library-worker.js. */
import { once } from 'node:events';
import { type MessagePort, parentPort, workerData } from 'node:worker_threads';
import { installExtensions } from '../domain/model/extension-point.ts';
import { EXTENSIONS } from '../extensions/builtins.ts';
import { preloadSubjects } from '../harness/app/protocol-registry.ts';
import { importAdapter } from '../harness/library/adapter-bridge.ts';
import { executeCapacity } from '../harness/library/capacity.ts';
import { executeCompare } from '../harness/library/compare.ts';
import type { ClusterAddresses, FromWorker, ToWorker, WorkerCall } from '../harness/library/messages.ts';
import { type ResolvedCall, resolveCall } from '../harness/library/resolve-options.ts';
import { executeRun } from '../harness/library/run.ts';
import { serializeError } from '../harness/library/serialized-error.ts';
import { MAX_CLUSTER_MS, openCluster } from '../harness/library/start-cluster.ts';
import type { RunResult } from '../harness/library/types.ts';
import { sendConsoleToStderr } from '../harness/subjects/protocols/console-to-stderr.ts';
import { addSecrets, mask } from '../util/mask.ts';

/**
 * After a failure, the grace period for stopping members that were still starting. Then a separate cleanup process, the
 * guardian, kills them.
 */
const CLEANUP_TIMEOUT_MS = 10_000;

const port = parentPort as MessagePort;
const { environment, isAborted }: WorkerCall = workerData;
const send = (message: FromWorker): void => port.postMessage(message);

// The worker inherits the real process environment, but a test runner may have replaced `process.env`. Use the
// caller's.
for (const name of Object.keys(process.env)) delete process.env[name];
for (const [name, value] of Object.entries(environment)) if (value !== undefined) process.env[name] = value;
addSecrets(environment);

// Node buffers a worker's output until its event loop runs, and drops it at exit, so send it as messages immediately.
for (const stream of ['stdout', 'stderr'] as const) {
  process[stream].write = (chunk: string | Uint8Array, ...rest: unknown[]): boolean => {
    send({ type: 'output', stream, chunk: typeof chunk === 'string' ? mask(chunk) : chunk });
    const callback = rest.at(-1);
    if (typeof callback === 'function') process.nextTick(callback);
    return true;
  };
}
sendConsoleToStderr();

const shutdown = new AbortController();
if (isAborted) shutdown.abort();
port.on('message', (message: ToWorker) => {
  if (message.type === 'end') shutdown.abort();
});

async function serveCluster(call: ResolvedCall): Promise<RunResult> {
  const cluster = await openCluster(call, shutdown.signal);
  const { members, addressMap, caveats } = cluster;
  const addresses: ClusterAddresses = { members, addressMap, caveats };
  port.on('message', (message: ToWorker) => {
    if (message.type !== 'step') return;
    const { id, name, argument } = message;
    const step = async (): Promise<void> => cluster[name](argument as never);
    step().then(
      () => send({ type: 'step-done', id, addresses }),
      (error) => send({ type: 'step-failed', id, error: serializeError(error) }),
    );
  });
  send({ type: 'started', addresses });
  setTimeout(() => shutdown.abort(), MAX_CLUSTER_MS).unref();
  if (!shutdown.signal.aborted) await once(shutdown.signal, 'abort');
  return cluster.end();
}

async function execute(call: WorkerCall): Promise<unknown> {
  await installExtensions(EXTENSIONS);
  await preloadSubjects();
  if (call.kind === 'compare') return executeCompare(call.sides, call.options);
  if (call.kind === 'capacity') return executeCapacity(call.options, shutdown.signal);
  const resolved = await resolveCall(call, call.adapter && importAdapter(call.adapter));
  return call.kind === 'run' ? executeRun(resolved, shutdown.signal) : serveCluster(resolved);
}

try {
  send({ type: 'done', result: await execute(workerData) });
  // Exits only this thread, even if a custom protocol left a timer running.
  process.exit();
} catch (error) {
  send({ type: 'failed', error: serializeError(error) });
  port.unref();
  setTimeout(() => process.exit(), CLEANUP_TIMEOUT_MS).unref();
}

/**
 * Agent side of the RPC protocol with the controller: JSON lines on stdin and stdout. An agent is a small program that
 * hearsay runs in its own container or pod. Its bundle is passed to `node -e` (agent-client.ts), so it may import only
 * Node's modules and ours.
 */
import { createInterface } from 'node:readline';
import { attempt } from '../../../util/attempt.ts';

export type Methods = { readonly [name: string]: (params: never) => unknown };

export interface RpcRequest {
  readonly id: number;
  readonly method: string;
  readonly params?: unknown;
}

export type RpcResponse = { readonly id: number; readonly result?: unknown; readonly error?: string };

/** Output or exit of an agent's child process (child-programs.ts). */
export type ProgramEvent = { readonly program: number } & (
  | { readonly type: 'stdout' | 'stderr'; readonly text: string }
  /** `status`: `exit code 1`, `SIGKILL`, or why it could not start. */
  | { readonly type: 'exit'; readonly status: string; readonly code?: number | null }
);

/** Methods that every agent serves. */
const BUILTIN = {
  ping: (): void => undefined,
  clock: () => ({ monotonicNs: String(process.hrtime.bigint()), wallMs: Date.now() }),
};
export type BuiltinMethods = typeof BUILTIN;

/**
 * Long, because Kubernetes may be slow to report a pod as running. Finite, because the controller may die before it
 * attaches.
 */
const FIRST_CONTACT_TIMEOUT_MS = 180_000;
/** An agent that expects heartbeats shuts down after this long without one. */
export const HEARTBEAT_TIMEOUT_MS = 5000;

export interface ServeOptions {
  /** Treat the controller as dead after HEARTBEAT_TIMEOUT_MS of silence, even if the connection stays open. */
  readonly expectsHeartbeat: boolean;
  /**
   * Called once, when the controller disappears or on SIGTERM. No requests are served afterwards. Must exit the
   * process.
   */
  shutDown(): unknown;
}

export function send(message: RpcResponse | ProgramEvent): void {
  process.stdout.write(`${JSON.stringify(message)}\n`);
}

export function serve(methods: Methods, { expectsHeartbeat, shutDown }: ServeOptions): void {
  const allMethods: Methods = { ...BUILTIN, ...methods };
  let isServing = true;
  let requestCount = 0;
  const stop = (): void => {
    if (!isServing) return;
    isServing = false;
    shutDown();
  };
  const stopIfSilent = (): void => {
    const before = requestCount;
    // If this process itself stalled, heartbeats are waiting in the pipe: read them before deciding.
    setImmediate(() => requestCount === before && stop());
  };
  let silenceTimer = setTimeout(stopIfSilent, FIRST_CONTACT_TIMEOUT_MS);
  const handle = async (line: string): Promise<void> => {
    const request = parseRequest(line);
    if (!isServing || request === undefined) return;
    requestCount++;
    clearTimeout(silenceTimer);
    if (expectsHeartbeat) silenceTimer = setTimeout(stopIfSilent, HEARTBEAT_TIMEOUT_MS);
    const { id, method, params } = request;
    try {
      if (!Object.hasOwn(allMethods, method)) throw new Error(`no method ${method}`);
      send({ id, result: await allMethods[method]?.(params as never) });
    } catch (error) {
      send({ id, error: error instanceof Error ? error.message : String(error) });
    }
  };
  // A broken pipe must not crash the agent before it has cleaned up.
  process.stdout.on('error', stop);
  process.stdin.on('error', stop);
  process.on('SIGTERM', stop);
  createInterface({ input: process.stdin }).on('line', handle).on('close', stop);
}

/** Returns undefined for invalid JSON: the last line is truncated if the controller was killed mid-write. */
function parseRequest(line: string): RpcRequest | undefined {
  return attempt(() => JSON.parse(line)) ?? undefined;
}

/** RPC client with which the controller calls an agent. rpc.ts is the server side. */

import { readFileSync } from 'node:fs';
import type { RunningProgram } from '../../../nemesis/linux/shell.ts';
import { attempt } from '../../../util/attempt.ts';
import { PendingCalls } from '../../../util/pending-calls.ts';
import { programPath } from '../../host/program-path.ts';
import { compareClocks, type MeasuredClockOffset } from './clock-comparison.ts';
import LAUNCHER from './launch-agent.cjs?raw' with { type: 'text' };
import type { BuiltinMethods, Methods, ProgramEvent, RpcRequest, RpcResponse } from './rpc.ts';

const CALL_TIMEOUT_MS = 20_000;
const HEARTBEAT_INTERVAL_MS = 1000;
/** Shorter than CALL_TIMEOUT_MS, so that a dead agent is reported as lost rather than as a failed command. */
const HEARTBEAT_RESPONSE_MS = 15_000;

/**
 * Returns the `node` arguments that run an agent. They contain the whole bundle, so the agent always matches the
 * controller regardless of the image version. Linux limits a single argument to 128 KiB.
 */
export function agentArguments(agent: 'injector' | 'member-host' | 'sidecar', ...args: readonly string[]): string[] {
  return ['-e', LAUNCHER, readFileSync(programPath(`${agent}.cjs`), 'utf8'), ...args];
}

/** The agent rejected a call, timed out, or has exited. */
export class AgentError extends Error {
  override readonly name = 'AgentError';
}

type WithBuiltins<M> = M & BuiltinMethods;
type ParamsOf<F> = F extends () => unknown ? undefined : F extends (params: infer P) => unknown ? P : never;
type ResultOf<F> = F extends (params: never) => infer R ? Awaited<R> : never;

export class AgentClient<M extends Methods> {
  readonly #loss = Promise.withResolvers<string>();
  /** Resolves to the reason if the agent exits before `end` is called, or misses a heartbeat. */
  readonly lost = this.#loss.promise;
  readonly #connection: RunningProgram;
  readonly #calls = new PendingCalls<unknown>();
  readonly #programs = new Map<number, (event: ProgramEvent) => void>();
  readonly #heartbeat: NodeJS.Timeout | undefined;
  #lastProgram = 0;
  #oldNode: string | undefined;
  /** Why further calls are rejected. Undefined while the connection is open. */
  #closeReason: string | undefined;

  /** `connection` is attached to the agent's stdin and stdout. */
  constructor(connection: RunningProgram, { sendsHeartbeat }: { readonly sendsHeartbeat: boolean }) {
    this.#connection = connection;
    connection.onLine((line) => this.#receive(line));
    void connection.ended.then((output) => this.#markLost(output || 'it exited'));
    const ping = () => this.#request('ping', undefined, HEARTBEAT_RESPONSE_MS);
    ping().catch(() => undefined);
    const sendHeartbeat = () => ping().catch((error: Error) => this.#markLost(error.message));
    this.#heartbeat = sendsHeartbeat ? setInterval(sendHeartbeat, HEARTBEAT_INTERVAL_MS).unref() : undefined;
  }

  get isClosed(): boolean {
    return this.#closeReason !== undefined;
  }

  /** The version of the image's Node.js, if it is too old to run the agent. */
  get oldNode(): string | undefined {
    return this.#oldNode;
  }

  /** Calls an RPC method; rejects with an AgentError. The agent starts calls in the order they were sent. */
  call<Name extends keyof WithBuiltins<M> & string>(
    method: Name,
    params: ParamsOf<WithBuiltins<M>[Name]>,
    timeoutMs = CALL_TIMEOUT_MS,
  ): Promise<ResultOf<WithBuiltins<M>[Name]>> {
    return this.#request(method, params, timeoutMs) as Promise<ResultOf<WithBuiltins<M>[Name]>>;
  }

  /** Fire-and-forget variant of `call`: ignores the result and any error. */
  notify<Name extends keyof WithBuiltins<M> & string>(method: Name, params: ParamsOf<WithBuiltins<M>[Name]>): void {
    this.call(method, params).catch(() => undefined);
  }

  /**
   * Registers a listener for a new child program and returns its id. The last event is always `exit`, even if the agent
   * is lost.
   */
  addProgram(listener: (event: ProgramEvent) => void): number {
    const program = ++this.#lastProgram;
    this.#programs.set(program, listener);
    const status = this.#closeReason;
    if (status !== undefined) queueMicrotask(() => this.#dispatch({ program, type: 'exit', status }));
    return program;
  }

  compareClocks(): Promise<MeasuredClockOffset> {
    const readRemoteClock = async () => {
      const reading = (await this.#request('clock', undefined, CALL_TIMEOUT_MS)) as ResultOf<BuiltinMethods['clock']>;
      return { monotonicNs: BigInt(reading.monotonicNs), wallMs: reading.wallMs };
    };
    return compareClocks(readRemoteClock, () => ({ monotonicNs: process.hrtime.bigint(), wallMs: Date.now() }));
  }

  /** Shuts the agent down by closing its stdin. */
  async end(): Promise<void> {
    this.#close('it was shut down');
    await this.#connection.stop();
  }

  #request(method: string, params: unknown, timeoutMs: number): Promise<unknown> {
    let timer: NodeJS.Timeout | undefined;
    const send = (id: number): void => {
      const expire = () => this.#calls.reject(id, new AgentError(`no response within ${timeoutMs / 1000} s`));
      timer = setTimeout(expire, timeoutMs);
      this.#connection.write(JSON.stringify({ id, method, params } satisfies RpcRequest));
    };
    return this.#calls.call(send).finally(() => clearTimeout(timer));
  }

  #receive(line: string): void {
    const message = attempt((): RpcResponse | ProgramEvent | { readonly oldNode: string } => JSON.parse(line));
    // Truncated line: the agent was killed while writing it.
    if (message === undefined) return;
    if ('oldNode' in message) this.#refuseNode(message.oldNode);
    else if ('program' in message) this.#dispatch(message);
    else if (message.error === undefined) this.#calls.resolve(message.id, message.result);
    else this.#calls.reject(message.id, new AgentError(message.error));
  }

  #refuseNode(version: string): void {
    this.#oldNode = version;
    this.#markLost(`hearsay needs Node.js 26, but its image has ${version}`);
  }

  #dispatch(event: ProgramEvent): void {
    const listener = this.#programs.get(event.program);
    if (event.type === 'exit') this.#programs.delete(event.program);
    listener?.(event);
  }

  #markLost(reason: string): void {
    if (this.#closeReason === undefined) this.#loss.resolve(reason);
    this.#close(reason);
  }

  /** Fails pending calls and stops the heartbeat, which makes an agent that is still running shut itself down. */
  #close(reason: string): void {
    this.#closeReason ??= reason;
    clearInterval(this.#heartbeat);
    this.#calls.close(new AgentError(this.#closeReason));
    for (const program of this.#programs.keys()) this.#dispatch({ program, type: 'exit', status: this.#closeReason });
  }
}

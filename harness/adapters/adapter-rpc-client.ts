/**
 * RPC client for an adapter object that a test defines in another local process. Calls travel as JSON lines over a
 * socket.
 */

import { once } from 'node:events';
import { connect } from 'node:net';
import type { AnyClient, AnySystem, Member, MemberObservation } from '../../domain/model/system.ts';
import type { Data } from '../../impl/protocol.ts';
import { LineSplitter } from '../../util/line-splitter.ts';
import { PendingCalls } from '../../util/pending-calls.ts';
import type { RemoteStep } from './step-attempt.ts';
import { listenTcpProxy } from './tcp-proxy.ts';

/**
 * `part` names the method to call. `client` selects one of the adapter's clients; if undefined, the adapter itself is
 * called.
 */
export interface AdapterRequest {
  readonly id: number;
  readonly part: string;
  readonly client?: number | undefined;
  readonly args: readonly unknown[];
}

export interface AdapterResponse {
  readonly id: number;
  readonly value?: unknown;
  readonly error?: { readonly name: string; readonly message: string; readonly stack: string | undefined };
}

/** The response to `describe`. */
export interface AdapterDescription {
  readonly facts: Pick<AnySystem, 'name' | 'role' | 'clientPort' | 'startMs' | 'unlistedBecause'>;
  readonly functions: readonly string[];
  readonly steps: { readonly [step: string]: Pick<RemoteStep, 'summary' | 'timing'> };
  /** Path of the proxy socket that the driver must open, through which the adapter reaches the members. */
  readonly proxySocket: string;
}

/** The response to `connect`. */
export interface ClientDescription {
  readonly functions: readonly string[];
  readonly holdsAllData: AnyClient['holdsAllData'];
}

type RpcCall = (part: string, args?: readonly unknown[], client?: number) => Promise<unknown>;

/** Connects to the socket at `path` and returns a proxy with the adapter's fields and methods that the driver needs. */
export async function connectRemoteAdapter(path: string): Promise<AnySystem> {
  const rpc = createRpcCaller(path);
  const { facts: metadata, functions, steps, proxySocket } = (await rpc('describe')) as AdapterDescription;
  listenTcpProxy(proxySocket);
  const remoteSteps = Object.entries(steps).map(([name, step]) => [
    name,
    { ...step, attempt: (member: Member, options: object) => rpc('step', [name, member, options]) },
  ]);
  let clients = 0;
  return {
    ...metadata,
    ...Object.fromEntries(functions.map((method) => [method, (...args: unknown[]) => rpc(method, args)])),
    operatorSteps: Object.fromEntries(remoteSteps),
    connect: (member: Member) => clientOf(member, ++clients, rpc, metadata),
  } as unknown as AnySystem;
}

function clientOf(
  member: Member,
  client: number,
  rpc: RpcCall,
  { role, clientPort }: AdapterDescription['facts'],
): AnyClient {
  // The forwarded port accepts a subscriber even before the member listens, and without views nothing else waits for
  // that.
  let awaitedPort = role === 'dissemination' ? clientPort : undefined;
  const connected = rpc('connect', [member], client) as Promise<ClientDescription>;
  const proxy: AnyClient = {
    async view() {
      await connected;
      if (awaitedPort !== undefined) {
        const socket = connect(awaitedPort, member.address);
        await once(socket, 'connect').finally(() => socket.destroy());
        awaitedPort = undefined;
      }
      return (await rpc('view', [], client)) as MemberObservation;
    },
    close: () => void rpc('close', [], client).catch(() => undefined),
  };
  connected.then(
    ({ functions, holdsAllData }) => {
      const methods = functions.map((key) => [key, (...args: unknown[]) => rpc(key, args, client)]);
      Object.assign(proxy, Object.fromEntries(methods), holdsAllData && { holdsAllData });
    },
    // `view()` reports the connection error.
    () => undefined,
  );
  return proxy;
}

function createRpcCaller(path: string): RpcCall {
  const socket = connect(path);
  const calls = new PendingCalls<unknown>();
  const splitter = new LineSplitter();
  socket.setEncoding('utf8');
  socket.on('data', (chunk: string) => {
    for (const line of splitter.push(chunk)) {
      const { id, value, error } = JSON.parse(line) as AdapterResponse;
      if (error === undefined) calls.resolve(id, value);
      else calls.reject(id, errorOf(error));
    }
  });
  socket.on('error', (error) => calls.close(error));
  socket.on('close', () => calls.close(new Error("the adapter's process exited")));
  return (part, args = [], client) =>
    calls.call((id) =>
      socket.write(`${JSON.stringify({ id, part, client, args } satisfies AdapterRequest)}
`),
    );
}

/** Rebuilds a remote error. A ReferenceError keeps its type, because it indicates a bug in the adapter itself. */
function errorOf({ name, message, stack }: NonNullable<AdapterResponse['error']>): Error {
  const error = name === 'ReferenceError' ? new ReferenceError(message) : new Error(message);
  return Object.assign(error, stack === undefined ? {} : { stack });
}

/** Client libraries hand out payloads as bytes. */
export const toData = (value: unknown): Data =>
  value instanceof Uint8Array ? new TextDecoder().decode(value) : ((value ?? null) as Data);

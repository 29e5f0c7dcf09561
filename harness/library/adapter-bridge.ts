/**
 * Makes an adapter object from the caller's thread usable in the worker thread. Its data is copied. Its functions stay
 * in the caller's thread, since they may close over its variables; the planner and checkers call them synchronously, so
 * the worker blocks for the response. The asynchronous functions that talk to members are called by the driver instead
 * (adapter-rpc-server.ts).
 */
import { types } from 'node:util';
import { MessageChannel, type MessagePort, receiveMessageOnPort } from 'node:worker_threads';
import type { AnySystem } from '../../domain/model/system.ts';
import { ADAPTER_FIELDS } from '../../domain/model/systems/system-capabilities.ts';
import { deserializeError, type SerializedError, serializeError } from './serialized-error.ts';

/** The key path from the adapter to one of its functions, such as `['claims', '0', 'beyond']`. */
type KeyPath = readonly string[];
type PlainObject = Record<string, unknown>;

interface BridgeRequest {
  readonly path: KeyPath;
  readonly args: readonly unknown[];
}

type BridgeResponse = { readonly value: unknown } | { readonly error: SerializedError };

export interface ExportedAdapter {
  /** The adapter without its functions. */
  readonly data: PlainObject;
  readonly functions: readonly KeyPath[];
  /** Must be transferred to the worker. It closes when the worker exits. */
  readonly port: MessagePort;
  /** A shared flag that becomes 1 when a response is ready. */
  readonly ready: Int32Array;
}

/** Runs in the caller's thread: describes the adapter and serves calls to its functions. */
export function exportAdapter(adapter: AnySystem): ExportedAdapter {
  const functions: KeyPath[] = [];
  const copy = (value: unknown, path: KeyPath, ancestors: readonly unknown[]): unknown => {
    if (typeof value === 'function') return void functions.push(path);
    if (typeof value !== 'object' || value === null || types.isRegExp(value)) return value;
    if (ancestors.includes(value)) return undefined;
    const inner = (item: unknown, key: string | number) => copy(item, [...path, String(key)], [...ancestors, value]);
    if (Array.isArray(value)) return value.map(inner);
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, inner(item, key)]));
  };
  // Only the simulator uses `api`, and it needs a file.
  const present = ADAPTER_FIELDS.filter((field) => field !== 'api' && field in adapter);
  const data = Object.fromEntries(present.map((field) => [field, copy(adapter[field], [field], [adapter])]));

  const { port1, port2 } = new MessageChannel();
  const ready = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  port1.on('message', async ({ path, args }: BridgeRequest) => {
    try {
      const { holder, key } = locate(adapter, path);
      const value: unknown = Reflect.apply(
        holder[key] as () => unknown,
        holder,
        mapEvidence(path, args, (item) => (Array.isArray(item) ? () => item : item)),
      );
      port1.postMessage({ value: path[0] === 'prepareCluster' ? await value : value } satisfies BridgeResponse);
    } catch (error) {
      port1.postMessage({ error: serializeError(error) } satisfies BridgeResponse);
    }
    Atomics.store(ready, 0, 1);
    Atomics.notify(ready, 0);
  });
  port1.unref();
  return { data, functions, port: port2, ready };
}

/** Runs in the worker thread: rebuilds the adapter, with blocking proxies for its functions. */
export function importAdapter({ data, functions, port, ready }: ExportedAdapter): AnySystem {
  for (const path of functions) {
    const { holder, key } = locate(data, path);
    holder[key] = (...args: unknown[]): unknown => {
      Atomics.store(ready, 0, 0);
      const copyable = mapEvidence(path, args, (item) => (typeof item === 'function' ? item() : item));
      port.postMessage({ path, args: copyable } satisfies BridgeRequest);
      // A loop, because the notification for the previous call can arrive late.
      while (Atomics.load(ready, 0) === 0) Atomics.wait(ready, 0, 0);
      const response: BridgeResponse = receiveMessageOnPort(port)?.message;
      if ('error' in response) throw deserializeError(response.error);
      return response.value;
    };
  }
  return data as unknown as AnySystem;
}

/**
 * Converts each field of the `RunEvidence` in a call of `exemptions`. Its methods cross the threads as the lists that
 * they return.
 */
function mapEvidence(path: KeyPath, args: readonly unknown[], convert: (item: unknown) => unknown): readonly unknown[] {
  if (path[0] !== 'claims' || path.at(-1) !== 'exemptions') return args;
  const fields = Object.entries(args[2] as PlainObject).map(([key, item]) => [key, convert(item)]);
  return args.with(2, Object.fromEntries(fields));
}

function locate(root: object, path: KeyPath): { readonly holder: PlainObject; readonly key: string } {
  const holder = path.slice(0, -1).reduce((outer, key) => outer[key] as PlainObject, root as PlainObject);
  return { holder, key: path.at(-1) ?? '' };
}

/**
 * Clients of Maelstrom nodes. As in Maelstrom, each has a unique name, sends one request at a time, and is replaced
 * after a timeout. A response is routed by its `dest`, whichever node sent it.
 */
import { NS_PER_MS } from '../../util/time-units.ts';
import type { Clock } from './clock.ts';
import type { Directory } from './directory.ts';
import type { MaelstromBody, MaelstromMessage } from './messages.ts';

export type Request = MaelstromBody & { readonly type: string };

/** Assigns client names and routes responses to them. */
export type ClientDirectory = Pick<Directory, 'newClient' | 'connect'>;

/** Called with the response, or with undefined if none arrived. */
export type ResponseHandler = (response: MaelstromBody | undefined) => void;

interface NodeClient {
  readonly name: string;
  /** The `msg_id` of the client's latest request. */
  lastId: number;
  /** Completes the pending request. Each request installs a new function. */
  complete: ResponseHandler;
}

export interface ClientOptions {
  readonly clock: Clock;
  readonly directory: ClientDirectory;
  readonly node: string;
  /** Maximum number of concurrent operations; 0 means unlimited. */
  readonly maxConcurrent: number;
  readonly write: (message: MaelstromMessage) => void;
}

/** The client pool of one node process. */
export class NodeClients {
  readonly #options: ClientOptions;
  readonly #busy = new Set<NodeClient>();
  readonly #idle: NodeClient[] = [];
  #freeSlots: number;
  readonly #queue = new Set<(isAcquired: boolean) => void>();

  constructor(options: ClientOptions) {
    this.#options = options;
    this.#freeSlots = options.maxConcurrent === 0 ? Number.POSITIVE_INFINITY : options.maxConcurrent;
  }

  /** Sends a request. `onResponse` gets undefined if no response arrives within `timeoutMs`, or before `close`. */
  request(body: Request, timeoutMs: number, onResponse: ResponseHandler): void {
    const { directory, node, write } = this.#options;
    const client = this.#idle.pop() ?? this.#open();
    const id = ++client.lastId;
    this.#busy.add(client);
    const end: ResponseHandler = (response) => {
      if (client.complete !== end) return;
      client.complete = () => undefined;
      this.#busy.delete(client);
      if (response === undefined) directory.connect(client.name, undefined);
      else this.#idle.push(client);
      onResponse(response);
    };
    client.complete = end;
    this.#after(timeoutMs, () => end(undefined));
    write({ src: client.name, dest: node, body: { ...body, msg_id: id } });
  }

  /** Waits for a free operation slot and takes it. Calls `proceed(false)` if that times out. */
  acquire(timeoutMs: number, proceed: (isAcquired: boolean) => void): void {
    if (this.#freeSlots > 0) {
      this.#freeSlots--;
      proceed(true);
      return;
    }
    const wake = (isAcquired: boolean): void => {
      if (this.#queue.delete(wake)) proceed(isAcquired);
    };
    this.#queue.add(wake);
    this.#after(timeoutMs, () => wake(false));
  }

  /** Releases a slot taken by `acquire`. */
  release(): void {
    const [next] = this.#queue;
    if (next === undefined) this.#freeSlots++;
    else next(true);
  }

  /** Fails all queued operations and pending requests. */
  close(): void {
    for (const wake of [...this.#queue]) wake(false);
    for (const client of [...this.#busy]) client.complete(undefined);
    for (const { name } of this.#idle) this.#options.directory.connect(name, undefined);
  }

  #after(delayMs: number, action: () => void): void {
    const { clock } = this.#options;
    clock.at(clock.now() + delayMs * NS_PER_MS, action);
  }

  #open(): NodeClient {
    const { directory } = this.#options;
    const client: NodeClient = { name: directory.newClient(), lastId: 0, complete: () => undefined };
    // Ignore everything but the response to the pending request.
    directory.connect(client.name, {
      receive: ({ body }) => {
        if (body.in_reply_to === client.lastId) client.complete(body);
      },
    });
    return client;
  }
}

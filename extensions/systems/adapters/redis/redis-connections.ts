/** A pool with one lazily opened connection per Redis Cluster member, keyed by address. */
import type { Access } from '../../../../domain/model/system.ts';
import { tlsOptionsOf } from '../shared/member-tls.ts';

/** Imported on first connect, because most CLI commands do not need it. */
const importRedisClient = () => import('./redis-package.ts');

/** Both the factory and each connection need it. */
const PROTOCOL = { RESP: 2 } as const;

/**
 * The library's `createClient` builds a class for each new address, which takes about 50 ms of CPU. A factory builds it
 * once.
 */
const createClientFactory = async () => (await importRedisClient()).RedisClient.factory(PROTOCOL);
let clientFactory: ReturnType<typeof createClientFactory> | undefined;

export const PORT = 6379;
const CONNECT_TIMEOUT_MS = 2000;

/** The command definitely had no effect: Redis rejected it, or no connection could be opened. */
export class RedisRejection extends Error {}

type RedisConnection = Awaited<ReturnType<typeof connect>>;

/** Connects to `address`, which is `host` or `host:port`. `onError` is called when the connection fails. */
async function connect(address: string, { username, password, tls }: Access, onError: () => void) {
  clientFactory ??= createClientFactory();
  const createClient = await clientFactory;
  const [host = '', port = PORT] = address.split(':');
  const client = createClient({
    ...(username === undefined ? {} : { username }),
    ...(password === undefined ? {} : { password }),
    socket: {
      host,
      port: Number(port),
      connectTimeout: CONNECT_TIMEOUT_MS,
      reconnectStrategy: false,
      ...(tls === undefined ? {} : { tls: true, ...tlsOptionsOf(tls) }),
    },
    // The client must neither queue commands while offline nor send any of its own.
    disableOfflineQueue: true,
    disableClientInfo: true,
    maintNotifications: 'disabled',
    ...PROTOCOL,
  });
  // Pending commands are rejected with the same error.
  client.on('error', onError);
  return await client.connect().catch((error: Error) => {
    // A server that does not know AUTH quotes its arguments.
    error.message = error.message.replace(/, with args beginning with.*/s, '');
    throw error;
  });
}

export interface RedisAccess extends Access {
  /** The new names of renamed commands, by their old ones in upper case. */
  readonly renamed?: ReadonlyMap<string, string>;
}

export class RedisConnections {
  readonly #open = new Map<string, Promise<RedisConnection>>();
  readonly #accessTo: (address: string) => RedisAccess;

  constructor(accessTo: (address: string) => RedisAccess) {
    this.#accessTo = accessTo;
  }

  /**
   * Sends a command. Rejects with a RedisRejection if it definitely had no effect; any other error is indeterminate.
   */
  async send(address: string, command: readonly string[]): Promise<unknown> {
    const opening = this.#open.get(address) ?? this.#connect(address);
    let connection: RedisConnection;
    try {
      connection = await opening;
    } catch (error) {
      this.#evict(address, opening);
      throw new RedisRejection(error instanceof Error ? error.message : String(error));
    }
    try {
      const [name = '', ...args] = command;
      return await connection.sendCommand([this.#accessTo(address).renamed?.get(name) ?? name, ...args]);
    } catch (error) {
      if (error instanceof (await importRedisClient()).ErrorReply)
        throw Object.assign(new RedisRejection(error.message), { isRejection: true });
      this.#evict(address, opening);
      destroyIfOpen(connection);
      throw error;
    }
  }

  /** Subscribes on a connection of its own, which can then send no other commands. */
  async subscribe(address: string, channel: string, onMessage: (message: string) => void): Promise<void> {
    const opening = connect(address, this.#accessTo(address), () => undefined);
    this.#open.set(`${address} ${channel}`, opening);
    const connection = await opening;
    try {
      await connection.subscribe(channel, (message) => onMessage(message));
    } catch (error) {
      destroyIfOpen(connection);
      throw error;
    }
  }

  /**
   * Opens a connection. If it fails while idle it is evicted immediately, so the next command reconnects, as in a real
   * client.
   */
  #connect(address: string): Promise<RedisConnection> {
    const opening: Promise<RedisConnection> = connect(address, this.#accessTo(address), () =>
      this.#evict(address, opening),
    );
    this.#open.set(address, opening);
    return opening;
  }

  /** Removes a connection from the pool, unless another call has already replaced it. */
  #evict(address: string, opening: Promise<RedisConnection>): void {
    if (this.#open.get(address) === opening) this.#open.delete(address);
  }

  close(): void {
    const all = [...this.#open.values()];
    this.#open.clear();
    for (const opening of all) opening.then(destroyIfOpen, () => undefined);
  }
}

function destroyIfOpen(connection: RedisConnection): void {
  if (connection.isOpen) connection.destroy();
}

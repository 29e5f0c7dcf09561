/**
 * Serf's RPC protocol: MessagePack over TCP. A request is a header {Command, Seq} and, for some commands, a map of
 * arguments; a response is a header {Seq, Error} and, for some commands, a body.
 * https://github.com/hashicorp/serf/blob/master/docs/agent/rpc.html.markdown
 */
import { connect, type Socket } from 'node:net';
import { Decoder, Encoder } from '@msgpack/msgpack';

export const PORT = 7373;

const encoder = new Encoder();
const encode = (value: object): Uint8Array => encoder.encode(value);

/** The values that arrive on a socket. A stream's async iterator would cost more than decoding them. */
class SerfConnection {
  readonly socket: Socket;
  readonly #decoder = new Decoder();
  readonly #values: unknown[] = [];
  #incomplete: Buffer | undefined;
  #error: unknown;
  #wake = (): void => undefined;

  constructor(host: string, port: number) {
    const end = (error: unknown): void => {
      this.#error ??= error;
      this.#wake();
    };
    this.socket = connect(port, host)
      .setNoDelay()
      .on('data', (chunk: Buffer) => this.#decode(chunk))
      .on('error', end)
      .on('close', () => end(new Error('serf closed the connection')));
  }

  async next(): Promise<unknown> {
    while (this.#values.length === 0) {
      if (this.#error !== undefined) throw this.#error;
      await new Promise<void>((resolve) => (this.#wake = resolve));
    }
    return this.#values.shift();
  }

  /** The library's stream decoder ends each chunk with an exception, which costs more than a member list. */
  #decode(chunk: Buffer): void {
    this.#incomplete = this.#incomplete === undefined ? chunk : Buffer.concat([this.#incomplete, chunk]);
    try {
      this.#values.push(...this.#decoder.decodeMulti(this.#incomplete));
      this.#incomplete = undefined;
      this.#wake();
    } catch (error) {
      if ((error as Error).name !== 'RangeError') this.socket.destroy(error as Error);
    }
  }
}

/** A connection that handles one call at a time. */
export class SerfRpc {
  readonly #host: string;
  readonly #port: number;
  readonly #key: string | undefined;
  #connection: SerfConnection | undefined;
  #sequence = 0;

  /** `key` is the agent's rpc_auth token. */
  constructor(host: string, port = PORT, key?: string) {
    this.#host = host;
    this.#port = port;
    this.#key = key;
  }

  /** Resolves to the response body, or undefined if the command has none. Connects first if necessary. */
  async call(command: string, hasBody: boolean, values?: object): Promise<unknown> {
    try {
      if (this.#connection === undefined) {
        this.#connection = new SerfConnection(this.#host, this.#port);
        await this.#request(this.#connection, 'handshake', { Version: 1 }, false);
        if (this.#key !== undefined) await this.#request(this.#connection, 'auth', { AuthKey: this.#key }, false);
      }
      return await this.#request(this.#connection, command, values, hasBody);
    } catch (error) {
      this.close();
      throw error;
    }
  }

  /**
   * Subscribes to events of a type. Each then arrives as a header and a record, until the connection closes. Make no
   * further calls.
   */
  async stream(type: string, onRecord: (record: unknown) => void): Promise<void> {
    await this.call('stream', false, { Type: type });
    const connection = this.#connection;
    const forward = async (): Promise<void> => {
      while (connection !== undefined) {
        await connection.next();
        onRecord(await connection.next());
      }
    };
    forward().catch(() => this.close());
  }

  close(): void {
    this.#connection?.socket.destroy();
    this.#connection = undefined;
  }

  async #request(connection: SerfConnection, command: string, values: object | undefined, hasBody: boolean) {
    const sequence = this.#sequence++;
    connection.socket.write(
      Buffer.concat([{ Command: command, Seq: sequence }, ...(values ? [values] : [])].map(encode)),
    );
    const header = (await connection.next()) as { readonly Seq?: unknown; readonly Error?: unknown } | null;
    if (header?.Seq !== sequence || !('Error' in header)) throw new Error(`cannot parse serf's response to ${command}`);
    if (header.Error !== '')
      throw Object.assign(new Error(`serf refused ${command}: ${header.Error}`), { isRejection: true });
    return hasBody ? await connection.next() : undefined;
  }
}

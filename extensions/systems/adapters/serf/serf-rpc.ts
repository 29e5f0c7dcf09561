/**
 * Serf's RPC protocol: MessagePack over TCP. A request is a header {Command, Seq} and, for some commands, a map of
 * arguments; a response is a header {Seq, Error} and, for some commands, a body.
 * https://github.com/hashicorp/serf/blob/master/docs/agent/rpc.html.markdown
 */
import { connect, type Socket } from 'node:net';
import { Decoder, encode } from '@msgpack/msgpack';

export const PORT = 7373;

interface SerfConnection {
  readonly socket: Socket;
  readonly responses: AsyncGenerator<unknown, void, unknown>;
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
        // Nagle's algorithm would hold a request's arguments back until its header is acknowledged, which takes 40 ms.
        const socket = connect(this.#port, this.#host).setNoDelay();
        this.#connection = { socket, responses: decodeResponses(socket) };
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
        await readNext(connection.responses);
        onRecord(await readNext(connection.responses));
      }
    };
    forward().catch(() => this.close());
  }

  close(): void {
    this.#connection?.socket.destroy();
    this.#connection = undefined;
  }

  async #request({ socket, responses }: SerfConnection, command: string, values: object | undefined, hasBody: boolean) {
    const sequence = this.#sequence++;
    socket.write(encode({ Command: command, Seq: sequence }));
    if (values !== undefined) socket.write(encode(values));
    const header = (await readNext(responses)) as { readonly Seq?: unknown; readonly Error?: unknown } | null;
    if (header?.Seq !== sequence || !('Error' in header)) throw new Error(`cannot parse serf's response to ${command}`);
    if (header.Error !== '')
      throw Object.assign(new Error(`serf refused ${command}: ${header.Error}`), { isRejection: true });
    return hasBody ? await readNext(responses) : undefined;
  }
}

/** The library's stream decoder ends each chunk with an exception, which costs more than a member list. */
async function* decodeResponses(chunks: AsyncIterable<Buffer>): SerfConnection['responses'] {
  const decoder = new Decoder();
  let incomplete: Buffer | undefined;
  for await (const chunk of chunks) {
    incomplete = incomplete === undefined ? chunk : Buffer.concat([incomplete, chunk]);
    let values: unknown[];
    try {
      values = [...decoder.decodeMulti(incomplete)];
    } catch (error) {
      if ((error as Error).name === 'RangeError') continue;
      throw error;
    }
    incomplete = undefined;
    yield* values;
  }
}

async function readNext(responses: SerfConnection['responses']): Promise<unknown> {
  const next = await responses.next();
  if (next.done === true) throw new Error('serf closed the connection');
  return next.value;
}

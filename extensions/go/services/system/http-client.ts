/** An HTTP/1.1 client on the simulator's TCP, with the connection reuse and the errors of Node's `fetch`. */
import type { HttpFailure, HttpRequest, HttpResult } from './guest/contract.ts';
import { MalformedResponse, ResponseReader } from './response-reader.ts';

export interface StreamEvents {
  /** The bytes are valid only during the call. */
  data(bytes: Uint8Array): void;
  /**
   * The last event. `error` is a code such as ECONNREFUSED, or undefined if the server closed the connection. Must
   * close the stream.
   */
  closed(error?: string): void;
}

export interface Stream {
  /** May be called before the connection is established. */
  write(bytes: Uint8Array): void;
  close(): void;
}

export type Dial = (host: string, port: number, events: StreamEvents) => Stream;

interface Exchange {
  readonly reader: ResponseReader;
  readonly done: (result: HttpResult) => void;
}

interface Connection {
  readonly stream: Stream;
  /** Undefined while the connection is idle. */
  exchange: Exchange | undefined;
}

const HTTP_PORT = 80;

export class HttpClient {
  readonly #dial: Dial;
  /** By host and port. */
  readonly #idle = new Map<string, Set<Connection>>();

  constructor(dial: Dial) {
    this.#dial = dial;
  }

  /** Calls `done` once, unless the returned function aborts the request first. */
  request(url: URL, request: HttpRequest, done: Exchange['done']): () => void {
    const idle = this.#idle.getOrInsertComputed(url.host, () => new Set());
    const [connection = this.#connect(url, idle)] = idle;
    idle.delete(connection);
    const exchange = { reader: new ResponseReader(request.method), done };
    connection.exchange = exchange;
    connection.stream.write(encodeRequest(url, request));
    return () => {
      if (connection.exchange !== exchange) return;
      connection.exchange = undefined;
      connection.stream.close();
    };
  }

  #connect({ hostname, port: portText }: URL, idle: Set<Connection>): Connection {
    const port = Number(portText || HTTP_PORT);
    const finish = (result: HttpResult, isReusable = false): void => {
      const { exchange } = connection;
      connection.exchange = undefined;
      if (isReusable) idle.add(connection);
      else {
        idle.delete(connection);
        connection.stream.close();
      }
      exchange?.done(result);
    };
    const data = (bytes: Uint8Array): void => {
      const reader = connection.exchange?.reader;
      try {
        if (reader === undefined) throw new MalformedResponse('a response without a request');
        const response = reader.push(bytes);
        if (response !== undefined) finish(response, reader.isReusable);
      } catch (error) {
        if (!(error instanceof MalformedResponse)) throw error;
        finish({ code: 'HPE_INVALID_CONSTANT', message: error.message });
      }
    };
    const closed = (error?: string): void => {
      const response = error === undefined ? connection.exchange?.reader.end() : undefined;
      finish(response ?? failureOf(error, `${hostname}:${port}`));
    };
    const connection: Connection = { stream: this.#dial(hostname, port, { data, closed }), exchange: undefined };
    return connection;
  }
}

function failureOf(code: string | undefined, endpoint: string): HttpFailure {
  if (code === undefined) return { code: 'UND_ERR_SOCKET', message: 'other side closed' };
  return { code, message: code === 'ECONNRESET' ? `read ${code}` : `connect ${code} ${endpoint}` };
}

function encodeRequest({ host, pathname, search }: URL, { method, headers, body }: HttpRequest): Buffer {
  const content = typeof body === 'string' ? Buffer.from(body) : body;
  let head = `${method} ${pathname}${search} HTTP/1.1\r\nhost: ${host}\r\n`;
  for (const [name, value] of headers)
    if (name !== 'host' && name !== 'content-length') head += `${name}: ${value}\r\n`;
  if (!headers.some(([name]) => name === 'accept')) head += 'accept: */*\r\n';
  if (content !== undefined || method.startsWith('P')) head += `content-length: ${content?.length ?? 0}\r\n`;
  const bytes = Buffer.from(`${head}\r\n`, 'latin1');
  return content === undefined ? bytes : Buffer.concat([bytes, content]);
}

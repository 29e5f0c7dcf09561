/** A proxy of the Docker Engine API on a Unix socket. It carries out what a handler decides for each request. */
import { once } from 'node:events';
import { chmodSync } from 'node:fs';
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import { createServer as createSocketServer, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { type Duplex, duplexPair } from 'node:stream';
import { buffer, text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { messageOf, statusOf } from '../../../clusters/docker/engine/engine.ts';
import { grpcRelay, isGrpc, type MethodFilter } from './grpc.ts';
import { detectHttp2, relayAsHttp1, type StreamHandler, serveHttp2 } from './http2.ts';

export interface Call {
  readonly method: string;
  /** Decoded, and without the API's version. */
  readonly path: string;
  /** A handler may change it. */
  readonly query: URLSearchParams;
  /** Reads the body. The decision must then have one. */
  json<T>(): Promise<T>;
}

export interface Forward {
  readonly path?: string;
  readonly body?: object;
  /** Gets the JSON of a successful response. */
  edit?(json: never): unknown;
  /** Gets each line of a streamed response before the client does. */
  onLine?(line: string): Promise<void> | void;
  /** With `onLine`: is called before the client gets the end of a response that is complete and has no error status. */
  onComplete?(): void;
  /** Whether the response has names, which the client must see as it gave them. */
  readonly hasNames?: boolean;
  /** Lets the client take the connection over. A function joins the two ends, in place of a copy of their bytes. */
  readonly upgrade?: true | ((client: Duplex, engine: Duplex) => void);
}

export interface Reply {
  readonly status: number;
  readonly json?: unknown;
}

export type Decision = Forward | Reply;

export interface Handler {
  dial(protocol?: 'h2'): Duplex;
  decide(call: Call): Promise<Decision>;
  /** Decides the calls of gRPC that come without an upgrade. */
  readonly filter: MethodFilter;
  /** Turns a text with the engine's names into one with the client's. */
  shown(text: string): string;
  /** Hears of each error, before the client gets it as a response. */
  onError(error: unknown): void;
}

/** Resolves to a function that closes it, and that resolves once no request is being decided. */
export async function startProxy(socket: string, handler: Handler): Promise<() => Promise<void>> {
  const [connections, pending] = [new Set<Duplex>(), new Set<Promise<unknown>>()];
  const tracked = <T extends Duplex>(connection: T): T => {
    connections.add(connection);
    return connection.on('error', () => undefined).on('close', () => connections.delete(connection));
  };
  const awaited = (work: Promise<unknown>): void => void pending.add(work.finally(() => pending.delete(work)));
  const context: Handler = { ...handler, dial: (protocol) => tracked(handler.dial(protocol)) };
  const http1 = createServer({ requestTimeout: 0, keepAliveTimeout: 0, maxHeaderSize: 2 ** 24 })
    .on('request', (from, to) => awaited(respond(from, to, context)))
    .on('upgrade', (from, client, head) => awaited(takeOver(from, client, head, context)));
  const dialHttp1 = (): Duplex => {
    const [near, far] = duplexPair();
    http1.emit('connection', tracked(far));
    far.on('close', () => near.push(null));
    return tracked(near).on('close', () => far.destroy());
  };
  const server = createSocketServer({ allowHalfOpen: true }, (client) =>
    detectHttp2(tracked(client), (isHttp2) =>
      isHttp2 ? serveHttp2(client, streamHandler(client, context, dialHttp1)) : http1.emit('connection', client),
    ),
  );
  await once(server.listen(socket), 'listening');
  // Its directory is private, and a container that mounts it may have any user.
  chmodSync(socket, 0o666);
  return async () => {
    server.close();
    for (const connection of connections) connection.destroy();
    await Promise.allSettled(pending);
  };
}

/** A request of the API goes through the proxy's own server of HTTP/1, so that one set of rules decides both. */
function streamHandler(client: Duplex, handler: Handler, dialHttp1: () => Duplex): StreamHandler {
  let relay: StreamHandler | undefined;
  const openRelay = (): StreamHandler => {
    const engine = handler.dial('h2').on('close', () => (relay = undefined));
    client.on('close', () => engine.destroy());
    return grpcRelay(engine, handler.filter, handler.onError);
  };
  return async (stream, headers, raw) => {
    try {
      if (!isGrpc(headers)) return await relayAsHttp1(stream, headers, dialHttp1());
      relay ??= openRelay();
      relay(stream, headers, raw);
    } catch (error) {
      stream.destroy(error as Error);
    }
  };
}

/** The engine gets the path that the handler saw, however the client has encoded it. */
async function decide(from: IncomingMessage, handler: Handler): Promise<Reply | (Forward & { url: string })> {
  try {
    const { pathname, searchParams: query } = new URL(from.url ?? '', 'http://engine');
    const [, version = '', path = ''] = /^(\/v[\d.]+)?(.*)$/s.exec(decodeURIComponent(pathname)) ?? [];
    if (/\/\.{0,2}\//.test(path)) return { status: 404, json: { message: 'page not found' } };
    const json = async () => JSON.parse((await text(from)) || '{}') ?? {};
    const decision = await handler.decide({ method: from.method ?? '', path, query, json });
    if ('status' in decision) return decision;
    const encoded = encodeURI(decision.path ?? path).replace(/[?#]/g, encodeURIComponent);
    return { ...decision, url: `${version}${encoded}${query.size > 0 ? `?${query}` : ''}` };
  } catch (error) {
    return failure(error, handler);
  }
}

function failure(error: unknown, handler: Handler): Reply {
  handler.onError(error);
  return { status: statusOf(error) ?? 500, json: { message: messageOf(error) } };
}

async function respond(from: IncomingMessage, to: ServerResponse, handler: Handler): Promise<void> {
  const decision = await decide(from, handler);
  const reply = ({ status, json }: Reply): void => {
    if (to.headersSent) return void to.destroy();
    to.writeHead(status, { 'content-type': 'application/json' });
    to.end(json === undefined ? undefined : handler.shown(JSON.stringify(json)));
  };
  if ('status' in decision) return reply(decision);
  await forward(from, to, decision, handler).catch((error) => reply(failure(error, handler)));
}

const withoutFraming = ({ headers }: IncomingMessage) => {
  const { 'content-length': _, 'transfer-encoding': __, connection: ___, ...rest } = headers;
  return rest;
};

async function forward(
  from: IncomingMessage,
  to: ServerResponse,
  { url, body, edit, onLine, onComplete, hasNames }: Forward & { url: string },
  handler: Handler,
): Promise<void> {
  if (to.destroyed) return;
  const headers = body ? { ...withoutFraming(from), 'content-type': 'application/json' } : from.headers;
  const sent = request({ method: from.method, path: url, headers, createConnection: () => handler.dial() as Socket });
  // The engine cancels a build when its client has gone.
  to.on('close', () => sent.destroy());
  sent.on('error', () => undefined);
  if (body === undefined) from.pipe(sent);
  else sent.end(JSON.stringify(body));
  const [response] = (await once(sent, 'response')) as [IncomingMessage];
  const status = response.statusCode ?? 500;
  const isChanged = from.method !== 'HEAD' && (edit ?? onLine ?? hasNames) !== undefined;
  if (isChanged && onLine === undefined) {
    const given = await text(response);
    const edited = edit && status < 300 ? JSON.stringify(await edit(JSON.parse(given) as never)) : given;
    return void to.writeHead(status, withoutFraming(response)).end(handler.shown(edited));
  }
  // A client starts a container only when it has the headers of its wait.
  to.writeHead(status, isChanged ? withoutFraming(response) : response.headers).flushHeaders();
  if (!isChanged) return pipeline(response, to);
  const lines = createInterface({ input: response, crlfDelay: Number.POSITIVE_INFINITY });
  response.on('error', () => undefined).on('close', () => lines.close());
  for await (const line of lines) {
    await onLine?.(line);
    to.write(`${hasNames ? handler.shown(line) : line}\n`);
  }
  if (response.complete && status < 300) onComplete?.();
  to.end();
}

async function takeOver(from: IncomingMessage, client: Duplex, head: Buffer, handler: Handler): Promise<void> {
  client.on('error', () => undefined);
  const decision = await decide(from, handler);
  const reply = ({ status, json }: Reply): void => {
    const body = handler.shown(JSON.stringify(json ?? {}));
    const headers = `Content-Type: application/json\r\nContent-Length: ${Buffer.byteLength(body)}`;
    client.end(`HTTP/1.1 ${status} Error\r\n${headers}\r\nConnection: close\r\n\r\n${body}`);
  };
  if ('status' in decision) return reply(decision);
  const { url, upgrade } = decision;
  if (upgrade === undefined) return reply({ status: 400, json: { message: 'this request cannot be upgraded' } });
  try {
    // Node.js parses the request's body, and `client` has only what follows it.
    const body = await buffer(from);
    if (client.destroyed) return;
    const framing = body.length > 0 && { 'transfer-encoding': [], 'content-length': [body.length] };
    const engine = handler.dial();
    // If the engine does not upgrade, it must not read a further request, which nothing has checked.
    const headers = Object.entries({ ...from.headersDistinct, ...framing, connection: ['Upgrade, close'] }).flatMap(
      ([name, values = []]) => values.map((value) => `${name}: ${value}\r\n`),
    );
    engine.write(`${from.method} ${url} HTTP/1.1\r\n${headers.join('')}\r\n`);
    engine.write(body);
    client.unshift(head);
    client.on('close', () => engine.destroy());
    engine.on('error', () => client.destroy()).on('close', () => client.end());
    if (upgrade === true) client.pipe(engine).pipe(client);
    else afterHeaders(engine, client, () => upgrade(client, engine));
  } catch (error) {
    reply(failure(error, handler));
  }
}

/** Passes the response's headers on. If the engine has switched protocols, leaves the rest unread and calls `next`. */
function afterHeaders(engine: Duplex, client: Duplex, next: () => void): void {
  let received = Buffer.alloc(0);
  engine.on('readable', function read() {
    received = Buffer.concat([received, engine.read() ?? Buffer.alloc(0)]);
    const end = received.indexOf('\r\n\r\n') + 4;
    if (end < 4) return;
    engine.off('readable', read).unshift(received.subarray(end));
    client.write(received.subarray(0, end));
    if (/^\S+ 101/.test(String(received))) next();
    else engine.pipe(client);
  });
}

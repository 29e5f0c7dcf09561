/** Serves clients that speak HTTP/2 from their first byte, as engines do since API 1.53. */
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { createServer, type IncomingHttpHeaders, type ServerHttp2Stream } from 'node:http2';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { pipeline } from 'node:stream/promises';

/** Node.js joins the values of a repeated header. `raw` has each after its name. */
export type StreamHandler = (stream: ServerHttp2Stream, headers: IncomingHttpHeaders, raw: string[]) => void;

export const SESSION_LIMITS = { maxSessionMemory: 1000 };
/** It begins the preface of HTTP/2 (RFC 9113, 3.4), and no request of HTTP/1. */
const PREFACE_METHOD = 'PRI';
/** HTTP/2 forbids these (RFC 9113, 8.2.2). */
const CONNECTION_HEADERS = /^(connection|keep-alive|proxy-connection|transfer-encoding|upgrade|te)$/;
const ignore = (): void => undefined;

/** Calls `next` once the first bytes show the protocol. It leaves them unread. */
export function detectHttp2(client: Duplex, next: (isHttp2: boolean) => void): void {
  const abandon = (): void => void client.destroy();
  client.once('end', abandon).on('readable', function read() {
    const start: Buffer | null = client.read(PREFACE_METHOD.length);
    if (start === null) return;
    if (start.length < PREFACE_METHOD.length) return abandon();
    client.off('readable', read).off('end', abandon).unshift(start);
    next(String(start) === PREFACE_METHOD);
  });
}

/** Node's HTTP/2 would read from a socket's descriptor, and miss what the socket has buffered. */
export function asPlainStream(socket: Duplex): Duplex {
  const plain = new Duplex({
    read: () => void socket.resume(),
    write: (chunk, _, done) => void socket.write(chunk, () => done()),
    destroy(error, done) {
      socket.destroy();
      done(error);
    },
  });
  socket.on('data', (chunk) => plain.push(chunk) || socket.pause());
  for (const event of ['end', 'close']) socket.on(event, () => plain.destroy());
  return plain.on('error', ignore);
}

export function serveHttp2(client: Duplex, handle: StreamHandler): void {
  createServer(SESSION_LIMITS)
    .on('stream', (stream: ServerHttp2Stream, headers, _, raw) => handle(stream.on('error', ignore), headers, raw))
    .emit('connection', asPlainStream(client));
}

const endToEnd = (headers: IncomingHttpHeaders) =>
  Object.fromEntries(Object.entries(headers).filter(([name]) => name[0] !== ':' && !CONNECTION_HEADERS.test(name)));

/** Makes the stream's request over a connection that speaks HTTP/1. */
export async function relayAsHttp1(from: ServerHttp2Stream, given: IncomingHttpHeaders, server: Duplex): Promise<void> {
  from.on('close', () => server.destroy());
  // Node.js would send the body of a GET without any framing.
  const framing = !from.endAfterHeaders && !given['content-length'] && { 'transfer-encoding': 'chunked' };
  const headers = { host: given[':authority'] ?? 'engine', ...endToEnd(given), ...framing };
  const target = { method: given[':method'], path: given[':path'] };
  const sent = request({ ...target, headers, createConnection: () => server as Socket }).on('error', ignore);
  const [response] = (await once(from.pipe(sent), 'response')) as [IncomingMessage];
  from.respond({ ':status': response.statusCode, ...endToEnd(response.headers) });
  // A response to HEAD, or with the status 204 or 304, has ended with its headers.
  if (!from.writableEnded) await pipeline(response, from);
}

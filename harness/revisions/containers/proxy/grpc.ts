/** Relays the gRPC calls with which clients such as Buildx reach the engine's BuildKit. */
import { type ClientHttp2Session, connect, type IncomingHttpHeaders, type ServerHttp2Stream } from 'node:http2';
import type { Duplex } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { asPlainStream, SESSION_LIMITS, type StreamHandler } from './http2.ts';

/** Returns a function if it has to see, and may replace, the method's only message. Either may throw to refuse the call. */
export type MethodFilter = (method: string) => ((message: Buffer) => Promise<Buffer>) | undefined;

/** A message follows a byte that says whether it is compressed, and its length. */
const PREFIX_BYTES = 5;
const PERMISSION_DENIED = '7';

/** The engine's own test, by which it passes a request of HTTP/2 to its gRPC server instead of its API. */
export const isGrpc = (headers: IncomingHttpHeaders): boolean =>
  headers['content-type']?.startsWith('application/grpc') === true;

/** Returns the handler for the calls of one client. */
export function grpcRelay(engine: Duplex, filter: MethodFilter, onError: (error: unknown) => void): StreamHandler {
  const session = connect('http://engine', { ...SESSION_LIMITS, createConnection: () => asPlainStream(engine) });
  session.on('error', () => undefined);
  return (stream, headers, raw) =>
    relayCall(stream, raw, session, () => filter(headers[':path'] ?? '')).catch((error: Error) => {
      onError(error);
      if (stream.destroyed || stream.headersSent) return;
      const status = { 'grpc-status': PERMISSION_DENIED, 'grpc-message': encodeURIComponent(error.message) };
      stream.respond({ 'content-type': 'application/grpc', ...status }, { endStream: true });
    });
}

async function relayCall(
  from: ServerHttp2Stream,
  rawHeaders: string[],
  session: ClientHttp2Session,
  decide: () => ReturnType<MethodFilter>,
): Promise<void> {
  const edit = decide();
  let frame = edit && (await buffer(from));
  if (edit && frame) {
    if (frame[0] !== 0) throw new Error('hearsay cannot read a compressed gRPC message');
    frame = Buffer.concat([Buffer.alloc(PREFIX_BYTES), await edit(frame.subarray(PREFIX_BYTES))]);
    frame.writeUInt32BE(frame.length - PREFIX_BYTES, 1);
  }
  if (from.destroyed) return;
  // A session repeats a header for each of its methods.
  const to = session.request(rawHeaders, { endStream: false }).on('error', () => from.destroy());
  if (frame === undefined) from.pipe(to);
  else to.end(frame);
  from.on('close', () => to.destroy());
  // An engine without HTTP/2 ends the connection without a response.
  to.on('close', () => from.headersSent || from.destroy(new Error('the engine did not respond')));
  let trailers: IncomingHttpHeaders = {};
  to.on('trailers', (given) => (trailers = given));
  to.on('response', (response) => {
    if (from.destroyed) return;
    // An error comes as headers alone.
    if ('grpc-status' in response) return from.respond(response, { endStream: true });
    from.respond(response, { waitForTrailers: true });
    from.on('wantTrailers', () => from.sendTrailers(trailers));
    to.pipe(from);
  });
}

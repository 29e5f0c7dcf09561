/** Relays gRPC calls over a connection that a client has taken over, as Buildx does to reach the engine's BuildKit. */
import {
  type ClientHttp2Session,
  connect,
  createServer,
  type IncomingHttpHeaders,
  type ServerHttp2Stream,
} from 'node:http2';
import { Duplex } from 'node:stream';
import { buffer } from 'node:stream/consumers';

/** Returns a function if it has to see, and may replace, the method's only message. Either may throw to refuse the call. */
export type MethodFilter = (method: string) => ((message: Buffer) => Promise<Buffer>) | undefined;

/** A message follows a byte that says whether it is compressed, and its length. */
const PREFIX_BYTES = 5;
const PERMISSION_DENIED = '7';
const ignore = (): void => undefined;

/** Node's HTTP/2 would read from a socket's descriptor, and miss what the socket has buffered. */
function asPlainStream(socket: Duplex): Duplex {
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

export function relayGrpc(
  client: Duplex,
  engine: Duplex,
  filter: MethodFilter,
  onError: (error: unknown) => void,
): void {
  const limits = { maxSessionMemory: 1000 };
  const session = connect('http://engine', { ...limits, createConnection: () => asPlainStream(engine) });
  session.on('error', ignore);
  createServer(limits)
    .on('stream', (stream: ServerHttp2Stream, headers) => {
      stream.on('error', ignore);
      relayCall(stream, headers, session, filter).catch((error: Error) => {
        onError(error);
        if (stream.destroyed || stream.headersSent) return;
        const status = { 'grpc-status': PERMISSION_DENIED, 'grpc-message': encodeURIComponent(error.message) };
        stream.respond({ 'content-type': 'application/grpc', ...status }, { endStream: true });
      });
    })
    .emit('connection', asPlainStream(client));
}

async function relayCall(
  from: ServerHttp2Stream,
  headers: IncomingHttpHeaders,
  session: ClientHttp2Session,
  filter: MethodFilter,
): Promise<void> {
  const edit = filter(headers[':path'] ?? '');
  let frame = edit && (await buffer(from));
  if (edit && frame) {
    if (frame[0] !== 0) throw new Error('hearsay cannot read a compressed gRPC message');
    frame = Buffer.concat([Buffer.alloc(PREFIX_BYTES), await edit(frame.subarray(PREFIX_BYTES))]);
    frame.writeUInt32BE(frame.length - PREFIX_BYTES, 1);
  }
  if (from.destroyed) return;
  const to = session.request(headers, { endStream: false }).on('error', () => from.destroy());
  if (frame === undefined) from.pipe(to);
  else to.end(frame);
  from.on('close', () => to.destroy());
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

/** A client that speaks HTTP/2 from its first byte meets the same rules as any other. */
import { once } from 'node:events';
import { createServer as createHttp1Server } from 'node:http';
import { connect, type IncomingHttpHeaders, type OutgoingHttpHeaders } from 'node:http2';
import { createServer, connect as dial } from 'node:net';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { Scratch } from '../../../host/scratch.ts';
import { proxyFor } from '../requests/proxy.testkit.ts';
import { detectHttp2, serveHttp2 } from './http2.ts';
import { encodeField, mapOf } from './protobuf.ts';

const CONTROL = '/moby.buildkit.v1.Control';
const GRPC = { ':method': 'POST', 'content-type': 'application/grpc' };
const METHOD = 'x-docker-expose-session-grpc-method';
const framed = (message: Buffer): Buffer => Buffer.concat([Buffer.from([0, 0, 0, 0, message.length]), message]);

/** The engine echoes each call of gRPC. `arrived` has all its requests, apart from those for its version. */
async function start(hasHttp2 = true) {
  const [scratch, arrived] = [new Scratch(), [] as string[]];
  const http1 = createHttp1Server(async (request, response) => {
    const body = await buffer(request);
    if (!request.url?.endsWith('/version')) arrived.push(`${request.method} ${request.url} ${body}`.trim());
    response.end(JSON.stringify({ Os: 'linux', ApiVersion: '1.56' }));
  });
  const echo: Parameters<typeof serveHttp2>[1] = (stream, headers, raw) => {
    const methods = raw.filter((_, index) => raw[index - 1] === METHOD);
    arrived.push([headers[':path'], ...methods].join(' '));
    stream.respond({ 'content-type': 'application/grpc' }, { waitForTrailers: true });
    stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' })).pipe(stream);
  };
  const engine = createServer((client) =>
    detectHttp2(client, (isHttp2) =>
      isHttp2 && hasHttp2 ? serveHttp2(client, echo) : http1.emit('connection', client),
    ),
  ).listen(join(scratch.path, 'engine'));
  await once(engine, 'listening');
  const { socket, refusals } = await proxyFor(`unix://${engine.address()}`);
  const session = connect('http://engine', { createConnection: () => dial(socket) }).on('error', () => undefined);
  onTestFinished(() => {
    session.destroy();
    engine.close();
    scratch.remove();
  });
  async function send(headers: OutgoingHttpHeaders, body?: Buffer | string) {
    const stream = session.request(headers, { endStream: body === undefined });
    if (body !== undefined) stream.end(body);
    const got: IncomingHttpHeaders = {};
    for (const event of ['response', 'trailers']) stream.on(event, (given) => Object.assign(got, given));
    return { body: await buffer(stream), status: got['grpc-status'] ?? got[':status'] };
  }
  return { send, arrived, refusals };
}

it("relays a solve, with the build's own cache mounts", async () => {
  const { send } = await start();
  const { status, body } = await send({ ...GRPC, ':path': `${CONTROL}/Solve` }, framed(encodeField(1, 'ref')));
  expect(status).toBe('0');
  expect(mapOf(body.subarray(5), 7)).toEqual({ 'build-arg:BUILDKIT_CACHE_MOUNT_NS': 'own' });
});

it("keeps apart the values of a session's repeated header", async () => {
  const { send, arrived } = await start();
  await send({ ...GRPC, ':path': `${CONTROL}/Session`, [METHOD]: ['/DiffCopy', '/Credentials'] }, '');
  expect(arrived).toEqual([`${CONTROL}/Session /DiffCopy /Credentials`]);
});

it('relays requests of the API, with and without a body', async () => {
  const { send, arrived } = await start();
  expect(await send({ ':path': '/v1.56/info' })).toMatchObject({ status: 200, body: expect.any(Buffer) });
  expect((await send({ ':method': 'HEAD', ':path': '/_ping' })).status).toBe(200);
  expect(String((await send({ ':method': 'POST', ':path': '/auth' }, '{}')).body)).toContain('linux');
  // Without framing, the engine would read this body as a second request.
  const inner = 'POST /swarm/leave HTTP/1.1\r\nHost: engine\r\n\r\n';
  await send({ ':path': '/info' }, inner);
  expect(arrived).toEqual(['GET /v1.56/info', 'HEAD /_ping', 'POST /auth {}', `GET /info ${inner.trim()}`]);
});

const PRIVILEGED = JSON.stringify({ Image: 'tools', HostConfig: { Privileged: true } });

it.each([
  ['security.insecure', { ...GRPC, ':path': `${CONTROL}/Solve` }, framed(encodeField(9, 'security.insecure'))],
  ['Prune', { ...GRPC, ':path': `${CONTROL}/Prune` }, ''],
  ['privileged', { ':method': 'POST', ':path': '/containers/create' }, PRIVILEGED],
  ['/containers/create', { ...GRPC, ':path': '/containers/create' }, PRIVILEGED],
  ['/containers/create', { ...GRPC, ':path': '/grpc.health.v1/../containers/create' }, PRIVILEGED],
  ['Control/Status', { ':method': 'POST', ':path': `${CONTROL}/Status` }, ''],
])('refuses %s (%#)', async (named, headers, body) => {
  const { send, arrived, refusals } = await start();
  expect([500, '7']).toContain((await send(headers, body)).status);
  expect([arrived, refusals]).toEqual([[], [expect.stringContaining(named)]]);
});

it('fails each call of gRPC if the engine has no HTTP/2', async () => {
  const { send } = await start(false);
  for (const _ of ['first', 'second']) {
    const result = await send({ ...GRPC, ':path': `${CONTROL}/Info` }, '').catch(() => undefined);
    expect(result?.status).not.toBe('0');
  }
});

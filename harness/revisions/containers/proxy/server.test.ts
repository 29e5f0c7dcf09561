import { once } from 'node:events';
import { connect } from 'node:net';
import { join } from 'node:path';
import { duplexPair } from 'node:stream';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Scratch } from '../../../host/scratch.ts';
import { startProxy } from './server.ts';

it.each([
  ['a length', 'Content-Length: 2', '{}'],
  ['chunks', 'Transfer-Encoding: chunked', '2\r\n{}\r\n0\r\n\r\n'],
])('an upgrade passes on its body with %s, and then the stream', async (_, framing, body) => {
  const scratch = new Scratch();
  const socket = join(scratch.path, 'socket');
  let received = '';
  const [dialled, engine] = duplexPair();
  engine.on('data', (chunk) => {
    received += chunk;
  });
  const close = await startProxy(socket, {
    dial: () => dialled,
    decide: async () => ({ upgrade: true }),
    filter: () => undefined,
    shown: (text) => text,
    onError: () => undefined,
  });
  onTestFinished(() => close().then(() => scratch.remove()));
  const client = connect(socket);
  await once(client, 'connect');
  client.write(
    `POST /exec/1/start HTTP/1.1\r\nHost: engine\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n${framing}\r\n\r\n`,
  );
  client.write(`${body}input`);
  await vi.waitUntil(() => received.endsWith('input'), { timeout: 30_000 });
  const [headers, rest] = received.split('\r\n\r\n');
  expect(headers?.match(/^(content-length|transfer-encoding).*/gm)).toEqual(['content-length: 2']);
  expect(rest).toBe('{}input');
});

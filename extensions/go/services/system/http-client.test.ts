import { expect, test } from 'vitest';
import type { HttpRequest, HttpResult } from './guest/contract.ts';
import { HttpClient, type StreamEvents } from './http-client.ts';
import { ResponseReader } from './response-reader.ts';

function fixture() {
  const connections: { events: StreamEvents; sent: string; isClosed: boolean }[] = [];
  const results: HttpResult[] = [];
  const client = new HttpClient((_host, _port, events) => {
    const connection = { events, sent: '', isClosed: false };
    connections.push(connection);
    return { write: (bytes) => (connection.sent += Buffer.from(bytes)), close: () => (connection.isClosed = true) };
  });
  const request = (fields: Partial<HttpRequest> = {}) => {
    const full = { method: 'GET', url: 'http://10.0.0.1:8080/a?b', headers: [], body: undefined, ...fields };
    return client.request(new URL(full.url), full, (result) => results.push(result));
  };
  /** Delivers one byte at a time, so that every part of a response is split. */
  const respond = (text: string): void => {
    for (const byte of Buffer.from(text)) connections.at(-1)?.events.data(Uint8Array.of(byte));
  };
  const summaries = () =>
    results.map((result) => ('code' in result ? result.message : `${result.status} ${result.body}`));
  return { connections, request, respond, summaries };
}

const OK = 'HTTP/1.1 200 OK\r\n';

test('a request states its length in bytes', () => {
  const { connections, request } = fixture();
  request({ method: 'POST', headers: [['x-a', '1']], body: 'ä' });
  const head = 'POST /a?b HTTP/1.1\r\nhost: 10.0.0.1:8080\r\nx-a: 1\r\naccept: */*\r\ncontent-length: 2';
  expect(connections[0]?.sent).toBe(`${head}\r\n\r\nä`);
});

test.each([
  ['a length', 'GET', `${OK}Content-Length: 3\r\n\r\näb`, '200 äb'],
  ['an empty body', 'GET', `${OK}Content-Length: 0\r\n\r\n`, '200 '],
  [
    'chunks',
    'GET',
    `${OK}Transfer-Encoding: chunked\r\n\r\n2;x\r\nab\r\na\r\n0123\r\n6789\r\n0\r\nT: 1\r\n\r\n`,
    '200 ab0123\r\n6789',
  ],
  ['no content', 'GET', 'HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 204 No Content\r\n\r\n', '204 '],
  ['a length and no body', 'HEAD', `${OK}Content-Length: 3\r\n\r\n`, '200 '],
])('after a response with %s, the connection is used again', (_, method, response, expected) => {
  const { connections, request, respond, summaries } = fixture();
  for (const _ of [1, 2]) {
    request({ method });
    respond(response);
  }
  expect(summaries()).toEqual([expected, expected]);
  expect(connections).toHaveLength(1);
});

test('a connection is not used again while it is busy, or once either side has closed it', () => {
  const { connections, request, respond, summaries } = fixture();
  const abort = request();
  request();
  abort();
  respond(`${OK}Connection: close\r\nContent-Length: 1\r\n\r\na`);
  request();
  respond(`${OK}Content-Length: 1\r\n\r\nb`);
  connections.at(-1)?.events.closed();
  request();
  expect(connections.map(({ isClosed }) => isClosed)).toEqual([true, true, true, false]);
  expect(summaries()).toEqual(['200 a', '200 b']);
});

test('keeps the headers and a body whose bytes the sender reuses', () => {
  const reader = new ResponseReader('GET');
  const bytes = Buffer.from(`${OK}X-Name: \xe4\r\nContent-Length: 2\r\n\r\na`, 'latin1');
  reader.push(bytes);
  expect(reader.push(bytes.fill('b').subarray(-1))).toEqual({
    status: 200,
    statusText: 'OK',
    headers: [
      ['x-name', 'ä'],
      ['content-length', '2'],
    ],
    body: Buffer.from('ab'),
  });
});

test.each([`${OK}Content-Length: 1\r\n\r\nb`, 'junk\r\n'])(
  'a connection is dropped if %j follows a response',
  (extra) => {
    const { connections, request, summaries } = fixture();
    request();
    connections[0]?.events.data(Buffer.from(`${OK}Content-Length: 1\r\n\r\na${extra}`));
    expect([summaries(), connections[0]?.isClosed]).toEqual([['200 a'], true]);
  },
);

test.each([
  [`${OK}\r\nall`, undefined, '200 all'],
  [`${OK}Content-Length: 9\r\n\r\npart`, undefined, 'other side closed'],
  [`${OK}\r\npart`, 'ECONNRESET', 'read ECONNRESET'],
  ['', 'ECONNREFUSED', 'connect ECONNREFUSED 10.0.0.1:8080'],
  ['+PONG\r\n\r\n', undefined, 'the response is not HTTP/1.1'],
])('%j and then the end of the connection (%s) give: %s', (response, error, expected) => {
  const { connections, request, respond, summaries } = fixture();
  request();
  respond(response);
  connections[0]?.events.closed(error);
  expect(summaries()).toEqual([expected]);
});

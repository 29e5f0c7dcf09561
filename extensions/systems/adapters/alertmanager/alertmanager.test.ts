import { once } from 'node:events';
import { createServer } from 'node:http';
import { describe, expect, it } from 'vitest';
import { type Data, settingsOf } from '../../../../impl/protocol.ts';
import { viewOfEntries } from '../shared/view-entries.ts';
import { alertmanager, readEntries } from './alertmanager.ts';

const readPeers = (...args: Parameters<typeof readEntries>) => viewOfEntries(readEntries(...args));

const NAMES = new Map([
  ['198.18.1.1', 'n1'],
  ['198.18.1.2', 'n2'],
]);
const peer = (name: string, address: string) => ({ name, address });

describe("Alertmanager's peer list", () => {
  it('identifies peers by address, even while an address is listed under an old and a new name', () => {
    const peers = [peer('01A', '198.18.1.1:9094'), peer('01B', '198.18.1.2:9094'), peer('01C', '198.18.1.2:9094')];
    expect(readPeers({ cluster: { status: 'ready', peers } }, NAMES)).toEqual({ n1: 'alive', n2: 'alive' });
    expect(readPeers({ cluster: { peers: [peer('01D', '10.0.0.9:9094')] } }, NAMES)).toEqual({ '01D': 'alive' });
  });

  it('is rejected if it is missing or malformed', () => {
    for (const body of [undefined, {}, { cluster: { status: 'disabled' } }])
      expect(() => readPeers(body, NAMES)).toThrowErrorMatchingInlineSnapshot(
        `[Error: alertmanager returned no peer list]`,
      );
    expect(() => readPeers({ cluster: { peers: [{ name: '01A' }] } }, NAMES)).toThrowErrorMatchingInlineSnapshot(
      `[Error: alertmanager lists 01A without an address]`,
    );
  });
});

it('closing the client aborts a pending request', async () => {
  const server = createServer(() => undefined).listen(9093, '127.0.0.2');
  await once(server, 'listening');
  const settings = settingsOf(alertmanager.settings, 'default');
  const client = alertmanager.connect({
    name: 'n1',
    place: 0,
    address: '127.0.0.2',
    others: [],
    settings,
    isBack: false,
  });
  const rejected = expect(client.view()).rejects.toThrow();
  await once(server, 'request');
  client.close();
  await rejected;
  server.close();
});

it('maps a key to a silence: a write creates or updates it, a delete expires it, and the latest update wins', async () => {
  const requests: { readonly method: string; readonly path: string; readonly body: string }[] = [];
  const silence = (key: string, id: string, state: string, second: number) => ({
    id,
    status: { state },
    comment: `of ${id}`,
    matchers: [{ name: 'key', value: key }],
    startsAt: '2026-01-01T00:00:00.000Z',
    updatedAt: `2026-01-01T00:00:0${second}.000Z`,
  });
  const stored = [
    silence('twice', 'a', 'active', 1),
    silence('twice', 'b', 'active', 2),
    silence('ended', 'c', 'active', 1),
    silence('ended', 'd', 'expired', 2),
  ];
  let reads = 0;
  const server = createServer(async (request, response) => {
    const { method = '', url = '' } = request;
    const body = Buffer.concat(await request.toArray()).toString();
    if (method === 'GET') reads++;
    else requests.push({ method, path: url, body });
    response.statusCode = body.includes('refused') ? 400 : 200;
    response.end(method === 'GET' ? JSON.stringify(stored) : '');
  }).listen(9093, '127.0.0.3');
  await once(server, 'listening');
  const settings = settingsOf(alertmanager.settings, 'default');
  const client = alertmanager.connect({
    name: 'n1',
    place: 0,
    address: '127.0.0.3',
    others: [],
    settings,
    isBack: false,
  });
  const operate = (f: string, value: Data) => client.operate?.(f, value);
  const found = await Promise.all(['twice', 'ended', 'none'].map((key) => operate('read', { key })));
  expect(found).toEqual(['of b', null, null].map((value) => ({ type: 'ok', value: { value } })));
  expect(reads).toBe(1);
  expect(await operate('delete', { key: 'none' })).toMatchObject({ type: 'fail' });
  expect(requests).toEqual([]);
  expect(await operate('delete', { key: 'twice' })).toEqual({ type: 'ok' });
  expect(requests.splice(0).map(({ method, path }) => `${method} ${path}`)).toEqual([
    'DELETE /api/v2/silence/b',
    'DELETE /api/v2/silence/a',
  ]);
  await operate('write', { key: 'twice', value: 'new' });
  await operate('write', { key: 'none', value: 'new' });
  const [changed, created] = requests.map(({ body }) => JSON.parse(body));
  expect(changed).toMatchObject({ id: 'b', startsAt: '2026-01-01T00:00:00.000Z', comment: 'new' });
  expect(created).toMatchObject({ comment: 'new', matchers: [{ name: 'key', value: 'none' }] });
  expect(created.id).toBeUndefined();
  await expect(operate('write', { key: 'none', value: 'refused' })).rejects.toThrow('400');
  client.close();
  server.close();
});

import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { ROOT } from '../../../../harness/clusters/common/context.testkit.ts';
import { settingsOf } from '../../../../impl/protocol.ts';
import { cassandra, readStates } from './cassandra.ts';

const NAMES = new Map([1, 2, 3].map((i) => [`198.18.1.${i}`, `n${i}`]));
const settings = settingsOf(cassandra.settings, 'default');

/** One member's entry in AllEndpointStates, as Cassandra 5.0.9 prints it. */
const state = (address: string, status: string): string =>
  `/${address}\n  generation:1797797242\n  heartbeat:33\n  LOAD:18:118135.0\n  STATUS_WITH_PORT:28:${status}\n  TOKENS:27:<hidden>\n`;

describe("a Cassandra member's view", () => {
  it('lists members as alive, dead or left, and LEFT takes precedence over UP', () => {
    const states = [
      state('198.18.1.1', 'NORMAL,0'),
      state('198.18.1.2', 'NORMAL,0'),
      state('198.18.1.3', 'LEFT,0,1798056442'),
    ];
    const isUp = { '/198.18.1.1': 'UP', '/198.18.1.2': 'DOWN', '/198.18.1.3': 'UP' };
    const { members: view, incarnations } = readStates(isUp, states.join(''), NAMES);
    expect(view).toEqual({ n1: 'alive', n2: 'dead', n3: 'left' });
    expect(incarnations).toEqual({ n1: 1797797242, n2: 1797797242, n3: 1797797242 });
  });

  it('is rejected until the member accepts clients', async () => {
    let acceptsClients = false;
    const server = createHttpServer((_, response) => {
      const detector = { SimpleStates: { '/127.0.0.7': 'UP' }, AllEndpointStates: state('127.0.0.7', 'NORMAL,0') };
      response.end(JSON.stringify([{ value: detector }, { value: { NativeTransportRunning: acceptsClients } }]));
    }).listen(8778, '127.0.0.7');
    await once(server, 'listening');
    const client = cassandra.connect({
      name: 'n1',
      place: 0,
      address: '127.0.0.7',
      others: [],
      settings,
      isBack: false,
    });
    await expect(client.view()).rejects.toThrowErrorMatchingInlineSnapshot(
      `[Error: cassandra is not accepting clients yet]`,
    );
    acceptsClients = true;
    const observation = await client.view();
    expect(observation.members).toEqual({ n1: 'alive' });
    expect(observation.roles).toEqual(['seed']);
    client.close();
    server.close();
  });
});

/** Builds a CQL v4 response frame, as a real server sends it. */
const frame = (stream: number, opcode: number, body: string, flags = 0): Buffer => {
  const bytes = Buffer.from(body, 'hex');
  const head = Buffer.from([0x84, flags, 0, 0, opcode, 0, 0, 0, bytes.length]);
  head.writeInt16BE(stream, 2);
  return Buffer.concat([head, bytes]);
};
const VOID = '00000001';
const text = (value: string): string => `0000000${value.length}${Buffer.from(value).toString('hex')}`;
/** Encodes a result of key-value rows. */
const rows = (...all: readonly (readonly [string, string])[]): string =>
  `00000002${'00000004'}${'00000002'}0000000${all.length}${all.flat().map(text).join('')}`;
const error = (code: string, text: string): string =>
  `${code}${text.length.toString(16).padStart(4, '0')}${Buffer.from(text).toString('hex')}`;

it('distinguishes rejected writes from indeterminate ones', async () => {
  const responses: readonly (readonly [opcode: number, body: string])[] = [
    [2, ''],
    [8, VOID],
    [8, rows(['k1', 'v1'])],
    [0, error('00001000', 'Cannot achieve consistency level QUORUM')],
    [0, error('00001100', 'Operation timed out')],
    [0, error('00001300', 'Operation failed')],
    [8, rows(['k1', 'v1'], ['k2', 'v2'])],
  ];
  let requestCount = 0;
  const server = createServer((socket) => {
    socket.on('data', (bytes: Buffer) => {
      const [opcode, body] = responses[requestCount++] ?? [8, VOID];
      const reply = frame(bytes.readInt16BE(2), opcode, body);
      // A response may arrive in several chunks.
      socket.write(reply.subarray(0, 5));
      setImmediate(() => socket.write(reply.subarray(5)));
    });
  }).listen(9042, '127.0.0.7');
  await once(server, 'listening');
  const client = cassandra.connect({ name: 'n1', place: 0, address: '127.0.0.7', others: [], settings, isBack: false });
  const row = { key: 'k1', value: 'v1' };
  expect(await client.operate?.('write', row)).toEqual({ type: 'ok' });
  expect(await client.operate?.('read', row)).toEqual({ type: 'ok', value: { value: 'v1' } });
  expect(await client.operate?.('write', row)).toMatchObject({
    type: 'fail',
    error: expect.stringContaining('Cannot achieve'),
  });
  await expect(client.operate?.('write', row)).rejects.toThrow('Operation timed out');
  // The final reads share one query, which is retried.
  const all = await Promise.all(['k1', 'k2', 'k3'].map((key) => client.operate?.('read', { key })));
  expect(all).toEqual(['v1', 'v2', null].map((value) => ({ type: 'ok', value: { value } })));
  client.close();
  server.close();
  const unreachable = cassandra.connect({
    name: 'n1',
    place: 0,
    address: '127.0.0.8',
    others: [],
    settings,
    isBack: false,
  });
  expect(await unreachable.operate?.('write', row)).toMatchObject({ type: 'fail' });
  unreachable.close();
});

it.each([
  ['a warning', 8, '0001' + '0003' + '6f6c64'],
  ['two warnings', 8, '0002' + '0001' + '61' + '0002' + '6262'],
  ['a tracing id', 2, '00'.repeat(16)],
  ['a payload', 4, '0002' + '0001' + '61' + '00000002' + 'ffff' + '0001' + '62' + 'ffffffff'],
  ['all of them', 14, `${'00'.repeat(16)}0001000161${'0001' + '0001' + '61' + '00000001' + 'ff'}`],
])('parses a response that is prefixed with %s', async (_, flags, before) => {
  const responses = [frame(1, 2, ''), frame(2, 8, before + rows(['k1', 'v1']), flags)];
  responses.push(frame(3, 0, before + error('00001000', 'Cannot achieve'), flags));
  const server = createServer((socket) => {
    socket.on('data', () => socket.write(responses.shift() ?? ''));
  }).listen(9042, '127.0.0.7');
  await once(server, 'listening');
  const client = cassandra.connect({ name: 'n1', place: 0, address: '127.0.0.7', others: [], settings, isBack: false });
  expect(await client.operate?.('read', { key: 'k1' })).toEqual({ type: 'ok', value: { value: 'v1' } });
  const refused = await client.operate?.('write', { key: 'k1', value: 'v2' });
  expect(refused).toEqual({ type: 'fail', error: expect.stringMatching(/ Cannot achieve$/) });
  client.close();
  server.close();
});

it("forms the cluster although a member's first request fails", async () => {
  const detector = { SimpleStates: { '/127.0.0.7': 'UP' }, AllEndpointStates: state('127.0.0.7', 'NORMAL,0') };
  const reply = JSON.stringify([{ value: detector }, { value: { NativeTransportRunning: true } }]);
  let requestCount = 0;
  const jolokiaServer = createHttpServer((_, response) => {
    if (requestCount++ === 0) response.destroy();
    else response.end(reply);
  }).listen(8778, '127.0.0.7');
  const cqlServer = createServer((socket) => {
    socket.on('data', (bytes: Buffer) => socket.write(frame(bytes.readInt16BE(2), 8, VOID)));
  }).listen(9042, '127.0.0.7');
  await Promise.all([once(jolokiaServer, 'listening'), once(cqlServer, 'listening')]);
  const member = { name: 'n1', place: 0, address: '127.0.0.7', others: [], settings, isBack: false };
  await cassandra.form?.([member]);
  expect(requestCount).toBe(2);
  const client = cassandra.connect(member);
  const timeoutSpy = vi.spyOn(AbortSignal, 'timeout').mockReturnValue(AbortSignal.abort());
  await expect(client.view()).rejects.toThrow('aborted');
  await expect(client.leave?.()).rejects.toThrow('aborted');
  timeoutSpy.mockRestore();
  client.close();
  jolokiaServer.close();
  cqlServer.close();
});

it('gives all members the same seeds and evenly spaced tokens', () => {
  const addresses = [...NAMES.keys()];
  const files = addresses.map((address, index) => {
    const others = addresses.flatMap((other, i) => (other === address ? [] : { name: `n${i + 1}`, address: other }));
    return cassandra.command({ name: `n${index + 1}`, place: index, address, others, settings, isBack: false }).files;
  });
  const lines = files.map((file) => file?.['cassandra.yaml'] ?? '');
  for (const text of lines) expect(text).toContain('seeds: "198.18.1.1,198.18.1.2,198.18.1.3"');
  expect(lines.map((text) => /initial_token: "(.*)"/.exec(text)?.[1])).toEqual([
    '-9223372036854775808',
    '-3074457345618258603',
    '3074457345618258602',
  ]);
});

it('generates a configuration that works for Cassandra 4.0, 4.1 and 5.0', () => {
  const member = { name: 'n1', place: 0, address: '198.18.1.1', others: [], settings, isBack: false };
  // 4.0 rejects the newer name, and later versions still accept the old one.
  expect(cassandra.command(member).files?.['cassandra.yaml']).toContain('\ncommitlog_sync_period_in_ms: 10000\n');
  const flags = readFileSync(join(ROOT, 'examples/cassandra/jvm.options'), 'utf8');
  expect(flags).toContain('--add-opens=java.base/java.util.concurrent.atomic=ALL-UNNAMED\n');
});

it("uses an image's start script, with a small heap and the Jolokia agent", () => {
  const home = mkdtempSync(join(tmpdir(), 'hearsay-home-'));
  vi.stubEnv('HOME', home);
  const member = { name: 'n1', place: 0, address: '198.18.1.1', others: [], settings, isBack: false };
  const inImage = () => cassandra.inImage?.command?.(member);
  expect(inImage).toThrow(/JMX.*jolokia\.jar.*install\.sh --agent/);
  const agent = join(home, '.hearsay/cassandra/agents/jolokia.jar');
  mkdirSync(dirname(agent), { recursive: true });
  writeFileSync(agent, '');
  const { args, environment, files, copies } = inImage() ?? {};
  expect(args).toContain('-Dcassandra.config=file:cassandra.yaml');
  expect(environment).toMatchObject({ MAX_HEAP_SIZE: '256M' });
  expect(environment?.JVM_EXTRA_OPTS).toContain('-javaagent:jolokia.jar=config=jolokia.properties');
  expect(Object.keys({ ...files, ...copies })).toEqual(['cassandra.yaml', 'jolokia.properties', 'jolokia.jar']);
  vi.unstubAllEnvs();
  rmSync(home, { recursive: true });
});

it('does not count the refused start of a member that lost its files as a crash', () => {
  const logLine =
    'Exception encountered during startup: A node with address /198.18.1.4:7000 already exists, cancelling join.';
  expect(logLine).toMatch(cassandra.endsOnPurpose ?? /^$/);
});

it('sends the user name and password if the member asks for them', async () => {
  const tokens: string[] = [];
  const server = createServer((socket) => {
    socket.on('data', (bytes: Buffer) => {
      const [stream, opcode] = [bytes.readInt16BE(2), bytes.readUInt8(4)];
      if (opcode === 15) tokens.push(bytes.toString('utf8', 13));
      if (opcode === 1) socket.write(frame(stream, 3, error('', 'org.apache.cassandra.auth.PasswordAuthenticator')));
      else socket.write(opcode === 15 ? frame(stream, 16, 'ffffffff') : frame(stream, 8, VOID));
    });
  }).listen(9042, '127.0.0.17');
  await once(server, 'listening');
  const write = (access: object) => {
    const client = cassandra.connect({
      name: 'n1',
      place: 0,
      address: '127.0.0.17',
      others: [],
      settings,
      isBack: true,
      ...access,
    });
    return client.operate?.('write', { key: 'k1', value: 'v1' }).finally(() => client.close());
  };
  expect(await write({})).toEqual({ type: 'fail', error: expect.stringContaining('authentication') });
  expect(await write({ username: 'ops', password: 'made-up' })).toEqual({ type: 'ok' });
  expect(tokens).toEqual(['\0ops\0made-up']);
  server.close();
});

it('finds the status of a member that is listed with its host name', () => {
  const { members: view } = readStates({ 'db-1/198.18.1.1': 'UP' }, `db-1${state('198.18.1.1', 'NORMAL,0')}`, NAMES);
  expect(view).toEqual({ n1: 'alive' });
});

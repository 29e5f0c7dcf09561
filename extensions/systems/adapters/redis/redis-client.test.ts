import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import { afterEach, expect, it } from 'vitest';
import { settingsOf } from '../../../../impl/protocol.ts';
import { redis } from './redis.ts';

/** Loopback addresses unique to this test process, one per member. All members use the same port. */
const [ADDRESS, OTHER_ADDRESS, UNREACHABLE] = [3, 4, 5].map((last) => `127.91.${process.pid % 250}.${last}`) as [
  string,
  string,
  string,
];
const member = {
  name: 'n1',
  place: 0,
  address: ADDRESS,
  isBack: false,
  others: [
    { name: 'n2', address: OTHER_ADDRESS },
    { name: 'n3', address: UNREACHABLE },
  ],
  settings: settingsOf(redis.settings, 'default'),
};

const servers: Server[] = [];
const sockets: Socket[] = [];
afterEach(() => {
  for (const socket of sockets.splice(0)) socket.destroy();
  for (const server of servers.splice(0)) server.close();
});

/**
 * Starts a fake server that replies by a command's key, and drops the connection if there is no reply. Returns its
 * command log.
 */
async function serve(address: string, replies: Readonly<Record<string, string | undefined>>): Promise<string[]> {
  const received: string[] = [];
  const server = createServer((socket) => {
    sockets.push(socket);
    socket.on('error', () => undefined);
    socket.on('data', (bytes) => {
      const [, , name = '', , key = ''] = bytes.toString().split('\r\n');
      received.push(`${name} ${key}`);
      const reply = replies[key];
      if (reply === undefined) socket.destroy();
      else socket.write(`${reply}\r\n`);
    });
  }).listen(6379, address);
  servers.push(server);
  await once(server, 'listening');
  return received;
}

it.skipIf(process.platform !== 'linux')(
  'follows redirects, and distinguishes failed operations from indeterminate ones',
  async () => {
    const received = await serve(ADDRESS, {
      here: '+OK',
      there: `-MOVED 7 ${OTHER_ADDRESS}:6379`,
      gone: `-MOVED 7 ${UNREACHABLE}:6379`,
      refused: '-CLUSTERDOWN The cluster is down',
    });
    const other = await serve(OTHER_ADDRESS, { there: '$1\r\nx' });
    const client = redis.connect(member);
    const write = (key: string) => client.operate?.('write', { key, value: 'v' });
    expect(await write('here')).toEqual({ type: 'ok' });
    expect(await client.operate?.('read', { key: 'there' })).toEqual({ type: 'ok', value: { value: 'x' } });
    expect(await write('refused')).toEqual({ type: 'fail', error: 'CLUSTERDOWN The cluster is down' });
    expect(await write('gone')).toMatchObject({ type: 'fail', error: expect.stringContaining('ECONNREFUSED') });
    await expect(write('broken')).rejects.toThrow();
    // The previous write lost the connection, so this one reconnects.
    expect(await client.operate?.('delete', { key: 'here' })).toEqual({ type: 'ok' });
    expect(received).toEqual(['SET here', 'GET there', 'SET refused', 'SET gone', 'SET broken', 'DEL here']);
    expect(other).toEqual(['GET there']);
    client.close();
  },
);

it.skipIf(process.platform !== 'linux')('reconnects to a restarted member without failing an operation', async () => {
  const received = await serve(ADDRESS, { here: '+OK' });
  const client = redis.connect(member);
  const write = () => client.operate?.('write', { key: 'here', value: 'v' });
  expect(await write()).toEqual({ type: 'ok' });
  const [socket] = sockets;
  if (socket === undefined) throw new Error('nobody has connected');
  // The server's socket closes only after the client has closed its side.
  socket.end();
  await once(socket, 'close');
  expect(await write()).toEqual({ type: 'ok' });
  expect([received, sockets.length]).toEqual([['SET here', 'SET here'], 2]);
  client.close();
});

it.skipIf(process.platform !== 'linux')(
  'reports whether its member can serve clients, and lists unknown members by address',
  async () => {
    const nodes = [
      `aaa ${ADDRESS}:6379@16379 myself,master - 0 0 1 connected 0-16383`,
      `bbb ${OTHER_ADDRESS}:6379@16379 slave aaa 0 0 1 connected`,
      'ccc 198.18.0.9:7000@17000 master,fail - 0 0 3 disconnected',
    ].join('\n');
    const replies: Record<string, string> = { NODES: `$${nodes.length}\r\n${nodes}` };
    await serve(ADDRESS, replies);
    const client = redis.connect(member);
    const servesValues: (boolean | undefined)[] = [];
    for (const info of ['$16\r\ncluster_state:ok', '$18\r\ncluster_state:fail', '-NOPERM no right']) {
      replies.INFO = info;
      const observation = await client.view();
      expect(observation.members).toEqual({ n1: 'alive', n2: 'alive', '198.18.0.9:7000': 'dead' });
      servesValues.push(observation.serves);
    }
    expect(servesValues).toEqual([true, false, undefined]);
    client.close();
  },
);

it.skipIf(process.platform !== 'linux')(
  'leaves by making the reachable members forget it, and then resetting itself',
  async () => {
    const nodes = [
      `aaa ${ADDRESS}:6379@16379 myself,slave bbb 0 0 1 connected`,
      `bbb ${OTHER_ADDRESS}:6379@16379 master - 0 0 2 connected 0-16383`,
      `ccc ${UNREACHABLE}:6379@16379 master,fail? - 0 0 3 disconnected`,
    ].join('\n');
    const received = await serve(ADDRESS, { NODES: `$${nodes.length}\r\n${nodes}`, RESET: '+OK' });
    const other = await serve(OTHER_ADDRESS, { FORGET: '+OK' });
    const client = redis.connect(member);
    await client.leave?.();
    expect(received).toEqual(['CLUSTER NODES', 'CLUSTER RESET']);
    expect(other).toEqual(['CLUSTER FORGET']);
    client.close();
  },
);

const FIRST_ATTEMPT = { command: <T>(send: () => Promise<T>) => send(), isRepeat: false };
const listOf = (...nodes: readonly string[]): string => `$${nodes.join('\n').length}\r\n${nodes.join('\n')}`;
/** Waits until a member has received CLUSTER NODES after `command`. */
async function waitForPollAfter(received: readonly string[], command: string): Promise<void> {
  const wasPolled = (): boolean =>
    received.includes(command) && received.lastIndexOf('CLUSTER NODES') > received.indexOf(command);
  while (!wasPolled()) await new Promise((resolve) => setTimeout(resolve, 5));
}

it.skipIf(process.platform !== 'linux')(
  'completes a promotion when the replica has become master, not when Redis replies OK',
  async () => {
    const master = `bbb ${OTHER_ADDRESS}:6379@16379 master - 0 0 2 connected 0-16383`;
    const replies = {
      FAILOVER: '+OK',
      NODES: listOf(`aaa ${ADDRESS}:6379@16379 myself,slave bbb 0 0 1 connected`, master),
    };
    const received = await serve(ADDRESS, replies);
    let isDone = false;
    const promoted = redis.operatorSteps?.promote?.run(member, FIRST_ATTEMPT).then(() => {
      isDone = true;
    });
    await waitForPollAfter(received, 'CLUSTER FAILOVER');
    expect(isDone).toBe(false);
    replies.NODES = listOf(`aaa ${ADDRESS}:6379@16379 myself,master - 0 0 3 connected 0-16383`);
    await promoted;
    expect(isDone).toBe(true);
  },
);

it.skipIf(process.platform !== 'linux')('completes forget only once no other member lists the target', async () => {
  const self = `bbb ${OTHER_ADDRESS}:6379@16379 myself,master - 0 0 2 connected 0-16383`;
  const replies = { FORGET: '+OK', NODES: listOf(self, `aaa ${ADDRESS}:6379@16379 slave,fail bbb 0 0 1 disconnected`) };
  const received = await serve(OTHER_ADDRESS, replies);
  let isDone = false;
  const forgotten = redis.operatorSteps?.forget?.run(member, FIRST_ATTEMPT).then(() => {
    isDone = true;
  });
  await waitForPollAfter(received, 'CLUSTER FORGET');
  expect(isDone).toBe(false);
  replies.NODES = listOf(self);
  await forgotten;
  expect(isDone).toBe(true);
});

it.skipIf(process.platform !== 'linux')(
  'identifies members by node id if they announce addresses other than their own',
  async () => {
    const INFO = '$16\r\ncluster_state:ok';
    const nodesOf = (self: string): string => {
      const text = ['id1', 'id2']
        .map(
          (id, index) => `${id} 10.0.0.9:700${index} ${id === self ? 'myself,' : ''}master - 0 0 1 connected ${index}`,
        )
        .join('\n');
      return `$${text.length}\r\n${text}`;
    };
    await serve(ADDRESS, { NODES: nodesOf('id1'), INFO, there: '-MOVED 1 10.0.0.9:7001' });
    const other = await serve(OTHER_ADDRESS, { NODES: nodesOf('id2'), INFO, there: '+OK' });
    const first = redis.connect({ ...member, others: member.others.map((one) => ({ ...one, port: 6379 })) });
    const second = redis.connect({ ...member, name: 'n2', address: OTHER_ADDRESS, others: [member] });
    await first.view();
    expect((await second.view()).members).toEqual({ n1: 'alive', n2: 'alive' });
    expect((await first.view()).members).toEqual({ n1: 'alive', n2: 'alive' });
    expect(await first.operate?.('write', { key: 'there', value: 'v' })).toEqual({ type: 'ok' });
    expect(other).toContain('SET there');
    first.close();
    second.close();
  },
);

it.skipIf(process.platform !== 'linux')(
  'a master without an address is not dead, and its slots are not served',
  async () => {
    const bulk = (text: string): string => `$${text.length}\r\n${text}`;
    const self = `id-a ${ADDRESS}:6379@16379 myself,master - 0 0 1 connected 0-8000`;
    const replies = {
      NODES: bulk(`id-b ${OTHER_ADDRESS}:6379@16379 myself,master - 0 0 2 connected 8001-16383`),
      INFO: bulk('cluster_state:ok'),
    };
    await serve(OTHER_ADDRESS, replies);
    await serve(ADDRESS, {
      ...replies,
      NODES: bulk(`${self}\nid-b :0@0 master,noaddr - 0 0 2 disconnected 8001-16383`),
    });
    const [client, other] = [redis.connect(member), redis.connect({ ...member, name: 'n2', address: OTHER_ADDRESS })];
    const [ofOther, own] = [await other.view(), await client.view()];
    expect(own.members).toEqual({ n1: 'alive', n2: 'alive' });
    expect([ofOther.serves, own.serves]).toEqual([true, false]);
    for (const each of [client, other]) each.close();
  },
);

it.skipIf(process.platform !== 'linux').each(['localhost:6379', ':6379', '?:6379'])(
  "follows a redirect to %s to the slot's owner",
  async (target) => {
    const nodes = `own ${ADDRESS}:6379@16379,localhost myself,master - 0 0 1 connected 0-6\nowner ${OTHER_ADDRESS}:6379@16379,localhost master - 0 0 2 connected 7-9\n`;
    await serve(ADDRESS, {
      there: `-MOVED 7 ${target}`,
      orphan: `-MOVED 10 ${target}`,
      NODES: `$${nodes.length}\r\n${nodes}`,
    });
    await serve(OTHER_ADDRESS, { there: '$1\r\nx' });
    const client = redis.connect(member);
    expect(await client.operate?.('read', { key: 'there' })).toEqual({ type: 'ok', value: { value: 'x' } });
    expect(await client.operate?.('read', { key: 'orphan' })).toMatchObject({ type: 'fail' });
    client.close();
  },
);

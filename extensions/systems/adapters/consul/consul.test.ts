import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { readConfigOf } from '../../../../harness/app/systems/config/server-flags/read-config.testkit.ts';
import { type Conditions, settingsOf } from '../../../../impl/protocol.ts';
import { effect } from '../shared/scripted-run.testkit.ts';
import { consul, readMembers } from './consul.ts';
import { consulBounds, consulProblem } from './consul-claims.ts';

const settings = settingsOf(consul.settings, 'default');
/** Loopback addresses unique to this test process. */
const [ADDRESS, OTHER_ADDRESS] = [3, 4].map((last) => `127.92.${process.pid % 250}.${last}`) as [string, string];
const member = {
  name: 'n1',
  place: 0,
  address: ADDRESS,
  isBack: false,
  others: [{ name: 'n2', address: OTHER_ADDRESS }],
  settings,
};

/** A member as Consul 1.14.11 lists it. */
const listed = (Name: string, Status: number, Addr = '198.18.0.2', role = 'node') => ({
  Name,
  Addr,
  Port: 8301,
  Tags: { dc: 'dc1', role, segment: '' },
  Status,
  ProtocolMin: 1,
  ProtocolMax: 5,
  ProtocolCur: 2,
  DelegateMin: 2,
  DelegateMax: 5,
  DelegateCur: 4,
});

describe("Consul's member list", () => {
  it('maps statuses, and identifies members listed under host names by address', () => {
    const names = new Map([['198.18.0.9', 'n5']]);
    const body = [listed('n1', 1), listed('n2', 2), listed('n3', 3), listed('n4', 4), listed('host', 1, '198.18.0.9')];
    expect(readMembers(body, names)).toEqual({ n1: 'alive', n2: 'left', n3: 'left', n4: 'dead', n5: 'alive' });
  });

  it('keeps a failed member dead after the others remove it, until it rejoins', () => {
    const failed = readMembers([listed('n1', 4)], new Map());
    const removed = readMembers([listed('n1', 3)], new Map(), failed);
    expect(removed).toEqual({ n1: 'dead' });
    expect(readMembers([listed('n1', 1)], new Map(), removed)).toEqual({ n1: 'alive' });
    expect(readMembers([listed('n1', 3)], new Map(), { n1: 'alive' })).toEqual({ n1: 'left' });
  });

  it('is rejected if malformed', () => {
    expect(() => readMembers(null, new Map())).toThrowErrorMatchingInlineSnapshot(
      `[Error: consul returned no member list]`,
    );
    expect(() => readMembers([listed('n1', 7)], new Map())).toThrowErrorMatchingInlineSnapshot(
      `[Error: consul lists n1 as 7]`,
    );
  });
});

describe.skipIf(process.platform !== 'linux')('the Consul client', () => {
  const servers: Server[] = [];
  afterEach(() => {
    for (const server of servers.splice(0)) server.close().closeAllConnections();
  });

  /** Starts a fake member with responses by method and path; status 0 drops the connection. Returns its request log. */
  async function serve(
    responses: Readonly<Record<string, readonly [status: number, body: string]>>,
  ): Promise<string[]> {
    const requests: string[] = [];
    const server = createServer(async (request: IncomingMessage, response) => {
      let body = '';
      for await (const part of request) body += part;
      const what = `${request.method} ${request.url?.replace('/v1/', '')}`;
      requests.push(body === '' ? what : `${what} ${body}`);
      const [status, text] = responses[what] ?? [404, ''];
      if (status === 0) response.destroy();
      else response.writeHead(status, { connection: 'close' }).end(text);
    }).listen(8500, ADDRESS);
    servers.push(server);
    await once(server, 'listening');
    return requests;
  }

  it('identifies a member that advertises a different address to its peers', async () => {
    const [self, other] = [listed('host-a', 1, '198.18.0.7', 'consul'), listed('host-b', 1, '198.18.0.8')];
    await serve({
      'GET agent/members': [200, JSON.stringify([self, other])],
      'GET agent/self': [200, JSON.stringify({ Member: self })],
      'GET status/leader': [200, '"198.18.0.7:8300"'],
    });
    const client = consul.connect({ ...member, others: [{ name: 'n2', address: '198.18.0.8' }] });
    await client.view();
    const observation = await client.view();
    expect(observation.members).toEqual({ n1: 'alive', n2: 'alive' });
    expect(observation.roles).toEqual(['server', 'leader']);
    client.close();
  });

  it('distinguishes rejected writes from indeterminate ones', async () => {
    const requests = await serve({
      'PUT kv/a': [200, 'true'],
      'DELETE kv/a': [200, 'true'],
      'GET kv/a?raw': [200, 'x'],
      'PUT kv/refused': [500, 'No cluster leader'],
      'PUT kv/odd': [500, 'invalid key name, keys should respect the "^[a-z]+$" format'],
      'PUT kv/denied': [403, "Permission denied: token lacks permission 'key:write'"],
      'PUT kv/open': [500, 'rpc error making call: leadership lost while committing log'],
      'PUT kv/broken': [0, ''],
    });
    const client = consul.connect(member);
    const write = (key: string) => client.operate?.('write', { key, value: 'x' });
    expect(await write('a')).toEqual({ type: 'ok' });
    expect(await client.operate?.('read', { key: 'a' })).toEqual({ type: 'ok', value: { value: 'x' } });
    expect(await client.operate?.('delete', { key: 'a' })).toEqual({ type: 'ok' });
    expect(await client.operate?.('read', { key: 'gone' })).toEqual({ type: 'ok', value: { value: null } });
    expect(await write('refused')).toEqual({ type: 'fail', error: expect.stringMatching(/500.*No cluster leader$/) });
    for (const key of ['odd', 'denied']) expect(await write(key)).toMatchObject({ type: 'fail' });
    await expect(write('open')).rejects.toThrow('leadership lost');
    await expect(write('broken')).rejects.toThrow();
    expect(requests.slice(0, 4)).toEqual(['PUT kv/a x', 'GET kv/a?raw', 'DELETE kv/a', 'GET kv/gone?raw']);
    const unreachable = consul.connect({ ...member, address: OTHER_ADDRESS });
    expect(await unreachable.operate?.('write', { key: 'a', value: 'x' })).toEqual({
      type: 'fail',
      error: 'no connection',
    });
    client.close();
  });

  it.each<readonly [string, string, readonly string[]]>([
    ['node', '', ['client']],
    ['consul', '', ['server']],
    ['consul', `${OTHER_ADDRESS}:8300`, ['server']],
    ['consul', `${ADDRESS}:8300`, ['server', 'leader']],
  ])("reports its member's roles: tag %s, leader %j", async (role, leader, roles) => {
    await serve({
      'GET agent/members': [200, JSON.stringify([listed('n1', 1, ADDRESS, role), listed('n2', 1, OTHER_ADDRESS)])],
      'GET status/leader': [200, JSON.stringify(leader)],
    });
    const client = consul.connect(member);
    const observation = await client.view();
    expect(observation.members).toEqual({ n1: role === 'consul' && leader === '' ? 'suspect' : 'alive', n2: 'alive' });
    expect(observation.roles).toEqual(roles);
    expect(observation.serves).toBe(role === 'consul' ? leader !== '' : undefined);
  });

  it('batches concurrent reads into one request', async () => {
    const found = [
      { LockIndex: 0, Key: 'k1', Flags: 0, Value: 'eA==', CreateIndex: 21, ModifyIndex: 21 },
      { LockIndex: 0, Key: 'k12', Flags: 0, Value: null, CreateIndex: 22, ModifyIndex: 22 },
    ];
    const requests = await serve({ 'GET kv/k?recurse': [200, JSON.stringify(found)] });
    const client = consul.connect(member);
    const read = await Promise.all(['k1', 'k12', 'k3'].map((key) => client.operate?.('read', { key })));
    expect(read.map((outcome) => outcome?.type === 'ok' && outcome.value)).toEqual(
      ['x', '', null].map((value) => ({ value })),
    );
    expect(requests).toEqual(['GET kv/k?recurse']);
  });

  it.each(['consistent', 'stale'] as const)('reads in the configured consistency mode: %s', async (reads) => {
    const requests = await serve({});
    const client = consul.connect({ ...member, settings: { ...settings, reads } });
    await client.operate?.('read', { key: 'a' });
    expect(requests).toEqual([`GET kv/a?raw&${reads}`]);
  });

  it('times out a leave request', async () => {
    await serve({ 'PUT agent/leave': [200, ''] });
    const timeoutSpy = vi.spyOn(AbortSignal, 'timeout').mockReturnValue(AbortSignal.abort());
    await expect(consul.connect(member).leave?.()).rejects.toThrow('aborted');
    timeoutSpy.mockRestore();
  });

  it('completes force-leave only once another member lists the target as left', async () => {
    const responses: Record<string, readonly [number, string]> = {
      'PUT agent/force-leave/n2': [200, ''],
      'GET agent/members': [200, JSON.stringify([listed('n1', 1, ADDRESS), listed('n2', 4, OTHER_ADDRESS)])],
    };
    const requests = await serve(responses);
    const failed = { ...member, name: 'n2', address: OTHER_ADDRESS, others: [{ name: 'n1', address: ADDRESS }] };
    let isDone = false;
    const left = consul.operatorSteps?.['force-leave']
      ?.run(failed, { command: (send) => send(), isRepeat: false })
      .then(() => {
        isDone = true;
      });
    while (requests.length < 3) await new Promise((resolve) => setTimeout(resolve, 5));
    expect([isDone, requests.includes('PUT agent/force-leave/n2')]).toEqual([false, true]);
    responses['GET agent/members'] = [200, JSON.stringify([listed('n1', 1, ADDRESS), listed('n2', 3, OTHER_ADDRESS)])];
    await left;
    expect(isDone).toBe(true);
  });

  it('forms the cluster only once all servers vote and each member accepts a write', async () => {
    const voters = (...votes: boolean[]) =>
      JSON.stringify({ Servers: votes.map((Voter, i) => ({ Node: `n${i}`, Voter })) });
    const responses: Record<string, readonly [number, string]> = {
      'GET operator/raft/configuration': [500, 'No cluster leader'],
      'PUT kv/hearsay-ready': [500, 'No cluster leader'],
    };
    const requests = await serve(responses);
    let isFormed = false;
    const formed = consul.form?.([member]).then(() => {
      isFormed = true;
    });
    const waitForRequest = async (what: string) => {
      requests.length = 0;
      while (!requests.some((one) => one.startsWith(what))) await new Promise((resolve) => setTimeout(resolve, 5));
    };
    await waitForRequest('GET operator');
    responses['GET operator/raft/configuration'] = [200, voters(true, true, false)];
    await waitForRequest('GET operator');
    await waitForRequest('GET operator');
    responses['GET operator/raft/configuration'] = [200, voters(true, true, true)];
    await waitForRequest('PUT kv/hearsay-ready');
    expect(isFormed).toBe(false);
    responses['PUT kv/hearsay-ready'] = [200, 'true'];
    await formed;
    expect(requests.at(-1)).toBe('DELETE kv/hearsay-ready');
  });
});

it('only the first members are servers', () => {
  const configOf = (index: number) =>
    JSON.parse(consul.command({ ...member, place: index }).files?.['consul.json'] ?? '');
  expect(configOf(2)).toMatchObject({ server: true, bootstrap_expect: 3, retry_join: [OTHER_ADDRESS] });
  expect(configOf(3)).not.toHaveProperty('server');
  expect(consulProblem(settings, 2)).toMatchInlineSnapshot(`"a cluster of 2 members cannot have 3 servers"`);
});

it('the detection bound at default settings fits into the default run duration', () => {
  const conditions = {
    n: 7,
    byzantine: [],
    livesLost: [],
    kinds: ['kill'],
    effects: [],
    timerDrift: 0,
    wallErrorMs: 0,
    nameBytes: 2,
    linkLatencyMs: 2,
    schedulingMs: 50,
    load: new Map(),
  };
  const { detectionMs = 0 } = consulBounds(settings, conditions);
  expect(detectionMs).toBeLessThan(0.6 * consul.usualTimeMs - 1500);
});

it.each([
  [{}, false],
  [{ encrypt_verify_incoming: false }, false],
  [{ encrypt_verify_outgoing: false }, false],
  [{ encrypt_verify_incoming: false, encrypt_verify_outgoing: false }, true],
])('a gossip key isolates the cluster unless both checks are off: %j', (keys, isExempt) => {
  const config = readConfigOf('consul', { 'consul.json': JSON.stringify({ encrypt: 'a2V5', ...keys }) });
  const claim = consul.claims.find(({ property }) => property === 'cluster-isolation');
  const why = claim?.beyond?.({ ...settings, ...config.settings }, { config: config.lines } as unknown as Conditions);
  expect(why !== undefined).toBe(isExempt);
});

it('a leader is guaranteed as long as a majority of servers can return', () => {
  const outOfModelReason = (stayDown: string[], ...away: number[][]) =>
    consul.claims
      .find(({ property }) => property === 'convergence')
      ?.beyond?.(settings, { stayDown, away, effects: [] } as unknown as Conditions);
  expect(outOfModelReason(['n1', 'n2'], [0], [0, 1])).toMatchInlineSnapshot(
    `"a majority of the 3 servers may stay down, which leaves no quorum"`,
  );
  expect([outOfModelReason(['n1', 'n5'], [0], [0, 4]), outOfModelReason([], [0, 1])]).toEqual([undefined, undefined]);
});

it.each([
  ['consistent', [{ lossRate: 1 }], false],
  ['default', [], false],
  ['default', [{ delayMs: 1 }], false],
  ['default', [{ lossRate: 1 }], true],
  ['stale', [], true],
] as const)('%s reads may be stale only where Consul documents it: %j', (reads, faults, expected) => {
  for (const property of ['stale-reads', 'linearizability']) {
    const claim = consul.claims.find((one) => one.property === property);
    const why = claim?.beyond?.({ ...settings, reads }, {
      effects: faults.map(effect),
      livesLost: [],
    } as unknown as Conditions);
    expect(why !== undefined).toBe(expected);
    if (expected) expect(why).toMatchSnapshot();
  }
});

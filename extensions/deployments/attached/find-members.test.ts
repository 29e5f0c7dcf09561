import { expect, test } from 'vitest';
import type { AnySystem } from '../../../domain/model/system.ts';
import { alertmanager } from '../../systems/adapters/alertmanager/alertmanager.ts';
import { cassandra } from '../../systems/adapters/cassandra/cassandra.ts';
import { consul } from '../../systems/adapters/consul/consul.ts';
import { pekko } from '../../systems/adapters/pekko/pekko.ts';
import { redis } from '../../systems/adapters/redis/redis.ts';
import { serf } from '../../systems/adapters/serf/serf.ts';
import { findMembers } from './find-members.ts';
import type { Container, Platform } from './platform.ts';

interface ContainerSpec extends Partial<Container> {
  /** Command line of each process. */
  readonly command: string | readonly string[];
  /** If present, listing processes fails and the container is then in this state. Undefined means it was removed. */
  readonly later?: string | undefined;
}

function platformWith(specs: Readonly<Record<string, ContainerSpec>>): Platform {
  const containers = Object.entries(specs).map(([name, one]) => {
    return {
      id: name,
      name,
      state: 'running',
      startCommand: `start ${name}`,
      network: { addresses: {} },
      ...one,
    } as Container & ContainerSpec;
  });
  const platform: Partial<Platform> = {
    list: async () => containers,
    async processes(id) {
      const { command = '', ...one } = specs[id] ?? {};
      if ('later' in one) throw new Error('it does not tell its processes');
      return [{ type: 'observed', commands: [command].flat() }];
    },
    async inspect(id) {
      const container = containers.find((one) => one.id === id);
      return container?.later === undefined ? undefined : { ...container, state: container.later };
    },
  };
  return platform as Platform;
}

const SHOP = {
  'shop-cache-2': { service: 'cache', number: '2', command: '/usr/bin/redis-server *:6379 [cluster]' },
  'shop-cache-10': { service: 'cache', number: '10', command: 'valkey-server *:6379 [cluster]' },
  'shop-extra-1': { service: 'extra', number: '1', command: 'redis-server 0.0.0.0:6379 [cluster]' },
  'shop-app-1': { service: 'app', number: '1', command: 'node /app/redis-server.js' },
};

test("a project's members are the containers that run the program, named after their services", async () => {
  const { members, others } = await findMembers(platformWith(SHOP), 'shop', redis);
  expect(members.map(({ name }) => name)).toEqual(['cache-2', 'cache-10', 'extra']);
  expect(others.map(({ name }) => name)).toEqual(['shop-app-1']);
});

test('members without a Compose container number keep their container names', async () => {
  const cache = { service: 'cache', command: 'redis-server *:6379 [cluster]' };
  const { members } = await findMembers(platformWith({ 'shop-a': cache, 'shop-b': cache }), 'shop', redis);
  expect(members.map(({ name }) => name)).toEqual(['shop-a', 'shop-b']);
});

test('containers named by the user get member names that are valid in a plan', async () => {
  const command = 'redis-server *:6379 [cluster]';
  const { members } = await findMembers(platformWith({ Redis_1: { command }, lone: { command } }), 'any', redis);
  expect(members.map(({ name }) => name)).toEqual(['lone', 'redis-1']);
});

test('a stopped member is listed with the other containers', async () => {
  const stopped = { service: 'cache', number: '3', command: '', state: 'exited' };
  const { others } = await findMembers(platformWith({ ...SHOP, 'shop-cache-3': stopped }), 'shop', redis);
  expect(others.map(({ name, state }) => `${name} ${state}`)).toEqual(['shop-app-1 running', 'shop-cache-3 exited']);
});

test('the error names the container that is not running', async () => {
  const stopped = platformWith({ 'shop-a-1': { service: 'a', command: '', state: 'exited' } });
  await expect(findMembers(stopped, 'shop', redis)).rejects.toThrowErrorMatchingInlineSnapshot(
    `[UserError: no container of shop runs redis (given: shop-a-1); run start shop-a-1]`,
  );
});

/** Returns the members discovered in a project whose containers run these commands. */
async function discover(system: AnySystem, ...commands: readonly (string | readonly string[])[]) {
  const containers = commands.map((command, index) => [`shop-m-${index}`, { service: `m${index}`, command }]);
  return (await findMembers(platformWith(Object.fromEntries(containers)), 'shop', system)).members;
}

test.each<readonly [AnySystem, string, number | undefined]>([
  [redis, 'redis-server *:7001 [cluster]', 7001],
  [redis, '/usr/local/bin/valkey-server 10.0.0.7:6380 [cluster]', 6380],
  [redis, 'redis-server --port 7002 --cluster-enabled yes', 7002],
  [redis, 'redis-server /etc/redis.conf', undefined],
  [serf, 'serf agent -node=a -rpc-addr=0.0.0.0:7474', 7474],
  [alertmanager, '/bin/alertmanager --web.listen-address=:9193 --cluster.peer=a:9094', 9193],
  [alertmanager, '/bin/alertmanager --config.file=/etc/alertmanager.yml', undefined],
  [consul, 'consul agent -server -client 0.0.0.0 -http-port 8501', 8501],
  [
    pekko,
    'java -Dpekko.management.http.port=8559 -cp /opt/lib/org.apache.pekko.pekko-cluster_2.13-1.1.jar app.Main',
    8559,
  ],
])('reads the port of %o from the command line: %s', async ({ name }, command, port) => {
  const system = [redis, serf, alertmanager, consul, pekko].find((one) => one.name === name) as AnySystem;
  expect((await discover(system, command)).map((member) => member.port)).toEqual([port]);
});

test('gives a hint for a member that listens on loopback only', async () => {
  const [consulAgent] = await discover(consul, 'consul agent -server -bootstrap-expect=3');
  expect(consulAgent?.ifRefused).toMatchInlineSnapshot(`"start it with -client=0.0.0.0: it listens only on 127.0.0.1"`);
  expect((await discover(consul, 'consul agent -client 0.0.0.0'))[0]?.ifRefused).toBeUndefined();
  expect((await discover(serf, 'serf agent'))[0]?.ifRefused).toContain('-rpc-addr=0.0.0.0:7373');
});

test('recognizes a JVM system by its command line', async () => {
  const cassandraDaemon = 'java -Xmx1G -cp /opt/cassandra/lib/a.jar org.apache.cassandra.service.CassandraDaemon';
  const service = '/usr/bin/java -cp /app/lib/com.typesafe.akka.akka-cluster_2.13-2.6.20.jar shop.Main';
  expect(await discover(cassandra, cassandraDaemon, service)).toMatchObject([{ name: 'm0' }]);
  expect(await discover(pekko, cassandraDaemon, service)).toMatchObject([{ name: 'm1' }]);
  const command = 'java -jar /app.jar';
  const unnamed = platformWith({ 'shop-a': { service: 'a', command } });
  await expect(findMembers(unnamed, 'shop', pekko)).rejects.toThrowErrorMatchingInlineSnapshot(
    `[UserError: no container of shop runs pekko (given: shop-a); specify another project, or a list of containers]`,
  );
  const named = platformWith({ 'shop-a': { command } });
  expect((await findMembers(named, 'shop-a', pekko)).members).toMatchObject([{ name: 'shop-a' }]);
});

test('each server in a container is a member, except sentinels and standalone servers', async () => {
  const servers = [7000, 7001].map((port) => `redis-server 0.0.0.0:${port} [cluster]`);
  const others = ['sh -c start', 'redis-server *:5000 [sentinel]', 'redis-server 0.0.0.0:7006', servers[1] ?? ''];
  const members = await discover(redis, [...servers, ...others]);
  expect(members).toMatchObject([
    { name: 'm0-7000', port: 7000, sharesContainer: true },
    { name: 'm0-7001', port: 7001, sharesContainer: true },
  ]);
  expect([...servers, ...others].filter((command) => members[0]?.isServer(command))).toEqual([servers[0]]);
  expect(await discover(consul, ['consul agent -dev', 'consul members'])).toMatchObject([{ name: 'm0' }]);
  await expect(discover(redis, 'redis-server *:6379')).rejects.toThrowErrorMatchingInlineSnapshot(
    `[UserError: redis runs in shop, but not as a cluster: it runs without cluster-enabled (given: shop-m-0); specify another project, or a list of containers]`,
  );
});

test.each([
  ['is in a restart loop', 'restarting', ['shop-app-1 restarting', 'shop-job-1 running']],
  ['has just exited', 'exited', ['shop-app-1 exited', 'shop-job-1 running']],
  ['was just removed', undefined, ['shop-job-1 running']],
] as const)('tolerates a non-member container that %s', async (_, later, expected) => {
  const containers = {
    'shop-cache-1': { service: 'cache', command: 'redis-server *:6379 [cluster]' },
    'shop-app-1': { service: 'app', command: '', later },
    'shop-job-1': { service: 'job', command: 'sleep 9' },
  };
  const { members, others } = await findMembers(platformWith(containers), 'shop', redis);
  expect(members.map(({ name }) => name)).toEqual(['cache']);
  expect(others.map(({ name, state }) => `${name} ${state}`)).toEqual(expected);
});

test('propagates a failure to list the processes of a running container', async () => {
  const platform = platformWith({ 'shop-cache-1': { service: 'cache', command: '', later: 'running' } });
  await expect(findMembers(platform, 'shop', redis)).rejects.toThrow('it does not tell its processes');
});

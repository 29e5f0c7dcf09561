import { afterEach, expect, test } from 'vitest';
import { connectEngine } from '../../../harness/clusters/docker/engine/engine.ts';
import {
  type FakeEngine,
  type FakeEngineResponse,
  startFakeEngine,
} from '../../../harness/clusters/docker/fake-engine.testkit.ts';
import { refuseProduction, resolveAttachTarget } from '../subject/attach-target.ts';
import { DockerPlatform } from './docker-platform.ts';

let server: FakeEngine;
afterEach(() => server.stop());

interface ContainerSpec {
  readonly project?: string;
  readonly state?: string;
  /** Docker's NetworkMode. Defaults to `bridge`. */
  readonly mode?: string;
  readonly networks?: object;
  readonly labels?: object;
}

/** Starts a fake engine with these containers. `responses` covers any other requests. */
async function platformWith(
  containers: Readonly<Record<string, ContainerSpec>>,
  responses: Readonly<Record<string, FakeEngineResponse>> = {},
) {
  const all = Object.entries(containers).map(
    ([name, { project, state = 'running', mode = 'bridge', networks = {}, labels: more }]) => {
      const labels = {
        'com.docker.compose.project': project,
        'com.docker.compose.service': project && 'cache',
        ...more,
      };
      const HostConfig = { NetworkMode: mode };
      return {
        listed: { Id: name, Names: [`/${name}`], Labels: labels, HostConfig },
        inspected: {
          Id: name,
          Name: `/${name}`,
          State: { Status: state, Paused: state === 'paused' },
          HostConfig,
          Config: { Labels: labels },
          NetworkSettings: { Networks: networks },
        },
      };
    },
  );
  server = await startFakeEngine(
    { ApiVersion: '1.41' },
    {
      'GET /containers/json': { body: all.map(({ listed }) => listed) },
      ...Object.fromEntries(all.map(({ inspected }) => [`GET /containers/${inspected.Id}/json`, { body: inspected }])),
      ...responses,
    },
  );
  return new DockerPlatform(await connectEngine(server.host), 'a1', 'ours');
}

test('containers are selected by Compose project or by name', async () => {
  const platform = await platformWith({ 'shop-a': { project: 'shop' }, 'shop-b': { project: 'shop' }, lone: {} });
  const namesOf = async (wanted: string) => (await platform.list(wanted)).map(({ name, service }) => [name, service]);
  expect(await namesOf('shop')).toEqual([
    ['shop-a', 'cache'],
    ['shop-b', 'cache'],
  ]);
  expect(await namesOf('lone, shop-b')).toEqual([
    ['lone', undefined],
    ['shop-b', undefined],
  ]);
  await expect(platform.list('shoop')).rejects.toThrowErrorMatchingInlineSnapshot(
    `[UserError: --attach matches no Compose project, service or container (given: shoop); available projects: shop]`,
  );
});

test("a container has its own network namespace, another container's, or the host's", async () => {
  const networks = {
    shop: { IPAddress: '10.0.0.2' },
    fixed: { IPAddress: '10.1.0.2', IPAMConfig: { IPv4Address: 'x' } },
  };
  const [b, c, d] = ['container:a', 'container:b', 'host'].map((mode) => ({ mode }));
  const platform = await platformWith({ a: { networks }, b, c, d } as Record<string, ContainerSpec>);
  const addresses = { shop: '10.0.0.2', fixed: '10.1.0.2' };
  const ownNetwork = { key: 'container:a', isHostNetwork: false, addresses, chosen: { shop: '10.0.0.2' } };
  const found = await Promise.all(['a', 'b', 'c', 'd'].map(async (id) => (await platform.inspect(id))?.network));
  const hostNetwork = { key: 'host', isHostNetwork: true, addresses: {}, chosen: {} };
  expect(found).toEqual([ownNetwork, { ...ownNetwork, chosen: {} }, { ...ownNetwork, chosen: {} }, hostNetwork]);
});

test('a project excludes `compose run` containers and those that only inherit its labels from an image', async () => {
  const hashed = { 'com.docker.compose.config-hash': 'abc' };
  const platform = await platformWith({
    service: { project: 'shop', labels: { ...hashed, 'com.docker.compose.oneoff': 'False' } },
    'one-off': { project: 'shop', labels: { ...hashed, 'com.docker.compose.oneoff': 'True' } },
    'same-image': { project: 'shop' },
  });
  expect((await platform.list('shop')).map(({ name }) => name)).toEqual(['service']);
});

test('files on a tmpfs do not survive a kill, however it is mounted', async () => {
  const volume = (Name: string) => ({ Type: 'volume', Name, Destination: `/${Name}` });
  const Mounts = [volume('disk'), volume('memory'), { Type: 'tmpfs', Destination: '/mounted' }];
  const platform = await platformWith(
    {},
    {
      'GET /containers/redis/json': { body: { Mounts, HostConfig: { Tmpfs: { '/flag': '' } } } },
      'GET /volumes/disk': { body: { Options: null } },
      'GET /volumes/memory': { body: { Options: { type: 'tmpfs' } } },
    },
  );
  const mounts = await platform.mountsOf({ id: 'redis', isServer: () => true });
  expect(mounts.filter(({ survives }) => survives !== 'nothing').map(({ path }) => path)).toEqual(['/', '/disk']);
  expect(mounts).toHaveLength(5);
});

test('the production guard checks the project name and the resolved Docker host', async () => {
  await platformWith({});
  const target = (project: string) => resolveAttachTarget(project, 'a1', { host: server.host });
  const { names, flags } = await target('shop');
  expect([names, flags]).toEqual([{ 'Docker host': server.host, project: 'shop' }, ['--docker-host', server.host]]);
  expect(() => refuseProduction({ names: { ...names, 'Docker host': 'ssh://db.prd.example' } })).toThrow('--yes');
  await expect(target('shop_prod').then(refuseProduction)).rejects.toThrowErrorMatchingInlineSnapshot(
    `[UserError: the project looks like production (given: shop_prod); add --yes to inject faults there anyway]`,
  );
});

test('a killed member is restarted even if its address cannot be reserved', async () => {
  const network = { IPAM: { Config: [{ Subnet: '198.18.241.0/24' }] }, Containers: {} };
  const platform = await platformWith(
    { redis: { state: 'exited' } },
    {
      'GET /networks/shop': { body: network },
      'POST /containers/create': { status: 500, body: { message: 'no room' } },
    },
  );
  await platform.start({ id: 'redis', chosen: { shop: '198.18.241.4' } });
  expect(server.requests.filter((request) => /^POST .*containers\/redis\/start/.test(request))).toHaveLength(1);
});

test('services are selected by their names, or by those of their members', async () => {
  const of = (project: string, service: string, number = '1') => ({
    project,
    labels: { 'com.docker.compose.service': service, 'com.docker.compose.container-number': number },
  });
  const platform = await platformWith({
    p: of('shop', 'my_db'),
    q: of('shop', 'my_db', '2'),
    r: of('shop', 'web'),
    s: of('prod', 'web'),
    t: of('prod', 'queue'),
    Lone_1: {},
  });
  const namesOf = async (wanted: string) =>
    (await platform.list(await platform.qualify(wanted))).map(({ name }) => name).join();
  expect(await namesOf('shop:my_db')).toBe('p,q');
  expect(await namesOf('shop:my-db,my-db-1')).toBe('p,q');
  expect(await namesOf('my-db-2, web')).toBe('q,r');
  expect(await namesOf('lone-1')).toBe('Lone_1');
  await expect(namesOf('web')).rejects.toThrow('prod:web or shop:web');
  await expect(namesOf('shop:queue')).rejects.toThrow('my_db, web');
  await expect(namesOf('my_db,queue')).rejects.toThrow('PROJECT:SERVICE');
  const target = await resolveAttachTarget('queue', 'a1', { host: server.host });
  expect(() => refuseProduction(target)).toThrow('prod:queue');
});

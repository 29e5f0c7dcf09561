/** What a build gets through the proxy, from an engine whose responses are given. */
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished } from 'vitest';
import { type FakeEngineResponse, startFakeEngine } from '../../../clusters/docker/fake-engine.testkit.ts';
import { proxyFor } from './proxy.testkit.ts';

async function clientOf(responses: Record<string, FakeEngineResponse>) {
  const engine = await startFakeEngine({ ApiVersion: '1.56' }, responses);
  onTestFinished(() => engine.stop());
  const { socket: socketPath } = await proxyFor(engine.host);
  const statusOf = async (line: string, body?: object): Promise<number | undefined> => {
    const [method, path] = line.split(' ');
    const sent = request({ socketPath, method, path }).end(body && JSON.stringify(body));
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    await text(response);
    return response.statusCode;
  };
  const count = (pattern: RegExp): number => engine.requests.filter((each) => pattern.test(each)).length;
  return { statusOf, count };
}

describe('an image', () => {
  const NAME = 'acme/shop:dev';
  const [INSPECT, PULL] = [`GET /images/${NAME}/json`, 'POST /images/create?fromImage=acme/shop&tag=dev'];
  const Config = { Labels: { 'com.docker.compose.project': 'shop' } };
  const RepoDigests = [`acme/shop@sha256:${'0'.repeat(64)}`];
  const [Build, Pull] = [[{ Ref: 'a' }], [{ Repository: 'docker.io/acme/shop' }]];
  const withImage = (image: object, pull: FakeEngineResponse = { body: { status: 'Status: Image is up to date' } }) =>
    clientOf({
      [INSPECT]: { body: { Id: 'sha256:1', ...image } },
      'POST /images/sha256:1/tag': { status: 201, body: {} },
      'POST /images/create': pull,
      'GET /images/json': { body: [] },
    });

  it.each([
    ['Compose has built into the classic store', { Config }, 404, 404],
    ['Compose has built into the store of containerd', { Config, RepoDigests, Identity: { Build } }, 404, 404],
    ['Compose has built and pushed', { Config, RepoDigests, Identity: { Build, Pull } }, 404, 404],
    ["has Compose's labels and no known origin", { Config, RepoDigests }, 404, 200],
    ["was pulled with Compose's labels", { Config, RepoDigests, Identity: { Pull } }, 200, 200],
    ['was built without Compose', { Config: {}, RepoDigests, Identity: { Build } }, 200, 200],
  ])('that %s is hidden or shown', async (_, image, inspected, pulled) => {
    const { statusOf } = await withImage(image);
    expect([await statusOf(INSPECT), await statusOf(PULL), await statusOf(INSPECT)]).toEqual([
      inspected,
      pulled,
      pulled,
    ]);
  });

  it.each([
    ['with its status', { status: 404, body: { message: 'pull access denied' } }],
    ['in its stream', { body: { errorDetail: { message: 'connection reset' } } }],
  ])('stays hidden after a pull that fails %s, until the build has built its own', async (_, pull) => {
    const { statusOf } = await withImage({ Config, RepoDigests }, pull);
    await statusOf(PULL);
    expect(await statusOf(INSPECT)).toBe(404);
    await statusOf(`POST /build?t=${NAME}`);
    expect(await statusOf(INSPECT)).toBe(200);
  });
});

describe('a container', () => {
  const ENGINE = {
    'GET /containers/json': { body: [] },
    'GET /containers/1/json': { body: { Mounts: [] } },
  };

  it("gets its copy of an idle volume once the client has pulled the container's image", async () => {
    const created = { status: 404, body: { message: 'No such image: tools' } as object };
    const { statusOf, count } = await clientOf({ ...ENGINE, 'POST /containers/create': created });
    const settings = { Image: 'tools', HostConfig: { NetworkMode: 'none', Binds: ['cache:/cache'] } };
    expect(await statusOf('POST /containers/create', settings)).toBe(404);
    Object.assign(created, { status: 201, body: { Id: '1' } });
    for (const _ of ['first', 'second']) expect(await statusOf('POST /containers/create', settings)).toBe(201);
    expect(count(/^PUT .*archive/)).toBe(1);
  });

  it('may have a umask', async () => {
    const { statusOf } = await clientOf({ ...ENGINE, 'POST /containers/create': { status: 201, body: { Id: '1' } } });
    const HostConfig = { NetworkMode: 'none', Umask: 0o027 };
    expect(await statusOf('POST /containers/create', { Image: 'tools', HostConfig })).toBe(201);
  });
});

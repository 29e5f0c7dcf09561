/** Members of a running Compose project that send their heartbeats by multicast. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { enterProject } from '../../app/subjects/project.testkit.ts';
import { engineAt } from '../../clusters/docker/engine/engine.ts';
import { skipLoudly, startTestEngine, type TestEngine } from '../../clusters/docker/engine.testkit.ts';
import { ensureImage } from '../../clusters/docker/image/image.ts';
import { hearsay } from '../adoption/adoption.testkit.ts';
import { adapterAt } from './discovery.testkit.ts';

const SUBNET = '198.18.95';
const SETTINGS = { discovery: 'multicast', timeoutMs: 1000, beats: 1, padding: 0 };
const ADAPTER = `import mesh from ${JSON.stringify(adapterAt('adapter'))};
export default { ...mesh, program: 'node' };`;

describe.skipIf(skipLoudly('multicast in a Compose project'))('multicast in a Compose project', () => {
  let server: TestEngine;
  beforeAll(async () => {
    server = await startTestEngine();
    vi.stubEnv('DOCKER_HOST', server.host);
    const engine = engineAt(server.host);
    const image = (await ensureImage(engine)).name;
    await engine.createNetwork({ Name: 'mesh', IPAM: { Driver: 'default', Config: [{ Subnet: `${SUBNET}.0/24` }] } });
    const source = readFileSync(new URL('service.mjs', import.meta.url), 'utf8');
    for (const [index, name] of ['a', 'b', 'c'].entries()) {
      const address = `${SUBNET}.${11 + index}`;
      const container = await engine.createContainer({
        name: `mesh-${name}-1`,
        Image: image,
        Entrypoint: ['node', '--input-type=module', '-e', source],
        Cmd: ['service', JSON.stringify({ name, address, seeds: [], settings: SETTINGS })],
        Labels: { 'com.docker.compose.project': 'mesh', 'com.docker.compose.service': name },
        HostConfig: { NetworkMode: 'mesh' },
        NetworkingConfig: { EndpointsConfig: { mesh: { IPAMConfig: { IPv4Address: address } } } },
      });
      await container.start();
    }
  });
  afterAll(async () => {
    vi.unstubAllEnvs();
    await server?.stop();
  });

  it('is cut by a partition in the steps of a file, which also crash, pause and stop members', async () => {
    const detected = { until: 'detected', within: '10s', onTimeout: 'fail' };
    const steps = ['partition', 'kill', 'pause', 'stop'].flatMap((kind) => [
      { [kind]: 'one' },
      detected,
      'heal',
      'check',
    ]);
    const suite = { system: './mesh.mjs', attach: 'mesh', runs: 1, scenarios: { faults: { steps } } };
    const directory = enterProject({ 'hearsay.yaml': JSON.stringify(suite), 'mesh.mjs': ADAPTER });
    const { code, output } = await hearsay(
      'test',
      '--file',
      join(directory, 'hearsay.yaml'),
      '--out',
      join(directory, 'gate'),
    );
    expect(code, output).toBe(0);
  });
});

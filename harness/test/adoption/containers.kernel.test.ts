/** A service that runs only in containers: from an image, or in a Compose project beside another Node service. */
// @module-tag slow
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { OVERLOADED } from '../../../domain/model/recorded/overload.ts';
import type { CapacityRow } from '../../capacity/rows.ts';
import { engineAt } from '../../clusters/docker/engine/engine.ts';
import { skipLoudly, startTestEngine, type TestEngine } from '../../clusters/docker/engine.testkit.ts';
import { ensureImage } from '../../clusters/docker/image/image.ts';
import { watchHostLoad } from '../e2e/host-load.testkit.ts';
import { fixture, hearsay } from './adoption.testkit.ts';

const SUBNET = '198.18.94';

const jsonIn = (output: string) => JSON.parse(/^\{.*\}$/ms.exec(output)?.[0] ?? '');

describe.skipIf(skipLoudly('a service in containers'))('a service in containers', () => {
  let server: TestEngine;
  let image: string;
  const directory = mkdtempSync(join(tmpdir(), 'hearsay-containers-'));
  beforeAll(async () => {
    server = await startTestEngine();
    vi.stubEnv('DOCKER_HOST', server.host);
    image = (await ensureImage(engineAt(server.host))).name;
  }, 240_000);
  afterAll(async () => {
    vi.unstubAllEnvs();
    await server?.stop();
    rmSync(directory, { recursive: true, force: true });
  });
  const inImage = () => ['--system', fixture('in-image.mjs'), '--image', image];

  /** Starts the containers of compose.yaml. */
  async function startProject(): Promise<void> {
    const engine = engineAt(server.host);
    await engine.createNetwork({
      Name: 'shop',
      Internal: true,
      IPAM: { Driver: 'default', Config: [{ Subnet: `${SUBNET}.0/24` }] },
    });
    for (const [index, service] of ['a', 'b', 'c', 'web'].entries()) {
      const source = service === 'web' ? 'setTimeout(() => {}, 400_000)' : readFileSync(fixture('service.mjs'), 'utf8');
      const container = await engine.createContainer({
        name: `shop-${service}-1`,
        Image: image,
        Entrypoint: ['node', '--input-type=module', '-e', source],
        Env: [`PEERS=${SUBNET}.11,${SUBNET}.12,${SUBNET}.13`],
        Labels: { 'com.docker.compose.project': 'shop', 'com.docker.compose.service': service },
        HostConfig: { NetworkMode: 'shop' },
        NetworkingConfig: { EndpointsConfig: { shop: { IPAMConfig: { IPv4Address: `${SUBNET}.${11 + index}` } } } },
      });
      await container.start();
    }
  }

  it.concurrent('attaches to the chosen services of a project', async () => {
    await startProject();
    const attach = ['--system', fixture('adapter.mjs'), '--attach'];
    const whole = await hearsay('watch', ...attach, 'shop', '--for', '1s');
    expect(whole.output).toContain('--attach shop:a,b,c,web');
    const watched = await hearsay('watch', ...attach, 'a,b,c', '--for', '4s');
    expect(watched.code, watched.output).toBe(0);
    const out = join(directory, 'chosen');
    const load = ['--workload', 'membership,register', '--time', '5s'];
    const chosen = await hearsay('nemesis', ...attach, 'shop:a,b,c', ...load, '--partition', '--out', out);
    expect(chosen.output.includes(OVERLOADED) ? [0, 2] : [0], chosen.output).toContain(chosen.code);
    expect(JSON.parse(readFileSync(join(out, 'plan.json'), 'utf8')).members).toMatchObject([
      { name: 'a' },
      { name: 'b' },
      { name: 'c' },
    ]);
  });

  it.concurrent('doctor passes an honest adapter, and lists what it supports', {
    timeout: 900_000,
  }, async (context) => {
    const skipIfOverloaded = watchHostLoad(context);
    const { code, output } = await hearsay('doctor', ...inImage());
    skipIfOverloaded(code === 2 && output.includes(OVERLOADED));
    expect(code, output).toBe(0);
    expect(output.match(/^ok +\w+ show a partition/gm), output).toHaveLength(3);
    expect(output).toContain('add retentionMs for: ghosts');
    expect(output).toMatch(/^ok +clears false suspicions/m);
  });

  it('capacity measures dissemination under a load', async (context) => {
    const skipIfOverloaded = watchHostLoad(context);
    const flags = '--workload register,broadcast --rate 4/s --members 3 --runs 1 --time 3s --seed 1 --json'.split(' ');
    const { code, output } = await hearsay('capacity', ...inImage(), ...flags, '--out', join(directory, 'capacity'));
    skipIfOverloaded(code !== 0 && output.includes(OVERLOADED));
    expect(code, output).toBe(0);
    const rows: CapacityRow[] = jsonIn(output).rows;
    for (const name of ['write_all_ms.p50', 'broadcast_all_ms.p50'])
      expect(rows.find(({ figure }) => figure === name)?.median, name).toBeGreaterThan(0);
  });
});

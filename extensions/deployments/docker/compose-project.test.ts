/** Hooks, grace periods and service names, with a fake engine and a fake `docker compose`. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { planFromOptions } from '../../../harness/app/options/plan-from-options.ts';
import { withFaultCaveats } from '../../../harness/app/subjects/subject.ts';
import { connectEngine } from '../../../harness/clusters/docker/engine/engine.ts';
import { resolveOptions } from '../../../harness/library/resolve-options.ts';
import type { RunOptions } from '../../../harness/library/types.ts';
import { GracefulStops } from '../attached/graceful-stops.ts';
import { DockerPlatform } from './docker-platform.ts';
import { startFakeProject } from './fake-project.testkit.ts';

const dir = mkdtempSync(join(tmpdir(), 'hearsay-compose-'));
afterEach(() => void vi.unstubAllEnvs());
afterAll(() => rmSync(dir, { recursive: true }));

const ID = 'shop-a-1';
const HOOKS = JSON.stringify({
  services: { a: { pre_stop: [{ command: ['drain', '$ZONE'] }], post_start: [{ command: ['warm'] }] } },
});

async function projectWith({ text = HOOKS, compose = `echo '${HOOKS}'`, exitCode = 0 }) {
  const file = join(dir, 'compose.yaml');
  writeFileSync(file, text);
  writeFileSync(join(dir, 'docker'), `#!/bin/sh\n${compose}`, { mode: 0o700 });
  vi.stubEnv('PATH', dir);
  const server = await startFakeProject('shop', [{ service: 'a', file }], {
    [`POST /containers/${ID}/exec`]: { body: { Id: 'hook' } },
    'GET /exec/hook/json': { body: { Running: false, ExitCode: exitCode } },
  });
  onTestFinished(server.stop);
  const actions = () => server.requests.flatMap((request) => /^POST .*containers\/.*\/(\w+)/.exec(request)?.[1] ?? []);
  return { platform: new DockerPlatform(await connectEngine(server.host), 'a1', 'ours'), actions };
}

it('runs pre_stop before the grace period, and is ready only after post_start', async () => {
  const { platform, actions } = await projectWith({});
  let beforeGrace: string[] = [];
  await new GracefulStops(platform).stop(ID, 1000, () => () => (beforeGrace = actions()));
  await platform.start({ id: ID, chosen: {} });
  expect(platform.hooks.hasStarted(ID)).toBe(false);
  expect(await platform.hooks.startFailure(ID)).toBeUndefined();
  expect([beforeGrace, actions()]).toEqual([['exec'], ['exec', 'stop', 'start', 'exec']]);
  expect(await platform.inspect(ID)).toMatchObject({ isReady: true });
});

it('neither stops a container nor calls it ready after a failed hook', async () => {
  const { platform, actions } = await projectWith({ exitCode: 3 });
  await expect(new GracefulStops(platform).stop(ID, 1000)).rejects.toThrow('pre_stop');
  expect(actions()).toEqual(['exec']);
  await platform.start({ id: ID, chosen: {} });
  expect(await platform.hooks.startFailure(ID)).toContain('post_start');
  expect(await platform.inspect(ID)).toMatchObject({ isReady: false });
});

it.each([
  [{ compose: 'exit 1' }, expect.stringContaining('docker compose config')],
  [{ compose: `echo '${HOOKS}'; echo 'The "ZONE" variable is not set.' >&2` }, expect.stringContaining('ZONE')],
  [{ compose: `echo '${HOOKS}'; echo 'The "OTHER" variable is not set.' >&2` }, undefined],
  [{ compose: 'exit 1', text: 'services: { a: { image: a } }' }, undefined],
])('says why hooks cannot run, case %#', async (project, reason) => {
  const { platform } = await projectWith(project);
  expect((await platform.inspect(ID))?.lifecycle?.whyNoHooks).toEqual(reason);
});

async function planOf(options: RunOptions) {
  const server = await startFakeProject('shop', [
    { service: 'Cache_A', graceS: 3, file: join(dir, 'missing.yaml') },
    ...[1, 2].map((number) => ({ service: 'pool', number, graceS: 20 })),
  ]);
  onTestFinished(server.stop);
  const { subject, request } = await resolveOptions({
    system: 'examples/my-system.mjs',
    attach: 'shop',
    dockerHost: server.host,
    seed: 1,
    ...options,
  });
  return withFaultCaveats(planFromOptions(subject, request.planning), subject);
}

const CONTAINERS = 'shop-Cache_A-1,shop-pool-1,shop-pool-2';

it.each<[RunOptions, RunOptions]>([
  [{ kill: 'Cache_A' }, { kill: 'cache-a' }],
  [{ pause: 'shop-pool-2' }, { pause: 'pool-2' }],
  [{ partition: 'pool' }, { partition: 'pool-1,pool-2' }],
  [{ partition: 'Cache_A' }, { partition: 'cache-a' }],
  [{ loss: '10% at Cache_A' }, { loss: '10% at cache-a' }],
  [{ rollout: 'pool,Cache_A' }, { rollout: 'pool-1,pool-2,cache-a' }],
  [
    { attach: CONTAINERS, kill: 'Cache_A' },
    { attach: CONTAINERS, kill: 'shop-cache-a-1' },
  ],
])('plans %j as %j', async (byService, byMember) => {
  expect(await planOf(byService)).toEqual(await planOf(byMember));
});

it('gives each member its own grace period, unless one is given', async () => {
  const rollout = 'cache-a,pool-1';
  expect((await planOf({ rollout })).faults).toMatchObject([{ graceMs: 3000 }, { graceMs: 20_000 }]);
  expect((await planOf({ rollout, grace: '5s' })).faults).toMatchObject([{ graceMs: 5000 }, { graceMs: 5000 }]);
  expect((await planOf({ rollout: '3' })).caveats).toContainEqual(expect.stringContaining('grace periods'));
});

it('has a caveat only if a member with unknown hooks is restarted', async () => {
  expect((await planOf({ kill: 'cache-a' })).caveats).toEqual([expect.stringContaining('missing.yaml')]);
  expect((await planOf({ kill: 'pool-1', pause: 'cache-a' })).caveats).toBeUndefined();
});

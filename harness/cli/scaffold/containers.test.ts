import { existsSync, readFileSync } from 'node:fs';
import { afterEach, expect, test, vi } from 'vitest';
import { parse } from 'yaml';
import { checkBackends, checkSystems } from '../../app/check-requirements.ts';
import { CLUSTERS } from '../../app/cluster-registry.ts';
import { enterProject } from '../../app/subjects/project.testkit.ts';
import type { Requirement } from '../../clusters/requirements.ts';
import { callCli } from '../call-cli.testkit.ts';
import { adapterText } from './adapter-template.ts';

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

/** Enters a project on a machine that has these backends, and a `docker` that does nothing. */
function enter(files: Record<string, string>, backends: string[], platform = 'linux', lacks: Requirement[] = []): void {
  const root = enterProject({ ...files, 'bin/docker': '#!/bin/sh\n', 'bin/serf': '\0asm' });
  vi.stubEnv('PATH', `${root}/bin:${process.env.PATH}`);
  vi.stubEnv('DOCKER_HOST', `unix://${root}/none.sock`);
  vi.spyOn(process, 'platform', 'get').mockReturnValue(platform as NodeJS.Platform);
  for (const entry of CLUSTERS)
    vi.spyOn(entry, 'requirements').mockResolvedValue([
      { name: '', found: backends.includes(entry.name), hint: '' },
      ...lacks,
    ]);
}

async function initTwice(...flags: string[]) {
  for (const _ of [1, 2])
    if (!existsSync('hearsay.yaml')) expect(await callCli('init', '--no-measure', ...flags)).toMatchObject({ code: 0 });
  return parse(readFileSync('hearsay.yaml', 'utf8'));
}

const SERVICE = { 'server.js': '', 'package.json': '{"dependencies": {"ms": "2"}}', 'package-lock.json': '{}' };

test('with namespaces, init writes no Dockerfile', async () => {
  enter(SERVICE, ['netns', 'docker']);
  expect([(await initTwice()).image, existsSync('hearsay/Dockerfile')]).toEqual([undefined, false]);
});

test.each(['linux', 'darwin'])(
  'on %s without namespaces, a Node service gets an image, and a workflow without root',
  async (platform) => {
    enter(SERVICE, ['docker'], platform);
    const { image, build, scenarios } = await initTwice();
    expect(scenarios.upgrade).toMatchObject({ grace: '3s' });
    expect(build).toBe(`docker build -t ${image} -f hearsay/Dockerfile .`);
    expect(readFileSync('hearsay/Dockerfile', 'utf8')).toContain('\nRUN npm ci\n');
    expect(readFileSync('.github/workflows/hearsay.yml', 'utf8')).not.toContain('sudo bash');
  },
);

test("a project's own Dockerfile is used, after its build, with the image's command", async () => {
  enter({ Dockerfile: '', '.dockerignore': 'ours' }, ['docker']);
  expect((await initTwice('--build', 'true')).build).toMatch(/^true && docker build -t \S+:hearsay -f Dockerfile \.$/);
  expect(readFileSync('hearsay/adapter.mjs', 'utf8')).toContain("inImage: { program: '' }");
  expect([existsSync('hearsay/Dockerfile'), readFileSync('.dockerignore', 'utf8')]).toEqual([false, 'ours']);
});

test.each([
  ['linux', true],
  ['darwin', false],
])('on %s, doctor and init agree on an installed system: %s', async (platform, isAvailable) => {
  enter({}, ['docker'], platform);
  const systems = await checkSystems(process.env, await checkBackends(process.env));
  expect(systems.find(({ system }) => system === 'serf')?.offered).toBe(isAvailable);
  const { code } = await callCli('init', '--system', 'serf', '--no-measure');
  expect([code, existsSync('hearsay.yaml')]).toEqual([isAvailable ? 0 : 69, isAvailable]);
});

test('a scenario that the backend would refuse is left out', async () => {
  enter({}, ['docker'], 'linux', [{ name: 'x', found: false, hint: '', optional: true, brings: ['clock-skew'] }]);
  const { cluster, scenarios } = await initTwice('--system', 'serf');
  expect([cluster, 'crash' in scenarios, 'clock-skew' in scenarios]).toEqual(['docker', true, false]);
});

test('--cluster docker chooses containers although there are namespaces, and no prepare script runs in them', async () => {
  enter({ ...SERVICE, 'package.json': '{"dependencies": {"ms": "2"}, "scripts": {"prepare": "husky"}}' }, ['netns']);
  expect((await initTwice('--cluster', 'docker')).image).toMatch(/:hearsay$/);
  expect(readFileSync('hearsay/Dockerfile', 'utf8')).toContain('\nRUN npm pkg delete scripts.prepare && npm ci\n');
});

test('the adapter of an installed program ignores an unrelated Dockerfile', async () => {
  enter({ Dockerfile: '', 'a.mjs': adapterText('a', { type: 'process', program: 'serf' }, '') }, ['docker']);
  const { cluster, image } = await initTwice('--system', './a.mjs');
  expect([cluster, image]).toEqual(['docker', undefined]);
});

/** The results of real systems are safe to publish. */
// @module-tag slow
import { once } from 'node:events';
import { readFileSync, statSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { type TestContext, test } from 'vitest';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { skipLoudly, startTestEngine } from '../../clusters/docker/engine.testkit.ts';
import { canaryProject, pathOf } from './canaries.testkit.ts';

const SYSTEM = ['--system', pathOf('adapter.mjs')];
/** On a busy machine, a run may be unknown. */
const NO_VIOLATION = [0, 2];
const verdictsIn = (json: string) => (JSON.parse(json) as RunVerdict).properties.map((one) => [one.name, one.verdict]);

async function mockProxy({ onTestFinished }: TestContext): Promise<{ readonly HTTP_PROXY: string }> {
  const proxy = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  onTestFinished(() => void proxy.close());
  await once(proxy, 'listening');
  return { HTTP_PROXY: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}` };
}

/** n2 crashes when it misses n3. */
async function checkCrash(context: TestContext, flags: readonly string[], env = {}) {
  const { expect } = context;
  const project = canaryProject(context);
  const { hearsay, read, set } = project;
  const args = [
    'nemesis',
    ...SYSTEM,
    ...set,
    ...flags,
    '--pause',
    'n3',
    '--time',
    '10s',
    '--out',
    'runs/a',
    '--verbose',
  ];
  const { code, output } = await hearsay(args, { CRASHES: 'n2', ...env });
  expect(code, output).toBe(1);
  expect(output).toMatch(/starting\s+with\s+\[masked:GOSSIP_KEY\]/);
  expect(read('runs/a/members/n1.log')).toContain('[masked:DB_PASSWORD] postgres://app:[masked]@db/main');
  expect(read('runs/a/history.jsonl')).toContain('Command failed: client -u ops:');
  expect(project.leaks()).toEqual([]);
  const live = verdictsIn(read('runs/a/verdict.json'));
  expect((await hearsay(['check', 'runs/a', ...SYSTEM, '--write'], { GOSSIP_KEY: '', DB_PASSWORD: '' })).code).toBe(1);
  expect(verdictsIn(read('runs/a/verdict.json'))).toEqual(live);
  return project;
}

test.concurrent('a failed run behind a proxy quotes its errors masked, and keeps its data elsewhere', async (context) => {
  const { read, env } = await checkCrash(context, ['--cluster', 'netns'], await mockProxy(context));
  const [kept = ''] = read('runs/a/state.txt').split('\n');
  context.expect(JSON.parse(readFileSync(join(kept, 'n1/keyring.json'), 'utf8'))).toEqual([env.GOSSIP_KEY]);
  context.expect(statSync(kept).mode & 0o777).toBe(0o700);
});

test.skipIf(skipLoudly('canaries in containers')).concurrent('so does one in containers', async (context) => {
  const engine = await startTestEngine('canary');
  context.onTestFinished(() => engine.stop());
  await checkCrash(context, ['--cluster', 'docker', '--docker-host', engine.host]);
});

/** hearsay's image, as the nodes of the current context know it. */
const image = process.env.HEARSAY_TEST_KUBERNETES ?? '';
const systemImage = process.env.HEARSAY_TEST_NODE_IMAGE ?? 'node:26-slim';

test.skipIf(image === '')('so does one in pods', { tags: ['host'] }, async (context) => {
  await checkCrash(context, ['--cluster', 'kubernetes', '--image', systemImage], { HEARSAY_IMAGE: image });
});

test.concurrent('test and capacity leak nothing, and capacity resumes', async (context) => {
  const { hearsay, write, leaks, set, settings } = canaryProject(context);
  const named = Object.fromEntries(Object.entries(settings).map(([key, value]) => [`beat.${key}`, value]));
  write('hearsay.yaml', JSON.stringify({ system: SYSTEM[1], set: named, runs: 2, scenarios: { a: { kill: 'one' } } }));
  const capacity = ['capacity', ...SYSTEM, ...set, ...'--members 3 --runs 1 --time 5s --out runs/capacity'.split(' ')];
  for (const args of [['test'], capacity, capacity]) {
    const { code, output } = await hearsay(args);
    context.expect(NO_VIOLATION, output).toContain(code);
  }
  context.expect(leaks()).toEqual([]);
});

test.concurrent('etcd runs behind a proxy, and leaves under 10 MB', async (context) => {
  const { hearsay, list, dir } = canaryProject(context);
  const args = ['nemesis', '--system', pathOf('../../../examples/systems/etcd.mjs'), '--members', '3', '--time', '8s'];
  const { code, output } = await hearsay([...args, '--out', 'runs/a'], await mockProxy(context));
  context.expect(NO_VIOLATION, output).toContain(code);
  const bytes = list('runs/a').reduce((sum, name) => sum + statSync(join(dir, 'runs/a', name)).size, 0);
  context.expect(bytes).toBeLessThan(10e6);
  context.expect(list('tmp').some((name) => name.startsWith('hearsay-'))).toBe(code !== 0);
});

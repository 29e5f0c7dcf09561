/**
 * Tests Redis Clusters with pod layouts that are common in Helm charts, each in its own namespace. Needs cluster-admin
 * and the Kubernetes setup of kubernetes.kernel.test.ts, whose StatefulSet provides the image.
 */
// @module-tag host
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { until } from '../../../harness/clusters/common/context.testkit.ts';
import { skipLoudly } from '../../../harness/clusters/docker/engine.testkit.ts';
import { programPath } from '../../../harness/host/program-path.ts';
import { rolloutOf, stepsOf } from '../attached/rollout.testkit.ts';

const image = process.env.HEARSAY_TEST_KUBERNETES;
const isSkipped = skipLoudly('shapes of pods', image === undefined ? 'HEARSAY_TEST_KUBERNETES is not set' : undefined);
const directory = mkdtempSync(join(tmpdir(), 'hearsay-shapes-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

const SERVER = 'redis-server --dir /data --cluster-enabled yes --cluster-node-timeout 3000 --protected-mode no';
const PODS = [0, 1, 2, 3, 4, 5].map((index) => `redis-${index}`);
const WAIT_MS = 150_000;

const kubectl = async (...args: string[]): Promise<string> => (await execa('kubectl', args)).stdout;

interface Shape {
  readonly script?: string;
  readonly hasSidecar?: true;
  readonly hasHostPath?: true;
  readonly hasNeighbour?: true;
  /** The duration of a preStop hook. The grace period is twice that. */
  readonly preStopS?: number;
}

function statefulSet(name: string, replicas: number, redisImage: string, shape: Shape) {
  const labels = name === 'redis' ? { app: 'redis' } : { app: 'redis', team: name };
  const zone = shape.hasHostPath ? [{ name: 'zone', mountPath: '/zone', readOnly: true }] : [];
  const server = {
    name: 'store',
    image: redisImage,
    command: ['sh', '-c', 'eval "$SCRIPT"'],
    env: [{ name: 'SCRIPT', value: shape.script ?? `exec ${SERVER}` }],
    volumeMounts: [{ name: 'data', mountPath: '/data' }, ...zone],
    lifecycle: shape.preStopS && { preStop: { exec: { command: ['sleep', String(shape.preStopS)] } } },
  };
  const spec = {
    terminationGracePeriodSeconds: 2 * (shape.preStopS ?? 0) || 1,
    containers: shape.hasSidecar
      ? [{ name: 'metrics', image: redisImage, command: ['sleep', '9999'] }, server]
      : [server],
    volumes: [{ name: 'data', emptyDir: {} }, ...zone.map(() => ({ name: 'zone', hostPath: { path: '/etc/passwd' } }))],
  };
  const template = { metadata: { labels }, spec };
  const set = {
    replicas,
    serviceName: name,
    podManagementPolicy: 'Parallel',
    selector: { matchLabels: labels },
    template,
  };
  return { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name }, spec: set };
}

/** Starts a Redis Cluster that is removed after the test. */
async function startRedis(namespace: string, shape: Shape = {}) {
  const inNamespace = (...args: string[]) => kubectl('--namespace', namespace, ...args);
  const redisImage = await kubectl('-n', 'shop', 'get', 'statefulset/redis', '-o', 'jsonpath={..containers[0].image}');
  await kubectl('create', 'namespace', namespace);
  onTestFinished(async () => void (await kubectl('delete', 'namespace', namespace)));
  const neighbours = shape.hasNeighbour ? [statefulSet('orders', 1, redisImage, shape)] : [];
  for (const set of [statefulSet('redis', PODS.length, redisImage, shape), ...neighbours]) {
    await execa('kubectl', ['--namespace', namespace, 'create', '--filename', '-'], { input: JSON.stringify(set) });
    await inNamespace('rollout', 'status', `statefulset/${set.metadata.name}`);
  }
  const cli = (pod: string, ...args: string[]) =>
    inNamespace('exec', pod, '--container', 'store', '--', 'timeout', '2', 'redis-cli', ...args).catch(() => '');
  const silent = async () =>
    (await Promise.all(PODS.map((pod) => cli(pod, 'ping')))).filter((text) => text !== 'PONG').length;
  await until(async () => (await silent()) === 0, 'the servers respond', WAIT_MS);
  const addresses = await Promise.all(
    PODS.map((pod) => inNamespace('get', 'pod', pod, '-o', 'jsonpath={.status.podIP}:6379')),
  );
  const create = ['--cluster', 'create', ...addresses, '--cluster-replicas', '1', '--cluster-yes'];
  await inNamespace('exec', 'redis-0', '--container', 'store', '--', 'redis-cli', ...create);
  const isFailing = async () =>
    /fail/.test((await Promise.all(PODS.map((pod) => cli(pod, 'cluster', 'nodes')))).join());
  const uids = () => inNamespace('get', 'pods', '-o', 'jsonpath={..metadata.uid}');
  return { silent, isFailing, uids };
}

function hearsay(command: string, flags: readonly string[], env: Readonly<Record<string, string>> = {}) {
  const args = [programPath('cli.js'), command, '--system', 'redis', '--attach', 'statefulset/redis', ...flags];
  return execa(process.execPath, args, {
    cwd: directory,
    reject: false,
    all: true,
    env: { HEARSAY_IMAGE: image, ...env },
  });
}

/** Copies the user's kubeconfig, and sets the namespace of the copy's current context. */
async function kubeconfigIn(namespace: string) {
  const KUBECONFIG = join(directory, `${namespace}.conf`);
  await execa('kubectl', ['config', 'view', '--minify', '--flatten'], { stdout: { file: KUBECONFIG } });
  const config = (...args: string[]) => kubectl('--kubeconfig', KUBECONFIG, 'config', ...args);
  await config('set-context', '--current', '--namespace', namespace);
  return { env: { KUBECONFIG }, config };
}

const lastLine = (text: string): string => text.split('\n').at(-1) ?? '';
const RESTORED = expect.stringMatching(/^restored: 6 pods running/);
/** Shell script that kills the injector of the container it runs in. hearsay's image has few programs. */
const KILL_INJECTOR =
  'cd /proc; for p in [0-9]*; do case $(cat $p/comm) in hearsay-inject*) [ "$(cat $p/cgroup)" != "$(cat /proc/self/cgroup)" ] || kill -9 $p;; esac; done';

describe.skipIf(isSkipped)("a user's pods", () => {
  it("receive all of a run's requests, even if the kubectl context is switched mid-run", async () => {
    const { uids } = await startRedis('shape-context');
    const { env, config } = await kubeconfigIn('shape-context');
    let strayRequests = 0;
    const other = createServer((_, response) => response.writeHead(404).end(String(++strayRequests)));
    await new Promise<void>((resolve) => other.listen(0, '127.0.0.1', resolve));
    onTestFinished(() => void other.close());
    await config('set-cluster', 'other', '--server', `http://127.0.0.1:${(other.address() as AddressInfo).port}`);
    await config('set-context', 'other', '--cluster', 'other');
    const before = await uids();
    const run = hearsay('nemesis', ['--replace', 'one', '--time', '30s'], env);
    for await (const line of run.iterable({ from: 'stderr' }))
      if (line.startsWith('redis in your pods')) await config('use-context', 'other');
    const { all } = await run;
    expect([strayRequests, lastLine(all)], all).toEqual([0, RESTORED]);
    expect(await uids()).not.toBe(before);
  });

  it('are restored and verified if the injectors are killed during a partition', async () => {
    const { isFailing } = await startRedis('shape-injector');
    const run = hearsay('nemesis', ['--namespace', 'shape-injector', '--partition', '--time', '90s']).then(
      (result) => result,
    );
    await until(isFailing, 'the partition acts', WAIT_MS);
    const injectors = (await kubectl('-n', 'hearsay', 'get', 'pods', '-o', 'name'))
      .split('\n')
      .filter((pod) => /injector/.test(pod));
    await Promise.allSettled(
      injectors.map((pod) => kubectl('-n', 'hearsay', 'exec', pod, '--', 'sh', '-c', KILL_INJECTOR)),
    );
    const { exitCode, all } = await run;
    expect([exitCode, lastLine(all)], all).toEqual([69, RESTORED]);
    await until(async () => !(await isFailing()), 'the partition has healed', WAIT_MS);
  });

  it("are refused if the context's default namespace looks like production", async () => {
    await startRedis('shape-production');
    const { exitCode, all } = await hearsay(
      'nemesis',
      ['--pause', 'one'],
      (await kubeconfigIn('shape-production')).env,
    );
    expect([exitCode, lastLine(all)]).toEqual([64, expect.stringContaining('--yes')]);
  });

  it('are not all replaced if only a read-only hostPath would survive', async () => {
    const { uids } = await startRedis('shape-host-path', { hasHostPath: true });
    const before = await uids();
    const { exitCode, all } = await hearsay('nemesis', ['--namespace', 'shape-host-path', '--replace', 'all']);
    expect([exitCode, lastLine(all), await uids()]).toEqual([64, expect.stringContaining('--allow-data-loss'), before]);
  });

  it.each<readonly [string, Shape]>([
    ['child-of-init', { script: `trap exit TERM\n${SERVER}\nexit` }],
    ['start-script', { script: `echo 'exec ${SERVER}' > /data/run.sh\nexec sh /data/run.sh` }],
    ['sidecar-first', { hasSidecar: true }],
    ['neighbour', { hasNeighbour: true }],
  ])('with layout %s are discovered, and a pause silences one server', async (name, shape) => {
    const { silent } = await startRedis(`shape-${name}`, shape);
    const namespace = ['--namespace', `shape-${name}`];
    const watched = await hearsay('watch', [...namespace, '--for', '5s']);
    expect([watched.exitCode, watched.stdout.split('\n')[0]?.split('): ')[1]], watched.all).toEqual([
      0,
      PODS.join(', '),
    ]);
    const run = hearsay('nemesis', [...namespace, '--pause', 'master', '--time', '40s', '--out', name]).then(
      (result) => result,
    );
    await until(async () => (await silent()) === 1, 'one server is silent', WAIT_MS);
    const { all } = await run;
    expect([lastLine(all), await silent()], all).toEqual([RESTORED, 0]);
    const { properties } = JSON.parse(readFileSync(join(directory, name, 'verdict.json'), 'utf8')) as RunVerdict;
    expect(properties.find((property) => property.name === 'fault-effect')?.verdict).toBe('valid');
  });

  it("waits for a preStop hook within the pod's grace period, unless --grace is shorter", async () => {
    const { uids } = await startRedis('hooked', { preStopS: 33 });
    const nemesis = (name: string, ...flags: string[]) =>
      hearsay('nemesis', ['--namespace', 'hooked', '--out', name, ...flags]);
    const before = await uids();
    const refused = await nemesis('all', '--rollout');
    expect([refused.exitCode, await uids()]).toEqual([64, before]);
    expect(refused.all).toContain('could destroy the data of 6 members in succession');
    const own = await nemesis('own-grace', '--rollout', 'redis-5');
    const { plan, events, lines } = rolloutOf(join(directory, 'own-grace'));
    expect([plan.faults, events], own.all).toMatchObject([[{ graceMs: 66_000 }], stepsOf(['redis-5'])]);
    expect((lines[1]?.time ?? 0) - (lines[0]?.time ?? 0)).toBeGreaterThan(33e9);
    const short = await nemesis('short-grace', '--replace', 'redis-4', '--grace', '2s', '--time', '30s');
    const [asked, ended] = rolloutOf(join(directory, 'short-grace')).lines;
    expect((ended?.time ?? 0) - (asked?.time ?? 0)).toBeLessThan(33e9);
    expect([ended?.event, lastLine(short.all)], short.all).toEqual(['crash', RESTORED]);
    await kubectl('--namespace', 'hooked', 'delete', 'statefulset/redis', '--cascade=orphan');
    await kubectl('--namespace', 'hooked', 'delete', 'pods', '--all', '--now');
  });
});

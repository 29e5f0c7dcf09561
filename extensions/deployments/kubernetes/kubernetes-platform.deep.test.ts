import { execa } from 'execa';
import { describe, expect, test } from 'vitest';
import type { AnySystem } from '../../../domain/model/system.ts';
import { programPath } from '../../../harness/host/program-path.ts';
import { alertmanager } from '../../systems/adapters/alertmanager/alertmanager.ts';
import { redis } from '../../systems/adapters/redis/redis.ts';
import { checkNoOtherRun } from '../attached/check-run.ts';
import { findMembers } from '../attached/find-members.ts';
import { fakeKubectl, kubeconfigOf, podOf, STATEFULSET, testKubectl } from './fake-kubectl.testkit.ts';
import { KubernetesPlatform } from './kubernetes-platform.ts';
import { containerOf, mountsOf, type Pod } from './pods.ts';
import { owns } from './workload.ts';

const { respond, calls } = fakeKubectl();
const platform = () => new KubernetesPlatform(testKubectl(), 'a1', 'ours');

const SERVER = 'redis-server *:7000 [cluster]';
/** Builds the output of the listing script in kubernetes-platform.ts. */
const listing = (...commands: readonly string[]): string => commands.map((command) => `${command}\0\u001e\n`).join('');
const FORBIDDEN = '!Error from server (Forbidden): pods "redis-0" is forbidden: cannot create resource "pods/exec"';

function workloadWith(pods: readonly Pod[]) {
  const podResponses = pods.map((pod) => [`get pod ${pod.metadata.name} `, pod]);
  return {
    'get statefulset/redis': STATEFULSET,
    'get pods --selector=app=redis': { items: pods },
    ...Object.fromEntries(podResponses),
  };
}

async function membersOf(pods: readonly Pod[], responses: Readonly<Record<string, string>>, system: AnySystem = redis) {
  respond({ ...workloadWith(pods), ...responses });
  return (await findMembers(platform(), 'statefulset/redis', system)).members;
}

const ownedBy = (pod: Pod, kind: string, name: string, labels = {}): Pod => ({
  ...pod,
  metadata: { ...pod.metadata, labels, ownerReferences: [{ kind, name, uid: `uid of ${name}`, controller: true }] },
});

describe('members are the pods that the workload owns', () => {
  test('excluding pods with the same labels that have another owner or none', async () => {
    const bare = { ...podOf('debug'), metadata: { name: 'debug', uid: 'debug' } };
    const pods = [podOf('redis-0'), ownedBy(podOf('orders-0'), 'StatefulSet', 'orders'), bare, podOf('redis-1')];
    expect((await membersOf(pods, { exec: listing(SERVER) })).map(({ name }) => name)).toEqual(['redis-0', 'redis-1']);
    expect(calls().filter((call) => /orders-0|debug/.test(call))).toEqual([]);
  });

  test("including a Deployment's pods, through its ReplicaSets", () => {
    const deployment = { name: 'web', uid: 'web', selector: '' };
    const through = (replicaSet: string) =>
      ownedBy(podOf('a'), 'ReplicaSet', replicaSet, { 'pod-template-hash': '5d8' });
    expect(['web-5d8', 'web-canary-5d8'].map((name) => owns(deployment, through(name)))).toEqual([true, false]);
  });

  test('so a Service, which only selects pods, is refused', async () => {
    respond({ get: { metadata: STATEFULSET.metadata, spec: { selector: { app: 'redis' } } } });
    await expect(platform().list('service/redis')).rejects.toThrowErrorMatchingInlineSnapshot(
      `[UserError: --attach matches no workload that owns pods (given: service/redis); specify a StatefulSet: statefulset/NAME]`,
    );
  });
});

describe('the server is found among the processes of all containers', () => {
  test('under a start script whose command line also mentions it', async () => {
    const exec = listing('tini -- start.sh', 'sh -c trap exit TERM\nredis-server --port 1', SERVER);
    const [member, ...others] = await membersOf([podOf('redis-0')], { exec });
    expect([member?.port, others]).toEqual([7000, []]);
    expect(
      [SERVER, 'redis-server --version', 'sh -c redis-server'].map((command) => member?.isServer(command)),
    ).toEqual([true, false, false]);
  });

  test('after a sidecar container, even one without a shell', async () => {
    const pod = podOf('redis-0', [{ name: 'proxy' }, { name: 'metrics' }, { name: 'store', image: 'valkey:9' }]);
    const members = await membersOf([pod], {
      'exec redis-0 --container proxy': '!exec: "sh": executable file not found in $PATH',
      'exec redis-0 --container metrics': listing('redis_exporter'),
      'exec redis-0 --container store': listing(SERVER),
    });
    expect(members).toMatchObject([{ name: 'redis-0', podContainer: 'store', image: 'valkey:9' }]);
  });

  test('and a pod that does not run it is not a member', async () => {
    await expect(
      membersOf([podOf('redis-0')], { exec: listing('postgres') }),
    ).rejects.toThrowErrorMatchingInlineSnapshot(
      `[UserError: no container of statefulset/redis runs redis (given: redis-0); specify another project, or a list of containers]`,
    );
  });
});

describe('without pods/exec permission, the server is inferred from the pod spec', () => {
  const sidecar = { name: 'metrics', command: ['sleep', 'infinity'] };
  test.each([
    [
      'a script that names it',
      { command: ['sh', '-c', 'mkdir -p /d\nexec redis-server \\\n --port 7001 --dir /d'] },
      7001,
    ],
    ['an init process before it', { command: ['tini', '--'], args: ['/usr/bin/redis-server', '--port', '7002'] }, 7002],
    ["the arguments of the image's entrypoint", { name: 'redis', args: ['--port', '7003'] }, 7003],
    ['the client port', { command: ['/scripts/run.sh'], ports: [{ containerPort: 6379 }] }, undefined],
  ])('from %s', async (_, container, port) => {
    const members = await membersOf([podOf('redis-0', [sidecar, container])], { exec: FORBIDDEN });
    expect(members).toMatchObject([{ podContainer: 'name' in container ? container.name : 'main', port }]);
  });

  test('including its data directory', async () => {
    const pod = podOf('redis-0', [{ args: ['--storage.path=/alertmanager', '--web.listen-address=:9193'] }]);
    expect(await membersOf([pod], { exec: FORBIDDEN }, alertmanager)).toMatchObject([
      { port: 9193, dataDirectory: '/alertmanager' },
    ]);
  });
});

test('a dual-stack pod is reached over IPv4, and an IPv6-only pod is refused', async () => {
  const podWithIps = (...ips: string[]): Pod => {
    const pod = podOf('redis-0');
    return { ...pod, status: { ...pod.status, podIP: ips[0] ?? '', podIPs: ips.map((ip) => ({ ip })) } };
  };
  const exec = listing(SERVER);
  expect(await membersOf([podWithIps('fd00::4', '198.18.128.4')], { exec })).toMatchObject([
    { network: { addresses: { pods: '198.18.128.4' }, ipv6: 'fd00::4' } },
  ]);
  await expect(membersOf([podWithIps('fd00::4')], { exec })).rejects.toThrowErrorMatchingInlineSnapshot(
    `[UserError: hearsay supports IPv4 only, and this member has only the IPv6 address fd00::4 (given: redis-0); test it in an IPv4 or dual-stack network]`,
  );
});

test("a permission error is reported in one line, with Kubernetes' own message", async () => {
  const refusal = 'statefulsets.apps "redis" is forbidden: User "dev" cannot get resource "statefulsets"';
  respond({ 'get statefulset/redis': `!Error from server (Forbidden): ${refusal}\nmore` });
  await expect(platform().list('statefulset/redis')).rejects.toMatchObject({
    exitCode: 64,
    message: expect.stringContaining(refusal),
  });
});

test('a pod is not running if all its containers are waiting or it is being deleted', () => {
  const pod = podOf('a');
  const waiting = { name: 'main', state: { waiting: { reason: 'CrashLoopBackOff' } } };
  expect(containerOf(pod).state).toBe('running');
  expect(containerOf({ ...pod, status: { containerStatuses: [waiting] } }).state).toBe('CrashLoopBackOff');
  expect(containerOf({ ...pod, metadata: { ...pod.metadata, deletionTimestamp: 'now' } }).state).toBe('ending');
});

test("only writable volumes of the server's container count, and only known types are persistent", () => {
  const types = ['emptyDir', 'persistentVolumeClaim', 'hostPath', 'csi', 'ephemeral', 'configMap'];
  const volumeMounts = [
    ...types.map((name) => ({ name, mountPath: `/${name}` })),
    { name: 'hostPath', mountPath: '/zone', readOnly: true },
  ];
  const sidecar = { name: 'backup', volumeMounts: [{ name: 'persistentVolumeClaim', mountPath: '/backup' }] };
  const pod = podOf('a', [sidecar, { volumeMounts }], { volumes: types.map((name) => ({ name, [name]: {} })) });
  expect(Object.fromEntries(mountsOf(pod, 'main').map(({ path, survives }) => [path, survives]))).toEqual({
    '/': 'nothing',
    '/emptyDir': 'restart',
    '/persistentVolumeClaim': 'replacement',
    '/hostPath': 'restart',
    '/csi': 'restart',
    '/ephemeral': 'restart',
  });
});

describe('the command refuses before it creates or deletes anything', () => {
  const volumeMounts = [
    { name: 'data', mountPath: '/data' },
    { name: 'zone', mountPath: '/zone', readOnly: true },
  ];
  const volumes = [
    { name: 'data', emptyDir: {} },
    { name: 'zone', hostPath: { path: '/etc/zone' } },
  ];
  const pods = [0, 1, 2].map((index) => podOf(`redis-${index}`, [{ volumeMounts }], { volumes }));

  test.each([
    ["the context's own namespace is production", 'production', ['--pause', 'one'], '--yes'],
    ['only a read-only hostPath would survive --replace all', 'shop', ['--replace', 'all'], '--allow-data-loss'],
  ])('if %s', async (_, namespace, fault, override) => {
    const exec = listing('alertmanager --storage.path=/data');
    respond({ 'config view': kubeconfigOf({ namespace }), ...workloadWith(pods), exec, 'auth can-i': 'yes' });
    const args = ['nemesis', '--system', 'alertmanager', '--attach', 'statefulset/redis', '--image', 'ours', ...fault];
    const hearsay = (...more: string[]) =>
      execa(process.execPath, [programPath('cli.js'), ...args, ...more], { reject: false });
    const { exitCode, stderr } = await hearsay();
    expect([exitCode, stderr.split('\n').at(-1)]).toEqual([64, expect.stringContaining(`add ${override}`)]);
    expect(calls().filter((call) => /=\S+ (create|delete) |=hearsay /.test(call))).toEqual([]);
    // Control: with the override flag the command proceeds, and fails at a call that the fake kubectl does not expect.
    expect((await hearsay(override)).stderr).toContain('not expected: get configmaps');
  });
});

test('pods are replaced in one call, provided their names are stable and the user may delete them', async () => {
  const pod = podOf('redis-0');
  const permission = { 'auth can-i delete pods': 'yes' };
  respond({ 'get pod redis-0': pod, ...permission, 'delete pod redis-0 redis-1 --now --wait=false': '' });
  expect(await platform().whyNotReplaceable('redis-0')).toBeUndefined();
  await platform().replace(['redis-0', 'redis-1']);
  respond({ 'get pod redis-0': pod, 'auth can-i delete pods': '!no' });
  expect(await platform().whyNotReplaceable('redis-0')).toMatchInlineSnapshot(
    `"missing permission to delete this pod (delete pods)"`,
  );
  respond({ 'get pod redis-0': ownedBy(pod, 'ReplicaSet', 'web-5d8'), ...permission });
  expect(await platform().whyNotReplaceable('redis-0')).toMatchInlineSnapshot(
    `"only a StatefulSet recreates a pod under the same name"`,
  );
});

test("another run's record blocks the same pods, but not same-named pods in another namespace", async () => {
  const members = await membersOf([podOf('redis-0')], { exec: listing(SERVER) });
  const check = (namespace: string): Promise<void> => {
    const metadata = { labels: { 'hearsay.run': 'b2' } };
    respond({ 'get configmaps': { items: [{ metadata, data: { namespace, members: '[{"id":"redis-0"}]' } }] } });
    return checkNoOtherRun({ platform: platform(), cleanCommand: (run) => ['clean', run] }, 'a1', members);
  };
  await expect(check('shop')).rejects.toThrowErrorMatchingInlineSnapshot(
    `[UserError: another run is injecting faults into this member (given: redis-0); wait for it to finish; if it crashed, run hearsay clean b2]`,
  );
  await expect(check('staging')).resolves.toBeUndefined();
});

test('a pod is unverified if its node is unreachable, but not if reading its log is forbidden', async () => {
  const url = 'https://198.18.0.2:10250/containerLogs/shop/redis-0/redis?tailLines=1';
  const pods = { 'get pod redis-0': podOf('redis-0') };
  respond({
    ...pods,
    logs: `!Error from server: Get "${url}": dial tcp 198.18.0.2:10250: connect: connection refused`,
  });
  expect(await platform().whyUnverified('redis-0')).toMatchInlineSnapshot(`"node a is not responding"`);
  respond({ ...pods, logs: '!Error from server (Forbidden): pods "redis-0" is forbidden' });
  expect(await platform().whyUnverified('redis-0')).toBeUndefined();
});

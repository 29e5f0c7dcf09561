import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { expect, onTestFinished, test } from 'vitest';
import { programPath } from '../../../harness/host/program-path.ts';
import { refuseProduction, resolveAttachTarget } from '../subject/attach-target.ts';
import { fakeKubectl, kubeconfigOf } from './fake-kubectl.testkit.ts';
import { cleanupArgs } from './managed-pod.ts';
import { resolveKubectl } from './target.ts';

const { respond, calls } = fakeKubectl();
const PINNED = '--context=staging --cluster=eu-1 --user=me --server=https://127.0.0.1:1';
const switched = { 'config view': kubeconfigOf({ name: 'production', server: 'https://127.0.0.1:2' }) };

test('every call pins the initial context, server and namespace, even if the kubeconfig changes', async () => {
  respond({ 'config view': kubeconfigOf({ namespace: 'shop' }) });
  const kubectl = await resolveKubectl({}, { KUBECONFIG: 'relative/config', KUBERC: 'none' });
  respond({ ...switched, '': '' });
  await kubectl.run(['get', 'pods']);
  await kubectl.in('hearsay').shellIn('driver').run(['true'], '');
  await kubectl.attach('driver').ended;
  const environment = `KUBECONFIG=${resolve('relative/config')} KUBERC=off`;
  expect(calls()).toEqual([
    `${environment} ${PINNED} --namespace=shop get pods`,
    `${environment} ${PINNED} --namespace=hearsay exec --stdin driver -- true`,
    `${environment} ${PINNED} --namespace=shop attach --stdin --quiet driver`,
  ]);
});

test('the process that cleans up after a killed run uses the same target', async () => {
  respond({ 'config view': kubeconfigOf() });
  const kubectl = await resolveKubectl({}, {});
  respond({ ...switched, 'get configmaps': { items: [] }, delete: '' });
  await execa(process.execPath, [programPath('cli.js'), ...cleanupArgs(kubectl, '0000abcd')]);
  expect(calls().map((call) => call.includes(`${PINNED} --namespace=hearsay `))).toEqual([true, true]);
});

test('the TLS server name is preserved despite --server', async () => {
  const config = kubeconfigOf();
  const clusters = [{ cluster: { server: 'https://127.0.0.1:1', 'tls-server-name': 'kube.example' } }];
  respond({ 'config view': { ...config, clusters }, get: '' });
  await (await resolveKubectl({}, {})).run(['get', 'pods']);
  expect(calls().at(-1)).toContain(' --tls-server-name=kube.example ');
});

test('kuberc is disabled unless it restricts credential plugins, and deletes never prompt', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'hearsay-kuberc-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const KUBERC = join(directory, 'kuberc');
  const interactive = 'defaults: [{ command: delete, options: [{ name: interactive, default: "true" }] }]\n';
  const deleteCall = async (kuberc: string) => {
    writeFileSync(KUBERC, kuberc);
    respond({ 'config view': kubeconfigOf(), delete: '' });
    await (await resolveKubectl({}, { KUBERC })).delete('pod', 'a');
    return calls().at(-1);
  };
  expect(await deleteCall(interactive)).toMatch(/ KUBERC=off .* delete pod a --wait=false$/);
  const restricted = await deleteCall(`${interactive}credentialPluginPolicy: DenyAll\n`);
  expect(restricted).toContain(` KUBERC=${KUBERC} `);
  expect(restricted).toContain('--interactive=false');
});

test('without a context, uses the service account inside a pod and fails elsewhere', async () => {
  respond({ 'config view': '!error: current-context must exist in order to minify' });
  const inPod = { KUBERNETES_SERVICE_HOST: '198.18.64.1', KUBERNETES_SERVICE_PORT: '443', POD_NAMESPACE: 'ci' };
  await (await resolveKubectl({}, inPod)).run(['get', 'pods']).catch(() => undefined);
  expect(calls().at(-1)).toBe('KUBECONFIG=/dev/null KUBERC=off --namespace=ci get pods');
  await expect(resolveKubectl({}, {})).rejects.toMatchObject({ exitCode: 69 });
  await expect(resolveKubectl({ context: 'typo' }, inPod)).rejects.toMatchObject({ exitCode: 64 });
});

test.each([
  ['context', { name: 'shop-prod-eu' }, {}],
  ['cluster', { cluster: 'gke_shop_europe-west1_prd' }, {}],
  ['API server', { server: 'https://api.live.example:6443' }, {}],
  ['namespace', { namespace: 'production' }, {}],
  ['namespace', {}, { namespace: 'PRD1' }],
  [undefined, { name: 'products', cluster: 'delivery' }, {}],
  [undefined, { namespace: 'production' }, { namespace: 'staging' }],
])('the production guard flags the %s of %o with %o', async (kind, config, flags) => {
  respond({ 'config view': kubeconfigOf(config) });
  const target = await resolveAttachTarget('statefulset/redis', 'a1', flags);
  if (kind === undefined) expect(() => refuseProduction(target)).not.toThrow();
  else expect(() => refuseProduction(target)).toThrow(new RegExp(`${kind}.*--yes`));
});

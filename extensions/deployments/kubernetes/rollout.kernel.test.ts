/**
 * Compares a rollout of a StatefulSet with two oracles: the same plan on `netns`, and Kubernetes' own. Setup:
 * kubernetes.kernel.test.ts.
 */
// @module-tag host
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, describe, expect, it } from 'vitest';
import { skipLoudly } from '../../../harness/clusters/docker/engine.testkit.ts';
import { programPath } from '../../../harness/host/program-path.ts';
import { rolloutOf, stepsOf } from '../attached/rollout.testkit.ts';

const image = process.env.HEARSAY_TEST_KUBERNETES;
const isSkipped = skipLoudly(
  'rollouts of pods',
  image === undefined ? 'HEARSAY_TEST_KUBERNETES is not set' : undefined,
);
const directory = mkdtempSync(join(tmpdir(), 'hearsay-rollout-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

const PODS = [5, 4, 3, 2, 1, 0].map((ordinal) => `redis-${ordinal}`);
const ATTACH = ['--attach', 'statefulset/redis', '--namespace', 'shop'];
const POD_STATE =
  'jsonpath={.metadata.name},{.metadata.uid},{.metadata.deletionTimestamp},{.status.conditions[?(@.type=="Ready")].status}{"\\n"}';

const kubectl = (...args: string[]) => execa('kubectl', ['--namespace', 'shop', ...args]);

async function nemesis(name: string, hearsayImage: string | undefined, ...flags: string[]) {
  const args = [programPath('cli.js'), 'nemesis', '--system', 'redis', '--out', name, ...flags];
  const env = { HEARSAY_IMAGE: hearsayImage ?? '' };
  const { all } = await execa(process.execPath, args, { cwd: directory, reject: false, all: true, env });
  expect(all).toContain('exit code');
  const rollout = rolloutOf(join(directory, name));
  return { output: all, ...rollout, events: withoutRecoveries(rollout.events) };
}

/**
 * A replica may fail its probe while its master restarts. Omits that, if it is ready again before the next pod is
 * stopped.
 */
function withoutRecoveries(events: readonly string[]): string[] {
  const omitted = events.flatMap((event, index) => {
    if (!event.startsWith('unready ')) return [];
    const recovery = events.indexOf(event.replace('unready', 'ready'), index);
    const isInTime = recovery > index && !events.slice(index, recovery).some((other) => other.startsWith('terminate'));
    return isInTime ? [index, recovery] : [];
  });
  return events.filter((_, index) => !omitted.includes(index));
}

/**
 * Returns what the API server reported during `action`: when each pod was first seen deleted, and its successor created
 * and ready.
 */
async function podEventsDuring<T>(action: () => Promise<T>): Promise<{ result: T; podEvents: string[] }> {
  const oldUids = (await kubectl('get', 'pods', '--output', 'jsonpath={.items[*].metadata.uid}')).stdout.split(' ');
  const args = ['--namespace', 'shop', 'get', 'pods', '--watch', '--output', POD_STATE];
  const watch = execa('kubectl', args, { reject: false });
  await new Promise((resolve) => watch.stdout.once('data', resolve));
  const result = await action().finally(() => setTimeout(() => watch.kill(), 1000));
  const events = (await watch).stdout.split('\n').flatMap((line) => {
    const [name = '', uid = '', deletedAt, ready] = line.split(',');
    if (!PODS.includes(name)) return [];
    if (oldUids.includes(uid)) return deletedAt ? `deleted ${name}` : [];
    return `${deletedAt ? 'deleted again' : ready === 'True' ? 'ready' : 'created'} ${name}`;
  });
  return { result, podEvents: [...new Set(events)] };
}

describe.skipIf(isSkipped)('a rollout of a StatefulSet', { timeout: 900_000 }, () => {
  const ONE_AT_A_TIME = PODS.flatMap((pod) => [`deleted ${pod}`, `created ${pod}`, `ready ${pod}`]);

  it('has the same events and verdicts as on netns, and waits for each pod to be ready', async () => {
    const { result: pods, podEvents } = await podEventsDuring(() => nemesis('pods', image, ...ATTACH, '--rollout'));
    expect(pods.output).toContain('restored: 6 pods running; verified');
    expect([pods.verdict, pods.events, podEvents], pods.output).toEqual(['valid', stepsOf(PODS), ONE_AT_A_TIME]);
    const netns = await nemesis('netns', undefined, '--cluster', 'netns', '--plan', join('pods', 'plan.json'));
    expect([netns.verdict, netns.events, netns.verdicts], netns.output).toEqual([
      pods.verdict,
      pods.events,
      pods.verdicts,
    ]);
  });

  it("needs only a developer's rights", async () => {
    const two = PODS.slice(0, 2);
    const { events, verdicts, output } = await nemesis('developer', undefined, ...ATTACH, '--rollout', two.join());
    expect([events, verdicts['fault-effect']], output).toEqual([stepsOf(two), 'valid']);
  });

  it('has that order with `kubectl rollout restart` too', async () => {
    const { podEvents } = await podEventsDuring(async () => {
      await kubectl('rollout', 'restart', 'statefulset/redis');
      await kubectl('rollout', 'status', 'statefulset/redis');
    });
    expect(podEvents).toEqual(ONE_AT_A_TIME);
  });
});

/** The fake kubectl serves watches by tailing a file to which the test appends events. */
import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { stubProgramsDir } from '../../../harness/clusters/stub-programs.testkit.ts';
import { podOf, STATEFULSET, testKubectl } from './fake-kubectl.testkit.ts';
import { podStatusControl, UnprivilegedPlatform } from './unprivileged-platform.ts';

const dir = stubProgramsDir();
const events = join(dir, 'events');
beforeAll(() => {
  const script = `#!/bin/sh\ncase "$*" in *--watch*) exec tail -n +1 -f ${events};; *) echo '{"items":[]}';; esac\n`;
  writeFileSync(join(dir, 'kubectl'), script, { mode: 0o755 });
});

function event(container: string, state: string, podIP: string, metadata: object = {}): string {
  const pod = podOf('redis-0');
  const status = { podIP, containerStatuses: [{ name: 'main', containerID: container, state: { [state]: {} } }] };
  return `${JSON.stringify({ ...pod, metadata: { ...pod.metadata, uid: container, ...metadata }, status }, undefined, 4)}\n`;
}

test('a replaced pod exits and is found at its new address, ignoring an unrelated pod of the same name', async () => {
  writeFileSync(events, event('c1', 'running', '10.0.0.1'));
  const platform = new UnprivilegedPlatform(testKubectl(), 'a1', { members: [], port: 6379 });
  const pods = await platform.watch({ ...STATEFULSET.metadata, selector: 'app=redis' });
  onTestFinished(() => pods.end());
  const control = podStatusControl(pods);
  const server = { id: 'redis-0', podContainer: 'main', isServer: () => true };
  await pods.until(() => pods.get('redis-0') !== undefined);
  let exitReason = '';
  void (await control.acquire(server)).exited.then((reason) => (exitReason = reason));
  const deleted = { deletionTimestamp: 'now' };
  appendFileSync(events, event('c1', 'running', '10.0.0.1', deleted));
  await pods.until(() => pods.get('redis-0')?.metadata.deletionTimestamp !== undefined);
  // A terminating pod has not exited yet, and may still talk to its peers.
  expect([(await platform.inspect('redis-0'))?.state, exitReason]).toEqual(['ending', '']);
  const seen = new Set<string | undefined>();
  const replaced = pods.until(() => seen.add(pods.get('redis-0')?.metadata.uid).has('c2'));
  appendFileSync(events, event('c1', 'terminated', '10.0.0.1', deleted));
  appendFileSync(events, event('stranger', 'running', '10.0.0.3', { ownerReferences: [] }));
  appendFileSync(events, event('c2', 'running', '10.0.0.2'));
  await replaced;
  expect([await control.isRunning(server), [...seen], exitReason]).toEqual([true, ['c1', 'c2'], 'its process ended']);
  expect((await platform.inspect('redis-0'))?.network.addresses).toEqual({ pods: '10.0.0.2' });
});

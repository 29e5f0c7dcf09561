import { expect, test } from 'vitest';
import { podOf } from './fake-kubectl.testkit.ts';
import { lifecycleOf } from './pod-lifecycle.ts';
import { containerOf } from './pods.ts';

const workload = { name: 'redis', uid: 'set', selector: '' };

test("a pod's grace period, hooks and probes determine how long its restart may take", () => {
  const plain = lifecycleOf(podOf('redis-0'), workload);
  expect(plain).toMatchObject({ graceMs: 30_000, minReadyMs: 0, keepsAddress: false, hasPendingUpdate: false });
  const container = { lifecycle: { preStop: {} }, readinessProbe: { initialDelaySeconds: 2, periodSeconds: 5 } };
  const pod = podOf('redis-0', [container], { terminationGracePeriodSeconds: 90, hostNetwork: true });
  expect(lifecycleOf(pod, { ...workload, minReadySeconds: 4 })).toMatchObject({
    graceMs: 90_000,
    minReadyMs: 4000,
    overheadMs: plain.overheadMs + 97_000,
    keepsAddress: true,
  });
});

test.each([
  ['redis-1', 'old', false],
  ['redis-2', 'old', true],
  ['redis-2', 'new', false],
])('in an update held at ordinal 2, %s with the %s revision would change: %s', (name, revision, changes) => {
  const pod = podOf(name);
  const labelled = { ...pod, metadata: { ...pod.metadata, labels: { 'controller-revision-hash': revision } } };
  const revisions = { current: 'old', update: 'new', firstUpdated: 2 };
  expect(lifecycleOf(labelled, { ...workload, revisions }).hasPendingUpdate).toBe(changes);
});

test('a pod is ready if its Ready condition holds and it is not being deleted', () => {
  const pod = podOf('redis-0');
  const isReady = (status: string, metadata = {}) => {
    const conditions = [
      { type: 'ContainersReady', status: 'True' },
      { type: 'Ready', status },
    ];
    return containerOf({ ...pod, metadata: { ...pod.metadata, ...metadata }, status: { conditions } }).isReady;
  };
  expect([isReady('True'), isReady('False'), isReady('True', { deletionTimestamp: 'now' })]).toEqual([
    true,
    false,
    false,
  ]);
});

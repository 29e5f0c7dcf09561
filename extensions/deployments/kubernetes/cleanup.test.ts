import { expect, onTestFinished, test, vi } from 'vitest';
import { cleanRuns } from './cleanup.ts';
import { fakeKubectl, testKubectl } from './fake-kubectl.testkit.ts';

const { respond } = fakeKubectl();

test("reports members whose pods are newer than a killed run's record as replaced", async () => {
  vi.stubEnv('HEARSAY_IMAGE', '');
  onTestFinished(() => void vi.unstubAllEnvs());
  const at = (name: string, hour: number) => ({ name, creationTimestamp: `2026-01-01T0${hour}:00:00Z` });
  const record = {
    metadata: { ...at('hearsay-a1', 2), labels: { 'hearsay.run': 'a1' } },
    data: { namespace: 'shop', members: '[{"id":"redis-0"},{"id":"redis-1"}]' },
  };
  const pods = [at('redis-0', 1), at('redis-1', 3), at('web', 3)].map((metadata) => ({ metadata }));
  respond({ 'get configmaps': { items: [record] }, 'get pods': { items: pods }, delete: '' });
  expect(await cleanRuns(testKubectl(), 'all')).toMatchObject({ removed: 1, replaced: ['shop/redis-1'] });
});

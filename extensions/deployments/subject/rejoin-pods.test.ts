import { expect, test } from 'vitest';
import { redis } from '../../systems/adapters/redis/redis.ts';
import type { Platform } from '../attached/platform.ts';
import { waitUntilAllRunning } from './rejoin-pods.ts';

test('waits until the Kubernetes API responds and all new pods are running', async () => {
  const pod = (name: string, state: string, address: string) => ({
    id: name,
    name,
    state,
    network: { key: name, addresses: { pods: address } },
  });
  const responses = [
    undefined,
    [pod('a', 'ending', '198.18.0.1'), pod('b', 'running', '198.18.0.2')],
    [pod('b', 'running', '198.18.0.2')],
  ];
  const recovered = [pod('a', 'running', '198.18.0.3'), pod('b', 'running', '198.18.0.2')];
  const platform = {
    list: async () =>
      responses.length === 0 ? recovered : (responses.shift() ?? Promise.reject(new Error('refused'))),
    processes: async () => [{ type: 'observed', commands: ['redis-server --cluster-enabled yes'] }],
  } as unknown as Platform;
  const members = await waitUntilAllRunning(platform, redis, { wanted: 'statefulset/redis', count: 2 }, 1);
  expect(members.map(({ network }) => network.addresses.pods)).toEqual(['198.18.0.3', '198.18.0.2']);
});

test('keeps waiting for pods reported as running on an unreachable node', async () => {
  let polls = 0;
  const platform = {
    list: async () => {
      const addresses = { pods: ++polls <= 5 ? '198.18.0.1' : '198.18.0.2' };
      return [{ id: 'a', name: 'a', state: 'running', network: { key: 'a', addresses } }];
    },
    whyUnverified: async () => (polls < 5 ? 'node b does not answer' : undefined),
    processes: async () => [{ type: 'observed', commands: ['redis-server --cluster-enabled yes'] }],
  } as unknown as Platform;
  const [member] = await waitUntilAllRunning(platform, redis, { wanted: 'statefulset/redis', count: 1 }, 1);
  expect(member?.network.addresses.pods).toBe('198.18.0.2');
});

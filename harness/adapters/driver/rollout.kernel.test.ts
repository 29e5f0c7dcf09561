/** Rolls out a real Redis Cluster, with an upgrade of its settings. */
// @module-tag slow
import { expect, it } from 'vitest';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';
import { SystemTestRunner } from './system-runs.testkit.ts';

const skipReason = await whySystemCannotRun('redis-server', 'apt-get install redis-server');

it.skipIf(skipReason !== undefined)(
  'members exit on SIGTERM, and each step waits until the new version is ready at a new address',
  async () => {
    const runs = await SystemTestRunner.create();
    try {
      const { lines, verdictOf } = await runs.run(
        '--system',
        'redis',
        '--profile',
        'quick',
        '--workload',
        'membership',
        '--time',
        '30s',
        '--rollout',
        'n6,n5',
        '--upgrade-to',
        'nodeTimeoutMs=4000',
      );
      const all = lines.filter((line) => line.type === 'member');
      const events = all.slice(all.findIndex(({ event }) => event === 'terminate')).slice(0, 8);
      const steps = ['terminate', 'stop', 'up', 'ready'];
      expect(events.map(({ member, event }) => `${member} ${event}`)).toEqual(
        ['n6', 'n5'].flatMap((name) => steps.map((step) => `${name} ${step}`)),
      );
      expect(events[2]).toMatchObject({ boot: 2, version: 'new', address: '198.19.1.6' });
      expect(['fault-effect', 'readiness', 'no-crash'].map(verdictOf)).toEqual(['valid', 'valid', 'valid']);
    } finally {
      await runs.end();
    }
  },
);

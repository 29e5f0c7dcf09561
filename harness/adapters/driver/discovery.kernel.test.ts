/** Runs real Serf agents that resolve their seeds through the run's own DNS server. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';
import { SystemTestRunner } from './system-runs.testkit.ts';

const skipReason = await whySystemCannotRun('serf', 'apt-get install serf');

it.skipIf(skipReason !== undefined)('members are alone while lookups fail, and join once they succeed', async () => {
  const runs = await SystemTestRunner.create();
  const hostResolver = readFileSync('/etc/resolv.conf', 'utf8');
  try {
    const { lines, verdictOf } = await runs.run(
      '--system',
      'serf',
      '--members',
      '3',
      '--time',
      '8s',
      '--discovery',
      'failing,for=6s',
      '--set',
      'serf.profile=local',
      '--set',
      'serf.retryIntervalMs=1000',
    );
    expect(['fault-effect', 'convergence'].map(verdictOf)).toEqual(['valid', 'valid']);
    const firstStatus = lines.find((line) => line.type === 'observe' && line.kind === 'status');
    expect(firstStatus).toMatchObject({ time: expect.toSatisfy((time: number) => time >= 6e9) });
    expect(readFileSync('/etc/resolv.conf', 'utf8')).toBe(hostResolver);
  } finally {
    await runs.end();
  }
});

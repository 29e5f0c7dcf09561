// @module-tag slow
import { describe, it } from 'vitest';
import { readMetric } from '../../../domain/model/results/measurements.ts';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';
import { useNemesis } from './adoption.testkit.ts';

const nemesis = useNemesis();
const FLAGS = ['--workload', 'register', '--loss', '0.1', '--time', '30s'];

describe.skipIf(await whySystemCannotRun('node', 'install Node.js')).concurrent('outage probes', () => {
  it('leave the bandwidth of periodic gossip nearly as it is without them', async ({ expect, annotate }) => {
    const [probed, unprobed] = await Promise.all([
      nemesis('adapter.mjs', ...FLAGS),
      nemesis('no-probes.mjs', ...FLAGS),
    ]);
    const [a = Number.NaN, b = Number.NaN] = [probed, unprobed].map(
      (run) => readMetric(run.verdict(), 'bytes_per_member_second')?.value,
    );
    await annotate(`${a.toFixed(0)} B/s with probes, ${b.toFixed(0)} B/s without`);
    // The probes' key is one more entry in each datagram.
    expect(Math.abs(a / b - 1)).toBeLessThan(0.1);
    expect(readMetric(probed.verdict(), 'messages_per_member_second')?.value).toBeGreaterThan(9);
    expect(probed.output).toContain('Bandwidth includes any traffic caused by outage probes');
    expect(probed.verdict().clients).toMatchObject({ failed: 0, probes: { members: 3 } });
  });

  it('make no operation of a slow store time out', async ({ expect }) => {
    const { verdict } = await nemesis('slow-store.mjs', ...FLAGS);
    expect(verdict().clients).toMatchObject({ failed: 0, probes: { members: 3 } });
  });
});

/** Through an adapter, dissemination takes what the network needs. The relay sends each value to every peer itself. */
// @module-tag slow
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { readMetric } from '../../../domain/model/results/measurements.ts';
import { SystemTestRunner } from '../../adapters/driver/system-runs.testkit.ts';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';
import { retryIfOverloaded } from '../e2e/overload.testkit.ts';

const RELAY = fileURLToPath(new URL('../load/adapter.mjs', import.meta.url));

describe.skipIf(await whySystemCannotRun('node', 'install Node.js'))('a relay on a network', () => {
  let runs: SystemTestRunner;
  beforeEach(async () => {
    runs = await SystemTestRunner.create();
  });
  afterEach(() => runs.end());

  /** A busy host only adds time, so the upper limit just rules out that the network applies twice. */
  async function expectDissemination(expectedMs: number, ...flags: string[]): Promise<void> {
    const attempt = async () => {
      const { verdict } = await runs.run(...flags, '--time=6s');
      return { ...verdict, ms: readMetric(verdict, 'broadcast_all_ms.p50')?.value ?? Number.NaN };
    };
    const { ms, verdict } = await retryIfOverloaded(attempt, (result) => result.ms < 2 * expectedMs);
    expect(verdict).not.toBe('invalid');
    expect(ms).toBeGreaterThan(0.97 * expectedMs);
    expect(ms).toBeLessThan(2 * expectedMs);
  }

  it('needs half a round trip between regions, which its adapter knows', async () => {
    const adapter = join(runs.root, 'adapter.mjs');
    writeFileSync(
      adapter,
      `import { writeFileSync } from 'node:fs';
      import relay from ${JSON.stringify(RELAY)};
      export default { ...relay, command(member) {
        const regions = [member, ...member.others].map(({ region }) => region);
        writeFileSync(${JSON.stringify(runs.root)} + '/' + member.name, regions.join());
        return relay.command(member);
      } };`,
    );
    await expectDissemination(60, '--system', adapter, '--regions=3', '--rtt=120ms');
    expect(readFileSync(join(runs.root, 'n2'), 'utf8')).toBe('region-b,region-a,region-c');
  });

  it('needs half a round trip within a region that has one', async () => {
    const rtt = '--rtt=us-east-1/eu-west-1a=2ms,us-east-1/us-east-1=120ms,eu-west-1a/eu-west-1a=120ms';
    await expectDissemination(60, '--system', RELAY, '--members=4', '--regions=us-east-1,eu-west-1a', rtt);
  });

  it('shares one uplink among four copies', async () => {
    await expectDissemination(
      335,
      '--system',
      RELAY,
      '--members=5',
      '--rate=1/s',
      '--message-size=100kB',
      '--uplink=10mbit',
    );
  });
});

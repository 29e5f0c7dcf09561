// @module-tag slow

import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { enterProject } from '../../app/subjects/project.testkit.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';
import { watchHostLoad } from '../e2e/host-load.testkit.ts';
import { ask } from './ask.testkit.ts';

const askOf = (adapter: string, flags: string) =>
  ask(flags, '--system', fileURLToPath(new URL(adapter, import.meta.url)));

describe.skipIf(await whySystemCannotRun('node', 'install Node.js'))('capacity', { timeout: 900_000 }, () => {
  it('applies regions, counts what crosses them, and resumes with no other network', async (context) => {
    const skipIfOverloaded = watchHostLoad(context);
    const { answer, argv, stderr } = await askOf(
      'adapter.mjs',
      '--regions a:3,b:1 --rtt 200ms --uplink 50mbit --rate 20/s --message-size 2kB --time 8s',
    );
    expect(answer('copies_per_message'), stderr).toBeCloseTo(3 / 4, 1);
    expect(answer('peers_per_member')).toBe(3);
    // Of the 12 directed pairs, 6 include the one member of b.
    expect(answer('cross_region_bytes_per_member_second') / answer('bytes_per_member_second')).toBeCloseTo(0.5, 1);
    for (const [given, other] of Object.entries({ 'a:3,b:1': 'a:2,b:2', '200ms': '20ms', '50mbit': '5mbit' }))
      expect((await callCli(...argv.map((each) => (each === given ? other : each)))).code).toBe(64);
    skipIfOverloaded(Number.isNaN(answer('broadcast_all_ms.p50')));
    expect(answer('broadcast_all_ms.p50')).toBeGreaterThan(100);
  });

  it("sizes a store without deletes for its state, and measures a new member's catch-up", async () => {
    const { answer, json, stderr } = await askOf(
      'store-adapter.mjs',
      '--members 3 --rate 20/s --preload 500 --time 8s',
    );
    // A member sends its state once a second, in which a key takes about 548 bytes.
    const stateBytes = 500 * 548;
    expect(Math.abs(answer('bytes_per_member_second') / stateBytes - 1), stderr).toBeLessThan(0.15);
    expect(json.catchUp).toMatchObject([{ members: 3, preloadKeys: 500, isComplete: true }]);
    const { ms: [, ms] = [0, 0], wireBytes: [, bytes] = [0, 0] } = json.catchUp?.[0] ?? {};
    expect(bytes).toBeGreaterThan(stateBytes);
    expect(bytes).toBeLessThan(1.1 * stateBytes * (3 + ms / 1000));
  });

  it('runs no other size for an SLO with --exact', async () => {
    enterProject({ 'slo.yaml': 'bytes_per_member_second: "< 1 MB/s"' });
    const { json, stderr } = await askOf('adapter.mjs', '--members 3 --exact --slo slo.yaml --rate 5/s --time 3s');
    expect(json, stderr).toMatchObject({ sizes: [{ members: 3, runs: 1 }], slo: { status: 'met' } });
  });

  it('declines a load of which most is refused', async () => {
    const { code, answer, stderr } = await askOf('shedding-adapter.mjs', '--members 3 --exact --rate 40/s --time 4s');
    expect([code, answer('wire_bytes_per_member_second')], stderr).toEqual([2, Number.NaN]);
    expect(stderr).toMatch(/carried\s+(10|9\.\d+|10\.\d)\/s/);
  });

  it('warns of the cost of polling', async () => {
    const { json, stderr } = await askOf('polled-adapter.mjs', '--members 3 --rate 5/s --time 3s');
    expect(json.warnings, stderr).toContainEqual(expect.stringMatching(/CPU.*onDelivery/));
  });

  it('finds a rate just below what the uplink carries', async (context) => {
    const skipIfOverloaded = watchHostLoad(context);
    const { json, stderr } = await askOf('adapter.mjs', '--members 3 --message-size 20kB --uplink 10mbit --find rate');
    skipIfOverloaded(json.rateSearch?.isLowerBound === true);
    // A member sends two copies of every third message, and 1,448 bytes of a frame of 1,514 are payload.
    const limit = (1.25e6 * (1448 / 1514)) / ((2 / 3) * 20_025);
    expect(json.rateSearch?.limit.by, stderr).toBe('uplink');
    expect(json.highestRatePerSecond).toSatisfy((rate) => rate > 0.85 * limit && rate < limit);
  });
});

/** Multicast and broadcast between members, through a user's adapter. */
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { engineAt } from '../../clusters/docker/engine/engine.ts';
import { leftoversOf, skipLoudly, startTestEngine, type TestEngine } from '../../clusters/docker/engine.testkit.ts';
import { ensureImage } from '../../clusters/docker/image/image.ts';
import { netnsSkipReason } from '../../clusters/netns/requirements.testkit.ts';
import { expectBinomial } from '../lab/effects.testkit.ts';
import {
  expectBandwidthOfCapture,
  expectDelays,
  expectIsolatedClusters,
  expectPartitionAndLoss,
  isWithin,
  type MeshRun,
  ON_WATCHED_HOST,
  observeMesh,
} from './multicast.testkit.ts';

const SLOW = { tags: ['slow'] };
const using = (discovery: string, time = '16s'): string =>
  `--members 4 --time ${time} --set mesh.discovery=${discovery} --set mesh.beats=10`;
const FAULTS = '--partition --loss 0.1';
const AS_NOBODY = ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups'];

/** The tests that hold on both backends. `backend` returns the flags of one. */
function testCopies(backend: () => string): void {
  it('delays and duplicates each copy', SLOW, async () => {
    const run = await observeMesh(`${backend()} ${using('multicast')} --delay 200ms --duplicate 0.2`);
    const { during } = run.fault('delay');
    expectDelays(run, during, () => 200);
    for (const to of run.members) {
      const sent = run.members.flatMap((from) => (from === to ? [] : run.sent(from, during))).length;
      expectBinomial(
        `duplicates at ${to}`,
        run.logged(to).filter((one) => isWithin(one, during)).length - sent,
        sent,
        0.2,
      );
    }
  });

  it('gives each copy the round trip of its regions, and counts it as traffic between them', SLOW, async () => {
    const run = await observeMesh(`${backend()} ${using('multicast')} --regions us,eu --rtt 400ms`);
    const regionOf = (member: string) => run.plan.network.regions?.find(({ members }) => members.includes(member));
    expectDelays(run, [run.load[0] + 500, run.load[1]], (from, to) => (regionOf(from) === regionOf(to) ? 0 : 200));
    const { bytes_per_member_second: sent = 0, cross_region_bytes_per_member_second: crossing = 0 } =
      run.verdict.metrics;
    expect(Number(crossing) / Number(sent)).toBeCloseTo(2, 0);
  });

  it('carries broadcast, in datagrams of several fragments', SLOW, async () => {
    const run = await observeMesh(`${backend()} ${using('broadcast')} --set mesh.padding=4000 --partition`);
    const { during, cuts } = run.fault('partition');
    for (const { from, to } of cuts)
      expect(sendersAt(run, to[0] ?? '', during).filter((one) => from.includes(one))).toEqual([]);
    expectBandwidthOfCapture(run);
  });

  it('lets each of two twins reach only its own side', SLOW, async () => {
    const run = await observeMesh(`${backend()} ${using('multicast')} --byzantine n1:twin`);
    const { during } = run.fault('twin');
    // Whoever hears both gets twice as many heartbeats of n1 as of any other member.
    for (const to of run.members.slice(1)) {
      const ofTwins = run.logged(to).filter((one) => one.from === 'n1' && isWithin(one, during));
      expect(ofTwins.length / run.sent('n2', during).length, to).toBeLessThan(1.2);
      expect(ofTwins.length, to).toBeGreaterThan(0);
    }
    expect(run.logged('n1-twin').length).toBeGreaterThan(0);
  });

  it('follows members to new addresses, and reaches those that are added', SLOW, async () => {
    const run = await observeMesh(`${backend()} ${using('multicast')} --replace n2 --scale +1`);
    const last = [run.load[1] - 500, Infinity] as const;
    for (const to of run.members) expect(sendersAt(run, to, last)).toEqual(run.members.filter((name) => name !== to));
  });
}

const sendersAt = (run: MeshRun, member: string, interval: readonly [number, number]): string[] =>
  [...new Set(run.logged(member).flatMap((one) => (isWithin(one, interval) ? one.from : [])))].sort();

describe.skipIf(await netnsSkipReason('root'))('on netns', () => {
  it('two clusters at once equal their captures, and reach neither each other nor the host', async ({ annotate }) => {
    await annotate((await expectIsolatedClusters(`${using('multicast')} ${FAULTS}`, ON_WATCHED_HOST)).join('\n'));
  });

  it('broadcast equals its capture without root', SLOW, async ({ annotate }) => {
    const run = await observeMesh(`${using('broadcast')} --set mesh.padding=200 ${FAULTS}`, [
      ...ON_WATCHED_HOST,
      ...AS_NOBODY,
    ]);
    await annotate(
      [...expectPartitionAndLoss(run, (to) => run.captured(to)), ...expectBandwidthOfCapture(run)].join('\n'),
    );
  });

  testCopies(() => '--cluster netns');
});

describe.skipIf(skipLoudly('multicast in containers'))('on docker', () => {
  let engine: TestEngine;
  let flags: string;
  beforeAll(async () => {
    engine = await startTestEngine();
    vi.stubEnv('DOCKER_HOST', engine.host);
    flags = `--cluster docker --image ${(await ensureImage(engineAt(engine.host))).name}`;
  });
  afterAll(async () => {
    vi.unstubAllEnvs();
    await engine?.stop();
  });

  // A container's device shows a packet before the faults act on it.
  it('a cluster equals its logs', SLOW, async ({ annotate }) => {
    // Faults take longer to apply here, and the loss must still meet a thousand heartbeats at each member.
    const run = await observeMesh(`${flags} ${using('multicast', '20s')} --set mesh.padding=200 ${FAULTS}`);
    await annotate(
      [...expectPartitionAndLoss(run, (to) => run.logged(to)), ...expectBandwidthOfCapture(run)].join('\n'),
    );
    expect(await leftoversOf(engine.host)).toEqual([]);
  });

  it('two clusters at once equal their logs, and do not reach each other', SLOW, async ({ annotate }) => {
    await annotate(
      (await expectIsolatedClusters(`${flags} ${using('multicast', '20s')} ${FAULTS}`, [], 'logged')).join('\n'),
    );
    expect(await leftoversOf(engine.host)).toEqual([]);
  });

  testCopies(() => flags);
});

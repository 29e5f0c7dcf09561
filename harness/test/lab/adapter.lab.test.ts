/** A user's adapter on a distribution's kernel, which has netem, nftables and cgroup v2 together. */
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { EXIT } from '../../../util/exit-codes.ts';
import type { TestEngine } from '../../clusters/docker/engine.testkit.ts';
import {
  CPU_QUOTA,
  capturedIn,
  countsOf,
  expectBandwidthOfCapture,
  expectBinomial,
  expectCpuQuota,
  expectDelays,
  expectEachEffectCounted,
  expectFourNemeses,
  expectNetemWithNftables,
  expectPartitionAndLoss,
  FOUR_NEMESES,
  faultOf,
  linksAmong,
  PARTITION_RULE,
  queuedPackets,
} from './effects.testkit.ts';
import { asOrdinaryAccount, inCgroupNamespace, inDelegatedSubtree, inSession } from './hosts.testkit.ts';
import { sum } from './member-logs.testkit.ts';
import { MEMBERS, type ObservedRun, observeValidRun, startNemesis } from './observed-run.testkit.ts';
import { ETHERNET_HEADER_BYTES } from './observers.testkit.ts';

const SLOW = { tags: ['slow'] };
/** Prints measurements, as docs/evidence.md has them. */
const report = (...lines: string[]): void => console.log(lines.join('\n'));

describe('partition, loss, clock skew and a twin', () => {
  const testOn = (host: () => string[]) => async () => {
    const run = await observeValidRun(FOUR_NEMESES, host());
    expectNetemWithNftables(run);
    report(...expectFourNemeses(run));
  };
  it('as root', testOn(inSession));
  it('as an ordinary account', SLOW, testOn(asOrdinaryAccount));
  it("in a container's cgroup namespace", SLOW, testOn(inCgroupNamespace));
});

describe('partition and loss', SLOW, () => {
  async function observe(flags: string, host = inSession()): Promise<ObservedRun> {
    const run = await observeValidRun(`--partition --loss 0.1 ${flags}`, host);
    expectNetemWithNftables(run);
    report(expectEachEffectCounted(run));
    return run;
  }

  it('with regions', async () => {
    const run = await observe('--regions us,eu --rtt 400ms');
    const regionOf = (member: string) => run.plan.network.regions?.find(({ members }) => members.includes(member));
    report(
      expectDelays(run, faultOf(run, 'loss').during, (from, to) => (regionOf(from) === regionOf(to) ? 0 : 200)),
      ...expectPartitionAndLoss(run),
      expectBandwidthOfCapture(run),
    );
  });

  it('with a new address', async () => {
    const run = await observe('--replace n2');
    const heard = run.logs.arrivals(['n2', 'n1'], [0, Infinity]);
    const addresses = new Set(heard.map(({ address }) => address));
    expect(addresses.size).toBe(2);
    // The faults follow the member to its new address.
    const [partition, loss] = [faultOf(run, 'partition'), faultOf(run, 'loss')];
    expect(heard.find(({ isBack }) => isBack)?.sentMs).toBeLessThan(partition.during[1]);
    for (const peer of ['n3', 'n4']) expect(run.logs.arrivals(['n2', peer], partition.during)).toEqual([]);
    for (const link of [
      ['n1', 'n2'],
      ['n2', 'n1'],
    ] as const) {
      const { sent, lost } = run.logs.heartbeats(link, [partition.during[1], loss.during[1]]);
      expect(lost, link.join(' to ')).toBeGreaterThan(0);
      expect(lost, link.join(' to ')).toBeLessThan(sent / 2);
    }
    report(`addresses of n2: ${[...addresses].join(', ')}`, ...expectPartitionAndLoss(run, ['n1', 'n3', 'n4']));
  });

  it('with --cpu', async () => report(expectCpuQuota(await observe(CPU_QUOTA))));

  it('with --cpu as an ordinary account, in its delegated subtree', async () =>
    report(expectCpuQuota(await observe(CPU_QUOTA, inDelegatedSubtree()))));

  it("with --cpu in a container's cgroup namespace, after the command that its refusal names", async () => {
    const container = inCgroupNamespace();
    const refused = startNemesis(CPU_QUOTA, container);
    expect(await refused.exitCode, refused.output()).toBe(EXIT.unavailable);
    const [advice] = /\(cd [^)]+\)/.exec(refused.output()) ?? expect.fail(refused.output());
    report(expectCpuQuota(await observe(CPU_QUOTA, [...container, 'sh', '-c', `${advice}; exec "$@"`, 'sh'])));
  });
});

// A partition would also break connections, and leave the uplinks idle.
describe('round trips by netem', SLOW, () => {
  async function observe(flags: string): Promise<ObservedRun> {
    const run = await observeValidRun(`--rtt 20ms ${flags}`, inSession());
    expect(sum(run.kernel.netems.map(({ packets }) => packets))).toBeGreaterThan(0);
    expect(run.kernel.rules).toMatch(/counter packets [1-9]/);
    expect(queuedPackets(run)).toBe(0);
    report(expectEachEffectCounted(run), expectBandwidthOfCapture(run));
    return run;
  }

  it('with full uplinks', async () => {
    // Each member offers 1.4 Mbit/s.
    const run = await observe('--uplink 1mbit --set beacon.bytes=10000');
    for (const member of MEMBERS) {
      const packets = capturedIn(run, member, [run.originMs + 3000, run.originMs + 13_000]);
      const bitsPerSecond = (8 * sum(packets.map(({ bytes }) => bytes + ETHERNET_HEADER_BYTES))) / 10;
      // A busy host wakes an idle guest late, which lowers the mean. So the lower bound is on the upper quartile of
      // the rates of single large frames, each of which holds up the next packet for its time on the wire.
      const frameRates = packets
        .slice(0, -1)
        .flatMap(({ bytes, atMs }, index) =>
          bytes > 1000 ? (8000 * (bytes + ETHERNET_HEADER_BYTES)) / (Number(packets[index + 1]?.atMs) - atMs) : [],
        );
      const quartile = Math.round(frameRates.sort((a, b) => b - a)[Math.floor(frameRates.length / 4)] ?? 0);
      const { seen } = countsOf(run, `uplink:${member}`);
      report(`${member}: ${bitsPerSecond} bit/s captured, upper quartile ${quartile}, ${seen} packets counted`);
      expect(bitsPerSecond).toBeLessThan(1.05e6);
      expect(quartile).toBeGreaterThan(0.95e6);
      expect(seen).toBeGreaterThan(packets.length);
    }
  });

  it('with TCP faults', async () => {
    const run = await observe('--tcp-fault');
    const connections = run.history.flatMap((line) => (line.type === 'hosts' ? (line.connections ?? []) : []));
    for (const fault of run.plan.faults.filter((each) => each.type === 'tcp-fault')) {
      const { from = '', to } = connections.find((connection) => connection.fault === fault.id) ?? {};
      const errors = run.logs.events(from, 'disconnected', [run.originMs, run.originMs + fault.untilMs]);
      const reasons = [...new Set(errors.flatMap((error) => (error.to === to ? error.reason : [])))].join();
      report(`${fault.mode}, ${from} to ${to}: ${reasons}`);
      expect(reasons).toMatch(fault.mode === 'silence' ? /silent/ : /ECONNRESET|ECONNABORTED/);
    }
    const { during } = faultOf(run, 'tcp-fault');
    expect(sum(linksAmong(MEMBERS).map((link) => run.logs.heartbeats(link, during).lost)), 'lost datagrams').toBe(0);
  });
});

describe('on docker', SLOW, () => {
  let engine: TestEngine;
  let onDocker: string;
  beforeAll(async () => {
    // Loading the engine's client takes long here, and only these tests need it.
    const { startPrivateEngine } = await import('../../clusters/docker/engine.testkit.ts');
    const { engineAt } = await import('../../clusters/docker/engine/engine.ts');
    const { ensureImage } = await import('../../clusters/docker/image/image.ts');
    engine = await startPrivateEngine('lab');
    vi.stubEnv('DOCKER_HOST', engine.host);
    onDocker = `--cluster docker --image ${(await ensureImage(engineAt(engine.host))).name}`;
  });
  afterAll(async () => {
    vi.unstubAllEnvs();
    await engine?.stop();
  });

  it('partition, loss, clock skew and a twin', async () => {
    const run = await observeValidRun(`${onDocker} ${FOUR_NEMESES}`);
    // In a container, netem would drop up to 64 kB of TCP segments as one packet (qdisc-choice.ts).
    expect(run.kernel.netems).toEqual([]);
    expect(queuedPackets(run)).toBeGreaterThan(0);
    expect(run.kernel.rules).toMatch(PARTITION_RULE);
    report(...expectFourNemeses(run));
  });

  it('--cpu', async () => {
    const run = await observeValidRun(`${onDocker} ${CPU_QUOTA}`);
    report(expectEachEffectCounted(run), expectCpuQuota(run));
  });

  it('a delay by netem, and duplicates by nftables', async () => {
    const run = await observeValidRun(`${onDocker} --delay 200ms --duplicate 0.1`);
    expect(sum(run.kernel.netems.map(({ packets }) => packets))).toBeGreaterThan(0);
    expect(run.kernel.rules).toMatch(/numgen random .* dup to/);
    const { during } = faultOf(run, 'delay');
    const links = linksAmong(MEMBERS).map((link) => run.logs.heartbeats(link, during));
    report(
      expectEachEffectCounted(run),
      expectDelays(run, during, () => 200),
      expectBinomial('duplicates', -sum(links.map(({ lost }) => lost)), sum(links.map(({ sent }) => sent)), 0.1),
      expectBandwidthOfCapture(run),
    );
  });
});

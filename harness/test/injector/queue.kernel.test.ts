/** The NFQUEUE program between plain sockets, and its reports against what those sockets saw. */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { InjectorReport } from '../../../nemesis/contract/injector.ts';
import { PacketFilter, QUEUE_RULE } from '../../../nemesis/linux/packet-filter.ts';
import { QueueProgram } from '../../../nemesis/linux/queue-client.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { until } from '../../clusters/common/context.testkit.ts';
import { NamespaceHolder } from '../../clusters/netns/namespace-holder.ts';
import { type DatagramArrival, netnsSkipReason, SocketPeer } from '../../clusters/netns/requirements.testkit.ts';
import { GuardianClient } from '../../host/guardian-client.ts';
import { programPath } from '../../host/program-path.ts';

const FLOOD = `socket $s, 2, 2, 0; send $s, 'x', 0, pack 'S n C4 x8', 2, 9, split /\\./, $ARGV[0] for 1 .. $ARGV[1]`;
const FRAGMENTED = `socket $s, 2, 2, 0; send $s, 'x' x 1473, 0, pack 'S n C4 x8', 2, 9, split /\\./, $ARGV[0]`;

for (const mode of ['root', 'rootless'] as const)
  describe.skipIf(await netnsSkipReason(mode))(`the packet queue, ${mode}`, () => {
    const guard = new GuardianClient();
    const reports: InjectorReport[] = [];
    let holder: NamespaceHolder;
    let queue: QueueProgram;
    let [one, two] = [] as unknown as [SocketPeer, SocketPeer];
    beforeAll(async () => {
      holder = await NamespaceHolder.create({ count: 2, rootless: mode === 'rootless', guard });
      [one, two] = [new SocketPeer(holder, 0), new SocketPeer(holder, 1)];
      for (const peer of [one, two]) await peer.nextResponse();
      const hub = holder.shell();
      await hub.run(['iptables', ...QUEUE_RULE], '');
      await hub.run(['nft', '-f', '-'], new PacketFilter().batch([], [[[one.address, two.address]]]));
      queue = new QueueProgram(hub, [process.execPath, programPath('queue.js')], console.error, (report) =>
        reports.push(report),
      );
    });
    afterAll(async () => {
      await queue?.stop();
      for (const peer of [one, two]) await peer?.end();
      await holder?.end();
      await guard.end();
    });

    /** Returns the reports since the previous call. */
    async function delayBy(ms: number, ...faults: PlannedFault[]): Promise<InjectorReport[]> {
      const names = { [one.address]: 'n1', [two.address]: 'n2' };
      await queue.request({ seed: 'a', names, delaysMs: { n1: { n2: ms } }, faults, nowMs: 0 });
      return reports.splice(0);
    }

    const total = (all: InjectorReport[], key: keyof InjectorReport) => all.reduce((sum, each) => sum + each[key], 0);

    async function arrivals(count: number): Promise<DatagramArrival[]> {
      const arrived: DatagramArrival[] = [];
      await until(async () => arrived.push(...(await two.take())) >= count, 'all datagrams have arrived');
      return arrived;
    }

    it("adds a fault to the network's delay, and releases nothing early or out of order", async () => {
      await delayBy(20, { type: 'delay', id: 'd', links: 'all', atMs: 0, untilMs: 1, delayMs: 10, jitterMs: 0 });
      await one.send(two, 200);
      const arrived = await arrivals(200);
      expect(arrived.map(({ n }) => n)).toEqual([...arrived.keys()]);
      expect(Math.min(...arrived.map(({ tookMs }) => tookMs))).toBeGreaterThan(29.9);
      const reported = await delayBy(0);
      expect([total(reported, 'packets'), total(reported, 'dropped')]).toEqual([200, 0]);
    });

    it('goes on after a last fragment of one byte, whose message the kernel does not pad', async () => {
      await delayBy(1);
      await one.shell.run(['perl', '-e', FRAGMENTED, two.address], '');
      await one.send(two, 5);
      expect(await arrivals(5)).toHaveLength(5);
      expect(total(await delayBy(0), 'packets')).toBe(7);
    });

    it('counts the wait before a packet was read as lateness, but not as work', async () => {
      await delayBy(100);
      const reader = Number(await holder.shell().run(['sh', '-c', 'pgrep -x perl --ns $$ --nslist net'], ''));
      process.kill(reader, 'SIGSTOP');
      try {
        await until(() => readFileSync(`/proc/${reader}/stat`, 'utf8').includes(') T'), 'Perl has stopped');
        await one.send(two, 20);
        await sleep(400);
      } finally {
        process.kill(reader, 'SIGCONT');
      }
      const slowestMs = Math.max(...(await arrivals(20)).map(({ tookMs }) => tookMs));
      const reported = await delayBy(0);
      const maxLateMs = Math.max(...reported.map((report) => report.maxLateMs));
      expect(total(reported, 'late')).toBe(20);
      expect(maxLateMs).toBeGreaterThan(299);
      expect(maxLateMs).toBeLessThan(slowestMs - 99);
      expect(total(reported, 'busyMs')).toBeLessThan(100);
    });

    it('counts every packet that finds it full', async () => {
      await delayBy(600_000);
      await one.shell.run(['perl', '-e', FLOOD, two.address, '70000'], '');
      const table = await holder.shell().run(['cat', '/proc/self/net/netfilter/nfnetlink_queue'], '');
      const held = Number(table.trim().split(/\s+/)[2]);
      expect(held).toBeLessThanOrEqual(65_536);
      expect(total(await delayBy(0), 'dropped')).toBe(70_000 - held);
    });
  });

/** The plan's network and HTB's rate limits, as seen by plain sockets, in a user namespace if possible. */
import { describe, expect, it } from 'vitest';
import { uplinkKeyOf } from '../../../nemesis/contract/uplinks.ts';
import { HUB_CLEANUP } from '../../../nemesis/linux/namespace-faults.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { netnsSkipReason } from '../netns/requirements.testkit.ts';
import { until } from './context.testkit.ts';
import { delaysOf, openStar } from './kernel-network.testkit.ts';

const rootless = (await netnsSkipReason('rootless')) === undefined;
const EVERY_LINK = { atMs: 0, untilMs: 1, links: 'all' } as const;
/** A datagram of `SocketPeer` is a frame of 142 bytes. */
const FRAME_BITS = 142 * 8;

describe.skipIf(!rootless && (await netnsSkipReason('root')) !== undefined)("the plan's network", () => {
  it('delays its links before, during and after a fault, which adds to it', async () => {
    const delay: PlannedFault = { type: 'delay', id: 'delay', ...EVERY_LINK, delayMs: 100, jitterMs: 0 };
    const links = [{ from: ['n1'], to: ['n2'], latencyMs: 200, jitterMs: 0 }];
    const { kernel, one, two, three } = await openStar({ rootless, network: { links }, faults: [delay] });
    expect(Math.min(...(await delaysOf(one, two, 20)))).toBeGreaterThan(199);
    expect(Math.min(...(await delaysOf(one, three, 20)))).toBeLessThan(199);
    await kernel.apply([delay], 0);
    expect(Math.min(...(await delaysOf(one, two, 20)))).toBeGreaterThan(299);
    expect(await kernel.effects()).toEqual({ delay: [20, 20] });
    expect(Math.min(...(await delaysOf(one, two, 20)))).toBeGreaterThan(199);
  });

  it("shows a container's whole round trip in receive timestamps, and delivers and counts a datagram once", async () => {
    const links = [{ from: ['n1', 'n2'], to: ['n1', 'n2'], latencyMs: 100, jitterMs: 0 }];
    const copy: PlannedFault = { type: 'duplicate', id: 'copy', ...EVERY_LINK, probability: 1 };
    const { kernel, one, two, datagrams } = await openStar({
      rootless,
      network: { links },
      faults: [copy],
      asContainers: true,
    });
    await delaysOf(one, two, 20);
    const ping = (bytes: number) => one.shell.run(['ping', '-n', '-c', '1', '-s', `${bytes}`, two.address], '');
    // A fragmented packet must arrive too.
    await ping(4000);
    const reply = await ping(56);
    expect(Number(/time=([\d.]+)/.exec(reply)?.[1])).toBeGreaterThan(198);
    expect([await two.tcp('InDatagrams'), (await datagrams(one, two)).received]).toEqual([20, 20]);
    await kernel.apply([copy], 0);
    await one.send(two, 20);
    await until(async () => (await two.tcp('InDatagrams')) === 60, 'each copy has arrived');
    expect(await kernel.effects()).toEqual({ copy: [20, 20] });
  });

  it('shares an uplink among peers, spares clients, and counts what it drops', async () => {
    const uplinks = [{ members: ['n1'], bitsPerSecond: 20 * FRAME_BITS }];
    const { kernel, one, two, three, client } = await openStar({ rootless, network: { uplinks } });
    const startedMs = performance.now();
    await Promise.all([delaysOf(one, two, 10), delaysOf(one, three, 10)]);
    expect(performance.now() - startedMs).toBeGreaterThan(940);

    await one.send(two, 200);
    await delaysOf(one, client, 200);
    const [offered, dropped = 0] = (await kernel.effects())[uplinkKeyOf('n1')] ?? [];
    expect(offered).toBe(220);
    expect(dropped).toBeGreaterThan(0);
    const arrived: unknown[] = [];
    await until(async () => arrived.push(...(await two.take())) >= 200 - dropped, 'the queue has drained');
    expect(arrived).toHaveLength(200 - dropped);
  });

  it('caps each link without NFQUEUE, between the counters of sent and received traffic', async () => {
    const cap: PlannedFault = {
      type: 'bandwidth',
      id: 'cap',
      ...EVERY_LINK,
      bitsPerSecond: 20 * FRAME_BITS,
      queueMs: 200,
    };
    const { kernel, hub, one, two, three, datagrams } = await openStar({ rootless, faults: [cap], without: 'queue' });
    await kernel.apply([cap], 0);
    await delaysOf(one, two, 2);
    expect((await kernel.effects()).cap).toEqual([2, 2, cap.queueMs]);

    await kernel.apply([cap], 0);
    await one.send(two, 200);
    // Another link has a queue of its own. It drains no sooner than the full one.
    await delaysOf(one, three, 14);
    await delaysOf(one, three, 5);
    const arrived = (await two.take()).length;
    expect(arrived).toBeLessThan(200);
    expect(await datagrams(one, two)).toEqual({ sent: 221, received: 2 + arrived });
    expect((await kernel.effects()).cap?.[2]).toBeGreaterThan(cap.queueMs);
    await delaysOf(one, two, 200);

    await hub.run(['sh', '-s'], HUB_CLEANUP);
    expect(await hub.run(['sh', '-c', 'ip link; ip rule; nft list tables'], '')).not.toMatch(/detour|iif/);
    await delaysOf(one, two, 1);
  });

  it('partitions a packet before a cap sees it, and duplicates it once after the cap', async () => {
    const faults: PlannedFault[] = [
      { type: 'bandwidth', id: 'cap', ...EVERY_LINK, bitsPerSecond: 1e9, queueMs: 200 },
      { type: 'duplicate', id: 'copy', ...EVERY_LINK, probability: 1 },
      { type: 'partition', id: 'cut', atMs: 0, untilMs: 1, shape: 'one', cuts: [{ from: ['n1'], to: ['n3'] }] },
    ];
    const { kernel, one, two, three, datagrams } = await openStar({ rootless, faults });
    await kernel.apply(faults, 0);
    await one.send(three, 30);
    await one.send(two, 20);
    const arrived: unknown[] = [];
    await until(async () => arrived.push(...(await two.take())) >= 40, 'each copy has arrived');
    expect(await kernel.effects()).toEqual({ cap: [20, 20, 0], copy: [20, 20], cut: [30, 30] });
    expect(await datagrams(one, two)).toEqual({ sent: 50, received: 40 });
  });
});

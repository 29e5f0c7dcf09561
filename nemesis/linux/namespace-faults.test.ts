import { expect, test } from 'vitest';
import { Effects } from '../contract/effects.ts';
import type { PlannedFault } from '../registry.ts';
import type { KernelFeature } from './capabilities.ts';
import { NamespaceFaults } from './namespace-faults.ts';
import { PacketFilter } from './packet-filter.ts';

/**
 * Applies faults in the namespace of n1, which has two addresses and a companion application. Returns the input to nft
 * and tc.
 */
async function commandsFor(...faults: readonly PlannedFault[]): Promise<string> {
  const commands: string[] = [];
  const namespace = new NamespaceFaults({
    shell: {
      run: async (_, stdin) => {
        commands.push(stdin);
        return '';
      },
      start: () => {
        throw new Error('no fault needs a program');
      },
    },
    addresses: new Map([
      ['n1', ['198.18.1.1', '198.18.2.1']],
      ['n2', ['198.18.1.2', '198.18.2.2']],
    ]),
    companions: new Map([['n1', ['198.18.1.9']]]),
    receivers: ['n1'],
    sender: { name: 'n1', devices: ['eth0', 'eth1'] },
    capabilities: { features: new Set<KernelFeature>(['drop', 'netem']), reasons: new Map() },
    seed: 'a',
    queueCommand: [],
    onFailure: () => undefined,
  });
  await namespace.apply(faults, 0);
  return commands.join('');
}

const window = { atMs: 0, untilMs: 1000 };
const links = [{ from: ['n1', 'n2'], to: ['n1', 'n2'] }];

test('partitions and delays a multi-homed member on all of its networks', async () => {
  const text = await commandsFor(
    { ...window, type: 'partition', id: 'cut', shape: 'halves', cuts: [{ from: ['n2'], to: ['n1'] }] },
    { ...window, type: 'delay', id: 'slow', links, delayMs: 50, jitterMs: 0 },
  );
  for (const pair of ['198.18.1.2 . 198.18.1.1', '198.18.2.2 . 198.18.2.1']) expect(text).toContain(pair);
  for (const device of ['eth0', 'eth1']) {
    for (const address of ['198.18.1.2', '198.18.2.2']) {
      expect(text).toMatch(new RegExp(`filter add dev ${device} .* match ip dst ${address}/32`));
    }
  }
});

test("partitions a member's companions with it, but spares them other faults", async () => {
  const partitioned = await commandsFor({ ...window, type: 'partition', id: 'cut', shape: 'halves', cuts: links });
  expect(partitioned).toContain('198.18.1.2 . 198.18.1.9');
  const slow = await commandsFor({ ...window, type: 'delay', id: 'slow', links, delayMs: 50, jitterMs: 0 });
  expect(slow).toContain('198.18.1.2/32');
  expect(slow).not.toContain('198.18.1.9');
});

test('reports the packets that a full netem dropped, once', async () => {
  let statistics = '';
  const dropped: number[] = [];
  const namespace = new NamespaceFaults({
    shell: {
      run: async (command, stdin) => {
        for (const [, handle] of stdin.matchAll(/handle (\S+) netem/g))
          statistics += `qdisc netem ${handle} limit 1\n Sent 9 bytes 9 pkt (dropped 7, overlimits 0 requeues 0)\n backlog 0b 0p\n`;
        return command.includes('-s') ? statistics : '';
      },
      start: () => expect.unreachable(),
    },
    addresses: new Map([
      ['n1', ['198.18.1.1']],
      ['n2', ['198.18.1.2']],
    ]),
    receivers: ['n1'],
    sender: { name: 'n1', devices: ['eth0'] },
    capabilities: { features: new Set<KernelFeature>(['drop', 'netem']), reasons: new Map() },
    seed: 'a',
    queueCommand: [],
    onFailure: () => undefined,
    onReport: (report) => dropped.push(report.dropped),
  });
  const delay: PlannedFault = { ...window, type: 'delay', id: 'slow', links, delayMs: 50, jitterMs: 0 };
  const loss: PlannedFault = { ...window, type: 'loss', id: 'loss', links, probability: 0.1 };
  for (const active of [[delay], [], [loss], []]) await namespace.apply(active, 0);
  expect(dropped).toEqual([7]);
});

test('reuses the counters of faults that have ended, and credits each packet to its own fault', () => {
  const [filter, effects, packets] = [new PacketFilter(), new Effects(), new Map<string, number>()];
  let counting: string[] = [];
  const send = (count: number): void => {
    for (const name of counting) packets.set(name, (packets.get(name) ?? 0) + count);
  };
  for (const ids of ['a', 'b', 'bc', 'c', 'd', '', 'e', '', '']) {
    const faults = [...ids].map((id) => ({
      id,
      rule: { verdict: 'drop', share: 1 } as const,
      pairs: [['x', 'y'] as const],
    }));
    const batch = filter.batch(faults, []);
    effects.add(filter.read([...packets].map(([name, count]) => `counter ${name} { packets ${count} }`).join()));
    // One packet passes between the listing and the commit.
    send(1);
    counting = [...(batch.match(/(?<=counter name )met\d+/g) ?? [])];
    send(10);
  }
  expect(effects.take()).toEqual({ a: [11, 11], b: [22, 22], c: [22, 22], d: [11, 11], e: [11, 11] });
  expect(packets.size).toBe(2);
});

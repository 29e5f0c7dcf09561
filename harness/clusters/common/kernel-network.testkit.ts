/** Three members and a client around a hub, with faults and a network as on `netns`. It ends with its test. */
import { expect, onTestFinished } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { type KernelFeature, probeKernel } from '../../../nemesis/linux/capabilities.ts';
import { unsupportedFaults } from '../../../nemesis/linux/unsupported.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { GuardianClient } from '../../host/guardian-client.ts';
import { programPath } from '../../host/program-path.ts';
import { HubMulticast } from '../netns/hub-multicast.ts';
import { NamespaceHolder } from '../netns/namespace-holder.ts';
import { type DatagramArrival, SocketPeer } from '../netns/requirements.testkit.ts';
import { addressOf, DEVICE, HUB } from '../netns/star-topology.ts';
import { until } from './context.testkit.ts';
import { KernelFaults } from './kernel-faults.ts';
import { kernelNetworkOf } from './kernel-network.ts';
import { TrafficCounter } from './member-traffic.ts';

const NAMES = ['n1', 'n2', 'n3'];

interface StarOptions {
  readonly rootless: boolean;
  readonly network?: Partial<Plan['network']>;
  readonly faults?: readonly PlannedFault[];
  /** Applies everything in the members' own namespaces, as in containers. Only n2 counts traffic then. */
  readonly asContainers?: boolean;
  readonly without?: KernelFeature;
  /** The hub copies multicast, as for a real system. */
  readonly hasMulticast?: boolean;
}

export async function openStar({ rootless, faults = [], without, asContainers, ...options }: StarOptions) {
  const guard = new GuardianClient();
  const holder = await NamespaceHolder.create({ count: 4, rootless, guard });
  const peers = [0, 1, 2, 3].map((index) => new SocketPeer(holder, index));
  const [one, two, three, client] = peers as [SocketPeer, SocketPeer, SocketPeer, SocketPeer];
  const hub = holder.shell();
  const probed = await probeKernel((script) => hub.run(['unshare', '--net', 'sh'], script));
  const features = new Set([...probed.features].filter((feature) => feature !== without));
  const capabilities = { ...probed, features, ...(asContainers ? {} : { hub: { hosts: peers.length } }) };
  const network = kernelNetworkOf({ faults, network: { latencyMs: 0, jitterMs: 0, ...options.network } }, true);
  const copies = new HubMulticast(hub, NAMES, (name) => addressOf(NAMES.indexOf(name)));
  const kernel = new KernelFaults({
    addresses: new Map(NAMES.map((name, index) => [name, [addressOf(index)]])),
    capabilities,
    network,
    multicast: options.hasMulticast ? await copies.open(capabilities) : undefined,
    seed: 'network',
    expected: faults,
    queueCommand: [process.execPath, programPath('queue.js')],
  });
  const counter = asContainers ? new TrafficCounter(two.shell, 'member', HUB) : new TrafficCounter(hub, 'hub', HUB);
  onTestFinished(async () => {
    await Promise.all([kernel.close(), counter.close(), ...peers.map((peer) => peer.end())]);
    await holder.end();
    await guard.end();
  });
  expect(unsupportedFaults(faults, capabilities, network)).toEqual([]);
  for (const peer of peers) expect(await peer.nextResponse()).toBe('ready');
  if (asContainers)
    for (const [index, name] of NAMES.entries())
      await kernel.open(name, { shell: holder.memberShell(index), receivers: [name] });
  else await kernel.open('the hub', { shell: hub, receivers: NAMES });
  if (network?.uplinks.has('n1'))
    await kernel.open('n1', { shell: one.shell, receivers: [], sender: { name: 'n1', devices: [DEVICE] } });
  await counter.take();
  /** Returns the datagrams that the hub has counted since the last call. */
  const datagrams = async (sender: SocketPeer, receiver: SocketPeer) => {
    const counted = await counter.take();
    return {
      sent: counted?.trafficOf(sender.address).sent.udp?.[0],
      received: counted?.trafficOf(receiver.address).received.udp?.[0],
    };
  };
  return { kernel, hub, one, two, three, client, datagrams };
}

/** Sends datagrams, waits until all have arrived, and returns how long each took in ms. */
export async function delaysOf(from: SocketPeer, to: SocketPeer, count: number): Promise<number[]> {
  const arrived: DatagramArrival[] = [];
  await from.send(to, count);
  await until(async () => arrived.push(...(await to.take())) >= count, `${count} datagrams have arrived`);
  return arrived.map(({ tookMs }) => tookMs);
}

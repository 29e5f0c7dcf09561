/**
 * Sets up the members' network namespaces for a plan, on every backend whose kernel injects the faults: packet rules,
 * delays and uplinks, TCP's congestion control, and the counters of traffic and multicast.
 */

import type { HostsReport, TrafficLine } from '../../../domain/model/history.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { KernelCapabilities } from '../../../nemesis/linux/capabilities.ts';
import type { NamespaceShell } from '../../../nemesis/linux/shell.ts';
import {
  checkNetwork,
  leftToKernel,
  type UnsupportedFault,
  unsupportedFaults,
  unsupportedFaultsError,
} from '../../../nemesis/linux/unsupported.ts';
import { asInjected, type PlannedFault } from '../../../nemesis/registry.ts';
import { CongestionControl } from './congestion-control.ts';
import { KernelFaults, type KernelFaultsOptions, type Namespace } from './kernel-faults.ts';
import { kernelNetworkOf } from './kernel-network.ts';
import { MulticastCounter } from './multicast-counter.ts';
import { SystemTrafficMeter } from './traffic-meter.ts';

/** In an attached cluster, packet rules expire in the kernel this long after the run stops renewing them. */
const LEASE_MS = 20_000;

interface KernelPlan {
  readonly plan: Plan;
  /** hearsay's member program, a real system that hearsay starts, or one that belongs to the user. */
  readonly members: 'program' | 'system' | 'attached';
  readonly capabilities: KernelCapabilities;
}

interface MemberNetworksOptions
  extends KernelPlan,
    Pick<KernelFaultsOptions, 'addresses' | 'companions' | 'servers' | 'multicast' | 'queueCommand'> {
  /** Faults outside the plan that the run may request too. */
  readonly prepareFor?: readonly PlannedFault[] | undefined;
}

interface MemberNamespace extends Pick<Namespace, 'shell' | 'lost'> {
  /** The devices on which the member sends. Without any, it gets no qdiscs. */
  readonly devices: readonly string[];
  /** The addresses from which it sends. Without them, its multicast is not counted. */
  readonly ownAddresses?: readonly string[] | undefined;
}

const networkOf = ({ plan, members }: KernelPlan) => kernelNetworkOf(plan, members === 'system');

/** Throws UnavailableError unless the kernel can apply the plan. The error also lists the faults of `others`. */
export function checkKernel(kernelPlan: KernelPlan, others: readonly UnsupportedFault[] = []): void {
  const { plan, members, capabilities } = kernelPlan;
  const network = networkOf(kernelPlan);
  checkNetwork(asInjected(plan.faults), capabilities, network);
  const faults = leftToKernel(plan.faults, members !== 'program');
  const missing = [...unsupportedFaults(faults, capabilities, network), ...others];
  if (missing.length > 0) throw unsupportedFaultsError(missing);
}

export class MemberNetworks implements AsyncDisposable {
  readonly faults: KernelFaults;
  readonly #options: MemberNetworksOptions;
  /** Undefined in an attached cluster, whose routes stay as they are. */
  readonly congestion: CongestionControl | undefined;
  readonly #multicast = new MulticastCounter();
  readonly #shells = new Map<string, NamespaceShell>();
  #traffic: SystemTrafficMeter | undefined;

  constructor(options: MemberNetworksOptions) {
    const { plan, members, prepareFor = [], ...kernel } = options;
    this.#options = options;
    this.congestion = members === 'attached' ? undefined : new CongestionControl(plan.network.congestionControl);
    this.faults = new KernelFaults({
      ...kernel,
      network: networkOf(options),
      seed: plan.seed,
      expected: leftToKernel([...plan.faults, ...prepareFor], members !== 'program'),
      hasSteps: plan.steps !== undefined,
      leaseMs: members === 'attached' ? LEASE_MS : undefined,
    });
  }

  /** Sets up a namespace that has its member's rules and counters. It replaces an earlier one of that member. */
  async open(member: string, { devices, ownAddresses, ...namespace }: MemberNamespace): Promise<void> {
    const { shell } = namespace;
    await this.congestion?.set(shell);
    if (ownAddresses !== undefined) await this.#multicast.open(member, shell, ownAddresses);
    this.#shells.set(member, shell);
    this.#traffic?.started(member, shell);
    const sender = devices.length === 0 ? undefined : { name: member, devices };
    await this.faults.open(member, { ...namespace, receivers: [member], member, sender });
  }

  /** Sets up a star. All packets cross its hub, which has the rules, but an uplink is on its host's `device`. */
  async openStar(hub: NamespaceShell, hosts: ReadonlyMap<string, NamespaceShell>, device: string): Promise<void> {
    const { members, multicast } = this.#options;
    // The hub drops the multicast that it cannot copy.
    if (members === 'system' && multicast === undefined) await this.#multicast.open('the hub', hub);
    await this.faults.open('the hub', { shell: hub, receivers: [...hosts.keys()] });
    const uplinks = networkOf(this.#options)?.uplinks;
    for (const [name, shell] of hosts) {
      if (uplinks?.has(name))
        await this.faults.open(name, { shell, receivers: [], sender: { name, devices: [device] } });
      await this.congestion?.set(shell);
    }
  }

  /** Reads a member's counters for the last time. Resolves once they no longer use its namespace, and never rejects. */
  async close(member: string): Promise<void> {
    this.#shells.delete(member);
    await Promise.all([this.faults.ending(member), this.#multicast.close(member)]);
  }

  /** Counts a real system's traffic in the namespaces of `open`, earlier and later ones, but not that of its driver. */
  startCounting(channel: string, driverAddresses: readonly string[]): void {
    const { addresses, members } = this.#options;
    const driver = `{ ${driverAddresses.join(', ')} }`;
    this.#traffic = new SystemTrafficMeter(channel, driver, addresses, { countsPairs: members !== 'attached' });
    for (const [member, shell] of this.#shells) this.#traffic.started(member, shell);
  }

  /** See `Backend.countTraffic`. */
  async countTraffic(line: TrafficLine, ageNs: number): Promise<TrafficLine | undefined> {
    return this.#traffic?.withCounts(line, ageNs);
  }

  /** Ends the counting of multicast. */
  async report(): Promise<HostsReport> {
    return { congestionControl: this.congestion?.used, droppedMulticast: await this.#multicast.end() };
  }

  /** Stops the helper programs, which would keep the namespaces alive. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#traffic?.close();
    await this.#multicast.end();
    await this.faults.close();
  }
}

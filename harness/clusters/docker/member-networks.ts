/** The members' network namespaces on `docker`: sets each one up for faults and counting, and keeps its ARP entries. */
import { runsCopies } from '../../../nemesis/copies.ts';
import { type NamespaceShell, shellOfPid } from '../../../nemesis/linux/shell.ts';
import { arpBatch } from '../../../nemesis/linux/twin-rules.ts';
import { asInjected } from '../../../nemesis/registry.ts';
import { isTcpFault } from '../../../nemesis/tcp-fault.ts';
import type { HostsReport } from '../../model/history.ts';
import { isShaped } from '../../model/plans/network.ts';
import type { MemberTask } from '../common/backend.ts';
import { CongestionControl } from '../common/congestion-control.ts';
import type { KernelFaults } from '../common/kernel-faults.ts';
import type { MemberCopies } from '../common/member-copies.ts';
import { MulticastCounter } from '../common/multicast-counter.ts';
import type { TcpFaults } from '../common/tcp-faults.ts';
import type { SystemTrafficMeter } from '../common/traffic-meter.ts';
import { helperCounts, ProcessCounts } from './device-counts.ts';
import { DEVICE, type DockerSetup, type DockerSlot, isDependency, PORT, slotOf } from './docker-setup.ts';
import { ExecShell } from './engine/exec-shell.ts';
import type { Helper } from './engine/sidecar.ts';
import { MAX_DYNAMIC_ARP_MEMBERS, neighbourBatch, sharedAddressBatch } from './hosts/network.ts';
import { awaitReachable } from './hosts/run-hosts.ts';
import type { Placement } from './member-container.ts';

/** What acts in each namespace. */
interface NetworkUsers {
  readonly kernel: KernelFaults;
  readonly copies: MemberCopies;
  readonly tcp: TcpFaults;
  /** Only for a real system. */
  readonly traffic: SystemTrafficMeter | undefined;
}

export class MemberNetworks {
  readonly #setup: DockerSetup;
  readonly #slots: ReadonlyMap<string, DockerSlot>;
  readonly #users: NetworkUsers;
  readonly #congestion: CongestionControl;
  readonly #multicast = new MulticastCounter();

  constructor(setup: DockerSetup, slots: ReadonlyMap<string, DockerSlot>, users: NetworkUsers) {
    this.#setup = setup;
    this.#slots = slots;
    this.#users = users;
    this.#congestion = new CongestionControl(setup.context.plan.network.congestionControl);
  }

  /**
   * Whether the namespace must be set up before the process starts. A real system uses the network as soon as it runs,
   * whereas a protocol's member waits for hearsay.
   */
  isNeededFirst({ member, system, options }: MemberTask): boolean {
    if (system === undefined) return false;
    const { access, context } = this.#setup;
    const { plan, capture } = context;
    const hasDelays = isShaped(plan) && !isDependency(this.#setup, member);
    // A connection keeps the congestion control with which it was opened.
    const changesRoutes = this.#congestion.differsFrom(access.congestionControl);
    const isLaunchedDuringRun = options !== undefined;
    const mayHaveRules =
      isLaunchedDuringRun &&
      asInjected(plan.faults).some((fault) => fault.cuts !== undefined || runsCopies(fault) || isTcpFault(fault));
    const isTwin = this.#users.copies.originalOf(member) !== undefined;
    return hasDelays || changesRoutes || mayHaveRules || isTwin || capture !== undefined;
  }

  /** Sets up a new namespace: through `helper`, or else by entering that of `pid`. */
  async open(placement: Placement, pid: number, helper: Helper | undefined, lost: () => Promise<boolean>) {
    const { kernel, copies, tcp, traffic } = this.#users;
    const { hostAgents, context } = this.#setup;
    const { member } = placement;
    const slot = slotOf(this.#slots, member);
    const shell = helper === undefined ? shellOfPid(pid) : new ExecShell(slot.host.engine, helper.container);
    slot.shell = shell;
    await Promise.all([this.#addStaticArpEntries(slot, shell), awaitReachable(hostAgents, member, placement, PORT)]);
    const shared = copies.sharedAddressOf(member);
    if (shared !== undefined) {
      await shell.run(['nft', '-f', '-'], arpBatch(shared));
      await shell.run(['ip', '-batch', '-'], sharedAddressBatch(shared, slot.address, DEVICE));
    }
    await copies.network.open(member, { shell, lost });
    await tcp.open(member, { shell, lost });
    await this.#congestion.set(shell);
    await context.capture?.open(member, shell);
    if (isDependency(this.#setup, member)) {
      const isTarget = asInjected(context.plan.faults).some(({ server }) => server === member);
      if (isTarget) await kernel.open(member, { shell, receivers: [member], lost });
      return;
    }
    if (traffic !== undefined) await this.#multicast.open(member, shell, [slot.address, shared ?? []].flat());
    await slot.meter.begin(helper === undefined ? new ProcessCounts(pid) : helperCounts(helper));
    traffic?.started(member, shell);
    const sender = { name: member, devices: [DEVICE] };
    await kernel.open(member, { shell, receivers: [member], member, sender, lost });
  }

  applyActiveFaults(member: string): Promise<void> {
    return this.#users.kernel.restarted(member);
  }

  /** Call before the process is stopped, since the counters end with the namespace. Never rejects. */
  async readCounters(member: string): Promise<void> {
    const { copies, tcp } = this.#users;
    const { meter } = slotOf(this.#slots, member);
    await Promise.allSettled([meter.update(), copies.network.refresh(member), tcp.ending(member)]);
  }

  /** Call when the process has exited. Resolves once nothing uses the namespace. */
  async close(member: string): Promise<void> {
    const { kernel, copies, tcp } = this.#users;
    const slot = slotOf(this.#slots, member);
    slot.meter.end();
    slot.shell = undefined;
    copies.network.forget(member);
    tcp.forget(member);
    const { capture } = this.#setup.context;
    await Promise.all([kernel.ending(member), this.#multicast.close(member), capture?.close(member)]);
  }

  /** A container's address goes with it. Static ARP entries keep its peers from learning that, as EHOSTUNREACH. */
  async setHostDown(member: string, isDown: boolean): Promise<void> {
    if (!this.#hasDynamicArp) return;
    const slot = slotOf(this.#slots, member);
    const address = slot.failedAddress ?? slot.address;
    slot.failedAddress = isDown ? address : undefined;
    const update = async ({ shell, process, address: self }: DockerSlot): Promise<void> => {
      const batch = neighbourBatch(self, [address], DEVICE, isDown ? 'permanent' : 'stale');
      await shell?.run(['ip', '-batch', '-'], batch).catch(async (error: unknown) => {
        if (!(await process?.isGone())) throw error;
      });
    };
    await Promise.all([...this.#slots.values()].filter((peer) => peer !== slot).map(update));
  }

  async report(originMs: number): Promise<HostsReport> {
    return {
      congestionControl: this.#congestion.used,
      droppedMulticast: await this.#multicast.end(),
      connections: await this.#users.tcp.connections(originMs),
    };
  }

  /** Stops counting in all namespaces. */
  async end(): Promise<void> {
    await this.#users.traffic?.close();
    await this.#multicast.end();
  }

  /**
   * With static ARP entries a real system would wait much longer for a killed member: only failed ARP reports it
   * unreachable.
   */
  get #hasDynamicArp(): boolean {
    return this.#users.traffic !== undefined && this.#slots.size <= MAX_DYNAMIC_ARP_MEMBERS;
  }

  async #addStaticArpEntries(slot: DockerSlot, shell: NamespaceShell): Promise<void> {
    const addresses = [...this.#slots.values()].flatMap((peer) =>
      this.#hasDynamicArp ? (peer.failedAddress ?? []) : peer.address,
    );
    if (addresses.length > 0) await shell.run(['ip', '-batch', '-'], neighbourBatch(slot.address, addresses, DEVICE));
  }
}

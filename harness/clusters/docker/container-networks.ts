/** The members' network namespaces on `docker`: sets each one up for ARP, faults and counting. */

import type { HostsReport } from '../../../domain/model/history.ts';
import { isShaped } from '../../../domain/model/plans/network.ts';
import { runsCopies } from '../../../nemesis/copies.ts';
import { shellOfPid } from '../../../nemesis/linux/shell.ts';
import { arpBatch } from '../../../nemesis/linux/twin-rules.ts';
import { asInjected } from '../../../nemesis/registry.ts';
import { isTcpFault } from '../../../nemesis/tcp-fault.ts';
import type { MemberTask } from '../common/backend.ts';
import type { MemberCopies } from '../common/member-copies.ts';
import type { MemberNetworks } from '../common/member-networks.ts';
import type { TcpFaults } from '../common/tcp-faults.ts';
import { helperCounts, ProcessCounts } from './device-counts.ts';
import { DEVICE, type DockerSetup, type DockerSlot, isDependency, PORT, slotOf } from './docker-setup.ts';
import { ExecShell } from './engine/exec-shell.ts';
import { type Helper, startHelper } from './engine/sidecar.ts';
import { sharedAddressBatch } from './hosts/network.ts';
import { awaitReachable, type RunHost } from './hosts/run-hosts.ts';
import type { Placement } from './member-container.ts';
import { Neighbours, watchNeighbourTables } from './neighbours.ts';

/** What acts in each namespace. */
interface NetworkUsers {
  readonly networks: MemberNetworks;
  readonly copies: MemberCopies;
  readonly tcp: TcpFaults;
}

export class ContainerNetworks {
  readonly #setup: DockerSetup;
  readonly #slots: ReadonlyMap<string, DockerSlot>;
  readonly #users: NetworkUsers;
  readonly #neighbours: Neighbours;
  #countTableFulls: (() => Promise<number | undefined>) | undefined;

  constructor(setup: DockerSetup, slots: ReadonlyMap<string, DockerSlot>, users: NetworkUsers) {
    this.#setup = setup;
    this.#slots = slots;
    this.#users = users;
    this.#neighbours = new Neighbours(slots, setup.network, setup.channel !== undefined);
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
    const changesRoutes = this.#users.networks.congestion?.differsFrom(access.congestionControl);
    const isLaunchedDuringRun = options !== undefined;
    const mayHaveRules =
      isLaunchedDuringRun &&
      asInjected(plan.faults).some((fault) => fault.cuts !== undefined || runsCopies(fault) || isTcpFault(fault));
    const isTwin = this.#users.copies.originalOf(member) !== undefined;
    return hasDelays || changesRoutes || mayHaveRules || isTwin || capture !== undefined;
  }

  /** Sets up a new namespace: through `helper`, or else by entering that of `pid`. */
  async open(placement: Placement, pid: number, helper: Helper | undefined, lost: () => Promise<boolean>) {
    const { networks, copies, tcp } = this.#users;
    const { hostAgents, context, channel } = this.#setup;
    const { member } = placement;
    const slot = slotOf(this.#slots, member);
    const shell = helper === undefined ? shellOfPid(pid) : new ExecShell(slot.host.engine, helper.container);
    slot.shell = shell;
    const addingEntries = this.#neighbours.open(slot.address, shell).catch(async (error: unknown) => {
      if (!(await lost())) throw error;
    });
    await Promise.all([addingEntries, awaitReachable(hostAgents, member, placement, PORT)]);
    const shared = copies.sharedAddressOf(member);
    if (shared !== undefined) {
      await shell.run(['nft', '-f', '-'], arpBatch(shared));
      await shell.run(['ip', '-batch', '-'], sharedAddressBatch(shared, slot.address, DEVICE));
    }
    await copies.network.open(member, { shell, lost });
    await tcp.open(member, { shell, lost });
    await context.capture?.open(member, shell);
    if (isDependency(this.#setup, member)) {
      await networks.congestion?.set(shell);
      const isTarget = asInjected(context.plan.faults).some(({ server }) => server === member);
      if (isTarget) await networks.faults.open(member, { shell, receivers: [member], lost });
      return;
    }
    await slot.meter.begin(helper === undefined ? new ProcessCounts(pid) : helperCounts(helper));
    const ownAddresses = channel === undefined ? undefined : [slot.address, shared ?? []].flat();
    await networks.open(member, { shell, lost, devices: [DEVICE], ownAddresses });
  }

  /** Sets up the namespace of the driver, which starts before all members. */
  async openDriver(host: RunHost, { container, pid }: Helper): Promise<void> {
    const { access, network, run, hostAgents } = this.#setup;
    const { engine, image } = host;
    // The driver's own container runs the user's adapter, and so has no capabilities.
    const options = { image, run, name: `hearsay-${run}-driver-helper`, network: `container:${container.id}` };
    const helper = access.mode === 'direct' ? undefined : await startHelper(engine, options);
    await this.#neighbours.open(network.driver, helper ? new ExecShell(engine, helper.container) : shellOfPid(pid));
    await helper?.remove();
    const others = [...hostAgents].filter(([other]) => other !== host);
    this.#countTableFulls = await watchNeighbourTables([
      helper ? new ExecShell(engine, container) : shellOfPid(pid),
      ...others.map(([other, agent]) => new ExecShell(other.engine, agent.container)),
    ]);
  }

  applyActiveFaults(member: string): Promise<void> {
    return this.#users.networks.faults.restarted(member);
  }

  /** Call before the process is stopped, since the counters end with the namespace. Never rejects. */
  async readCounters(member: string): Promise<void> {
    const { copies, tcp } = this.#users;
    const { meter } = slotOf(this.#slots, member);
    await Promise.allSettled([meter.update(), copies.network.refresh(member), tcp.ending(member)]);
  }

  /** Call when the process has exited. Resolves once nothing uses the namespace. */
  async close(member: string): Promise<void> {
    const { networks, copies, tcp } = this.#users;
    const slot = slotOf(this.#slots, member);
    slot.meter.end();
    slot.shell = undefined;
    copies.network.forget(member);
    tcp.forget(member);
    const { capture } = this.#setup.context;
    await Promise.all([networks.close(member), capture?.close(member)]);
  }

  setHostDown(member: string, isDown: boolean): Promise<void> {
    return this.#neighbours.setHostDown(member, isDown);
  }

  async report(originMs: number): Promise<HostsReport> {
    return {
      ...(await this.#users.networks.report()),
      connections: await this.#users.tcp.connections(originMs),
      neighbourTableFulls: await this.#countTableFulls?.(),
    };
  }
}

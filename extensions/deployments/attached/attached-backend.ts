/**
 * Backend for a running cluster that belongs to the user. It creates no members: it kills, pauses and restarts the
 * existing ones, or has the platform replace them, and injects packet faults in their network namespaces.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { Termination } from '../../../domain/model/cluster.ts';
import type { TrafficLine } from '../../../domain/model/history.ts';
import type { SystemWith } from '../../../domain/model/systems/system-capabilities.ts';
import { type EnteredNetwork, enterNetwork, QUEUE_COMMAND } from '../../../harness/clusters/agents/injector-client.ts';
import type { Backend, BackendContext, MemberTask } from '../../../harness/clusters/common/backend.ts';
import type { MemberReport } from '../../../harness/clusters/common/control.ts';
import type { DeploymentClocks, MemberEvents, MemberHandle } from '../../../harness/clusters/common/deployment.ts';
import type { KernelFaults } from '../../../harness/clusters/common/kernel-faults.ts';
import { MemberNetworks } from '../../../harness/clusters/common/member-networks.ts';
import type { KernelCapabilities } from '../../../nemesis/linux/capabilities.ts';
import type { NamespaceShell, RunningProgram } from '../../../nemesis/linux/shell.ts';
import { excerpt, InvariantError, UnavailableError } from '../../../util/errors.ts';
import { AttachedProcess, DETACHED } from './attached-process.ts';
import { GracefulStops } from './graceful-stops.ts';
import type { AttachedEndpoint, ClientContainer, ClusterEndpoints } from './member-endpoints.ts';
import type { Driver, Network } from './platform.ts';
import { watchReadiness } from './platform-readiness.ts';
import type { Restoration, RestorationSetup } from './restoration.ts';
import { awaitServer, startIfNeeded } from './server-control.ts';

/** How often to check whether a member that exited is running again. */
const POLL_INTERVAL_MS = 200;

export interface AttachedSetup
  extends RestorationSetup,
    Pick<BackendContext, 'plan'>,
    Pick<ClusterEndpoints<ClientContainer>, 'endpoints' | 'others'> {
  readonly restoration: Restoration;
  readonly capabilities: KernelCapabilities;
  readonly driver: Driver;
  readonly system: SystemWith<'core'>;
  /** Called before the first member is replaced. */
  readonly onReplace?: (() => void) | undefined;
}

interface AttachedSlot {
  /** Current or last known endpoint. */
  endpoint: AttachedEndpoint;
  /** The member was replaced, or came back at another address. */
  hasMoved: boolean;
  /** The current or last process was stopped through the platform, which replaces it if it can. */
  wasStopped?: boolean;
  namespace: EnteredNetwork | undefined;
  bootCount: number;
  /**
   * Delays `ready` until an exit would be detected, so the run cannot start earlier. Undefined after a restart: no
   * delay then.
   */
  reportReady?: ((report: MemberReport) => void) | undefined;
}

export class AttachedBackend implements Backend {
  readonly kind: string;
  readonly enforcesGrace = true;
  readonly faults: KernelFaults;
  readonly clocks: DeploymentClocks | undefined;
  readonly #setup: AttachedSetup;
  readonly #slots: ReadonlyMap<string, AttachedSlot>;
  readonly #networks: MemberNetworks;
  readonly #resources = new AsyncDisposableStack();
  readonly #stops: GracefulStops;
  /** Current addresses of each member. */
  readonly #addresses: Map<string, readonly string[]>;
  /** Container ids batched for the next `platform.replace` call. */
  #pendingReplacements: string[] = [];
  /** Serializes restarts, so that one member cannot take another's address. */
  #restartQueue: Promise<unknown> = Promise.resolve();
  #hasReplaced = false;

  constructor(setup: AttachedSetup) {
    const { session, capabilities, plan, endpoints, others, system, driver } = setup;
    this.#setup = setup;
    this.kind = session.cluster;
    this.clocks = driver.clocks;
    this.#stops = new GracefulStops(session.platform);
    this.#slots = new Map(
      endpoints.map((endpoint) => [endpoint.name, { endpoint, hasMoved: false, namespace: undefined, bootCount: 0 }]),
    );
    const addresses = new Map(endpoints.map((endpoint) => [endpoint.name, endpoint.addresses]));
    this.#addresses = addresses;
    const clientAddressesOf = (member: string): string[] =>
      others.flatMap((client) => (client.pairedMember === member ? client.addresses : []));
    this.#resources.defer(async () => void (await setup.restoration.finish()));
    this.#networks = new MemberNetworks({
      plan,
      members: 'attached',
      capabilities,
      addresses,
      multicast: {},
      queueCommand: QUEUE_COMMAND,
      companions: new Map(endpoints.map(({ name }) => [name, clientAddressesOf(name)])),
    });
    this.faults = this.#resources.use(this.#networks).faults;
    this.#networks.startCounting(system.name, driver.addresses);
  }

  /** Prepares the network namespaces of all members, and of the client containers that are partitioned with them. */
  async prepareNetworks(): Promise<void> {
    await Promise.all([...this.#slots.values()].map((slot) => this.#prepareNetwork(slot)));
    // A client that shares a member's network namespace is covered by that member's rules.
    const clients = this.#setup.others.filter(({ sharesNetworkWith }) => sharesNetworkWith === undefined);
    for (const { name, id, pairedMember } of clients) {
      const namespace = await this.#enterNetwork(id).catch(async (error: unknown) => {
        // A client that has exited since discovery needs no partitioning.
        if (await this.#isUp(id)) throw error;
      });
      if (namespace === undefined) continue;
      const lost = () => this.#isLost(id);
      await this.faults.open(`client ${name}`, { shell: namespace.shell, receivers: [pairedMember], lost });
    }
  }

  /** Shells in the members' network namespaces, after `prepareNetworks`. */
  get shells(): ReadonlyMap<string, NamespaceShell> {
    return new Map([...this.#slots].flatMap(([name, { namespace }]) => (namespace ? [[name, namespace.shell]] : [])));
  }

  addressOf(member: string): ReturnType<Backend['addressOf']> {
    const { endpoint } = this.#slot(member);
    const forwarded = this.#setup.driver.forwardedPorts?.get(member);
    if (forwarded === undefined) return { host: endpoint.address, port: 0, remote: endpoint };
    const { address, port, prefix, ifRefused } = endpoint;
    const addresses = [forwarded.address, ...endpoint.addresses];
    const remote = { ...forwarded, prefix, ifRefused, addresses, among: { address, port } };
    return { host: address, port: 0, remote };
  }

  /**
   * Batches simultaneous replacements, as in an upgrade. If the platform refuses, the run reports a fault without
   * effect.
   */
  replace(member: string): void {
    const slot = this.#slot(member);
    // Deleting it again would shorten the grace period of its other containers, or hit its successor.
    if (slot.wasStopped === true) return;
    this.#markReplaced(slot);
    if (this.#pendingReplacements.push(slot.endpoint.id) > 1) return;
    setImmediate(() => {
      this.#setup.session.platform.replace?.(this.#pendingReplacements).catch(() => undefined);
      this.#pendingReplacements = [];
    });
  }

  /**
   * Waits for members that were replaced or changed address, refreshes their addresses, and returns whether there were
   * any. A member that fails to restart is ignored.
   */
  async awaitMoved(): Promise<boolean> {
    const { session, control } = this.#setup;
    const { platform } = session;
    await this.#stops.settled();
    const moved = [...this.#slots.values()].filter(({ hasMoved }) => hasMoved);
    await Promise.all(
      moved.map(async (slot) => {
        await awaitServer(platform, control, slot.endpoint).catch(() => undefined);
        const { network } = (await platform.inspect(slot.endpoint.id).catch(() => undefined)) ?? {};
        if (network !== undefined) this.#updateAddresses(slot, network);
      }),
    );
    return moved.length > 0;
  }

  async startDriver(): Promise<RunningProgram> {
    const { driver, injectors } = this.#setup;
    const ended = Promise.race([driver.program.ended, ...(injectors === undefined ? [] : [injectors.lost])]);
    return { ...driver.program, ended };
  }

  rejoinFailed(reason: string): void {
    this.#setup.restoration.report(`replaced members have not rejoined (${reason})`);
    this.#setup.guard.forceCleanup();
  }

  start({ member, life, boot, log }: MemberTask, events: MemberEvents): MemberHandle {
    const slot = this.#slot(member);
    // Members are already running for their first boot.
    const isRestart = life > 1 || boot > 1;
    let onRestarted: () => void = () => undefined;
    const addressKnown = isRestart ? new Promise<void>((resolve) => (onRestarted = resolve)) : undefined;
    const { session, control } = this.#setup;
    const acquire = async () => {
      if (isRestart) await this.#restart(slot).then(onRestarted);
      return control.acquire(slot.endpoint);
    };
    const bootNumber = ++slot.bootCount;
    slot.wasStopped = false;
    let hasEnded = false;
    const ended: MemberEvents['ended'] = (exitReason, details) => {
      hasEnded = true;
      events.ended(exitReason, details);
      if (exitReason !== DETACHED) void this.#awaitExternalRestart(slot, bootNumber, events);
    };
    const process = new AttachedProcess(session.platform, slot.endpoint, log, { ...events, ended }, acquire);
    slot.reportReady = isRestart ? undefined : (report) => void process.acquired.then(() => events.report(report));
    const terminate = (termination: Termination): void =>
      process.whileRunning(() => this.#stop(slot, termination, events));
    const { steps, faults } = this.#setup.plan;
    const hasChainedFaults = steps !== undefined || faults.some(({ after }) => after !== undefined);
    const isChecked = (isRestart || hasChainedFaults) && slot.endpoint.isReady !== undefined;
    const watch = (onChange: (isReady: boolean) => void): void =>
      void watchReadiness(session.platform, slot.endpoint.id, onChange, () => hasEnded || this.#resources.disposed);
    return Object.assign(process, { addressKnown, terminate, watchProbes: isChecked ? watch : undefined });
  }

  enrichReport(member: string, report: MemberReport): MemberReport | undefined {
    const { reportReady } = this.#slot(member);
    if (report.type !== 'ready' || reportReady === undefined) return report;
    reportReady(report);
    return undefined;
  }

  countTraffic(line: TrafficLine, ageNs: number): Promise<TrafficLine | undefined> {
    return this.#networks.countTraffic(line, ageNs);
  }

  close(): Promise<void> {
    return this.#resources.disposeAsync();
  }

  #markReplaced(slot: AttachedSlot): void {
    if (!this.#hasReplaced) this.#setup.onReplace?.();
    this.#hasReplaced = true;
    slot.hasMoved = true;
  }

  /** If the platform refuses, the run aborts: its history already has the member as terminating. */
  #stop(slot: AttachedSlot, { graceMs, suspendGrace }: Termination, events: MemberEvents): void {
    const { platform } = this.#setup.session;
    const { id, name } = slot.endpoint;
    if (slot.wasStopped === true) return;
    slot.wasStopped = true;
    if (platform.replace !== undefined) this.#markReplaced(slot);
    const stopped = this.#stops.stop(id, graceMs, suspendGrace);
    this.#setup.restoration.waitFor(stopped);
    stopped.catch((error: unknown) => {
      const hint = `${platform.hooks === undefined ? 'allow it' : 'fix that'}, or leave out --rollout and --replace`;
      events.lost?.(
        new UnavailableError(`the request to stop ${name} failed`, excerpt(platform.reasonOf(error)), hint),
      );
    });
  }

  #slot(member: string): AttachedSlot {
    const slot = this.#slots.get(member);
    if (slot === undefined) throw new InvariantError(`the plan has no member ${member}`);
    return slot;
  }

  async #isUp(id: string): Promise<boolean> {
    return (await this.#setup.session.platform.inspect(id).catch(() => undefined))?.state === 'running';
  }

  /** Whether a command may have failed because the container or its injector is gone. */
  async #isLost(id: string): Promise<boolean> {
    return !(await this.#isUp(id)) || this.#setup.injectors?.hasLost === true;
  }

  /** Polls a member that has exited, and reports if the platform or the user restarts it. */
  async #awaitExternalRestart(slot: AttachedSlot, boot: number, events: MemberEvents): Promise<void> {
    const { control } = this.#setup;
    while (!this.#resources.disposed && slot.bootCount === boot) {
      if ((await this.#isUp(slot.endpoint.id)) && (await control.isRunning(slot.endpoint).catch(() => false))) {
        events.restartedExternally?.();
        return;
      }
      await delay(POLL_INTERVAL_MS);
    }
  }

  /** Resolves once the member's server is running, its addresses are known, and its network is ready for faults. */
  async #restart(slot: AttachedSlot): Promise<void> {
    const { session, control, injectors } = this.#setup;
    const { platform } = session;
    const { endpoint } = slot;
    await this.#stops.settled(endpoint.id);
    const started = this.#restartQueue.then(() => startIfNeeded(platform, endpoint));
    this.#restartQueue = started.catch(() => undefined);
    await started;
    await awaitServer(platform, control, endpoint, () => injectors?.hasLost === true);
    const { network } = (await platform.inspect(endpoint.id)) ?? {};
    if (network !== undefined) this.#updateAddresses(slot, network);
    await this.#prepareNetwork(slot).catch(async (error: unknown) => {
      if (await this.#isUp(endpoint.id)) throw error;
      // Report this as the member's failure, not the harness's.
      throw new Error('it exited immediately after the restart');
    });
  }

  /** Points faults, traffic counters and the driver at the member's current addresses. */
  #updateAddresses(slot: AttachedSlot, network: Network): void {
    const { endpoint } = slot;
    const all = Object.values(network.addresses);
    if (all.every((address) => endpoint.addresses.includes(address))) return;
    const [networkName = ''] =
      Object.entries(endpoint.network.addresses).find(([, address]) => address === endpoint.address) ?? [];
    const address = network.addresses[networkName] ?? endpoint.address;
    const addresses = [address, ...all.filter((other) => other !== address)];
    slot.endpoint = { ...endpoint, network, address, addresses };
    slot.hasMoved = true;
    // Platforms reuse addresses, so remove these from any member that had them before.
    const isKept = (other: string): boolean => !addresses.includes(other);
    for (const [name, previous] of this.#addresses) this.#addresses.set(name, previous.filter(isKept));
    this.#addresses.set(endpoint.name, addresses);
    this.faults.moved(endpoint.name);
  }

  async #enterNetwork(id: string): Promise<EnteredNetwork | undefined> {
    const target = await this.#setup.injectors?.target(id);
    return target && enterNetwork(target);
  }

  /** Prepares a running member's network namespace for packet faults. */
  async #prepareNetwork(slot: AttachedSlot): Promise<void> {
    const { name, id, addresses, sharesNetworkWith } = slot.endpoint;
    // Rules in a shared namespace would also affect other members or the host.
    if (sharesNetworkWith !== undefined) return;
    const namespace = await this.#enterNetwork(id);
    // A pod keeps its network namespace, including the rules, across a restart.
    if (namespace === undefined || namespace.id === slot.namespace?.id) return;
    slot.namespace = namespace;
    const { shell } = namespace;
    const devices = this.#setup.capabilities.features.has('netem') ? await devicesOf(shell, addresses) : [];
    await this.#networks.open(name, {
      shell,
      devices,
      lost: async () => slot.namespace !== namespace || (await namespace.isGone()) || (await this.#isLost(id)),
    });
  }
}

/** Returns the network devices that have these addresses. */
async function devicesOf(shell: NamespaceShell, addresses: readonly string[]): Promise<readonly string[]> {
  const lines = (await shell.run(['ip', '-o', '-4', 'addr'], '')).split('\n');
  const matching = lines.filter((line) => addresses.some((address) => line.includes(` ${address}/`)));
  return [...new Set(matching.flatMap((line) => line.split(/\s+/)[1] ?? []))];
}

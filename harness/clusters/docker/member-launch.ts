/**
 * Launches one process of a member, with its helper containers, and removes them when it has ended.
 *
 * Either of two containers creates the member's network namespace. Usually the member's own does, and hearsay sets the
 * namespace up once the process runs. If rules must be there before its first packet, a helper creates the namespace,
 * and the member's container joins it.
 */
import type Docker from 'dockerode';
import { watchAgent } from '../agents/last-alive.ts';
import type { MemberTask } from '../common/backend.ts';
import type { MemberEvents } from '../common/deployment.ts';
import { localClock, type ProcessClocks, shiftsWallClock, type WallClocks } from '../common/kernel-faults.ts';
import type { MemberCopies } from '../common/member-copies.ts';
import type { SystemLimits } from '../common/system-limits.ts';
import type { LogFiles } from '../diagnostics/log-files.ts';
import { agentUsageReader } from '../usage/agent-usage.ts';
import { usageReader } from '../usage/usage-reader.ts';
import type { ContainerNetworks } from './container-networks.ts';
import type { DockerSetup, DockerSlot } from './docker-setup.ts';
import {
  type ContainerHooks,
  ContainerProcess,
  retryWhileAddressInUse,
  type StartedContainer,
} from './engine/container-process.ts';
import { removeContainer } from './engine/engine.ts';
import { clockShifterIn, type Helper, PROCESS_CAPABILITIES, startHelper } from './engine/sidecar.ts';
import { NO_EXTERNAL_DNS } from './hosts/network.ts';
import { checkAddresses, type Placement, withStaticAddress } from './member-container.ts';
import { putFiles, workingDirectoryOf } from './system-container.ts';

/** The parts of the backend that all launches share. */
export interface LaunchServices {
  readonly setup: DockerSetup;
  readonly networks: ContainerNetworks;
  readonly copies: MemberCopies;
  readonly logFiles: LogFiles;
  readonly wallClocks: WallClocks | undefined;
  readonly processClocks: ProcessClocks | undefined;
  readonly systemLimits: SystemLimits | undefined;
}

export interface LaunchRequest {
  readonly task: MemberTask;
  readonly events: MemberEvents;
  readonly slot: DockerSlot;
  readonly placement: Placement;
  /** The life whose directory the process gets. For a twin, that is a life of its original. */
  readonly life: number;
  /** Whether a helper creates the network namespace. */
  readonly isHelperFirst: boolean;
}

export const helperNameOf = ({ name }: Placement): string => `${name}-helper`;

export class MemberLaunch implements ContainerHooks {
  readonly #services: LaunchServices;
  readonly #request: LaunchRequest;
  #process: ContainerProcess | undefined;
  /** The helper that created the network namespace. It is removed last. */
  #namespaceOwner: Helper | undefined;
  /** The helpers that joined a namespace of the member's container. */
  readonly #guests: Promise<Helper | undefined>[] = [];
  /** The guest in the member's pid namespace. The kernel kills it when the member exits. */
  #pidHelper: Helper | undefined;
  #localPid: number | undefined;

  constructor(services: LaunchServices, request: LaunchRequest) {
    this.#services = services;
    this.#request = request;
  }

  /** The process calls the hooks below, in their order. */
  start(settings: Docker.ContainerCreateOptions): ContainerProcess {
    const { task, events, placement } = this.#request;
    const watched = this.#services.copies.watch(task.member, {
      ...events,
      ended: (exitReason, details) => {
        this.#release();
        events.ended(exitReason, details);
      },
    });
    this.#process = new ContainerProcess(placement.host.engine, settings, task.log, watched, this);
    return this.#process;
  }

  async creating(): Promise<void> {
    await this.#services.copies.prepareDirectory(this.#request.task);
    if (this.#request.isHelperFirst) await this.#createNamespace();
  }

  async created(container: Docker.Container): Promise<void> {
    const { copies, logFiles, systemLimits } = this.#services;
    const { task, slot, life } = this.#request;
    const { member, system, log } = task;
    await slot.removed;
    if (system === undefined) return;
    const put = (): Promise<void> => putFiles(container, life, system.command);
    await (systemLimits?.disks.get(member)?.prepare(log, put) ?? put());
    await copies.connect(task);
    logFiles.follow(task, member, workingDirectoryOf(life));
  }

  starting(): void {
    this.#services.wallClocks?.launching(this.#request.task.member);
  }

  async started(started: StartedContainer): Promise<void> {
    const { task, slot, placement, isHelperFirst } = this.#request;
    if (!isHelperFirst) checkAddresses(placement.address, started.networks[placement.network]);
    this.#services.wallClocks?.launching(task.member, started.startedAtMs);
    slot.container = started.container;
    if (this.#isLocal) this.#attachLocally(started);
    if (!isHelperFirst) await this.#adoptNamespace(started);
    if (!this.#isLocal) await this.#attachThroughHelper(started);
  }

  beforeStop(): Promise<void> {
    return this.#services.networks.readCounters(this.#request.task.member);
  }

  localPid(): number | undefined {
    return this.#localPid;
  }

  watchRemotely(): (() => number | undefined) | undefined {
    return this.#pidHelper && watchAgent(this.#pidHelper.agent);
  }

  /** Whether this process can enter the containers' namespaces, and see their processes. */
  get #isLocal(): boolean {
    return this.#services.setup.access.mode === 'direct';
  }

  readonly #isGone = async (): Promise<boolean> => (await this.#process?.isGone()) ?? false;

  /** Starts a helper at the member's address, and sets up its network namespace. */
  async #createNamespace(): Promise<void> {
    const { copies, networks } = this.#services;
    const { slot, placement } = this.#request;
    const { member, network, address } = placement;
    await slot.removed;
    const original = copies.originalOf(member);
    const shared = copies.sharedAddressOf(member);
    const identity = { Hostname: original ?? member, ...withStaticAddress(placement, {}) };
    const hosts = shared === undefined ? undefined : [`${original}:${shared}`];
    const options = { ...this.#helperOptions, network, member: identity, hosts, dns: NO_EXTERNAL_DNS };
    const owner = await retryWhileAddressInUse(() => startHelper(placement.host.engine, options));
    this.#namespaceOwner = owner;
    checkAddresses(address, owner.networks[network]);
    await networks.open(placement, owner.pid, this.#isLocal ? undefined : owner, this.#isGone);
    await networks.applyActiveFaults(member);
  }

  /** Sets up the network namespace of the member's running container. */
  async #adoptNamespace({ container, pid }: StartedContainer): Promise<void> {
    const { placement } = this.#request;
    const helper = this.#isLocal
      ? undefined
      : await startHelper(placement.host.engine, { ...this.#helperOptions, network: `container:${container.id}` });
    if (helper !== undefined) this.#guests.push(Promise.resolve(helper));
    await this.#services.networks.open(placement, pid, helper, this.#isGone);
  }

  get #helperOptions() {
    const { placement } = this.#request;
    const capabilities = this.#services.setup.context.capture && ['NET_ADMIN', 'NET_RAW'];
    return { image: placement.host.image, run: placement.run, name: helperNameOf(placement), capabilities };
  }

  /** Guards and measures the process, and lets faults shift its clock. */
  #attachLocally({ container, pid }: StartedContainer): void {
    const { setup, processClocks } = this.#services;
    const { task, events } = this.#request;
    // With this pid, the guardian can kill the process even while it is stopped.
    this.#localPid = pid;
    setup.context.guard.watch(pid);
    processClocks?.launched(task.member, localClock(pid), this.#ended);
    events.measurable?.(usageReader({ ...this.#usageSource(container), pid }));
  }

  /**
   * Measures the process, and lets faults shift its clock, from a helper in its pid namespace. The helper for the
   * network cannot do this too: a rootless engine never reports the end of commands that die with another container's
   * processes.
   */
  async #attachThroughHelper({ container, pid }: StartedContainer): Promise<void> {
    const { setup, processClocks } = this.#services;
    const { task, events, placement } = this.#request;
    const starting = startHelper(placement.host.engine, {
      ...this.#helperOptions,
      name: `${helperNameOf(placement)}-pid`,
      network: 'none',
      processes: `container:${container.id}`,
      capabilities: PROCESS_CAPABILITIES,
    });
    const settled = starting.catch(() => undefined);
    this.#guests.push(settled);
    void settled.then((helper) => {
      this.#pidHelper = helper;
      if (helper !== undefined)
        events.measurable?.(agentUsageReader(helper.agent, { ...this.#usageSource(container), pid: 1 }));
    });
    if (task.system !== undefined && setup.context.plan.faults.some(shiftsWallClock)) {
      const clock = { pid, shift: clockShifterIn(await starting), isGone: this.#isGone };
      processClocks?.launched(task.member, clock, this.#ended);
    }
    // Time zero waits for the helper, but a restart must not take longer because it is measured.
    if (task.options === undefined) await settled;
  }

  get #ended(): Promise<void> {
    return (this.#process as ContainerProcess).ended;
  }

  #usageSource({ id }: Docker.Container) {
    const { task, life } = this.#request;
    // The volume of a protocol's member holds only hearsay's journal.
    const files = task.system && { directory: workingDirectoryOf(life), countsVolumes: true };
    return { ...files, container: id };
  }

  /** After the exit, reads the last counters, and then removes the helpers. The member's next launch waits for that. */
  #release(): void {
    const { setup, networks } = this.#services;
    const { task, slot } = this.#request;
    if (this.#localPid !== undefined) setup.context.guard.release(this.#localPid);
    const { container } = slot;
    slot.container = undefined;
    const closed = networks.close(task.member);
    if (this.#guests.length === 0 && this.#namespaceOwner === undefined) return;
    // Podman keeps a container, and its address, while another shares its namespaces.
    slot.removed = closed.then(async () => {
      await Promise.all(this.#guests.map(async (helper) => (await helper)?.remove()));
      if (container !== undefined) await removeContainer(container).catch(() => undefined);
      await this.#namespaceOwner?.remove();
    });
  }
}

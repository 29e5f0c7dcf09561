/**
 * Starts the members' processes and handles their exits. A process is first spawned and configured, and is sent the
 * `start` command later. Nothing is restarted unless the director asks for it.
 */
import type { StartOptions } from '../../../domain/model/cluster.ts';
import { directoryOf, needsKeys, privateKeyOf } from '../../../domain/model/plans/keys.ts';
import { uplinkByMember } from '../../../domain/model/plans/network.ts';
import { nonMemberNamesOf } from '../../../domain/model/plans/non-members.ts';
import { neighboursOf } from '../../../domain/model/plans/overlay.ts';
import { type Discovery, seedsOf } from '../../../domain/model/plans/seeds.ts';
import { channelAt, firstVersionOf } from '../../../domain/model/plans/upgrade.ts';
import { InvariantError, UnavailableError } from '../../../util/errors.ts';
import { quoteOutput } from '../../../util/mask.ts';
import type { ReadUsage } from '../usage/usage-reader.ts';
import { type ControllerCommand, type InitCommand, type PeerAddress, pairKey } from './control.ts';
import type { Address, EndDetails } from './deployment.ts';
import type { FaultChanges } from './fault-changes.ts';
import { Boot, type MemberSlot } from './member-boot.ts';
import type { RunState } from './run-state.ts';

export class MemberSupervisor {
  readonly #run: RunState;
  readonly #changes: FaultChanges;
  readonly #slots = new Map<string, MemberSlot>();
  readonly #usageReaders = new WeakMap<Boot, ReadUsage>();
  #discovery: Discovery | undefined;

  constructor(run: RunState, changes: FaultChanges) {
    this.#run = run;
    this.#changes = changes;
    const { plan, dependencies } = run.setup;
    for (const name of [...plan.members.map((member) => member.name), ...nonMemberNamesOf(plan, dependencies)]) {
      this.#slots.set(name, { name, address: undefined, boot: undefined, pendingStart: undefined });
    }
  }

  get names(): string[] {
    return [...this.#slots.keys()];
  }

  /** The boots whose processes have not exited, including those that are only prepared. */
  get boots(): Boot[] {
    return [...this.#slots.values()].flatMap(({ boot }) => (boot === undefined ? [] : [boot]));
  }

  get peers(): PeerAddress[] {
    return [...this.#slots.values()].flatMap(({ address }) => (address === undefined ? [] : [address]));
  }

  slotOf(member: string): MemberSlot {
    const slot = this.#slots.get(member);
    if (slot === undefined) throw new InvariantError(`the plan has no member ${member}`);
    return slot;
  }

  startedBoot(member: string): Boot | undefined {
    const boot = this.slotOf(member).boot;
    return boot?.started ? boot : undefined;
  }

  async readUsage(boot: Boot, only?: 'demand'): ReturnType<ReadUsage> {
    return this.#usageReaders.get(boot)?.(only);
  }

  sendToRunning(command: ControllerCommand): void {
    for (const { boot } of this.#slots.values()) if (boot?.running) boot.process.send(command);
  }

  /** Sends the results of seed lookups to the running members, and to each member that starts later. */
  setDiscovery(discovery: Discovery): void {
    this.#discovery = discovery;
    this.sendToRunning({ type: 'discovery', discovery });
  }

  /** Launches a process for the member, and sends it the `init` command. */
  spawn(slot: MemberSlot, life: number, number: number, restore: boolean, options?: StartOptions): Boot {
    const run = this.#run;
    const { plan, events, deployment, guard } = run.setup;
    if (options?.address !== undefined) deployment.takeAddress?.(slot.name, options.address);
    const address = deployment.addressOf(slot.name);
    const version = options?.version ?? firstVersionOf(plan, slot.name);
    const { activeFaults } = run;
    const launched = { member: slot.name, version, life, boot: number, restore, options, activeFaults };
    let readUsage: ReadUsage = async () => undefined;
    const handle = deployment.launch(launched, {
      report: (report) => run.guarded(() => boot.onReport(report)),
      ended: (exitStatus, details) => run.guarded(() => this.#onExit(slot, boot, exitStatus, details)),
      restartedExternally: () => run.guarded(() => events.returned?.(slot.name)),
      garbled: (line) => {
        const reason = `it wrote a line that is not a report: ${quoteOutput(line, 200)}`;
        boot.ready({ reason, portInUse: undefined });
        // While the member is only being prepared, open-real.ts handles the failure.
        if (boot.started) run.fail(new InvariantError(`member ${slot.name}: ${reason}`));
      },
      lost: (infraError) => {
        boot.ready({ reason: infraError.message, portInUse: undefined });
        if (boot.started) run.fail(infraError);
      },
      measurable: (read) => (readUsage = read),
      elapsedSince: (time) => run.clock.now() - time,
    });
    const boot: Boot = new Boot(run, slot, life, number, handle);
    slot.boot = boot;
    this.#usageReaders.set(boot, (only) => readUsage(only));
    if (boot.process.pid !== undefined) guard.watch(boot.process.pid);
    const init = this.#initCommand(slot, boot, address, restore);
    const channels = init.channels.map((channel) => channelAt(channel, version));
    boot.process.send({ ...init, channels, ...(version === 'new' && { isNewVersion: true }) });
    return boot;
  }

  /** Starts the protocols of a spawned process, after the active kernel faults, if any, have been applied to it. */
  start(slot: MemberSlot, boot: Boot, options: StartOptions | undefined): void {
    const run = this.#run;
    boot.started = true;
    const seeds = options?.seeds;
    const requestedAtNs = run.clock.cachedNow();
    if (run.setup.deployment.faults === undefined) this.#startProtocols(slot, boot, seeds, requestedAtNs);
    else {
      // Kernel faults are tied to the member's namespace, which may be new after a restart.
      void boot.readiness.then((failure) => {
        if (failure !== undefined || slot.boot !== boot) return;
        this.#changes.restarted(slot.name, () => {
          if (slot.boot === boot && !run.isShuttingDown) this.#startProtocols(slot, boot, seeds, requestedAtNs);
        });
      });
    }
  }

  #initCommand(slot: MemberSlot, boot: Boot, address: Address, restore: boolean): InitCommand {
    const { plan, cluster, secret, deployment } = this.#run.setup;
    const roster = plan.members.map((member) => member.name);
    const signing = needsKeys(plan)
      ? { privateKey: privateKeyOf(plan.seed, slot.name), directory: Object.fromEntries(directoryOf(plan.members)) }
      : undefined;
    return {
      type: 'init',
      name: slot.name,
      life: boot.life,
      boot: boot.number,
      roster,
      hasFormed: plan.hasFormed,
      neighbours: neighboursOf(plan, slot.name),
      baseLinks: plan.network.links,
      uplinkBitsPerSecond: uplinkByMember(plan).get(slot.name),
      channels: plan.channels,
      seed: plan.seed,
      cluster,
      keys: Object.fromEntries(roster.map((peer) => [peer, pairKey(secret, slot.name, peer)])),
      signing,
      stateFile: deployment.stateFile(slot.name, boot.life),
      restore,
      host: address.host,
      // A restarted member keeps its port, so that its peers can still reach it.
      port: address.port ?? slot.address?.port,
    };
  }

  #startProtocols(slot: MemberSlot, boot: Boot, seeds: readonly string[] | undefined, requestedAtNs: number): void {
    const { setup, clock } = this.#run;
    const offset = setup.deployment.clocks?.offsetOf(slot.name);
    boot.running = true;
    boot.process.send({ type: 'peers', peers: this.peers });
    boot.process.send({ type: 'faults', ...this.#changes.current });
    if (this.#discovery !== undefined) boot.process.send({ type: 'discovery', discovery: this.#discovery });
    boot.process.send({
      type: 'start',
      originNs: String((clock.origin?.monotonicNs ?? 0n) + (offset?.monotonicNs ?? 0n)),
      originWallMs: (clock.origin?.wallMs ?? 0) + (offset?.wallMs ?? 0),
      sinceNs: requestedAtNs,
      seeds: seeds ?? seedsOf(slot.name, setup.plan.members, new Set()),
    });
  }

  #onExit(slot: MemberSlot, boot: Boot, exitStatus: string, { infraError, agoMs = 0 }: EndDetails = {}): void {
    const run = this.#run;
    const { events, deployment, guard } = run.setup;
    if (boot.process.pid !== undefined) guard.release(boot.process.pid);
    slot.boot = undefined;
    const reason = boot.exitReason ?? boot.failure?.reason ?? exitStatus;
    boot.ready(boot.failure ?? { reason, portInUse: undefined, infraError, hasExited: true });
    if (
      infraError !== undefined &&
      boot.exitReason === undefined &&
      !run.isShuttingDown &&
      run.setup.dependencies?.some(({ name }) => name === slot.name)
    ) {
      for (const other of this.boots) other.ready({ reason, infraError });
      run.end(infraError);
    }
    // A process that exits before it was started does not count as a boot; the member's start spawns a new one.
    if (run.isShuttingDown || !boot.started) return;
    if (boot.exitReason === undefined && boot.failure?.portInUse !== undefined) {
      // Another program took the port while the member was down. The member is not at fault, but the run must abort.
      const message = `another process took port ${boot.failure.portInUse} while member ${slot.name} was down`;
      run.fail(new UnavailableError(message, undefined, 'retry with fewer concurrent runs'));
      return;
    }
    if (boot.exitReason === undefined && infraError !== undefined) {
      run.fail(infraError);
      return;
    }
    if (boot.moves) deployment.replace?.(slot.name, undefined);
    // The process may have exited before the run began.
    const time = Math.max(0, run.clock.now() - agoMs * 1e6);
    events.down(slot.name, boot.life, time, boot.exitReason !== undefined, reason);
    const next = slot.pendingStart;
    slot.pendingStart = undefined;
    next?.();
  }
}

/**
 * A system in the simulator. As on a real backend, processes run below and the driver reports on them from outside: a
 * member is up when it first responds, and time zero is when all list each other. The simulator's own clock is ahead of
 * the run's by that warm-up.
 */

import type {
  Cluster,
  ClusterEvents,
  ClusterOptions,
  PollScope,
  StartOptions,
  Termination,
} from '../../../../domain/model/cluster.ts';
import type { TrafficLine } from '../../../../domain/model/history.ts';
import type { Inspection } from '../../../../domain/model/plans/idle.ts';
import type { Discovery } from '../../../../domain/model/plans/seeds.ts';
import { hasStoredKeys, plannedStoredKeys } from '../../../../domain/model/plans/stored-keys.ts';
import { firstVersionOf } from '../../../../domain/model/plans/upgrade.ts';
import { describeExitReason } from '../../../../domain/model/recorded/exit-reason.ts';
import type { AnySystem } from '../../../../domain/model/system.ts';
import { type SystemWith, startupOf } from '../../../../domain/model/systems/system-capabilities.ts';
import { toUserError } from '../../../../harness/adapters/adapter-errors.ts';
import { startFailure } from '../../../../harness/adapters/driver/check-system-plan.ts';
import type { PreloadResponse } from '../../../../harness/adapters/driver/preload.ts';
import { stateOf } from '../../../../harness/adapters/driver/process-state.ts';
import type { DriverReport } from '../../../../harness/adapters/driver/run-driver.ts';
import { explainExit, SystemMembers } from '../../../../harness/adapters/driver/system-members.ts';
import type { ControllerCommand, MemberReport } from '../../../../harness/clusters/common/control.ts';
import { forwardReport } from '../../../../harness/clusters/common/forward-report.ts';
import { SimCluster, type SimOptions } from '../../../../harness/clusters/sim/sim.ts';
import { parseIp } from '../../../../harness/clusters/sim/sim-addresses.ts';
import type { Data, Probe } from '../../../../impl/protocol.ts';
import type { EffectCounts } from '../../../../nemesis/contract/effects.ts';
import { hitsColdStart } from '../../../../nemesis/discovery.ts';
import { addedBy, type PlannedFault } from '../../../../nemesis/registry.ts';
import { FIRST_MEMBER_IP } from '../network/sim-network.ts';
import { AdapterSandbox } from './adapter-sandbox.ts';
import type { AdapterScripts } from './adapter-scripts.ts';
import { createDial } from './client-streams.ts';
import { type Programs, SystemProcesses } from './system-processes.ts';

export interface LoadedSystem {
  readonly system: AnySystem;
  readonly scripts: AdapterScripts;
  readonly programs: Programs;
}

/** One process of a member. */
interface Boot {
  readonly id: string;
  readonly member: string;
  readonly life: number;
  readonly number: number;
  /** The driver has found it ready. */
  isReady: boolean;
  /** The director has started it. The initial members run before that. */
  isStarted: boolean;
  /** Why the driver gave up on it, if it did. */
  failure?: string;
}

const ignore = (): void => undefined;
/** The adapter's console output goes where the members' logs do. No member can have this name. */
const ADAPTER_LOG = '_adapter';

export class SystemCluster implements Cluster {
  readonly kind = 'sim';
  readonly #system: SystemWith<'guarantees' | 'lifecycle'>;
  readonly #options: ClusterOptions;
  readonly #sim: SimCluster;
  readonly #processes: SystemProcesses;
  readonly #members: SystemMembers;
  readonly #driver: AdapterSandbox;
  /** By member. */
  readonly #boots = new Map<string, Boot>();
  #activeFaults: readonly PlannedFault[] = [];
  /** Time zero on the simulator's clock. Undefined during the warm-up. */
  #originNs: number | undefined;
  #startProblem: string | undefined;
  #isPreloaded = false;

  /** Forms the cluster. Throws a UserError if that fails. */
  constructor({ system, scripts, programs }: LoadedSystem, options: ClusterOptions, simOptions: SimOptions) {
    this.#system = system;
    this.#options = options;
    this.#processes = new SystemProcesses(system, programs);
    const events: ClusterEvents = {
      up: ignore,
      reply: ignore,
      observe: ignore,
      view: ignore,
      failed: ignore,
      down: (member, _life, _time, expected, reason) => this.#onExit(member, expected, reason),
      paused: (member) => options.events.paused(member, this.now()),
      traffic: (line) => this.#onTraffic(line),
    };
    const sim = new SimCluster(new Map([[system.name, this.#processes.protocol]]), { ...options, events }, simOptions);
    this.#sim = sim;
    this.#members = new SystemMembers(options.plan, system, {
      addressOf: (member) => ({ host: sim.addressOf(member), port: undefined }),
      replace: (member) => sim.replace(member),
    });
    this.#driver = new AdapterSandbox({
      system: system.name,
      scripts,
      seed: options.plan.seed,
      clock: sim,
      dial: createDial(this.#processes.run.network.client),
      onReport: (report) => this.#onDriverReport(report),
      print: (text) => sim.log?.(ADAPTER_LOG, text),
    });
    if (!options.plan.faults.some(hitsColdStart)) this.#warmUp();
    this.#originNs = sim.now();
  }

  #warmUp(): void {
    const { plan, onResponse } = this.#options;
    const later = addedBy(plan.faults);
    const initial = plan.members.map(({ name }) => name).filter((name) => !later.has(name));
    // By default members start one at a time, so that each can join the earlier ones.
    for (const group of startupOf(this.#system).startsTogether ? [initial] : initial.map((name) => [name])) {
      const boots = group.map((name) => this.#launch(name, 1, 1, false));
      this.#waitFor(() => boots.every(({ isReady }) => isReady));
      onResponse?.();
    }
    const preload = plannedStoredKeys(plan);
    if (hasStoredKeys(preload)) {
      this.#driver.send({ preload });
      this.#waitFor(() => this.#isPreloaded);
    }
    // With a whole origin, times convert between the two clocks without rounding.
    let isWhole = false;
    this.#sim.at(Math.ceil(this.#sim.now()), () => (isWhole = true));
    this.#waitFor(() => isWhole);
    this.#sim.writeTraffic();
  }

  #waitFor(isDone: () => boolean): void {
    this.#simulate(Number.POSITIVE_INFINITY, () => this.#startProblem !== undefined || isDone());
    if (this.#startProblem === undefined) return;
    this.#processes.dispose();
    throw startFailure(this.#system, this.#startProblem);
  }

  #simulate(events: number, isDone?: () => boolean): boolean {
    try {
      const isFinished = this.#sim.runSome(events, isDone);
      if (isFinished) this.#processes.dispose();
      return isFinished;
    } catch (error) {
      throw this.#driver.explain(error);
    }
  }

  // --- the Cluster contract ---

  now(): number {
    return this.#sim.now() - (this.#originNs ?? 0);
  }

  at(time: number, callback: () => void): void {
    this.#sim.at(Math.ceil(time) + (this.#originNs ?? 0), callback);
  }

  start(member: string, life: number, number: number, restore: boolean, options?: StartOptions): void {
    const boot = this.#boots.get(member) ?? this.#launch(member, life, number, restore, options);
    boot.isStarted = true;
    if (boot.isReady) this.#begin(boot);
  }

  kill = (member: string): void => this.#sim.kill(member);
  failHost = (member: string): void => this.#sim.failHost(member);
  replace = (member: string): void => this.#sim.replace(member);
  terminate = (member: string, termination: Termination): void => this.#sim.terminate(member, termination);
  stop = (member: string): void => this.#sim.stop(member);
  pause = (member: string): void => this.#sim.pause(member);
  resume = (member: string): void => this.#sim.resume(member);
  addressOf = (member: string): string => this.#sim.addressOf(member);
  inspect = (member: string, inspection: Inspection): boolean => this.#sim.inspect(member, inspection);
  finish = (): void => this.#sim.finish();
  effects = (): EffectCounts => this.#sim.effects();

  leave(member: string): void {
    this.#processes.markLeaving(member);
    // A leave signal makes the process exit immediately, which must not count as a crash. So it is sent only on `stop`.
    if (this.#system.leaveSignal === undefined) this.#command(member, { type: 'leave' });
  }

  setFaults(active: readonly PlannedFault[]): void {
    this.#activeFaults = active;
    this.#sim.setFaults(active);
    for (const boot of this.#boots.values()) if (boot.isStarted && boot.isReady) this.#sendFaults(boot);
  }

  setDiscovery(discovery: Discovery): void {
    this.#members.seeds.discovery = discovery;
    this.#sim.setDiscovery(discovery);
  }

  invoke(member: string, id: number, channel: string, f: string, value: Data): void {
    this.#command(member, { type: 'operation', id, channel, f, value });
  }

  probe(member: string, channel: string, probes: readonly Probe[]): void {
    this.#command(member, { type: 'probes', channel, probes });
  }

  poll(member: string, round: number, full: boolean, scope?: PollScope): void {
    this.#command(member, { type: 'poll', round, full, scope });
  }

  run(): void {
    this.runSome(Number.POSITIVE_INFINITY);
  }

  /** Runs at most `events` more events. Returns whether the run has finished. */
  runSome(events: number): boolean {
    return this.#simulate(events);
  }

  // --- processes and the driver ---

  #launch(member: string, life: number, number: number, restore: boolean, options?: StartOptions): Boot {
    const sim = this.#sim;
    const { address, version = firstVersionOf(this.#options.plan, member), seeds = [] } = options ?? {};
    if (address !== undefined) sim.addresses.assign(member, parseIp(address) - FIRST_MEMBER_IP);
    const launch = { member, life, boot: number, restore, version, options, activeFaults: this.#activeFaults };
    const { command, seedFault, registration } = this.#members.launch(launch);
    if (seedFault !== undefined) sim.faultEffects.count(seedFault.id, seedFault.isAffected);
    const boot = { id: `${member}/${life}/${number}`, member, life, number, isReady: false, isStarted: false };
    this.#boots.set(member, boot);
    this.#processes.prepare(member, command, version);
    sim.start(member, life, number, restore, { seeds, version });
    this.#driver.send({ boot: boot.id, ...registration() });
    return boot;
  }

  #begin(boot: Boot): void {
    this.#sendFaults(boot);
    this.#command(boot.member, { type: 'start', originNs: String(this.#originNs), originWallMs: 0, seeds: [] });
  }

  #sendFaults({ member }: Boot): void {
    this.#command(member, { type: 'faults', active: this.#activeFaults, elsewhere: [] });
  }

  #command(member: string, command: ControllerCommand): void {
    const boot = this.#boots.get(member);
    if (boot !== undefined) this.#driver.send({ boot: boot.id, command });
  }

  #onDriverReport(message: DriverReport | PreloadResponse): void {
    if ('isPreloaded' in message) this.#isPreloaded = true;
    else if ('adapterProblem' in message) throw toUserError(this.#system.name, message.adapterProblem);
    else if ('report' in message) {
      const boot = [...this.#boots.values()].find(({ id }) => id === message.boot);
      if (boot !== undefined) this.#onReport(boot, message.report);
    }
  }

  #onReport(boot: Boot, report: MemberReport): void {
    if (report.type === 'ready') {
      boot.isReady = true;
      if (boot.isStarted) this.#begin(boot);
    } else if (report.type === 'failed') {
      boot.failure = report.reason;
      this.#sim.end(boot.member, report.reason);
    } else if (report.type === 'effects') this.#sim.faultEffects.add(report.counts);
    else forwardReport(this.#options.events, boot.member, boot, report);
  }

  #onExit(member: string, isExpected: boolean, simReason: string): void {
    const boot = this.#boots.get(member) as Boot;
    this.#command(member, { type: 'stop' });
    this.#boots.delete(member);
    const [status = ''] = simReason.split('; ');
    const reason = isExpected
      ? simReason
      : (boot.failure ?? explainExit(this.#system, status, this.#processes.outputOf(member)));
    if (this.#originNs === undefined)
      this.#startProblem ??= `member ${member} did not start: ${describeExitReason(reason)}`;
    else if (boot.isStarted) {
      this.#options.events.process?.(member, { type: 'state', ...stateOf(this.#processes.outputOf(member)) });
      this.#options.events.down(member, boot.life, this.now(), isExpected, reason);
    }
  }

  #onTraffic(line: TrafficLine): void {
    const originNs = this.#originNs;
    if (originNs === undefined) return;
    this.#options.events.traffic({ ...line, time: line.time - originNs, since: line.since - originNs });
  }
}

/** Everything that a run asks of the members: client operations, API calls, probes, operator steps and the preload. */

import { resumedService } from '../../domain/facts/resumed-service.ts';
import type { Declarations } from '../../domain/model/claims/channel-claims.ts';
import type { Cluster } from '../../domain/model/cluster.ts';
import type { ObserveLine } from '../../domain/model/history.ts';
import { copiedMembers, withoutCopied } from '../../domain/model/plans/copied-members.ts';
import type { Observation, Outcome } from '../../impl/protocol.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import { AdminOperations } from './admin-operations.ts';
import { scheduleApiCalls } from './api-calls.ts';
import { ClientPool } from './clients.ts';
import { type BroadcasterPorts, FinalBroadcaster, finalBroadcastChannels } from './final-broadcaster.ts';
import { FinalProber, hasFinalProbes } from './final-prober.ts';
import type { Coroutine } from './phases/coroutine.ts';
import { Preloader } from './preloader.ts';
import { Prober } from './prober.ts';
import { type AdminContext, ProtocolSteps } from './protocol-steps.ts';
import type { RunState } from './run-state.ts';
import { ContinuousLoad } from './steps/continuous-load.ts';

export class Load {
  /** Set in a run with steps. */
  continuous: ContinuousLoad | undefined;
  readonly #run: RunState;
  readonly #protocols: Declarations;
  #clients: ClientPool | undefined;
  #prober: Prober | undefined;
  #admin: AdminOperations | undefined;
  #steps: ProtocolSteps | undefined;
  #preloader: Preloader | undefined;
  /** Those that are still running. Undefined until they start. */
  #broadcasters: Set<FinalBroadcaster> | undefined;
  #finalProber: FinalProber | undefined;

  constructor(run: RunState, protocols: Declarations) {
    this.#run = run;
    this.#protocols = protocols;
  }

  get clients(): Pick<ClientPool, 'send' | 'sent' | 'unsent' | 'memberDown' | 'isFull'> | undefined {
    return this.#clients;
  }

  get admin(): Pick<AdminOperations, 'send'> | undefined {
    return this.#admin;
  }

  get operationsDone(): number {
    return this.#clients?.done ?? 0;
  }

  get pendingOperations(): number {
    return this.#clients?.pending ?? 0;
  }

  get hasPendingOperations(): boolean {
    return this.#clients?.pending !== 0;
  }

  /** Whether a real system that had Byzantine members has yet to serve the probes again. */
  isServicePending(healedAt: number): boolean {
    const run = this.#run;
    if (this.#prober === undefined || copiedMembers(run.plan).size === 0) return false;
    return resumedService(run.plan, this.#prober.paths, run.healedMembers(), healedAt).unserved.length > 0;
  }

  /** Sets up the operator steps, and schedules the preload. */
  beginAdmin(cluster: Cluster): void {
    const run = this.#run;
    const { plan, members } = run;
    this.#admin = new AdminOperations(cluster);
    const context: AdminContext = {
      plan,
      protocols: this.#protocols,
      operations: this.#admin,
      isRunning: (member) => members.isRunning(member),
      record: (member, channel, observation) =>
        run.record({ type: 'observe', time: run.now(), member, life: members.lifeOf(member), channel, ...observation }),
    };
    this.#steps = new ProtocolSteps(context);
    const preloader = new Preloader(context);
    this.#preloader = preloader;
    for (const { channel, atMs } of preloader.schedule())
      cluster.at(atMs * NS_PER_MS, () =>
        preloader.fill(channel, [...members.namesIn('up'), ...members.namesIn('starting')]),
      );
  }

  /** Schedules the client operations, the API calls and the probes. */
  beginClients(cluster: Cluster): void {
    const { plan, record, members, copies } = this.#run;
    this.#clients = new ClientPool(
      plan,
      cluster,
      record,
      (member) => members.isUp(member),
      (member) => copies.route(member),
    );
    if (plan.steps === undefined) this.#clients.begin();
    else this.continuous = new ContinuousLoad(this.#run, this.#clients, this.#protocols);
    scheduleApiCalls(plan, cluster, (member) => this.#run.phase === 'load' && members.isUp(member));
    this.#prober = plan.probes && new Prober(plan, plan.probes, cluster, record, (member) => members.isRunning(member));
    this.#prober?.begin();
  }

  /** Sends no more planned operations. Probes go on. */
  stopInvoking(): void {
    this.#clients?.stopInvoking();
  }

  stopProbes(): void {
    this.#prober?.stop(this.#run.now());
  }

  /** Gives up on the operations that are still open. */
  stop(): void {
    this.#clients?.abandon(this.#run.now());
    this.stopProbes();
  }

  /** Sends the broadcasts that measure coverage without faults, if a protocol claims it. */
  *broadcastFinal(cluster: Cluster): Coroutine {
    const run = this.#run;
    const { context } = run.quiescence;
    const channels = finalBroadcastChannels(context, withoutCopied(run.plan, run.members.namesIn('up')).length);
    if (channels.length === 0) return;
    run.waitingFor = 'coverage';
    this.stopProbes();
    const send: BroadcasterPorts['send'] = (...args) =>
      run.phase === 'final' ? this.#clients?.broadcast(...args) : undefined;
    const running = new Set(channels.map((channel) => new FinalBroadcaster({ cluster, context, send }, channel)));
    this.#broadcasters = running;
    yield (resume) => {
      for (const one of running) one.run(() => running.delete(one) && running.size === 0 && resume());
    };
  }

  /** Finds out whether each member of a real system still serves clients. */
  *probeFinal(): Coroutine {
    const run = this.#run;
    const { needsProbes } = run.quiescence;
    if (needsProbes === undefined || this.#admin === undefined || !hasFinalProbes(run)) return;
    this.stop();
    const prober = new FinalProber(run, this.#admin, needsProbes, this.continuous?.serial);
    this.#finalProber = prober;
    yield (resume) => prober.run(this.#protocols, resume);
  }

  /** From then on, the members' data and deliveries say nothing about the load. */
  get hasSentFinalProbes(): boolean {
    return this.#finalProber?.hasBegun === true;
  }

  faultsStarted(faults: readonly PlannedFault[]): void {
    this.#steps?.start(faults);
    this.#prober?.faultsChanged(faults.map(({ id }) => id));
  }

  memberUp(member: string): void {
    // The member handles its start event first.
    if (this.#preloader?.isWaitingFor(member)) this.#run.after(0, () => this.#preloader?.up(member));
  }

  memberDown(member: string, time: number): void {
    this.#clients?.memberDown(member, time);
    this.#prober?.memberDown(member, time);
    this.#admin?.memberDown(member);
  }

  reply(member: string, operation: number, outcome: Outcome, time: number): void {
    if (operation < 0) this.#prober?.reply(operation, outcome, time);
    else if (AdminOperations.owns(operation)) this.#admin?.reply(operation, outcome);
    else this.#clients?.reply(member, operation, outcome, time);
  }

  observe(line: ObserveLine, observation: Observation): void {
    this.#steps?.observe(line.member, line.channel, observation);
    if (this.#broadcasters !== undefined) for (const broadcaster of this.#broadcasters) broadcaster.observe(line);
  }
}

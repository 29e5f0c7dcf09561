/** Passes each event of the cluster to the parts of the director that need it, and to the history. */

import { injectorStallsIn } from '../../domain/facts/timeline/injector-load.ts';
import { faultStallsIn } from '../../domain/facts/timeline/late-faults.ts';
import { stallsIn } from '../../domain/facts/timeline/stalls.ts';
import { uplinkWaitIn } from '../../domain/facts/timeline/uplinks.ts';
import type { ClusterEvents, ProcessReport } from '../../domain/model/cluster.ts';
import type {
  AppliedLine,
  ClocksLine,
  HostsLine,
  InjectorLine,
  LatenessLine,
  ObserveLine,
  TrafficLine,
  UsageLine,
} from '../../domain/model/history.ts';
import type { Data, Observation, Outcome } from '../../impl/protocol.ts';
import { hitsColdStart } from '../../nemesis/discovery.ts';
import type { FaultInjector } from './fault-injector.ts';
import type { Load } from './load.ts';
import { Readiness } from './readiness.ts';
import type { RunState } from './run-state.ts';
import type { StepRunner } from './steps/step-runner.ts';
import type { ViewPoller } from './view-poller.ts';

const OF_DATA: readonly Observation['kind'][] = ['broadcast', 'deliver', 'redeliver', 'relist', 'read-back'];

export class EventRouter implements ClusterEvents {
  readonly #run: RunState;
  readonly #faults: FaultInjector;
  readonly #load: Load;
  readonly #poller: ViewPoller;
  readonly #steps: StepRunner | undefined;
  readonly #readiness: Readiness;
  #hasDriverReported = false;

  constructor(run: RunState, faults: FaultInjector, load: Load, poller: ViewPoller, steps?: StepRunner) {
    this.#steps = steps;
    this.#run = run;
    this.#faults = faults;
    this.#load = load;
    this.#poller = poller;
    this.#readiness = new Readiness((...change) => this.#setReady(...change), run.plan.faults.some(hitsColdStart));
  }

  up(member: string, life: number, boot: number, time: number): void {
    const { nonMembers, foreign, members, quiescence, cluster } = this.#run;
    if (nonMembers.has(member)) {
      nonMembers.up(member, time);
      if (foreign.has(member)) foreign.up(member, time);
      else if (nonMembers.originalOf(member) === undefined) this.#faults.schedule.exited();
      return;
    }
    members.up(member, life, boot, time);
    this.#faults.publishDiscovery();
    quiescence.onBoot(member, time);
    this.#load.memberUp(member);
    if (!members.isUp(member)) return;
    const onProbe = (isReady: boolean): void => this.#setReady(member, isReady, Math.max(time, this.#run.now()));
    if (cluster?.watchProbes?.(member, onProbe) !== true) this.#readiness.up(member, members.isDeployed(member), time);
  }

  #setReady(member: string, isReady: boolean, time: number): void {
    const { members } = this.#run;
    if (isReady) members.ready(member, time);
    else members.unready(member, time);
    this.#faults.schedule.releaseChained();
  }

  down(member: string, life: number, time: number, expected: boolean, reason: string): void {
    const { nonMembers, members } = this.#run;
    if (nonMembers.has(member)) {
      this.#load.clients?.memberDown(member, time);
      this.#run.dependencies.hit(member, 'kill');
      nonMembers.down(member, time, reason);
      return;
    }
    if (!members.down(member, life, time, expected, reason)) return;
    this.#faults.memberDown(member);
    this.#steps?.memberDown(member);
    this.#readiness.down(member);
    this.#load.memberDown(member, time);
    if (this.#run.phase === 'done') this.#run.finishIfAllDown();
    // Its faults may have ended before the process did. Then only this call starts it again.
    else members.startIfWanted(member);
    this.#faults.schedule.exited();
  }

  probed(member: string, isReady: boolean, time: number): void {
    if (!this.#run.nonMembers.has(member)) this.#readiness.probed(member, isReady, time);
  }

  process(member: string, report: ProcessReport): void {
    if (this.#run.nonMembers.has(member)) return;
    // Members fail requests while the cluster shuts down.
    if (this.#run.phase !== 'done' || report.type === 'state') this.#run.members.processes?.report(member, report);
  }

  returned(member: string): void {
    this.#run.members.returned(member);
  }

  sent(operation: number, time: number): void {
    this.#load.clients?.sent(operation, time);
  }

  unsent(operation: number): void {
    this.#load.clients?.unsent(operation);
  }

  reply(member: string, operation: number, outcome: Outcome, time: number): void {
    this.#load.reply(member, operation, outcome, time);
  }

  observe(member: string, life: number, channel: string, observation: Observation, time: number): void {
    const run = this.#run;
    if (this.#load.hasSentFinalProbes && OF_DATA.includes(observation.kind)) return;
    if (run.foreign.observe(member, observation, time)) return;
    if (run.nonMembers.has(member)) {
      const original = run.nonMembers.originalOf(member);
      // What a copy publishes is a broadcast of its member, which the others may deliver.
      if (original !== undefined && observation.kind === 'broadcast')
        this.observe(original, life, channel, observation, time);
      return;
    }
    const line = observedLine(time, member, life, channel, observation);
    run.quiescence.observe(line);
    this.#faults.observe(member, channel, observation);
    this.#steps?.observe(member, observation);
    this.#load.observe(line, observation);
    run.record(line);
    this.#readiness.observe(member, channel, observation, time);
  }

  view(
    member: string,
    life: number,
    round: number,
    channel: string,
    digest: string,
    view: Data | undefined,
    time: number,
  ): void {
    if (this.#run.foreign.has(member)) this.#run.foreign.responded(member, time);
    else if (!this.#load.hasSentFinalProbes)
      this.#poller.respond({ type: 'view', time, member, life, round, channel, digest }, view);
  }

  traffic(line: TrafficLine): void {
    if (this.#run.foreign.has(line.member)) this.#run.foreign.traffic(line);
    else if (!this.#run.nonMembers.has(line.member)) this.#recordWithStalls(line);
  }

  usage(line: UsageLine): void {
    if (!this.#run.nonMembers.has(line.member)) this.#run.record(line);
  }

  paused(member: string, time: number): void {
    if (this.#run.nonMembers.has(member)) this.#run.dependencies.hit(member, 'pause');
    else this.#run.members.paused(member, time);
  }

  lateness(line: LatenessLine): void {
    if (line.member === undefined || !this.#run.nonMembers.has(line.member)) this.#recordWithStalls(line);
  }

  #recordWithStalls(line: TrafficLine | LatenessLine): void {
    this.#run.record(line);
    const wait = line.type === 'traffic' ? uplinkWaitIn(line, this.#run.uplinks.get(line.member)) : undefined;
    if (wait !== undefined) this.#run.stalls.add(wait);
    // The simulator measures no lateness.
    if (line.lateMs === undefined) return;
    const { channels } = this.#run.quiescence.context;
    this.#hasDriverReported ||= line.type === 'traffic' && channels.some(({ isSystem }) => isSystem);
    for (const stall of stallsIn(line, this.#hasDriverReported))
      if (line.type === 'lateness' || !this.#faults.hasDelayed(line.member, stall.from)) this.#run.stalls.add(stall);
  }

  injector(line: InjectorLine): void {
    this.#run.record(line);
    for (const stall of injectorStallsIn(line)) this.#run.stalls.add(stall);
  }

  applied(line: AppliedLine): void {
    this.#run.record(line);
    for (const stall of faultStallsIn(line)) this.#run.stalls.add(stall);
  }

  clocks(line: ClocksLine): void {
    this.#run.record(line);
  }

  hosts(line: HostsLine): void {
    this.#run.record(line);
  }

  failed(error: Error): void {
    this.#run.error ??= error;
    this.#run.close();
    this.#run.cluster?.finish();
  }
}

/** Status observations dominate, and copying their fields by name is over five times as fast as a spread. */
function observedLine(
  time: number,
  member: string,
  life: number,
  channel: string,
  observation: Observation,
): ObserveLine {
  if (observation.kind !== 'status') return { type: 'observe', time, member, life, channel, ...observation };
  const { kind, subject, subjectLife, status, incarnation, by } = observation;
  return { type: 'observe', time, member, life, channel, kind, subject, subjectLife, status, incarnation, by };
}

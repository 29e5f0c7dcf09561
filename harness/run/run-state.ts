/** What the parts of the director share: the plan, the phase, the members, the history and the cluster's clock. */

import { Stalls } from '../../domain/facts/timeline/stalls.ts';
import type { Cluster } from '../../domain/model/cluster.ts';
import type { HistorySink } from '../../domain/model/history.ts';
import type { Plan } from '../../domain/model/plan.ts';
import { uplinkByMember } from '../../domain/model/plans/network.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import { DependencyFaults } from './dependency-faults.ts';
import { ForeignClusters } from './foreign-clusters.ts';
import { MemberCopies } from './member-copies.ts';
import { MemberLives } from './member-lifecycle.ts';
import { NonMembers } from './non-members.ts';
import type { WaitReason } from './phases/wait-conditions.ts';
import type { QuiescenceDetector } from './quiescence.ts';

/** `heal` lasts from the heal to the final read, and `final` from there until the members are stopped. */
export type RunPhase = 'load' | 'heal' | 'final' | 'done';

export class RunState {
  /** An interactive run replaces it at the heal. */
  plan: Plan;
  phase: RunPhase = 'load';
  /** Undefined until the first poll after the heal. */
  waitingFor: WaitReason | undefined;
  /** Undefined while the cluster opens. It may already report events then. */
  cluster: Cluster | undefined;
  /** The first failure of the harness itself. */
  error: Error | undefined;
  readonly record: HistorySink;
  readonly quiescence: QuiescenceDetector;
  /** The subject is a system behind an adapter. */
  readonly hasAdapter: boolean;
  readonly activeFaults = new Map<string, PlannedFault>();
  /** Those reported so far, whoever caused them. The history's facts learn of them too late for a deadline. */
  readonly stalls = new Stalls();
  /** In bit/s, by member. Waits for them postpone deadlines, as stalls do. */
  readonly uplinks: ReadonlyMap<string, number>;
  readonly members: MemberLives;
  readonly nonMembers: NonMembers;
  readonly dependencies: DependencyFaults;
  readonly copies: MemberCopies;
  readonly foreign: ForeignClusters;

  constructor(plan: Plan, record: HistorySink, quiescence: QuiescenceDetector) {
    this.plan = plan;
    this.uplinks = uplinkByMember(this.plan);
    this.record = record;
    this.quiescence = quiescence;
    this.hasAdapter = quiescence.context.channels.some(({ hasAdapter }) => hasAdapter);
    this.nonMembers = new NonMembers(plan, record);
    this.dependencies = new DependencyFaults(this.nonMembers);
    this.foreign = new ForeignClusters(plan, record, this.nonMembers);
    this.members = new MemberLives(plan, record, this.activeFaults, this.hasAdapter, (address) =>
      this.foreign.start(address),
    );
    this.copies = new MemberCopies(this.nonMembers, this.members);
  }

  /** In ns since the start of the run. */
  now(): number {
    return this.cluster?.now() ?? 0;
  }

  after(delayMs: number, callback: () => void): void {
    this.cluster?.at(this.now() + delayMs * NS_PER_MS, callback);
  }

  /** Returns the members that are up, without those that the heal leaves isolated. */
  healedMembers(): string[] {
    return this.members.namesIn('up').filter((name) => !this.members.nonCoreMembers.has(name));
  }

  /** Ends the schedule: from now on no member is started. */
  close(): void {
    this.phase = 'done';
    this.members.close();
  }

  finishIfAllDown(): void {
    if (this.members.allDown) this.cluster?.finish();
  }
}

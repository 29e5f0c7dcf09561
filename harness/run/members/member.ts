/** The state of each member. Its life lasts until it loses its state, and a boot is one process within a life. */

import type { PlannedMember, PlanWithoutOps } from '../../../domain/model/plan.ts';
import { nonCoreMembers } from '../../../domain/model/plans/liveness-core.ts';
import type { ProcessEnd, Version } from '../../../nemesis/contract/nemesis.ts';
import { addedBy } from '../../../nemesis/registry.ts';
import { invariant } from '../../../util/errors.ts';

export type LifecycleState = 'down' | 'starting' | 'up' | 'stopping';

export type RestartMode = ProcessEnd['back'];

export class Member {
  readonly name: string;
  life = 0;
  boot = 0;
  state: LifecycleState = 'down';
  /** IDs of the faults that keep the member down. */
  readonly downBy = new Set<string>();
  /** IDs of the faults that requested the process's exit, which may happen after the fault has ended. */
  readonly exitRequestedBy = new Set<string>();
  readonly pausedBy = new Set<string>();
  /** By ID of a fault that moves the member to a new address: its address before the move. */
  readonly movedBy = new Map<string, string | undefined>();
  /** How the member restarts once the last fault in `downBy` has ended. */
  restartMode: RestartMode = 'without-state';
  /** The ID of the `stale` fault from whose saved directory the next process starts. */
  restores: string | undefined;
  everStarted = false;
  /** The version of the member's next process. */
  version: Version;
  /** The ID of the fault that added the member, until it is up. */
  addedBy: string | undefined;
  /** A fault has begun to end the process, and its exit has not been reported. */
  isEnding = false;
  /** The process has been sent SIGTERM and has not exited. */
  isTerminating = false;
  /** `lost`: the process was ready, and is not now. */
  readiness: 'pending' | 'ready' | 'lost' = 'pending';
  /** A deployment started the process, so the history records when it is ready. */
  isDeployed = false;
  /** It has left, and its process is meant to keep running. */
  runsOn = false;
  /** The last process exited although neither a fault nor its protocol told it to. */
  hasFailed = false;

  constructor({ name, version }: PlannedMember) {
    this.name = name;
    this.version = version ?? 'old';
  }
}

export class Roster {
  /** In plan order. */
  readonly all: readonly Member[];
  /** Members that a fault has yet to add, or has removed. */
  readonly absent: Set<string>;
  /** Members outside the liveness core. */
  readonly nonCore: ReadonlySet<string>;
  readonly #byName: ReadonlyMap<string, Member>;

  constructor(plan: PlanWithoutOps) {
    this.#byName = new Map(plan.members.map((planned) => [planned.name, new Member(planned)]));
    this.all = [...this.#byName.values()];
    this.nonCore = new Set(nonCoreMembers(plan));
    this.absent = new Set(addedBy(plan.faults).keys());
  }

  get(name: string): Member {
    const member = this.#byName.get(name);
    invariant(member !== undefined, `unknown member ${name}`);
    return member;
  }
}

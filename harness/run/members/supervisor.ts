/** Decides whether a member that is down starts, and starts it with its life, boot, seeds, version and address. */

import { outlastsHeal } from '../../../domain/model/plans/liveness-core.ts';
import { seedsOf } from '../../../domain/model/plans/seeds.ts';
import { targetsOf } from '../../../nemesis/contract/fault.ts';
import { type PlannedFault, processOf } from '../../../nemesis/registry.ts';
import type { LifecycleContext } from './context.ts';
import type { Member } from './member.ts';

export class Supervisor {
  /** Once set, no member starts. */
  isClosed = false;
  readonly #context: LifecycleContext;

  constructor(context: LifecycleContext) {
    this.#context = context;
  }

  startIfWanted(member: Member): void {
    if (member.state !== 'down' || member.downBy.size > 0 || this.isClosed) return;
    if (this.#context.members.absent.has(member.name)) return;
    if (member.everStarted && member.restartMode === 'never') return;
    // Do not start a member that is paused until the end: it would run briefly before the pause took effect.
    if (this.permanentPauseOf(member) !== undefined) return;
    this.#start(member);
  }

  adopt(member: Member): void {
    if (member.state !== 'down' || this.isClosed) return;
    // A replacement may have lost the member's state.
    const hasLostState = member.movedBy.size > 0 && member.restartMode === 'without-state';
    member.restartMode = hasLostState ? 'without-state' : 'with-state';
    this.#start(member);
  }

  /** Returns the fault that pauses the member until the run ends. Only members outside the liveness core have one. */
  permanentPauseOf({ name }: Member): PlannedFault | undefined {
    const { plan, active, members } = this.#context;
    if (!members.nonCore.has(name)) return undefined;
    return [...active.values()].find(
      (fault) => processOf(fault)?.action === 'pause' && targetsOf(fault).includes(name) && outlastsHeal(plan, fault),
    );
  }

  #start(member: Member): void {
    const { plan, members, addresses, processes, cluster } = this.#context;
    const restore = member.everStarted && member.restartMode === 'with-state';
    if (restore) member.boot++;
    else {
      member.life++;
      member.boot = 1;
    }
    member.everStarted = true;
    member.state = 'starting';
    processes?.started(member.name, member.life);
    const address = addresses.starting(member.name);
    const { restores } = member;
    member.restores = undefined;
    cluster?.start(member.name, member.life, member.boot, restore, {
      seeds: seedsOf(member.name, plan.members, members.absent),
      version: member.version,
      absent: members.absent,
      ...(address && { address }),
      ...(restore && restores && { restores }),
    });
  }
}

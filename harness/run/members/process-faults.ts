/**
 * What each process fault does to a member, and how faults overlap. A member kept down by several faults restarts when
 * the last one ends, in the most destructive restart mode among them.
 */

import { LEAVE_MS } from '../../../domain/model/cluster.ts';
import { targetsOf } from '../../../nemesis/contract/fault.ts';
import type { ProcessEnd } from '../../../nemesis/contract/nemesis.ts';
import { isStale } from '../../../nemesis/copies.ts';
import { failsFiles, type PlannedFault, processOf } from '../../../nemesis/registry.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { LifecycleContext } from './context.ts';
import type { Member, RestartMode } from './member.ts';
import type { ProcessEffects } from './process-effects.ts';
import type { Supervisor } from './supervisor.ts';

export class ProcessFaults {
  readonly #context: LifecycleContext;
  readonly #supervisor: Supervisor;
  readonly #effects: ProcessEffects;

  constructor(context: LifecycleContext, supervisor: Supervisor, effects: ProcessEffects) {
    this.#context = context;
    this.#supervisor = supervisor;
    this.#effects = effects;
  }

  start(fault: PlannedFault): void {
    const effect = processOf(fault);
    if (effect === undefined) return;
    const { members, addresses, cluster } = this.#context;
    for (const name of targetsOf(fault)) {
      const member = members.get(name);
      if (effect.action !== 'pause') member.version = effect.version ?? member.version;
      if (isStale(fault)) member.restores = fault.id;
      addresses.faultStarted(fault, name, cluster?.addressOf?.(name));
      this.#effects.targeted(member, fault, effect);
      if (effect.action === 'add') this.#add(member, fault.id);
      else if (effect.action === 'pause') this.pause(member, fault.id);
      else this.#takeDown(member, fault.id, effect);
    }
  }

  end(fault: PlannedFault): void {
    const effect = processOf(fault);
    if (effect === undefined && !failsFiles(fault)) return;
    for (const name of targetsOf(fault)) {
      const member = this.#context.members.get(name);
      if (effect?.action === 'pause') this.#resume(member, fault.id);
      else if (member.downBy.delete(fault.id)) this.#supervisor.startIfWanted(member);
    }
  }

  /** Keeps a member that exited on a disk error down until its disk works. */
  awaitDisk(member: Member): void {
    if (member.downBy.size === 0) member.restartMode = 'with-state';
    for (const fault of this.#context.active.values())
      if (failsFiles(fault) && targetsOf(fault).includes(member.name)) member.downBy.add(fault.id);
  }

  pause(member: Member, fault: string): void {
    if (member.state !== 'up') return;
    member.pausedBy.add(fault);
    if (member.pausedBy.size > 1) this.#effects.of(fault).affected++;
    else this.#context.cluster?.pause(member.name);
  }

  #resume(member: Member, fault: string): void {
    if (!member.pausedBy.delete(fault) || member.pausedBy.size > 0) return;
    this.#record(member, 'resume');
    this.#context.cluster?.resume(member.name);
  }

  #add(member: Member, fault: string): void {
    // It may have been removed before it was added.
    if (member.restartMode === 'never') return;
    this.#context.members.absent.delete(member.name);
    member.addedBy = fault;
    member.isDeployed = true;
    this.#supervisor.startIfWanted(member);
  }

  /** Ends the member's process, and keeps the member down while the fault lasts. */
  #takeDown(member: Member, fault: string, effect: ProcessEnd): void {
    member.downBy.add(fault);
    member.isEnding = member.state !== 'down';
    // A restart is pending from another fault, or from a leave whose process has not exited yet.
    const hasPendingRestart = member.downBy.size > 1 || member.state === 'stopping';
    member.restartMode = moreDestructive(hasPendingRestart ? member.restartMode : 'with-state', effect.back);
    if (effect.graceMs !== undefined) this.#terminate(member, effect, effect.graceMs);
    else if (effect.moves === true) this.#crash(member, 'replace');
    else if (effect.isSilent) this.#crash(member, 'failHost');
    else if (effect.action === 'kill') this.#kill(member);
    else this.#leave(member, effect.runsOn === true ? fault : undefined);
    if (member.state === 'down') this.#context.addresses.exited(member.name);
  }

  /** Sends SIGTERM, and SIGKILL if the process outlasts the grace period. */
  #terminate(member: Member, { back, moves }: ProcessEnd, graceMs: number): void {
    const { members, cluster } = this.#context;
    const { name, life, boot, state } = member;
    if (back === 'never') members.absent.add(name);
    member.isDeployed = true;
    member.readiness = 'pending';
    if (state === 'down') {
      if (moves === true) cluster?.replace?.(name);
      return;
    }
    if (!member.isTerminating) this.#record(member, 'terminate');
    member.state = 'stopping';
    member.isTerminating = true;
    if (cluster === undefined) return;
    const expire = (): void => {
      if (member.life !== life || member.boot !== boot || !member.isTerminating) return;
      // The platform's kill, too, is recorded as a crash.
      if (cluster.enforcesGrace === true) member.state = 'up';
      else this.#kill(member);
    };
    const afterGrace = (action: () => void) => void cluster.at(cluster.now() + graceMs * NS_PER_MS, action);
    let isSuspended = false;
    afterGrace(() => isSuspended || expire());
    const suspendGrace = () => {
      isSuspended = true;
      return () => afterGrace(expire);
    };
    cluster.terminate(name, {
      ...(cluster.enforcesGrace === true && { suspendGrace }),
      graceMs,
      moves: moves === true,
      isLeaving: member.restartMode !== 'with-state' && graceMs > 0,
    });
  }

  #kill(member: Member): void {
    if (member.state !== 'down') this.#crash(member, 'kill');
  }

  #crash(member: Member, command: 'kill' | 'failHost' | 'replace'): void {
    // This overrides a graceful stop in progress, so the exit is recorded as a crash.
    if (member.state === 'stopping') member.state = 'up';
    this.#context.cluster?.[command]?.(member.name);
  }

  /** Makes a member leave gracefully. `keptRunningBy` is the ID of a fault under which its process keeps running. */
  #leave(member: Member, keptRunningBy: string | undefined): void {
    if (member.state !== 'up') {
      this.#kill(member);
      return;
    }
    const { cluster } = this.#context;
    const { name, life, boot } = member;
    this.#record(member, 'leave');
    member.runsOn = keptRunningBy !== undefined;
    if (cluster === undefined) return;
    cluster.leave(name);
    cluster.at(cluster.now() + LEAVE_MS * NS_PER_MS, () => {
      if (member.life !== life || member.boot !== boot || member.state !== 'up') return;
      member.state = 'stopping';
      if (keptRunningBy === undefined) cluster.stop(name);
      else this.#effects.of(keptRunningBy).affected++;
    });
  }

  #record({ name, life }: Member, event: 'terminate' | 'leave' | 'resume'): void {
    const { record, cluster } = this.#context;
    record({ type: 'member', time: cluster?.now() ?? 0, member: name, life, event });
  }
}

/** Returns the restart mode that loses more state. */
function moreDestructive(a: RestartMode, b: RestartMode): RestartMode {
  const order: readonly RestartMode[] = ['with-state', 'without-state', 'never'];
  return order.indexOf(a) >= order.indexOf(b) ? a : b;
}

/**
 * Counts, for each process fault, the processes that it targeted and those that actually exited, paused, moved or were
 * added. Faults appear in the history in the order in which they are first counted.
 */

import { Effects } from '../../../nemesis/contract/effects.ts';
import type { ProcessFault } from '../../../nemesis/contract/nemesis.ts';
import { isStale } from '../../../nemesis/copies.ts';
import { isMaintenance, losesState, type PlannedFault, processEndOf } from '../../../nemesis/registry.ts';
import type { LifecycleContext } from './context.ts';
import type { Member } from './member.ts';

export class ProcessEffects extends Effects {
  readonly #context: LifecycleContext;

  constructor(context: LifecycleContext) {
    super();
    this.#context = context;
  }

  /** Call when a fault starts, before it acts on the member. */
  targeted(member: Member, fault: PlannedFault, effect: ProcessFault): void {
    // Its effect is the files that were rolled back, which the backend counts.
    if (isStale(fault)) return;
    if (effect.action === 'add') this.of(fault.id).seen++;
    else if (effect.action === 'pause') {
      if (member.state !== 'down') this.of(fault.id).seen++;
    } else if (effect.moves === true) {
      this.of(fault.id).seen++;
      member.movedBy.set(fault.id, this.#context.cluster?.addressOf?.(member.name));
    } else if (member.state !== 'down') {
      this.of(fault.id).seen++;
      member.exitRequestedBy.add(fault.id);
    } else if (member.downBy.size > 0) {
      const staysDown = [...member.downBy].some((id) => this.#context.active.has(id));
      this.count(fault.id, !(staysDown && isIdleRestart(fault)));
    }
  }

  /**
   * Counts a move as effective if the member came up at an address that is new and the planned one. Returns that
   * address, or undefined if the member was neither replaced nor given a reused address.
   */
  completeMove({ name, movedBy }: Member): string | undefined {
    const { addresses, cluster } = this.#context;
    if (movedBy.size === 0 && !addresses.isClaiming(name)) return undefined;
    const address = cluster?.addressOf?.(name);
    for (const [fault, before] of movedBy)
      if (address !== before && addresses.isAsPlanned(fault, name, address)) this.of(fault).affected++;
    movedBy.clear();
    return address;
  }

  /** Counts an addition as effective: its process has come up, or ran until it was stopped. */
  completeAddition(member: Member): void {
    const { addresses, cluster } = this.#context;
    const { name, addedBy: fault } = member;
    if (fault !== undefined && addresses.isAsPlanned(fault, name, cluster?.addressOf?.(name)))
      this.of(fault).affected++;
    member.addedBy = undefined;
  }

  /** Counts an expected exit for the faults that requested it. */
  exited(member: Member, isExpected: boolean): void {
    if (isExpected) {
      this.completeAddition(member);
      for (const fault of member.exitRequestedBy) this.of(fault).affected++;
    }
    member.exitRequestedBy.clear();
  }

  paused(member: Member): void {
    for (const fault of member.pausedBy) this.of(fault).affected++;
  }
}

/** Whether the fault is a planned restart that changes nothing about a member that is already down. */
function isIdleRestart(fault: PlannedFault): boolean {
  return isMaintenance(fault) && !losesState(fault) && processEndOf(fault)?.version === undefined;
}

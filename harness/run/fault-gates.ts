/** Holds back faults that have `after` until the fault that they name is over and its members are ready. */
import { isPermanent, type PlannedFault, processOf } from '../../nemesis/registry.ts';
import { targetsOf } from '../model/fault.ts';

/** What the gates need to know about members. */
export interface GateMembers {
  /** Whether the member's current process has been ready, or with `started` has been launched. Also true if it was removed. */
  hasPassed(member: string, gate: 'ready' | 'started'): boolean;
}

export class FaultGates {
  readonly #members: GateMembers;
  /** Gated faults that have not been released, by the ID that they wait for. */
  readonly #waiting = new Map<string, PlannedFault[]>();
  /** Faults that are over and still have others waiting for them, with their actual targets. */
  readonly #ended = new Set<PlannedFault>();
  /** For each released fault, by ID, the one that it waited for. */
  readonly #released = new Map<string, PlannedFault>();

  constructor(faults: readonly PlannedFault[], members: GateMembers) {
    this.#members = members;
    for (const fault of faults) {
      if (fault.after !== undefined) this.#waiting.set(fault.after, [...(this.#waiting.get(fault.after) ?? []), fault]);
    }
  }

  ended(fault: PlannedFault): void {
    if (this.#waiting.has(fault.id)) this.#ended.add(fault);
  }

  /** Returns the faults whose gate has opened since the last call. */
  release(): PlannedFault[] {
    const released: PlannedFault[] = [];
    for (const previous of this.#ended) {
      const isOpen = (fault: PlannedFault): boolean => this.#isOpen(fault, previous);
      const waiting = this.#waiting.get(previous.id) ?? [];
      const remaining = waiting.filter((fault) => !isOpen(fault));
      released.push(...waiting.filter(isOpen));
      for (const { id } of waiting.filter(isOpen)) this.#released.set(id, previous);
      this.#waiting.set(previous.id, remaining);
      if (remaining.length === 0) this.#ended.delete(previous);
    }
    return released;
  }

  /** Holds a released fault back again if its gate has closed since, as when a member exits within `minReadyMs`. Returns whether it did. */
  holdIfClosed(fault: PlannedFault): boolean {
    const previous = this.#released.get(fault.id);
    if (previous === undefined || this.#isOpen(fault, previous)) return false;
    this.#waiting.set(previous.id, [...(this.#waiting.get(previous.id) ?? []), fault]);
    this.#ended.add(previous);
    return true;
  }

  #isOpen({ gate }: PlannedFault, previous: PlannedFault): boolean {
    const members = processOf(previous) === undefined || isPermanent(previous) ? [] : targetsOf(previous);
    return members.every((name) => this.#members.hasPassed(name, gate ?? 'ready'));
  }
}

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
      const members = processOf(previous) === undefined || isPermanent(previous) ? [] : targetsOf(previous);
      const isOpen = ({ gate }: PlannedFault): boolean =>
        members.every((name) => this.#members.hasPassed(name, gate ?? 'ready'));
      const waiting = this.#waiting.get(previous.id) ?? [];
      const remaining = waiting.filter((fault) => !isOpen(fault));
      released.push(...waiting.filter(isOpen));
      this.#waiting.set(previous.id, remaining);
      if (remaining.length === 0) this.#ended.delete(previous);
    }
    return released;
  }
}

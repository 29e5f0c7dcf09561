/**
 * Holds back faults that have `after` until the fault that they name is over and its members are ready. A step of a
 * deployment also waits for the members of all earlier steps, as a StatefulSet does.
 */
import { isDeploymentStep, isPermanent, type PlannedFault, processOf } from '../../nemesis/registry.ts';
import { targetsOf } from '../model/fault.ts';

/** What the gates need to know about members. */
export interface GateMembers {
  /**
   * Whether readiness is a current state. Otherwise a process that was ready once stays ready, and only the previous
   * step counts.
   */
  readonly tracksReadiness: boolean;
  /** Whether the member's process is ready, or with `started` has been launched. Also true if it was removed. */
  hasPassed(member: string, gate: 'ready' | 'started'): boolean;
  /** Whether a deployment whose earlier steps started these members may go on. */
  mayDeploy(started: ReadonlySet<string>): boolean;
}

/** The permission for a fault to start, which lasts while its gate stays open. */
export interface Release {
  readonly fault: PlannedFault;
}

export class FaultGates {
  readonly #members: GateMembers;
  /** Gated faults that have not been released, by the ID that they wait for. */
  readonly #waiting = new Map<string | undefined, PlannedFault[]>();
  /** Faults that are over and that others follow, by ID, with their actual targets. */
  readonly #ended = new Map<string | undefined, PlannedFault>();
  /** Those of them that still have others waiting. */
  readonly #awaited = new Set<PlannedFault>();
  /** For each release that has not been used, the fault that it waited for. */
  readonly #released = new Map<Release, PlannedFault>();

  constructor(faults: readonly PlannedFault[], members: GateMembers) {
    this.#members = members;
    this.add(faults);
  }

  add(faults: readonly PlannedFault[]): void {
    for (const fault of faults) if (fault.after !== undefined) this.#enqueue(fault);
  }

  ended(fault: PlannedFault): void {
    if (!this.#waiting.has(fault.id)) return;
    this.#ended.set(fault.id, fault);
    this.#awaited.add(fault);
  }

  /** Revokes the releases whose gate has closed since the last call, and returns one for each gate that has opened. */
  release(): Release[] {
    if (this.#members.tracksReadiness) for (const release of this.#released.keys()) this.#revokeIfClosed(release);
    const releases: Release[] = [];
    for (const previous of this.#awaited) {
      const waiting = this.#waiting.get(previous.id) ?? [];
      const open = waiting.filter((fault) => this.#isOpen(fault, previous));
      for (const release of open.map((fault) => ({ fault }))) {
        releases.push(release);
        this.#released.set(release, previous);
      }
      const remaining = waiting.filter((fault) => !open.includes(fault));
      this.#waiting.set(previous.id, remaining);
      if (remaining.length === 0) this.#awaited.delete(previous);
    }
    return releases;
  }

  /** Returns whether the fault may start now. If not, it gets another release when its gate opens again. */
  use(release: Release): boolean {
    if (this.#members.tracksReadiness || (release.fault.minReadyMs ?? 0) > 0) this.#revokeIfClosed(release);
    return this.#released.delete(release);
  }

  #enqueue(fault: PlannedFault): void {
    this.#waiting.set(fault.after, [...(this.#waiting.get(fault.after) ?? []), fault]);
  }

  #revokeIfClosed(release: Release): void {
    const previous = this.#released.get(release);
    if (previous === undefined || this.#isOpen(release.fault, previous)) return;
    this.#released.delete(release);
    this.#enqueue(release.fault);
    this.#awaited.add(previous);
  }

  #isOpen(fault: PlannedFault, previous: PlannedFault): boolean {
    const { gate = 'ready' } = fault;
    if (!startedBy(previous).every((name) => this.#members.hasPassed(name, gate))) return false;
    if (gate === 'started' || !this.#members.tracksReadiness || !isDeploymentStep(fault)) return true;
    const started = new Set<string>();
    let step: PlannedFault | undefined = previous;
    while (step !== undefined && isDeploymentStep(step)) {
      for (const name of startedBy(step)) started.add(name);
      // An ungated step did not wait for those before it, so the steps after it do not either.
      step = step.gate === 'started' ? undefined : this.#ended.get(step.after);
    }
    return this.#members.mayDeploy(started);
  }
}

const startedBy = (fault: PlannedFault): readonly string[] =>
  processOf(fault) === undefined || isPermanent(fault) ? [] : targetsOf(fault);

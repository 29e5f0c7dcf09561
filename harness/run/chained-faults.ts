/**
 * A chained fault is one that has `after`. Its precondition is that the fault that it names is over, and that its
 * members are ready. A step of a deployment also waits for the members of all earlier steps, as a StatefulSet does.
 */

import { targetsOf } from '../../nemesis/contract/fault.ts';
import { isDeploymentStep, isPermanent, type PlannedFault, processOf } from '../../nemesis/registry.ts';

/** What preconditions need to know about members. */
export interface MemberReadiness {
  /** Whether the member's process is ready, or with `started` has been launched. Also true if it was removed. */
  hasPassed(member: string, stage: 'ready' | 'started'): boolean;
  /** Whether a deployment whose earlier steps started these members may go on. */
  mayDeploy(started: ReadonlySet<string>): boolean;
}

/** The permission for a fault to start, which lasts while its precondition holds. */
export interface Release {
  readonly fault: PlannedFault;
}

export class ChainedFaults {
  readonly #members: MemberReadiness;
  /** Chained faults that have not been released, by the ID that they wait for. */
  readonly #waiting = new Map<string | undefined, PlannedFault[]>();
  /** Faults that are over and that others follow, by ID, with their actual targets. */
  readonly #ended = new Map<string | undefined, PlannedFault>();
  /** Those of them that still have others waiting. */
  readonly #awaited = new Set<PlannedFault>();
  /** For each release that has not been used, the fault that it waited for. */
  readonly #released = new Map<Release, PlannedFault>();

  constructor(faults: readonly PlannedFault[], members: MemberReadiness) {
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

  /** Revokes the releases whose precondition no longer holds, and returns one for each that has become true. */
  release(): Release[] {
    for (const release of this.#released.keys()) this.#revokeIfUnmet(release);
    const releases: Release[] = [];
    for (const previous of this.#awaited) {
      const waiting = this.#waiting.get(previous.id) ?? [];
      const met = waiting.filter((fault) => this.#isMet(fault, previous));
      for (const release of met.map((fault) => ({ fault }))) {
        releases.push(release);
        this.#released.set(release, previous);
      }
      const remaining = waiting.filter((fault) => !met.includes(fault));
      this.#waiting.set(previous.id, remaining);
      if (remaining.length === 0) this.#awaited.delete(previous);
    }
    return releases;
  }

  /** Returns whether the fault may start now. If not, it gets another release when its precondition holds again. */
  use(release: Release): boolean {
    this.#revokeIfUnmet(release);
    return this.#released.delete(release);
  }

  #enqueue(fault: PlannedFault): void {
    this.#waiting.set(fault.after, [...(this.#waiting.get(fault.after) ?? []), fault]);
  }

  #revokeIfUnmet(release: Release): void {
    const previous = this.#released.get(release);
    if (previous === undefined || this.#isMet(release.fault, previous)) return;
    this.#released.delete(release);
    this.#enqueue(release.fault);
    this.#awaited.add(previous);
  }

  #isMet(fault: PlannedFault, previous: PlannedFault): boolean {
    const stage = fault.gate ?? 'ready';
    if (!startedBy(previous).every((name) => this.#members.hasPassed(name, stage))) return false;
    if (stage === 'started' || !isDeploymentStep(fault)) return true;
    const started = new Set<string>();
    let step: PlannedFault | undefined = previous;
    while (step !== undefined && isDeploymentStep(step)) {
      for (const name of startedBy(step)) started.add(name);
      // If a step did not wait for those before it, the steps after it do not either.
      step = step.gate === 'started' ? undefined : this.#ended.get(step.after);
    }
    return this.#members.mayDeploy(started);
  }
}

const startedBy = (fault: PlannedFault): readonly string[] =>
  processOf(fault) === undefined || isPermanent(fault) ? [] : targetsOf(fault);

/** Tracks whether any observer has yet to detect a member that is permanently down. */

import type { PlanWithoutOps } from '../../domain/model/plan.ts';
import { nonCoreMembers } from '../../domain/model/plans/liveness-core.ts';
import type { Observation } from '../../impl/protocol.ts';
import { targetsOf } from '../../nemesis/contract/fault.ts';
import { isPermanent } from '../../nemesis/registry.ts';

export class PendingDetections {
  readonly #observers: ReadonlySet<string>;
  /** By protocol and observer: the members that the observer's current process marks alive or suspect. */
  #views = new Map<string, Map<string, Set<string>>>();
  #permanentlyDown: readonly string[] = [];

  constructor(observers: ReadonlySet<string>) {
    this.#observers = observers;
  }

  /** Sets the plan, and the protocols whose detections are awaited. */
  setRequired(plan: PlanWithoutOps, channels: readonly string[]): void {
    const departed = plan.faults.filter(isPermanent).flatMap((fault) => targetsOf(fault));
    this.#permanentlyDown = [...new Set([...nonCoreMembers(plan), ...departed])];
    this.#views = new Map(channels.map((name) => [name, this.#views.get(name) ?? new Map()]));
  }

  observe(member: string, channel: string, observation: Observation): void {
    if (observation.kind !== 'status' && observation.kind !== 'recall') return;
    const observers = this.#views.get(channel);
    if (observers === undefined || !this.#observers.has(member)) return;
    const up = observers.getOrInsertComputed(member, () => new Set<string>());
    if (observation.status === 'alive' || observation.status === 'suspect') up.add(observation.subject);
    else up.delete(observation.subject);
  }

  /**
   * Clears a member's view when its process starts; call before its first observation. The detection checker also keeps
   * one view per process. A process that neither restores nor learns of a crashed member will never mark it dead, so
   * waiting would be futile.
   */
  onBoot(member: string): void {
    for (const observers of this.#views.values()) observers.delete(member);
  }

  get isAnyPending(): boolean {
    for (const observers of this.#views.values()) {
      for (const [observer, up] of observers) {
        if (!this.#permanentlyDown.includes(observer) && this.#permanentlyDown.some((name) => up.has(name)))
          return true;
      }
    }
    return false;
  }
}

/**
 * Tracks, for the crashes that may be extended, whether a running member has yet to detect them or to see a failover.
 */

import type { Declarations } from '../../domain/model/claims/channel-claims.ts';
import { declarationOf } from '../../domain/model/claims/declarations.ts';
import type { Plan } from '../../domain/model/plan.ts';
import type { Observation } from '../../impl/protocol.ts';
import { targetsOf } from '../../nemesis/contract/fault.ts';
import { byzantineBehaviourOf, type PlannedFault } from '../../nemesis/registry.ts';

/** What one process has reported. */
interface ReportedState {
  /** By possible target: whether it is marked alive or suspect. */
  readonly isListed: Map<string, boolean>;
  /** By shard. */
  readonly owners: Map<string, string>;
}

export class UndecidedCrashes {
  readonly #targets: ReadonlySet<string>;
  readonly #byzantine: ReadonlySet<string>;
  readonly #hasFormed: boolean;
  readonly #claimsFailover: boolean;
  readonly #states = new Map<string, ReportedState>();
  readonly #restarted = new Set<string>();

  constructor({ faults, channels, hasFormed }: Plan, protocols: Declarations) {
    this.#targets = new Set(faults.filter(({ extendMs }) => extendMs !== undefined).flatMap(targetsOf));
    this.#byzantine = new Set(faults.filter(byzantineBehaviourOf).flatMap(targetsOf));
    this.#hasFormed = hasFormed === true;
    this.#claimsFailover = channels
      .flatMap((channel) => declarationOf(channel, protocols.values())?.claims ?? [])
      .some(({ property }) => property === 'failover');
  }

  observe(member: string, observation: Observation): void {
    if (this.#targets.size === 0) return;
    if (observation.kind === 'status' && this.#targets.has(observation.subject)) {
      const { subject, status } = observation;
      this.#stateOf(member).isListed.set(subject, status === 'alive' || status === 'suspect');
    } else if (observation.kind === 'owner' && this.#claimsFailover)
      this.#stateOf(member).owners.set(observation.part, observation.owner);
  }

  down(member: string): void {
    this.#states.delete(member);
    this.#restarted.add(member);
  }

  /** Whether one of the members that are `up` still lists a target of the fault, or as the owner of a shard. */
  isUndecided(fault: PlannedFault, up: readonly string[]): boolean {
    const targets = targetsOf(fault);
    return up.some((observer) => {
      if (this.#byzantine.has(observer)) return false;
      const { isListed, owners } = this.#stateOf(observer);
      // In a cluster that starts formed, members report only changes.
      const isListedInitially = this.#hasFormed && !this.#restarted.has(observer);
      const isOwner = [...owners.values()].some((owner) => targets.includes(owner));
      return isOwner || targets.some((target) => isListed.get(target) ?? isListedInitially);
    });
  }

  #stateOf(member: string): ReportedState {
    return this.#states.getOrInsertComputed(member, () => ({ isListed: new Map(), owners: new Map() }));
  }
}

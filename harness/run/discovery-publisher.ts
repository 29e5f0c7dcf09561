/**
 * Keeps the cluster informed of what a lookup of seeds depends on: the active `discovery` faults, and which members are
 * there.
 */

import type { Cluster } from '../../domain/model/cluster.ts';
import { type Discovery, HEALTHY_DISCOVERY } from '../../domain/model/plans/seeds.ts';
import { type DiscoveryFault, isDiscovery, isFounding } from '../../nemesis/discovery.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';

export interface DiscoveredMembers {
  /** The members that a fault has yet to add, or has removed. */
  readonly absent: ReadonlySet<string>;
  /** Returns the members that have run and are down now. */
  gone(): string[];
}

export class DiscoveryPublisher {
  readonly #members: DiscoveredMembers;
  #faults: readonly DiscoveryFault[] = [];
  #published = JSON.stringify(HEALTHY_DISCOVERY);

  constructor(members: DiscoveredMembers) {
    this.#members = members;
  }

  changeFaults(expiring: readonly PlannedFault[], starting: readonly PlannedFault[]): void {
    const remaining = this.#faults.filter((fault) => isFounding(fault) || expiring.every(({ id }) => id !== fault.id));
    this.#faults = [...remaining, ...starting.filter(isDiscovery)];
  }

  /** Sends the current state, if it has changed. */
  publish(cluster: Cluster | undefined): void {
    const faults = this.#faults;
    const gone = faults.some(({ mode }) => mode === 'stale') ? this.#members.gone() : [];
    const discovery: Discovery = { faults, absent: [...this.#members.absent], gone };
    const text = JSON.stringify(discovery);
    if (text === this.#published) return;
    this.#published = text;
    cluster?.setDiscovery?.(discovery);
  }
}

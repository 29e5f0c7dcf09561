/** Crashes and pauses the servers that members depend on. A crash lasts until its server accepts connections again. */

import type { Cluster } from '../../domain/model/cluster.ts';
import type { EffectCounts } from '../../nemesis/contract/effects.ts';
import { serverActionOf } from '../../nemesis/dependency.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import type { NonMembers } from './non-members.ts';

export class DependencyFaults {
  readonly #servers: NonMembers;
  /** By server: the crashes and pauses that hold it now. */
  readonly #held = new Map<string, PlannedFault[]>();
  /** By fault: whether its server was seen to exit or to stop. */
  readonly #hasHit = new Map<string, boolean>();
  #cluster: Cluster | undefined;

  constructor(servers: NonMembers) {
    this.#servers = servers;
  }

  begin(cluster: Cluster): void {
    this.#cluster = cluster;
  }

  start(fault: PlannedFault): void {
    const [{ id, server = '' }, action] = [fault, serverActionOf(fault)];
    if (action === undefined) return;
    const isAlready = this.#holders(server, action).some((other) => this.#hasHit.get(other.id));
    this.#hasHit.set(id, isAlready);
    this.#held.getOrInsertComputed(server, () => []).push(fault);
    if (action === 'kill') this.#servers.stop(server);
    else if (this.#servers.isUp(server)) this.#cluster?.pause(server);
  }

  /** Lets the fault's server run again. Returns whether the fault is over. May be called repeatedly. */
  release(fault: PlannedFault): boolean {
    const [{ id, server = '' }, action] = [fault, serverActionOf(fault)];
    if (action === undefined) return true;
    const before = this.#held.get(server) ?? [];
    const others = before.filter((other) => other.id !== id);
    this.#held.set(server, others);
    if (this.#holders(server, action).length > 0) return true;
    if (others.length < before.length && action === 'kill') this.#servers.start(server);
    else if (others.length < before.length) this.#cluster?.resume(server);
    return action === 'pause' || this.#servers.isUp(server);
  }

  /** Call when a process outside the roster was seen to exit or to stop. */
  hit(name: string, action: 'kill' | 'pause'): void {
    for (const { id } of this.#holders(name, action)) this.#hasHit.set(id, true);
  }

  get effects(): EffectCounts {
    return Object.fromEntries([...this.#hasHit].map(([id, hasHit]) => [id, [1, Number(hasHit)]]));
  }

  #holders(server: string, action: 'kill' | 'pause'): PlannedFault[] {
    return (this.#held.get(server) ?? []).filter((fault) => serverActionOf(fault) === action);
  }
}

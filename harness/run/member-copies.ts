/** Carries out the faults that copy members: starts and ends twins and clones, and saves directories for `stale`. */

import type { Cluster } from '../../domain/model/cluster.ts';
import { copyNameOf, isStale, runsCopies } from '../../nemesis/copies.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import type { MemberLives } from './member-lifecycle.ts';
import type { NonMembers } from './non-members.ts';

export class MemberCopies {
  readonly #nonMembers: NonMembers;
  readonly #members: MemberLives;
  /** By original: its copy, and how many requests for the member there were since that came up. */
  readonly #running = new Map<string, { readonly name: string; requests: number }>();

  constructor(nonMembers: NonMembers, members: MemberLives) {
    this.#nonMembers = nonMembers;
    this.#members = members;
  }

  scheduleSaves(faults: readonly PlannedFault[], cluster: Cluster | undefined): void {
    for (const { id, targets, atMs, ageMs } of faults.filter(isStale))
      for (const target of targets) cluster?.at((atMs - ageMs) * NS_PER_MS, () => cluster.saveDirectory?.(target, id));
  }

  /** Call once the cluster has been told of the change. */
  changeFaults(expiring: readonly PlannedFault[], starting: readonly PlannedFault[]): void {
    for (const fault of expiring.filter(runsCopies)) {
      for (const target of fault.targets) {
        this.#nonMembers.stop(copyNameOf(fault, target));
        this.#running.delete(target);
      }
    }
    for (const fault of starting.filter(runsCopies)) {
      for (const target of fault.targets) {
        const name = copyNameOf(fault, target);
        this.#running.set(target, { name, requests: 0 });
        this.#nonMembers.start(name, { version: this.#members.versionOf(target) }, this.#members.lifeOf(target));
      }
    }
  }

  /** Returns the copy that gets the next request for a member. It gets every second one, as behind a load balancer. */
  route(member: string): string | undefined {
    const copy = this.#running.get(member);
    return copy !== undefined && this.#nonMembers.isUp(copy.name) && copy.requests++ % 2 === 0 ? copy.name : undefined;
  }
}

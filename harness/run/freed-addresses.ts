/**
 * Tracks the addresses that members give up, and hands each to the member that the plan names, or to a foreign member.
 */

import { donorsOf, freesAddresses, startsForeignMember } from '../../domain/model/plans/foreign-members.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';

interface Claim {
  readonly fault: string;
  readonly donor: string;
  /** Undefined until the member starts, and if the address was not free then. */
  address?: string | undefined;
}

export class FreedAddresses {
  readonly #startForeign: (address: string) => void;
  /** By member: the address that it gives up once its process has exited. */
  readonly #leaving = new Map<string, { readonly address: string; readonly isForeign: boolean }>();
  /** By member: the address that it last gave up, while that is free. */
  readonly #free = new Map<string, string>();
  /** By member: the address that it is to get, until it is up. */
  readonly #claims = new Map<string, Claim>();
  /** Members that have no address: they gave theirs up, and have not started since. */
  readonly #without = new Set<string>();

  constructor(startForeign: (address: string) => void) {
    this.#startForeign = startForeign;
  }

  /** Call when a fault starts, before it acts on the member. */
  faultStarted(fault: PlannedFault, member: string, address: string | undefined): void {
    const donor = donorsOf(fault).get(member);
    if (donor !== undefined) this.#claims.set(member, { fault: fault.id, donor });
    if (address === undefined || !freesAddresses(fault) || this.#without.has(member)) return;
    const earlier = this.#leaving.get(member);
    const isForeign = startsForeignMember(fault) || earlier?.isForeign === true;
    this.#leaving.set(member, { address: earlier?.address ?? address, isForeign });
  }

  /** Call when the member has no process. */
  exited(member: string): void {
    const leaving = this.#leaving.get(member);
    if (leaving === undefined) return;
    this.#leaving.delete(member);
    this.#without.add(member);
    this.#free.delete(member);
    if (leaving.isForeign) this.#startForeign(leaving.address);
    else this.#free.set(member, leaving.address);
  }

  /** Returns the reused address at which the member starts, if any. */
  starting(member: string): string | undefined {
    this.#without.delete(member);
    const claim = this.#claims.get(member);
    if (claim === undefined || claim.address !== undefined) return undefined;
    claim.address = this.#free.get(claim.donor);
    this.#free.delete(claim.donor);
    return claim.address;
  }

  isClaiming(member: string): boolean {
    return this.#claims.has(member);
  }

  /** Returns false if the fault names an address for the member, and this is not that one. */
  isAsPlanned(fault: string, member: string, address: string | undefined): boolean {
    const claim = this.#claims.get(member);
    return claim?.fault !== fault || (claim.address !== undefined && claim.address === address);
  }

  up(member: string): void {
    this.#claims.delete(member);
  }
}

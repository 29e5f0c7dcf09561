/**
 * Bounds the timestamp error between members on different hosts, from `clocks` lines. A run on one host has no such
 * lines.
 */
import type { ClocksLine } from '../history.ts';

/** The maximum clock error of a host, in either direction. */
export interface HostBound {
  readonly host: string;
  readonly members: readonly string[];
  readonly boundMs: number;
}

export class HostClocks {
  readonly #bounds = new Map<string, HostBound>();
  readonly #hostOf = new Map<string, string>();

  /**
   * Adds a clock comparison. Clock error grows steadily, so the errors at both ends of the run bound the error in
   * between.
   */
  line({ hosts }: ClocksLine): void {
    for (const { host, members, errorMs, uncertaintyMs } of hosts) {
      const boundMs = Math.max(this.#bounds.get(host)?.boundMs ?? 0, Math.abs(errorMs) + uncertaintyMs);
      this.#bounds.set(host, { host, members, boundMs });
      for (const member of members) this.#hostOf.set(member, host);
    }
  }

  get hosts(): readonly HostBound[] {
    return [...this.#bounds.values()];
  }

  /** Returns the maximum error of this member's timestamps against the controller's clock. */
  boundMs(member: string): number {
    return this.#bounds.get(this.#hostOf.get(member) ?? '')?.boundMs ?? 0;
  }

  /** The maximum error of a one-way delay between any two members. */
  get maxBetweenMs(): number {
    const [largest = 0, secondLargest = 0] = this.hosts.map((host) => host.boundMs).sort((a, b) => b - a);
    return this.hosts.length < 2 ? 0 : largest + secondLargest;
  }
}

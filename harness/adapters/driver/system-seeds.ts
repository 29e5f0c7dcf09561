/** Works out the seeds of a real system's members: the addresses at a start, and the DNS records for later lookups. */

import { SEEDS } from '../../../domain/model/claims/conditions.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { type Discovery, discoveryFaultOn, HEALTHY_DISCOVERY, seedsOf } from '../../../domain/model/plans/seeds.ts';
import type { AnySystem, Member } from '../../../domain/model/system.ts';
import { isDiscovery } from '../../../nemesis/discovery.ts';
import type { DnsRecord } from '../../subjects/dns-response.ts';
import type { SeedRecords } from './name-server.ts';

type SeededSystem = Pick<AnySystem, 'discovery' | 'dependsOn'>;
type Seeds = Member['others'];

/** Each member has a name of its own, so that a fault can target it. `.test` is reserved (RFC 2606). */
const seedNameOf = (member: string): string => `${member.toLowerCase()}.seeds.hearsay.test`;

/** The members of an earlier deployment, for stale records before anyone has gone. No route leads to them. */
const PREDECESSORS: Seeds = [{ name: 'gone', address: '198.19.255.254' }];

export class SystemSeeds {
  discovery: Discovery = HEALTHY_DISCOVERY;
  /** Members whose adapter takes a name get one in this run. */
  readonly #isByName: boolean;
  readonly #names: readonly string[];
  readonly #system: SeededSystem;
  readonly #addressOf: (member: string) => string;
  /** Where each process was launched, the latest first. */
  readonly #launches: Seeds[number][] = [];

  /** With `isAlwaysByName`, an adapter that takes a name also gets it in runs without a `discovery` fault. */
  constructor(
    { faults, members }: Plan,
    system: SeededSystem,
    addressOf: (member: string) => string,
    isAlwaysByName = false,
  ) {
    this.#isByName = isAlwaysByName || faults.some(isDiscovery);
    this.#names = members.map(({ name }) => name);
    this.#system = system;
    this.#addressOf = addressOf;
  }

  launched(name: string): void {
    this.#launches.unshift({ name, address: this.#addressOf(name) });
  }

  /**
   * Returns the member as the adapter's `command` gets it and, unless its lookups will show that, the fault that
   * changed it.
   */
  atStart(member: Member, { discovery } = this.#system): { readonly member: Member; readonly fault?: string } {
    const fault = discoveryFaultOn(this.discovery, member.name);
    const seeds = fault === undefined ? member.others.slice(0, SEEDS) : this.#seedsOf(member.name);
    if (discovery === 'name' && this.#isByName && fault?.mode !== 'founder')
      return { member: { ...member, seeds, seedName: seedNameOf(member.name) } };
    if (fault === undefined) return { member: { ...member, seeds } };
    const others = discovery === undefined ? seeds : member.others;
    return { member: { ...member, seeds, others }, fault: fault.id };
  }

  /** Also has the host names, for resolvers that do not read the hosts file. */
  records(): SeedRecords {
    const hosts = [...this.#names, ...Object.keys(this.#system.dependsOn ?? {})];
    return Object.fromEntries([
      ...this.#names.map((name) => [seedNameOf(name), this.recordOf(name)]),
      ...hosts.map((name) => [name.toLowerCase(), { addresses: [this.#addressOf(name)] }]),
    ]);
  }

  memberNamed(seedName: string): string | undefined {
    return this.#names.find((name) => seedNameOf(name) === seedName);
  }

  recordOf(member: string): DnsRecord {
    const fault = discoveryFaultOn(this.discovery, member);
    const addresses = this.#seedsOf(member).map(({ address }) => address);
    return { addresses, isFailing: fault?.mode === 'failing', delayMs: fault?.delayMs, fault: fault?.id };
  }

  #seedsOf(member: string): Seeds {
    const mode = discoveryFaultOn(this.discovery, member)?.mode;
    if (mode === 'stale') return this.#staleFor(member);
    if (mode !== undefined && mode !== 'late') return [];
    const names = seedsOf(member, this.#names, new Set(this.discovery.absent));
    return names.map((name) => ({ name, address: this.#addressOf(name) }));
  }

  /** Returns the latest addresses at which a member has run and none runs now. */
  #staleFor(member: string): Seeds {
    const running = this.#names.filter((name) => name === member || !this.discovery.gone.includes(name));
    const taken = new Set(running.map(this.#addressOf));
    const stale = this.#launches.filter(({ address }) => !taken.has(address) && taken.add(address));
    return stale.length === 0 ? PREDECESSORS : stale.slice(0, SEEDS);
  }
}

/** The names that simulated services can resolve, and what `--discovery` does to them. */

import type { Plan } from '../../../domain/model/plan.ts';
import { type Discovery, discoveryFaultOn } from '../../../domain/model/plans/seeds.ts';
import { SystemSeeds } from '../../../harness/adapters/driver/system-seeds.ts';
import type { DnsRecord } from '../../../harness/subjects/dns-response.ts';

/** Each name also resolves with this suffix, for clients that insist on a dot. */
const DOMAIN = /\.hearsay\.test$/;
const REVERSE = /^([\d.]+)\.in-addr\.arpa$/;
const UNKNOWN: DnsRecord = { addresses: [] };

export class MemberNames {
  readonly seeds: SystemSeeds;
  readonly #names: readonly string[];
  readonly #addressOf: (member: string) => string;

  constructor(plan: Plan, addressOf: (member: string) => string) {
    this.seeds = new SystemSeeds(plan, { discovery: 'name' }, addressOf);
    this.#names = plan.members.map(({ name }) => name);
    this.#addressOf = addressOf;
  }

  /**
   * Resolves a member's name, `members`, `seeds`, an adapter's `seedName`, or a member's address in reverse, for the
   * member `asker`.
   */
  resolve(fullName: string, asker: string, discovery: Discovery): DnsRecord {
    // A member of another cluster knows none of ours.
    if (!this.#names.includes(asker)) return UNKNOWN;
    this.seeds.discovery = discovery;
    const seeds = this.seeds.recordOf(asker);
    const name = fullName.replace(DOMAIN, '');
    if (name === 'seeds' || this.seeds.memberNamed(fullName) === asker) return seeds;
    const mode = discoveryFaultOn(discovery, asker)?.mode;
    const present = this.#names.filter((member) => !discovery.absent.includes(member));
    const reversed = REVERSE.exec(name)?.[1]?.split('.').reverse().join('.');
    if (reversed !== undefined) {
      const holder = present.find((member) => this.#addressOf(member) === reversed);
      return { addresses: [], pointer: holder && `${holder}.hearsay.test` };
    }
    if (name === 'members')
      return mode === undefined || mode === 'late' ? { ...seeds, addresses: present.map(this.#addressOf) } : seeds;
    const member = present.find((candidate) => candidate.toLowerCase() === name);
    if (member === undefined) return UNKNOWN;
    const addresses = [this.#addressOf(member)];
    // The other modes change who is listed, and not where a member is.
    return mode === 'late' || mode === 'failing' ? { ...seeds, addresses } : { addresses };
  }
}

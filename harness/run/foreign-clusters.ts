/** Starts foreign members at freed addresses, and records what reaches them and who lists whom as `foreign` lines. */

import type { Cluster } from '../../domain/model/cluster.ts';
import type { ForeignLine, HistorySink, TrafficLine } from '../../domain/model/history.ts';
import type { Plan } from '../../domain/model/plan.ts';
import { foreignNamesOf } from '../../domain/model/plans/foreign-members.ts';
import type { Observation } from '../../impl/protocol.ts';
import type { NonMembers } from './non-members.ts';

const POLL_EVERY_NS = 1e9;
/** The options of a TCP SYN count as this many bytes of payload. */
const SYN_BYTES = 8;

interface ForeignMember {
  address: string | undefined;
  upAt?: number;
  /** Messages from our members that have reached it, and how many of them the history has. */
  received: number;
  recorded: number;
}

export class ForeignClusters {
  readonly #members = new Map<string, ForeignMember>();
  readonly #record: HistorySink;
  readonly #nonMembers: NonMembers;
  /** The pairs of observer and subject that have been recorded. */
  readonly #listings = new Set<string>();
  #cluster: Cluster | undefined;

  constructor(plan: Pick<Plan, 'faults'>, record: HistorySink, nonMembers: NonMembers) {
    this.#nonMembers = nonMembers;
    this.#record = record;
    for (const name of foreignNamesOf(plan)) this.#members.set(name, { address: undefined, received: 0, recorded: 0 });
  }

  begin(cluster: Cluster): void {
    this.#cluster = cluster;
  }

  has(name: string): boolean {
    return this.#members.has(name);
  }

  /** Starts the next foreign member. */
  start(address: string): void {
    const [name, member] = [...this.#members].find(([, unused]) => unused.address === undefined) ?? [];
    if (name === undefined || member === undefined) return;
    member.address = address;
    this.#nonMembers.start(name, { address });
  }

  up(name: string, time: number): void {
    (this.#members.get(name) as ForeignMember).upAt = time;
    this.#pollLater(name);
  }

  traffic({ member: name, since, received, dropped }: TrafficLine): void {
    const member = this.#members.get(name) as ForeignMember;
    const wasUp = member.upAt !== undefined && since >= member.upAt;
    member.received += dropped.foreign ?? 0;
    // While a real process starts, packets may find no socket. Only data on a TCP connection proves that there was one.
    for (const [kind, [messages, bytes]] of Object.entries(received))
      if (wasUp || (kind.endsWith('.tcp') && bytes > SYN_BYTES * messages)) member.received += messages;
  }

  /** Call when a foreign member has responded to a poll. */
  responded(name: string, time: number): void {
    const member = this.#members.get(name) as ForeignMember;
    if (member.received === member.recorded) return;
    member.recorded = member.received;
    this.#write({ time, member: name, event: 'view', received: member.received });
  }

  /** Takes an observation by or about a foreign member. Returns false for any other. */
  observe(member: string, observation: Observation, time: number): boolean {
    if (this.#members.size === 0) return false;
    const subject = subjectOf(observation) ?? member;
    if (!this.has(member) && !this.has(subject)) return false;
    const pair = `${member} ${subject}`;
    if (observation.kind === 'status' && subject !== member && !this.#listings.has(pair)) {
      this.#listings.add(pair);
      this.#write({ time, member, event: 'lists', subject });
    }
    return true;
  }

  #pollLater(name: string): void {
    this.#cluster?.at(this.#cluster.now() + POLL_EVERY_NS, () => {
      if (!this.#nonMembers.isUp(name)) return;
      this.#cluster?.poll(name, 0, false);
      this.#pollLater(name);
    });
  }

  #write(fields: Omit<ForeignLine, 'type'>): void {
    this.#record({ type: 'foreign', ...fields });
  }
}

function subjectOf(observation: Observation): string | undefined {
  if (observation.kind === 'entry') return observation.subject ?? observation.id;
  return 'subject' in observation ? observation.subject : 'owner' in observation ? observation.owner : undefined;
}

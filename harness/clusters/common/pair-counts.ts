/** Counts a system's packets by sender and receiver with nft. */

import type { SentTo } from '../../../domain/model/history.ts';
import { DETOUR } from '../../../nemesis/linux/detour.ts';
import { COPY_RECEIVER, IS_MULTICAST } from '../../../nemesis/linux/multicast.ts';
import { COPIED } from '../../../nemesis/linux/packet-filter.ts';
import type { NamespaceShell } from '../../../nemesis/linux/shell.ts';
import { ReceiverCounts } from '../../shaping/receiver-counts.ts';
import { CounterGains, CounterTable, type Reading, type SetCounter } from './counter-table.ts';

/** Enough for TCP and UDP between all of 256 members. */
const MAX_COUNTERS = 131_072;
const QUERY_TIMEOUT_MS = 60_000;
const TOTALS_EVERY_S = 5;
export const PAIR_SET = 'pairs';
/** Stands for the receiver in whose namespace a multicast datagram is counted. */
const THIS_HOST = '0.0.0.0';

/**
 * Returns the rules for the hub or a receiver. They count where a capture would: behind the sender's uplink, and before
 * reassembly, the NAT of twins and the packet filter's faults. Multicast counts for each receiver. `driver` is the
 * driver's address.
 */
export function pairRules(location: 'hub' | 'member', driver: string): string {
  const count = (receiver: string): string =>
    `ip saddr != ${driver} meta l4proto { 6, 17 } update @${PAIR_SET} { ip saddr . ${receiver} . meta l4proto counter };`;
  const copies = `chain copies { type filter hook postrouting priority -450;
  ${IS_MULTICAST} meta mark != ${COPIED} ${count(COPY_RECEIVER)} }`;
  return `set ${PAIR_SET} { type ipv4_addr . ipv4_addr . inet_proto; size ${MAX_COUNTERS}; flags dynamic; }
chain pairs { type filter hook prerouting priority -450;
  iif != lo iifname != "${DETOUR.in}" meta pkttype host ip daddr != ${driver} ${count('ip daddr')}
  ${location === 'hub' ? '' : `iif != lo ${IS_MULTICAST} ${count(`ip daddr & ${THIS_HOST}`)}`} }
${location === 'hub' ? copies : ''}`;
}

/** Holds each sender's counts until its next traffic line. */
export class PendingPairs {
  readonly #bySender = new Map<string, ReceiverCounts>();

  /** `names` is by address. What other hosts send and receive is left out. `host` has counted the gains itself. */
  add(gains: readonly SetCounter[], names: ReadonlyMap<string, string>, host?: string): void {
    for (const { addresses, packets, bytes, wireBytes } of gains) {
      const [from, to] = addresses.map((address) => (address === THIS_HOST ? host : names.get(address)));
      if (from === undefined || to === undefined || from === to) continue;
      this.#bySender.getOrInsertComputed(from, () => new ReceiverCounts()).add(to, packets, bytes, wireBytes);
    }
  }

  take(sender: string): SentTo {
    return this.#bySender.get(sender)?.take() ?? { members: {} };
  }
}

/**
 * Returns the seconds between two readings. nft needs about 30 µs for a counter, so this keeps it under 2% of a core up
 * to 2,500 counters and under 15% beyond, and the history under 4,000 counts a second.
 */
const secondsBetweenReadings = (counters: number): number =>
  Math.ceil(Math.max(Math.min(counters / 500, 5), counters / 4000));

/** Counts all pairs in the hub. They have a table of their own, so that their number does not slow down the totals. */
export class HubPairCounter {
  /** Only the totals of a long run are used. Each reading starts nft, so there are fewer then. */
  needsOnlyTotals = false;
  readonly #table: CounterTable;
  readonly #gains = new CounterGains();
  /** By address, the process that had it last. */
  readonly #names = new Map<string, string>();
  #pending = new PendingPairs();
  #finished: { readonly pairs: PendingPairs; readonly interval: SentTo['interval'] } | undefined;
  #since: number | undefined;
  #ticksLeft = 0;
  #isReading = false;

  constructor(shell: NamespaceShell, driver: string) {
    this.#table = new CounterTable(shell, 'hearsay_pairs', pairRules('hub', driver), QUERY_TIMEOUT_MS);
  }

  /** Notes that a process starts at an address. What that address has sent and received stays with its last holder. */
  async started(name: string, address: string): Promise<void> {
    if (this.#since !== undefined && (this.#names.get(address) ?? name) !== name) await this.#read();
    this.#names.set(address, name);
  }

  /** Reads the counters if that is due. Call it once a second from time zero, which is `originNs`. */
  async tick(originNs: bigint): Promise<void> {
    if (--this.#ticksLeft > 0 || this.#isReading || this.#finished !== undefined) return;
    this.#isReading = true;
    this.#ticksLeft = 0;
    const reading = await this.#read();
    this.#isReading = false;
    // A full set misses new pairs, and no count is better than one that is too low.
    if (reading === undefined || reading.counters.length >= MAX_COUNTERS) return this.#table.close();
    this.#ticksLeft += Math.max(
      secondsBetweenReadings(reading.counters.length),
      this.needsOnlyTotals ? TOTALS_EVERY_S : 0,
    );
    const until = Math.max(0, Number(reading.atNs - originNs));
    if (this.#since !== undefined) this.#finished = { pairs: this.#pending, interval: [this.#since, until] };
    this.#pending = new PendingPairs();
    this.#since = until;
  }

  /** Returns each sender's counts if an interval has ended since the last call. */
  take(): ((sender: string) => SentTo) | undefined {
    const finished = this.#finished;
    this.#finished = undefined;
    return finished && ((sender) => ({ interval: finished.interval, ...finished.pairs.take(sender) }));
  }

  async #read(): Promise<Reading | undefined> {
    const reading = await this.#table.read();
    this.#pending.add(this.#gains.of(reading?.counters ?? []), this.#names);
    return reading;
  }
}

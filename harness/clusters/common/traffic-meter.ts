/** Counts a system's traffic in each member's network namespace, and adds the counts to the driver's traffic lines. */

import type { TrafficLine } from '../../../domain/model/history.ts';
import type { NamespaceShell } from '../../../nemesis/linux/shell.ts';
import { addTraffic, TrafficCounter, toHistoryCounts } from './member-traffic.ts';
import { PendingPairs } from './pair-counts.ts';
import { ON_TIME_NS, PendingTraffic } from './pending-traffic.ts';
import { withTimeout } from './timeout.ts';

/** Counts that take longer to read go into a later line. */
const READING_WAIT_MS = 5000;

interface Reading {
  readonly startedAtNs: bigint;
  readonly done: Promise<void>;
  isPending: boolean;
}

export class SystemTrafficMeter {
  readonly #channel: string;
  readonly #driver: string;
  readonly #addresses: ReadonlyMap<string, readonly string[]>;
  readonly #counters = new Map<string, TrafficCounter>();
  /** Each member's traffic since the driver last reported on it. */
  readonly #traffic = new Map<string, PendingTraffic>();
  readonly #reported = new Set<string>();
  /** Receivers count the pairs, because a sender's hooks also see the packets that its uplink drops. */
  readonly #pairs: PendingPairs | undefined;
  readonly #readings = new Map<string, Reading>();
  #isClosed = false;

  /**
   * `driver` is the driver's address, or an nft set such as `{ A, B }`. `addresses` lists every address that each
   * member may have. `countsPairs` takes a counter for each host that sends to a member, so it is only for a network
   * of the run's own.
   */
  constructor(
    channel: string,
    driver: string,
    addresses: ReadonlyMap<string, readonly string[]>,
    { countsPairs = true } = {},
  ) {
    if (countsPairs) this.#pairs = new PendingPairs();
    this.#channel = channel;
    this.#driver = driver;
    this.#addresses = addresses;
  }

  /** Starts counting in a member's newly created network namespace, in which `shell` runs commands. */
  started(member: string, shell: NamespaceShell): void {
    void this.#counters.get(member)?.close();
    const countsPairs = this.#pairs !== undefined;
    const counter = new TrafficCounter(shell, 'member', this.#driver, { countsPairs });
    this.#counters.set(member, counter);
    this.#readings.delete(member);
    // The first reading installs the counters, and peers send a restarted member its state at once.
    if (countsPairs) void this.#countOf(member, counter);
  }

  /**
   * Adds the counts of its interval to a line that ended `ageNs` ago. Resolves to undefined, which drops the line, if
   * nothing was counted. Never rejects.
   */
  async withCounts(line: TrafficLine, ageNs: number): Promise<TrafficLine | undefined> {
    const { member } = line;
    const endNs = process.hrtime.bigint() - BigInt(Math.max(0, Math.round(ageNs)));
    await withTimeout(this.#readUntil(endNs - ON_TIME_NS, member), READING_WAIT_MS, undefined);
    const counted = this.#traffic.get(member)?.takeUntil(endNs);
    if (counted === undefined || this.#isClosed) return undefined;
    const sentTo = this.#pairs?.take(member);
    // The first line arrives as the run starts, so its counts predate the run.
    const isFirst = !this.#reported.has(member);
    this.#reported.add(member);
    return isFirst ? undefined : { ...line, ...toHistoryCounts(counted, this.#channel), ...(sentTo && { sentTo }) };
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([...this.#counters.values()].map((counter) => counter.close()));
  }

  /** A reading that was already pending may end before that time, and is then followed by another. */
  async #readUntil(timeNs: bigint, member: string): Promise<void> {
    for (let turn = 0; turn < 2 && (this.#traffic.get(member)?.readAtNs ?? timeNs - 1n) < timeNs; turn++) {
      this.#readAll(timeNs);
      await this.#readings.get(member)?.done;
    }
  }

  /**
   * The lines of one second share a reading of each member's counters. That includes the members that are not up yet
   * and so get no lines, because they count what their peers send them.
   */
  #readAll(notBeforeNs: bigint): void {
    const startedAtNs = process.hrtime.bigint();
    for (const [member, counter] of this.#counters) {
      const last = this.#readings.get(member);
      if (last !== undefined && (last.isPending || last.startedAtNs >= notBeforeNs)) continue;
      const done = this.#countOf(member, counter).then(() => {
        reading.isPending = false;
      });
      const reading: Reading = { startedAtNs, done, isPending: true };
      this.#readings.set(member, reading);
    }
  }

  async #countOf(member: string, counter: TrafficCounter): Promise<void> {
    const counted = await counter.take();
    if (counted === undefined) return;
    const { trafficOf, multicastTo, pairs, atNs } = counted;
    const names = [...this.#addresses].flatMap(([name, all]) => all.map((address) => [address, name] as const));
    this.#pairs?.add(pairs, new Map(names), member);
    const own = this.#addresses.get(member) ?? [];
    const traffic = own.map(trafficOf).reduce((total, more) => addTraffic(total, more), multicastTo(own));
    this.#traffic.getOrInsertComputed(member, () => new PendingTraffic()).add(traffic, atNs);
  }
}

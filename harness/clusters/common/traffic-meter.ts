/** Counts a system's traffic in each member's network namespace, and adds the counts to the driver's reports. */
import type { NamespaceShell } from '../../../nemesis/linux/shell.ts';
import type { MemberReport } from './control.ts';
import { addTraffic, type MemberTraffic, NO_TRAFFIC, TrafficCounter, toHistoryCounts } from './member-traffic.ts';
import { PendingPairs } from './pair-counts.ts';

const COUNT_EVERY_MS = 1000;

export class SystemTrafficMeter {
  readonly #channel: string;
  readonly #driver: string;
  readonly #addresses: ReadonlyMap<string, readonly string[]>;
  readonly #counters = new Map<string, TrafficCounter>();
  /** Each member's traffic since the driver last reported on it. */
  readonly #traffic = new Map<string, MemberTraffic>();
  readonly #reported = new Set<string>();
  /** Receivers count the pairs, because a sender's hooks also see the packets that its uplink drops. */
  readonly #pairs: PendingPairs | undefined;
  #timer: NodeJS.Timeout | undefined;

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
    this.#timer = setTimeout(() => void this.#count(), COUNT_EVERY_MS).unref();
  }

  /** Starts counting in a member's newly created network namespace, in which `shell` runs commands. */
  started(member: string, shell: NamespaceShell): void {
    void this.#counters.get(member)?.close();
    const countsPairs = this.#pairs !== undefined;
    const counter = new TrafficCounter(shell, 'member', this.#driver, { countsPairs });
    this.#counters.set(member, counter);
    // The first reading installs the counters, and peers send a restarted member its state at once.
    if (countsPairs) void this.#countOf(member, counter);
  }

  /**
   * Adds the counts to a traffic report of the driver. Returns undefined, which drops the report, if nothing was
   * counted.
   */
  enrichReport(member: string, report: MemberReport): MemberReport | undefined {
    if (report.type !== 'traffic') return report;
    const counted = this.#traffic.get(member);
    if (counted === undefined) return undefined;
    this.#traffic.set(member, NO_TRAFFIC);
    const sentTo = this.#pairs?.take(member);
    // The first report arrives as the run starts, so its counts predate the run.
    const isFirst = !this.#reported.has(member);
    this.#reported.add(member);
    if (isFirst) return undefined;
    return {
      ...report,
      line: { ...report.line, ...toHistoryCounts(counted, this.#channel), ...(sentTo && { sentTo }) },
    };
  }

  async close(): Promise<void> {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    await Promise.all([...this.#counters.values()].map((counter) => counter.close()));
  }

  async #count(): Promise<void> {
    await Promise.all([...this.#counters].map(([member, counter]) => this.#countOf(member, counter)));
    if (this.#timer !== undefined) this.#timer = setTimeout(() => void this.#count(), COUNT_EVERY_MS).unref();
  }

  async #countOf(member: string, counter: TrafficCounter): Promise<void> {
    const counted = await counter.take();
    if (counted === undefined) return;
    const { trafficOf, pairs } = counted;
    const names = [...this.#addresses].flatMap(([name, all]) => all.map((address) => [address, name] as const));
    this.#pairs?.add(pairs, new Map(names));
    for (const address of this.#addresses.get(member) ?? []) {
      this.#traffic.set(member, addTraffic(this.#traffic.get(member), trafficOf(address)));
    }
  }
}

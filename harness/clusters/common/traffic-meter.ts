/** Counts a system's traffic in each member's network namespace, and adds the counts to the driver's traffic lines. */
import type { NamespaceShell } from '../../../nemesis/linux/shell.ts';
import type { TrafficLine } from '../../model/history.ts';
import { addTraffic, type MemberTraffic, NO_TRAFFIC, TrafficCounter, toHistoryCounts } from './member-traffic.ts';
import { PendingPairs } from './pair-counts.ts';
import { withTimeout } from './timeout.ts';

/** The driver's lines for all members arrive within this time, and share one reading of each member's counters. */
const SAME_READING_MS = 500;
/** Counts that take longer to read go into the next line, which comes after a second. */
const READING_WAIT_MS = 900;

interface Reading {
  readonly startedAtMs: number;
  readonly done: Promise<void>;
  isPending: boolean;
}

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
   * Adds the counts to a line that the driver has just sent. They are read now, so that they cover the line's interval.
   * Resolves to undefined, which drops the line, if nothing was counted. Never rejects.
   */
  async withCounts(line: TrafficLine): Promise<TrafficLine | undefined> {
    const { member } = line;
    this.#readAll();
    await withTimeout(this.#readings.get(member)?.done ?? Promise.resolve(), READING_WAIT_MS, undefined);
    const counted = this.#traffic.get(member);
    if (counted === undefined || this.#isClosed) return undefined;
    this.#traffic.set(member, NO_TRAFFIC);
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

  /** Includes the members that are not up yet and so get no lines, because they count what their peers send them. */
  #readAll(): void {
    const startedAtMs = performance.now();
    for (const [member, counter] of this.#counters) {
      const last = this.#readings.get(member);
      if (last !== undefined && (last.isPending || startedAtMs - last.startedAtMs < SAME_READING_MS)) continue;
      const done = this.#countOf(member, counter).then(() => {
        reading.isPending = false;
      });
      const reading: Reading = { startedAtMs, done, isPending: true };
      this.#readings.set(member, reading);
    }
  }

  async #countOf(member: string, counter: TrafficCounter): Promise<void> {
    const counted = await counter.take();
    if (counted === undefined) return;
    const { trafficOf, multicastTo, pairs } = counted;
    const names = [...this.#addresses].flatMap(([name, all]) => all.map((address) => [address, name] as const));
    this.#pairs?.add(pairs, new Map(names), member);
    const own = this.#addresses.get(member) ?? [];
    for (const traffic of [...own.map(trafficOf), multicastTo(own)])
      this.#traffic.set(member, addTraffic(this.#traffic.get(member), traffic));
  }
}

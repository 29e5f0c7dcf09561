/**
 * Shapes the packets that leave through some devices with qdiscs (iproute2 6.1, tc-htb(8), tc-netem(8)). A filter
 * assigns each link an HTB class, which has either a rate and a FIFO, or a chain of netems. All other packets pass the
 * root unchanged.
 *
 * An update never modifies a class that carries traffic: it creates new classes and moves the filters. The old
 * classes stay and drain, so no packet is lost when a fault begins or ends.
 */
import { type EffectCounts, Effects } from '../contract/effects.ts';
import { LinkFilters } from './link-filters.ts';
import {
  FRAME_BYTES,
  isLoss,
  type NetemStage,
  netemCounts,
  parseStatistics,
  type RateStage,
  rateCounts,
  type Statistics,
} from './qdisc-counts.ts';
import type { NamespaceShell } from './shell.ts';

export const ROOT = '4ea5:';
/** Handles have 16 bits, and ours follow the root's. */
const FIRST_HANDLE = 0x5000;
export const MAX_QDISCS = 0xfff0 - FIRST_HANDLE;
/** netem's default queue limit, 1000 packets, is too small for a long delay. */
const MAX_QUEUED_PACKETS = 250_000;
/** An idle link sends this much of its rate at once. With less, a timer that fires late would lower the rate. */
const BURST_MS = 2;

/** What a class does to its packets. */
export type Shaping = { readonly netems: readonly NetemStage[] } | RateStage;

export interface ShapedLink {
  readonly sources: readonly string[];
  readonly destinations: readonly string[];
  readonly shaping: Shaping;
  /** Links with the same shaping and group share a class, and thus its queue and its state. */
  readonly group: string;
}

interface HtbClass {
  readonly classId: string;
  /** The handle of its first netem that delays, whose drops include those of the later ones. */
  readonly firstDelay?: string | undefined;
  /** Lines of `tc -batch` that create it. */
  commands(dev: string): string[];
  count(statistics: Statistics): EffectCounts;
}

export class LinkQdiscs {
  readonly #shell: NamespaceShell;
  readonly #devices: readonly string[];
  readonly #classes = new Map<string, HtbClass>();
  #handles = 0;
  readonly #filters = new LinkFilters();
  /** Cumulative, as of the last `read`. */
  counts: EffectCounts = {};
  /** The packets that netem dropped because it held too many, as of the last `read`. */
  overflowed = 0;

  constructor(shell: NamespaceShell, devices: readonly string[]) {
    this.#shell = shell;
    this.#devices = devices;
  }

  /** Replaces the shaped links. Calls must not overlap. */
  async apply(links: readonly ShapedLink[]): Promise<void> {
    const known = this.#classes.size;
    const classes = new Map<string, (readonly [string, string])[]>();
    for (const link of links) {
      const { classId } = this.#classOf(link);
      const entries = link.destinations.map((address) => [address, classId] as const);
      for (const source of link.sources) classes.getOrInsertComputed(source, () => []).push(...entries);
    }
    const added = [...this.#classes.values()].slice(known);
    const filters = this.#filters.update(classes);
    if (added.length + filters.length === 0) return;
    const lines = this.#devices.flatMap((device) => [
      ...(known === 0 ? [`qdisc add dev ${device} root handle ${ROOT} htb default 0 direct_qlen 1000`] : []),
      ...added.flatMap(({ commands }) => commands(`dev ${device}`)),
      ...filters.map(([verb, args]) => `filter ${verb} dev ${device} parent ${ROOT} prio 1 protocol ip ${args}`),
    ]);
    await this.#shell.run(['tc', '-batch', '-'], `${lines.join('\n')}\n`);
  }

  /** Updates `counts` and `overflowed`. */
  async read(): Promise<void> {
    if (this.#classes.size === 0) return;
    const effects = new Effects();
    let overflowed = 0;
    for (const device of this.#devices) {
      const batch = `qdisc show dev ${device}\nclass show dev ${device}\n`;
      const statistics = parseStatistics(await this.#shell.run(['tc', '-s', '-batch', '-'], batch));
      for (const { count, firstDelay } of this.#classes.values()) {
        effects.add(count(statistics));
        overflowed += statistics(firstDelay).drops;
      }
    }
    this.counts = effects.take();
    this.overflowed = overflowed;
  }

  #classOf({ shaping, group }: ShapedLink): HtbClass {
    const key = JSON.stringify([shaping, group]);
    let found = this.#classes.get(key);
    if (found === undefined) {
      const classId = `${ROOT}${(this.#classes.size + 1).toString(16)}`;
      found = 'rate' in shaping ? this.#rateClass(classId, shaping) : this.#netemClass(classId, shaping.netems);
      this.#classes.set(key, found);
    }
    return found;
  }

  #rateClass(classId: string, stage: RateStage): HtbClass {
    const { id, rate } = stage;
    const handle = this.#nextHandle();
    // The kernel stores sizes in 32 bits.
    const bytesIn = (ms: number): number => Math.min(2 ** 31, Math.ceil((rate.bitsPerSecond * ms) / 8000));
    const htb = `rate ${Math.round(rate.bitsPerSecond)}bit burst ${bytesIn(BURST_MS)} cburst ${bytesIn(BURST_MS)}`;
    return {
      classId,
      commands: (dev) => [
        `class add ${dev} parent ${ROOT} classid ${classId} htb ${htb} quantum 60000`,
        `qdisc add ${dev} parent ${classId} handle ${handle} bfifo limit ${bytesIn(rate.queueMs) + FRAME_BYTES}`,
      ],
      count: (statistics) => ({ [id]: rateCounts(stage, statistics(handle), statistics(classId)) }),
    };
  }

  #netemClass(classId: string, netems: readonly NetemStage[]): HtbClass {
    const stages = netems.map((stage) => ({ ...stage, handle: this.#nextHandle() }));
    // Losses come first: behind a delay, their counts would miss the packets that are still held.
    const chain = [...stages.filter(isLoss), ...stages.filter((stage) => !isLoss(stage))];
    return {
      classId,
      commands: (dev) => [
        `class add ${dev} parent ${ROOT} classid ${classId} htb rate 100gbit burst 10mb cburst 10mb quantum 60000`,
        ...chain.map(({ handle, netem }, index) => {
          const parent = index === 0 ? classId : `${chain[index - 1]?.handle}1`;
          return `qdisc add ${dev} parent ${parent} handle ${handle} netem limit ${MAX_QUEUED_PACKETS} ${netem}`;
        }),
      ],
      firstDelay: chain.find((stage) => !isLoss(stage))?.handle,
      count: (statistics) => netemCounts(stages, chain, statistics),
    };
  }

  #nextHandle(): string {
    return `${(FIRST_HANDLE + this.#handles++).toString(16)}:`;
  }
}

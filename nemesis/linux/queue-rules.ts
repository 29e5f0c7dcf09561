/** Decides what happens to a queued packet, and when, by the simulator's rules. Times are on the program's clock. */
import { ETHERNET_HEADER_BYTES } from '../../harness/model/plans/uplink-queue.ts';
import { Effects } from '../../harness/model/recorded/effects.ts';
import { type Link, LinkShaper } from '../../harness/shaping/shaper.ts';
import type { PlannedFault } from '../registry.ts';
import { IP_PROTOCOLS } from './packet-filter.ts';
import { addressKey, type QueuedPacket, type Verdict } from './queue-netlink.ts';

/** Keeps rounding errors from placing the end of a block inside it. */
const BLOCK_MARGIN_MS = 0.001;

export interface QueueCommand {
  readonly seed: string;
  /** Member names by address. */
  readonly names: { readonly [address: string]: string };
  /** The network's one-way delays by sender and receiver, to which faults add. A pair that is missing has none. */
  readonly delaysMs?: { readonly [from: string]: { readonly [to: string]: number } } | undefined;
  /** Replaces the active faults. */
  readonly faults: readonly PlannedFault[];
  /** Time since the start of the run. */
  readonly nowMs: number;
}

export interface Decision {
  readonly id: number;
  readonly verdict: Verdict;
  readonly arrivedMs: number;
  readonly dueMs: number;
}

interface Path {
  readonly link: Link;
  readonly delayMs: number;
}

interface Host {
  readonly name: string;
  /** By destination address. */
  readonly paths: Map<number, Path>;
}

export class QueueRules {
  readonly effects = new Effects();
  #shaper: LinkShaper | undefined;
  #hosts = new Map<number, Host>();
  #delaysMs: QueueCommand['delaysMs'];
  #startedAtMs = 0;
  /** Unlike `#startedAtMs`, the same moment in every namespace, so that all block a slow member at the same times. */
  #runStartedAtMs = 0;

  update(command: QueueCommand, nowMs: number): void {
    this.#runStartedAtMs = nowMs - command.nowMs;
    if (this.#shaper === undefined) this.#startedAtMs = this.#runStartedAtMs;
    this.#shaper ??= new LinkShaper(command.seed, this.effects);
    this.#shaper.setFaults(command.faults);
    this.#delaysMs = command.delaysMs;
    this.#hosts = new Map(
      Object.entries(command.names).map(([address, name]) => [addressKey(address), { name, paths: new Map() }]),
    );
  }

  decide(
    { id, source, destination, bytes, payloadBytes, protocol }: Readonly<QueuedPacket>,
    arrivedMs: number,
  ): Decision {
    const shaper = this.#shaper;
    const path = shaper && this.#pathOf(shaper, source, destination);
    if (shaper === undefined || path === undefined) return { id, verdict: 'accept', arrivedMs, dueMs: arrivedMs };
    const { link, delayMs } = path;
    const transport = protocol === IP_PROTOCOLS.tcp ? 'tcp' : protocol === IP_PROTOCOLS.udp ? 'udp' : 'other';
    const nowNs = (arrivedMs - this.#startedAtMs) * 1e6;
    const transit = shaper.shapeOn(
      link,
      bytes + ETHERNET_HEADER_BYTES,
      nowNs,
      transport === 'tcp',
      transport,
      payloadBytes,
    );
    if (transit.isLost) return { id, verdict: 'drop', arrivedMs, dueMs: arrivedMs };
    // A corrupt packet has a bad checksum, so the receiver's kernel would drop it anyway.
    const verdict = transit.isCorrupt ? 'drop' : transit.copies > 1 ? 'copy' : 'accept';
    const sentMs = this.#unblockedAtMs(shaper, link.from, arrivedMs);
    const dueMs = this.#unblockedAtMs(shaper, link.to, sentMs + delayMs + transit.delayNs / 1e6);
    return { id, verdict, arrivedMs, dueMs };
  }

  #pathOf(shaper: LinkShaper, source: number, destination: number): Path | undefined {
    const from = this.#hosts.get(source);
    const known = from?.paths.get(destination);
    if (from === undefined || known !== undefined) return known;
    const to = this.#hosts.get(destination)?.name;
    if (to === undefined) return undefined;
    const path = { link: shaper.link(from.name, to), delayMs: this.#delaysMs?.[from.name]?.[to] ?? 0 };
    from.paths.set(destination, path);
    return path;
  }

  /**
   * Returns when a member can send or receive a packet that is ready at `atMs`. Rounding keeps the packets of one block
   * in order.
   */
  #unblockedAtMs(shaper: LinkShaper, member: string, atMs: number): number {
    const atNs = (atMs - this.#runStartedAtMs) * 1e6;
    const untilNs = shaper.blockedUntilNs(member, atNs);
    return untilNs > atNs ? this.#runStartedAtMs + Math.round(untilNs / 1e3) / 1e3 + BLOCK_MARGIN_MS : atMs;
  }
}

/** Decides what happens to a queued packet, and when, by the simulator's rules. Times are on the program's clock. */

import { Effects } from '../contract/effects.ts';
import { ETHERNET_HEADER_BYTES } from '../contract/uplinks.ts';
import type { PlannedFault } from '../registry.ts';
import { type Link, LinkShaper } from '../shaping/shaper.ts';
import { IP_PROTOCOLS } from './packet-matches.ts';
import { addressKey, type QueuedPacket, type Verdict } from './queue-netlink.ts';

/** Keeps rounding errors from placing the end of a block inside it. */
const BLOCK_MARGIN_MS = 0.001;

export interface QueueCommand {
  readonly seed: string;
  /** Member names by address. */
  readonly names: { readonly [address: string]: string };
  /** Those of the names that are dependencies. A fault on all links spares theirs. */
  readonly servers?: readonly string[] | undefined;
  /** The network's one-way delays by sender and receiver, to which faults add. A pair that is missing has none. */
  readonly delaysMs?: { readonly [from: string]: { readonly [to: string]: number } } | undefined;
  /** Replaces the active faults. */
  readonly faults: readonly PlannedFault[];
  /** Further active faults, which another kernel feature applies to unicast. */
  readonly multicastFaults?: readonly PlannedFault[] | undefined;
  /** The receivers of multicast, by the index of the device to which it was routed, or 0 if it has arrived. */
  readonly receivers?: { readonly [device: number]: string } | undefined;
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
  /** By receiver. */
  readonly paths: Map<string, Path>;
}

export class QueueRules {
  readonly effects = new Effects();
  #shaper: LinkShaper | undefined;
  #hosts = new Map<number, Host>();
  #delaysMs: QueueCommand['delaysMs'];
  #receivers: QueueCommand['receivers'];
  #servers: readonly string[] = [];
  #multicastOnly: ReadonlySet<string> = new Set();
  /** Whether any active fault passes over some of the packets of its links and transport. */
  #isSelective = false;
  #startedAtMs = 0;
  /** Unlike `#startedAtMs`, the same moment in every namespace, so that all block a slow member at the same times. */
  #runStartedAtMs = 0;

  update(command: QueueCommand, nowMs: number): void {
    this.#runStartedAtMs = nowMs - command.nowMs;
    if (this.#shaper === undefined) this.#startedAtMs = this.#runStartedAtMs;
    this.#shaper ??= new LinkShaper(command.seed, this.effects);
    const { faults, multicastFaults = [] } = command;
    this.#shaper.setFaults([...faults, ...multicastFaults]);
    this.#multicastOnly = new Set(multicastFaults.map(({ id }) => id));
    this.#isSelective =
      multicastFaults.length > 0 || faults.some(({ ports, server }) => (ports ?? server) !== undefined);
    this.#servers = command.servers ?? [];
    this.#receivers = command.receivers;
    this.#delaysMs = command.delaysMs;
    this.#hosts = new Map(
      Object.entries(command.names).map(([address, name]) => [addressKey(address), { name, paths: new Map() }]),
    );
  }

  decide(packet: Readonly<QueuedPacket>, arrivedMs: number): Decision {
    const { id, source, destination, device, bytes, payloadBytes, protocol } = packet;
    const shaper = this.#shaper;
    const addressee = this.#hosts.get(destination)?.name;
    const path = shaper && this.#pathOf(shaper, source, addressee ?? this.#receivers?.[device]);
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
      this.#isSelective ? (fault) => this.#spares(fault, link, packet, addressee !== undefined) : undefined,
    );
    if (transit.isLost) return { id, verdict: 'drop', arrivedMs, dueMs: arrivedMs };
    // A corrupt packet has a bad checksum, so the receiver's kernel would drop it anyway.
    const verdict = transit.isCorrupt ? 'drop' : transit.copies > 1 ? 'copy' : 'accept';
    const sentMs = this.#unblockedAtMs(shaper, link.from, arrivedMs);
    const dueMs = this.#unblockedAtMs(shaper, link.to, sentMs + delayMs + transit.delayNs / 1e6);
    return { id, verdict, arrivedMs, dueMs };
  }

  #spares({ id, ports, server }: PlannedFault, link: Link, packet: Readonly<QueuedPacket>, isUnicast: boolean) {
    if (this.#servers.some((name) => name !== server && (name === link.from || name === link.to))) return true;
    if (isUnicast && this.#multicastOnly.has(id)) return true;
    return ports !== undefined && !ports.includes(packet.sourcePort) && !ports.includes(packet.destinationPort);
  }

  #pathOf(shaper: LinkShaper, source: number, to: string | undefined): Path | undefined {
    const from = this.#hosts.get(source);
    if (from === undefined || to === undefined) return undefined;
    const known = from.paths.get(to);
    if (known !== undefined) return known;
    const path = { link: shaper.link(from.name, to), delayMs: this.#delaysMs?.[from.name]?.[to] ?? 0 };
    from.paths.set(to, path);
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

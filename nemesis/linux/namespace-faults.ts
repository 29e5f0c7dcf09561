/**
 * Applies faults and the plan's network to the packets that cross one network namespace. Incoming packets pass a packet
 * filter and, for what no other kernel feature supports, NFQUEUE. Qdiscs are on a member's devices and on the hub's
 * detour. By default they affect all IP packets between two members. Nothing is removed afterwards, as most namespaces
 * end with the run; for the others, see `HUB_CLEANUP` and fault-removal.ts.
 */

import { UnavailableError } from '../../util/errors.ts';
import { type EffectCounts, Effects } from '../contract/effects.ts';
import { containsLink, linksOf, targetsOf } from '../contract/fault.ts';
import { type InjectorReport, NO_COUNTS } from '../contract/injector.ts';
import { blocksIo, kindOf, type PlannedFault } from '../registry.ts';
import { FEATURE_HINTS, type KernelCapabilities, type KernelFeature } from './capabilities.ts';
import { DETOUR, DETOUR_REMOVAL, DETOUR_SETUP } from './detour.ts';
import { FilterLease } from './filter-lease.ts';
import { LinkQdiscs } from './link-qdiscs.ts';
import { MULTICAST_RANGE } from './multicast.ts';
import type { KernelNetwork } from './network.ts';
import {
  FILTER_TABLE,
  HUB_QUEUE_RULE,
  MULTICAST_COUNTER,
  type MulticastPath,
  PacketFilter,
  QUEUE_RULE,
  removalOf,
} from './packet-filter.ts';
import type { AddressLinks, Pairs } from './packet-matches.ts';
import { QueueProgram } from './queue-client.ts';
import { shapedLinks, uplinkOf } from './shaped-links.ts';
import type { NamespaceShell } from './shell.ts';
import { kernelFeatureFor, queuesMulticast } from './unsupported.ts';

export interface MulticastOptions {
  /** The broadcast address of the members' subnet, for their uplinks. */
  readonly broadcast?: string | undefined;
  /** For the hub: the host behind each of its devices, by the device's index. */
  readonly devices?: { readonly [index: number]: string } | undefined;
}

export interface NamespaceOptions {
  readonly shell: NamespaceShell;
  /** IPv4 addresses by member name. A member may have several. */
  readonly addresses: ReadonlyMap<string, readonly string[]>;
  /**
   * By member name: addresses of its sidecars, such as an application, which are partitioned with it. No other fault
   * affects them.
   */
  readonly companions?: ReadonlyMap<string, readonly string[]> | undefined;
  /** The addresses of the servers that members depend on, by name. Only a fault that names one affects its links. */
  readonly servers?: ReadonlyMap<string, readonly string[]> | undefined;
  /** Set if the members may send multicast, so that faults must act on each receiver's copy. */
  readonly multicast?: MulticastOptions | undefined;
  /** Members whose incoming packets cross this namespace. */
  readonly receivers: readonly string[];
  /** The member to which it belongs, and which gets the multicast that arrives in it. */
  readonly member?: string | undefined;
  /** The member whose outgoing packets all leave this namespace, through these devices. */
  readonly sender?: { readonly name: string; readonly devices: readonly string[] } | undefined;
  readonly capabilities: KernelCapabilities;
  readonly network?: KernelNetwork | undefined;
  /** Seed for the NFQUEUE program's random choices. */
  readonly seed: string;
  /** Command that starts the NFQUEUE program. */
  readonly queueCommand: readonly string[];
  /** Filter rules expire this long after this process stops renewing them. By default they never expire. */
  readonly leaseMs?: number | undefined;
  /** Called if the NFQUEUE program exits unexpectedly, or the lease was not renewed in time. */
  readonly onFailure: (error: Error) => void;
  /** Gets the counts of the packets that were released late, or dropped although no fault asked for it. */
  readonly onReport?: ((report: InjectorReport) => void) | undefined;
}

type Faults = readonly PlannedFault[];

export class NamespaceFaults {
  readonly #options: NamespaceOptions;
  readonly #filter: PacketFilter;
  readonly #lease: FilterLease | undefined;
  readonly #qdiscs: LinkQdiscs;
  readonly #isHub: boolean;
  #hasDetour = false;
  #qdiscsReadAtMs = performance.now();
  /** The faults in the qdiscs. */
  #shaped: readonly PlannedFault[] = [];
  /** The installed filter rules as JSON, to skip updates that change nothing. */
  #installedRules = '[[],[],[]]';
  #queue: QueueProgram | undefined;
  /** Otherwise a queue holds only multicast. */
  #queuesUnicast = false;
  #hasQueuedMulticast = false;
  /** Those of the queue and the filter. */
  readonly #effects = new Effects();

  constructor(options: NamespaceOptions) {
    const { shell, leaseMs, onFailure } = options;
    this.#options = options;
    this.#filter = new PacketFilter(leaseMs);
    this.#lease = leaseMs === undefined ? undefined : new FilterLease(shell, leaseMs, onFailure);
    this.#isHub = options.capabilities.hub !== undefined && options.sender === undefined;
    this.#qdiscs = new LinkQdiscs(shell, this.#isHub ? [DETOUR.out] : (options.sender?.devices ?? []));
  }

  /** Applies the network, and prepares the features that the run uses, so that its faults can begin without delay. */
  async open(used: ReadonlySet<KernelFeature>): Promise<void> {
    const { shell, receivers, sender, capabilities, network } = this.#options;
    this.#queuesUnicast = used.has('queue');
    const forMulticast =
      this.#multicastPath !== undefined && queuesMulticast(used) && capabilities.features.has('queue');
    if ((this.#queuesUnicast || forMulticast) && receivers.length > 0) await this.#startQueue();
    if (used.has('netem') || used.has('htb')) await this.#prepareDetour();
    if (capabilities.ownsDevices && sender !== undefined && (network !== undefined || used.has('htb'))) {
      // With segmentation offload, a rate limit would release up to 64 kB at once.
      const batch = sender.devices.map((device) => `link set ${device} gso_max_segs 1\n`);
      await shell.run(['ip', '-batch', '-'], batch.join(''));
    }
    await this.apply([], 0);
  }

  async #prepareDetour(): Promise<void> {
    if (!this.#isHub || this.#hasDetour) return;
    await this.#options.shell.run(['sh', '-s'], DETOUR_SETUP);
    this.#hasDetour = true;
  }

  async #startQueue(): Promise<void> {
    const { shell, queueCommand, onFailure } = this.#options;
    await shell.run(['iptables', ...QUEUE_RULE], '');
    if (this.#multicastPath !== undefined && this.#isHub) await shell.run(['iptables', ...HUB_QUEUE_RULE], '');
    this.#queue = new QueueProgram(shell, queueCommand, onFailure, this.#options.onReport);
  }

  /** Replaces the active faults. `nowMs` is the time since the start of the run. */
  async apply(active: readonly PlannedFault[], nowMs: number): Promise<void> {
    const { capabilities } = this.#options;
    const features = new Map(active.map((fault) => [fault, kernelFeatureFor(fault, capabilities)]));
    const faultsUsing = (...wanted: KernelFeature[]): PlannedFault[] =>
      active.filter((fault) => wanted.some((feature) => feature === features.get(fault)));
    if (faultsUsing('netem', 'htb').length > 0) await this.#prepareDetour();
    const forMulticast = this.#multicastPath === undefined ? [] : faultsUsing('netem', 'htb');
    await this.#updateQueue(faultsUsing('queue'), forMulticast, nowMs);
    await this.#filterPackets(faultsUsing('drop', 'copy'), faultsUsing('queue'), forMulticast);
    await this.#shape(faultsUsing('netem', 'htb'));
  }

  /** Updates the counts of the network's qdiscs. Those of a fault are read when it heals. */
  async readNetwork(): Promise<void> {
    if (this.#options.network !== undefined) await this.#readQdiscs();
  }

  /** Rejects with UnavailableError if multicast has passed a fault or a delay for want of NFQUEUE. */
  async checkMulticast(): Promise<void> {
    if (this.#queue !== undefined || !this.#hasQueuedMulticast) return;
    const listing = await this.#options.shell.run(['nft', `list counter ${FILTER_TABLE} ${MULTICAST_COUNTER}`], '');
    if (!/packets [1-9]/.test(listing)) return;
    const what = 'members send multicast, which this machine can partition, but not delay or shape';
    throw new UnavailableError(what, undefined, FEATURE_HINTS.queue);
  }

  /** netem does not say when it was full, so its drops are reported for all the time since the previous reading. */
  async #readQdiscs(): Promise<void> {
    const [before, sinceMs] = [this.#qdiscs.overflowed, this.#qdiscsReadAtMs];
    this.#qdiscsReadAtMs = performance.now();
    await this.#qdiscs.read();
    const dropped = this.#qdiscs.overflowed - before;
    if (dropped > 0) this.#options.onReport?.({ ...NO_COUNTS, dropped, intervalMs: performance.now() - sinceMs });
  }

  /** The faults' seen and affected counts in this namespace, as of the last `apply`. */
  get counts(): readonly EffectCounts[] {
    const counts = this.#effects.take();
    // `take` resets them.
    this.#effects.add(counts);
    return [counts, this.#qdiscs.counts];
  }

  /** Stops the NFQUEUE program, which would keep the namespace alive. Packets still queued are lost. */
  async close(): Promise<void> {
    this.#lease?.stop();
    await this.#queue?.stop();
  }

  get #multicastPath(): MulticastPath | undefined {
    const { multicast, member, addresses } = this.#options;
    if (multicast === undefined || this.#isHub)
      return multicast && { hosts: [...addresses.values()].flatMap((own) => own.slice(0, 1)) };
    return member === undefined ? undefined : { own: addresses.get(member) ?? [] };
  }

  async #updateQueue(faults: Faults, multicastFaults: Faults, nowMs: number): Promise<void> {
    const { seed, addresses, receivers, network, multicast, member, servers = [] } = this.#options;
    if (this.#queue === undefined) return;
    const delaysFrom = (from: string) =>
      Object.fromEntries(receivers.map((to) => [to, network?.delayMs(from, to) ?? 0]));
    const delaysMs = network ? Object.fromEntries([...addresses.keys()].map((from) => [from, delaysFrom(from)])) : {};
    const hosts = [...addresses, ...servers];
    const names = Object.fromEntries(hosts.flatMap(([name, ips]) => ips.map((ip) => [ip, name])));
    const copies = this.#multicastPath && {
      multicastFaults,
      receivers: member === undefined ? multicast?.devices : [member],
    };
    this.#effects.add(
      await this.#queue.request({
        seed,
        names,
        servers: [...servers].map(([name]) => name),
        faults,
        nowMs,
        delaysMs,
        ...copies,
      }),
    );
  }

  async #filterPackets(faults: Faults, queued: Faults, multicastFaults: Faults): Promise<void> {
    const filtered = faults.flatMap((fault) => {
      const rule = kindOf(fault).link?.filter?.(fault);
      const pairs = this.#pairsOf([fault]);
      const { id, transport, ports } = fault;
      return rule === undefined || pairs.length === 0 ? [] : [{ id, rule, pairs, transport, ports }];
    });
    const multicast = this.#multicastPath;
    const links = this.#queuesUnicast ? this.#queuedLinks(queued) : [];
    const queuedMulticast = multicast ? this.#queuedLinks([...queued, ...multicastFaults]) : [];
    const rulesJson = JSON.stringify([filtered, links, queuedMulticast]);
    if (rulesJson === this.#installedRules) return;
    if (filtered.length + links.length + queuedMulticast.length > 0) this.#lease?.start();
    else this.#lease?.stop();
    const canCopy = this.#options.capabilities.features.has('copy');
    const path = { canCopy, hasDetour: this.#hasDetour, restamped: this.#restamped, multicast, queuedMulticast };
    const output = await this.#options.shell.run(['nft', '-f', '-'], this.#filter.batch(filtered, links, path));
    this.#effects.add(this.#filter.read(output));
    this.#installedRules = rulesJson;
    this.#hasQueuedMulticast ||= queuedMulticast.length > 0;
  }

  /** Returns the links of these faults, and those that the network delays. */
  #queuedLinks(faults: Faults): AddressLinks[] {
    const { addresses, receivers, network } = this.#options;
    const listOf = (names: readonly string[]): string[] => names.flatMap((name) => addresses.get(name) ?? []);
    const delayed = (network?.delayed ?? []).flatMap(({ from, to }) => {
      const [sources, destinations] = [listOf(from), listOf(to.filter((name) => receivers.includes(name)))];
      return sources.length === 0 || destinations.length === 0 ? [] : { sources, destinations };
    });
    const pairs = this.#pairsOf(faults);
    return pairs.length === 0 ? delayed : [...delayed, pairs];
  }

  /** A packet that the hub has delayed gets its timestamp afterwards, from the receiver's device. */
  get #restamped(): string[] {
    const { addresses, capabilities, network } = this.#options;
    const isNeeded = network !== undefined && this.#queuesUnicast && this.#queue !== undefined && !this.#isHub;
    return isNeeded && capabilities.features.has('copy') ? [...addresses.values()].flat() : [];
  }

  get #uplink(): number | undefined {
    const { sender, network } = this.#options;
    return sender && network?.uplinks.get(sender.name);
  }

  async #shape(faults: readonly PlannedFault[]): Promise<void> {
    const { sender, addresses, capabilities, network, multicast } = this.#options;
    const groups = multicast && [MULTICAST_RANGE, multicast.broadcast ?? []].flat();
    if (sender !== undefined && this.#uplink !== undefined)
      return this.#qdiscs.apply([uplinkOf(addresses, sender.name, this.#uplink, groups)]);
    if (sender === undefined && !this.#isHub) return;
    const links = shapedLinks(
      addresses,
      sender?.name,
      faults,
      capabilities.features.has('netem') ? network : undefined,
    );
    await this.#qdiscs.apply(links);
    const hasHealed = this.#shaped.some(({ id }) => !faults.some((fault) => fault.id === id));
    this.#shaped = faults;
    if (hasHealed) await this.#readQdiscs();
  }

  /**
   * Returns the directed links that the faults affect and whose packets arrive here. Partitions (faults with `cuts`)
   * also cover the members' sidecars (`companions`).
   */
  #pairsOf(faults: Faults): Pairs {
    const { companions, receivers, servers = new Map() } = this.#options;
    const addresses = new Map([...this.#options.addresses, ...servers]);
    const actsOn = (fault: PlannedFault, from: string, to: string): boolean =>
      [from, to].every((host) => host === fault.server || !servers.has(host)) && actsOnLink(fault, from, to);
    const arePartitions = faults.every(({ cuts }) => cuts !== undefined);
    const addressesOf = (name: string): string[] => [
      ...(addresses.get(name) ?? []),
      ...((arePartitions ? companions?.get(name) : undefined) ?? []),
    ];
    return [...addresses.keys()].flatMap((from) =>
      receivers
        .filter((to) => faults.some((fault) => actsOn(fault, from, to)))
        .flatMap((to) => addressesOf(from).flatMap((src) => addressesOf(to).map((dst) => [src, dst] as const))),
    );
  }
}

function actsOnLink(fault: PlannedFault, from: string, to: string): boolean {
  if (!blocksIo(fault)) return containsLink(linksOf(fault) ?? [], from, to);
  return from !== to && targetsOf(fault).some((target) => target === from || target === to);
}

/** A shell script that removes the previous run's faults from a reused hub. */
export const HUB_CLEANUP = `exec 2> /dev/null
nft delete table ${FILTER_TABLE}
${[QUEUE_RULE, HUB_QUEUE_RULE].map((rule) => `while iptables ${removalOf(rule).join(' ')}; do :; done`).join('\n')}
${DETOUR_REMOVAL}
exit 0
`;

/**
 * Applies faults and the plan's network to the packets that cross one network namespace. Incoming packets pass a packet
 * filter and, for what no other kernel feature supports, NFQUEUE. Qdiscs are on a member's devices and on the hub's
 * detour. By default they affect all IP packets between two members. Nothing is removed afterwards, as most namespaces
 * end with the run; for the others, see `HUB_CLEANUP` and fault-removal.ts.
 */

import { containsLink, linksOf, targetsOf } from '../../harness/model/fault.ts';
import { type EffectCounts, Effects } from '../../harness/model/recorded/effects.ts';
import { type InjectorReport, NO_COUNTS } from '../../harness/model/recorded/injector.ts';
import { blocksIo, kindOf, type PlannedFault } from '../registry.ts';
import type { KernelCapabilities, KernelFeature } from './capabilities.ts';
import { DETOUR, DETOUR_REMOVAL, DETOUR_SETUP } from './detour.ts';
import { FilterLease } from './filter-lease.ts';
import { LinkQdiscs } from './link-qdiscs.ts';
import type { KernelNetwork } from './network.ts';
import { FILTER_TABLE, PacketFilter, QUEUE_RULE, QUEUE_RULE_REMOVAL } from './packet-filter.ts';
import { QueueProgram } from './queue-client.ts';
import { shapedLinks, uplinkOf } from './shaped-links.ts';
import type { NamespaceShell } from './shell.ts';
import { kernelFeatureFor } from './unsupported.ts';

export interface NamespaceOptions {
  readonly shell: NamespaceShell;
  /** IPv4 addresses by member name. A member may have several. */
  readonly addresses: ReadonlyMap<string, readonly string[]>;
  /**
   * By member name: addresses of its sidecars, such as an application, which are partitioned with it. No other fault
   * affects them.
   */
  readonly companions?: ReadonlyMap<string, readonly string[]> | undefined;
  /** Members whose incoming packets cross this namespace. */
  readonly receivers: readonly string[];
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
  #installedRules = '[[],[]]';
  #queue: QueueProgram | undefined;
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
    if (used.has('queue') && receivers.length > 0) await this.#startQueue();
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
    this.#queue = new QueueProgram(shell, queueCommand, onFailure, this.#options.onReport);
  }

  /** Replaces the active faults. `nowMs` is the time since the start of the run. */
  async apply(active: readonly PlannedFault[], nowMs: number): Promise<void> {
    const { capabilities } = this.#options;
    const features = new Map(active.map((fault) => [fault, kernelFeatureFor(fault, capabilities)]));
    const faultsUsing = (...wanted: KernelFeature[]): PlannedFault[] =>
      active.filter((fault) => wanted.some((feature) => feature === features.get(fault)));
    if (faultsUsing('netem', 'htb').length > 0) await this.#prepareDetour();
    await this.#updateQueue(faultsUsing('queue'), nowMs);
    await this.#filterPackets(faultsUsing('drop', 'copy'), faultsUsing('queue'));
    await this.#shape(faultsUsing('netem', 'htb'));
  }

  /** Updates the counts of the network's qdiscs. Those of a fault are read when it heals. */
  async readNetwork(): Promise<void> {
    if (this.#options.network !== undefined) await this.#readQdiscs();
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

  async #updateQueue(faults: readonly PlannedFault[], nowMs: number): Promise<void> {
    const { seed, addresses, receivers, network } = this.#options;
    if (this.#queue === undefined) return;
    const delaysFrom = (from: string) =>
      Object.fromEntries(receivers.map((to) => [to, network?.delayMs(from, to) ?? 0]));
    const delaysMs = network ? Object.fromEntries([...addresses.keys()].map((from) => [from, delaysFrom(from)])) : {};
    const names = Object.fromEntries([...addresses].flatMap(([name, ips]) => ips.map((ip) => [ip, name])));
    this.#effects.add(await this.#queue.request({ seed, names, faults, nowMs, delaysMs }));
  }

  async #filterPackets(faults: readonly PlannedFault[], queued: readonly PlannedFault[]): Promise<void> {
    const filtered = faults.flatMap((fault) => {
      const rule = kindOf(fault).link?.filter?.(fault);
      const pairs = this.#pairsOf([fault]);
      return rule === undefined || pairs.length === 0
        ? []
        : [{ id: fault.id, rule, pairs, transport: fault.transport }];
    });
    const matches = this.#queueMatches(queued);
    const rulesJson = JSON.stringify([filtered, matches]);
    if (rulesJson === this.#installedRules) return;
    if (filtered.length + matches.length > 0) this.#lease?.start();
    else this.#lease?.stop();
    const output = await this.#options.shell.run(
      ['nft', '-f', '-'],
      this.#filter.batch(filtered, matches, { hasDetour: this.#hasDetour, restamped: this.#restamped }),
    );
    this.#effects.add(this.#filter.read(output));
    this.#installedRules = rulesJson;
  }

  /** Returns nft matches for the links of these faults, and for those that the network delays in NFQUEUE. */
  #queueMatches(faults: readonly PlannedFault[]): string[] {
    const { addresses, receivers, network } = this.#options;
    const listOf = (names: readonly string[]): string => names.flatMap((name) => addresses.get(name) ?? []).join(', ');
    const delayed = ((this.#queue && network?.delayed) ?? []).flatMap(({ from, to }) => {
      const [sources, targets] = [listOf(from), listOf(to.filter((name) => receivers.includes(name)))];
      return sources === '' || targets === '' ? [] : `ip saddr { ${sources} } ip daddr { ${targets} }`;
    });
    const pairs = this.#pairsOf(faults);
    return pairs.length === 0 ? delayed : [...delayed, `ip saddr . ip daddr { ${pairs.join(', ')} }`];
  }

  /** A packet that the hub has delayed gets its timestamp afterwards, from the receiver's device. */
  get #restamped(): string[] {
    const { addresses, capabilities, network } = this.#options;
    const isNeeded = network !== undefined && this.#queue !== undefined && !this.#isHub;
    return isNeeded && capabilities.features.has('copy') ? [...addresses.values()].flat() : [];
  }

  get #uplink(): number | undefined {
    const { sender, network } = this.#options;
    return sender && network?.uplinks.get(sender.name);
  }

  async #shape(faults: readonly PlannedFault[]): Promise<void> {
    const { sender, addresses, capabilities, network } = this.#options;
    if (sender !== undefined && this.#uplink !== undefined)
      return this.#qdiscs.apply([uplinkOf(addresses, sender.name, this.#uplink)]);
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
   * Returns the directed links that the faults affect and whose packets arrive here, as nft `source . destination`
   * pairs. Partitions (faults with `cuts`) also cover the members' sidecars (`companions`).
   */
  #pairsOf(faults: readonly PlannedFault[]): string[] {
    const { addresses, companions, receivers } = this.#options;
    const arePartitions = faults.every(({ cuts }) => cuts !== undefined);
    const addressesOf = (name: string): string[] => [
      ...(addresses.get(name) ?? []),
      ...((arePartitions ? companions?.get(name) : undefined) ?? []),
    ];
    return [...addresses.keys()].flatMap((from) =>
      receivers
        .filter((to) => faults.some((fault) => actsOnLink(fault, from, to)))
        .flatMap((to) => addressesOf(from).flatMap((src) => addressesOf(to).map((dst) => `${src} . ${dst}`))),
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
while iptables ${QUEUE_RULE_REMOVAL.join(' ')}; do :; done
${DETOUR_REMOVAL}
exit 0
`;

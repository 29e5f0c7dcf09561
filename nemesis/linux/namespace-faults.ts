/**
 * Injects faults into the packets that cross one network namespace. Incoming packets pass a packet filter and, for
 * faults that no other kernel feature supports, NFQUEUE. A member's outgoing packets pass its qdisc. Faults affect all
 * IP packets between two members, UDP and TCP. Nothing is removed afterwards, as most namespaces end with the run; for
 * the others, see `faultRemovalScript` and fault-removal.ts.
 */

import { containsLink, linksOf, targetsOf } from '../../harness/model/fault.ts';
import type { EffectCounts } from '../../harness/model/recorded/effects.ts';
import { blocksIo, kindOf, type PlannedFault } from '../registry.ts';
import type { KernelCapabilities, KernelFeature } from './capabilities.ts';
import { FilterLease } from './filter-lease.ts';
import { NetemBatches, type NetemFault } from './netem.ts';
import { FILTER_TABLE, PacketFilter, QUEUE_RULE, QUEUE_RULE_REMOVAL } from './packet-filter.ts';
import { QueueProgram } from './queue-client.ts';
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
  /** Seed for the NFQUEUE program's random choices. */
  readonly seed: string;
  /** Command that starts the NFQUEUE program. Undefined if no fault needs it. */
  readonly queueCommand?: readonly string[] | undefined;
  /** Filter rules expire this long after this process stops renewing them. By default they never expire. */
  readonly leaseMs?: number | undefined;
  /** Called if the NFQUEUE program exits unexpectedly, or the lease was not renewed in time. */
  readonly onFailure: (error: Error) => void;
}

export class NamespaceFaults {
  readonly #options: NamespaceOptions;
  readonly #filter: PacketFilter;
  readonly #lease: FilterLease | undefined;
  readonly #netem: readonly NetemBatches[];
  /** The installed filter rules as JSON, to skip updates that change nothing. */
  #installedRules = '[[],[]]';
  #queue: QueueProgram | undefined;
  readonly #queueCounts: EffectCounts[] = [];
  #filterCounts: EffectCounts = {};
  readonly #netemCounts = new Map<NetemBatches, EffectCounts>();

  constructor(options: NamespaceOptions) {
    const { shell, leaseMs, onFailure } = options;
    this.#options = options;
    this.#filter = new PacketFilter(leaseMs);
    this.#lease = leaseMs === undefined ? undefined : new FilterLease(shell, leaseMs, onFailure);
    this.#netem = (options.sender?.devices ?? []).map((device) => new NetemBatches(device));
  }

  /** Starts the NFQUEUE program in advance, if any fault will need it, so that the fault can begin without delay. */
  async open(): Promise<void> {
    const { shell, queueCommand, onFailure } = this.#options;
    if (queueCommand === undefined) return;
    await shell.run(['iptables', ...QUEUE_RULE], '');
    this.#queue = new QueueProgram(shell, queueCommand, onFailure);
    await this.#updateQueue([], 0);
  }

  /** Replaces the active faults. `nowMs` is the time since the start of the run. */
  async apply(active: readonly PlannedFault[], nowMs: number): Promise<void> {
    const { capabilities } = this.#options;
    const features = new Map(active.map((fault) => [fault, kernelFeatureFor(fault, capabilities)]));
    const faultsUsing = (...wanted: KernelFeature[]): PlannedFault[] =>
      active.filter((fault) => wanted.some((feature) => feature === features.get(fault)));
    await this.#updateQueue(faultsUsing('queue'), nowMs);
    await this.#filterPackets(faultsUsing('drop', 'copy'), faultsUsing('queue'));
    await this.#shape(faultsUsing('netem'), faultsUsing('drop'));
  }

  /** The faults' seen and affected counts in this namespace, as of the last `apply`. */
  get counts(): readonly EffectCounts[] {
    return [...this.#queueCounts, this.#filterCounts, ...this.#netemCounts.values()];
  }

  /** Stops the NFQUEUE program, which would keep the namespace alive. Packets still queued are lost. */
  async close(): Promise<void> {
    this.#lease?.stop();
    await this.#queue?.stop();
  }

  async #updateQueue(faults: readonly PlannedFault[], nowMs: number): Promise<void> {
    const { seed, addresses } = this.#options;
    const names = Object.fromEntries([...addresses].flatMap(([name, ips]) => ips.map((ip) => [ip, name])));
    const counts = await this.#queue?.request({ seed, names, faults, nowMs });
    if (counts !== undefined) this.#queueCounts.push(counts);
  }

  async #filterPackets(faults: readonly PlannedFault[], queued: readonly PlannedFault[]): Promise<void> {
    const filtered = faults.flatMap((fault) => {
      const rule = kindOf(fault).link?.filter?.(fault);
      const pairs = this.#pairsOf([fault]);
      return rule === undefined || pairs.length === 0 ? [] : [{ id: fault.id, rule, pairs }];
    });
    const queuedPairs = this.#pairsOf(queued);
    const rulesJson = JSON.stringify([filtered, queuedPairs]);
    if (rulesJson === this.#installedRules) return;
    if (filtered.length + queuedPairs.length > 0) this.#lease?.start();
    else this.#lease?.stop();
    const output = await this.#options.shell.run(['nft', '-f', '-'], this.#filter.batch(filtered, queuedPairs));
    this.#filterCounts = this.#filter.read(output);
    this.#installedRules = rulesJson;
  }

  async #shape(faults: readonly PlannedFault[], partitions: readonly PlannedFault[]): Promise<void> {
    const { sender, addresses, shell } = this.#options;
    if (sender === undefined) return;
    const stagesByAddress = new Map<string, NetemFault[]>();
    for (const [to, memberAddresses] of addresses) {
      const isOnLink = (fault: PlannedFault): boolean => actsOnLink(fault, sender.name, to);
      // As in the shaper, no other fault sees the packets that a partition drops.
      if (partitions.some(isOnLink)) continue;
      const stages = faults.filter(isOnLink).flatMap((fault) => {
        const netem = kindOf(fault).link?.netem?.(fault);
        return netem === undefined ? [] : [{ id: fault.id, netem }];
      });
      if (stages.length > 0) for (const address of memberAddresses) stagesByAddress.set(address, stages);
    }
    for (const netem of this.#netem) {
      const batch = netem.batch(stagesByAddress);
      if (batch !== '')
        this.#netemCounts.set(netem, netem.read(await shell.run(['tc', '-s', '-j', '-batch', '-'], batch)));
    }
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

/**
 * Returns a shell script that removes the previous run's faults from a reused namespace, and the root qdisc of `device`
 * from each named namespace in `others`.
 */
export function faultRemovalScript(others: readonly string[], device: string): string {
  return `exec 2> /dev/null
nft delete table ${FILTER_TABLE}
while iptables ${QUEUE_RULE_REMOVAL.join(' ')}; do :; done
${others.map((name) => `tc -n ${name} qdisc del dev ${device} root`).join('\n')}
exit 0
`;
}

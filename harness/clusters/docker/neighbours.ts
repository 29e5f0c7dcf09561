/**
 * The ARP entries of a run's containers. All namespaces of a machine share one neighbour table, which by default takes
 * 1,024 entries, and the kernel silently drops a packet that needs one more. So each namespace gets its entries in
 * advance, and of the two kinds that do not count towards the limit: `permanent` and `extern_learn` (Linux 5.0,
 * `exempt_from_gc` in net/core/neighbour.c).
 */
import { isIPv4 } from 'node:net';
import type { NamespaceShell } from '../../../nemesis/linux/shell.ts';
import { DEVICE, type DockerSlot, slotOf } from './docker-setup.ts';
import { macAddressOf, type RunNetwork } from './hosts/network.ts';

type Slot = Pick<DockerSlot, 'address' | 'spareAddress' | 'failedAddress' | 'shell' | 'process'>;

const entry = (address: string, rest: string): string => `neigh replace ${address} dev ${DEVICE} ${rest}\n`;
const staticEntry = (address: string): string => entry(address, `lladdr ${macAddressOf(address)} nud permanent`);
/** The kernel resolves and probes such an entry like one of its own, but never removes it. */
const dynamicEntry = (address: string): string => entry(address, 'extern_learn nud none');

export class Neighbours {
  readonly #slots: ReadonlyMap<string, Slot>;
  readonly #network: RunNetwork;
  /** With static entries a real system would wait much longer for a killed member: only ARP reports it unreachable. */
  readonly #usesArp: boolean;

  constructor(slots: ReadonlyMap<string, Slot>, network: RunNetwork, hasSystem: boolean) {
    this.#slots = slots;
    this.#network = network;
    this.#usesArp = hasSystem;
  }

  /** Gives the new namespace of the host at `self` an entry for each address that it may send to. */
  async open(self: string, shell: NamespaceShell): Promise<void> {
    const slots = [...this.#slots.values()];
    const { driver, gateway, broadcast } = this.#network;
    const addresses = this.#usesArp
      ? [driver, gateway, ...slots.flatMap(({ address, spareAddress }) => [address, spareAddress])]
      : slots.map(({ address }) => address);
    const failed = new Set(slots.map(({ failedAddress }) => failedAddress));
    const entries = addresses
      // In the largest clusters, the spare addresses of twins and dependencies lie beyond the subnet.
      .filter((address) => address !== self && address !== broadcast && isIPv4(address))
      .map((address) => (this.#usesArp && !failed.has(address) ? dynamicEntry(address) : staticEntry(address)));
    await shell.run(['ip', '-batch', '-'], entries.join(''));
  }

  /** A container's address goes with it. Static entries keep its peers from learning that, as EHOSTUNREACH. */
  async setHostDown(member: string, isDown: boolean): Promise<void> {
    if (!this.#usesArp) return;
    const slot = slotOf(this.#slots, member);
    const address = slot.failedAddress ?? slot.address;
    slot.failedAddress = isDown ? address : undefined;
    const batch = isDown
      ? staticEntry(address)
      : entry(address, `lladdr ${macAddressOf(address)} extern_learn nud stale`);
    const update = async ({ shell, process }: Slot): Promise<void> => {
      await shell?.run(['ip', '-batch', '-'], batch).catch(async (error: unknown) => {
        if (!(await process?.isGone())) throw error;
      });
    };
    await Promise.all([...this.#slots.values()].filter((peer) => peer !== slot).map(update));
  }
}

/** Unlike /proc/net/stat/arp_cache, netlink has the machine's counter in every namespace. An old `ip` omits it. */
async function readTableFulls(shell: NamespaceShell): Promise<number | undefined> {
  const command = ['ip', '-json', '-statistics', 'ntable', 'show', 'name', 'arp_cache'];
  const tables: { table_fulls?: number }[] = await shell
    .run(command, '')
    .then(JSON.parse)
    .catch(() => []);
  return tables.find((table) => table.table_fulls !== undefined)?.table_fulls;
}

/**
 * Other programs can still fill the table. Takes one shell on each machine, and resolves to a function that counts the
 * entries which their kernels have refused since. That gives undefined if none is known, and never rejects.
 */
export async function watchNeighbourTables(shells: readonly NamespaceShell[]) {
  const read = () => Promise.all(shells.map(readTableFulls));
  const before = await read();
  return async (): Promise<number | undefined> =>
    (await read()).reduce<number>((sum, now = 0, index) => sum + Math.max(0, now - (before[index] ?? now)), 0) ||
    undefined;
}

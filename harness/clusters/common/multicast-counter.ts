/**
 * Counts the UDP datagrams that members send to multicast groups or to the broadcast address, with nft. Whether a
 * container's network carries them depends on the engine, so arrivals are counted too.
 */

import type { DroppedMulticast } from '../../../domain/model/recorded/multicast.ts';
import { MULTICAST_TABLE as TABLE } from '../../../nemesis/linux/multicast.ts';
import type { NamespaceShell } from '../../../nemesis/linux/shell.ts';
import { withTimeout } from './timeout.ts';

const SET = 'type ipv4_addr . inet_service; size 256; flags dynamic;';
/** The waiting shell keeps a container's namespace alive, so its counters can be read after the member has exited. */
const READ_ON_REQUEST = `PATH=$PATH:/usr/sbin:/sbin; read -r line && nft -j list table ${TABLE}`;
const READ_TIMEOUT_MS = 5000;

/** Without `ownAddresses`, the rules are for a hub that gets what members send, and cannot copy it. */
function rulesOf(ownAddresses: readonly string[] | undefined): string {
  const counting = (name: string, hook: string, match: string): string => `set ${name} { ${SET} }
  chain ${name} { type filter hook ${hook} priority -460;
    ip daddr >= 224.0.0.0 ${match} update @${name} { ip daddr . udp dport counter }; }`;
  const parts =
    ownAddresses === undefined
      ? [counting('sent', 'prerouting', '')]
      : [
          counting('sent', 'output', 'oif != lo'),
          counting('arrived', 'prerouting', `iif != lo ip saddr != { ${ownAddresses.join(', ')} }`),
        ];
  // A reused cluster still has the table of an earlier run.
  return `add table ${TABLE}\ndelete table ${TABLE}\ntable ${TABLE} {\n${parts.join('\n')}\n}\n`;
}

interface NftSet {
  readonly name: string;
  readonly elem?: readonly {
    readonly elem: { readonly val: { readonly concat: unknown[] }; readonly counter: { readonly packets: number } };
  }[];
}

export class MulticastCounter {
  readonly #sent = new Map<string, number>();
  readonly #arrived = new Set<string>();
  /** By namespace. Each reads its counters once. */
  readonly #readers = new Map<string, () => Promise<void>>();

  /** Starts counting in the hub or, with its addresses, in a member's namespace. Without nft, nothing is counted. */
  async open(name: string, shell: NamespaceShell, ownAddresses?: readonly string[]): Promise<void> {
    await this.close(name);
    if ((await shell.run(['nft', '-f', '-'], rulesOf(ownAddresses)).catch(() => undefined)) === undefined) return;
    const program = shell.start(['sh', '-c', READ_ON_REQUEST]);
    const read = async (): Promise<void> => {
      const response = new Promise<string>((resolve) => program.onLine(resolve));
      program.write('');
      const text = await withTimeout(Promise.race([response, program.ended.then(() => '')]), READ_TIMEOUT_MS, '');
      await program.stop();
      if (text !== '') this.#add(text);
    };
    let reading: Promise<void> | undefined;
    this.#readers.set(name, () => (reading ??= read().catch(() => undefined)));
  }

  /** Reads a namespace's counters, and lets it go. Never rejects. */
  async close(name: string): Promise<void> {
    await this.#readers.get(name)?.();
  }

  /** Closes all namespaces, and returns the destinations at which nothing arrived, if there are any. */
  async end(): Promise<DroppedMulticast | undefined> {
    await Promise.all([...this.#readers.values()].map((read) => read()));
    const dropped = [...this.#sent].filter(([destination]) => !this.#arrived.has(destination));
    return dropped.length === 0 ? undefined : Object.fromEntries(dropped);
  }

  #add(listing: string): void {
    for (const { set } of (JSON.parse(listing) as { nftables: { set?: NftSet }[] }).nftables) {
      for (const { elem } of set?.elem ?? []) {
        const destination = elem.val.concat.join(':');
        if (set?.name === 'arrived') this.#arrived.add(destination);
        else this.#sent.set(destination, (this.#sent.get(destination) ?? 0) + elem.counter.packets);
      }
    }
  }
}

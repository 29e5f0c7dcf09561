/** Carries a real system's multicast and broadcast through the hub, if the kernel can copy packets. */
import type { KernelCapabilities } from '../../../nemesis/linux/capabilities.ts';
import { fanOutBatch } from '../../../nemesis/linux/multicast.ts';
import type { MulticastOptions } from '../../../nemesis/linux/namespace-faults.ts';
import type { NamespaceShell } from '../../../nemesis/linux/shell.ts';
import { BROADCAST, deviceIndexOf, hubDevice } from './star-topology.ts';

export class HubMulticast {
  readonly #hub: NamespaceShell;
  readonly #names: readonly string[];
  readonly #addressOf: (host: string) => string;
  /** Undefined unless multicast is carried. */
  #installed: string | undefined;
  #updated: Promise<unknown> = Promise.resolve();

  /** `names` has the hosts in the order of their namespaces. */
  constructor(hub: NamespaceShell, names: readonly string[], addressOf: (host: string) => string) {
    this.#hub = hub;
    this.#names = names;
    this.#addressOf = addressOf;
  }

  /** Returns what faults need in order to act on the copies, or undefined if there are none. */
  async open({ features }: KernelCapabilities): Promise<MulticastOptions | undefined> {
    if (!features.has('copy')) return undefined;
    this.#installed = '';
    await this.follow();
    const devices = Object.fromEntries(this.#names.map((name, index) => [deviceIndexOf(index), name]));
    return { broadcast: BROADCAST, devices };
  }

  /** Sends the copies to the hosts' current addresses. Returns undefined if none has changed. */
  follow(): Promise<unknown> | undefined {
    if (this.#installed === undefined) return undefined;
    const hosts = this.#names.map((name, index) => ({ device: hubDevice(index), address: this.#addressOf(name) }));
    const batch = fanOutBatch(hosts);
    if (batch === this.#installed) return undefined;
    this.#installed = batch;
    this.#updated = this.#updated.then(() => this.#hub.run(['nft', '-f', '-'], batch));
    return this.#updated;
  }
}

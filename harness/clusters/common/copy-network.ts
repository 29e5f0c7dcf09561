/** Keeps the rules for the running twins and clones in every namespace, and counts the packets exchanged with them. */

import { type EffectCounts, Effects } from '../../../nemesis/contract/effects.ts';
import { packetsOf, type RunningCopy, twinBatch } from '../../../nemesis/linux/twin-rules.ts';
import { dropConnections } from './host-failures.ts';
import type { Namespace } from './kernel-faults.ts';

type HostNamespace = Pick<Namespace, 'shell' | 'lost'>;

export class CopyNetwork {
  readonly #members: readonly string[];
  readonly #addresses: ReadonlyMap<string, readonly string[]>;
  readonly #namespaces = new Map<string, HostNamespace>();
  /** The latest counters of each namespace, including those that have ended. */
  readonly #outputs = new Map<HostNamespace, string>();
  readonly #started: (RunningCopy & { readonly fault: string })[] = [];
  readonly #running = new Map<string, RunningCopy>();
  /** The latest update of each namespace. Its updates run one after the other. */
  readonly #updates = new Map<HostNamespace, Promise<unknown>>();

  /** `addresses` may change: call `refresh` then. */
  constructor(members: readonly string[], addresses: ReadonlyMap<string, readonly string[]>) {
    this.#members = members;
    this.#addresses = addresses;
  }

  /** Call for each new namespace of a member or a copy, before its program runs. */
  async open(host: string, namespace: HostNamespace): Promise<void> {
    this.#namespaces.set(host, namespace);
    await this.refresh(host);
  }

  async connect(copy: Omit<RunningCopy, 'number'>, fault: string): Promise<void> {
    const started = { ...copy, fault, number: this.#started.length + 1 };
    this.#started.push(started);
    this.#running.set(copy.name, started);
    await this.refresh();
    const { shared, peers } = copy;
    if (shared === undefined) return;
    // A connection that is idle or backing off would outlive the switch, and its peer may reject the twin until it ends.
    const namespaces = peers.flatMap((peer) => this.#namespaces.get(peer) ?? []);
    await Promise.all(namespaces.map(({ shell }) => dropConnections(shell, shared, 'dst')));
  }

  async disconnect(name: string): Promise<void> {
    if (this.#running.delete(name)) await this.#update();
  }

  /** Writes the rules again and reads the counters, of one host or of all. */
  async refresh(host?: string): Promise<void> {
    if (this.#running.size > 0) await this.#update(host);
  }

  /** Call when a host's namespace has ended. */
  forget(host: string): void {
    this.#namespaces.delete(host);
  }

  /** A copy that no member heard from, such as one that did not start, has affected nothing. */
  async effects(): Promise<EffectCounts> {
    await this.refresh();
    const effects = new Effects();
    for (const copy of this.#started) {
      const total = (way: 'from' | 'to'): number =>
        [...this.#outputs.values()].reduce((sum, output) => sum + packetsOf(output, way, copy), 0);
      const packets = total('from') + total('to');
      effects.add({ [copy.fault]: [packets, total('from') > 0 ? packets : 0] });
    }
    return effects.take();
  }

  async #update(only?: string): Promise<void> {
    const hosts = [...this.#namespaces].filter(([host]) => host === (only ?? host));
    const updates = hosts.map(([host, namespace]) => {
      const write = (): Promise<void> => this.#write(host, namespace);
      const update = Promise.resolve(this.#updates.get(namespace)).then(write, write);
      this.#updates.set(namespace, update);
      return update;
    });
    await Promise.all(updates);
  }

  async #write(host: string, namespace: HostNamespace): Promise<void> {
    const roster = new Map(this.#members.map((name) => [name, this.#addresses.get(name) ?? []]));
    const batch = twinBatch(host, [...this.#running.values()], roster);
    try {
      this.#outputs.set(namespace, await namespace.shell.run(['nft', '-f', '-'], batch));
    } catch (error) {
      if (!(await namespace.lost?.())) throw error;
    }
  }
}

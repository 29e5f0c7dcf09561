/** The filters of TCP faults at one member. They outlive its network namespace, which a container's restart replaces. */
import type { NamespaceShell } from '../../../nemesis/linux/shell.ts';
import type { Connection } from '../../../nemesis/linux/tcp-connections.ts';
import {
  type ConnectionFilter,
  DISCARD_ROUTE,
  type FilterState,
  LIST_TCP_RULES,
  readFilters,
  tcpBatch,
} from '../../../nemesis/linux/tcp-rules.ts';
import type { TcpFault } from '../../../nemesis/tcp-fault.ts';
import type { Namespace } from './kernel-faults.ts';

export type MemberNamespace = Pick<Namespace, 'shell' | 'lost'>;

/** The connection that a filter takes: a given one, the next one with a peer, or the next one that the member opens. */
export type FilterTarget =
  | { readonly type: 'established'; readonly peers: readonly [string]; readonly connection: Connection }
  | { readonly type: 'redial'; readonly peers: readonly [string]; readonly lengths: ConnectionFilter['lengths'] }
  | { readonly type: 'next'; readonly peers: readonly string[]; readonly rank: number };

export interface TcpFilter {
  readonly number: number;
  readonly member: string;
  readonly fault: TcpFault;
  readonly target: FilterTarget;
  /** As of the last `read`. Undefined until the filter has a connection. */
  state?: FilterState & { readonly peer: string };
}

export class TcpFilters {
  /** Every filter of the run. */
  readonly all: TcpFilter[] = [];
  active: readonly TcpFilter[] = [];
  readonly #member: string;
  readonly #addresses: ReadonlyMap<string, readonly string[]>;
  #namespace: MemberNamespace | undefined;
  /** Undefined while the namespace is untouched. */
  #installed: readonly ConnectionFilter[] | undefined;

  constructor(member: string, addresses: ReadonlyMap<string, readonly string[]>) {
    this.#member = member;
    this.#addresses = addresses;
  }

  /** Connections have ended with the previous namespace. Filters that still wait for one move to the new one. */
  async open(namespace: MemberNamespace): Promise<void> {
    this.#namespace = namespace;
    this.#installed = undefined;
    await this.keep(({ state, target }) => state === undefined && target.type !== 'established');
  }

  /** Resolves to undefined if the member has no namespace, or has lost it. */
  async run<T>(action: (shell: NamespaceShell) => Promise<T>): Promise<T | undefined> {
    const namespace = this.#namespace;
    try {
      return namespace && (await action(namespace.shell));
    } catch (error) {
      if (await namespace?.lost?.()) return undefined;
      throw error;
    }
  }

  /** Call when the namespace has ended, because another process may get the pid through which it was entered. */
  forget(): void {
    this.#namespace = undefined;
  }

  async add(fault: TcpFault, target: FilterTarget): Promise<TcpFilter> {
    const filter = { number: this.all.length, member: this.#member, fault, target };
    this.all.push(filter);
    this.active = [...this.active, filter];
    await this.install();
    return filter;
  }

  async keep(isKept: (filter: TcpFilter) => boolean): Promise<void> {
    this.active = this.active.filter(isKept);
    await this.install();
  }

  async read(): Promise<void> {
    if (!this.#installed?.length) return;
    const states = readFilters((await this.run((shell) => shell.run(['nft', '-f', '-'], LIST_TCP_RULES))) ?? '');
    for (const filter of this.active) {
      const state = states.get(filter.number);
      if (state === undefined) continue;
      const { peerAddress } = state.connection;
      const owner = filter.target.peers.find((name) => this.#addresses.get(name)?.includes(peerAddress));
      filter.state = { ...state, peer: filter.state?.peer ?? owner ?? peerAddress };
    }
  }

  /** Brings the rules up to date with the active filters and the members' addresses. */
  async install(): Promise<void> {
    const [before, filters] = [this.#installed, this.#wanted()];
    if (JSON.stringify(filters) === JSON.stringify(before ?? [])) return;
    const removed = before?.map(({ number }) => number).filter((n) => !filters.some(({ number }) => number === n));
    await this.run(async (shell) => {
      if (before === undefined) await shell.run(['ip', '-batch', '-'], DISCARD_ROUTE);
      await shell.run(['nft', '-f', '-'], tcpBatch(filters, removed));
      this.#installed = filters;
    });
  }

  #wanted(): ConnectionFilter[] {
    // Only one filter at a time waits for the member's next connection, so that its retry succeeds.
    const ranks = this.active.flatMap(({ target, state }) => (target.type === 'next' && !state ? target.rank : []));
    const first = Math.min(...ranks);
    return this.active.map(({ number, fault: { mode }, target, state }) => {
      const isDone = state !== undefined && mode !== 'flap';
      if (isDone || (target.type === 'next' && target.rank > first)) return { number, mode };
      if (target.type === 'established') return { number, mode, established: target.connection };
      const to = target.peers.flatMap((name) => this.#addresses.get(name) ?? []);
      if (target.type === 'next') return { number, mode, next: { to, from: [] } };
      return { number, mode, next: { to, from: to }, lengths: target.lengths };
    });
  }
}

/**
 * Injects faults of single TCP connections. It acts only inside members' network namespaces, and only on connections
 * whose other end has a member's address, so clients and dependencies are never affected.
 */
import {
  type Connection,
  chooseConnection,
  isEstablished,
  listConnections,
  resetConnection,
  serverPortOf,
} from '../../../nemesis/linux/tcp-connections.ts';
import { CANNOT_RESET, noTcpFaultsError } from '../../../nemesis/linux/tcp-probe.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { isTcpFault, type TcpFault } from '../../../nemesis/tcp-fault.ts';
import { linkMatcher } from '../../model/fault.ts';
import type { Plan } from '../../model/plan.ts';
import { type FaultedConnection, wasAffected } from '../../model/recorded/connections.ts';
import { type EffectCounts, Effects } from '../../model/recorded/effects.ts';
import { split } from '../../util/rng.ts';
import type { FaultInjector } from './deployment.ts';
import { type FilterTarget, type MemberNamespace, TcpFilters } from './tcp-filters.ts';

type PeerConnection = Connection & { readonly peer: string };

export class TcpFaults implements FaultInjector {
  readonly #seed: string;
  readonly #addresses: ReadonlyMap<string, readonly string[]>;
  readonly #members: ReadonlyMap<string, TcpFilters>;
  readonly #resets: FaultedConnection[] = [];
  #active: ReadonlySet<string> = new Set();
  /** The latest step. Steps run one after the other, because containers start and stop at any time. */
  #lastStep: Promise<unknown> = Promise.resolve();

  /** `addresses` has each member's IPv4 addresses, which may change. */
  constructor({ seed, members }: Pick<Plan, 'seed' | 'members'>, addresses: ReadonlyMap<string, readonly string[]>) {
    this.#seed = seed;
    this.#addresses = addresses;
    this.#members = new Map(members.map(({ name }) => [name, new TcpFilters(addresses)]));
  }

  /** Registers a member's new namespace, which stays untouched until a fault needs it. Ignores other hosts. */
  open(member: string, namespace: MemberNamespace): Promise<void> {
    return this.#enqueue(async () => this.#members.get(member)?.open(namespace));
  }

  /** Reads a member's counts. Call before its namespace ends, and `forget` afterwards. */
  ending(member: string): Promise<void> {
    return this.#enqueue(async () => this.#members.get(member)?.read());
  }

  forget(member: string): void {
    this.#members.get(member)?.forget();
  }

  handles(fault: PlannedFault): boolean {
    return isTcpFault(fault);
  }

  apply(active: readonly PlannedFault[]): Promise<void> {
    return this.#enqueue(async () => {
      const [before, ids] = [this.#active, new Set(active.map(({ id }) => id))];
      this.#active = ids;
      if ([...before].some((id) => !ids.has(id))) {
        await this.#atAll(async (filters) => {
          await filters.read();
          await filters.keep(({ fault, state }) => ids.has(fault.id) || (fault.isPermanent === true && !!state));
        });
      }
      for (const fault of active) if (isTcpFault(fault) && !before.has(fault.id)) await this.#start(fault);
    });
  }

  /** The member may have another address now. */
  restarted(): Promise<void> {
    return this.#enqueue(() => this.#atAll((filters) => filters.install()));
  }

  /** Returns the connections that faults have chosen, or undefined if there are none. */
  async connections(): Promise<FaultedConnection[] | undefined> {
    await this.#enqueue(() => this.#atAll((filters) => filters.read()));
    const filtered = [...this.#members].flatMap(([member, { all }]) =>
      all.flatMap(({ fault, state }) => {
        if (state === undefined) return [];
        const { connection, peer, droppedPackets } = state;
        const isReset = fault.mode === 'reset' && droppedPackets > 0;
        return { ...recordOf(fault, member, { ...connection, peer }), isReset, droppedPackets };
      }),
    );
    const all = [...this.#resets, ...filtered];
    return all.length === 0 ? undefined : all;
  }

  async effects(): Promise<EffectCounts> {
    const effects = new Effects();
    for (const connection of (await this.connections()) ?? []) effects.count(connection.fault, wasAffected(connection));
    return effects.take();
  }

  /** Breaks a connection of the first member, in a seeded order, that has one. Otherwise waits for new connections. */
  async #start(fault: TcpFault): Promise<void> {
    const rankOf = (...labels: string[]): number => split(this.#seed, fault.id, ...labels).next();
    const isLink = linkMatcher(fault.links);
    const peersOf = (member: string): string[] =>
      [...this.#members.keys()].filter((peer) => isLink(member, peer) || isLink(peer, member));
    await this.#atAll((filters) => filters.read());
    for (const [member, filters] of [...this.#members].sort(([a], [b]) => rankOf(a) - rankOf(b))) {
      const intact = await this.#intactConnections(member, peersOf(member));
      const chosen = chooseConnection(intact, (label) => rankOf(member, label));
      if (chosen !== undefined && (await this.#break(fault, member, filters, chosen))) return;
    }
    await this.#atAll((filters, member) =>
      filters.add(fault, { type: 'next', peers: peersOf(member), rank: rankOf(member) }),
    );
  }

  /** Returns the member's connections with these peers that no fault holds, at either end. */
  async #intactConnections(member: string, peers: readonly string[]): Promise<PeerConnection[]> {
    const owners = new Map(peers.flatMap((peer) => (this.#addresses.get(peer) ?? []).map((ip) => [ip, peer])));
    const holds = (end: string, peer: string, localPort: number, peerPort: number): boolean =>
      (this.#members.get(end)?.active ?? []).some(
        ({ state }) =>
          state?.peer === peer && state.connection.localPort === localPort && state.connection.peerPort === peerPort,
      );
    return ((await this.#members.get(member)?.run(listConnections)) ?? []).flatMap((connection) => {
      const { peerAddress, localPort, peerPort } = connection;
      const peer = owners.get(peerAddress);
      if (peer === undefined) return [];
      const isHeld = holds(member, peer, localPort, peerPort) || holds(peer, member, peerPort, localPort);
      return isHeld ? [] : { ...connection, peer };
    });
  }

  /** Resolves to false if the connection has closed in the meantime. */
  async #break(fault: TcpFault, member: string, filters: TcpFilters, connection: PeerConnection): Promise<boolean> {
    const peers = [connection.peer] as const;
    const isSilence = fault.mode === 'silence';
    const target: FilterTarget = isSilence ? { type: 'established', peers, connection } : { type: 'redial', peers };
    // A member may redial at once, so the filter must be there before the reset.
    const filter = fault.mode === 'reset' ? undefined : await filters.add(fault, target);
    if (!isSilence && (await filters.run((shell) => resetConnection(shell, connection)))) {
      this.#resets.push({ ...recordOf(fault, member, connection), isReset: true, droppedPackets: 0 });
      return true;
    }
    await filters.read();
    if (await filters.run((shell) => isEstablished(shell, connection))) {
      if (isSilence) return true;
      throw noTcpFaultsError(CANNOT_RESET);
    }
    if (filter?.state?.droppedPackets) return true;
    await filters.keep((other) => other !== filter);
    return false;
  }

  async #atAll(action: (filters: TcpFilters, member: string) => Promise<unknown>): Promise<void> {
    await Promise.all([...this.#members].map(([member, filters]) => action(filters, member)));
  }

  #enqueue(step: () => Promise<void>): Promise<void> {
    const done = this.#lastStep.then(step);
    this.#lastStep = done.catch(() => undefined);
    return done;
  }
}

function recordOf({ id }: TcpFault, member: string, connection: PeerConnection) {
  const [from, to] = connection.isOutgoing ? [member, connection.peer] : [connection.peer, member];
  return { fault: id, from, to, port: serverPortOf(connection) };
}

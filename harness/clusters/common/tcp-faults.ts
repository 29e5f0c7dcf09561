/**
 * Injects faults of single TCP connections. It acts only inside members' network namespaces, and only on connections
 * whose other end has a member's address, so clients and dependencies are never affected.
 */

import type { Plan } from '../../../domain/model/plan.ts';
import { type FaultedConnection, wasAffected } from '../../../domain/model/recorded/connections.ts';
import { type EffectCounts, Effects } from '../../../nemesis/contract/effects.ts';
import { linkMatcher } from '../../../nemesis/contract/fault.ts';
import {
  type Connection,
  chooseConnection,
  isEstablished,
  listConnections,
  resetConnection,
} from '../../../nemesis/linux/tcp-connections.ts';
import { CANNOT_RESET, noTcpFaultsError } from '../../../nemesis/linux/tcp-probe.ts';
import { FLAP_SEGMENTS } from '../../../nemesis/linux/tcp-rules.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { isTcpFault, type TcpFault } from '../../../nemesis/tcp-fault.ts';
import { split } from '../../../util/rng.ts';
import type { FaultInjector } from './deployment.ts';
import { type FilterTarget, type MemberNamespace, TcpFilters } from './tcp-filters.ts';
import { TcpOutages } from './tcp-outages.ts';
import { isFiltered } from './tcp-snapshot.ts';

/** Sockets are listed `count` times during a fault, as far as the limits of the interval allow. */
const SNAPSHOTS = { count: 8, minIntervalMs: 1000, maxIntervalMs: 10_000 } as const;

type PeerConnection = Connection & { readonly peer: string };

export class TcpFaults implements FaultInjector {
  readonly runsInBackground = true;
  readonly #seed: string;
  readonly #addresses: ReadonlyMap<string, readonly string[]>;
  readonly #members: ReadonlyMap<string, TcpFilters>;
  readonly #outages: TcpOutages;
  #timer: NodeJS.Timeout | undefined;
  #active: ReadonlySet<string> = new Set();
  /** The latest step. Steps run one after the other, because containers start and stop at any time. */
  #lastStep: Promise<unknown> = Promise.resolve();

  /** `addresses` has each member's IPv4 addresses, which may change. */
  constructor({ seed, members }: Pick<Plan, 'seed' | 'members'>, addresses: ReadonlyMap<string, readonly string[]>) {
    this.#seed = seed;
    this.#addresses = addresses;
    this.#members = new Map(members.map(({ name }) => [name, new TcpFilters(name, addresses)]));
    this.#outages = new TcpOutages(this.#members, addresses);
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
      const ending = [...before].filter((id) => !ids.has(id));
      if (ending.length > 0) {
        await this.#outages.observe(ending);
        await this.#atAll(async (filters) => {
          await filters.read();
          await filters.keep(({ fault, state }) => ids.has(fault.id) || (fault.isPermanent === true && !!state));
        });
      }
      for (const fault of active) if (isTcpFault(fault) && !before.has(fault.id)) await this.#start(fault);
      this.#observeLater(active);
    });
  }

  /** The member may have another address now. */
  restarted(): Promise<void> {
    return this.#enqueue(() => this.#atAll((filters) => filters.install()));
  }

  /**
   * Returns the connections that faults have chosen, or undefined if there are none, and stops listing sockets.
   * `originMs` is the run's time zero, as `performance.now` had it.
   */
  async connections(originMs = 0): Promise<FaultedConnection[] | undefined> {
    await this.#enqueue(() => {
      this.#observeLater([]);
      return this.#atAll((filters) => filters.read());
    });
    const all = this.#outages.connections(originMs);
    return all.length === 0 ? undefined : all;
  }

  async effects(): Promise<EffectCounts> {
    const effects = new Effects();
    for (const connection of (await this.connections()) ?? []) effects.count(connection.fault, wasAffected(connection));
    return effects.take();
  }

  #observeLater(active: readonly PlannedFault[]): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    if (active.length === 0) return;
    const { count, minIntervalMs, maxIntervalMs } = SNAPSHOTS;
    const intervalMs = Math.min(maxIntervalMs, ...active.map(({ atMs, untilMs }) => (untilMs - atMs) / count));
    const observe = async (): Promise<void> => {
      if (this.#timer !== timer) return;
      // Without this snapshot, an outage counts until the next one.
      await this.#outages.observe().catch(() => undefined);
      timer.refresh();
    };
    const timer = setTimeout(() => void this.#enqueue(observe), Math.max(minIntervalMs, intervalMs)).unref();
    this.#timer = timer;
  }

  /** Breaks a connection of the first member, in a seeded order, that has one. Otherwise waits for new connections. */
  async #start(fault: TcpFault): Promise<void> {
    const rankOf = (...labels: string[]): number => split(this.#seed, fault.id, ...labels).next();
    const isLink = linkMatcher(fault.links);
    const peersOf = (member: string): string[] =>
      [...this.#members.keys()].filter((peer) => isLink(member, peer) || isLink(peer, member));
    await this.#outages.start(fault);
    await this.#atAll((filters) => filters.read());
    const ranked = [...this.#members].sort(([a], [b]) => rankOf(a) - rankOf(b));
    for (const [member, filters] of ranked) {
      const intact = await this.#intactConnections(member, peersOf(member));
      const chosen = chooseConnection(intact, (label) => rankOf(member, label));
      if (chosen !== undefined && (await this.#break(fault, member, filters, chosen))) return;
    }
    // Resetting every new connection of every member would partition a system whose connections are short-lived.
    if (fault.mode === 'flap') {
      const [member = '', filters] = ranked.find(([name]) => peersOf(name).length > 0) ?? [];
      const [peer] = peersOf(member).sort((a, b) => rankOf(a) - rankOf(b));
      if (peer !== undefined) await filters?.add(fault, this.#redialOf(fault, peer));
      return;
    }
    await this.#atAll((filters, member) =>
      filters.add(fault, { type: 'next', peers: peersOf(member), rank: rankOf(member) }),
    );
  }

  #redialOf({ id, mode }: TcpFault, peer: string): FilterTarget {
    const rankOf = (length: number): number => split(this.#seed, id, `after ${length}`).next();
    const lengths = mode === 'flap' ? FLAP_SEGMENTS.toSorted((a, b) => rankOf(a) - rankOf(b)) : undefined;
    return { type: 'redial', peers: [peer], lengths };
  }

  /** Returns the member's connections with these peers that no fault holds, at either end. */
  async #intactConnections(member: string, peers: readonly string[]): Promise<PeerConnection[]> {
    const owners = new Map(peers.flatMap((peer) => (this.#addresses.get(peer) ?? []).map((ip) => [ip, peer])));
    return ((await this.#members.get(member)?.run(listConnections)) ?? []).flatMap((connection) => {
      const peer = owners.get(connection.peerAddress);
      return peer === undefined || isFiltered(this.#members, member, peer, connection) ? [] : { ...connection, peer };
    });
  }

  /** Resolves to false if the connection has closed in the meantime. */
  async #break(fault: TcpFault, member: string, filters: TcpFilters, connection: PeerConnection): Promise<boolean> {
    const peers = [connection.peer] as const;
    const isSilence = fault.mode === 'silence';
    const target: FilterTarget = isSilence
      ? { type: 'established', peers, connection }
      : this.#redialOf(fault, connection.peer);
    // A member may redial at once, so the filter must be there before the reset.
    const filter = fault.mode === 'reset' ? undefined : await filters.add(fault, target);
    if (!isSilence && (await filters.run((shell) => resetConnection(shell, connection)))) {
      this.#outages.addReset(fault, member, connection.peer, connection);
      return true;
    }
    await filters.read();
    if (await filters.run((shell) => isEstablished(shell, connection))) {
      if (isSilence) return true;
      throw noTcpFaultsError(CANNOT_RESET);
    }
    if (filter?.state?.droppedPackets || fault.mode === 'flap') return true;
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

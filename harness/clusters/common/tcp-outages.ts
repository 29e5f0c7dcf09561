/** Follows the connections that faults have taken, so that claims are exempt only while members were affected. */

import type { FaultedConnection } from '../../../domain/model/recorded/connections.ts';
import { type Connection, serverPortOf } from '../../../nemesis/linux/tcp-connections.ts';
import type { TcpFault } from '../../../nemesis/tcp-fault.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { TcpFilter, TcpFilters } from './tcp-filters.ts';
import { TcpSnapshot } from './tcp-snapshot.ts';

/** A filter, or a connection that was reset without one. */
type Break = Pick<TcpFilter, 'member' | 'fault' | 'state'>;

export class TcpOutages {
  readonly #members: ReadonlyMap<string, TcpFilters>;
  readonly #addresses: ReadonlyMap<string, readonly string[]>;
  readonly #resets: Break[] = [];
  /** By fault: the sockets before the first of the faults that overlap. */
  readonly #baselines = new Map<string, { readonly sockets: TcpSnapshot; readonly isFullMesh: boolean }>();
  /** These times are those of `performance.now`. */
  readonly #sinceMs = new Map<Break, number>();
  readonly #untilMs = new Map<Break, number>();
  readonly #active = new Set<string>();

  constructor(members: ReadonlyMap<string, TcpFilters>, addresses: ReadonlyMap<string, readonly string[]>) {
    this.#members = members;
    this.#addresses = addresses;
  }

  /** Call before the fault breaks anything. */
  async start({ id }: TcpFault): Promise<void> {
    const [overlapping = id] = this.#active;
    let baseline = this.#baselines.get(overlapping);
    if (baseline === undefined) {
      const sockets = await TcpSnapshot.take(this.#members, this.#addresses);
      baseline = { sockets, isFullMesh: sockets.isFullMesh() };
    }
    this.#baselines.set(id, baseline);
    this.#active.add(id);
  }

  addReset(fault: TcpFault, member: string, peer: string, connection: Connection): void {
    this.#resets.push({ fault, member, state: { peer, connection, droppedPackets: 0, resets: [connection] } });
  }

  /** Notes which outages have not begun, and which are over. Call it before the filters of `ending` are removed. */
  async observe(ending: readonly string[] = []): Promise<void> {
    const open = this.#all().filter((one) => this.#active.has(one.fault.id) && !this.#untilMs.has(one));
    for (const id of ending) this.#active.delete(id);
    if (open.length === 0) return;
    const startedMs = performance.now();
    const sockets = await TcpSnapshot.take(this.#members, this.#addresses);
    for (const one of open) {
      const { fault, member, state } = one;
      if (state === undefined || state.droppedPackets + state.resets.length === 0) {
        this.#sinceMs.set(one, startedMs);
        continue;
      }
      // After repeated resets, a member backs off although it has no socket.
      if (fault.mode === 'flap' || sockets.isOpen(member, state.peer, state.connection)) continue;
      const before = this.#baselines.get(fault.id)?.sockets.count(member, state.peer) || 1;
      if (ending.includes(fault.id) || sockets.count(member, state.peer) >= before)
        this.#untilMs.set(one, performance.now());
    }
  }

  /** `originMs` is the run's time zero, as `performance.now` had it. */
  connections(originMs: number): FaultedConnection[] {
    const timeOf = (ms: number | undefined) => (ms === undefined ? ms : Math.round((ms - originMs) * NS_PER_MS));
    return this.#all().flatMap((one) => {
      const { fault, member, state } = one;
      if (state === undefined) return [];
      const isReset = state.resets.length > 0;
      return (isReset ? state.resets : [state.connection]).map((connection) => ({
        fault: fault.id,
        from: connection.isOutgoing ? member : state.peer,
        to: connection.isOutgoing ? state.peer : member,
        port: serverPortOf(connection),
        isReset,
        droppedPackets: state.droppedPackets,
        since: timeOf(this.#sinceMs.get(one)),
        until: timeOf(this.#untilMs.get(one)),
        isFullMesh: this.#baselines.get(fault.id)?.isFullMesh,
      }));
    });
  }

  #all(): Break[] {
    return [...this.#resets, ...[...this.#members.values()].flatMap(({ all }) => all)];
  }
}

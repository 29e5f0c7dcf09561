/** The sockets of all members at one time. They show whether two members have recovered from a broken connection. */
import { type Connection, listOpenSockets, type OpenSocket } from '../../../nemesis/linux/tcp-connections.ts';
import type { TcpFilters } from './tcp-filters.ts';

type Ports = Pick<Connection, 'localPort' | 'peerPort'>;
type Members = ReadonlyMap<string, TcpFilters>;

const reversed = ({ localPort, peerPort }: Ports): Ports => ({ localPort: peerPort, peerPort: localPort });
const areEqual = (a: Ports, b: Ports): boolean => a.localPort === b.localPort && a.peerPort === b.peerPort;

/** Whether a filter at either end has the member's connection with the peer. */
export function isFiltered(members: Members, member: string, peer: string, ports: Ports): boolean {
  const has = (end: string, other: string, own: Ports): boolean =>
    (members.get(end)?.active ?? []).some(({ state }) => state?.peer === other && areEqual(state.connection, own));
  return has(member, peer, ports) || has(peer, member, reversed(ports));
}

/** `peer` is undefined unless the socket is established with a member, and no filter has it. */
type MemberSocket = OpenSocket & { readonly peer: string | undefined };

export class TcpSnapshot {
  readonly #sockets: ReadonlyMap<string, readonly MemberSocket[]>;

  private constructor(sockets: ReadonlyMap<string, readonly MemberSocket[]>) {
    this.#sockets = sockets;
  }

  /** Reads the filters after the sockets, so that a connection that one has just taken does not count as intact. */
  static async take(members: Members, addresses: ReadonlyMap<string, readonly string[]>): Promise<TcpSnapshot> {
    const listed = await Promise.all([...members.values()].map((filters) => filters.run(listOpenSockets)));
    await Promise.all([...members.values()].map((filters) => filters.read()));
    const owners = new Map([...members.keys()].flatMap((name) => (addresses.get(name) ?? []).map((ip) => [ip, name])));
    const withPeer = (member: string, socket: OpenSocket): MemberSocket => {
      const peer = socket.isEstablished ? owners.get(socket.peerAddress) : undefined;
      return { ...socket, peer: peer === undefined || isFiltered(members, member, peer, socket) ? undefined : peer };
    };
    return new TcpSnapshot(
      new Map(
        [...members.keys()].map((name, index) => [name, (listed[index] ?? []).map((one) => withPeer(name, one))]),
      ),
    );
  }

  /** Whether either end still has the member's connection with the peer. */
  isOpen(member: string, peer: string, ports: Ports): boolean {
    return this.#has(member, ports) || this.#has(peer, reversed(ports));
  }

  /** Returns the number of intact connections that both members have with each other. */
  count(member: string, peer: string): number {
    return (this.#sockets.get(member) ?? []).filter((one) => one.peer === peer && this.#has(peer, reversed(one)))
      .length;
  }

  isFullMesh(): boolean {
    const names = [...this.#sockets.keys()];
    return names.every((name, index) => names.slice(0, index).every((peer) => this.count(name, peer) > 0));
  }

  #has(member: string, ports: Ports): boolean {
    return (this.#sockets.get(member) ?? []).some((socket) => areEqual(socket, ports));
  }
}

/**
 * The network stack of one simulated host: its ports and sockets. It keeps running while the member's process is paused
 * or down.
 */
import { ANY_IP, type Endpoint, ERRNO, isLoopback, LOOPBACK_IP, type PacketPort, type Socket } from './socket.ts';
import { TcpListener, TcpSocket } from './tcp-socket.ts';
import { UdpSocket } from './udp-socket.ts';

/** Linux's ip_local_port_range. */
const [FIRST_EPHEMERAL_PORT, EPHEMERAL_PORTS] = [32_768, 28_232];

type Protocol = 'tcp' | 'udp';
type Bound = TcpListener | UdpSocket;

/** What a host needs from the network. */
export interface Uplink extends Pick<PacketPort, 'now' | 'after' | 'isLossy' | 'isDown' | 'backlogNs' | 'send'> {
  /** The host's current address. */
  ip(): number;
}

export class SimHost implements PacketPort {
  readonly ip: Uplink['ip'];
  readonly now: PacketPort['now'];
  readonly after: PacketPort['after'];
  readonly isLossy: PacketPort['isLossy'];
  readonly isDown: PacketPort['isDown'];
  readonly backlogNs: PacketPort['backlogNs'];
  readonly send: PacketPort['send'];
  /** By port. Sockets can share one if they are bound to different addresses. */
  readonly #bound = { tcp: new Map<number, Bound[]>(), udp: new Map<number, Bound[]>() };
  #ephemeralCount = 0;

  constructor(uplink: Uplink) {
    this.ip = uplink.ip;
    this.now = uplink.now;
    this.after = uplink.after;
    this.isLossy = uplink.isLossy;
    this.isDown = uplink.isDown;
    this.backlogNs = uplink.backlogNs;
    this.send = uplink.send;
  }

  bound(protocol: Protocol, { ip, port }: Endpoint): Socket | undefined {
    return this.#bound[protocol].get(port)?.find(({ local }) => local.ip === ip || local.ip === ANY_IP);
  }

  /** Returns a listener or an unconnected UDP socket, or else an errno. Port 0 picks a free one. */
  listen(protocol: Protocol, { ip, port }: Endpoint): Bound | number {
    if (ip !== ANY_IP && ip !== this.ip() && !isLoopback(ip)) return ERRNO.EADDRNOTAVAIL;
    return this.#bind(protocol, { ip, port: port || this.#freePort(protocol) }, undefined);
  }

  /** Starts to connect. The socket becomes writable when `connectResult` is known. */
  connect(peer: Endpoint, port = 0): TcpSocket {
    const to = destinationOf(peer);
    return new TcpSocket(this, { ip: this.#sourceFor(to.ip), port: port || this.#freePort('tcp') }, to);
  }

  /** Returns a connected UDP socket, or an errno. */
  associate(peer: Endpoint, port = 0): Bound | number {
    const to = destinationOf(peer);
    return this.#bind('udp', { ip: this.#sourceFor(to.ip), port: port || this.#freePort('udp') }, to);
  }

  #bind(protocol: Protocol, local: Endpoint, peer: Endpoint | undefined): Bound | number {
    const ports = this.#bound[protocol];
    const sharing = ports.get(local.port) ?? [];
    if (sharing.some(({ local: { ip } }) => ip === local.ip || ip === ANY_IP || local.ip === ANY_IP))
      return ERRNO.EADDRINUSE;
    const unbind = (): void => {
      const rest = ports.get(local.port)?.filter((other) => other !== socket) ?? [];
      if (rest.length === 0) ports.delete(local.port);
      else ports.set(local.port, rest);
    };
    const socket: Bound =
      protocol === 'tcp'
        ? new TcpListener(local, unbind)
        : new UdpSocket(this, { local, peer }, this.#sourceFor, unbind);
    ports.set(local.port, [...sharing, socket]);
    return socket;
  }

  readonly #sourceFor = (to: number): number => (isLoopback(to) ? LOOPBACK_IP : this.ip());

  #freePort(protocol: Protocol): number {
    let port = 0;
    for (let tries = 0; tries < EPHEMERAL_PORTS && (port === 0 || this.#bound[protocol].has(port)); tries++)
      port = FIRST_EPHEMERAL_PORT + (this.#ephemeralCount++ % EPHEMERAL_PORTS);
    return port;
  }
}

/** As on Linux, connecting to 0.0.0.0 reaches the host itself. */
const destinationOf = (peer: Endpoint): Endpoint => (peer.ip === ANY_IP ? { ...peer, ip: LOOPBACK_IP } : peer);

/**
 * What all simulated sockets share. Their calls never block, and return a count or a negated errno, as a kernel's do.
 */

/** WASI's numbers. */
export const ERRNO = {
  EADDRINUSE: 3,
  EADDRNOTAVAIL: 4,
  EAGAIN: 6,
  EBADF: 8,
  ECONNABORTED: 13,
  ECONNREFUSED: 14,
  ECONNRESET: 15,
  EHOSTUNREACH: 23,
  EINVAL: 28,
  EMFILE: 33,
  EMSGSIZE: 35,
  ENETUNREACH: 40,
  ENOBUFS: 42,
  EPERM: 63,
  EPIPE: 64,
  ETIMEDOUT: 73,
} as const;

/** An IPv4 address as an unsigned number, and a port. */
export interface Endpoint {
  readonly ip: number;
  readonly port: number;
}

export const ANY_IP = 0;
export const LOOPBACK_IP = 0x7f000001;
export const isLoopback = (ip: number): boolean => ip >>> 24 === 127;

export interface Socket {
  /** Whether a read or write would do anything but fail with EAGAIN. */
  readonly isReadable: boolean;
  readonly isWritable: boolean;
  /** Called whenever one of the two may have become true. */
  onChange: () => void;
  read(buffer: Uint8Array): number;
  write(bytes: Uint8Array): number;
  close(): void;
}

export const ignoreChange = (): void => undefined;

/** What a socket needs from its host. */
export interface PacketPort {
  now(): number;
  after(delayNs: number, callback: () => void): void;
  /** Whether faults can affect packets to this address. */
  isLossy(to: number): boolean;
  /** Whether the host has failed, and sends nothing to other members. */
  isDown(): boolean;
  /** Returns how long the packets that the host has sent still wait for its uplink. */
  backlogNs(): number;
  /** Sends a packet, which may be lost, delayed or duplicated. `arrive` runs on the host that then has the address. */
  send(
    from: number,
    to: number,
    protocol: 'tcp' | 'udp',
    payload: Uint8Array,
    arrive: (host: PacketPort) => void,
  ): void;
  /** Returns the socket that is bound to this endpoint of the host. */
  bound(protocol: 'tcp' | 'udp', endpoint: Endpoint): Socket | undefined;
}

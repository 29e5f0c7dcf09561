/** A simulated UDP socket. */
import { type Endpoint, ERRNO, ignoreChange, type PacketPort, type Socket } from './socket.ts';

const MAX_PAYLOAD_BYTES = 65_507;
/** Linux's default receive buffer, and about what it charges for a datagram besides the payload. */
const BUFFER_BYTES = 212_992;
const OVERHEAD_BYTES = 768;

export interface Datagram {
  readonly from: Endpoint;
  readonly bytes: Uint8Array;
}

export class UdpSocket implements Socket {
  readonly isWritable = true;
  onChange = ignoreChange;
  readonly local: Endpoint;
  /** Set if the socket is connected. It then receives only from there. */
  readonly peer: Endpoint | undefined;
  readonly close: () => void;
  readonly #host: PacketPort;
  readonly #sourceFor: (to: number) => number;
  readonly #received: Datagram[] = [];
  #usedBytes = 0;
  /** The peer's port was found closed. The next read or write reports that. */
  #isRefused = false;

  /** `sourceFor` returns the source address of a packet. */
  constructor(
    host: PacketPort,
    { local, peer }: Pick<UdpSocket, 'local' | 'peer'>,
    sourceFor: (to: number) => number,
    unbind: () => void,
  ) {
    this.#host = host;
    this.local = local;
    this.peer = peer;
    this.#sourceFor = sourceFor;
    this.close = unbind;
  }

  get isReadable(): boolean {
    return this.#received.length > 0 || this.#isRefused;
  }

  receive(): Datagram | undefined {
    const datagram = this.#received.shift();
    if (datagram !== undefined) this.#usedBytes -= datagram.bytes.length + OVERHEAD_BYTES;
    return datagram;
  }

  /** Returns and clears the pending error; 0 if there is none. */
  takeError(): number {
    const errno = this.#isRefused ? ERRNO.ECONNREFUSED : 0;
    this.#isRefused = false;
    return errno;
  }

  read(buffer: Uint8Array): number {
    if (this.#isRefused) return -this.takeError();
    const bytes = this.receive()?.bytes.subarray(0, buffer.length);
    if (bytes === undefined) return -ERRNO.EAGAIN;
    buffer.set(bytes);
    return bytes.length;
  }

  write(bytes: Uint8Array): number {
    return this.peer === undefined ? -ERRNO.EINVAL : this.send(bytes, this.peer);
  }

  send(bytes: Uint8Array, to: Endpoint): number {
    if (bytes.length > MAX_PAYLOAD_BYTES) return -ERRNO.EMSGSIZE;
    if (this.#isRefused) return -this.takeError();
    const datagram = { from: { ip: this.#sourceFor(to.ip), port: this.local.port }, bytes: Buffer.from(bytes) };
    this.#host.send(datagram.from.ip, to.ip, 'udp', datagram.bytes, (host) => {
      const socket = host.bound('udp', to);
      if (socket instanceof UdpSocket) socket.#arrive(datagram);
      // ICMP's "port unreachable", which only a connected socket notices.
      else if (this.peer !== undefined)
        host.send(to.ip, datagram.from.ip, 'udp', new Uint8Array(), () => this.#refuse());
    });
    return bytes.length;
  }

  #refuse(): void {
    this.#isRefused = true;
    this.onChange();
  }

  #arrive(datagram: Datagram): void {
    const { peer } = this;
    if (peer !== undefined && (peer.ip !== datagram.from.ip || peer.port !== datagram.from.port)) return;
    if (this.#usedBytes >= BUFFER_BYTES) return;
    this.#usedBytes += datagram.bytes.length + OVERHEAD_BYTES;
    this.#received.push(datagram);
    this.onChange();
  }
}

/** A process's descriptors other than files: its sockets, and the pipes for signals and for its glue. */

import type { InspectionDepth, ResourceUsage } from '../../../domain/model/plans/idle.ts';
import { ByteQueue } from '../../sandbox/byte-queue.ts';
import { ERRNO, ignoreChange, type Socket } from './network/socket.ts';
import { TcpListener, TcpSocket } from './network/tcp-socket.ts';
import { UdpSocket } from './network/udp-socket.ts';

/**
 * The control pipe, which the pipe for signals follows. Files have lower numbers. go/hearsay and
 * go/overlay/signal.go.in rely on both.
 */
export const CONTROL_FD = 2 ** 20;
const PIPES = 2;

/** A two-way pipe between hearsay and the program. */
export class Pipe implements Socket {
  readonly isWritable = true;
  onChange = ignoreChange;
  readonly #input = new ByteQueue();
  readonly #output = new ByteQueue();

  get isReadable(): boolean {
    return this.#input.length > 0;
  }

  read(buffer: Uint8Array): number {
    return this.isReadable ? this.#input.take(buffer) : -ERRNO.EAGAIN;
  }

  write(bytes: Uint8Array): number {
    this.#output.push(Buffer.from(bytes));
    return bytes.length;
  }

  close(): void {
    this.onChange = ignoreChange;
  }

  /** Gives the program something to read. */
  push(bytes: Uint8Array): void {
    this.#input.push(bytes);
    this.onChange();
  }

  /** Returns the lines that the program has written since the last call. It writes whole lines. */
  takeLines(): string[] {
    const { length } = this.#output;
    return length === 0 ? [] : Buffer.from(this.#output.shift(length)).toString().trimEnd().split('\n');
  }
}

export class Descriptors {
  readonly control = new Pipe();
  readonly signals = new Pipe();
  readonly #open = new Map<number, Socket>();
  readonly #onChange: () => void;
  #next = CONTROL_FD;
  /** Its value at the last count of depth `all`. */
  #firstNew = CONTROL_FD;

  constructor(onChange: () => void) {
    this.#onChange = onChange;
    this.add(this.control);
    this.add(this.signals);
  }

  /** Whether the process has ever opened a socket. */
  get hasSockets(): boolean {
    return this.#next > CONTROL_FD + PIPES;
  }

  add(socket: Socket): number {
    socket.onChange = this.#onChange;
    this.#open.set(this.#next, socket);
    return this.#next++;
  }

  get(fd: number): Socket | undefined {
    return this.#open.get(fd);
  }

  close(fd: number): void {
    const socket = this.#open.get(fd);
    if (socket === undefined) return;
    this.#open.delete(fd);
    socket.onChange = ignoreChange;
    socket.close();
  }

  /** Counts the open sockets. */
  count(depth: InspectionDepth, clientIp: number): Pick<ResourceUsage, 'descriptors' | 'clients'> {
    const descriptors = { 'TCP connections': 0, 'TCP listeners': 0, 'UDP sockets': 0, pipes: 0 };
    let clients = 0;
    if (depth === 'all') this.#firstNew = this.#next;
    for (const [fd, socket] of this.#open) {
      if (fd >= this.#firstNew) break;
      // A connection that its client has closed stays readable.
      if (socket instanceof TcpSocket && socket.peer.ip === clientIp && !socket.isReadable) clients++;
      else if (socket instanceof TcpSocket) descriptors['TCP connections']++;
      else if (socket instanceof TcpListener) descriptors['TCP listeners']++;
      else descriptors[socket instanceof UdpSocket ? 'UDP sockets' : 'pipes']++;
    }
    return { descriptors, clients };
  }

  /** Closes everything, as the kernel does when a process ends. */
  closeAll(): void {
    for (const fd of this.#open.keys()) this.close(fd);
  }
}

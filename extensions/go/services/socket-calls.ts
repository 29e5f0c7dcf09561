/**
 * The system calls behind go/overlay/net.go.in, and WASI's calls on descriptors that are sockets or pipes. Each returns
 * an errno.
 */

import type { SocketCall } from '../../../nemesis/syscall-error.ts';
import { ByteQueue } from '../../sandbox/byte-queue.ts';
import { ALL_RIGHTS, EBADF, OK } from '../../sandbox/wasm/files.ts';
import type { GuestMemory } from '../../sandbox/wasm/memory.ts';
import type { WasmFunction } from '../../sandbox/wasm/web-assembly.ts';
import { CONTROL_FD, type Descriptors } from './descriptors.ts';
import type { FailedCalls } from './failed-calls.ts';
import type { SimHost } from './network/sim-host.ts';
import { type Endpoint, ERRNO, ignoreChange, type Socket } from './network/socket.ts';
import { TcpListener, TcpSocket } from './network/tcp-socket.ts';
import { UdpSocket } from './network/udp-socket.ts';

type Calls = Readonly<Record<string, WasmFunction>>;

const SOCKET_STREAM = 6;
const NON_BLOCKING = 4;
const [SHUT_READ, SHUT_WRITE] = [1, 2];
/** The options of `socket_option`, by number. */
const OPTIONS = ['isOn', 'idle', 'interval', 'count', 'linger'] as const;
const NOWHERE: Endpoint = { ip: 0, port: 0 };

/** WebAssembly passes an address as a signed number. */
const endpointOf = (ip: number, port: number): Endpoint => ({ ip: ip >>> 0, port });

const ERRNO_NAMES = new Map<number, string>(Object.entries(ERRNO).map(([name, errno]) => [errno, name]));

interface SocketFaults {
  /** Returns the errno that a fault gives this call, or 0. */
  errorOf(call: SocketCall, peerIp: number): number;
  readonly failed: FailedCalls;
}

/** `wasi` has the calls that serve other descriptors. */
export function socketCalls(
  host: SimHost,
  descriptors: Descriptors,
  memory: GuestMemory,
  wasi: Calls,
  faults: SocketFaults,
): Calls {
  const injected = (call: SocketCall, { ip }: Endpoint): number => {
    const errno = faults.errorOf(call, ip);
    if (errno !== OK) faults.failed.add(call, ERRNO_NAMES.get(errno) ?? '', ip);
    return errno;
  };
  /** A connection fails in mid-stream: its call transfers a part of the bytes, and the next reports the error. */
  const stream = (socket: TcpSocket, call: 'read' | 'write', bytes: Uint8Array): number => {
    const [name, isReady] =
      call === 'read' ? (['recv', socket.isReadable] as const) : (['send', socket.isWritable] as const);
    const errno = socket.isOpen && isReady ? injected(name, socket.peer) : OK;
    const size = call === 'read' ? Math.min(bytes.length, socket.unreadBytes) : bytes.length;
    const count = socket[call](errno === OK ? bytes : bytes.subarray(0, Math.ceil(size / 2)));
    if (errno !== OK) socket.fail(errno);
    else if (count <= 0 && count !== -ERRNO.EAGAIN && bytes.length > 0)
      faults.failed.add(name, ERRNO_NAMES.get(-count) ?? 'EOF', socket.peer.ip);
    return count;
  };
  const accept = (listener: TcpListener): TcpSocket | number => {
    let result: number = ERRNO.EAGAIN;
    for (const pending of listener.pending) {
      // After a failure, only connections that faults spare are left to accept.
      if (result !== ERRNO.EAGAIN && host.isLossy(pending.peer.ip)) continue;
      const errno = injected('accept', pending.peer);
      if (errno === OK) return listener.accept(pending) ?? result;
      // Go retries after ECONNABORTED. After any other error, the connection stays in the backlog.
      if (errno === ERRNO.ECONNABORTED) listener.accept(pending)?.abort();
      else result = errno;
    }
    return result;
  };
  /** Fills in a `simSocket`. */
  const result = (at: number, value: number, local: Endpoint, peer = NOWHERE): number => {
    const { view } = memory;
    view.setUint32(at, value, true);
    view.setUint32(at + 4, local.port, true);
    view.setUint32(at + 8, peer.port, true);
    view.setUint32(at + 12, local.ip);
    view.setUint32(at + 16, peer.ip);
    return OK;
  };
  const opened = (at: number, socket: TcpListener | TcpSocket | UdpSocket | number): number =>
    typeof socket === 'number'
      ? socket
      : result(at, descriptors.add(socket), socket.local, socket instanceof TcpListener ? undefined : socket.peer);
  /** Go passes one buffer at a time. */
  const transfer =
    (call: 'read' | 'write') =>
    (socket: Socket, list: number, _count: number, countAt: number): number => {
      const { view } = memory;
      const bytes = memory.bytes(view.getUint32(list, true), view.getUint32(list + 4, true));
      const errno =
        call === 'write' && socket instanceof UdpSocket && socket.peer ? injected('sendto', socket.peer) : OK;
      if (errno !== OK) return errno;
      const count = socket instanceof TcpSocket ? stream(socket, call, bytes) : socket[call](bytes);
      if (count < 0) return -count;
      memory.setU32(countAt, count);
      return OK;
    };
  const onSockets: Readonly<Record<string, (socket: Socket, a: number, b: number, c: number) => number>> = {
    fd_read: transfer('read'),
    fd_write: transfer('write'),
    fd_fdstat_set_flags: () => OK,
    fd_fdstat_get(_, at) {
      memory.clear(at, 24);
      memory.view.setUint8(at, SOCKET_STREAM);
      memory.view.setUint16(at + 2, NON_BLOCKING, true);
      memory.setU64(at + 8, ALL_RIGHTS);
      return OK;
    },
    sock_shutdown(socket, how) {
      if (!(socket instanceof TcpSocket)) return ERRNO.EINVAL;
      if ((how & SHUT_READ) !== 0) socket.shutRead();
      if ((how & SHUT_WRITE) !== 0) socket.shutWrite();
      return OK;
    },
    socket_connected: (socket) => (socket instanceof TcpSocket ? -socket.connectResult() : ERRNO.EINVAL),
    socket_accept: (socket, at) => opened(at, socket instanceof TcpListener ? accept(socket) : ERRNO.EINVAL),
    socket_receive(socket, to, length, at) {
      if (!(socket instanceof UdpSocket)) return ERRNO.EINVAL;
      const errno = socket.takeError();
      if (errno !== OK) return errno;
      const datagram = socket.receive();
      if (datagram === undefined) return ERRNO.EAGAIN;
      const bytes = datagram.bytes.subarray(0, length);
      memory.bytes(to, length).set(bytes);
      return result(at, bytes.length, NOWHERE, datagram.from);
    },
    socket_option(socket, number, value) {
      const option = OPTIONS[number];
      if (!(socket instanceof TcpSocket) || option === undefined) return ERRNO.EINVAL;
      if (option === 'linger') socket.abortsOnClose = value === 0;
      else if (option === 'isOn') socket.keepAlive.isOn = value !== 0;
      else socket.keepAlive[option] = value;
      if (option === 'isOn' || option === 'idle') socket.restartKeepAlive();
      return OK;
    },
  };
  const dispatched = Object.entries(onSockets).map(([name, call]): [string, WasmFunction] => {
    const forFiles = wasi[name];
    return [
      name,
      (fd: number, a: never, b: never, c: never) => {
        if (fd < CONTROL_FD) return forFiles?.(fd as never, a, b, c) ?? EBADF;
        const socket = descriptors.get(fd);
        return socket === undefined ? EBADF : call(socket, a, b, c);
      },
    ];
  });
  return {
    ...Object.fromEntries(dispatched),
    fd_close(fd: number) {
      if (fd < CONTROL_FD) return wasi.fd_close?.(fd as never);
      descriptors.close(fd);
      return OK;
    },
    // The writing end has the next number.
    pipe_open: () => createOsPipe().map((end) => descriptors.add(end))[0],
    host_address: () => host.ip(),
    socket_listen: (isStream: number, ip: number, port: number, at: number) =>
      opened(at, host.listen(isStream === 1 ? 'tcp' : 'udp', endpointOf(ip, port))),
    socket_dial(isStream: number, port: number, ip: number, peerPort: number, at: number) {
      if (peerPort === 0) return ERRNO.ECONNREFUSED;
      const peer = endpointOf(ip, peerPort);
      return opened(
        at,
        isStream === 1 ? injected('connect', peer) || host.connect(peer, port) : host.associate(peer, port),
      );
    },
    socket_send(fd: number, from: number, length: number, ip: number, port: number) {
      const socket = descriptors.get(fd);
      if (!(socket instanceof UdpSocket)) return EBADF;
      const peer = endpointOf(ip, port);
      return injected('sendto', peer) || Math.max(OK, -socket.send(memory.bytes(from, length), peer));
    },
  };
}

const CAPACITY_BYTES = 65_536;

/** The two ends of a pipe(7) within one process. */
function createOsPipe(): readonly [reader: Socket, writer: Socket] {
  const queue = new ByteQueue();
  let isBroken = false;
  // The process is running whenever the pipe changes, so nothing has to wake it.
  const end = (calls: Partial<Pick<Socket, 'read' | 'write'>>): Socket => ({
    get isReadable() {
      return isBroken || queue.length > 0;
    },
    get isWritable() {
      return isBroken || queue.length < CAPACITY_BYTES;
    },
    onChange: ignoreChange,
    read: () => -ERRNO.EBADF,
    write: () => -ERRNO.EBADF,
    close() {
      isBroken = true;
    },
    ...calls,
  });
  const read = (buffer: Uint8Array): number => (queue.length > 0 || isBroken ? queue.take(buffer) : -ERRNO.EAGAIN);
  const write = (bytes: Uint8Array): number => {
    if (isBroken) return -ERRNO.EPIPE;
    if (queue.length === CAPACITY_BYTES) return -ERRNO.EAGAIN;
    const part = Buffer.from(bytes.subarray(0, CAPACITY_BYTES - queue.length));
    queue.push(part);
    return part.length;
  };
  return [end({ read }), end({ write })];
}

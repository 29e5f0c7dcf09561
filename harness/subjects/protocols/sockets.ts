/** A member's UDP and TCP sockets, bound to the same port number. */
import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { createServer, type Server } from 'node:net';
import { EarlyArrivals } from './early-arrivals.ts';

/** Below the ephemeral port range of Linux and macOS, so that a member's port stays free while it is down. */
const FIRST_PORT = 10_240;
const LAST_PORT = 32_767;
const MAX_BIND_ATTEMPTS = 50;
const RETRY_MS = 50;
const RECEIVE_BUFFER_BYTES = 4 * 1024 * 1024;

export interface Sockets {
  readonly udp: Socket;
  readonly tcp: Server;
  readonly port: number;
  /** Buffers datagrams and connections that arrive before the member starts. */
  readonly early: EarlyArrivals;
}

export class PortInUseError extends Error {
  readonly port: number;
  constructor(port: number) {
    super(`port ${port} is in use`);
    this.name = 'PortInUseError';
    this.port = port;
  }
}

/**
 * Binds both sockets. Without `port`, picks a free one. With `port`, retries for up to `timeoutMs`, because the
 * member's previous process may have only just exited. Throws PortInUseError or the OS error.
 */
export async function bindSockets(host: string, port: number | undefined, timeoutMs: number): Promise<Sockets> {
  const attempts = port === undefined ? MAX_BIND_ATTEMPTS : 1 + Math.ceil(timeoutMs / RETRY_MS);
  for (let attempt = 1; ; attempt++) {
    const candidate = port ?? FIRST_PORT + Math.floor(Math.random() * (LAST_PORT - FIRST_PORT + 1));
    try {
      return await bindBoth(host, candidate);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw error;
      if (attempt >= attempts) throw new PortInUseError(candidate);
      if (port !== undefined) await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }
}

async function bindBoth(host: string, port: number): Promise<Sockets> {
  // Addresses are IPv4 literals. A synchronous lookup lets a datagram go out during the `send` call.
  const udp = createSocket({ type: 'udp4', lookup: (name, _options, done) => done(null, name, 4) });
  const tcp = createServer();
  const early = new EarlyArrivals(udp, tcp);
  try {
    // The lookup is synchronous, so `bind` may emit the event before it returns: subscribe first.
    const bound = once(udp, 'listening');
    udp.bind(port, host);
    await bound;
    await once(tcp.listen(port, host), 'listening');
  } catch (error) {
    udp.close();
    tcp.close();
    throw error;
  }
  try {
    udp.setRecvBufferSize(RECEIVE_BUFFER_BYTES);
  } catch {
    // Some operating systems reject a size above their limit instead of capping it. Keep the default size then.
  }
  return { udp, tcp, port, early };
}

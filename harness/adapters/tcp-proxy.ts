/**
 * TCP proxy from this machine into the members' network. A client sends the line `ADDRESS PORT`, and is then piped to
 * that target.
 */
import { connect, createServer, type Socket } from 'node:net';

const MAX_HEADER_BYTES = 100;

/** Pipes two sockets to each other, and destroys each when the other closes. */
export function pipeBothWays(a: Socket, b: Socket): void {
  const forward = (from: Socket, to: Socket): void => {
    from.pipe(to);
    from.on('error', () => to.destroy());
    from.on('close', () => to.destroy());
  };
  forward(a, b);
  forward(b, a);
}

/** Listens on a Unix socket at `path` until the process exits. */
export function listenTcpProxy(path: string): void {
  const server = createServer((client) => {
    let line = Buffer.alloc(0);
    client.on('error', () => client.destroy());
    const read = (chunk: Buffer): void => {
      line = Buffer.concat([line, chunk]);
      const end = line.indexOf('\n');
      if (end < 0 && line.length <= MAX_HEADER_BYTES) return;
      client.off('data', read);
      client.pause();
      const [, host, port] = /^([\d.]+) (\d+)$/.exec(line.subarray(0, Math.max(0, end)).toString()) ?? [];
      if (host === undefined) {
        client.destroy();
        return;
      }
      client.unshift(line.subarray(end + 1));
      pipeBothWays(client, connect({ host, port: Number(port) }));
    };
    client.on('data', read);
  });
  server.listen(path);
  server.unref();
}

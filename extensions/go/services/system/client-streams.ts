/** The adapter's TCP connections, from the simulated host that no fault affects. */
import { isIPv4 } from 'node:net';
import { parseIp } from '../../../../harness/clusters/sim/sim-addresses.ts';
import type { SimHost } from '../network/sim-host.ts';
import { ERRNO } from '../network/socket.ts';
import type { Dial } from './http-client.ts';

const buffer = new Uint8Array(64 * 1024);
const codeOf = (result: number): string | undefined =>
  Object.entries(ERRNO).find(([, errno]) => errno === -result)?.[0];

export function createDial(client: SimHost): Dial {
  return (host, port, events) => {
    // As on a real backend, only members have a name server.
    if (!isIPv4(host)) {
      client.after(0, () => events.closed('ENOTFOUND'));
      return { write: () => undefined, close: () => undefined };
    }
    const socket = client.connect({ ip: parseIp(host), port });
    let unsent: Uint8Array = buffer.subarray(0, 0);
    let isClosed = false;
    let isDue = false;
    const flush = (): void => {
      if (unsent.length > 0 && socket.isWritable && !socket.isReadable)
        unsent = unsent.subarray(Math.max(0, socket.write(unsent)));
    };
    const poll = (): void => {
      isDue = false;
      while (!isClosed && socket.isReadable) {
        const count = socket.read(buffer);
        if (count > 0) events.data(buffer.subarray(0, count));
        else events.closed(codeOf(count));
      }
      if (!isClosed) flush();
    };
    // The socket must not be used while it handles a segment.
    socket.onChange = () => {
      if (!isDue) client.after(0, poll);
      isDue = true;
    };
    return {
      write(bytes) {
        unsent = unsent.length === 0 ? bytes : Buffer.concat([unsent, bytes]);
        flush();
      },
      close() {
        isClosed = true;
        socket.close();
      },
    };
  };
}
